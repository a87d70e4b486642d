package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DnsClientTest {
    private static final InetAddress V4 = InetAddress.ofLiteral("203.0.113.2");
    private static final InetAddress V6 = InetAddress.ofLiteral("2001:db8::2");

    private final DnsClient client = new DnsClient();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void givesTheAddressesOfBothFamilies() throws Exception {
        try (NameServer server = new NameServer(Map.of("A seed.example", V4.getAddress(), "AAAA seed.example",
                V6.getAddress()))) {
            assertThat(client.addresses("seed.example", List.of(server.at()), false).get()).containsExactly(V4, V6);
        }
    }

    @Test
    void oneFamilyIsEnough() throws Exception {
        try (NameServer server = new NameServer(Map.of("AAAA seed.example", V6.getAddress()))) {
            assertThat(client.addresses("seed.example", List.of(server.at()), true).get()).containsExactly(V6);
        }
    }

    @Test
    void asksTheNextServerWhenOneFailsAndNotWhenOneKnowsThatThereIsNone() throws Exception {
        try (NameServer broken = new NameServer(Map.of(), NameServer.SERVFAIL);
                NameServer good = new NameServer(Map.of("A seed.example", V4.getAddress()))) {
            assertThat(client.addresses("seed.example", List.of(broken.at(), good.at()), false).get())
                    .containsExactly(V4);
            assertThatThrownBy(() -> client.addresses("other.example", List.of(good.at(), broken.at()), false).get())
                    .hasRootCauseMessage("it has no address");
            assertThat(broken.questions).doesNotContain("A other.example");
        }
    }

    @Test
    void saysThatNobodyAnswersWhenAllFail() throws Exception {
        try (NameServer broken = new NameServer(Map.of(), NameServer.SERVFAIL)) {
            assertThatThrownBy(() -> client.addresses("seed.example", List.of(broken.at()), false).get())
                    .hasRootCauseMessage("no name server answers");
        }
    }

    @Test
    void joinsTheStringsOfATextRecord() throws Exception {
        byte[] record = {2, 'v', '=', 3, 'a', 'b', 'c'};
        try (NameServer server = new NameServer(Map.of("TXT _meshd._udp.example", record))) {
            assertThat(client.texts("_meshd._udp.example", List.of(server.at()), false).get()).containsExactly("v=abc");
        }
    }

    @Test
    void lookupAfterCloseFailsAtOnce() throws Exception {
        try (NameServer server = new NameServer(Map.of("A seed.example", V4.getAddress()))) {
            client.close();

            assertThat(client.addresses("seed.example", List.of(server.at()), false)).isCompletedExceptionally();
        }
    }

    @Test
    void refusesWhatIsNoName() {
        assertThatThrownBy(() -> client.texts("a..b" + "x".repeat(300), List.of(), false).get())
                .hasRootCauseInstanceOf(UnknownHostException.class);
    }
}
