/**
 * Sends this host's packets and DNS queries through an exit node, and blocks them if it is not available (the kill
 * switch). {@code ExitRoutes} sets the default routes as a part of {@code RouteKeeper}. {@code ExitFirewall} keeps the
 * nftables rules, {@code ExitProbe} asks name servers for it, and {@code ExitService} runs these two.
 */
@NullMarked
package io.meshd.daemon.host.exit;

import org.jspecify.annotations.NullMarked;
