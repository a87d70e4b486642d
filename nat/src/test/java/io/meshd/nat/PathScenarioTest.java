package io.meshd.nat;

import static io.meshd.nat.TwoNodes.MILLIS;
import static io.meshd.nat.TwoNodes.MINUTES;
import static io.meshd.nat.TwoNodes.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.nat.TwoNodes.Link;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.PathClass;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests two nodes on links that fail, recover, lose packets and change addresses. */
final class PathScenarioTest {
    private static final long PACKET_EVERY_NANOS = 10 * MILLIS;

    private static void bothPump(TwoNodes nodes) {
        nodes.a.pump(PACKET_EVERY_NANOS);
        nodes.b.pump(PACKET_EVERY_NANOS);
    }

    /** Creates a session over this link. Both nodes then send all the time. */
    private static void talkOver(TwoNodes nodes, Link link) {
        nodes.establish(link);
        bothPump(nodes);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20, 60, 150})
    @Tag("long")
    void leavesCutPathWithinOneSecondAndReturnsWithinTen(int delayMillis) {
        for (int seed = 0; seed < 10; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link straight = nodes.straightLink(delayMillis * MILLIS);
            Link relay = nodes.relayLink(1, delayMillis * MILLIS * 3 / 2);
            talkOver(nodes, straight);
            nodes.run(20 * SECONDS + seed * 37L * MILLIS);
            assertThat(nodes.a.chosen()).isEqualTo(straight.atB);

            straight.cut(true);
            long cutNanos = nodes.now();
            nodes.run(20 * SECONDS);
            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(relay.atB);
            assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(relay.atA);
            assertThat(nodes.a.movesAtNanos.getLast() - cutNanos).as(nodes.a.story()).isLessThan(SECONDS);
            assertThat(nodes.b.longestGapNanos(cutNanos, nodes.now())).as(nodes.a.story()).isLessThan(SECONDS);

            straight.cut(false);
            nodes.run(10 * SECONDS);
            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(straight.atB);
            assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(straight.atA);
            assertThat(nodes.a.moves).hasSize(3);
        }
    }

    /** As when a cable is unplugged: the paths of both address families fail together. */
    @ParameterizedTest
    @ValueSource(ints = {1, 20, 60})
    void pingGoesOnByRelayWhenAllStraightPathsFailAtOnce(int delayMillis) {
        long worst = 0;
        for (int seed = 0; seed < 10; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link first = nodes.straightLink(delayMillis * MILLIS);
            Link second = nodes.directLink("2001:db8::1", "2001:db8::2", delayMillis * MILLIS);
            nodes.relayLink(1, delayMillis * MILLIS * 3 / 2);
            nodes.establish(first);
            nodes.b.answers = true;
            nodes.a.pump(100 * MILLIS);
            nodes.run(10 * SECONDS + seed * 37L * MILLIS);

            first.cut(true);
            second.cut(true);
            long cutNanos = nodes.now();
            nodes.run(5 * SECONDS);
            worst = Math.max(worst, nodes.a.longestGapNanos(cutNanos, nodes.now()));
        }
        assertThat(worst).isLessThan((500 + 3L * delayMillis) * MILLIS);
    }

    @Test
    void leavesPathThatIsCutInOneDirectionOnly() {
        for (int seed = 0; seed < 10; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link straight = nodes.straightLink(15 * MILLIS);
            Link relay = nodes.relayLink(1, 25 * MILLIS);
            talkOver(nodes, straight);
            nodes.run(10 * SECONDS + seed * 41L * MILLIS);

            straight.isCutToB = true;
            long cutNanos = nodes.now();
            nodes.run(10 * SECONDS);
            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(relay.atB);
            assertThat(nodes.b.longestGapNanos(cutNanos, nodes.now())).as(nodes.a.story() + nodes.b.story())
                    .isLessThan(1200 * MILLIS);
        }
    }

    /** As after a change of the peer's address, when its router still translates the old flow in one direction. */
    @Test
    void noticesThatOnlyThePeersPacketsArriveOnTheOnlyPath() {
        for (int seed = 0; seed < 10; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link straight = nodes.straightLink(15 * MILLIS);
            talkOver(nodes, straight);
            nodes.run(10 * SECONDS + seed * 41L * MILLIS);
            assertThat(nodes.a.paths().isCutOff()).isFalse();

            straight.isCutToB = true;
            nodes.run(10 * SECONDS);
            assertThat(nodes.a.paths().isCutOff()).as(nodes.a.story()).isTrue();

            straight.isCutToB = false;
            nodes.run(10 * SECONDS);
            assertThat(nodes.a.paths().isCutOff()).as(nodes.a.story()).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("long")
    void leavesLossyStraightPathForCleanRelayAndReturnsWhenClean(boolean isLossyBothWays) {
        // Loss in one direction shows in half as many probes.
        SuccessRate inTime = new SuccessRate(isLossyBothWays ? 99 : 95);
        for (long seed : TestSeeds.of(24).toArray()) {
            TwoNodes nodes = new TwoNodes(new SplittableRandom(seed));
            Link straight = nodes.straightLink(10 * MILLIS);
            Link relay = nodes.relayLink(1, 20 * MILLIS);
            talkOver(nodes, straight);
            nodes.run(30 * SECONDS);
            assertThat(nodes.a.moves).hasSize(1);

            straight.lossToB = 0.2;
            straight.lossToA = isLossyBothWays ? 0.2 : 0;
            nodes.run(10 * SECONDS);
            inTime.add(seed, relay.atB.equals(nodes.a.chosen()), "not by relay after 10 s");
            nodes.run(20 * SECONDS);
            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(relay.atB);

            straight.lose(0);
            nodes.run(130 * SECONDS);
            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(straight.atB);
            assertThat(nodes.a.moves.size()).as(nodes.a.story()).isLessThanOrEqualTo(5);
        }
        inTime.require();
    }

    @Test
    @Tag("slow")
    void keepsStraightPathWithOrdinaryLoss() {
        TwoNodes nodes = new TwoNodes(3);
        Link straight = nodes.straightLink(10 * MILLIS);
        Link relay = nodes.relayLink(1, 20 * MILLIS);
        straight.lose(0.005);
        relay.lose(0.005);
        talkOver(nodes, straight);
        nodes.run(30 * MINUTES);
        // By chance, four of 26 probes can be lost. That is a reason for one short change to the relay.
        assertThat(List.of(nodes.a.moves, nodes.b.moves)).allMatch(moves -> moves.size() <= 3);
        SuccessRate.assertMostly(99, () -> {
            assertThat(nodes.a.moves).as(nodes.a.story()).hasSize(1);
            assertThat(nodes.b.moves).as(nodes.b.story()).hasSize(1);
        });
    }

    @Test
    @Tag("long")
    void staysStraightWhenTheLastMileLosesOnBothPaths() {
        int moves = 0;
        for (int seed = 0; seed < 5; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link straight = nodes.straightLink(10 * MILLIS);
            Link relay = nodes.relayLink(1, 20 * MILLIS);
            talkOver(nodes, straight);
            nodes.run(10 * SECONDS);
            straight.lose(0.2);
            relay.lose(0.2);
            nodes.run(10 * MINUTES);
            moves += nodes.a.moves.size() - 1;
        }
        assertThat(moves).as("in 50 minutes").isLessThanOrEqualTo(20);
    }

    @Test
    void makesNoChangeAndHardlyAnyPacketInAnIdleHour() {
        TwoNodes nodes = new TwoNodes(5);
        Link straight = nodes.straightLink(20 * MILLIS);
        nodes.directLink("2001:db8::1", "2001:db8::2", 22 * MILLIS);
        nodes.relayLink(1, 40 * MILLIS);
        for (int unreachable = 1; unreachable <= 6; unreachable++) {
            nodes.directLink("10.0.0." + unreachable, "10.0.1." + unreachable, MILLIS).cut(true);
        }
        nodes.establish(straight);
        nodes.run(20 * MINUTES);
        int movesBefore = nodes.a.moves.size() + nodes.b.moves.size();
        int framesBefore = nodes.a.framesSent + nodes.b.framesSent;
        nodes.run(60 * MINUTES);
        int frames = nodes.a.framesSent + nodes.b.framesSent - framesBefore;
        assertThat(nodes.a.moves.size() + nodes.b.moves.size()).isEqualTo(movesBefore);
        assertThat(frames).as("in 60 minutes").isBetween(60, 300);
    }

    @Test
    void idleRelayedPairStaysWithinTheSameBudget() {
        TwoNodes nodes = new TwoNodes(6);
        Link relay = nodes.relayLink(1, 40 * MILLIS);
        for (int unreachable = 1; unreachable <= 8; unreachable++) {
            nodes.directLink("10.0.0." + unreachable, "10.0.1." + unreachable, MILLIS).cut(true);
        }
        nodes.establish(relay);
        nodes.run(60 * MINUTES);
        int framesBefore = nodes.a.framesSent + nodes.b.framesSent;
        nodes.run(60 * MINUTES);
        int frames = nodes.a.framesSent + nodes.b.framesSent - framesBefore;
        assertThat(frames).as("in 60 minutes").isBetween(60, 300);
    }

    @Test
    @Tag("long")
    void doesNotFlapBetweenEqualPathsWithJitter() {
        for (int seed = 0; seed < 3; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link first = nodes.straightLink(20 * MILLIS);
            Link second = nodes.directLink("2001:db8::1", "2001:db8::2", 20 * MILLIS);
            first.jitterNanos = 10 * MILLIS;
            second.jitterNanos = 10 * MILLIS;
            talkOver(nodes, first);
            nodes.run(MINUTES);
            int movesBefore = nodes.a.moves.size() + nodes.b.moves.size();
            assertThat(movesBefore).as(nodes.a.story() + nodes.b.story()).isLessThanOrEqualTo(6);
            nodes.run(15 * MINUTES);
            assertThat(nodes.a.moves.size() + nodes.b.moves.size()).as(nodes.a.story() + nodes.b.story())
                    .isEqualTo(movesBefore);
            assertThat(first.atB.equals(nodes.a.chosen())).as("both use the same path")
                    .isEqualTo(first.atA.equals(nodes.b.chosen()));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {30, 100, 250})
    void doesNotFlapBetweenPathsThatShareAQueue(int queueMillis) {
        TwoNodes nodes = new TwoNodes(queueMillis);
        Link first = nodes.straightLink(10 * MILLIS);
        nodes.directLink("2001:db8::1", "2001:db8::2", 10 * MILLIS);
        talkOver(nodes, first);
        nodes.run(30 * SECONDS);
        int movesBefore = nodes.a.moves.size() + nodes.b.moves.size();

        runWithQueues(nodes, queueMillis, 1_000);

        // By chance, the queue delays several probes of one path and none of the other. Both sides then move once.
        int moves = nodes.a.moves.size() + nodes.b.moves.size() - movesBefore;
        assertThat(moves).as(nodes.a.story() + nodes.b.story()).isLessThanOrEqualTo(4);
        SuccessRate.assertMostly(95, () -> assertThat(moves).as(nodes.a.story() + nodes.b.story()).isZero());
    }

    @Test
    void findsAFasterPathBehindASharedQueue() {
        TwoNodes nodes = new TwoNodes(65);
        talkOver(nodes, nodes.straightLink(40 * MILLIS));
        runWithQueues(nodes, 100, 100);
        Link fast = nodes.directLink("10.0.0.1", "10.0.0.2", MILLIS);

        runWithQueues(nodes, 100, 100);
        Endpoint soon = nodes.a.chosen();
        runWithQueues(nodes, 100, 400);

        assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(fast.atB);
        // Queues can spoil several comparisons in a row.
        SuccessRate.assertMostly(99, () -> assertThat(soon).isEqualTo(fast.atB));
    }

    /** Each step lasts 0.3 s on average, and changes the queue of one node. */
    private static void runWithQueues(TwoNodes nodes, int queueMillis, int steps) {
        for (int step = 0; step < steps; step++) {
            TwoNodes.Node busy = nodes.random.nextBoolean() ? nodes.a : nodes.b;
            busy.sharedDelayNanos = nodes.random.nextInt(4) == 0 ? nodes.random.nextLong(queueMillis * MILLIS) : 0;
            nodes.run(nodes.random.nextLong(600 * MILLIS));
        }
    }

    @Test
    void movesToClearlyFasterPathAndStays() {
        TwoNodes nodes = new TwoNodes(8);
        Link slow = nodes.straightLink(60 * MILLIS);
        Link fast = nodes.directLink("10.0.0.1", "10.0.0.2", MILLIS);
        nodes.establish(slow);
        nodes.run(5 * SECONDS);
        assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(fast.atB);
        nodes.run(60 * MINUTES);
        assertThat(nodes.a.moves).hasSize(2);
    }

    @Test
    void movesFromSessionRelayToStraightPathWithinTwoRoundTrips() {
        TwoNodes nodes = new TwoNodes(9);
        Link straight = nodes.straightLink(25 * MILLIS);
        Link relay = nodes.relayLink(1, 30 * MILLIS);
        long startNanos = nodes.now();
        nodes.establish(relay);
        nodes.run(SECONDS);
        assertThat(nodes.a.chosen()).isEqualTo(straight.atB);
        assertThat(nodes.a.movesAtNanos.getLast() - startNanos).isLessThanOrEqualTo(150 * MILLIS);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 20, 80})
    void followsPeerThatMovesToAnAddressNobodyKnew(int delayMillis) {
        for (int seed = 0; seed < 10; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link straight = nodes.straightLink(delayMillis * MILLIS);
            talkOver(nodes, straight);
            nodes.run(10 * SECONDS + seed * 13L * MILLIS);
            straight.atA = TwoNodes.direct("198.51.100.7");
            long movedNanos = nodes.now();
            nodes.run(5 * SECONDS);
            assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(straight.atA);
            assertThat(nodes.a.longestGapNanos(movedNanos, nodes.now())).as(nodes.b.story())
                    .isLessThan(2L * delayMillis * MILLIS * 2 + 120 * MILLIS);
        }
    }

    @Test
    void followsPeerAtOnceWhenItMovesWhileIdle() {
        TwoNodes nodes = new TwoNodes(11);
        Link straight = nodes.straightLink(20 * MILLIS);
        nodes.establish(straight);
        nodes.run(10 * SECONDS);
        straight.atA = TwoNodes.direct("198.51.100.7");
        nodes.a.sendData();
        nodes.run(21 * MILLIS);
        assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(straight.atA);
        nodes.run(60 * MINUTES);
        assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(straight.atA);
        assertThat(nodes.b.moves).hasSize(2);
    }

    @Test
    void findsThePeerAgainAfterItsOwnNetworkChanged() {
        for (int seed = 0; seed < 10; seed++) {
            TwoNodes nodes = new TwoNodes(seed);
            Link home = nodes.directLink("192.168.1.5", "192.168.1.6", MILLIS);
            Link wide = nodes.straightLink(20 * MILLIS);
            talkOver(nodes, home);
            nodes.run(10 * SECONDS);
            assertThat(nodes.a.chosen()).isEqualTo(home.atB);
            home.cut(true);
            wide.atA = TwoNodes.direct("198.51.100.7");
            long movedNanos = nodes.now();
            nodes.a.all.networkChanged(movedNanos, nodes.a);
            nodes.run(5 * SECONDS);
            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(wide.atB);
            assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(wide.atA);
            long gap = Math.max(nodes.a.longestGapNanos(movedNanos, nodes.now()),
                    nodes.b.longestGapNanos(movedNanos, nodes.now()));
            assertThat(gap).as(nodes.a.story() + nodes.b.story()).isLessThan(240 * MILLIS);
        }
    }

    @Test
    void interruptionWhileTheNetworkChangesDoesNotMakeThePathSmaller() {
        for (int interruptedMillis = 20; interruptedMillis <= 1_000; interruptedMillis += 20) {
            TwoNodes nodes = new TwoNodes(interruptedMillis);
            Link straight = nodes.straightLink(20 * MILLIS);
            talkOver(nodes, straight);
            nodes.run(10 * SECONDS);
            straight.cut(true);
            nodes.a.all.networkChanged(nodes.now(), nodes.a);
            nodes.run(interruptedMillis * MILLIS);
            straight.cut(false);
            nodes.run(5 * SECONDS);
            assertThat(nodes.a.paths().mtuBytes()).as("after %d ms", interruptedMillis)
                    .isEqualTo(Paths.MTU_BYTES_DEFAULT);
        }
    }

    @Test
    void oneWayFlowKeepsItsPathWithFewProbes() {
        TwoNodes nodes = new TwoNodes(13);
        Link straight = nodes.straightLink(20 * MILLIS);
        nodes.relayLink(1, 30 * MILLIS);
        nodes.establish(straight);
        nodes.a.pump(PACKET_EVERY_NANOS);
        nodes.run(10 * SECONDS);
        int probesBefore = nodes.a.probesSent;
        nodes.run(10 * MINUTES);
        assertThat(nodes.a.moves).as(nodes.a.story()).hasSize(1);
        assertThat(nodes.a.probesSent - probesBefore).isLessThan(600 * 4);

        straight.cut(true);
        long cutNanos = nodes.now();
        nodes.run(5 * SECONDS);
        assertThat(nodes.b.longestGapNanos(cutNanos, nodes.now())).as(nodes.a.story()).isLessThan(SECONDS);
    }

    @Test
    void keepsTheOnlyPathWhileItIsCutAndUsesItAgainAtOnce() {
        TwoNodes nodes = new TwoNodes(14);
        Link straight = nodes.straightLink(20 * MILLIS);
        talkOver(nodes, straight);
        nodes.run(5 * SECONDS);
        straight.cut(true);
        nodes.run(2 * SECONDS);
        assertThat(nodes.a.chosen()).isEqualTo(straight.atB);
        assertThat(nodes.a.paths().pathClass()).isEqualTo(PathClass.NONE);
        assertThat(nodes.a.paths().candidates(nodes.now())).extracting(PathView::hasJustFailed).containsExactly(true);
        nodes.run(SECONDS);
        assertThat(nodes.a.paths().candidates(nodes.now())).extracting(PathView::hasJustFailed).containsExactly(false);
        nodes.run(MINUTES);
        straight.cut(false);
        nodes.run(5 * SECONDS);
        assertThat(nodes.a.paths().pathClass()).isEqualTo(PathClass.DIRECT);
        assertThat(nodes.a.moves).hasSize(1);
    }

    @Test
    void pathThatFailsAgainAndAgainReturnsEverMoreRarely() {
        TwoNodes nodes = new TwoNodes(15);
        Link straight = nodes.straightLink(20 * MILLIS);
        nodes.relayLink(1, 30 * MILLIS);
        talkOver(nodes, straight);
        for (int failure = 0; failure < 60; failure++) {
            nodes.run(12 * SECONDS);
            straight.cut(true);
            nodes.run(3 * SECONDS);
            straight.cut(false);
        }
        assertThat(nodes.a.moves.size()).as(nodes.a.story()).isLessThan(40);
        nodes.run(5 * MINUTES);
        assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(straight.atB);
    }

    @Test
    void copiesGoToTheRelayWhileTheStraightPathIsInDoubt() {
        TwoNodes nodes = new TwoNodes(16);
        Link straight = nodes.straightLink(20 * MILLIS);
        Link relay = nodes.relayLink(1, 30 * MILLIS);
        talkOver(nodes, straight);
        nodes.run(10 * SECONDS);
        assertThat(nodes.a.paths().standby()).isNull();
        straight.cut(true);
        long cutNanos = nodes.now();
        Endpoint copied = null;
        while (copied == null && nodes.now() - cutNanos < SECONDS) {
            nodes.run(10 * MILLIS);
            copied = nodes.a.paths().standby();
        }
        assertThat(copied).isEqualTo(relay.atB);
        assertThat(nodes.a.chosen()).isEqualTo(straight.atB);
        assertThat(nodes.now() - cutNanos).isLessThan(500 * MILLIS);
    }

    @Test
    void returnsToTheOldPathWhenTheNewAddressDoesNotAnswer() {
        TwoNodes nodes = new TwoNodes(17);
        Link straight = nodes.straightLink(20 * MILLIS);
        nodes.establish(straight);
        nodes.run(10 * SECONDS);
        // One packet from a arrives from another address, to which nothing can be sent.
        Endpoint elsewhere = TwoNodes.direct("203.0.113.9");
        nodes.b.paths().heardFrom(nodes.now(), elsewhere, 64, nodes.b);
        assertThat(nodes.b.chosen()).isEqualTo(elsewhere);
        nodes.run(3 * SECONDS);
        assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(straight.atA);
        nodes.run(60 * MINUTES);
        assertThat(nodes.b.moves).as(nodes.b.story()).hasSize(3);
    }

    @Test
    void doesNotFollowPacketsFromElsewhereWhileThePathInUseIsHeard() {
        TwoNodes nodes = new TwoNodes(18);
        Link straight = nodes.straightLink(20 * MILLIS);
        talkOver(nodes, straight);
        nodes.run(10 * SECONDS);
        for (int packet = 0; packet < 200; packet++) {
            nodes.b.paths().heardFrom(nodes.now(), TwoNodes.direct("203.0.113." + packet), 64, nodes.b);
            nodes.run(50 * MILLIS);
        }
        assertThat(nodes.b.moves).as(nodes.b.story()).hasSize(1);
        assertThat(nodes.b.probesWasted).isLessThanOrEqualTo(PathTimings.UNPROVEN_BURST
                + 10 * PathTimings.UNPROVEN_RATE);
    }

    @Test
    void joinsThePathThatTheOtherSideUsesWhenItIsAsGood() {
        TwoNodes nodes = new TwoNodes(19);
        Link first = nodes.straightLink(20 * MILLIS);
        Link second = nodes.directLink("2001:db8::1", "2001:db8::2", 21 * MILLIS);
        nodes.a.paths().sessionEstablished(nodes.now(), first.atB, true, true, nodes.a);
        nodes.b.paths().sessionEstablished(nodes.now(), second.atA, false, true, nodes.b);
        bothPump(nodes);
        nodes.run(30 * SECONDS);
        assertThat(nodes.a.chosen()).isEqualTo(first.atB);
        assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(first.atA);
        int probesBefore = nodes.a.probesSent + nodes.b.probesSent;
        nodes.run(MINUTES);
        assertThat(nodes.a.probesSent + nodes.b.probesSent - probesBefore).isLessThan(2 * 60 * 4);
    }

    @Test
    void hardlyProbesBusyPathWhenThereIsNoOther() {
        TwoNodes nodes = new TwoNodes(20);
        Link only = nodes.straightLink(20 * MILLIS);
        talkOver(nodes, only);
        nodes.run(10 * SECONDS);
        int probesBefore = nodes.a.probesSent + nodes.b.probesSent;
        nodes.run(10 * MINUTES);
        assertThat(nodes.a.probesSent + nodes.b.probesSent - probesBefore)
                .as("measured ever more rarely").isLessThanOrEqualTo(2 * 6);
    }

    /** The first measurement may be too high, because programs answer late while they start. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void bothSidesSoonMeasureAgain(boolean isBusy) {
        TwoNodes nodes = new TwoNodes(21);
        Link link = nodes.directLink("10.0.0.1", "10.0.0.2", 150 * MILLIS);
        nodes.establish(link);
        if (isBusy) {
            bothPump(nodes);
        }
        nodes.run(3 * SECONDS);
        assertThat(nodes.a.paths().rttNanos()).isEqualTo(300 * MILLIS);
        link.delayNanos = 50 * MILLIS;
        nodes.run(3 * SECONDS);
        assertThat(nodes.a.paths().rttNanos()).as("after some seconds").isEqualTo(100 * MILLIS);
        assertThat(nodes.b.paths().rttNanos()).isEqualTo(100 * MILLIS);

        link.delayNanos = 2 * MILLIS;
        nodes.run(2 * MINUTES);
        nodes.establish(link);
        nodes.run(SECONDS);
        assertThat(nodes.a.paths().rttNanos()).as("with the next key").isEqualTo(4 * MILLIS);
        assertThat(nodes.b.paths().rttNanos()).isEqualTo(4 * MILLIS);
    }

    @Test
    void measuresAgainWhilePacketsFlow() {
        TwoNodes nodes = new TwoNodes(23);
        Link link = nodes.directLink("10.0.0.1", "10.0.0.2", 1_500 * MILLIS);
        talkOver(nodes, link);
        nodes.run(12 * SECONDS);
        assertThat(nodes.a.paths().rttNanos()).isEqualTo(3 * SECONDS);

        link.delayNanos = 2 * MILLIS;
        nodes.run(20 * SECONDS);

        assertThat(nodes.a.paths().rttNanos()).isEqualTo(4 * MILLIS);
        assertThat(nodes.b.paths().rttNanos()).isEqualTo(4 * MILLIS);
    }

    @Test
    void findsTheFasterPathThoughItSeemedSlowAtFirst() {
        TwoNodes nodes = new TwoNodes(22);
        Link near = nodes.directLink("10.0.0.1", "10.0.0.2", 150 * MILLIS);
        Link far = nodes.straightLink(30 * MILLIS);
        nodes.establish(near);
        nodes.run(3 * SECONDS);
        assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(far.atB);
        near.delayNanos = 2 * MILLIS;
        nodes.run(30 * SECONDS);
        assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(near.atB);
        assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(near.atA);
    }

    /** As when a host is short of processor time: all packets arrive, but many after their timeouts. */
    @ParameterizedTest
    @ValueSource(ints = {150, 300, 1000})
    @Tag("long")
    void isSoonDirectAgainAfterAnswersWereOnlyLate(int lateMillis) {
        // In the later ranges, a train began on the path before its late answers came, or restarted its count.
        for (long seed : LongStream.of(0, 795_891_261_000_000L, 1_000_000)
                .flatMap(first -> LongStream.range(first, first + 100)).toArray()) {
            TwoNodes nodes = new TwoNodes(seed);
            Link straight = nodes.straightLink(MILLIS);
            nodes.relayLink(1, 2 * MILLIS);
            talkOver(nodes, straight);
            nodes.run(3 * SECONDS);

            for (int burst = 0; burst < 4; burst++) {
                nodes.links.forEach(link -> link.jitterNanos = lateMillis * MILLIS);
                nodes.run(nodes.random.nextLong(SECONDS));
                nodes.links.forEach(link -> link.jitterNanos = 0);
                nodes.run(nodes.random.nextLong(2 * SECONDS));
            }
            nodes.run(8 * SECONDS);

            assertThat(nodes.a.chosen()).as(nodes.a.story()).isEqualTo(straight.atB);
            assertThat(nodes.b.chosen()).as(nodes.b.story()).isEqualTo(straight.atA);
        }
    }
}
