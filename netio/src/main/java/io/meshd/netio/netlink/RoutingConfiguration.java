package io.meshd.netio.netlink;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What decides which way a host's packets take. {@link Netlink} reads and changes that of the kernel. */
public interface RoutingConfiguration {
    /** All interfaces. */
    List<Link> links() throws IOException;

    /** The interface of this name; null if there is none. */
    default @Nullable Link link(String name) throws IOException {
        return links().stream().filter(link -> link.name().equals(name)).findFirst().orElse(null);
    }

    /** Removes an interface. */
    void deleteLink(int interfaceIndex) throws IOException;

    /** All addresses of this host. */
    List<LocalAddress> addresses() throws IOException;

    /** The routes that pass a filter, except cached ones; none for a table or an interface that does not exist. */
    List<Route> routes(RouteFilter filter) throws IOException;

    /**
     * Adds a route. If one with the same prefix, metric and table exists, whichever program installed it, nothing
     * changes and {@link NetlinkException#isPresent()} is true for the exception.
     */
    void addRoute(Route route) throws IOException;

    /** Adds a route. It replaces one with the same prefix, metric and table, whichever program installed that. */
    void replaceRoute(Route route) throws IOException;

    /** Removes a route, unless it is gone already. */
    void deleteRoute(Route route) throws IOException;

    /** All rules of both families. */
    List<RoutingRule> rules() throws IOException;

    /** Adds a rule. */
    void addRule(RoutingRule rule) throws IOException;

    /** Removes a rule, unless it is gone already. */
    void deleteRule(RoutingRule rule) throws IOException;
}
