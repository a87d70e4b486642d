package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.meshd.config.files.Home;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads random configurations. The result must be a configuration, or problems with lines of the file. */
@Tag("slow")
final class ConfigFuzzTest {
    @TempDir
    private Path directory;

    @FuzzTest(maxDuration = "10s")
    void readsAnything(byte[] content) throws IOException {
        read(content);
    }

    @Test
    void readsMutationsOfTheTemplate() throws IOException {
        byte[] template = ConfigTemplate.text("alpha", "home-net", null, 24, Path.of("/id"))
                .replace("# ", "").getBytes(StandardCharsets.UTF_8);
        SplittableRandom random = TestSeeds.random(7);
        int refused = 0;
        for (int i = 0; i < 400; i++) {
            byte[] content = template.clone();
            for (int change = random.nextInt(1, 6); change > 0; change--) {
                content[random.nextInt(content.length)] = "\n\"'[]{}=#.,x1 ".getBytes(StandardCharsets.UTF_8)[random
                        .nextInt(14)];
            }
            refused += read(content) ? 0 : 1;
        }
        assertThat(refused).isPositive();
    }

    @Test
    void everyKeyTakesOrRefusesAValueOfAnyType() throws IOException {
        List<String> values = List.of("1.5", "1e400", "inf", "nan", "9223372036854775808", "-1", "true", "\"\"",
                "1979-05-27T07:32:00Z", "07:32:00", "{}", "{ a = 1.5 }", "[]", "[1.5, inf]", "[[1], {}]");
        for (KeySpec key : KeySpecs.ALL) {
            String table = key.path().substring(0, key.path().lastIndexOf('.')).replace("[]", "");
            for (String heading : List.of("[" + table + "]", "[[" + table + "]]")) {
                for (String value : values) {
                    boolean _ = read((heading + "\n" + key.name() + " = " + value).getBytes(StandardCharsets.UTF_8));
                }
            }
        }
    }

    private boolean read(byte[] content) throws IOException {
        Path file = directory.resolve("meshd.toml");
        Files.write(file, content);
        long lines = new String(content, StandardCharsets.UTF_8).chars().filter(c -> c == '\n' || c == '\r').count()
                + 1;
        try {
            assertThat(new ConfigLoader(Home.at(directory), null, Overrides.NONE).load().file()).isEqualTo(file);
            return true;
        } catch (ConfigException e) {
            assertThat(e.problems()).isNotEmpty().allSatisfy(problem -> assertThat((long) problem.line())
                    .isBetween(0L, lines));
            return false;
        }
    }
}
