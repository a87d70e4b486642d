package io.meshd.node.shaping;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * On generated lines, traffic is never much worse off with the queue than without. {@code -Dmeshd.runs=N} runs
 * more, and {@code -Dmeshd.seed=N} one.
 */
@Tag("slow")
class GeneratedLinesTest {

    /** How connections share a buffer depends on chance, so a bad result counts only in the sum of so many runs. */
    private static final int VARIANTS = 6;

    static LongStream seeds() {
        Long one = Long.getLong("meshd.seed");
        return one != null ? LongStream.of(one) : LongStream.range(0, Long.getLong("meshd.simulation.seeds", 60));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theQueueDoesNoHarm(long seed) {
        LineCase line = LineCase.generate(seed);
        LineCase.Result with = line.run(true, 0);
        LineCase.Result without = line.run(false, 0);
        boolean isInDoubt = !keepsThroughput(with, without) || !keepsFrames(with, without);
        for (int variant = 1; isInDoubt && variant < VARIANTS; variant++) {
            with = with.plus(line.run(true, variant));
            without = without.plus(line.run(false, variant));
        }

        String text = line + " with " + with + ", without " + without;
        // A rival gains more than a fifth in about one of sixty cases.
        assertThat(with.megabits()).as(text).isGreaterThan((line.hasRival() ? 0.5 : 0.8) * without.megabits());
        // To find out whose queue is on the line, the node must hold TCP back for a moment.
        assertThat(keepsFrames(with, without) || line.stream() == LineCase.Stream.CAMERA_BY_TCP).as(text).isTrue();
    }

    private static boolean keepsThroughput(LineCase.Result with, LineCase.Result without) {
        return with.megabits() >= 0.8 * without.megabits();
    }

    private static boolean keepsFrames(LineCase.Result with, LineCase.Result without) {
        return with.badFrames() <= 1.1 * without.badFrames() + 0.005 * with.frames();
    }
}
