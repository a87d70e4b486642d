package io.meshd.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In generated families, hosts connect whenever a way exists. {@code -Dmeshd.runs=1000} runs as many stories. */
class MeshFamiliesTest {
    private static final System.Logger LOG = System.getLogger(MeshFamiliesTest.class.getName());
    private static final int PAIRS_PER_LATE_ONE = 200;
    /** A story has about twenty pairs, so a single one can only be judged by whether any of them is late. */
    private static final int PUNCTUAL_STORIES_PERCENT = 95;

    private static void requireInTime(LongStream seeds) {
        FamilyJudge.Tally tally = new FamilyJudge.Tally();
        Simulation.run("family", seeds, network -> new FamilyStory(network, tally).run());
        LOG.log(System.Logger.Level.INFO, tally.toString());
        SuccessRate.assertMostly(PUNCTUAL_STORIES_PERCENT,
                () -> assertThat(tally.late).hasSizeLessThanOrEqualTo(tally.pairs / PAIRS_PER_LATE_ONE));
    }

    @Test
    @Tag("long")
    void pairsConnectInTimeOrAreToldWhyNot() {
        requireInTime(TestSeeds.of(2, 22, 5016, 5021, 5041));
    }

    @Test
    @Tag("slow")
    void adviceAboutThePortForwardHelpsAfterAMove() {
        AtomicInteger followed = new AtomicInteger();
        Simulation.run("forwarded family", TestSeeds.of(6), network -> {
            ForwardedFamily family = new ForwardedFamily(network);
            family.run();
            followed.addAndGet(family.followed);
        });
        LOG.log(System.Logger.Level.INFO, "advice was followed {0} times", followed);
        // A story may need no advice at all.
        if (TestSeeds.areUsual()) {
            assertThat(followed).hasPositiveValue();
        }
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void pairsOfManyFamiliesConnectInTime() {
        requireInTime(TestSeeds.of(100, 6038, 910018, 910031, 910043, 910056, 910057, 920055, 920069, 920075, 920092,
                920102, 930011, 930037, 930109, 960035, 960086, 960102, 970434, 970456, 990477, 990983,
                1300027, 1300066, 1600502));
    }
}
