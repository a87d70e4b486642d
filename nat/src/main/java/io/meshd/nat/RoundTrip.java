package io.meshd.nat;

/**
 * Smoothed round-trip time and its variation (RFC 6298 section 2).
 *
 * <p>Each probe has its own token, so an answer is never ambiguous, and a late one is a valid sample too. Karn's rule
 * is not needed.
 *
 * <p>No answer is faster than its path, but many are slower. The first ones of a session come while both programs are
 * busy with it or have just been started. Idle paths are measured so rarely that such a value would stay for half an
 * hour. Therefore, on idle paths and at the beginning, a much shorter time replaces the value at once.
 */
final class RoundTrip {
    private final RecentRoundTrips recent = new RecentRoundTrips();
    private long smoothedNanos;
    private long variationNanos;
    private int samples;
    private long firstNanos;
    private long sampledNanos;

    /** Adds a measurement. A negative one (a clock that went back) counts as zero. */
    void sample(long measuredNanos, long nowNanos) {
        long measured = Math.max(0, measuredNanos);
        boolean isAlone = samples < PathTimings.TRAIN_PROVING || nowNanos - sampledNanos > PathTimings.FRESH_NANOS;
        firstNanos = samples == 0 ? nowNanos : firstNanos;
        sampledNanos = nowNanos;
        recent.add(measured, nowNanos);
        if (samples == 0 || (isAlone && measured < smoothedNanos / 2)) {
            smoothedNanos = measured;
            variationNanos = measured / 2;
        } else {
            variationNanos += (Math.abs(smoothedNanos - measured) - variationNanos) / 4;
            smoothedNanos += (measured - smoothedNanos) / 8;
        }
        samples = Math.min(samples + 1, Integer.MAX_VALUE - 1);
    }

    RecentRoundTrips recent() {
        return recent;
    }

    void reset() {
        recent.clear();
        samples = 0;
        smoothedNanos = 0;
        variationNanos = 0;
    }

    /**
     * Whether another measurement is due even if none is needed: soon after the first ones, which may have been
     * delayed, then ever more rarely.
     */
    boolean isOld(long nowNanos) {
        return samples > 0 && nowNanos - sampledNanos > Math.clamp(sampledNanos - firstNanos,
                PathTimings.MEASURE_MIN_NANOS, PathTimings.MEASURE_MAX_NANOS);
    }

    /** Returns the number of measurements. */
    int samples() {
        return samples;
    }

    /** Smoothed round-trip time; 0 before the first measurement. */
    long smoothedNanos() {
        return smoothedNanos;
    }

    /** Mean deviation; 0 before the first measurement. */
    long variationNanos() {
        return variationNanos;
    }

    /** Returns the time within which practically every answer arrives. Paths are compared by it. */
    long worstNanos() {
        return smoothedNanos + 4 * variationNanos;
    }

    /** Returns how long to wait for an answer. */
    long timeoutNanos() {
        return samples == 0
                ? PathTimings.TIMEOUT_INITIAL_NANOS
                : Math.clamp(worstNanos(), PathTimings.TIMEOUT_MIN_NANOS, PathTimings.TIMEOUT_MAX_NANOS);
    }
}
