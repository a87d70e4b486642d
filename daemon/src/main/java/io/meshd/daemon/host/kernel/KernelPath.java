package io.meshd.daemon.host.kernel;

import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.CountersReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.RestartingLoop;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.lan.PortMapper;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.KernelPeer;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.NftSets;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.node.HostState;
import io.meshd.node.OffloadView;
import io.meshd.node.PeerGrant;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.forwarding.Destinations;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Uses the kernel's own WireGuard as a second path for packets of peers that are reached directly. Its routes have
 * priority over those of the mesh's interface. A peer's packets return to that interface as soon as the kernel does not
 * reach the peer.
 *
 * <p>Packets of peers with port rules, networks at other addresses or a default route stay with this program, because
 * the kernel's WireGuard cannot handle these. {@link KernelFilter} checks the others.
 */
public final class KernelPath implements AutoCloseable {
    /** Pause between two turns, however often the thread is woken. */
    private static final long PAUSE_MILLIS = 10;
    private static final long BUSY_MILLIS = 50;
    private static final long IDLE_MILLIS = 250;
    private static final long ANSWER_MILLIS = 1_000;
    /** Pause between attempts to create a removed interface again. */
    private static final long RESTORE_MILLIS = 5_000;
    /** The most that one request to the kernel can hold. */
    private static final int PREFIXES_MAX = 16;
    private static final int PORT_MAX = 65_535;

    /** Replaced if another program removes the interface. */
    private volatile KernelWireGuard device;
    private final String alias;
    private final Identity identity;
    private final EventLog log;
    private volatile int port;
    /** Why the kernel does not have the port that it should have; null if it has. */
    private @Nullable String portProblem;
    private List<Overlay> addresses;
    private int mtu;
    private final NodeLink node;
    private final PortMapper mapper;
    private final Netlink netlink;
    private final Map<Prefix, TunnelKey> routes = new HashMap<>();
    private final KernelTotals totals = new KernelTotals();
    private final MeshInterface mesh;
    private final NftSets sets;
    private final KernelFilter filter;
    /** Whether the kernel checks the packets of peers. Otherwise it gets no peer, and peers are not told its port. */
    private volatile boolean isFiltered = true;
    private List<RouteView> ownedRoutes = List.of();
    private Map<Prefix, Set<TunnelKey>> owners = Map.of();
    private @Nullable Destinations destinations;
    private List<Prefix> destinationPrefixes = List.of();
    private final Thread thread;
    private volatile Set<TunnelKey> carried = Set.of();
    private volatile CountersReport.Kernel bytes = CountersReport.Kernel.NONE;
    private volatile @Nullable InetSocketAddress mapped;
    /** Has a permit if the next turn is due at once. */
    private final Semaphore woken = new Semaphore(0);
    private volatile boolean closed;

    private KernelPath(KernelWireGuard device, Snapshot snapshot, List<Overlay> addresses,
            int port, MeshInterface mesh, DaemonContext context) throws IOException {
        this.device = device;
        this.alias = alias(context.home());
        this.identity = snapshot.identity();
        this.addresses = List.copyOf(addresses);
        this.mtu = snapshot.config().tun().mtu();
        this.port = port;
        this.log = context.log();
        this.node = context.node();
        this.netlink = Netlink.open();
        this.mesh = mesh;
        this.sets = NftSets.open();
        this.filter = new KernelFilter(new KernelFilter.Nft(sets, mesh.newWriter()), log, new SecureRandom());
        this.mapper = new PortMapper(port, context.state().mappingSecret(), context.bootClock(), context.faults(),
                ports -> mapped = ports.isEmpty() ? null : ports.getFirst().external());
        this.thread = Thread.ofPlatform().name("meshd-kernel").daemon(true)
                .unstarted(new RestartingLoop("the control of the kernel's WireGuard", context.log(),
                        context.faults(), this::run));
    }

    /**
     * Starts the kernel's WireGuard. If this fails, it logs a warning, and the daemon carries all packets.
     *
     * @param addresses of this host in the mesh, which are the source addresses of packets that the kernel sends
     * @param mesh      the interface of the mesh
     * @return null if this kernel cannot do it
     */
    static @Nullable KernelPath begin(Snapshot snapshot, List<Overlay> addresses, int port,
            MeshInterface mesh, DaemonContext context) {
        String name = KernelWireGuard.nameBeside(mesh.name());
        KernelWireGuard device = null;
        try {
            device = create(name, alias(context.home()), snapshot.config().tun().mtu(),
                    snapshot.identity(),
                    addresses, port);
            KernelPath path = new KernelPath(device, snapshot, addresses, port, mesh, context);
            path.thread.start();
            return path;
        } catch (IOException e) {
            context.log().warning(WarningCode.KERNEL, KernelWireGuard.isMissing(e)
                    ? "tunnel.kernel is set, but this kernel has no WireGuard, so the daemon carries the packets"
                    : "the daemon carries the packets, because the kernel's WireGuard cannot be used at UDP port "
                            + port + ": " + reason(e, context.home().network() != null));
            if (device != null) {
                closeQuietly(device);
            }
            return null;
        }
    }

