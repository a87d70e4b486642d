package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.SystemName;
import io.meshd.identity.Identity;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import java.nio.file.Path;
import java.io.IOException;
import java.nio.file.Files;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DefaultNameTest {
    private static final PublicKey PEER = Identity.generate(new SplittableRandom(1)).publicKey();
    private static final String HOSTNAME = NodeName.fit(SystemName.read());

    private final Home home;
    private final PublicKey self;

    DefaultNameTest(@TempDir Path directory) throws IOException {
        home = Home.at(directory);
        self = IdentityStore.create(home.identity()).publicKey();
        AtomicFile.write(home.decisions(), seen(PEER, "beta") + seen(self, "first-host"), Access.SECRET);
    }

    private static String seen(PublicKey key, String name) {
        return "seen " + key.peerId() + " " + name + " - - -\n";
    }

    private String name() throws ConfigException, IOException {
        return new ConfigLoader(home, null, Overrides.NONE).load().node().name();
    }

    @Test
    void aMemberKeepsItsNameUntilTheConfigurationHasAnother() throws Exception {
        assertThat(name()).isEqualTo("first-host");

        Path moved = Files.move(home.identity(), home.state().resolve("key"));
        AtomicFile.write(home.config(), "node.identity_path = '" + moved + "'", Access.PUBLIC);
        assertThat(name()).isEqualTo("first-host");

        AtomicFile.write(home.config(), "node.name = 'attic'", Access.PUBLIC);
        assertThat(name()).isEqualTo("attic");
    }

    @Test
    void aHostFollowsItsHostnameUntilItInvitesAnother() throws Exception {
        AtomicFile.write(home.decisions(), seen(self, "first-host"), Access.SECRET);
        assertThat(name()).isEqualTo(HOSTNAME);

        AtomicFile.write(home.invitations(), "[]", Access.SECRET);
        assertThat(name()).isEqualTo("first-host");
    }

    @Test
    void aCloneWithItsOwnKeyTakesItsHostname() throws Exception {
        IdentityStore.create(home.identity()).destroy();

        assertThat(name()).isEqualTo(HOSTNAME);
    }
}
