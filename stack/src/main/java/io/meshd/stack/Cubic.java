package io.meshd.stack;

/** The congestion window in segments: CUBIC (RFC 9438), with the slow start of HyStart++ (RFC 9406). */
final class Cubic {
    /** RFC 6928. */
    private static final int INITIAL_WINDOW = 10;
    private static final double C = 0.4;
    private static final double BETA = 0.7;
    private static final double ALPHA = 3 * (1 - BETA) / (1 + BETA);

    private static final long MIN_RTT_THRESH_NANOS = 4_000_000L;
    private static final long MAX_RTT_THRESH_NANOS = 16_000_000L;
    private static final int N_RTT_SAMPLE = 8;
    private static final int CSS_GROWTH_DIVISOR = 4;
    private static final int CSS_ROUNDS = 5;
    private static final long NONE = Long.MAX_VALUE;

    private double window = INITIAL_WINDOW;
    private double threshold = Double.POSITIVE_INFINITY;
    private double maximum;
    private double renoWindow;
    private double k;
    /** The time of the present congestion avoidance in which the window was in use; negative before it begins. */
    private double seconds = -1;
    private long ackNanos;
    private Prior prior = new Prior(window, threshold, maximum, renoWindow, k, seconds);

    private long roundRtt = NONE;
    private long lastRoundRtt = NONE;
    /** The round trip at which the conservative slow start began. */
    private long baselineRtt = NONE;
    private int samples;
    private int conservativeRounds;

    /** The state before the last reduction. */
    private record Prior(double window, double threshold, double maximum, double renoWindow, double k,
            double seconds) {}

    double window() {
        return window;
    }

    /**
     * Grows the window.
     *
     * @param used the most segments that were in flight lately. A window that is not used proves nothing
     */
    void acknowledged(long nowNanos, double segments, double used, long rttNanos) {
        double elapsed = Math.min(nowNanos - ackNanos, 2 * rttNanos) / 1e9;
        ackNanos = nowNanos;
        if (window < threshold) {
            if (window < 2 * used) {
                window = Math.min(threshold, window + (baselineRtt == NONE ? segments : segments / CSS_GROWTH_DIVISOR));
            }
        } else if (window <= used + 2) {
            avoidCongestion(elapsed, Math.min(segments, window), rttNanos / 1e9);
        }
    }

    private void avoidCongestion(double elapsed, double segments, double rtt) {
        if (seconds < 0) {
            seconds = 0;
            renoWindow = window;
            maximum = Math.max(maximum, window);
            k = Math.cbrt((maximum - window) / C);
        } else {
            seconds += elapsed;
        }
        double distance = seconds + rtt - k;
        double target = Math.clamp(C * distance * distance * distance + maximum, window, 1.5 * window);
        renoWindow += (renoWindow < prior.window ? ALPHA : 1) * segments / window;
        window = Math.max(renoWindow, window + (target - window) * segments / window);
    }

    /** Slows the first slow start down when the round trip rises, which is before the queue overflows. */
    void sampled(long rttNanos) {
        roundRtt = Math.min(roundRtt, rttNanos);
        if (Double.isFinite(threshold) || ++samples < N_RTT_SAMPLE) {
            return;
        }
        if (baselineRtt != NONE) {
            baselineRtt = roundRtt < baselineRtt ? NONE : baselineRtt;
        } else if (roundRtt - lastRoundRtt >= Math.clamp(lastRoundRtt / 8, MIN_RTT_THRESH_NANOS,
                MAX_RTT_THRESH_NANOS)) {
            baselineRtt = roundRtt;
            conservativeRounds = 0;
        }
    }

    void roundEnded() {
        lastRoundRtt = roundRtt;
        roundRtt = NONE;
        samples = 0;
        if (baselineRtt != NONE && ++conservativeRounds >= CSS_ROUNDS) {
            baselineRtt = NONE;
            threshold = window;
        }
    }

    /** Reacts to a loss. */
    void reduce() {
        prior = new Prior(window, threshold, maximum, renoWindow, k, seconds);
        maximum = window < maximum ? window * (1 + BETA) / 2 : window;
        threshold = Math.max(2, window * BETA);
        window = threshold;
        seconds = -1;
        baselineRtt = NONE;
    }

    /** Follows {@link #reduce} if the loss was found by a timeout. */
    void collapse() {
        window = 1;
        maximum = 0;
        seconds = -1;
    }

    /** Takes back the last reduction, because nothing was lost. */
    void undo() {
        if (window < prior.window) {
            window = prior.window;
            threshold = prior.threshold;
            maximum = prior.maximum;
            renoWindow = prior.renoWindow;
            k = prior.k;
            seconds = prior.seconds;
        }
    }

    /** Halves the window for each timeout that a pause has lasted (RFC 2861). */
    void paused(long timeouts) {
        if (timeouts > 0 && window > INITIAL_WINDOW) {
            threshold = Math.max(threshold, 0.75 * window);
            window = Math.max(INITIAL_WINDOW, window / Math.pow(2, (double) timeouts));
            seconds = -1;
        }
    }
}
