package io.meshd.daemon.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.HistoryReport.LineState;
import io.meshd.control.history.Figures;
import io.meshd.control.history.SeriesId;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.node.PingView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the sampler concludes about this host's uplink. */
final class HistorySamplerTest {
    private static final long SECOND = 1_000_000_000L;

    private final HistorySampler sampler = new HistorySampler(0);
    private final SplittableRandom random = new SplittableRandom(29);
    private final Map<String, PublicKey> keys = new HashMap<>();
    private long nowNanos = 100 * SECOND;
    /** For how long nothing has come from any peer. */
    private long silentNanos;
    private long lostPings;

    /** A host in 192.168.0.0/16 whose router answers. */
    private static final class AtHome implements HistorySampler.Surroundings {
        @Override
        public boolean isOnLink(InetAddress address) {
            return address.getHostAddress().startsWith("192.168.");
        }

        @Override
        public LineState fault() {
            return null;
        }
    }

    private NeighbourView peer(String name, String address, MemberState state) {
        PublicKey key = keys.computeIfAbsent(name, _ -> Identity.generate(random).publicKey());
        boolean isAlive = state == MemberState.ALIVE;
        return new NeighbourView(new PeerGrant(name, key, key.tunnelKey(), List.of(), false, null, null, 0), state,
                null,
                null, isAlive, null, isAlive ? nowNanos - silentNanos : 0, isAlive ? PathClass.DIRECT : PathClass.NONE,
                isAlive ? new Endpoint.Direct(new InetSocketAddress(address, 51_821)) : null, List.of(), List.of(),
                null,
                null, null, false, 0, 0, 0, 0, new PingView(lostPings, lostPings, 0, 0, null, null), 0);
    }

    private LineState line(NeighbourView... peers) {
        Figures line = sampler
                .sample(nowNanos, 10, List.of(peers), view -> view.state() == MemberState.ALIVE, new AtHome())
                .get(SeriesId.LINE);
        return Stream.of(LineState.values()).filter(state -> line.in(state) == 10).findFirst().orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
            // The first peer is outside, and is lost. The second goes so many seconds earlier.
            "203.0.113.2, ALIVE, 0, UP", "203.0.113.2, DEAD, 0, SILENT", "203.0.113.2, DEAD, 600, UNKNOWN",
            "203.0.113.2, LEFT, 0, UNKNOWN", "203.0.113.1, DEAD, 0, UNKNOWN", "192.168.1.9, ALIVE, 0, UNKNOWN",
            "fe80::1, ALIVE, 0, UNKNOWN", "10.1.2.3, ALIVE, 0, UNKNOWN"})
    void onlyTwoPlacesOutsideThatAreLostTogetherBlameTheLine(String address, MemberState state, long earlier,
            LineState expected) {
        assertThat(line(peer("beta", "203.0.113.1", MemberState.ALIVE), peer("gamma", address, MemberState.ALIVE)))
                .isEqualTo(LineState.UP);
        nowNanos += earlier * SECOND;
        line(peer("beta", "203.0.113.1", MemberState.ALIVE), peer("gamma", address, state));
        nowNanos += 10 * SECOND;

        assertThat(line(peer("beta", "203.0.113.1", MemberState.DEAD), peer("gamma", address, state)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"30, 0, UP", "30, 3, SILENT", "70, 0, SILENT"})
    void theSilenceOfIdlePeersIsNoOutageUntilAPingIsLost(long seconds, long lost, LineState expected) {
        line(peer("beta", "203.0.113.1", MemberState.ALIVE), peer("gamma", "203.0.113.2", MemberState.ALIVE));
        nowNanos += seconds * SECOND;
        silentNanos = seconds * SECOND;
        lostPings = lost;

        assertThat(
                line(peer("beta", "203.0.113.1", MemberState.ALIVE), peer("gamma", "203.0.113.2", MemberState.ALIVE)))
                .isEqualTo(expected);
    }

    @Test
    void twoHostsOfOneSiteWithIpv6AreOnePlace() {
        line(peer("beta", "2001:db8:1:1::1", MemberState.ALIVE), peer("gamma", "2001:db8:1:2::2", MemberState.ALIVE));

        assertThat(line(peer("beta", "", MemberState.DEAD), peer("gamma", "", MemberState.DEAD)))
                .isEqualTo(LineState.UNKNOWN);
    }

    @Test
    void aMeshWithinOneNetworkHasThatAsItsLine() {
        assertThat(line(peer("beta", "192.168.1.8", MemberState.ALIVE))).isEqualTo(LineState.UP);
    }
}
