package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.Readiness;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Capability;
import io.meshd.protocol.MemberState;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds out whether this host can do all that it may. */
record ReadinessCheck(DaemonContext context, Supplier<Snapshot> present, TrustService trust, NetworkWatch watch,
        HostSetup host) implements Part {
    /** With more peers, sessions open when packets need them; see the protocol's section on crowds. */
    private static final int SESSIONS_MAX = 16;

    /** Whether this host has all decisions that a peer has; false if the node is too busy to tell. */
    boolean hasDecisions() {
        try {
            return present.get().parties().members().size() < 2 || look().decisions();
        } catch (ControlException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    Readiness look() throws ControlException, InterruptedException {
        Snapshot snapshot = present.get();
        Instant now = context.clock().instant();
        Party self = snapshot.parties().member(snapshot.identity().publicKey());
        boolean isMember = snapshot.parties().members().isEmpty() || (self != null && !self.isExpired(now));
        Set<PublicKey> needed = needed(snapshot, self, now);
        Readiness found = context.node().ask((node, nanos) -> ofNode(snapshot, node, nanos, needed, isMember));
        boolean isCurrent = snapshot.map().equals(trust.map());
        return new Readiness(found.answered(), found.decisions() && isCurrent, isMember, found.missing(),
                host.settle(NodeLink.PATIENCE_MILLIS) && watch.settle(NodeLink.PATIENCE_MILLIS)
                        && host.status().names().isAnnounced());
    }

    /** The hosts that have or lead to something that this one may reach. */
    private static Set<PublicKey> needed(Snapshot snapshot, @Nullable Party self, Instant now) {
        Policy policy = snapshot.policy().policy();
        Set<PublicKey> hosts = snapshot.trust().peers().stream().map(TrustedPeer::key).filter(Objects::nonNull)
                .collect(Collectors.toSet());
        if (self == null || !policy.isClosed()) {
            return hosts;
        }
        Reach reach = new Reach(policy, snapshot.parties(), now);
        Place own = reach.places(new Subject.Host(Objects.requireNonNull(self.key()))).getFirst();
        return reach.places(new Subject.All()).stream().filter(place -> !reach.open(own, place).some().isEmpty())
                .map(Place::site).filter(Objects::nonNull)
                .map(site -> Optional.ofNullable(policy.device(site)).map(Statement.Device::home).orElse(site))
                .filter(hosts::contains).collect(Collectors.toSet());
    }

    private static Readiness ofNode(Snapshot snapshot, MeshNode node, long nanos, Set<PublicKey> needed,
            boolean isMember) {
        Set<TunnelKey> routed = node.routes().stream().filter(RouteView::active).map(RouteView::owner)
                .collect(Collectors.toSet());
        boolean isAnswered = false;
        boolean isConfirmed = snapshot.parties().members().isEmpty();
        List<String> missing = new ArrayList<>();
        for (NeighbourView view : node.neighbours(nanos)) {
            PublicKey key = view.grant().key();
            if (key == null) {
                continue;
            }
            isAnswered |= view.hasSession();
            // A host of 0.1.0 has no decisions to compare.
            isConfirmed |= view.hasSession() && (node.exchanges().hasReceivedDecisions(key)
                    || (view.record() != null && (view.record().capabilities() & Capability.LOG) == 0));
            boolean isGone = view.state() == MemberState.LEFT || view.state() == MemberState.DEAD;
            boolean isRouted = routed.contains(view.grant().tunnelKey());
            // A peer answers only when it has heard of this host, and with that of its groups.
            boolean lacksSession = isRouted && !view.hasSession() && needed.size() <= SESSIONS_MAX;
            if (needed.contains(key) && !isGone && (!isRouted || lacksSession)) {
                missing.add(view.grant().name());
                if (lacksSession) {
                    node.connect(nanos, key);
                }
            }
        }
        return new Readiness(isAnswered,
                isAnswered && isConfirmed && !snapshot.policy().isAwaited() && node.exchanges().hasSettledLogs(),
                isMember, missing, true);
    }
}
