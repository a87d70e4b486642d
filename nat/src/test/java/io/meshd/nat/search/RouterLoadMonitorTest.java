package io.meshd.nat.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.PublicKey;
import io.meshd.nat.Paths;
import io.meshd.nat.TwoNodes;
import io.meshd.protocol.Frame;
import io.meshd.testing.RecordingOutbox;
import io.meshd.testing.TestSeeds;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RouterLoadMonitorTest {
    private static final long MILLIS = 1_000_000L;
    private static final long USUAL_NANOS = 30 * MILLIS;
    private static final PublicKey THIRD = TwoNodes.key(3);

    private final Set<Integer> open = new HashSet<>();
    private final SplittableRandom random = TestSeeds.random(3);
    private final RecordingOutbox out = new RecordingOutbox();
    private long now = -MILLIS;
    private boolean areNewFlowsAnswered = true;
    private final RouterLoadMonitor routerLoad = new RouterLoadMonitor(now, THIRD, TwoNodes.direct("198.51.100.9"),
            USUAL_NANOS, new SearchSocketPool(new Sockets(), new Paths(TwoNodes.key(1), random)));

    /** Sends one probe, which is answered after this time, or never if it is negative. */
    private void probe(long answeredAfterNanos) {
        out.clear();
        routerLoad.tick(now, true, random, out);
        assertThat(open).hasSizeLessThanOrEqualTo(1);
        Frame.PathProbe probe = (Frame.PathProbe) out.frames().getFirst().frame();
        for (RecordingOutbox.SentFrame sent : out.frames().subList(1, out.frames().size())) {
            Frame.PathProbe fresh = (Frame.PathProbe) sent.frame();
            assertThat(!areNewFlowsAnswered || routerLoad.answered(now + USUAL_NANOS, fresh.token())).isTrue();
        }
        if (answeredAfterNanos >= 0) {
            assertThat(routerLoad.answered(now + answeredAfterNanos, probe.token())).isTrue();
            assertThat(routerLoad.answered(now + answeredAfterNanos, probe.token())).as("once").isFalse();
        }
        now += RouterLoadMonitor.PACE_NANOS;
    }

    private final class Sockets implements LocalSockets {
        @Override
        public void open(int number) {
            open.add(number);
        }

        @Override
        public void open(int number, int port) {
            throw new AssertionError("no port is agreed");
        }

        @Override
        public void openNat(int number, InetSocketAddress towards, int routers) {
            throw new AssertionError("no port is agreed");
        }

        @Override
        public void close(int number) {
            assertThat(open.remove(number)).isTrue();
        }
    }

    @Test
    void newFlowsThatDoNotPassAreTroubleThoughKnownOnesDo() {
        probe(USUAL_NANOS);
        areNewFlowsAnswered = false;
        int probes = 0;
        for (; routerLoad.overloadReason() == null && probes < 100; probes++) {
            probe(USUAL_NANOS);
        }

        assertThat(probes * RouterLoadMonitor.PACE_NANOS).isLessThan(4_000 * MILLIS);
        assertThat(routerLoad.overloadReason()).contains("3 new flows to 198.51.100.9:51821 got no answer");
        routerLoad.end();
        assertThat(open).isEmpty();
    }

    @Test
    void usualAnswersAreNoTrouble() {
        for (int i = 0; i < 100; i++) {
            probe(i % 10 == 0 ? -1 : USUAL_NANOS * 2);
            assertThat(routerLoad.overloadReason()).isNull();
        }
    }

    @Test
    void someLostInARowAreTrouble() {
        probe(USUAL_NANOS);
        for (int i = 0; i < RouterLoadMonitor.BAD_IN_A_ROW; i++) {
            assertThat(routerLoad.overloadReason()).isNull();
            probe(-1);
        }
        now += 1_000 * MILLIS;
        routerLoad.tick(now, true, random, out);

        assertThat(routerLoad.overloadReason()).contains("3 probes to 198.51.100.9:51821 were lost");
    }

    @Test
    void answersThatTakeSeveralTimesAsLongAreTrouble() {
        probe(USUAL_NANOS);
        for (int i = 0; i < RouterLoadMonitor.BAD_IN_A_ROW; i++) {
            assertThat(routerLoad.overloadReason()).isNull();
            probe(5 * USUAL_NANOS);
        }

        assertThat(routerLoad.overloadReason()).contains("usual 30.0 ms");
    }

    @Test
    void aStallOfThisHostIsNoTrouble() {
        for (int i = 0; i < 20; i++) {
            out.clear();
            routerLoad.tick(now, true, random, out);
            long dueNanos = now + Search.TICK_NANOS;
            now += 2_000 * MILLIS;
            routerLoad.discountStall(dueNanos, now);
            var sent = out.frames().stream().map(one -> (Frame.PathProbe) one.frame()).toList();

            sent.forEach(probe -> assertThat(routerLoad.answered(now, probe.token())).isTrue());
            assertThat(routerLoad.overloadReason()).isNull();
        }
    }

    @Test
    void aBusyHostStillNoticesLostProbes() {
        for (int tick = 0; tick < 20 && routerLoad.overloadReason() == null; tick++) {
            routerLoad.tick(now, true, random, out);
            long dueNanos = now + Search.TICK_NANOS;
            now += 300 * MILLIS;
            routerLoad.discountStall(dueNanos, now - MILLIS);
            routerLoad.discountStall(dueNanos, now);
        }

        assertThat(routerLoad.overloadReason()).contains("were lost");
    }

    @Test
    void answersToOthersSayNothing() {
        assertThat(routerLoad.answered(now, 77)).isFalse();
    }
}
