package io.meshd.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.ArrayList;
import java.util.List;

/**
 * Judges a scenario that may miss its goal by chance. Each scenario needs a test of its own, or an invocation of a
 * parameterized test, so that easy ones do not hide it.
 */
public final class SuccessRate {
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
