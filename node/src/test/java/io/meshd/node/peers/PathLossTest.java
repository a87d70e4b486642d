package io.meshd.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Frame;
import io.meshd.protocol.TransportHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

class PathLossTest {
    private static final long NOW = 1_000_000_000L;
    private static final int SESSION = 7;

    private final PathLoss loss = new PathLoss();

    private static Frame.LossReport report(Long... counters) {
        return new Frame.LossReport(SESSION, List.of(counters));
    }

    private static byte[] datagram(long counter) {
        byte[] datagram = new byte[TransportHeader.OVERHEAD_BYTES];
        TransportHeader.write(datagram, 0, SESSION, counter);
        return datagram;
    }

    @Test
    void reportCountsForAWhile() {
        assertThat(loss.isLossy(NOW)).isFalse();

        boolean _ = loss.handle(NOW, report(3L));

        assertThat(loss.isLossy(NOW + PathLoss.FIRST_NANOS - 1)).isTrue();
        assertThat(loss.isLossy(NOW + PathLoss.FIRST_NANOS)).isFalse();
    }

    @Test
    void neighbourIsToldOnceAndDoesNotAnswer() {
        assertThat(loss.handle(NOW, report(3L))).isTrue();
        assertThat(loss.handle(NOW, report(4L))).isFalse();

        PathLoss there = new PathLoss();
        assertThat(there.handle(NOW, report())).isFalse();
        assertThat(there.isLossy(NOW)).isTrue();
    }

    @Test
    void furtherReportsCountLonger() {
        for (int i = 0; i < 10; i++) {
            boolean _ = loss.handle(NOW, report(3L));
        }

        assertThat(loss.isLossy(NOW + PathLoss.LONGEST_NANOS - 1)).isTrue();
        assertThat(loss.isLossy(NOW + PathLoss.LONGEST_NANOS)).isFalse();
    }

    @Test
    void lossOfAFormerPathDoesNotCount() {
        boolean _ = loss.handle(NOW, report(3L));

        loss.pathChanged(NOW);
        boolean _ = loss.handle(NOW + PathLoss.FORMER_NANOS - 1, report(4L));
        assertThat(loss.isLossy(NOW + PathLoss.FORMER_NANOS - 1)).isFalse();

        boolean _ = loss.handle(NOW + PathLoss.FORMER_NANOS, report(5L));
        assertThat(loss.isLossy(NOW + PathLoss.FORMER_NANOS)).isTrue();
    }

    @Test
    void lossOnOtherPathsDoesNotCount() {
        loss.except(datagram(3));
        loss.except(datagram(5));

        boolean _ = loss.handle(NOW, report(3L, 5L));
        assertThat(loss.isLossy(NOW)).isFalse();

        boolean _ = loss.handle(NOW, report(3L, 4L));
        assertThat(loss.isLossy(NOW)).isTrue();
    }

    @Test
    void lossFromBeforeManyProbesDoesNotCount() {
        for (int counter = 0; counter < 1_000; counter += 2) {
            loss.except(datagram(counter));
        }

        boolean _ = loss.handle(NOW, report(10L));
        assertThat(loss.isLossy(NOW)).isFalse();

        boolean _ = loss.handle(NOW, report(997L));
        assertThat(loss.isLossy(NOW)).isTrue();
    }
}
