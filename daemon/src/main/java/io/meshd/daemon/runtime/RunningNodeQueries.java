package io.meshd.daemon.runtime;

import io.meshd.daemon.proxy.NodeQueries;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.nat.PeerPaths;
import io.meshd.operator.control.ControlException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Asks the node of a daemon. A node that is too busy to answer counts as "no". */
record RunningNodeQueries(RunningDaemon daemon) implements NodeQueries {
    private static final long PATIENCE_MILLIS = 3_000;
    /** A gateway in the same LAN gets two seconds in all, for a busy host or a Wi-Fi that loses probes. */
    private static final long PAUSE_MILLIS_MAX = 1_024;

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
        return holds(() -> {
            long sinceNanos = daemon.thread().ask((_, nanos) -> nanos - PeerPaths.CONFIRM_NANOS, PATIENCE_MILLIS);
            for (long pauseMillis = 1; pauseMillis <= PAUSE_MILLIS_MAX; pauseMillis *= 2) {
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
                if (daemon.thread().ask((node, nanos) -> node.confirmWithin(nanos, sinceNanos, gateway, network),
                        PATIENCE_MILLIS)) {
                    return true;
                }
            }
            return false;
        });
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
