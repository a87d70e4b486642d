/** Commands that change who is trusted, and what hosts and devices own and reach. */
@NullMarked
package io.meshd.operator.cli.trust;

import org.jspecify.annotations.NullMarked;
