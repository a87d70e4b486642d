package io.meshd.daemon.runtime;

import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.node.MeshNode;
import io.meshd.node.NeighbourView;
import io.meshd.node.RouteView;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.Readiness;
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
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds out whether this host can do all that it may. An instance makes one report. */
final class ReadinessCheck {
    private static final long PATIENCE_MILLIS = 3_000;
    /** With more peers, sessions open when packets need them; see the protocol's section on crowds. */
    private static final int SESSIONS_MAX = 16;

    private final RunningDaemon daemon;
    private final Snapshot snapshot;
    private final Instant now;

    ReadinessCheck(RunningDaemon daemon) {
        this.daemon = daemon;
        this.snapshot = daemon.snapshot();
        this.now = daemon.now();
    }

    Readiness look() throws ControlException, InterruptedException {
        Party self = snapshot.parties().member(snapshot.identity().publicKey());
        boolean isMember = snapshot.parties().members().isEmpty() || (self != null && !self.isExpired(now));
        Set<PublicKey> needed = needed(self);
        Readiness found;
        try {
            found = daemon.thread().ask((node, nanos) -> ofNode(node, nanos, needed, isMember), PATIENCE_MILLIS);
        } catch (TimeoutException _) {
            throw new ControlException(ControlException.Code.TIMEOUT, "the daemon did not answer in time: try again");
        }
        boolean isCurrent = snapshot.map().equals(daemon.trust().map());
        return new Readiness(found.answered(), found.decisions() && isCurrent, isMember, found.missing(),
                daemon.watch().settle(PATIENCE_MILLIS) && daemon.host().hasAnnouncedNames());
    }

    /** The hosts that have or lead to something that this one may reach. */
    private Set<PublicKey> needed(@Nullable Party self) {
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

    private Readiness ofNode(MeshNode node, long nanos, Set<PublicKey> needed, boolean isMember) {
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
            isConfirmed |= view.hasSession() && (node.hasReceivedDecisions(key)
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
                isAnswered && isConfirmed && !snapshot.policy().isAwaited() && node.hasSettledLogs(),
                isMember, missing, true);
    }
}
