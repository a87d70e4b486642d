package io.meshd.daemon.host.kernel;

import io.meshd.control.CountersReport;
import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.packets.MeshLink;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.KernelPeer;
import io.meshd.netio.netlink.WireGuardLink;
import io.meshd.node.RouteView;
import io.meshd.node.forwarding.Destinations;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Uses the kernel's own WireGuard as a second path for packets of peers that are reached directly. Its routes have
 * priority over those of the mesh's interface. A peer's packets return to that interface as soon as the kernel does not
 * reach the peer.
 *
 * <p>Packets of peers with port rules, networks at other addresses or a default route stay with this program, because
 * the kernel's WireGuard cannot handle these. {@link KernelFilter} checks the others.
 */
final class KernelPath implements HostMachine {
    private static final long MILLISECOND = 1_000_000L;
    /** The least pause between two polls of the kernel, however often the node asks for one. */
    private static final long PAUSE_NANOS = 10 * MILLISECOND;
    private static final long BUSY_PAUSE_NANOS = 60 * MILLISECOND;
    private static final long IDLE_PAUSE_NANOS = 260 * MILLISECOND;
    private static final long RECREATE_PAUSE_NANOS_MAX = 5_000 * MILLISECOND;

    private final KernelInterface kernel;
    private final KernelFilter filter;
    private final MeshLink mesh;
    private final Node node;
    private final KernelTotals totals = new KernelTotals();
    private KernelCarriers carriers = new KernelCarriers();

    /** How long the next attempt to create the interface must wait. It doubles while the interface does not last. */
    private long recreatePauseNanos;
    private long recreatedNanos;
    private boolean isCheckDue;
    private int port;
    /** Whether the kernel checks the packets of peers. Otherwise it gets no peer, and peers are not told its port. */
    private boolean isFiltered = true;
    /** Why an interface that another program has removed is not back; null if it exists. */
    private @Nullable String problem;
    private boolean isGone;

    // The rules are compared at each poll, so these are computed only after a change.
    private List<RouteView> ownedRoutes = List.of();
    private Map<Prefix, Set<TunnelKey>> owners = Map.of();
    private @Nullable Destinations destinations;
    private List<Prefix> destinationPrefixes = List.of();

    private Set<TunnelKey> carried = Set.of();
    private CountersReport.Kernel bytes = CountersReport.Kernel.NONE;

    /** The node and the log, as this class needs them. */
    interface Node {
        /** Returns null if the node is too busy to answer. */
        @Nullable
        KernelPeers peers() throws InterruptedException;

        void carried(KernelCarriers.Flow flow);

        void interfaceRecreated(String name);
    }

    /**
     * The result of the last step.
     *
     * @param port    the UDP port that peers should use; 0 for none
     * @param carried the peers whose packets the kernel carries
     */
    record Status(int port, Set<TunnelKey> carried, CountersReport.Kernel bytes) {}

    KernelPath(KernelInterface kernel, KernelFilter filter, MeshLink mesh, Node node) {
        this.kernel = kernel;
        this.filter = filter;
        this.mesh = mesh;
        this.node = node;
        this.port = kernel.port();
    }

    /** Makes the next poll restore the routes that others have deleted. */
    void check() {
        isCheckDue = true;
    }

    @Override
    public Result step(long nowNanos) throws IOException, InterruptedException {
        if (isGone) {
            return recreate(nowNanos);
        }
        boolean hasFailed = true;
        try {
            poll(nowNanos);
            hasFailed = false;
        } catch (IOException e) {
            isGone = kernel.isGone();
            if (!isGone) {
                throw e;
            }
            if (nowNanos - recreatedNanos > 2 * RECREATE_PAUSE_NANOS_MAX) {
                recreatePauseNanos = 0;
            }
        } finally {
            if (hasFailed) {
                // The kernel gets all peers again.
                carriers = new KernelCarriers();
                carried = Set.of();
            }
        }
        return Result.DONE;
    }

    @Override
    public long nextDeadlineNanos(long nowNanos) {
        return nowNanos + (carriers.isBusy(nowNanos) ? BUSY_PAUSE_NANOS : IDLE_PAUSE_NANOS);
    }

    /** Each attempt to create the interface causes notifications, and so input. That must not cause the next attempt. */
    @Override
    public long pauseNanos() {
        return isGone ? Math.max(PAUSE_NANOS, recreatePauseNanos) : PAUSE_NANOS;
    }

