package io.meshd.testing;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * The seeds of all tests that depend on chance. They are the same in every run, unless {@code -Dmeshd.seed=N} chooses
 * another. {@code ./test explore} runs each test that asks this class, again and again with new seeds.
 *
 * <p>Ask while the test runs, and keep no result in a static field: a test must not depend on those before it.
 */
public final class TestSeeds {
    public static final String SEED = "meshd.seed";
    private static final String RUNS = "meshd.runs";
    /** More than any test has cases, so that neighbouring seeds share none. */
    private static final long CASES_MAX = 1_000_000;
    private static final AtomicLong REQUESTS = new AtomicLong();

    private TestSeeds() {}

    /**
     * The seeds of a scenario: 1 to {@code count}, and those that have {@code found} a fault. A chosen seed runs alone.
     * {@code -Dmeshd.runs=N} runs so many, beginning with 1 or the chosen one.
     */
    public static LongStream of(int count, long... found) {
        REQUESTS.incrementAndGet();
        long first = number(SEED, 1);
        return areUsual()
                ? LongStream.concat(LongStream.rangeClosed(1, count), LongStream.of(found)).distinct()
                : LongStream.range(first, first + number(RUNS, 1));
    }

    /** For a test that names its seeds itself: {@code usual}, or another number for each chosen seed. */
    public static long varied(long usual) {
        REQUESTS.incrementAndGet();
        return usual + number(SEED, 0) * CASES_MAX;
    }

    /** A generator with a {@link #varied} seed. */
    public static SplittableRandom random(long usual) {
        return new SplittableRandom(varied(usual));
    }

    /** Whether nobody has chosen seeds. Only then can a test expect that its cases include the rare ones. */
    public static boolean areUsual() {
        return System.getProperty(SEED) == null && System.getProperty(RUNS) == null;
    }

    /** {@link Long#getLong} would ignore a mistyped value, and the test would pass with its usual seeds. */
    private static long number(String property, long usual) {
        String value = System.getProperty(property);
        try {
            return value == null ? usual : Long.parseLong(value);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("-D" + property + " needs a whole number, not \"" + value + "\"", e);
        }
    }

    /** Tells how to run a scenario with one of the seeds from {@link #of}. */
    public static String repeat(long seed) {
        return "repeat the test with -D" + SEED + "=" + seed;
    }

    /** How often tests have asked for seeds. */
    public static long requests() {
        return REQUESTS.get();
    }
}
