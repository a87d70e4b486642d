package io.meshd.daemon.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class TestProcessTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static RandomTest sample(String method) {
        return new RandomTest("daemon", FaultySamples.class.getName(), method, "", false);
    }

    private static TestRun run(TestProcess process, String method, long seed) {
        return process.run(sample(method), seed, PATIENCE).orElseThrow();
    }

    @Test
    void tellsFailuresMissesAndTestsThatHang(@TempDir Path folder) throws IOException {
        try (TestProcess process = TestProcess.start(folder, folder.resolve("output"))) {
            assertThat(run(process, "breaksWithSeven", 6).cases()).extracting(TestRun.Case::failure)
                    .containsExactly("");
            assertThat(run(process, "breaksWithSeven", 7).cases().getFirst().failure()).contains("not to contain");
            assertThat(run(process, "breaksWithSeven", 8).isSeeded()).isTrue();

            TestRun miss = run(process, "misses", 1);
            assertThat(miss.isSeeded()).isFalse();
            assertThat(miss.cases()).extracting(TestRun.Case::promisedPercent).containsExactly(95);

            assertThat(process.run(sample("hangs"), 1, Duration.ofMillis(100))).isEmpty();
        }
    }

    @Test
    void theFinderSeesWhichClassesDependOnSeeds() throws Exception {
        RandomTestFinder finder = new RandomTestFinder();
        finder.read("daemon", Path.of(getClass().getProtectionDomain().getCodeSource().getLocation().toURI()));

        assertThat(finder.tests()).anyMatch(test -> test.isNamed("SocketPairsTest#agree"))
                .anyMatch(test -> test.isNamed("TestProcessTest")).noneMatch(test -> test.isNamed("TidyTest"));
    }
}
