package io.meshd.daemon.host;

import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.daemon.host.routes.ClaimedNetworks;
import io.meshd.daemon.host.routes.HostRouteTable;
import io.meshd.daemon.host.routes.KernelRouteLookup;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.host.routes.RouteStatus;
import io.meshd.daemon.lan.LanSocket;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.DefaultGateway;
import io.meshd.netio.netlink.DefaultGateways;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.netio.netlink.HostAddresses;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.NetworkEvent;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.netlink.Route;
import io.meshd.node.HostRoutes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the host's interfaces, addresses and routes, and reports what concerns the node. Before that, it lets the
 * {@link HostSetup} restore what other programs have removed.
 *
 * <p>A notification of the kernel only means that something has changed. Each check reads the whole network, so that
 * lost and reordered notifications do no harm.
 */
public final class NetworkCheck implements HostMachine {
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");
    /**
     * IPv4 subnets of one interface that take part in local discovery; hosts with more are routers, or servers with
     * many names.
     */
    private static final int SUBNETS_MAX = 2;

    private final NetworkTables tables;
    private final HostSetup setup;
    private final Listener listener;
    private final PollSchedule schedule;
    private int port;
    private List<Prefix> overlayRanges;
    private boolean isRequested;
    private boolean isChecking;
    private boolean hasExitNode;

    private List<InetSocketAddress> endpoints = List.of();
    private List<Gateway> gateways = List.of();
    /** As {@link HostNetworks} returns them; null before the first check. */
    private @Nullable Set<Prefix> networks;
    /** The claimed networks that had a route of their own. */
    private final Set<Prefix> reached = new HashSet<>();

    /** Receives the changes that concern the node. */
    public interface Listener {
        /** Reports this host's addresses, with the port. */
        void endpoints(List<InetSocketAddress> endpoints);

        /** Packets may now leave this host by another route, from another address. */
        void moved();

        /** Packets now leave this host by another router, while its addresses have not changed. */
        void rerouted();

        /** Some packets may now leave this host by another interface. */
        void routesChanged();

        /** Reports this host's routers, for each family the one in use. */
        void gateways(List<Gateway> gateways);

        /** Reports this host's addresses in local networks. */
        void links(List<LanLink> links);

        /** This host is now in other networks, has routes for others, or has other name servers. */
        void networksChanged();

        /** Returns the numbers of the interfaces of all networks of this process. */
        Set<Integer> meshInterfaces();

        /** Reports where the host's kernel sends packets. */
        void hostRoutes(HostRoutes routes);

        /** Returns the networks outside the mesh that the configuration claims. */
        List<Prefix> claims();

        /** Reports the claimed networks that this host cannot reach now. */
        void lost(Set<Prefix> claimed);

        /** The host's addresses outside the mesh, with the lengths of their networks, and its default routers. */
        default void attached(List<HostAddress> addresses, List<Gateway> routers) {}

    }

    public NetworkCheck(long nowNanos, NetworkTables tables, HostSetup setup, int port, List<Prefix> overlayRanges,
            Listener listener) {
        this.schedule = new PollSchedule(nowNanos);
        this.tables = tables;
        this.setup = setup;
        this.port = port;
        this.overlayRanges = List.copyOf(overlayRanges);
        this.listener = listener;
    }

    /** Makes the next step check the network. */
    public void request() {
        isRequested = true;
    }

    /** Sets the address ranges of the mesh. */
    public void ranges(List<Prefix> ranges) {
        overlayRanges = ranges;
        request();
    }

    /** Sets the node's UDP port. */
    public void port(int number) {
        port = number;
        request();
    }

