/** Commands that configure, start, reload and stop the daemon. */
@NullMarked
package io.meshd.operator.cli.daemon;

import org.jspecify.annotations.NullMarked;
