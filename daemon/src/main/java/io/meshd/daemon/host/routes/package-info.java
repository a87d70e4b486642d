/**
 * Keeps the addresses and routes of the mesh in the kernel, and reads the host's other routes. {@code RouteKeeper} is the
 * machine, and {@code RouteService} runs it.
 */
@NullMarked
package io.meshd.daemon.host.routes;

import org.jspecify.annotations.NullMarked;
