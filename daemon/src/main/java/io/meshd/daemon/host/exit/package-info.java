/** Sends this host's packets and DNS queries through an exit node, and never beside it. See {@code ExitRoutes}. */
@NullMarked
package io.meshd.daemon.host.exit;

import org.jspecify.annotations.NullMarked;
