/** Tests of {@code io.meshd.control.plan} that need the schemas of the commands. */
@NullMarked
package io.meshd.control.plan;

import org.jspecify.annotations.NullMarked;
