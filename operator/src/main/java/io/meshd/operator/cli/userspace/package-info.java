/** The commands by which programs use the mesh on a host in user space. */
@NullMarked
package io.meshd.operator.cli.userspace;

import org.jspecify.annotations.NullMarked;
