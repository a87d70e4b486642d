package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RevocationsTest {
    private final SplittableRandom random = new SplittableRandom(7);

    @Test
    void aReaderOfEarlierVersionsSeesWhatANewReaderSees(@TempDir Path directory) throws IOException {
        Home home = Home.at(directory);
        Files.createDirectories(home.state());
        List<String> keys = Stream.generate(() -> Identity.generate(random).publicKey().peerId()).limit(6).toList();
        Revocations daemon = Revocations.of(home);
        String text = "";
        int found = 0;

        for (int edit = 0; edit < 1_000; edit++) {
            String line = keys.get(random.nextInt(keys.size())) + " " + Instant.ofEpochSecond(edit);
            text = switch (random.nextInt(8)) {
                case 0 -> text.substring(0, random.nextInt(text.length() + 1));
                case 1 -> text.substring(text.indexOf('\n') + 1);
                case 2 -> text + line;
                case 3 -> text + "\r\n";
                case 4 -> text;
                default -> text + line + "\n";
            };
            if (text.isEmpty()) {
                Files.deleteIfExists(home.revoked());
            } else {
                Files.writeString(home.revoked(), text);
            }

            assertThat(daemon.read()).containsExactlyEntriesOf(Revocations.of(home).read());
            found += daemon.read().size();
        }

        assertThat(found).isGreaterThan(1_000);
    }
}
