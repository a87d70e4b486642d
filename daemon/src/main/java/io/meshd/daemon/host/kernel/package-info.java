/** Lets the kernel's WireGuard carry the packets of peers with a direct path. See {@code KernelOffload}. */
@NullMarked
package io.meshd.daemon.host.kernel;

import org.jspecify.annotations.NullMarked;
