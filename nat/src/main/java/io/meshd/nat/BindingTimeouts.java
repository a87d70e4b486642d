package io.meshd.nat;

import io.meshd.protocol.time.Deadlines;

/** What is known of how long the NATs of one network remember an idle path. */
final class BindingTimeouts {
    /**
     * Silences to try, in seconds. Every NAT should tolerate the first. A silence longer than the last gains nothing,
     * because a session must be renewed before it is 180 s old.
     */
    private static final int[] STEPS_SECONDS = {30, 45, 60, 90, 120};
    /** Failures before a silence counts as too long, because a single packet may be lost for other reasons. */
    private static final int FAILURES_MIN = 2;
    private static final long RETRY_FIRST_NANOS = 3_600_000_000_000L;
    private static final long RETRY_MAX_NANOS = 24 * RETRY_FIRST_NANOS;
    private static final long SECOND_NANOS = 1_000_000_000L;

    private int proven;
    private int failures;
    private int suspicions;
    private int postponements;
    private long nextNanos = Deadlines.NEVER;

    /** Returns the longest silence after which paths are known to work. */
    long provenNanos() {
        return STEPS_SECONDS[proven] * SECOND_NANOS;
    }

    /** Returns the silence to try next, or {@link Deadlines#NEVER} if no trial is due. */
    long nextTrialNanos(long nowNanos) {
        boolean isDue = nextNanos == Deadlines.NEVER || Deadlines.isDue(nextNanos, nowNanos);
        return proven + 1 < STEPS_SECONDS.length && isDue ? STEPS_SECONDS[proven + 1] * SECOND_NANOS : Deadlines.NEVER;
    }

    /** A packet got in after this silence. */
    void silenceSurvived(long silenceNanos) {
        while (proven + 1 < STEPS_SECONDS.length && STEPS_SECONDS[proven + 1] * SECOND_NANOS <= silenceNanos) {
            proven++;
        }
        failures = 0;
        suspicions = 0;
        nextNanos = Deadlines.NEVER;
    }

    /** No packet got in after the silence that was tried, although the peer was there. */
    void silenceFailed(long nowNanos) {
        failures++;
        if (failures >= FAILURES_MIN) {
            failures = 0;
            postponeTrial(nowNanos);
        }
    }

    /** A path with keepalives at the proven interval died while idle, although the peer was there all the time. */
    void suspect(long nowNanos) {
        suspicions++;
        if (proven > 0 && suspicions >= FAILURES_MIN) {
            suspicions = 0;
            proven = 0;
            postponeTrial(nowNanos);
        }
    }

    private void postponeTrial(long nowNanos) {
        nextNanos = nowNanos + PathTimings.doubled(RETRY_FIRST_NANOS, postponements++, RETRY_MAX_NANOS);
    }
}
