/** The commands that back up and restore a host. */
@NullMarked
package io.meshd.operator.cli.backup;

import org.jspecify.annotations.NullMarked;
