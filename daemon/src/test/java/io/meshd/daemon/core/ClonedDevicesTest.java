package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClonedDevicesTest {

    /** Each letter is a handshake from one endpoint. */
    @ParameterizedTest
    @CsvSource({"ababab, 15, true", "aabbaabaaaba, 5, true", "cababab, 5, true", "ababa, 5, false",
            "aaaaaaaa, 5, false",
            "abcdefg, 15, false", "abababab, 45, false"})
    void onlyQuickTurnsOfTwoEndpointsCount(String handshakes, long seconds, boolean isCloned) {
        ClonedDevices clones = new ClonedDevices();
        boolean found = false;
        for (int i = 0; i < handshakes.length(); i++) {
            found |= clones.isCloned(i * seconds * 1_000_000_000L, TunnelKey.of(new byte[TunnelKey.BYTES]),
                    new Endpoint.Direct(new InetSocketAddress(InetAddress.getLoopbackAddress(), handshakes.charAt(i))));
        }

        assertThat(found).isEqualTo(isCloned);
    }
}
