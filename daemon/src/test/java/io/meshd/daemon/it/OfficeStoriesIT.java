package io.meshd.daemon.it;

import io.meshd.daemon.office.OfficeStory;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random stories about the policy agree with the model when they are typed into real daemons.
 *
 * <p>{@code -Dmeshd.typed.stories} is the number of stories, and {@code -Dmeshd.typed.seed} the seed of the first.
 */
@NeedsLab
@Needs({"wg", "wireguard-go"})
@Tag("nightly")
class OfficeStoriesIT {
    private static final int STEPS = 14;

    static LongStream seeds() {
        long first = Long.getLong("meshd.typed.seed", 0);
        return LongStream.range(first, first + Integer.getInteger("meshd.typed.stories", 1));
    }

    @ParameterizedTest(name = "story {0}")
    @MethodSource("seeds")
    void portScansAgreeWithTheModel(long seed) throws IOException {
        try (LabOffice office = new LabOffice()) {
            new OfficeStory(seed, new TypedOfficeHosts(office)).play(STEPS);
        }
    }
}
