package io.meshd.daemon.host.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KernelRouteLookupTest {
    @ParameterizedTest
    @CsvSource({"10.42.0.1/32, 10.42.0.1", "192.168.1.0/24, 192.168.1.85", "10.0.0.0/8, 10.85.85.85",
            "198.51.100.6/31, 198.51.100.7", "fd42::/64, fd42::5555:5555:5555:5555", "fd42::9/128, fd42::9"})
    void asksForAnAddressInsideThePrefix(String prefix, String address) {
        assertThat(KernelRouteLookup.inside(Prefix.parse(prefix).orThrow())).hasToString(address);
    }
}
