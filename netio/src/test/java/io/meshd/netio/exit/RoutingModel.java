package io.meshd.netio.exit;

import io.meshd.identity.IpAddress;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.netlink.RoutingRule;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A host whose packets take the ways that Linux would choose: {@code fib_rules_lookup}, {@code fib4_rule_match} and
 * {@code fib6_rule_match} for the rules, {@code fib_table_lookup} and {@code fib6_table_lookup} for the tables,
 * {@code ip_route_connect} and {@code ip6_dst_lookup_tail} for new connections. {@code RoutingModelIT} compares it with
 * the kernel.
 */
public final class RoutingModel implements RoutingConfiguration {
    static final int LOOPBACK = 1;
    private static final int LOCAL_TABLE = 255;
    private static final int DEFAULT_TABLE = 253;
    private static final int TO_TABLE = 1;
    private static final int GO_TO = 2;
    private static final int IFF_UP = 0x1;
    private static final int IFF_LOWER_UP = 0x10000;
    private static final int ARPHRD_NONE = 0xfffe;
    /** The metric that IPv6 gives to a route without one. */
    private static final int METRIC6 = 1024;
    private static final int ENODEV = 19;
    private static final int ENOMEM = 12;
    private static final int EEXIST = 17;
    private static final int ENETDOWN = 100;

    /** Sees each request of a program to the kernel. */
    public interface Observer {
        /** May throw an exception, as if the program was killed. */
        void before();

        /** Whether the kernel refuses a change, as for lack of memory. */
        default boolean refuses() {
            return false;
        }

        /** The request has changed something. */
        void changed();
    }

    /**
     * What rules compare.
     *
     * @param source      null if the packet has no source address yet
     * @param mark        its firewall mark
     * @param isForwarded whether it came from another host
     */
    public record Packet(InetAddress destination, @Nullable InetAddress source, int mark, boolean isForwarded) {
        public static Packet to(InetAddress destination) {
            return new Packet(destination, null, 0, false);
        }

        Packet from(@Nullable InetAddress address) {
            return new Packet(destination, address, mark, isForwarded);
        }
    }

    private final Map<Integer, Link> links = new TreeMap<>();
    private final Set<Integer> persistent = new HashSet<>();
    private final List<LocalAddress> addresses = new ArrayList<>();
    /** The addresses for whose networks the kernel makes no route. */
    private final Set<LocalAddress> withoutRoute = new HashSet<>();
    /** The best first. */
    private final List<Route> routes = new ArrayList<>();
    /** By whether they are IPv6. */
    private final Map<Boolean, List<RoutingRule>> rules = Map.of(false, new ArrayList<>(), true, new ArrayList<>());
    /** The setting {@code ignore_routes_with_linkdown}. */
    private boolean ignoresLinkdown;
    private boolean isWithoutDaemons;
    private int lastIndex;
    private final Observer observer;

    public RoutingModel(Observer observer) {
        this.observer = observer;
        for (boolean isV6 : List.of(false, true)) {
            insert(toTable(isV6, 0, LOCAL_TABLE));
            insert(toTable(isV6, 32_766, Route.MAIN_TABLE));
        }
        insert(toTable(false, 32_767, DEFAULT_TABLE));
        int _ = plug("lo", "");
    }

    private static RoutingRule toTable(boolean isV6, int priority, int table) {
        return new RoutingRule(isV6, priority, 0, 0, false, table, -1, Route.KERNEL_PROTOCOL, TO_TABLE);
    }

    void setIgnoresLinkdown(boolean ignores) {
        ignoresLinkdown = ignores;
    }

    /** Sets whether packets are looked up as if all programs that have a TUN device open were killed. */
    public void setWithoutDaemons(boolean without) {
        isWithoutDaemons = without;
    }

    /** Adds an interface that is on; returns its number. */
    public int plug(String name, String kind) {
        lastIndex++;
        links.put(lastIndex, new Link(lastIndex, name, IFF_UP | IFF_LOWER_UP, 1500, kind, 1));
        return lastIndex;
    }

