package io.meshd.node.shaping;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs each generated case once with the send queue and once without. The queue does harm in a few of them, so each test
 * demands the share of harmless cases that docs/developers/benchmarks.md promises.
 */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class GeneratedLinesTest {
    private static final int CASES = 100;

    private static void require(int percent, Predicate<LineCase> kind,
            BiPredicate<LineCase.Result, LineCase.Result> goal) {
        SuccessRate rate = new SuccessRate(percent);
        TestSeeds.of(CASES).forEach(seed -> {
            LineCase line = new SplittableRandom(seed).longs().mapToObj(LineCase::generate).filter(kind).findFirst()
                    .orElseThrow();
            LineCase.Result with = line.run(true);
            LineCase.Result without = line.run(false);
            rate.add(seed, goal.test(with, without), line + " with " + with + ", without " + without);
        });
        rate.require();
    }

    @ParameterizedTest(name = "rival {0}: {1} of the throughput in {2} % of the cases")
    @CsvSource({"false, 0.8, 99", "true, 0.8, 90", "true, 0.5, 99"})
    void mostOfTheThroughputStays(boolean hasRival, double share, int percent) {
        require(percent, line -> line.hasRival() == hasRival,
                (with, without) -> with.megabits() >= share * without.megabits());
    }

    @Test
    void streamsOverUdpKeepTheirFramesIn95Of100Cases() {
        require(95, line -> line.stream() != LineCase.Stream.NONE && line.stream() != LineCase.Stream.CAMERA_BY_TCP,
                GeneratedLinesTest::keepsFrames);
    }

    /** To find out whose queue is on the line, the node must hold TCP back for a moment. */
    @Test
    void streamsOverTcpKeepTheirFramesIn80Of100Cases() {
        require(80, line -> line.stream() == LineCase.Stream.CAMERA_BY_TCP, GeneratedLinesTest::keepsFrames);
    }

    private static boolean keepsFrames(LineCase.Result with, LineCase.Result without) {
        return with.badFrames() <= 1.1 * without.badFrames() + 0.005 * with.frames();
    }
}
