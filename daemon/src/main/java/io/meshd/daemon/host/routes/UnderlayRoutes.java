package io.meshd.daemon.host.routes;

import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.net.Inet6Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the tunnels' datagrams on the host's own routes if a peer's endpoint is in a prefix that leads into the mesh. That
 * happens between LANs that are routed without NAT. The tunnel would be routed into itself, and no decision could reach
 * the host any more.
 *
 * <p>A table has for each such prefix the route that the host would use without the mesh. Rules choose it by the source
 * port and not by the firewall mark, because {@code rp_filter} knows the ports of an arriving datagram, which has no mark.
 * The number of the table contains that of the interface, which identifies its daemon. One thread at a time.
 */
public final class UnderlayRoutes {
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");
    /** Before the rules for an exit node, which look in the main table. */
    private static final int PRIORITY = RoutingRule.OWN_PRIORITY - 1;
    private static final int FIRST_TABLE = PRIORITY * 10_000;
    private static final int METRIC = 1;

    private final RoutingConfiguration routing;
    /** What the table was made for; null if the host's routes may have changed since. */
    private @Nullable Set<Prefix> applied;
    private boolean knowsPorts = true;
    private int searchedIndex = -1;

    public UnderlayRoutes(RoutingConfiguration routing) {
        this.routing = routing;
    }

    void invalidate() {
        applied = null;
    }

    /** Makes datagrams from these ports ignore the routes that the mesh has for these prefixes. */
    void apply(int interfaceIndex, Set<Prefix> prefixes, List<Integer> ports) throws IOException {
        if (prefixes.equals(applied) || !knowsPorts) {
            return;
        }
        int table = FIRST_TABLE + interfaceIndex;
        set(table, prefixes.isEmpty() ? List.of() : plan(prefixes, hostRoutes(prefixes, interfaceIndex), table), ports);
        boolean _ = removeLeft(interfaceIndex);
        applied = prefixes;
    }

    /** The routes of others that overlap the prefixes; for each destination the one that the kernel prefers. */
    private Map<Prefix, Route> hostRoutes(Set<Prefix> prefixes, int interfaceIndex) throws IOException {
        NavigableSet<Prefix> outermost = new TreeSet<>();
        for (Prefix prefix : new TreeSet<>(prefixes)) {
            if (outermost.isEmpty() || !outermost.last().overlaps(prefix)) {
                outermost.add(prefix);
            }
        }
        Predicate<Route> isRelevant = route -> {
            Prefix destination = RouteKeeper.prefix(route);
            Prefix nearest = outermost.floor(Prefix.host(destination.last()));
            return !route.isOwn() && route.interfaceIndex() != interfaceIndex && nearest != null
                    && nearest.overlaps(destination);
        };
        Map<Prefix, Route> best = new HashMap<>();
        for (Route route : routing.routes(RouteFilter.table(Route.MAIN_TABLE).where(isRelevant))) {
            best.merge(RouteKeeper.prefix(route), route, (one, other) -> other.metric() < one.metric() ? other : one);
        }
        // Datagrams must not bypass another VPN that has a table of its own.
        HostRouteTable.ofOtherTables(routing).stream().filter(isRelevant)
                .filter(route -> route.type() != RouteType.THROW)
                .forEach(route -> best.put(RouteKeeper.prefix(route), route));
        return best;
    }

    /** The routes of the table; none if the mesh hides no route of the host. */
    private static List<Route> plan(Set<Prefix> prefixes, Map<Prefix, Route> host, int table) {
        Map<Prefix, Route> routes = new HashMap<>();
        for (Prefix prefix : prefixes) {
            Route hidden = enclosing(prefix).map(host::get).filter(Objects::nonNull).findFirst().orElse(null);
            if (hidden != null && hidden.type() == RouteType.UNICAST
                    && (hidden.length() < prefix.length() || hidden.metric() > RouteKeeper.METRIC)) {
                routes.put(prefix, new Route(prefix.address().toInetAddress(), prefix.length(), hidden.interfaceIndex(),
                        METRIC, table, RouteType.UNICAST, Route.OWN_PROTOCOL, hidden.gateway()));
            }
        }
        // The host's longer routes win in their own table.
        host.forEach((prefix, longer) -> {
            if (enclosing(prefix).anyMatch(routes::containsKey)) {
                routes.putIfAbsent(prefix, new Route(longer.destination(), longer.length(), 0, METRIC, table,
                        RouteType.THROW, Route.OWN_PROTOCOL, null));
            }
        });
        return List.copyOf(routes.values());
    }

