package io.meshd.daemon.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class TestTallyTest {
    private final TestTally tally = new TestTally(new RandomTest("node", "io.meshd.HomesTest", "meet", "", false));
    private long seed;

    private void run(int times, TestRun.Case... cases) {
        for (int i = 0; i < times; i++) {
            tally.add(++seed, new TestRun(true, List.of(cases)), Duration.ofSeconds(1));
        }
    }

    private static TestRun.Case passed(String name) {
        return new TestRun.Case(name, name, "", 100);
    }

    private static TestRun.Case missed(String name) {
        return new TestRun.Case(name, name, "600 s", 99);
    }

    @Test
    void missesThatChanceExplainsGetMoreRunsAndAreNoFinding() {
        run(3, passed("laptop"));
        double before = tally.shareUsed();
        run(1, missed("laptop"));
        assertThat(tally.shareUsed()).isLessThan(before);

        run(95, passed("laptop"));
        run(2, missed("laptop"));
        assertThat(tally.findings()).isEmpty();
        assertThat(tally.summary()).contains("98 of 101", "[4, 100, 101]");
    }

    @Test
    void eachScenarioHasARateOfItsOwn() {
        run(5, passed("join"), passed("laptop"));
        run(3, passed("join"), missed("laptop"));

        assertThat(tally.findings()).singleElement().asString().contains("too rare: HomesTest#meet laptop", "5 of 8",
                "./test node 'HomesTest#meet' -Dmeshd.seed=6");
    }

    @Test
    void aBrokenInvariantIsAFindingAlsoWhereMissesAreAllowed() {
        run(500, passed("laptop"));
        run(1, missed("laptop"));
        run(1, new TestRun.Case("laptop", "laptop", "a nonce is used twice", 100));

        assertThat(tally.findings()).singleElement().asString().contains("broken:", "a nonce is used twice",
                "seed=502");
    }

    @Test
    void theTailIsThatOfTheBinomialDistribution() {
        assertThat(TestTally.chanceOfAtLeast(8, 10, 0.5)).isCloseTo((45 + 10 + 1) / 1024.0, within(1e-12));
        assertThat(TestTally.chanceOfAtLeast(50_001, 100_001, 0.5)).isCloseTo(0.5, within(1e-6));
    }
}
