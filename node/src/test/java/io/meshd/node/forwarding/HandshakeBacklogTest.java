package io.meshd.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HandshakeBacklogTest {
    private static final long SECOND = 1_000_000_000;
    /** What a slow reader needs for a cookie reply, and for reading alone. */
    private static final long ANSWER_NANOS = 60_000;
    private static final long SKIP_NANOS = 1_000;

    private final HandshakeBacklog backlog = new HandshakeBacklog();

    @ParameterizedTest
    @ValueSource(ints = {5_000, 20_000, 50_000, 150_000})
    void theSocketStaysShortInAFloodAndTheReaderAnswersNearlyAllThatItCan(int rate) {
        long now = 0;
        long longestWait = 0;
        long answered = 0;
        for (long arrival = 0; arrival < 10 * SECOND; arrival += SECOND / rate) {
            now = Math.max(now, arrival);
            longestWait = Math.max(longestWait, now - arrival);
            boolean skips = backlog.skips(now, now - arrival);
            now += skips ? SKIP_NANOS : ANSWER_NANOS;
            answered += skips ? 0 : 1;
        }

        assertThat(longestWait).isLessThan(SECOND / 8);
        assertThat(answered / 10).isGreaterThanOrEqualTo(Math.min(rate, SECOND / ANSWER_NANOS * 8 / 10));
    }

    @Test
    void aReaderThatIsAlwaysLateSkipsNothingOfACrowd() {
        for (long now = -30 * SECOND; now < 30 * SECOND; now += SECOND / 1_000) {
            assertThat(backlog.skips(now, SECOND)).as("at %d", now).isFalse();
        }
    }
}