    private Result recreate(long nowNanos) {
        recreatedNanos = nowNanos;
        recreatePauseNanos = Math.clamp(2 * recreatePauseNanos, IDLE_PAUSE_NANOS, RECREATE_PAUSE_NANOS_MAX);
        String name = kernel.device().name();
        try {
            kernel.recreate();
        } catch (IOException e) {
            problem = "another program removed the interface " + name + ", so the daemon carries the packets until "
                    + "meshd can create it again: " + e.getMessage();
            return Result.FAILED;
        }
        isGone = false;
        problem = null;
        node.interfaceRecreated(name);
        return Result.DONE;
    }

    private void poll(long nowNanos) throws IOException, InterruptedException {
        if (port != kernel.port()) {
            port = kernel.port();
            carriers.portChanged();
        }
        WireGuardLink device = kernel.device();
        List<KernelPeer.Traffic> traffic = device.traffic();
        bytes = totals.add(traffic);
        KernelPeers peers = node.peers();
        if (peers == null) {
            // The filter closes if the node does not answer for some seconds.
            return;
        }
        // Before the filter, so that the end of trust does not wait for nft.
        traffic = withdrawOthers(peers.candidates(), traffic);
        isFiltered = filter.keep(nowNanos, rules(peers));
        List<KernelCarriers.Candidate> candidates = isFiltered ? peers.candidates() : List.of();
        KernelCarriers.Changes changes = carriers.update(nowNanos, candidates, traffic);
        for (TunnelKey peer : changes.removed()) {
            device.remove(peer);
        }
        for (KernelPeer peer : changes.changed()) {
            device.set(peer);
        }
        for (KernelPeer peer : changes.answered()) {
            device.sendKeepalive(peer);
        }
        if (isCheckDue) {
            kernel.findDeletedRoutes();
            isCheckDue = false;
        }
        kernel.route(prefixes(candidates.stream().filter(peer -> changes.carried().contains(peer.key())).toList()));
        carried = Set.copyOf(changes.carried());
        changes.flows().forEach(node::carried);
    }

    /** Takes all peers from the kernel that are no candidates, and returns the counters of the remaining ones. */
    private List<KernelPeer.Traffic> withdrawOthers(List<KernelCarriers.Candidate> candidates,
            List<KernelPeer.Traffic> traffic) throws IOException {
        Set<TunnelKey> keys = candidates.stream().map(KernelCarriers.Candidate::key).collect(Collectors.toSet());
        List<KernelPeer.Traffic> remaining = new ArrayList<>();
        for (KernelPeer.Traffic peer : traffic) {
            if (keys.contains(peer.key())) {
                remaining.add(peer);
            } else {
                kernel.device().remove(peer.key());
            }
        }
        if (remaining.size() < traffic.size()) {
            kernel.retainRoutes(prefixes(candidates));
        }
        return remaining;
    }

    private static Set<Prefix> prefixes(List<KernelCarriers.Candidate> peers) {
        return peers.stream().flatMap(peer -> peer.prefixes().stream()).collect(Collectors.toSet());
    }

    private KernelRules rules(KernelPeers peers) {
        if (!peers.routes().equals(ownedRoutes)) {
            ownedRoutes = peers.routes();
            owners = ownedRoutes.stream().filter(route -> !route.prefix().isDefaultRoute())
                    .collect(Collectors.groupingBy(RouteView::prefix,
                            Collectors.mapping(RouteView::owner, Collectors.toSet())));
        }
        if (peers.destinations() != destinations) {
            destinations = peers.destinations();
            destinationPrefixes = destinations.prefixes();
        }
        return new KernelRules(kernel.device().name(), kernel.device().index(), mesh.index(), port,
                kernel.addresses().stream().map(Overlay::address).toList(), destinationPrefixes, owners,
                peers.policy());
    }

    Status status() {
        return new Status(isFiltered ? kernel.port() : 0, carried, bytes);
    }

    @Override
    public List<Warning> warnings() {
        return Stream.concat(Stream.ofNullable(problem), filter.warnings().stream())
                .map(text -> Warning.of(WarningCode.KERNEL, text)).toList();
    }

    /** The interface goes first, so that the kernel never takes packets without the filter. */
    @Override
    public void stop() throws IOException {
        try {
            kernel.close();
        } finally {
            filter.remove(kernel.device().name());
        }
    }
}
