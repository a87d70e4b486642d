package io.meshd.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.util.Base64;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SecretTextTest {
    @Test
    void keysAndTokensAreHidden() {
        SplittableRandom random = TestSeeds.random(3);
        for (int i = 0; i < 1_000; i++) {
            byte[] secret = new byte[32];
            random.nextBytes(secret);
            String key = Base64.getEncoder().encodeToString(secret);

            assertThat(SecretText.hide("expected a name, found \"" + key + "\": see `meshd help`"))
                    .isEqualTo("expected a name, found \"[not shown]\": see `meshd help`");
            assertThat(SecretText.hide("PrivateKey=" + key + ", again=" + key))
                    .isEqualTo("PrivateKey=[not shown], again=[not shown]");
            assertThat(SecretText.hide("/srv/" + key + " does not exist")).doesNotContain(key);
            assertThat(
                    SecretText.hide("found meshd://" + Base64.getUrlEncoder().withoutPadding().encodeToString(secret)))
                    .isEqualTo("found [not shown]");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://joe:secret@proxy:3128", "http://joe:se/cret@proxy:3128",
            "http://joe:secr@et@proxy:3128",
            "http://joe:secr et\"@proxy:3128"})
    void passwordsOfProxiesAreHidden(String address) {
        assertThat(SecretText.withoutPassword(address)).isEqualTo("http://[not shown]@proxy:3128");
        assertThat(SecretText.withoutPassword(address.substring("http://".length())))
                .isEqualTo("[not shown]@proxy:3128");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://proxy:3128", "alpha@udp://198.51.100.1:51821", "", "proxy"})
    void addressesWithoutPasswordsStay(String address) {
        assertThat(SecretText.withoutPassword(address)).isEqualTo(address);
        assertThat(SecretText.hide(address)).isEqualTo(address);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SHA256:ohD8VZEXGWo6Ez8GSEJQ9WpafgLFsOfLOtGGQCQo6Og is expected",
            "trust list: vz3yfmyzpkt7wfxoz7qvoyk2nowyb2m5ql3h2t5yhvmmg6qnbyvq",
            "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1 beta",
            "/srv/container-volumes/production/mesh/authorized_keys/beta.pub does not exist: check the path",
            "--config=/srv/container-volumes/production/mesh/meshd.toml",
            "fingerprint=SHA256:ohD8VZEXGWo6Ez8GSEJQ9WpafgLFsOfLOtGGQCQo6Og",
            "peer=vz3yfmyzpkt7wfxoz7qvoyk2nowyb2m5ql3h2t5yhvmmg6qnbyvq",
            "name=beta-in-the-second-data-centre-of-berlin",
            "key=AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1",
            "expected http://[USER:PASSWORD@]HOST[:PORT]",
            "expected an invitation meshd://…, a file with one, or -",
            "unknown option --persistent-keepalive-in-seconds"})
    void whatIsNoSecretStays(String text) {
        assertThat(SecretText.hide(text)).isEqualTo(text);
    }
}