    /**
     * The alias of the interface, which tells whose it is. A daemon in a container may have a home with the same path,
     * but not the same directory.
     */
    public static String alias(Home home) throws IOException {
        return "meshd " + Files.readAttributes(home.run(), BasicFileAttributes.class).fileKey();
    }

    /** Says why the interface cannot be created. If its port is in use, also what to do. */
    private static String reason(IOException e, boolean isFurtherNetwork) {
        if (!(e instanceof NetlinkException refusal) || !refusal.isPortTaken()) {
            return String.valueOf(e.getMessage());
        }
        return isFurtherNetwork
                ? "it is in use. Set tunnel.kernel in only one network of a daemon, or run this network as a separate "
                        + "daemon"
                : "another program uses it: stop that program or change node.listen_port, then restart the daemon";
    }

    private static void closeQuietly(KernelWireGuard device) {
        try {
            device.close();
        } catch (IOException _) {
            // The next start removes the device.
        }
    }

    private static KernelWireGuard create(String name, String alias, int mtu, Identity identity,
            List<Overlay> addresses, int port) throws IOException {
        KernelWireGuard device = KernelWireGuard.open(name, mtu, alias);
        try (Netlink netlink = Netlink.open()) {
            setPort(device, identity, port);
            addAddresses(netlink, device, addresses);
            // This opens the port.
            netlink.setUp(device.index(), true);
            return device;
        } catch (IOException e) {
            closeQuietly(device);
            throw e;
        }
    }

    private static void setPort(KernelWireGuard device, Identity identity, int port) throws IOException {
        if (port > PORT_MAX) {
            // The kernel would take a random port, and a router would be asked for port 0: all ports (RFC 6887, 11.1).
            throw new IOException("there is no such port, so node.listen_port must be less than " + PORT_MAX);
        }
        TunnelPrivateKey key = identity.tunnelPrivateKey();
        try {
            device.configure(key, port, RoutingRule.OWN_MARK);
        } finally {
            key.destroy();
        }
    }

    private static void addAddresses(Netlink netlink, KernelWireGuard device, List<Overlay> addresses)
            throws IOException {
        for (Overlay overlay : addresses) {
            IpAddress address = overlay.address();
            try {
                netlink.addAddress(device.index(), address.toInetAddress(), address.bits(), false);
            } catch (NetlinkException e) {
                if (!address.isV6()) {
                    throw e;
                }
            }
        }
    }

    /** Changes the addresses and the MTU of the interface. The sessions with peers stay. Any thread. */
    synchronized void change(List<Overlay> now, int mtuBytes) throws IOException {
        if (closed) {
            return;
        }
        mtu = mtuBytes;
        if (isGone()) {
            // It is created again with these addresses.
            addresses = List.copyOf(now);
            return;
        }
        netlink.setMtu(device.index(), mtu);
        if (now.equals(addresses)) {
            return;
        }
        for (Overlay old : addresses) {
            netlink.deleteAddress(device.index(), old.address().toInetAddress(), old.address().bits());
        }
        addAddresses(netlink, device, now);
        // With the last address of a family, the kernel has removed the routes.
        for (Prefix prefix : routes.keySet()) {
            addRoute(prefix);
        }
        addresses = List.copyOf(now);
    }

    /** The number of the interface, whatever its present name. Any thread. */
    int interfaceIndex() {
        return device.index();
    }

    /** The UDP port of the kernel's WireGuard. Any thread. */
    int port() {
        return port;
    }

    /**
     * Moves the kernel's WireGuard to another UDP port. If that port is in use, the kernel keeps the present one, and
     * the caller must try again. One thread at a time.
     */
    void port(int number) {
        String found = null;
        if (number != port && !closed) {
            try {
                movePort(number);
                mapper.port(number);
                wake();
            } catch (IOException e) {
                found = "the kernel's WireGuard stays at UDP port " + port + " until it can have port " + number
                        + ": " + e.getMessage();
            }
        }
        log.replace(WarningCode.KERNEL, portProblem, found);
        portProblem = found;
    }

