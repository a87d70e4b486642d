package io.meshd.daemon.trust;

import io.meshd.control.ControlException;
import io.meshd.control.Delivery;
import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.control.policy.AccessReport;
import io.meshd.control.policy.PolicyReport;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TrustKeeper;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;

/** Answers the operator's requests about the policy. Thread-safe. */
public final class PolicyHandler {

    private final TrustService trust;
    private final DecisionHandler decisions;

    public PolicyHandler(TrustService trust, DecisionHandler decisions) {
        this.trust = trust;
        this.decisions = decisions;
    }

    public Object answer(PolicyRequest request) throws ControlException, InterruptedException {
        List<String> words = request.words();
        return switch (request.action()) {
            case SHOW -> show(trust);
            case WHY -> why(words);
            case ABOUT -> trust.ask((_, local) -> trust.policy(local).about(words.getFirst()));
            // Changes of trust do not wait while the table is computed.
            case TABLE -> trust.ask((_, local) -> trust.policy(local)).table(words.get(0), words.get(1));
            default -> change(request);
        };
    }

    public static PolicyReport show(TrustService trust) throws ControlException {
        return trust.ask((keeper, local) -> {
            PolicyCommands commands = new PolicyCommands(keeper, local);
            commands.requireKnown();
            return trust.policy(local).report(commands);
        });
    }

    /** {@code words} are the source, the destination and the ports. */
    public AccessReport why(List<String> words) throws ControlException {
        return trust.ask((keeper, local) -> {
            new PolicyCommands(keeper, local).requireKnown();
            PolicyView view = trust.policy(local);
            return view.why(view.policy, words.get(0), words.get(1), words.get(2));
        });
    }

    private PolicyChangeReport change(PolicyRequest request) throws ControlException, InterruptedException {
        if (request.action() == PolicyRequest.Action.NAME_ADD) {
            trust.beginMeshIfAlone();
        }
        PolicyChangeReport report = trust.command((keeper,
                local) -> new PolicyChanges(new PolicyCommands(keeper, local),
                        trust.policy(local), request, entry -> "the decision " + entry.decision().id() + " of "
                                + TrustKeeper.name(entry.author(), local, keeper.meshes()) + " on "
                                + LocalDate.ofInstant(entry.decision().time(), ZoneOffset.UTC))
                        .change());
        if (!report.applied()) {
            return report;
        }
        Delivery delivery = decisions.delivery();
        if (delivery.confirmed().isEmpty() && trust.ask((keeper, _) -> keeper.hasUnsavedDecision())) {
            throw new ControlException(ControlException.Code.FAILED,
                    "the change applies here until the daemon ends, but no "
                            + "host has saved it: see `meshd status`, and keep the daemon running until its disk has room");
        }
        return report.with(delivery);
    }
}
