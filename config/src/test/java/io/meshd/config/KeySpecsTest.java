package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import java.nio.file.Path;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeySpecsTest {
    @TempDir
    private Path directory;

    /**
     * Compares the list of keys with those that the loader reads, so that no new key is missing and no removed one
     * remains.
     */
    @Test
    void listsExactlyTheKeysThatAreRead() throws Exception {
        AtomicFile.write(directory.resolve("meshd.toml"), """
                [[bootstrap_peers]]
                address = "udp://192.0.2.1:1"
                [[allowed_peers]]
                peer_id = "%s"
                """.formatted(Identity.generate(new SplittableRandom(1)).publicKey().peerId()), Access.PUBLIC);
        Config config = new ConfigLoader(Home.at(directory), null, Overrides.NONE).load();

        Set<String> read = config.settings().stream().map(setting -> setting.key().replaceAll("\\[\\d+]", ""))
                .collect(Collectors.toSet());
        assertThat(KeySpecs.ALL).extracting(KeySpec::path).containsExactlyInAnyOrderElementsOf(read);
    }

    @Test
    void findsTheKeyOfAnEntryOfAnArray() {
        assertThat(KeySpecs.of("allowed_peers[12].prefix")).isEqualTo(KeySpecs.ALLOWED_PREFIX);
        assertThat(KeySpecs.of("tun.name")).isEqualTo(KeySpecs.INTERFACE);
        assertThat(KeySpecs.of("tun.nam")).isNull();
    }

    @Test
    void saysWhyAKeyNeedsARestart() {
        assertThat(KeySpecs.restarting()).containsExactly(KeySpecs.NETWORK_ID, KeySpecs.IDENTITY_PATH,
                KeySpecs.INTERFACE, KeySpecs.DERIVE_FROM, KeySpecs.IN_USERSPACE, KeySpecs.ENABLED, KeySpecs.KERNEL);
        assertThat(KeySpecs.restarting()).allSatisfy(key -> assertThat(key.whyRestart()).isNotBlank());
    }
}
