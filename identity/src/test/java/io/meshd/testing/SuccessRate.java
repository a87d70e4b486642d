package io.meshd.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.ArrayList;
import java.util.List;

/**
 * Judges a scenario that may miss its goal by chance. Each scenario needs a test of its own, or an invocation of a
 * parameterized test, so that easy ones do not hide it.
 */
public final class SuccessRate {
    /** See {@link #assertInTime}. */
    public static final int LATE_FACTOR_MAX = 5;
    private static final int IN_TIME_PERCENT = 99;

    private final int promisedPercent;
    private final List<String> misses = new ArrayList<>();
    private int runs;

    /** Fails a test. {@code ./test explore} runs one seed at a time, so it counts these and judges the rate itself. */
    public static final class Missed extends AssertionError {
        private static final long serialVersionUID = 1;

        public final int promisedPercent;

        private Missed(int promisedPercent, String message) {
            super(message);
            this.promisedPercent = promisedPercent;
        }
    }

    public SuccessRate(int promisedPercent) {
        this.promisedPercent = promisedPercent;
    }

    /**
     * For a time that depends on chance, as with gossip, lost packets and the DHT. It must be within its limit with all
     * fixed seeds and 99 of 100 others, and always below {@link #LATE_FACTOR_MAX} times as much.
     */
    public static void assertInTime(String what, long tookNanos, long limitNanos) {
        String message = "%s: %d ms, and the limit is %d".formatted(what, tookNanos / 1_000_000,
                limitNanos / 1_000_000);
        if (tookNanos >= LATE_FACTOR_MAX * limitNanos) {
            throw new AssertionError(message);
        } else if (tookNanos > limitNanos) {
            throw new Missed(IN_TIME_PERCENT, message);
        }
    }

    /** For assertions that must hold with all fixed seeds, and with this share of others. Check invariants before. */
    public static void assertMostly(int promisedPercent, Runnable assertions) {
        try {
            assertions.run();
        } catch (AssertionError e) {
            Missed missed = new Missed(promisedPercent, e.getMessage());
            missed.initCause(e);
            throw missed;
        }
    }

    /** Counts a run. The message of a failed test has the {@code result} of each miss. */
    public void add(long seed, boolean isSuccess, String result) {
        runs++;
        if (!isSuccess) {
            misses.add(result + "; " + TestSeeds.repeat(seed));
        }
    }

    /** Fails if fewer runs have succeeded than promised. Skips the test if the chosen seed has made no such scenario. */
    public void require() {
        assumeTrue(runs > 0 || TestSeeds.areUsual(), "this seed makes no case for the test");
        if (runs == 0 || 100L * (runs - misses.size()) < (long) promisedPercent * runs) {
            throw new Missed(promisedPercent, "%d of %d runs missed the goal, but %d %% must reach it%n%s"
                    .formatted(misses.size(), runs, promisedPercent, String.join("\n", misses)));
        }
    }
}