    /**
     * Takes a notification of the kernel. Unlike the other methods, any thread may call this one, because a host with
     * routes for the whole internet gets thousands each second.
     *
     * @return whether the next check is due earlier now
     */
    public boolean notice(long nowNanos, NetworkEvent event) {
        if (event instanceof NetworkEvent.Resync
                || (event instanceof NetworkEvent.RouteChanged(var next) && isDefaultRoute(next))
                || (event instanceof NetworkEvent.RouteRemoved(var last) && isDefaultRoute(last))) {
            listener.moved();
        }
        boolean isEarlier = schedule.alert(nowNanos);
        if ((event instanceof NetworkEvent.RouteChanged(var route) && route.isOwn())
                || (schedule.isCostly() && isOfOthers(event))) {
            return isEarlier;
        }
        listener.routesChanged();
        return (!(event instanceof NetworkEvent.RuleAdded) && schedule.changed(nowNanos)) || isEarlier;
    }

    /**
     * Whether another program's route to some place on the internet changed. That happens all the time on a host that
     * has routes for the whole internet. If such a route replaces one of the daemon's, the next regular check notices.
     */
    private static boolean isOfOthers(NetworkEvent event) {
        return (event instanceof NetworkEvent.RouteChanged(var next) && isOfOthers(next))
                || (event instanceof NetworkEvent.RouteRemoved(var last) && isOfOthers(last));
    }

    private static boolean isOfOthers(Route route) {
        return !route.isOwn() && !HostNetworks.isNear(route);
    }

    private static boolean isDefaultRoute(Route route) {
        return route.isDefault() && route.table() == Route.MAIN_TABLE;
    }

    @Override
    public Result step(long nowNanos) throws InterruptedException {
        isChecking = isRequested || schedule.untilNextNanos(nowNanos) <= 0;
        if (isChecking) {
            isRequested = false;
            schedule.begun(nowNanos);
            setup.repair();
            HostStatus status = setup.status();
            hasExitNode = status.routes().hasExitNode();
            try {
                check(status);
            } catch (IOException e) {
                LOG.log(System.Logger.Level.WARNING, "cannot read the network settings of this host: {0}",
                        e.getMessage());
            }
        }
        return Result.DONE;
    }

    @Override
    public long nextDeadlineNanos(long nowNanos) {
        if (isChecking) {
            if (hasExitNode) {
                // Each check also restores rules of nftables and settings of the resolver, whose loss is not reported.
                boolean _ = schedule.alert(nowNanos);
            }
            schedule.ended(nowNanos);
        }
        return nowNanos + schedule.untilNextNanos(nowNanos);
    }

    private void check(HostStatus status) throws IOException {
        int index = setup.interfaceIndex();
        Set<Integer> mesh = listener.meshInterfaces();
        List<HostAddress> hosts = HostAddresses.endpoints(tables, mesh).stream()
                .filter(host -> overlayRanges.stream().noneMatch(range -> range.contains(ip(host)))).toList();
        List<InetSocketAddress> now = endpoints(hosts);
        HostRouteTable table = new HostRouteTable();
        ClaimedNetworks claimed = new ClaimedNetworks(listener.claims(), reached);
        List<Route> routes = HostNetworks.routes(tables, route -> {
            table.add(route);
            claimed.add(route);
        });
        List<Gateway> routers = gateways(mesh, routes);
        boolean isFirst = endpoints.isEmpty();
        if (!now.equals(endpoints)) {
            endpoints = now;
            listener.moved();
        } else if (!routers.equals(gateways) && !isFirst) {
            listener.rerouted();
        }
        gateways = routers;
        listener.endpoints(now);
        listener.gateways(routers);
        listener.attached(hosts, routers);
        listener.links(links(mesh));
        List<LocalAddress> addresses = tables.addresses();
        List<Route> otherTables = HostRouteTable.ofOtherTables(tables);
        Map<Prefix, HostRoutes.Network> destinations = new HashMap<>(
                table.of(status.interfaces(), mesh, addresses, otherTables,
                        prefix -> isUsed(prefix, index, status.routes())).prefixes());
        status.forwarded().forEach(prefix -> destinations.putIfAbsent(prefix, HostRoutes.Network.MESH));
        listener.hostRoutes(new HostRoutes(destinations, status.missing()));
        listener.lost(claimed.lost(otherTables, tables.links(), addresses, mesh));
        networks(Set.copyOf(HostNetworks.beside(tables, routes, addresses(index))));
    }

