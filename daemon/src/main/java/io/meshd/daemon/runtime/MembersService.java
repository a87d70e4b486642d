package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.members.MembersReport;
import io.meshd.control.policy.PolicyReport;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.members.HealthService;
import io.meshd.daemon.members.MemberList;
import io.meshd.daemon.trust.PolicyHandler;
import io.meshd.daemon.trust.TrustService;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Collects what {@code meshd members} needs from the other parts. Thread-safe. */
record MembersService(InstantSource clock, Supplier<Snapshot> snapshot, TrustService trust, NodeReports reports,
        HealthService health) implements Part {

    MembersReport members(ControlRequest.Members request) throws ControlException, InterruptedException {
        PolicyReport policy = policy();
        MemberList list = list(policy);
        if (request.health()) {
            list.ask(health);
        }
        return list.report();
    }

    private MemberList list(@Nullable PolicyReport policy) throws ControlException, InterruptedException {
        List<MemberList.Peer> peers = reports.ask((node, builder) -> snapshot.get()
                .withoutHeld(node.neighbours(builder.nowNanos())).stream()
                .map(view -> new MemberList.Peer(view, builder.peer(view, null, false))).toList());
        return new MemberList(snapshot.get(), policy, peers, trust.administrators(), clock.instant());
    }

    private @Nullable PolicyReport policy() {
        try {
            return PolicyHandler.show(trust);
        } catch (ControlException _) {
            // A host without its decisions still has peers.
            return null;
        }
    }
}
