package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.InvitationToken;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalInvitationTest {
    private final SplittableRandom random = new SplittableRandom(1);

    private @Nullable String places(String... places) {
        Identity alpha = Identity.generate(random);
        Identity guest = Identity.generate(random);
        return LocalInvitation.places(InvitationToken.issue(alpha, guest, new Invitation(alpha.publicKey(),
                guest.publicKey(), "default", "alpha", List.of(), false, List.of(), "", List.of(), false, 1_000_000_000,
                Stream.of(places).map(place -> HostPort.parse(place).orThrow()).toList())).text());
    }

    @Test
    void addressesOfLocalNetworksAreNamed() {
        assertThat(places("192.168.1.2:51821", "[fd00::2]:51821")).isEqualTo("192.168.1.2:51821, [fd00::2]:51821");
        assertThat(places("100.64.3.4:51821")).isEqualTo("100.64.3.4:51821");
    }

    @ParameterizedTest
    @ValueSource(strings = {"198.51.100.1:51821", "[2001:db8::2]:51821", "home.example:51821"})
    void oneOtherPlaceIsEnough(String other) {
        assertThat(places("192.168.1.2:51821", other)).isNull();
    }

    @Test
    void whatIsNoTokenIsNotExplained() {
        assertThat(LocalInvitation.places("meshd://token")).isNull();
    }
}