    /** Opens a TUN device as a program does; returns its number. */
    public int openTun(String name) {
        Link present = link(name);
        if (present == null) {
            lastIndex++;
            links.put(lastIndex, new Link(lastIndex, name, IFF_LOWER_UP, 1500, "tun", ARPHRD_NONE));
            return lastIndex;
        }
        setFlag(present.index(), IFF_LOWER_UP, true);
        return present.index();
    }

    /** Sets whether a TUN device remains after {@link #closeTun}. */
    public void setPersistent(int index, boolean isPersistent) {
        boolean _ = isPersistent ? persistent.add(index) : persistent.remove(index);
    }

    public boolean has(int index) {
        return links.containsKey(index);
    }

    /** The program that had the device open has ended. */
    public void closeTun(int index) {
        if (links.containsKey(index)) {
            if (persistent.contains(index)) {
                setFlag(index, IFF_LOWER_UP, false);
            } else {
                unplug(index);
            }
        }
    }

    public void rename(int index, String name) {
        Link old = at(index);
        links.put(index, new Link(index, name, old.flags(), old.mtu(), old.kind(), old.type()));
    }

    private Link at(int index) {
        return Objects.requireNonNull(links.get(index));
    }

    private void setFlag(int index, int flag, boolean isSet) {
        Link old = at(index);
        links.put(index, new Link(index, old.name(), isSet ? old.flags() | flag : old.flags() & ~flag, old.mtu(),
                old.kind(), old.type()));
    }

    /** Switches an interface on or off. Off, it loses its routes and its IPv6 addresses. */
    public void switchLink(int index, boolean up) {
        if (at(index).isUp() == up) {
            return;
        }
        setFlag(index, IFF_UP, up);
        if (up) {
            addresses.stream().filter(local -> local.interfaceIndex() == index).forEach(this::connect);
        } else {
            routes.removeIf(route -> route.interfaceIndex() == index);
            addresses.removeIf(local -> local.interfaceIndex() == index && isV6(local.address()));
        }
    }

    /** Removes an interface with its addresses and routes. */
    public void unplug(int index) {
        links.remove(index);
        persistent.remove(index);
        addresses.removeIf(local -> local.interfaceIndex() == index);
        routes.removeIf(route -> route.interfaceIndex() == index);
    }

    public void addAddress(int index, InetAddress address, int length) {
        LocalAddress local = new LocalAddress(address, length, index, 0);
        if (!addresses.contains(local)) {
            addresses.add(local);
            connect(local);
        }
    }

    /** Adds the route to the network of an address. */
    private void connect(LocalAddress local) {
        Route route = network(local);
        if (at(local.interfaceIndex()).isUp() && !routes.contains(route) && !withoutRoute.contains(local)) {
            insert(route);
        }
    }

    private static Route network(LocalAddress local) {
        IpAddress address = IpAddress.of(local.address());
        return new Route(address.masked(local.length()).toInetAddress(), local.length(), local.interfaceIndex(),
                address.isV6() ? 256 : 0, Route.MAIN_TABLE, RouteType.UNICAST, Route.KERNEL_PROTOCOL, null);
    }

    public void removeAddress(LocalAddress local) {
        addresses.remove(local);
        withoutRoute.remove(local);
        if (addresses.stream().noneMatch(other -> network(other).equals(network(local)))) {
            routes.remove(network(local));
        }
    }

    /** The addresses as they are now, without asking as a program. */
    List<LocalAddress> present() {
        return List.copyOf(addresses);
    }

    /** The interfaces of a family's routes in a table. */
    Set<Integer> interfaces(int table, boolean isV6) {
        return routes.stream().filter(route -> route.table() == table && route.type() == RouteType.UNICAST
                && isV6(route.destination()) == isV6)
                .map(Route::interfaceIndex).collect(Collectors.toSet());
    }

    /** Sets a route as the host's own programs do. */
    public void restoreRoute(Route route) {
        routes.removeIf(isInPlaceOf(stored(route)));
        insert(stored(route));
    }

