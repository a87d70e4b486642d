package io.meshd.nat.dht;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.HostPort;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AddressVoteTest {
    private static final long SECOND = 1_000_000_000L;
    private static final String LIE = "203.0.113.66:4444";

    private final AddressVote vote = new AddressVote();

    private void report(long seconds, int node, int port) {
        report(seconds, node, "203.0.113.61:" + port);
    }

    private void report(long seconds, int node, String self) {
        vote.add(seconds * SECOND, HostPort.parseEndpoint("11.0." + node + ".1:6881"), HostPort.parseEndpoint(self));
    }

    @Test
    void liarsAtTheEndOfALookupNeverWin() {
        IntStream.range(0, 40).forEach(node -> report(1, node, node % 8 == 0 ? LIE : "203.0.113.61:51821"));
        IntStream.range(40, 49).forEach(node -> report(2, node, LIE));

        for (long seconds = 2; seconds < 121; seconds++) {
            AddressVote.Majority majority = vote.majority(seconds * SECOND);
            assertThat(majority == null || majority.port() == 51_821).as("%s after %d s", majority, seconds).isTrue();
        }
    }

    @Test
    void newAddressWinsAgainstManyEarlierReports() {
        IntStream.range(0, 40).forEach(node -> report(1, node, 51_821));

        IntStream.range(40, 49).forEach(node -> report(20, node, node % 4 == 1 ? LIE : "203.0.113.62:4000"));

        assertThat(vote.majority(20 * SECOND).address().getHostAddress()).isEqualTo("203.0.113.62");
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
