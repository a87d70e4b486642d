package io.meshd.nat.lan;

import static io.meshd.nat.lan.SimulatedLan.MILLI;
import static io.meshd.nat.lan.SimulatedLan.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.testing.Property;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests that hosts in one network find the peers that they trust, and that nobody else learns anything. */
class LanDiscoveryTest {
    private final SimulatedLan world = new SimulatedLan(1);
    private final SimulatedLan.Node alpha = world.node();
    private final SimulatedLan.Node beta = world.node();

    private static boolean haveMet(SimulatedLan.Node one, SimulatedLan.Node other) {
        return one.sessions.contains(other.key) && other.sessions.contains(one.key);
    }

    @Test
    void twoHostsFindEachOtherAsSoonAsTheSecondIsThere() {
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha);
        world.run(47 * SECOND);
        assertThat(alpha.sessions).isEmpty();

        beta.plugIn();
        world.run(100 * MILLI);

        assertThat(haveMet(alpha, beta)).isTrue();
        assertThat(beta.found).containsExactly(new InetSocketAddress(alpha.link.local(), 51_821));
    }

    @Test
    void lostBeaconsCostLittleTime() {
        TestSeeds.of(100).forEach(seed -> {
            SimulatedLan lossy = new SimulatedLan(seed);
            lossy.loss(0.3);
            SimulatedLan.Node one = lossy.node();
            SimulatedLan.Node other = lossy.node();
            one.trusts(other).plugIn();
            other.trusts(one).plugIn();
            lossy.run(60 * SECOND);
            SuccessRate.assertMostly(99, () -> assertThat(haveMet(one, other)).as("seed %d", seed).isTrue());
        });
    }

    @Test
    void networkThatIsJoinedWithoutAWordIsFoundWithinHalfAMinute() {
        world.loss(1);
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha).plugIn();
        world.run(600 * SECOND);
        world.loss(0);

        world.run(37 * SECOND);

        assertThat(haveMet(alpha, beta)).isTrue();
    }

    @Test
    void newTrustIsReasonEnoughToCall() {
        alpha.plugIn();
        beta.trusts(alpha).plugIn();
        world.run(600 * SECOND);

        alpha.trusts(beta);
        world.run(100 * MILLI);

        assertThat(haveMet(alpha, beta)).isTrue();
    }

    @Test
    void nobodyCallsWhileNobodyIsMissing() {
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha).plugIn();
        world.run(SECOND);
        world.sent.clear();

        world.run(3_600 * SECOND);

        assertThat(world.sent).isEmpty();
    }

    @Test
    void callsForWhoIsAwayAreRare() {
        SimulatedLan.Node away = new SimulatedLan(2).node();
        alpha.trusts(beta, away).plugIn();
        beta.trusts(alpha, away).plugIn();
        world.run(1_200 * SECOND);
        world.sent.clear();

        world.run(3_600 * SECOND);

        // Each host calls about every 300 s, and each call is answered once.
        assertThat(world.sent).hasSizeBetween(30, 60);
        assertThat(world.callsBy(alpha)).isBetween(9L, 16L);
    }

    @Test
    void lonelyHostCallsOnceInHalfAMinute() {
        alpha.trusts(new SimulatedLan(2).node()).plugIn();
        world.run(SECOND * 600);
        world.sent.clear();

        world.run(600 * SECOND);

        assertThat(world.sentBy(alpha)).isBetween(16L, 26L);
    }

    @Test
    void hostThatHearsNoBeaconsKeepsNoOldCalls() {
        world.loss(1);
        alpha.trusts(beta).plugIn();

        world.run(3_600 * SECOND);

        assertThat(alpha.discovery.counters().callsSent()).isGreaterThan(100);
        assertThat(alpha.discovery.callsKept()).isEqualTo(1);
    }

    @Test
    void trustOfOneSideAloneFindsNobody() {
        SimulatedLan.Node stranger = world.node();
        alpha.trusts(beta).plugIn();
        stranger.trusts(alpha, beta).plugIn();

        world.run(600 * SECOND);

        assertThat(alpha.found).isEmpty();
        assertThat(stranger.found).isEmpty();
        assertThat(stranger.discovery.counters().answersHeard()).as("noise").isPositive();
    }

    @Test
    void hostThatTrustsNobodySaysNothing() {
        alpha.plugIn();
        beta.trusts(alpha).plugIn();

        world.run(600 * SECOND);

        assertThat(world.sentBy(alpha)).isZero();
    }

    @Test
    void unpluggedHostIsSilentAndComesBack() {
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha);
        world.run(SECOND);
        alpha.unplug();
        world.sent.clear();
        world.run(600 * SECOND);
        assertThat(world.sent).isEmpty();

        beta.plugIn();
        world.run(60 * SECOND);
        alpha.plugIn();
        world.run(100 * MILLI);

        assertThat(haveMet(alpha, beta)).isTrue();
    }

    @Test
    void thousandPeersTakeTurns() {
        SplittableRandom random = TestSeeds.random(5);
        for (int i = 0; i < 300; i++) {
            alpha.trusted.add(Identity.generate(random).publicKey());
            beta.trusted.add(Identity.generate(random).publicKey());
        }
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha).plugIn();

        world.run(600 * SECOND);

        assertThat(haveMet(alpha, beta)).isTrue();
    }

    @Test
    void manyHostsThatAllMissOneDoNotFillTheAir() {
        SimulatedLan crowd = new SimulatedLan(1);
        PublicKey away = Identity.generate(new SplittableRandom(5)).publicKey();
        for (int i = 0; i < 40; i++) {
            SimulatedLan.Node node = crowd.node();
            node.isConnecting = false;
            node.sessions.add(node.key);
            node.trusted.add(away);
        }
        crowd.nodes.forEach(SimulatedLan.Node::plugIn);
        crowd.run(1_200 * SECOND);
        crowd.sent.clear();

        crowd.run(600 * SECOND);

        assertThat(crowd.sent.size() / 600.0).as("beacons a second of 40 hosts").isLessThan(8);
    }

    // Attacks.

    @Test
    void recordedBeaconsAreOfNoUse() {
        alpha.isConnecting = false;
        beta.isConnecting = false;
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha).plugIn();
        world.run(2 * SECOND);
        assertThat(alpha.found.size() + beta.found.size()).isPositive();
        List<SimulatedLan.Sent> recorded = List.copyOf(world.sent);
        world.run(4 * SECOND);
        alpha.found.clear();
        beta.found.clear();

        for (SimulatedLan.Sent one : recorded) {
            alpha.hears(one.source(), one.beacon().toArray());
            beta.hears(one.source(), one.beacon().toArray());
        }

        assertThat(alpha.found).isEmpty();
        assertThat(beta.found).isEmpty();
    }

    @Test
    void answerCountsOnceFromItsSenderAndByItsLink() {
        beta.isConnecting = false;
        alpha.isConnecting = false;
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha);
        world.run(10 * SECOND);
        world.sent.clear();
        beta.plugIn();
        world.run(60 * MILLI);
        SimulatedLan.Sent answer = world.sent.stream().filter(one -> one.from() == alpha && !one.isCall()).findFirst()
                .orElseThrow();
        assertThat(beta.found).hasSize(1);

        beta.hears(answer.source(), answer.beacon().toArray());
        assertThat(beta.found).as("a copy").hasSize(1);

        LanBeacon.Answer content = (LanBeacon.Answer) answer.decoded();
        byte[] forged = LanCodec.encode(
                new LanBeacon.Answer(content.call(), new LanNonce(1, 2), content.slots()));
        beta.hears(answer.source(), forged);
        beta.hears(SimulatedLan.address("192.168.1.99"), answer.beacon().toArray());
        assertThat(beta.found).as("another beacon, another source").hasSize(1);

        alpha.hears(beta.link.local(), answer.beacon().toArray());
        assertThat(alpha.found).as("the own slots sent back").isEmpty();
    }

    private static PairSecret secret(SimulatedLan.Node of, SimulatedLan.Node with) {
        return Objects.requireNonNull(PairSecret.agree(of.identity.tunnelPrivateKey(), with.key.tunnelKey()));
    }

    @Test
    void portOfAnAnswerCannotBeChanged() {
        LanNonce call = new LanNonce(1, 2);
        LanNonce nonce = new LanNonce(3, 4);
        PairSecret ofAlpha = secret(alpha, beta);
        PairSecret ofBeta = secret(beta, alpha);
        InetAddress at = alpha.link.local();
        AnswerSlot slot = ofAlpha.slot(call, nonce, at, 51_821);

        assertThat(ofBeta.port(new LanBeacon.Answer(call, nonce, List.of(slot)), at)).isEqualTo(51_821);
        for (int bit = 0; bit < 16; bit++) {
            AnswerSlot changed = new AnswerSlot(slot.locator(), slot.maskedPort() ^ 1 << bit, slot.check());
            assertThat(ofBeta.port(new LanBeacon.Answer(call, nonce, List.of(changed)), at)).isZero();
        }
        assertThat(ofAlpha.port(new LanBeacon.Answer(call, nonce, List.of(slot)), at)).as("sent back").isZero();
    }

    @Test
    void floodOfCallsGetsFewAnswersAndNoWork() {
        alpha.trusts(new SimulatedLan(2).node()).plugIn();
        world.run(120 * SECOND);
        world.sent.clear();

        for (int i = 0; i < 60_000; i++) {
            world.now += MILLI;
            InetAddress source = SimulatedLan.address("192.168." + i % 64 + "." + (1 + i % 250));
            alpha.hears(source, LanCodec.encode(new LanBeacon.Call(new LanNonce(i, i))));
            alpha.discovery.handleTimeout(world.now, alpha);
        }

        long answers = world.sentBy(alpha) - world.callsBy(alpha);
        assertThat(answers).isBetween(1L, 16L + 30);
        assertThat(alpha.discovery.counters().refused()).isGreaterThan(59_000);
    }

    @Test
    void oneSourceCannotUseUpWhatIsOthers() {
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha);
        world.run(120 * SECOND);
        InetAddress rude = SimulatedLan.address("192.168.1.66");
        for (int i = 0; i < 16; i++) {
            alpha.hears(rude, new byte[LanCodec.BEACON_BYTES]);
        }
        for (int i = 0; i < 10_000; i++) {
            alpha.hears(rude, LanCodec.encode(new LanBeacon.Call(new LanNonce(i, i))));
        }

        beta.plugIn();
        world.run(100 * MILLI);

        assertThat(haveMet(alpha, beta)).isTrue();
    }

    @Test
    void floodOfAnswersFindsNobodyAndIsSoonOver() {
        alpha.trusts(new SimulatedLan(2).node()).plugIn();
        List<LanNonce> calls = new ArrayList<>();
        world.run(10 * MILLI);
        calls.add(((LanBeacon.Call) world.sent.getLast().decoded()).nonce());

        for (int i = 0; i < 10_000; i++) {
            List<AnswerSlot> slots = new ArrayList<>();
            for (int j = 0; j < LanCodec.SLOTS; j++) {
                slots.add(AnswerSlot.random(world.random));
            }
            alpha.hears(SimulatedLan.address("192.168." + i % 64 + "." + (1 + i % 250)),
                    LanCodec.encode(new LanBeacon.Answer(calls.getFirst(), new LanNonce(i, 7), slots)));
        }

        assertThat(alpha.found).isEmpty();
        assertThat(alpha.discovery.counters().answersHeard()).isEqualTo(OwnCall.ANSWERS_MAX);
    }

    @Test
    void garbageChangesNothing() {
        alpha.isConnecting = false;
        alpha.trusts(beta).plugIn();
        beta.trusts(alpha);
        world.run(120 * SECOND);
        world.sent.clear();
        Property.forAll(2_000, random -> {
            world.now += SECOND / 2;
            alpha.hears(beta.link.local(), Property.bytes(random, 2 * LanCodec.BEACON_BYTES));
        });
        assertThat(world.sent).isEmpty();
        assertThat(alpha.found).isEmpty();
        assertThat(alpha.discovery.counters().malformed()).isEqualTo(2_000);
    }

    /** Except for its nonce and that of the call, an answer looks random to others. */
    @Test
    void answersOfOneHostHaveNothingInCommon() {
        SimulatedLan.Node gamma = world.node();
        alpha.trusts(beta, gamma).plugIn();
        List<Bytes> answers = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            world.now += 3 * SECOND;
            world.sent.clear();
            // The same call each time, which gives an attacker the best chance.
            alpha.hears(SimulatedLan.address("192.168.1.66"), LanCodec.encode(new LanBeacon.Call(new LanNonce(1, 1))));
            world.now += SECOND;
            alpha.discovery.handleTimeout(world.now, alpha);
            world.sent.stream().filter(one -> !one.isCall()).forEach(one -> answers.add(one.beacon()));
        }

        assertThat(answers).hasSizeGreaterThan(150).allMatch(answer -> answer.length() == LanCodec.BEACON_BYTES);
        List<Long> words = new ArrayList<>();
        int[] ones = new int[AnswerSlot.BYTES * Byte.SIZE];
        for (Bytes answer : answers) {
            LanBeacon.Answer content = (LanBeacon.Answer) SimulatedLan.decoded(answer.toArray());
            assertThat(content.slots()).hasSize(LanCodec.SLOTS);
            content.slots().forEach(slot -> words.add(slot.locator()));
            // The first two slots are for beta and gamma.
            byte[] bytes = answer.toArray();
            int slot = LanCodec.BEACON_BYTES - LanCodec.SLOTS * AnswerSlot.BYTES;
            for (int bit = 0; bit < ones.length; bit++) {
                ones[bit] += bytes[slot + bit / 8] >>> bit % 8 & 1;
            }
        }
        assertThat(words).doesNotHaveDuplicates();
        // Each bit of the first slot is set in half of the answers, within six standard deviations.
        double spread = 6 * Math.sqrt(answers.size()) / 2;
        for (int one : ones) {
            assertThat((double) one).isBetween(answers.size() / 2.0 - spread, answers.size() / 2.0 + spread);
        }
    }

    @Test
    void callsOfOneHostHaveNothingInCommon() {
        LanLink other = new LanLink(3, SimulatedLan.address("10.1.1.1"));
        alpha.trusts(new SimulatedLan(2).node());
        alpha.discovery.links(world.now, List.of(alpha.link, other), 51_821);
        world.run(600 * SECOND);

        assertThat(world.sent).hasSizeGreaterThan(40).extracting(SimulatedLan.Sent::decoded).doesNotHaveDuplicates();
        assertThat(world.sent).allSatisfy(one -> {
            byte[] bytes = one.beacon().toArray();
            assertThat(bytes).hasSize(LanCodec.BEACON_BYTES);
            for (int i = 4 + LanNonce.BYTES; i < bytes.length; i++) {
                assertThat(bytes[i]).isZero();
            }
        });
    }
}