    private synchronized void movePort(int number) throws IOException {
        try {
            setPort(device, identity, number);
        } catch (NetlinkException e) {
            // An interface that is gone is created again with this port.
            if (!isGone()) {
                throw e;
            }
        }
        port = number;
    }

    /** The peers whose packets the kernel carries. Any thread. */
    Set<TunnelKey> carried() {
        return carried;
    }

    /** Sets whether routers are to map the kernel's port. Any thread. */
    void wantMapping(boolean mapping) {
        mapper.want(mapping);
    }

    /** Sets the routers of this host. Any thread. */
    void gateways(List<Gateway> gateways) {
        mapper.gateways(gateways);
    }

    /** Makes the next turn due at once. Any thread. */
    void wake() {
        woken.release();
    }

    /** The bytes that the kernel has sent and received. Any thread. */
    CountersReport.Kernel bytes() {
        return bytes;
    }

    private void run() throws IOException, InterruptedException {
        // After a failure, the kernel gets all peers again.
        carried = Set.of();
        restore();
        KernelCarriers carriers = new KernelCarriers();
        int before = port;
        while (!closed) {
            int now = port;
            if (now != before) {
                carriers.portChanged();
                before = now;
            }
            turn(carriers);
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            boolean _ = woken.tryAcquire(carriers.isBusy(System.nanoTime()) ? BUSY_MILLIS : IDLE_MILLIS,
                    TimeUnit.MILLISECONDS);
            woken.drainPermits();
        }
    }

    private boolean isGone() throws IOException {
        int index = device.index();
        return netlink.links().stream().noneMatch(link -> link.index() == index);
    }

    /**
     * Returns when the interface exists. If another program has removed it, it is created again. After further removals
     * {@link RestartingLoop} makes the pauses.
     */
    private void restore() throws IOException, InterruptedException {
        String problem = null;
        while (!closed && isGone()) {
            try {
                replace();
                log.interfaceRemoved(device.name());
                break;
            } catch (IOException e) {
                if (problem == null) {
                    problem = "another program removed the interface " + device.name() + ", so the daemon carries the "
                            + "packets until meshd can create it again: " + e.getMessage();
                    log.warning(WarningCode.KERNEL, problem);
                }
                // Devices that only the kernel has heard are no longer connected.
                tellNode();
                TimeUnit.MILLISECONDS.sleep(RESTORE_MILLIS);
            }
        }
        if (problem != null) {
            log.resolved(problem);
        }
    }

    private synchronized void replace() throws IOException {
        KernelWireGuard next = create(device.name(), alias, mtu, identity, addresses, port);
        closeQuietly(device);
        device = next;
        // The kernel has removed them with the interface.
        routes.clear();
    }

    private void tellNode() {
        HostState.Kernel kernel = new HostState.Kernel(isFiltered ? port : 0, isFiltered ? mapped : null, carried);
        node.host(host -> host.withKernel(kernel));
    }

    private void turn(KernelCarriers carriers) throws IOException, InterruptedException {
        List<KernelPeer.Traffic> traffic = device.traffic();
        bytes = totals.add(traffic);
        tellNode();
        Present present;
        try {
            present = node.ask(KernelPath::present, ANSWER_MILLIS);
        } catch (ControlException _) {
            // The filter closes if the node does not answer for some seconds.
            return;
        }
        isFiltered = filter.keep(System.nanoTime(), rules(present));
        List<KernelCarriers.Candidate> candidates = isFiltered ? present.candidates() : List.of();
        KernelCarriers.Turn turn = carriers.turn(System.nanoTime(), candidates, traffic);
        for (TunnelKey peer : turn.removed()) {
            device.remove(peer);
        }
        for (KernelPeer peer : turn.changed()) {
            device.set(peer);
        }
        for (KernelPeer peer : turn.answered()) {
            device.sendKeepalive(peer);
        }
        route(candidates, turn.carried());
        carried = Set.copyOf(turn.carried());
        for (KernelCarriers.Flow flow : turn.flows()) {
            node.offer((running, now) -> running.carried(now, flow.peer(), flow.sent(), flow.received()));
        }
    }

    /**
     * What the node says at one moment.
     *
     * @param candidates   the peers whose packets the kernel may carry
     * @param routes       every granted prefix
     * @param destinations the addresses to which peers may send
     */
    private record Present(List<KernelCarriers.Candidate> candidates, List<RouteView> routes,
            Destinations destinations, @Nullable OffloadPolicy policy) {}