    /** The prefix and all that contain it, the longest first. */
    private static Stream<Prefix> enclosing(Prefix prefix) {
        return IntStream.rangeClosed(0, prefix.length())
                .mapToObj(less -> Prefix.around(prefix.address(), prefix.length() - less));
    }

    /** Rules are added first and deleted last, because the table of a killed daemon is found by them. */
    private void set(int table, List<Route> routes, List<Integer> ports) throws IOException {
        List<RoutingRule> wanted = routes.stream().map(route -> route.destination() instanceof Inet6Address).distinct()
                .flatMap(isV6 -> ports.stream().flatMap(port -> RoutingRule.fromPort(isV6, port, table).stream()))
                .map(rule -> rule.at(PRIORITY)).toList();
        List<RoutingRule> surplus = new ArrayList<>(rules());
        surplus.removeIf(rule -> rule.table() != table);
        for (RoutingRule rule : wanted) {
            if (!surplus.remove(rule) && !add(rule)) {
                return;
            }
        }
        setRoutes(table, routes);
        for (RoutingRule rule : surplus) {
            routing.deleteRule(rule);
        }
    }

    /** Linux before 4.17 ignores the port, so the rule would take the packets of all programs out of the mesh. */
    private boolean add(RoutingRule rule) throws IOException {
        routing.addRule(rule);
        knowsPorts = routing.rules().stream().noneMatch(added -> added.table() == rule.table() && added.port() == 0);
        if (!knowsPorts) {
            routing.deleteRule(rule);
        }
        return knowsPorts;
    }

    private void setRoutes(int table, List<Route> wanted) throws IOException {
        Map<Prefix, Route> surplus = new HashMap<>();
        routing.routes(RouteFilter.table(table)).forEach(route -> surplus.put(RouteKeeper.prefix(route), route));
        for (Route route : wanted) {
            Route present = surplus.remove(RouteKeeper.prefix(route));
            // IPv6 lists a throw route with the loopback interface.
            if (present == null || present.type() != route.type()
                    || (route.type() == RouteType.UNICAST && !present.equals(route))) {
                try {
                    routing.replaceRoute(route);
                } catch (NetlinkException e) {
                    // Its interface has just gone.
                    LOG.log(System.Logger.Level.DEBUG, "{0}", e.getMessage());
                }
            }
        }
        for (Route route : surplus.values()) {
            routing.deleteRoute(route);
        }
    }

    private List<RoutingRule> rules() throws IOException {
        return routing.rules().stream()
                .filter(rule -> rule.priority() == PRIORITY && rule.protocol() == Route.KERNEL_PROTOCOL
                        && rule.port() != 0)
                .toList();
    }

    /** Removes the tables of interfaces that no daemon uses, except for this one; returns whether there were any. */
    public boolean removeLeft(int interfaceIndex) throws IOException {
        boolean hasRemoved = false;
        Set<Integer> tables = new TreeSet<>();
        rules().forEach(rule -> tables.add(rule.table()));
        // Another program may have deleted the rules of a table. Reading all tables takes long, so that is done seldom.
        if (interfaceIndex != searchedIndex) {
            routing.routes(RouteFilter.ALL.by(Route.OWN_PROTOCOL).where(route -> route.table() > FIRST_TABLE))
                    .forEach(route -> tables.add(route.table()));
        }
        for (int table : tables) {
            Link link = routing.link(table - FIRST_TABLE);
            if (link == null || (link.index() != interfaceIndex && !link.hasCarrier())) {
                set(table, List.of(), List.of());
                hasRemoved = true;
            }
        }
        searchedIndex = interfaceIndex;
        return hasRemoved;
    }
}
