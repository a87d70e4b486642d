package io.meshd.node.state;

import io.meshd.node.HostState;
import java.util.function.UnaryOperator;

/** All that a host has told its node. A new node that gets this value and the plan takes the place of the former one. */
public record NodeState(HostState host, Admissions admissions, SharedDecisions decisions) {
    public static final NodeState NONE = new NodeState(HostState.NONE, Admissions.NONE, SharedDecisions.NONE);

    public NodeState withHost(UnaryOperator<HostState> change) {
        return new NodeState(change.apply(host), admissions, decisions);
    }

    public NodeState withAdmissions(UnaryOperator<Admissions> change) {
        return new NodeState(host, change.apply(admissions), decisions);
    }

    public NodeState withDecisions(UnaryOperator<SharedDecisions> change) {
        return new NodeState(host, admissions, change.apply(decisions));
    }
}