    static boolean isV6(InetAddress address) {
        return address.getAddress().length == 16;
    }

    @Override
    public List<Link> links() {
        observer.before();
        return links.values().stream().map(RoutingModel::shown).toList();
    }

    /** An interface that is off shows no carrier. */
    private static Link shown(Link link) {
        return link.isUp()
                ? link
                : new Link(link.index(), link.name(), 0, link.mtu(), link.kind(), link.type());
    }

    @Override
    public @Nullable Link link(String name) {
        return links.values().stream().filter(link -> link.name().equals(name)).findFirst().orElse(null);
    }

    @Override
    public @Nullable Link link(int interfaceIndex) {
        observer.before();
        return has(interfaceIndex) ? shown(at(interfaceIndex)) : null;
    }

    private void beginChange() throws NetlinkException {
        observer.before();
        if (observer.refuses()) {
            throw new NetlinkException("change the network", ENOMEM, "");
        }
    }

    /** Begins a request about an interface. */
    private void request(String attempted, int interfaceIndex) throws NetlinkException {
        beginChange();
        if (!has(interfaceIndex)) {
            throw new NetlinkException(attempted + " of interface " + interfaceIndex, ENODEV, "");
        }
    }

    @Override
    public void setUp(int interfaceIndex, boolean up) throws NetlinkException {
        request("set the state", interfaceIndex);
        switchLink(interfaceIndex, up);
        observer.changed();
    }

    @Override
    public void setMtu(int interfaceIndex, int mtu) throws NetlinkException {
        request("set the MTU", interfaceIndex);
        Link old = at(interfaceIndex);
        links.put(interfaceIndex, new Link(interfaceIndex, old.name(), old.flags(), mtu, old.kind(), old.type()));
    }

    @Override
    public void addAddress(int interfaceIndex, InetAddress address, int length, boolean withPrefixRoute)
            throws NetlinkException {
        request("add an address", interfaceIndex);
        LocalAddress local = new LocalAddress(address, length, interfaceIndex, 0);
        if (withPrefixRoute) {
            addAddress(interfaceIndex, address, length);
        } else if (!addresses.contains(local)) {
            addresses.add(local);
            withoutRoute.add(local);
        }
        observer.changed();
    }

    /** With its last IPv4 address, an interface loses its IPv4 routes. */
    @Override
    public void deleteAddress(int interfaceIndex, InetAddress address, int length) throws NetlinkException {
        beginChange();
        removeAddress(new LocalAddress(address, length, interfaceIndex, 0));
        if (!isV6(address) && addresses.stream()
                .noneMatch(local -> local.interfaceIndex() == interfaceIndex && !isV6(local.address()))) {
            routes.removeIf(route -> route.interfaceIndex() == interfaceIndex && !isV6(route.destination()));
        }
        observer.changed();
    }

    @Override
    public @Nullable Route routeTo(InetAddress destination) {
        observer.before();
        Route route = lookUp(Packet.to(destination));
        return route == null || route.type() != RouteType.UNICAST ? null : route;
    }

    @Override
    public Monitor monitor() {
        throw new UnsupportedOperationException("the model sends no notifications");
    }

    @Override
    public void close() {
        // The model outlives each program.
    }

    @Override
    public void deleteLink(int interfaceIndex) throws NetlinkException {
        observer.before();
        if (!links.containsKey(interfaceIndex)) {
            throw new NetlinkException("remove interface " + interfaceIndex, ENODEV, "");
        }
        unplug(interfaceIndex);
        observer.changed();
    }

    @Override
    public List<LocalAddress> addresses() {
        observer.before();
        return List.copyOf(addresses);
    }

    @Override
    public List<Route> routes(RouteFilter filter) {
        observer.before();
        return routes.stream().filter(filter::fits).toList();
    }

    @Override
    public void addRoute(Route route) throws NetlinkException {
        beginChange();
        check(route);
        if (routes.stream().anyMatch(isInPlaceOf(stored(route)))) {
            throw new NetlinkException("add route " + route, EEXIST, "");
        }
        insert(stored(route));
        observer.changed();
    }

