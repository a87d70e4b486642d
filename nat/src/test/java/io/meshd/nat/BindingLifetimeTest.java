package io.meshd.nat;

import static io.meshd.nat.TwoNodes.MILLIS;
import static io.meshd.nat.TwoNodes.MINUTES;
import static io.meshd.nat.TwoNodes.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.nat.TwoNodes.Link;
import io.meshd.testing.TestSeeds;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BindingLifetimeTest {
    /** Simulates two idle nodes with a new session every two minutes, as the tunnel makes when something is sent. */
    private static final class Pair {
        final TwoNodes nodes;
        final Link link;

        Pair(long seed, long forgetsAfterNanos) {
            nodes = new TwoNodes(seed);
            link = nodes.straightLink(20 * MILLIS);
            link.forgetsAfterNanos = forgetsAfterNanos;
            rekey();
        }

        private void rekey() {
            nodes.establish(link);
            nodes.a.handshakesSent += 2;
            nodes.b.handshakesSent++;
            link.usedNanos = nodes.now();
        }

        void run(long nanos) {
            long endNanos = nodes.now() + nanos;
            while (nodes.now() < endNanos) {
                int sent = nodes.a.framesSent;
                nodes.run(SECONDS);
                boolean isSending = nodes.a.framesSent > sent;
                assertThat(nodes.now() - nodes.keyNanos).as("age of the session").isLessThan(180 * SECONDS);
                if (isSending && nodes.now() - nodes.keyNanos >= 120 * SECONDS) {
                    rekey();
                }
            }
        }

        int packets() {
            return nodes.a.framesSent + nodes.b.framesSent + nodes.a.handshakesSent + nodes.b.handshakesSent;
        }
    }

    @ParameterizedTest
    @CsvSource({"31, 30", "50, 45", "61, 60", "100, 90", "121, 120", "100000, 120"})
    void findsTheLongestSilenceThatTheNatBears(int forgetsSeconds, int expectedSeconds) {
        for (int seed = 0; seed < 5; seed++) {
            Pair pair = new Pair(seed, forgetsSeconds * SECONDS);
            pair.run(45 * MINUTES);

            assertThat(pair.nodes.a.all.bindingLifetimeNanos() / SECONDS).as(pair.nodes.a.story())
                    .isEqualTo(expectedSeconds);
            assertThat(pair.nodes.b.paths().state(pair.link.atA)).as("a failed trial of the peer is no loss")
                    .isEqualTo(PathState.ALIVE);
        }
    }

    @ParameterizedTest
    @CsvSource({"31, 5.0", "61, 4.5", "100000, 3.5"})
    void keepsThePathWithFewPacketsAndAlwaysOpen(int forgetsSeconds, double perMinute) {
        TestSeeds.of(8).forEach(seed -> assertFewPackets(new Pair(seed, forgetsSeconds * SECONDS), forgetsSeconds,
                perMinute));
    }

    private static void assertFewPackets(Pair pair, int forgetsSeconds, double perMinute) {
        pair.run(30 * MINUTES);
        int before = pair.packets();
        int moves = pair.nodes.a.moves.size() + pair.nodes.b.moves.size();
        // This ends before the next test of a longer interval.
        pair.run(24 * MINUTES);

        assertThat((pair.packets() - before) / 24.0).as("packets a minute").isLessThan(perMinute);
        assertThat(pair.nodes.a.moves.size() + pair.nodes.b.moves.size()).isEqualTo(moves);
        for (int i = 0; i < 50; i++) {
            pair.run(7 * SECONDS);
            assertThat(pair.nodes.now() - pair.link.usedNanos).as("silence").isLessThanOrEqualTo(
                    forgetsSeconds * SECONDS);
        }
    }

    /** If both sides ask at the same moment after each renewal, about one pair in a hundred never gets there. */
    @Test
    void requestsForSilenceDoNotCrossForEver() {
        TestSeeds.of(400).forEach(seed -> {
            Pair pair = new Pair(seed, 100_000 * SECONDS);
            pair.run(30 * MINUTES);
            assertThat(List.of(pair.nodes.a, pair.nodes.b)).extracting(node -> node.all.bindingLifetimeNanos())
                    .containsOnly(120 * SECONDS);
        });
    }

    @Test
    void believesNoSingleLoss() {
        BindingTimeouts bindingTimeouts = new BindingTimeouts();
        bindingTimeouts.silenceFailed(0);
        assertThat(bindingTimeouts.nextTrialNanos(1)).isEqualTo(45 * SECONDS);
        bindingTimeouts.silenceSurvived(45 * SECONDS);
        bindingTimeouts.silenceFailed(2);
        bindingTimeouts.silenceFailed(3);
        assertThat(bindingTimeouts.provenNanos()).isEqualTo(45 * SECONDS);
        assertThat(bindingTimeouts.nextTrialNanos(4)).isEqualTo(Long.MAX_VALUE);
        assertThat(bindingTimeouts.nextTrialNanos(3 + 60 * MINUTES)).isEqualTo(60 * SECONDS);
    }

    @Test
    void retreatsWhenPathsDieAfterAll() {
        BindingTimeouts bindingTimeouts = new BindingTimeouts();
        bindingTimeouts.silenceSurvived(120 * SECONDS);
        bindingTimeouts.suspect(0);
        assertThat(bindingTimeouts.provenNanos()).isEqualTo(120 * SECONDS);
        bindingTimeouts.suspect(1);
        assertThat(bindingTimeouts.provenNanos()).isEqualTo(30 * SECONDS);
        assertThat(bindingTimeouts.nextTrialNanos(2)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void knowsAnEarlierNetworkAgain() throws UnknownHostException {
        Set<InetAddress> home = Set.of(InetAddress.getByName("192.168.1.5"));
        Set<InetAddress> homeOutside = Set.of(InetAddress.getByName("203.0.113.1"));
        Set<InetAddress> cafeOutside = Set.of(InetAddress.getByName("203.0.113.2"));
        BindingLifetime lifetime = new BindingLifetime();
        lifetime.network(home, homeOutside);
        lifetime.bindingTimeouts().silenceSurvived(90 * SECONDS);
        lifetime.network(home, Set.of());
        assertThat(lifetime.bindingTimeouts().provenNanos()).as("nobody says that it is another")
                .isEqualTo(90 * SECONDS);
        lifetime.network(home, cafeOutside);
        assertThat(lifetime.bindingTimeouts().provenNanos()).isEqualTo(30 * SECONDS);
        lifetime.network(home, homeOutside);
        assertThat(lifetime.bindingTimeouts().provenNanos()).isEqualTo(90 * SECONDS);
    }

    /** Only the answers to probes may tell that the new network has another outside address. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sendsKeepalivesSoonEnoughForANewNetwork(boolean isKnownLater) throws UnknownHostException {
        Pair pair = new Pair(7, 100_000 * SECONDS);
        pair.run(45 * MINUTES);
        Paths paths = pair.nodes.a.all;
        assertThat(paths.bindingLifetimeNanos()).isEqualTo(120 * SECONDS);
        while (pair.nodes.now() - pair.nodes.keyNanos > 2 * SECONDS) {
            pair.run(SECONDS);
        }

        Set<InetAddress> cafe = Set.of(InetAddress.getByName("203.0.113.2"));
        if (isKnownLater) {
            paths.networkChanged(pair.nodes.now(), pair.nodes.a);
            pair.run(SECONDS);
            paths.network(Set.of(), cafe);
        } else {
            paths.network(cafe, Set.of());
            paths.networkChanged(pair.nodes.now(), pair.nodes.a);
        }
        pair.run(2 * SECONDS);
        long usedNanos = pair.link.usedNanos;
        pair.run(30 * SECONDS);

        assertThat(pair.link.usedNanos).isGreaterThan(usedNanos);
    }

    @Test
    void triesWithOnePeerAtATime() {
        BindingLifetime lifetime = new BindingLifetime();
        BindingProbe first = new BindingProbe(lifetime);
        BindingProbe second = new BindingProbe(lifetime);
        Path path = new Path(TwoNodes.direct("192.0.2.1"));
        assertThat(first.begin(path, 0, 60 * SECONDS)).isEqualTo(45 * SECONDS);
        assertThat(second.begin(path, 0, 60 * SECONDS)).isEqualTo(Long.MAX_VALUE);
        first.end();
        assertThat(second.begin(path, 0, 44 * SECONDS)).as("the session ends before").isEqualTo(Long.MAX_VALUE);
        assertThat(second.begin(path, 0, 60 * SECONDS)).isEqualTo(45 * SECONDS);
    }
}
