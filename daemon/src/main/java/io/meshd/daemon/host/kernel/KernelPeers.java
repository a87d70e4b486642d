package io.meshd.daemon.host.kernel;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.node.OffloadView;
import io.meshd.node.PeerGrant;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.forwarding.Destinations;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the node says about its peers at one moment.
 *
 * @param candidates   the peers whose packets the kernel may carry
 * @param routes       every granted prefix
 * @param destinations the addresses to which peers may send
 */
record KernelPeers(List<KernelCarriers.Candidate> candidates, List<RouteView> routes, Destinations destinations,
        @Nullable OffloadPolicy policy) {
    /** The most that one request to the kernel can hold. */
    private static final int PREFIXES_MAX = 16;

    /** Node thread. */
    static KernelPeers of(MeshNode node, long nowNanos) {
        return new KernelPeers(candidates(node, nowNanos), node.routes(), node.destinations(), node.offloadPolicy());
    }

    private static List<KernelCarriers.Candidate> candidates(MeshNode node, long nowNanos) {
        List<OffloadView> views = node.offloadable(nowNanos).stream().filter(view -> isPlain(view.grant())).toList();
        if (views.isEmpty()) {
            return List.of();
        }
        Map<TunnelKey, List<Prefix>> active = new HashMap<>();
        for (RouteView route : node.routes()) {
            if (route.active()) {
                active.computeIfAbsent(route.owner(), _ -> new ArrayList<>()).add(route.prefix());
            }
        }
        return views.stream().map(view -> new KernelCarriers.Candidate(view.grant().tunnelKey(),
                view.grant().presharedKey(), kernelEndpoint(view), view.isDoubted(), silenceNanos(view), view.packets(),
                active.getOrDefault(view.grant().tunnelKey(), List.of()))).toList();
    }

    /** Whether the peer's packets need nothing but encryption and decryption. */
    private static boolean isPlain(PeerGrant grant) {
        return grant.traffic().accept() == null && grant.traffic().mappings().isEmpty()
                && grant.prefixes().size() <= PREFIXES_MAX
                && grant.prefixes().stream().noneMatch(Prefix::isDefaultRoute);
    }

    private static @Nullable InetSocketAddress kernelEndpoint(OffloadView view) {
        Endpoint.Direct direct = view.endpoint();
        NodeRecord record = view.record();
        if (direct == null || record == null || view.grant().isStock()) {
            return direct == null ? null : direct.address();
        }
        InetAddress host = direct.address().getAddress();
        InetSocketAddress mapped = RecordExtension.kernelMapped(record);
        return mapped != null && mapped.getAddress().equals(host)
                ? mapped
                : new InetSocketAddress(host, RecordExtension.kernelPort(record));
    }

    private static long silenceNanos(OffloadView view) {
        if (view.grant().isStock()) {
            return KernelCarriers.STOCK_SILENCE_NANOS;
        }
        return KernelCarriers.SILENCE_NANOS + (view.rttNanos() == Deadlines.NEVER ? 0 : view.rttNanos());
    }
}
