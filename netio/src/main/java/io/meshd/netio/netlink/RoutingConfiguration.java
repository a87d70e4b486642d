package io.meshd.netio.netlink;

import java.io.IOException;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** The interfaces, addresses, routes and rules of a host. {@link Netlink} reads and changes those of the kernel. */
public interface RoutingConfiguration extends NetworkTables {
    /** The interface of this name; null if there is none. */
    default @Nullable Link link(String name) throws IOException {
        return links().stream().filter(link -> link.name().equals(name)).findFirst().orElse(null);
    }

    /** The interface with this number; null if there is none. */
    @Nullable
    Link link(int interfaceIndex) throws IOException;

    /** Removes an interface. */
    void deleteLink(int interfaceIndex) throws IOException;

    /** Switches an interface on or off. */
    void setUp(int interfaceIndex, boolean up) throws IOException;

    /** Sets the MTU of an interface, in bytes. */
    void setMtu(int interfaceIndex, int mtu) throws IOException;

    /**
     * Adds an address to an interface.
     *
     * @param length          length of the prefix on the link
     * @param withPrefixRoute whether the kernel also adds the route for the prefix
     */
    void addAddress(int interfaceIndex, InetAddress address, int length, boolean withPrefixRoute) throws IOException;

    /** Removes an address from an interface, if it has it. */
    void deleteAddress(int interfaceIndex, InetAddress address, int length) throws IOException;

    /**
     * Adds a route. If one with the same prefix, metric and table exists, whichever program installed it, nothing
     * changes and {@link NetlinkException#isPresent()} is true for the exception.
     */
    void addRoute(Route route) throws IOException;

    /** Adds a route. It replaces one with the same prefix, metric and table, whichever program installed that. */
    void replaceRoute(Route route) throws IOException;

    /** Removes a route, unless it is gone already. */
    void deleteRoute(Route route) throws IOException;

    /** Adds a rule. */
    void addRule(RoutingRule rule) throws IOException;

    /** Removes a rule, unless it is gone already. */
    void deleteRule(RoutingRule rule) throws IOException;
}
