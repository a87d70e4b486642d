package io.meshd.nat.dht;

import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Asks further nodes where they see this host. Polls reach only the eight nodes of a slot. If three of these lie, they
 * never agree, and a host with a new address could not tell it to a caller.
 */
public final class AddressSurvey {
    private static final long SECOND = 1_000_000_000L;
    /** The usual polls get this time first, and so do the answers to each survey. */
    private static final long PAUSE_NANOS = 8 * SECOND;
    /** Half of them may be gone, and the rest must outvote the nodes of a slot. */
    private static final int ASKED = 24;

    /** The same for the port, which a few answers show. */
    private static final int ASKED_FOR_PORT = 12;

    private static final long PORT_PAUSE_NANOS = 30 * SECOND;

    private final DhtClient client;
    private final RandomGenerator random;
    /** Behind a NAT with several addresses, nodes never agree. */
    private final DhtBudget budget = new DhtBudget(0.2, 0.5);
    private long dueNanos = Deadlines.NEVER;
    private long portCheckedNanos = Deadlines.NEVER;

    public AddressSurvey(DhtClient client, RandomGenerator random) {
        this.client = client;
        this.random = random;
    }

    /** Must be called about once a second. {@code isNeeded} says whether a peer waits for this host's address. */
    public void update(long nowNanos, boolean isNeeded) {
        DhtFamily v4 = client.families().getFirst();
        if (!isNeeded || !v4.isReached()) {
            dueNanos = Deadlines.NEVER;
        } else if (dueNanos == Deadlines.NEVER) {
            dueNanos = nowNanos + PAUSE_NANOS;
        } else if (Deadlines.isDue(dueNanos, nowNanos) && !client.isLooking()) {
            dueNanos = nowNanos + PAUSE_NANOS;
            if (!v4.vote.isBroad(nowNanos) && !budget.isSpent(nowNanos)) {
                ask(nowNanos, v4, v4.remembered.starts(nowNanos, List.of(), random), ASKED);
            }
        }
    }

    /** Whether the nodes disagree, and a survey would leave enough of the budget for calls. */
    public boolean isWorthwhile(long nowNanos) {
        return client.families().getFirst().outside(nowNanos) == null && !budget.isHalfSpent(nowNanos);
    }

    /**
     * Finds out which port the flow to a caller will get, by new flows to the nodes that have answered least recently. The
     * polled nodes would not notice that the router has begun to use another one.
     */
    public void checkPort(long nowNanos) {
        DhtFamily v4 = client.families().getFirst();
        if ((portCheckedNanos == Deadlines.NEVER || nowNanos - portCheckedNanos >= PORT_PAUSE_NANOS) && v4.isReached()
                && !v4.vote.hasNewFlows(nowNanos) && !budget.isHalfSpent(nowNanos)) {
            portCheckedNanos = nowNanos;
            ask(nowNanos, v4, v4.nodes(), ASKED_FOR_PORT);
        }
    }

    private void ask(long nowNanos, DhtFamily family, List<InetSocketAddress> nodes, int count) {
        for (InetSocketAddress node : nodes.subList(0, Math.min(count, nodes.size()))) {
            if (family.take(nowNanos, node)) {
                family.ask(nowNanos, node, Krpc.Query.findNode(NodeId.generate(random)), budget, (_, _) -> {});
            }
        }
        client.wake(nowNanos);
    }
}
