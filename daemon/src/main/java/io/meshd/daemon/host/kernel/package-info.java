/**
 * Lets the kernel's WireGuard carry the packets of peers with a direct path. {@code KernelPath} is the machine, and
 * {@code KernelOffload} runs it.
 */
@NullMarked
package io.meshd.daemon.host.kernel;

import org.jspecify.annotations.NullMarked;
