/** Watches and changes a Linux host: routes, firewall, names and the kernel's WireGuard. See {@code HostSetup}. */
@NullMarked
package io.meshd.daemon.host;

import org.jspecify.annotations.NullMarked;
