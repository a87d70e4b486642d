/** Commands that show what the daemon knows. */
@NullMarked
package io.meshd.operator.cli.report;

import org.jspecify.annotations.NullMarked;
