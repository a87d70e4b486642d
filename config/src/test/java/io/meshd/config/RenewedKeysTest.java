package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.KeySuccession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that trust files with a former key count for the present one. */
class RenewedKeysTest {
    private static final Instant NOW = Instant.parse("2026-06-01T00:00:00Z");

    private final SplittableRandom random = new SplittableRandom(3);
    private final Identity first = Identity.generate(random);
    private final Identity second = Identity.generate(random);
    private final Identity third = Identity.generate(random);
    @TempDir
    private Path directory;
    private Home home;
    private RenewedKeys keys;
    private TrustStore store;

    @BeforeEach
    void begin() throws IOException {
        home = Home.at(directory);
        keys = RenewedKeys.of(home);
        Files.createDirectories(home.operatorTrust());
        Files.createDirectories(home.state());
        store = new TrustStore(home.trustDirectories(), List.of(), ServiceRules.ALL,
                new Trust.Self(Identity.generate(random).publicKey(), List.of(), OverlayAddresses.DEFAULT))
                .following(keys);
    }

    private void trust(PublicKey key) throws IOException {
        Files.writeString(home.operatorTrust().resolve("beta.pub"), new OpenSshKey(key, "beta").line() + "\n");
    }

    private TrustedPeer beta() {
        return Objects.requireNonNull(store.read(NOW).trust().peer("beta"));
    }

    @Test
    void hostKeepsItsAddressesWithEachNewKey() throws IOException {
        trust(first.publicKey());
        List<Prefix> prefixes = beta().prefixes();
        keys.add(KeyRenewal.sign(second, third, 2), false);
        assertThat(beta().key()).isEqualTo(first.publicKey());

        keys.add(KeyRenewal.sign(first, second, 1), false);

        assertThat(beta().key()).isEqualTo(third.publicKey());
        assertThat(beta().prefixes()).containsExactlyInAnyOrderElementsOf(prefixes);
        assertThat(store.find().isWhole()).isTrue();
    }

    @Test
    void operatorCanTrustTheFormerKeyAgain() throws IOException {
        trust(first.publicKey());
        KeyRenewal renewal = KeyRenewal.sign(first, second, 1);
        keys.add(renewal, false);
        keys.refuse(first.publicKey());
        assertThat(beta().key()).isEqualTo(first.publicKey());
        assertThat(keys.read().accepts(renewal)).as("it comes again").isFalse();
        assertThat(keys.read().accepts(KeyRenewal.sign(first, third, 2))).as("a newer one").isTrue();
    }

    /** Otherwise a thief who renewed a stolen key would return together with its owner. */
    @Test
    void newKeyOutlastsADirectoryThatIsEmptyForAMoment() throws IOException {
        trust(first.publicKey());
        keys.add(KeyRenewal.sign(first, second, 1), false);
        KeptTrust daemon = new KeptTrust(home);
        assertThat(daemon.settle(NOW)).isEmpty();

        Files.delete(home.operatorTrust().resolve("beta.pub"));
        assertThat(daemon.settle(NOW)).containsOnlyKeys(second.publicKey());
        trust(first.publicKey());

        assertThat(daemon.settle(NOW)).isEmpty();
        assertThat(beta().key()).isEqualTo(second.publicKey());
    }

    @Test
    void keyOfAnUntrustedHostDoesNotReturnWithItsFormerOne() throws IOException {
        Files.writeString(home.operatorTrust().resolve("gamma.pub"),
                new OpenSshKey(third.publicKey(), "gamma").line() + "\n");
        trust(first.publicKey());
        keys.add(KeyRenewal.sign(first, second, 1), false);
        KeptTrust daemon = new KeptTrust(home);
        assertThat(daemon.settle(NOW)).as("the operator has untrusted nobody").isEmpty();

        Files.delete(home.operatorTrust().resolve("beta.pub"));
        assertThat(daemon.settle(NOW)).containsOnlyKeys(second.publicKey());
        trust(first.publicKey());

        assertThat(beta().key()).isEqualTo(first.publicKey());
    }

    @Test
    void introducersPlaceIsInheritedOnlyFromAdministrators() throws IOException {
        Files.writeString(home.operatorTrust().resolve("beta.pub"),
                "introducer " + new OpenSshKey(first.publicKey(), "beta").line() + "\n");
        assertThat(beta().introducer()).isTrue();
        keys.add(KeyRenewal.sign(first, second, 1), true);
        assertThat(beta().introducer()).isTrue();
        keys.add(KeyRenewal.sign(second, third, 2), false);
        assertThat(beta().introducer()).isFalse();
    }

    @Test
    void hostCannotFillTheList() throws IOException {
        Identity last = first;
        for (int i = 0; i < KeySuccession.RENEWALS_MAX; i++) {
            Identity next = Identity.generate(random);
            KeyRenewal renewal = KeyRenewal.sign(last, next, i);
            assertThat(keys.read().accepts(renewal)).isTrue();
            keys.add(renewal, false);
            last = next;
        }
        assertThat(keys.read().accepts(KeyRenewal.sign(last, second, 99))).isFalse();
        assertThat(keys.read().accepts(KeyRenewal.sign(third, second, 99))).as("another host").isTrue();
        assertThat(keys.read().accepts(KeyRenewal.sign(third, first, 99))).as("to a former key").isFalse();
    }

    @Test
    void circlesAndBrokenLinesDoNoHarm() throws IOException {
        trust(first.publicKey());
        keys.add(KeyRenewal.sign(first, second, 1), false);
        Files.writeString(home.renewedKeys(), Files.readString(home.renewedKeys())
                + Base64.getEncoder().encodeToString(KeyRenewal.sign(second, first, 1).encode())
                + "\nno base64\nAAAA\nrefused x 1\n\n");
        assertThat(keys.read().renewals()).hasSize(2);
        assertThat(beta().key()).isIn(first.publicKey(), second.publicKey());
    }
}
