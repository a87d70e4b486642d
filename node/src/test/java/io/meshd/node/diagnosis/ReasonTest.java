package io.meshd.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import io.meshd.nat.observed.OwnEndpoints;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReasonTest {
    @ParameterizedTest
    @CsvSource({"[2001:db8::1], [2001:db8::2], blocks IPv6", "[fd00::1], [2001:db8::2], use IPv6",
            "[2001:db8::1], 203.0.113.2, use IPv6"})
    void advisesIpv6OnlyIfAHostLacksIt(String own, String peer, String advice) {
        OwnEndpoints endpoints = new OwnEndpoints();
        endpoints.local(0, List.of(HostPort.parseEndpoint(own + ":51821")));

        assertThat(Reason.ipv6Remedy(endpoints.all(0), Stream.of(HostPort.parseEndpoint(peer + ":51821"))))
                .contains(advice);
    }
}
