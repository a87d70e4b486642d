package io.meshd.daemon.proxy;

import io.meshd.control.ControlException;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.nat.PeerPaths;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Asks the running node. A node that is too busy to answer counts as "no". */
public record LinkedNodeQueries(DaemonContext context, BooleanSupplier hasAllDecisions) implements NodeQueries {
    /** A gateway in the same LAN gets two seconds in all, for a busy host or a Wi-Fi that loses probes. */
    private static final long PAUSE_MILLIS_MAX = 1_024;

    @Override
    public boolean hasDecisions() {
        return hasAllDecisions.getAsBoolean();
    }

    @Override
    public boolean isInLanOf(PublicKey gateway, Prefix network) {
        long sinceNanos = context.bootClock().bootNanos() - PeerPaths.CONFIRM_NANOS;
        try {
            for (long pauseMillis = 1; pauseMillis <= PAUSE_MILLIS_MAX; pauseMillis *= 2) {
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
                if (context.node().ask((node, now) -> node.confirmWithin(now, sinceNanos, gateway, network))) {
                    return true;
                }
            }
        } catch (ControlException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return false;
    }
}
