/**
 * Forwards packets between the mesh and other networks, also through the firewalls of other programs.
 * {@code GatewayKeeper} is the machine, and {@code GatewayService} runs it.
 */
@NullMarked
package io.meshd.daemon.host.gateway;

import org.jspecify.annotations.NullMarked;
