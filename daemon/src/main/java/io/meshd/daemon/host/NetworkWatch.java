package io.meshd.daemon.host;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.RestartingLoop;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.routes.ClaimedNetworks;
import io.meshd.daemon.host.routes.HostRouteTable;
import io.meshd.daemon.host.routes.KernelRouteLookup;
import io.meshd.daemon.host.routes.RouteKeeper;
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
import io.meshd.node.RouteView;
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
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Watches the host's network and restores the daemon's addresses and routes in it. One thread receives the kernel's
 * notifications, another one acts.
 *
 * <p>Only the acting thread uses {@link RouteKeeper}. A notification only means that something has changed: the thread
 * then checks the whole network, so that lost and reordered notifications do no harm.
 */
public final class NetworkWatch implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");
    /**
     * IPv4 subnets of one interface that take part in local discovery; hosts with more are routers, or servers with
     * many names.
     */
    private static final int SUBNETS_MAX = 2;

    private final NetworkTables tables;
    private final HostSetup setup;
    private volatile int port;
    private volatile List<Prefix> overlayRanges;
    private final Listener listener;
    private final Faults faults;
    private volatile NetworkTables.Monitor monitor;
    private final BlockingQueue<Work> queue = new LinkedBlockingQueue<>();
    private final PollSchedule schedule = new PollSchedule(System.nanoTime());
    private final AtomicReference<@Nullable List<RouteView>> wantedRoutes = new AtomicReference<>();
    private final Thread monitorThread;
    private final Thread routeThread;
    private List<InetSocketAddress> endpoints = List.of();
    private List<Gateway> gateways = List.of();
    /** As {@link HostNetworks} returns them; null before the first check. */
    private @Nullable Set<Prefix> networks;
    /** The claimed networks that had a route of their own. */
    private final Set<Prefix> reached = new HashSet<>();
    private volatile boolean closed;

    /** A task for the acting thread. */
    private interface Work {
        void run() throws IOException, InterruptedException;
    }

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

        /** Returns the number of the mesh interface; 0 if the daemon has none. */
        int interfaceIndex();

        /** Returns the numbers of the mesh interface and of the kernel's WireGuard beside it, if the daemon has them. */
        Set<Integer> interfaces();

        /** Returns the numbers of the interfaces of all networks of this process. */
        Set<Integer> meshInterfaces();

        /** Reports where the host's kernel sends packets. */
        void hostRoutes(HostRoutes routes);

        /** Returns the networks outside the mesh that the configuration claims. */
        List<Prefix> claims();

        /** Reports the claimed networks to which this host has no way now. */
        void lost(Set<Prefix> claimed);

        /** The host's addresses outside the mesh, with the lengths of their networks, and its default routers. */
        default void attached(List<HostAddress> addresses, List<Gateway> routers) {}

    }

    public NetworkWatch(NetworkTables tables, HostSetup setup, int port, List<Prefix> overlayRanges, Listener listener,
            EventLog log, Faults faults) throws IOException {
        this.tables = tables;
        this.setup = setup;
        this.port = port;
        this.overlayRanges = List.copyOf(overlayRanges);
        this.listener = listener;
        this.faults = faults;
        this.monitor = tables.monitor();
        this.monitorThread = Thread.ofPlatform().name("meshd-netlink").daemon(true)
                .unstarted(new RestartingLoop("the watch for network changes", log, faults, this::monitorChanges));
        this.routeThread = Thread.ofPlatform().name("meshd-routes").daemon(true).unstarted(this::runTasks);
    }

    @Override
    public void start() {
        monitorThread.start();
        routeThread.start();
        queue.add(this::look);
    }

    /** The listener soon learns what follows. */
    @Override
    public void configure(Snapshot now) {
        overlayRanges = now.overlayRanges();
        lookAgain();
    }

    /** Sets the node's port. The listener soon learns its addresses with that port. */
    public void port(int now) {
        port = now;
        lookAgain();
    }

    /** Checks the host's network again and reports to the listener. */
    public void lookAgain() {
        queue.add(this::look);
    }

    /**
     * Receives the routes that the node wants. Only the newest ones wait, because peers can change them faster than the
     * kernel accepts them.
     */
    public void routes(List<RouteView> wanted) {
        if (wantedRoutes.getAndSet(wanted) == null) {
            later(() -> {
                if (setup.apply(Objects.requireNonNull(wantedRoutes.getAndSet(null)))) {
                    lookAgain();
                }
            });
        }
    }

    /** Runs a task on the acting thread, in order. */
    public void later(Runnable work) {
        queue.add(work::run);
    }

    /**
     * Waits until all tasks that were queued before are done. The caller must not hold a lock that they take.
     *
     * @return whether they were done within this time
     */
    public boolean settle(long patienceMillis) throws InterruptedException {
        CountDownLatch done = new CountDownLatch(1);
        queue.add(done::countDown);
        return done.await(patienceMillis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void awaitReload() throws InterruptedException {
        if (!settle(HostSetup.RELOAD_PATIENCE_MILLIS)) {
            LOG.log(System.Logger.Level.WARNING, "the interface does not have its new addresses yet");
        }
    }

    private void monitorChanges() throws IOException {
        NetworkTables.Monitor current = monitor;
        try {
            current.run(this::handle);
        } catch (IOException | RuntimeException | Error e) {
            if (closed) {
                return;
            }
            // The new monitor reports what changes from now on; the check that follows finds what was missed.
            monitor = tables.monitor();
            current.close();
            handle(new NetworkEvent.Resync());
            throw e;
        }
    }

    private void handle(NetworkEvent event) {
        if (event instanceof NetworkEvent.Resync
                || (event instanceof NetworkEvent.RouteChanged(var next) && isDefaultRoute(next))
                || (event instanceof NetworkEvent.RouteRemoved(var last) && isDefaultRoute(last))) {
            listener.moved();
        }
        if (schedule.alert(System.nanoTime())) {
            wake();
        }
        if ((event instanceof NetworkEvent.RouteChanged(var route) && route.isOwn())
                || (schedule.isCostly() && isOfOthers(event))) {
            return;
        }
        listener.routesChanged();
        if (!(event instanceof NetworkEvent.RuleAdded) && schedule.changed(System.nanoTime())) {
            wake();
        }
    }

    /** Wakes the acting thread, which then waits until the next check is due. */
    private void wake() {
        queue.add(() -> {});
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

    private void runTasks() {
        while (!closed) {
            try {
                runNextTask();
            } catch (InterruptedException _) {
                return;
            } catch (RuntimeException | Error e) {
                // The next check covers everything again.
                faults.caught("changes of the host's network were handled", e);
            }
        }
    }

    private void runNextTask() throws InterruptedException {
        try {
            long patience = schedule.untilNextNanos(System.nanoTime());
            Work work = patience <= 0 ? null : queue.poll(patience, TimeUnit.NANOSECONDS);
            if (work == null) {
                look();
            } else {
                work.run();
            }
        } catch (IOException e) {
            if (!closed) {
                LOG.log(System.Logger.Level.WARNING, "cannot read the network settings of this host: {0}",
                        e.getMessage());
            }
        }
    }

    private void look() throws IOException {
        schedule.begun(System.nanoTime());
        try {
            lookAtAll();
        } finally {
            if (setup.hasExitNode()) {
                // Each check also restores rules of nftables and settings of the resolver, whose loss is not reported.
                boolean _ = schedule.alert(System.nanoTime());
            }
            schedule.ended(System.nanoTime());
        }
    }

    private void lookAtAll() throws IOException {
        int index = listener.interfaceIndex();
        if (setup.restore()) {
            LOG.log(System.Logger.Level.WARNING,
                    "another program removed addresses or routes of the mesh, which were restored");
        }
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
        List<Route> beside = HostRouteTable.beside(tables);
        Map<Prefix, HostRoutes.Network> ways = new HashMap<>(
                table.of(listener.interfaces(), mesh, addresses, beside, prefix -> isUsed(prefix, index)).prefixes());
        setup.forwarded().forEach(prefix -> ways.putIfAbsent(prefix, HostRoutes.Network.MESH));
        listener.hostRoutes(new HostRoutes(ways, setup.refused()));
        listener.lost(claimed.lost(beside, tables.links(), addresses, mesh));
        networks(Set.copyOf(HostNetworks.beside(tables, routes, addresses(index))));
    }

    /** Whether the kernel sends packets for a prefix with a route to the mesh there. */
    private boolean isUsed(Prefix prefix, int index) {
        if (setup.problem(prefix) != null) {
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

    /** Sets the host's networks. Acting thread. */
    public void networks(Set<Prefix> now) {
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
            hosts.stream().filter(host -> !ip(host).isV6()).limit(SUBNETS_MAX).map(NetworkWatch::link)
                    .forEach(links::add);
            hosts.stream().filter(host -> ip(host).isV6())
                    .min(Comparator.comparing((HostAddress host) -> host.address().address().isLinkLocalAddress())
                            .thenComparing(host -> host.address().isTemporary()))
                    .map(NetworkWatch::link).ifPresent(links::add);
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

    @Override
    public void close() throws InterruptedException {
        closed = true;
        monitor.close();
        routeThread.interrupt();
        routeThread.join(TimeUnit.SECONDS.toMillis(2));
    }
}
