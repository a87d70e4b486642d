/** Tests of {@code io.meshd.control.history} that need the schemas of the commands. */
@NullMarked
package io.meshd.control.history;

import org.jspecify.annotations.NullMarked;
