/** Copies the files of a host into a backup, and restores them in any kind of home. */
@NullMarked
package io.meshd.operator.backup;

import org.jspecify.annotations.NullMarked;
