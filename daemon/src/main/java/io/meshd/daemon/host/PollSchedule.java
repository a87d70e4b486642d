package io.meshd.daemon.host;

/**
 * Decides when the host's network is checked next: soon after a change, and every 10 s anyway, or every 30 s once nothing
 * has happened for a minute. If a check takes long, for example because of a full Internet table, checks become rarer:
 * those after changes then take at most a tenth of a core, others a hundredth.
 *
 * <p>Thread-safe. The caller passes in the time.
 */
final class PollSchedule {
    /** Changes come in bursts: one check covers all that arrive within this time. */
    private static final long SETTLE_NANOS = 50_000_000L;
    /** The kernel does not report some changes, for example IPv4 routes that vanish with their next hop. */
    private static final long INTERVAL_NANOS = 10_000_000_000L;
    /** What the kernel does not report, such as new name servers, usually follows soon after something that it does. */
    private static final long ALERT_NANOS = 60_000_000_000L;
    private static final long QUIET_INTERVAL_NANOS = 30_000_000_000L;
    private static final long PAUSE_FACTOR_AFTER_CHANGE = 9;
    private static final long PAUSE_FACTOR = 99;
    /** A check that takes longer than this is costly: an ordinary host answers within a few milliseconds. */
    private static final long COSTLY_NANOS = 50_000_000L;

    private boolean changed;
    private long changedNanos;
    private long alertedNanos;
    private long begunNanos;
    private long endedNanos;
    private long previousNanos;
    /**
     * Duration of the shorter one of the last two checks, because the first one of a process, or one that had to wait,
     * tells nothing.
     */
    private long costNanos;

    PollSchedule(long nowNanos) {
        alertedNanos = nowNanos;
        endedNanos = nowNanos;
    }

    /** Notes a reason for the shorter interval; returns true if that brings the next check forward. */
    synchronized boolean alert(long nowNanos) {
        boolean wasQuiet = isQuiet();
        alertedNanos = nowNanos;
        return wasQuiet;
    }

    private boolean isQuiet() {
        return endedNanos - alertedNanos >= ALERT_NANOS;
    }

    /** Notes a change; returns true if no other change has brought the next check forward yet. */
    synchronized boolean changed(long nowNanos) {
        alertedNanos = nowNanos;
        if (changed) {
            return false;
        }
        changed = true;
        changedNanos = nowNanos;
        return true;
    }

    /** Notes the start of a check, which covers all changes so far. */
    synchronized void begun(long nowNanos) {
        changed = false;
        begunNanos = nowNanos;
    }

    synchronized void ended(long nowNanos) {
        long last = nowNanos - begunNanos;
        costNanos = Math.min(previousNanos, last);
        previousNanos = last;
        endedNanos = nowNanos;
    }

    /** Time until the next check; 0 or less means now. */
    synchronized long untilNextNanos(long nowNanos) {
        return changed
                ? Math.max(changedNanos + SETTLE_NANOS - nowNanos,
                        endedNanos + PAUSE_FACTOR_AFTER_CHANGE * costNanos - nowNanos)
                : endedNanos + Math.max(isQuiet() ? QUIET_INTERVAL_NANOS : INTERVAL_NANOS, PAUSE_FACTOR * costNanos)
                        - nowNanos;
    }

    /** Whether checks take so long that a change that hardly concerns the mesh is not worth one. */
    synchronized boolean isCostly() {
        return costNanos > COSTLY_NANOS;
    }
}
