package io.meshd.daemon.trust;

import io.meshd.daemon.core.Snapshot;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.PolicyChangeReport;
import io.meshd.operator.control.PolicyRequest;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.TrustKeeper;
import java.util.List;
import java.util.function.Supplier;

/** Answers the operator's requests about the policy. Thread-safe. */
public final class PolicyHandler {

    private final TrustService trust;
    private final DecisionHandler decisions;
    private final Supplier<Snapshot> snapshot;

    public PolicyHandler(TrustService trust, DecisionHandler decisions, Supplier<Snapshot> snapshot) {
        this.trust = trust;
        this.decisions = decisions;
        this.snapshot = snapshot;
    }

    public Object answer(PolicyRequest request) throws ControlException, InterruptedException {
        List<String> words = request.words();
        return switch (request.action()) {
            case SHOW -> trust.ask((keeper, local) -> changes(keeper, local).report());
            case WHY ->
                trust.ask((keeper, local) -> changes(keeper, local).why(words.get(0), words.get(1), words.get(2)));
            // Changes of trust do not wait while the table is computed.
            case TABLE -> trust.ask((keeper, local) -> changes(keeper, local)).table(words.get(0), words.get(1));
            default -> {
                PolicyChangeReport report = trust.command((keeper, local) -> changes(keeper, local).change(request));
                yield report.applied() ? report.with(decisions.delivery()) : report;
            }
        };
    }

    private PolicyChanges changes(TrustKeeper keeper, LocalTrust local) {
        return new PolicyChanges(keeper, local, snapshot.get());
    }
}