    @Override
    public void replaceRoute(Route route) throws NetlinkException {
        beginChange();
        check(route);
        routes.removeIf(isInPlaceOf(stored(route)));
        insert(stored(route));
        observer.changed();
    }

    private void check(Route route) throws NetlinkException {
        Link link = links.get(route.interfaceIndex());
        if (route.interfaceIndex() != 0 && (link == null || !link.isUp())) {
            throw new NetlinkException("add route " + route, link == null ? ENODEV : ENETDOWN, "");
        }
    }

    /** IPv6 has a metric for each route, and shows routes without an interface on the loopback interface. */
    private static Route stored(Route route) {
        return isV6(route.destination())
                ? new Route(route.destination(), route.length(),
                        route.type() == RouteType.UNICAST ? route.interfaceIndex() : LOOPBACK,
                        route.metric() == 0 ? METRIC6 : route.metric(), route.table(), route.type(), route.protocol(),
                        route.gateway())
                : route;
    }

    private static Predicate<Route> isInPlaceOf(Route wanted) {
        return route -> route.table() == wanted.table() && route.metric() == wanted.metric()
                && route.length() == wanted.length() && route.destination().equals(wanted.destination());
    }

    private void insert(Route route) {
        routes.add(route);
        routes.sort(Comparator.comparingInt(Route::length).reversed().thenComparingInt(Route::metric));
    }

    @Override
    public void deleteRoute(Route route) throws NetlinkException {
        beginChange();
        if (routes.remove(route)) {
            observer.changed();
        }
    }

    @Override
    public List<RoutingRule> rules() {
        observer.before();
        return Stream.concat(ofFamily(false).stream(), ofFamily(true).stream()).toList();
    }

    @Override
    public void addRule(RoutingRule rule) throws NetlinkException {
        beginChange();
        if (ofFamily(rule.isV6()).stream().anyMatch(other -> withoutTarget(other).equals(withoutTarget(rule)))) {
            throw new NetlinkException("add rule " + rule, EEXIST, "");
        }
        insert(rule);
        observer.changed();
    }

    /** The kernel refuses a second rule that differs only in its target. */
    private static RoutingRule withoutTarget(RoutingRule rule) {
        return new RoutingRule(rule.isV6(), rule.priority(), rule.mark(), rule.mask(), rule.inverted(), rule.table(),
                rule.suppressPrefixLength(), rule.protocol(), rule.action(), rule.source(), rule.sourceLength(), 0,
                rule.destination(), rule.destinationLength(), rule.isForSome(), rule.isLocal(), 0);
    }

    /** Among rules of one priority, the oldest comes first. */
    private void insert(RoutingRule rule) {
        ofFamily(rule.isV6()).add(rule);
        ofFamily(rule.isV6()).sort(Comparator.comparingInt(RoutingRule::priority));
    }

    private List<RoutingRule> ofFamily(boolean isV6) {
        return Objects.requireNonNull(rules.get(isV6));
    }

    @Override
    public void deleteRule(RoutingRule rule) {
        observer.before();
        if (ofFamily(rule.isV6()).remove(rule)) {
            observer.changed();
        }
    }

    /** The route of a packet, which may also reject it; null if there is none. */
    @Nullable
    public Route lookUp(Packet packet) {
        IpAddress destination = IpAddress.of(packet.destination());
        List<RoutingRule> family = ofFamily(destination.isV6());
        int next = 0;
        while (next < family.size()) {
            RoutingRule rule = family.get(next);
            next++;
            if (!matches(rule, packet)) {
                continue;
            }
            if (rule.action() == GO_TO) {
                next = target(family, rule, next);
            } else if (rule.action() == TO_TABLE) {
                Route route = search(rule.table(), destination);
                // Only routes that lead somewhere are suppressed.
                if (route != null && route.type() != RouteType.THROW
                        && (route.type() != RouteType.UNICAST || route.length() > rule.suppressPrefixLength())) {
                    return route;
                }
            }
        }
        return null;
    }

