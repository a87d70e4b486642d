package io.meshd.daemon.runtime;

import io.meshd.daemon.proxy.NodeQueries;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.operator.control.ControlException;
import java.util.concurrent.TimeoutException;

/** Asks the node of a daemon. A node that is too busy to answer counts as "no". */
record RunningNodeQueries(RunningDaemon daemon) implements NodeQueries {
    private static final long PATIENCE_MILLIS = 3_000;

    private interface Query {
        boolean ask() throws ControlException, InterruptedException, TimeoutException;
    }

    @Override
    public boolean hasDecisions() {
        return daemon.snapshot().parties().members().size() < 2
                || holds(() -> new ReadinessCheck(daemon).look().decisions());
    }

    @Override
    public boolean isInLanOf(PublicKey gateway, Prefix network) {
        return holds(() -> daemon.thread().ask((node, nanos) -> node.neighbours(nanos).stream()
                .anyMatch(peer -> gateway.equals(peer.grant().key()) && peer.answersWithin(network)), PATIENCE_MILLIS));
    }

    private static boolean holds(Query query) {
        try {
            return query.ask();
        } catch (ControlException | TimeoutException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