    /** Whether the kernel uses the mesh's route for a prefix. */
    private boolean isUsed(Prefix prefix, int index, RouteStatus routes) {
        if (routes.problem(prefix) != null) {
            return false;
        }
        if (overlayRanges.stream().noneMatch(prefix::overlaps)) {
            return true;
        }
        try {
            Route chosen = tables.routeTo(KernelRouteLookup.inside(prefix).toInetAddress());
            return chosen == null || chosen.interfaceIndex() == index || chosen.metric() == RouteKeeper.KERNEL_METRIC
                    || chosen.length() > prefix.length();
        } catch (IOException _) {
            return false;
        }
    }

    private List<IpAddress> addresses(int index) throws IOException {
        return tables.addresses().stream().filter(local -> local.interfaceIndex() == index)
                .map(local -> IpAddress.of(local.address())).toList();
    }

    private void networks(Set<Prefix> now) {
        Set<Prefix> before = networks;
        networks = now;
        if (before != null && !before.equals(now)) {
            listener.networksChanged();
        }
    }

    /**
     * The first router of each family. Port mappings of the others would be of no use: answers leave by the first,
     * whatever interface the request came by.
     */
    private List<Gateway> gateways(Set<Integer> mesh, List<Route> routes) throws IOException {
        List<Gateway> first = new ArrayList<>();
        for (DefaultGateway found : DefaultGateways.among(routes, tables, mesh)) {
            Gateway gateway = new Gateway(found.router(), found.local());
            if (first.stream().noneMatch(known -> known.local().getClass() == gateway.local().getClass())) {
                first.add(gateway);
            }
        }
        return first;
    }

    /**
     * Some addresses of each interface: one IPv6 address, and the IPv4 addresses whose subnets other hosts may share.
     */
    private List<LanLink> links(Set<Integer> mesh) throws IOException {
        Map<Integer, List<HostAddress>> byInterface = new LinkedHashMap<>();
        for (HostAddress host : HostAddresses.local(tables, mesh)) {
            if (overlayRanges.stream().noneMatch(range -> range.contains(ip(host)))) {
                byInterface.computeIfAbsent(host.link().index(), _ -> new ArrayList<>()).add(host);
            }
        }
        List<LanLink> links = new ArrayList<>();
        for (List<HostAddress> hosts : byInterface.values()) {
            hosts.stream().filter(host -> !ip(host).isV6()).limit(SUBNETS_MAX).map(NetworkCheck::link)
                    .forEach(links::add);
            hosts.stream().filter(host -> ip(host).isV6())
                    .min(Comparator.comparing((HostAddress host) -> host.address().address().isLinkLocalAddress())
                            .thenComparing(host -> host.address().isTemporary()))
                    .map(NetworkCheck::link).ifPresent(links::add);
        }
        return links;
    }

    private static LanLink link(HostAddress host) {
        InetAddress address = host.address().address();
        int index = host.link().index();
        return new LanLink(index, ip(host).isV6() && address.isLinkLocalAddress()
                ? LanSocket.scoped(address, index)
                : address);
    }

    private List<InetSocketAddress> endpoints(List<HostAddress> hosts) {
        return HostAddresses.outsideTunnels(hosts).stream()
                .sorted(Comparator.comparing((HostAddress host) -> host.address().isTemporary())
                        .thenComparing(host -> ip(host).isV6()))
                .map(host -> new InetSocketAddress(host.address().address(), port))
                .toList();
    }

    private static IpAddress ip(HostAddress host) {
        return IpAddress.of(host.address().address());
    }
}
