package io.meshd.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.PingView;
import org.junit.jupiter.api.Test;

final class PingTimesTest {
    private static final long MILLI = 1_000_000;

    private final PingTimes times = new PingTimes();

    @Test
    void aSlowPathLosesNothingThoughItsPingsAreRepeated() {
        times.sent(0, 7);
        times.sent(150 * MILLI, 7);
        times.acked(200 * MILLI, 7);
        times.acked(350 * MILLI, 7);

        assertThat(times.view(400 * MILLI)).isEqualTo(new PingView(2, 0, 1, 200, 200.0, 0.0));
    }

    @Test
    void theAnswerToARepetitionIsNoRoundTrip() {
        times.sent(0, 7);
        times.sent(150 * MILLI, 7);
        times.acked(160 * MILLI, 7);

        assertThat(times.view(200 * MILLI).sent()).as("the other answer may still come").isZero();
        assertThat(times.view(4_000 * MILLI)).isEqualTo(new PingView(2, 1, 0, 0, null, 0.5));
    }

    @Test
    void anotherPathBeginsWithoutTheLossOfTheFormer() {
        times.sent(0, 7);
        times.sent(5_000 * MILLI, 8);
        times.pathChanged();
        times.sent(6_000 * MILLI, 9);
        times.acked(6_010 * MILLI, 9);

        assertThat(times.view(7_000 * MILLI)).isEqualTo(new PingView(2, 1, 1, 10, 10.0, 0.0));
    }

    @Test
    void foreignLateAndSurplusAnswersCountForNothing() {
        times.sent(0, 7);
        times.acked(MILLI, 8);
        times.acked(5_000 * MILLI, 7);
        times.sent(6_000 * MILLI, 8);
        times.acked(6_010 * MILLI, 8);
        times.acked(6_020 * MILLI, 8);

        assertThat(times.view(7_000 * MILLI)).isEqualTo(new PingView(2, 1, 1, 10, 10.0, 0.48));
        assertThat(times.view(400_000 * MILLI)).isEqualTo(new PingView(2, 1, 1, 10, null, null));
    }
}
