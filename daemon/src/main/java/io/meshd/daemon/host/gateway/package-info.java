/** Forwards packets between the mesh and other networks, also through other firewalls. See {@code GatewayKeeper}. */
@NullMarked
package io.meshd.daemon.host.gateway;

import org.jspecify.annotations.NullMarked;
