package io.meshd.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class GrantLimitsTest {
    private static final GrantLimits LIMITS = new GrantLimits(OverlayAddresses.DEFAULT, prefixes("192.168.1.0/24",
            "10.0.0.53/32", "100.64.3.1/32", "fd00:1::/64"));

    private static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(text -> Prefix.parse(text).orThrow()).toList();
    }

    @Test
    void othersGrantWhatIsOfTheMeshOrPrivateAndFree() {
        assertThat(prefixes("10.99.0.0/16", "10.99.4.1/32", "fd99:6d67::/64", "10.42.0.0/16", "172.16.0.0/12",
                "192.168.2.0/24", "100.100.0.0/16", "fd42::/16")).allMatch(LIMITS::allows);
    }

    @Test
    void theInternetAndWhatTheHostNeedsIsNotOthersToGrant() {
        assertThat(prefixes("0.0.0.0/0", "::/0", "0.0.0.0/5", "128.0.0.0/1", "8.8.8.8/32", "2000::/3", "fe80::/10",
                "169.254.0.0/16", "127.0.0.0/8", "224.0.0.0/4", "10.0.0.0/7", "192.168.1.77/32", "192.168.0.0/16",
                "10.0.0.0/8", "100.64.0.0/10", "fd00::/8")).noneMatch(LIMITS::allows);
    }

    @Test
    void rangesOfAMeshAreTheDefaultTheConfiguredOrPrivateAndFree() {
        GrantLimits configured = new GrantLimits(ranges("25.0.0.0/8"), LIMITS.hostNetworks());
        assertThat(configured.allows(ranges("25.0.0.0/8"))).isTrue();
        assertThat(configured.allows(OverlayAddresses.DEFAULT)).isTrue();
        assertThat(LIMITS.allows(ranges("172.20.0.0/16", "fd42::/64"))).isTrue();
        assertThat(LIMITS.allows(ranges("25.0.0.0/8"))).isFalse();
        assertThat(LIMITS.allows(ranges("10.42.0.0/16", "2000::/16"))).isFalse();
        assertThat(LIMITS.allows(ranges("192.168.0.0/16"))).isFalse();
    }

    private static OverlayAddresses ranges(String... texts) {
        return OverlayAddresses.of(prefixes(texts)).orThrow();
    }
}