    /** Node thread. */
    private static Present present(MeshNode running, long now) {
        return new Present(candidates(running, now), running.routes(), running.destinations(), running.offloadPolicy());
    }

    private synchronized KernelRules rules(Present present) {
        if (!present.routes().equals(ownedRoutes)) {
            ownedRoutes = present.routes();
            owners = ownedRoutes.stream().filter(route -> !route.prefix().isDefaultRoute())
                    .collect(Collectors.groupingBy(RouteView::prefix,
                            Collectors.mapping(RouteView::owner, Collectors.toSet())));
        }
        if (present.destinations() != destinations) {
            destinations = present.destinations();
            destinationPrefixes = destinations.prefixes();
        }
        return new KernelRules(device.name(), device.index(), mesh.index(), port,
                addresses.stream().map(Overlay::address).toList(), destinationPrefixes, owners, present.policy());
    }

    private static List<KernelCarriers.Candidate> candidates(MeshNode running, long now) {
        List<OffloadView> views = running.offloadable(now).stream().filter(view -> isPlain(view.grant())).toList();
        if (views.isEmpty()) {
            return List.of();
        }
        Map<TunnelKey, List<Prefix>> active = new HashMap<>();
        for (RouteView route : running.routes()) {
            if (route.active()) {
                active.computeIfAbsent(route.owner(), _ -> new ArrayList<>()).add(route.prefix());
            }
        }
        return views.stream().map(view -> new KernelCarriers.Candidate(view.grant().tunnelKey(),
                view.grant().presharedKey(), place(view), view.isDoubted(), silenceNanos(view), view.packets(),
                active.getOrDefault(view.grant().tunnelKey(), List.of()))).toList();
    }

    /** Whether the peer's packets need nothing but encryption and decryption. */
    private static boolean isPlain(PeerGrant grant) {
        return grant.traffic().accept() == null && grant.traffic().mappings().isEmpty()
                && grant.prefixes().size() <= PREFIXES_MAX
                && grant.prefixes().stream().noneMatch(Prefix::isDefaultRoute);
    }

    private static @Nullable InetSocketAddress place(OffloadView view) {
        Endpoint.Direct direct = view.endpoint();
        NodeRecord record = view.record();
        if (direct == null || record == null || view.grant().isStock()) {
            return direct == null ? null : direct.address();
        }
        InetAddress host = direct.address().getAddress();
        InetSocketAddress outside = RecordExtension.kernelMapped(record);
        return outside != null && outside.getAddress().equals(host)
                ? outside
                : new InetSocketAddress(host, RecordExtension.kernelPort(record));
    }

    private static long silenceNanos(OffloadView view) {
        if (view.grant().isStock()) {
            return KernelCarriers.STOCK_SILENCE_NANOS;
        }
        return KernelCarriers.SILENCE_NANOS + (view.rttNanos() == Deadlines.NEVER ? 0 : view.rttNanos());
    }

    private synchronized void route(List<KernelCarriers.Candidate> candidates, Set<TunnelKey> now)
            throws IOException {
        Map<Prefix, TunnelKey> wanted = new HashMap<>();
        for (KernelCarriers.Candidate candidate : candidates) {
            if (now.contains(candidate.key())) {
                candidate.prefixes().forEach(prefix -> wanted.put(prefix, candidate.key()));
            }
        }
        for (Prefix prefix : new HashSet<>(routes.keySet())) {
            if (!wanted.containsKey(prefix)) {
                netlink.deleteRoute(route(prefix));
                routes.remove(prefix);
            }
        }
        for (Map.Entry<Prefix, TunnelKey> one : wanted.entrySet()) {
            if (!routes.containsKey(one.getKey())) {
                addRoute(one.getKey());
            }
            routes.put(one.getKey(), one.getValue());
        }
    }

    private void addRoute(Prefix prefix) throws IOException {
        try {
            netlink.replaceRoute(route(prefix));
        } catch (NetlinkException e) {
            // A host without IPv6 has no route to the IPv6 prefixes of its peers.
            if (!prefix.address().isV6()) {
                throw e;
            }
        }
    }

    private Route route(Prefix prefix) {
        return Route.via(device.index(), prefix.address().toInetAddress(), prefix.length(), RouteKeeper.KERNEL_METRIC);
    }

    @Override
    public void close() throws IOException {
        closed = true;
        thread.interrupt();
        try {
            thread.join(TimeUnit.SECONDS.toMillis(2));
            mapper.close();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        netlink.close();
        sets.close();
        try {
            // This removes its routes as well.
            device.close();
        } finally {
            KernelFilter.remove(device.name());
        }
    }
}
