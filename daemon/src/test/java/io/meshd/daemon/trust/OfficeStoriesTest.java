package io.meshd.daemon.trust;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.Setup;
import io.meshd.config.files.Home;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.daemon.office.OfficeModel;
import io.meshd.daemon.office.OfficeStory;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code -Dmeshd.runs=N} tells N stories about the policy; {@code -Dmeshd.seed=SEED} only that one. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OfficeStoriesTest {
    private static final int STORIES = 10;
    private static final int NIGHTLY_STORIES = 160;
    private static final int STEPS = 30;

    @AutoClose
    private ConfigurationSources sources;
    private Setup setup;
    private final Map<String, Config> servers = new HashMap<>();

    @BeforeAll
    void configure(@TempDir Path directory) throws ConfigException, IOException {
        Home home = Home.at(directory.resolve("home"));
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.config(), "[node]\nname = \"host\"\n[tun]\nenabled = false\n");
        sources = new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE), () -> Instant.EPOCH);
        setup = sources.load().setup();
        for (String host : new TreeSet<>(OfficeModel.SITES.keySet())) {
            Files.writeString(home.config(),
                    "[tun]\naddress = '10.42.%d.7'\nprefix_len = 24\n[services]\nhttps = '%s=3000'\n"
                            .formatted(servers.size(), String.join("=3000 ", OfficeModel.SITES.get(host))));
            servers.put(host, new ConfigLoader(home, null, Overrides.NONE).load());
        }
    }

    private void play(LongStream seeds, SimulatedOfficeHosts.Fault fault) {
        play(seeds, servers, fault);
    }

    private void play(LongStream seeds, Map<String, Config> some, SimulatedOfficeHosts.Fault fault) {
        seeds.forEach(
                seed -> new OfficeStory(seed, new SimulatedOfficeHosts(seed, sources, setup, some, fault)).play(STEPS));
    }

    @Test
    void packetsAndCommandsAgreeWithTheModel() {
        play(TestSeeds.of(STORIES, 500_696, 601_111).parallel(), SimulatedOfficeHosts.Fault.NONE);
    }

    @Test
    void theyAgreeOnLateAdmissionsAndOnFilesFromBeforeAReplacement() {
        play(LongStream.of(1965, 2086, 3195), Map.of(), SimulatedOfficeHosts.Fault.NONE);
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void theyAgreeInFurtherStories() {
        play(LongStream.range(STORIES, NIGHTLY_STORIES).parallel(), SimulatedOfficeHosts.Fault.NONE);
    }

    @ParameterizedTest
    @CsvSource({"REOPENS, open again", "OVERWRITES, the mesh is closed|against a decision|without a reason",
            "IGNORES_EXPIRY, why", "IGNORES_NAMES, why|who", "FORGETS_INTENT, the policy on hq|without a reason"})
    @Tag("long")
    @Tag("nightly")
    void hostsThatBreakARuleFailAStory(SimulatedOfficeHosts.Fault fault, String complaint) {
        assertThatThrownBy(() -> play(LongStream.range(0, NIGHTLY_STORIES), fault))
                .hasMessageFindingMatch("=> .*\\[.*(" + complaint + ")");
    }
}
