package io.meshd.nat.dht;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AddressVoteTest {
    private static final long SECOND = 1_000_000_000L;

    private final AddressVote vote = new AddressVote();

    private void report(long seconds, int node, int port) {
        vote.add(seconds * SECOND, HostPort.parseEndpoint("11.0." + node + ".1:6881"),
                HostPort.parseEndpoint("203.0.113.61:" + port));
    }

    @Test
    void portOfNewFlowsCountsAlthoughPolledNodesSeeTheFormerOne() {
        IntStream.range(0, 9).forEach(node -> report(1, node, 51_821));
        IntStream.range(10, 16).forEach(node -> report(2, node, 41_462));
        assertThat(vote.majority(2 * SECOND).port()).isEqualTo(41_462);

        IntStream.range(0, 9).forEach(node -> report(30, node, 51_821));

        assertThat(vote.majority(30 * SECOND).port()).isEqualTo(41_462);
    }

    @Test
    void oneNodeCannotChangeThePort() {
        IntStream.range(0, 9).forEach(node -> report(1, node, 51_821));

        IntStream.range(0, 20).forEach(turn -> report(2, 10, turn < 10 ? 4_000 + turn : 41_462));

        assertThat(vote.majority(2 * SECOND).port()).isEqualTo(51_821);
    }

    @Test
    void oldFlowsDoNotLookNewInTheNextVote() {
        IntStream.range(0, 9).forEach(node -> report(1, node, 51_821));
        IntStream.range(10, 14).forEach(node -> report(2, node, 41_462));
        vote.clear();

        IntStream.range(10, 14).forEach(node -> report(20, node, 41_462));
        IntStream.range(0, 9).forEach(node -> report(21, node, 51_821));

        assertThat(vote.majority(21 * SECOND).port()).isEqualTo(41_462);
    }
}
