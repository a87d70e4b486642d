package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.host.kernel.KernelCarriers.Candidate;
import io.meshd.daemon.host.kernel.KernelCarriers.Changes;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.KernelPeer;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class KernelCarriersTest {
    private static final long MILLIS = 1_000_000L;
    private static final TunnelKey BETA = Identity.generate(new SplittableRandom(1)).publicKey().tunnelKey();
    private static final InetSocketAddress PLACE = new InetSocketAddress("203.0.113.9", 51_822);
    private static final List<Prefix> OWNED = List.of(Prefix.parse("10.99.1.1/32").orThrow());

    private final KernelCarriers carriers = new KernelCarriers();
    private long now = Long.MAX_VALUE - 1_000;
    private long received;
    private long sent;
    private long silenceNanos = KernelCarriers.SILENCE_NANOS;
    private long packets;
    private boolean isDoubted;

    /** Calls the carriers 100 ms later. Meanwhile the kernel has received and sent these numbers of bytes. */
    private Changes turn(@Nullable InetSocketAddress endpoint, long in, long out) {
        now += 100 * MILLIS;
        received += in;
        sent += out;
        return carriers.update(now,
                List.of(new Candidate(BETA, null, endpoint, isDoubted, silenceNanos, packets, OWNED)),
                known());
    }

    private List<KernelPeer.Traffic> known() {
        return List.of(new KernelPeer.Traffic(BETA, received, sent));
    }

    private void prove() {
        turn(PLACE, 0, 148);
        assertThat(turn(PLACE, 92, 32).carried()).containsExactly(BETA);
    }

    /** How many turns with packets but without answers pass until the daemon takes over the peer. */
    private int turnsOfSilence() {
        int turns = 1;
        while (turn(PLACE, 0, 1_000).carried().contains(BETA)) {
            turns++;
        }
        return turns;
    }

    /** How many turns with constant answers pass until the kernel has the peer again: backoff, then one for proof. */
    private int turnsOfRest() {
        int turns = 1;
        while (turn(PLACE, 32, 32).carried().isEmpty()) {
            turns++;
        }
        return turns;
    }

    @Test
    void doubtOfTheNodeCountsOnceTheKernelIsSilentToo() {
        prove();
        isDoubted = true;
        for (int i = 0; i < 20; i++) {
            assertThat(turn(PLACE, i % 2 == 0 ? 32 : 0, 1_000).carried()).as("a flow in one direction")
                    .containsExactly(BETA);
        }

        assertThat(turnsOfSilence()).isEqualTo(3);
    }

    @Test
    void peerIsCarriedOnceItsKernelHasAnswered() {
        Changes first = carriers.update(now, List.of(new Candidate(BETA, null, PLACE, false, silenceNanos, 0, OWNED)),
                List.of());

        assertThat(first.changed()).containsExactly(new KernelPeer(BETA, null, PLACE, 1, OWNED));
        assertThat(first.carried()).isEmpty();
        assertThat(turn(PLACE, 0, 148).carried()).isEmpty();
        Changes proven = turn(PLACE, 92, 32);
        assertThat(proven.carried()).containsExactly(BETA);
        assertThat(proven.changed()).as("the kernel knows better where it is")
                .containsExactly(new KernelPeer(BETA, null, null, 25, OWNED));
    }

    @Test
    void idlePeerStays() {
        prove();
        for (int second = 0; second < 600; second++) {
            // A keepalive every 25 s, which nobody answers, and a new session before the old one expires.
            Changes turn = turn(PLACE, second % 200 == 0 ? 92 : 0, second % 25 == 0 ? 32 : 0);
            now += 900 * MILLIS;
            assertThat(turn.carried()).containsExactly(BETA);
            assertThat(turn.changed()).isEmpty();
            assertThat(turn.answered()).isEmpty();
        }
    }

    @Test
    void idlePeerThatIsGoneIsNotCarriedForEver() {
        prove();
        int seconds = 0;
        while (turn(PLACE, 0, seconds % 25 == 0 ? 32 : 0).carried().contains(BETA)) {
            now += 900 * MILLIS;
            seconds++;
        }
        assertThat(seconds).isBetween(230, 250);
    }

    @Test
    void silenceHasTheDaemonTakeOverWithinASecond() {
        prove();

        assertThat(turnsOfSilence()).isBetween(6, 8);
    }

    @Test
    void kernelIsSilentDuringTheBackoff() {
        prove();
        packets++;
        now += 2_000 * MILLIS;

        assertThat(turn(PLACE, 0, 0).changed()).containsExactly(new KernelPeer(BETA, null, null, 0, OWNED));
        for (int i = 0; i < 9; i++) {
            Changes turn = turn(PLACE, 1_000, 0);
            assertThat(turn.changed()).isEmpty();
            assertThat(turn.answered()).isEmpty();
        }
        assertThat(turn(PLACE, 0, 0).changed()).containsExactly(new KernelPeer(BETA, null, PLACE, 1, OWNED));
    }

    @Test
    void peerThatSendsByItsDaemonAgainIsFollowed() {
        prove();
        packets++;
        assertThat(turn(PLACE, 1_000, 1_000).carried()).as("both sides begin at different times")
                .containsExactly(BETA);
        now += 2_000 * MILLIS;
        assertThat(turn(PLACE, 1_000, 1_000).carried()).containsExactly(BETA);

        packets++;
        assertThat(turn(PLACE, 0, 0).carried()).isEmpty();
        assertThat(turnsOfRest()).isEqualTo(11);
    }

    @Test
    void whoFallsSilentAgainAndAgainRestsEverLonger() {
        prove();
        List<Integer> rests = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            turnsOfSilence();
            rests.add(turnsOfRest());
        }
        assertThat(rests).containsExactly(11, 21, 41, 81, 161, 321, 641, 641, 641);

        now += 120_000 * MILLIS;
        turnsOfSilence();
        assertThat(turnsOfRest()).as("after two good minutes").isEqualTo(11);
    }

    @Test
    void flowInOneDirectionIsAnsweredAndStays() {
        prove();
        int answers = 0;
        for (int i = 0; i < 100; i++) {
            Changes turn = turn(PLACE, 1_000, 0);
            answers += turn.answered().size();
        }
        assertThat(answers).isEqualTo(50);

        for (int i = 0; i < 100; i++) {
            Changes turn = turn(PLACE, i % 3 == 0 ? 32 : 0, 1_000);
            assertThat(turn.carried()).containsExactly(BETA);
            assertThat(turn.answered()).isEmpty();
            assertThat(turn.flows()).containsExactly(new KernelCarriers.Flow(BETA, true, i % 3 == 0));
        }
    }

    @Test
    void secondKeepaliveInARowIsAnswered() {
        prove();
        assertThat(turn(PLACE, 32, 0).answered()).isEmpty();
        now += 1_000 * MILLIS;
        assertThat(turn(PLACE, 32, 0).answered()).hasSize(1);
        assertThat(turn(PLACE, 0, 32).answered()).isEmpty();
        assertThat(turn(PLACE, 32, 0).answered()).isEmpty();
    }

    @Test
    void peerHearsFromAnotherPortAtOnce() {
        prove();
        assertThat(turn(PLACE, 0, 0).answered()).isEmpty();

        carriers.portChanged();

        Changes turn = turn(PLACE, 0, 1_000);
        assertThat(turn.answered()).extracting(KernelPeer::key).containsExactly(BETA);
        assertThat(turn.carried()).containsExactly(BETA);
        now += 1_000 * MILLIS;
        assertThat(turn(PLACE, 0, 0).answered()).isEmpty();
    }

    @Test
    void stockDeviceMayTakeAsLongAsWireGuardDoes() {
        silenceNanos = KernelCarriers.STOCK_SILENCE_NANOS;
        prove();

        assertThat(turnsOfSilence()).isBetween(110, 130);
    }

    @Test
    void peerWithoutADirectPathIsLeftAtOnceAndProvenAnew() {
        prove();

        Changes cut = turn(null, 0, 0);
        assertThat(cut.carried()).isEmpty();
        assertThat(cut.changed()).containsExactly(new KernelPeer(BETA, null, null, 0, OWNED));
        Changes back = turn(PLACE, 0, 0);
        assertThat(back.carried()).isEmpty();
        assertThat(back.changed()).containsExactly(new KernelPeer(BETA, null, PLACE, 1, OWNED));
        assertThat(turn(PLACE, 32, 32).carried()).containsExactly(BETA);
    }

    @Test
    void whoIsNoCandidateAnyMoreIsForgotten() {
        prove();

        Changes turn = carriers.update(now, List.of(), known());

        assertThat(turn.removed()).containsExactly(BETA);
        assertThat(turn.carried()).isEmpty();
    }

    @Test
    void afterAFailureTheKernelIsToldEverythingAnew() {
        prove();
        KernelCarriers next = new KernelCarriers();

        assertThat(next.update(now, List.of(), known()).removed()).containsExactly(BETA);
        assertThat(next.update(now, List.of(new Candidate(BETA, null, PLACE, false, silenceNanos, 0, OWNED)), known())
                .changed())
                .containsExactly(new KernelPeer(BETA, null, PLACE, 1, OWNED));
    }
}
