package io.meshd.netio.netlink;

import java.net.InetAddress;

/**
 * The default router of an interface of this host.
 *
 * @param router         its address; an IPv6 link-local one includes its scope
 * @param local          this host's address towards the router
 * @param interfaceIndex the interface
 * @param metric         metric of the default route; the smallest wins
 */
public record DefaultGateway(InetAddress router, InetAddress local, int interfaceIndex, int metric) {}