    /** The first rule with the priority; the next rule if there is none. */
    private static int target(List<RoutingRule> family, RoutingRule rule, int next) {
        for (int i = next; i < family.size(); i++) {
            if (family.get(i).priority() == rule.target()) {
                return i;
            }
        }
        return next;
    }

    private static boolean matches(RoutingRule rule, Packet packet) {
        // No packet of these tests comes from a port that a rule names.
        boolean fits = rule.port() == 0 && !(rule.isLocal() && packet.isForwarded())
                && ((rule.mark() ^ packet.mark()) & rule.mask()) == 0
                && isFrom(rule, packet.source());
        return fits != rule.inverted();
    }

    /** IPv4 compares a missing address as 0.0.0.0, and IPv6 compares it with no range. */
    private static boolean isFrom(RoutingRule rule, @Nullable InetAddress source) {
        if (rule.source() == null || rule.sourceLength() == 0) {
            return true;
        }
        if (source == null && rule.isV6()) {
            return false;
        }
        IpAddress compared = source == null ? new IpAddress(false, 0, 0) : IpAddress.of(source);
        return compared.masked(rule.sourceLength()).equals(IpAddress.of(rule.source()).masked(rule.sourceLength()));
    }

    /** The route for a destination in a table; null if there is none. */
    @Nullable
    Route search(int table, IpAddress destination) {
        for (Route route : routes) {
            if (route.table() == table && isV6(route.destination()) == destination.isV6()
                    && destination.masked(route.length()).equals(IpAddress.of(route.destination()))
                    && !(ignoresLinkdown && route.type() == RouteType.UNICAST
                            && !hasCarrier(at(route.interfaceIndex())))) {
                return route;
            }
        }
        return null;
    }

    private boolean hasCarrier(Link link) {
        return link.hasCarrier() && !(isWithoutDaemons && link.isTun());
    }

    /**
     * All routes that packets of a program without an address of its own may take: that of the first packet, and those
     * of its connections, for which the kernel looks again after each change of a route.
     */
    public List<Route> ways(Packet packet) {
        return Stream.concat(Stream.ofNullable(lookUp(packet)), connections(packet).stream()
                .map(source -> lookUp(packet.from(source))).filter(Objects::nonNull))
                .filter(route -> route.type() == RouteType.UNICAST).toList();
    }

    /**
     * The addresses that a new connection may get; none if it fails. IPv4 looks up the route again with the address. IPv6
     * does that only if the first search was in vain.
     */
    List<InetAddress> connections(Packet packet) {
        Route first = lookUp(packet);
        boolean leads = first != null && first.type() == RouteType.UNICAST;
        boolean isV6 = isV6(packet.destination());
        if (!leads && !isV6) {
            return List.of();
        }
        return sources(leads ? first : null, isV6).stream().filter(source -> {
            Route second = leads && isV6 ? first : lookUp(packet.from(source));
            return second != null && second.type() == RouteType.UNICAST;
        }).toList();
    }

    /** The addresses from which the kernel may choose: those of the outgoing interface, else those of all others. */
    List<InetAddress> sources(@Nullable Route route, boolean isV6) {
        List<LocalAddress> all = addresses.stream().filter(local -> isV6(local.address()) == isV6
                && !local.address().isLinkLocalAddress() && !local.address().isLoopbackAddress()).toList();
        List<InetAddress> best = all.stream()
                .filter(local -> route != null && local.interfaceIndex() == route.interfaceIndex())
                .map(LocalAddress::address).toList();
        return best.isEmpty() ? all.stream().map(LocalAddress::address).toList() : best;
    }

    /** All of it, for the report of a failure. */
    @Override
    public String toString() {
        return links + "\n" + addresses + "\n"
                + rules.values().stream().flatMap(List::stream).map(rule -> rule.priority() + " " + rule).toList()
                + "\n"
                + routes;
    }
}
