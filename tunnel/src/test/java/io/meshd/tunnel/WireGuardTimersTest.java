package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.DropReason;
import io.meshd.protocol.Event;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.TunnelSimulation.Datagram;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules of the WireGuard paper, section 6, in virtual time. Both peers are stock ones unless a test says
 * otherwise.
 */
class WireGuardTimersTest {
    private static final long JITTER_MAX_NANOS = 334 * MILLIS;

    private final TunnelSimulation tunnelSimulation = new TunnelSimulation(2);
    private final Host a = tunnelSimulation.host(1);
    private final Host b = tunnelSimulation.host(2);

    private void session() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        b.send(a);
        tunnelSimulation.run(SECONDS);
        assertThat(a.delivered).hasSize(1);
        assertThat(b.delivered).hasSize(1);
        tunnelSimulation.forget();
    }

    private long ageNanos() {
        return tunnelSimulation.nowNanos - a.current(b).createdNanos;
    }

    private void runToAge(long ageNanos) {
        tunnelSimulation.run(ageNanos - ageNanos());
    }

    /** Passes a packet between the data paths, before either node thread runs. */
    private void carry(Host from, Host to) {
        byte[] inner = TunnelSimulation.ip(1, 2, 60);
        byte[] datagram = new byte[200];
        long now = tunnelSimulation.nowNanos;
        int length = from.tunnel.newDataPath().seal(now, from.peer(to), inner, 0, inner.length, datagram, 0, 1420);
        assertThat(to.tunnel.newDataPath().open(now, datagram, 0, length, from.addresses.getFirst(), new byte[200], 0))
                .isPositive();
    }

    /** Sends pings whose answers are faster than the node threads, and returns how often these had to wake. */
    private int wakeUpsByPings(int pings) {
        int wakeUps = 0;
        for (int i = 0; i < pings; i++) {
            carry(a, b);
            carry(b, a);
            for (Host host : List.of(a, b)) {
                if (host.tunnel.wantsCollect()) {
                    wakeUps++;
                    host.tunnel.collect(tunnelSimulation.nowNanos, host);
                }
            }
            tunnelSimulation.run(100 * MILLIS);
        }
        return wakeUps;
    }

    private void quietSession() {
        session();
        tunnelSimulation.run(40 * SECONDS);
        tunnelSimulation.forget();
    }

    @Test
    void singlePacketsOnAFastPathWakeEachNodeThreadOnce() {
        quietSession();

        assertThat(wakeUpsByPings(50)).isEqualTo(2);
    }

    @Test
    void aTimerOfAnEndedWaitDoesNotMoveTheKeepaliveOfALaterOne() {
        quietSession();
        int _ = wakeUpsByPings(30);
        carry(a, b);

        tunnelSimulation.run(10 * SECONDS - MILLIS);
        assertThat(b.sent(4)).isEmpty();
        tunnelSimulation.run(2 * MILLIS);
        assertThat(b.sent(4)).hasSize(1);
    }

    @Test
    void aTimerOfAnEndedWaitDoesNotMoveTheHandshakeOfALaterOne() {
        quietSession();
        int _ = wakeUpsByPings(30);
        tunnelSimulation.fate = _ -> new long[0];
        a.send(b);

        tunnelSimulation.run(15 * SECONDS - MILLIS);
        assertThat(a.sent(1)).isEmpty();
        tunnelSimulation.run(JITTER_MAX_NANOS + MILLIS);
        assertThat(a.sent(1)).hasSize(1);
    }

    // Paper 6.2: after REKEY_AFTER_TIME (120 s) the initiator of the session begins a new one when it sends.
    @Test
    void renewsTheSessionWhenTheInitiatorSendsAfterTwoMinutes() {
        session();
        runToAge(119 * SECONDS + 900 * MILLIS);
        a.send(b);
        tunnelSimulation.run(50 * MILLIS);
        assertThat(a.sent(1)).isEmpty();

        runToAge(120 * SECONDS);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(a.sent(1)).hasSize(1);
        assertThat(b.delivered).hasSize(2);
        assertThat(a.events(Event.SessionEstablished.class)).hasSize(1);
        assertThat(b.events(Event.SessionEstablished.class)).hasSize(1);
    }

    // Paper 6.2: only the initiator renews a session because of its age, so that not both sides do.
    @Test
    void leavesRenewalToTheInitiator() {
        session();
        runToAge(150 * SECONDS);
        b.send(a);
        tunnelSimulation.run(SECONDS);

        assertThat(a.delivered).hasSize(1);
        assertThat(b.sent(1)).isEmpty();
        assertThat(a.sent(1)).isEmpty();
    }

    // Paper 6.2: a receiving initiator renews at REJECT_AFTER_TIME - KEEPALIVE_TIMEOUT - REKEY_TIMEOUT = 165 s.
    @Test
    void renewsAnOldSessionWhenTheInitiatorOnlyReceives() {
        session();
        runToAge(164 * SECONDS);
        b.send(a);
        tunnelSimulation.run(500 * MILLIS);
        assertThat(a.sent(1)).isEmpty();

        runToAge(165 * SECONDS);
        b.send(a);
        tunnelSimulation.run(SECONDS);

        assertThat(a.sent(1)).hasSize(1);
        assertThat(b.events(Event.SessionEstablished.class)).hasSize(1);
    }

    @Test
    void losesNoPacketWhileSessionsAreRenewed() {
        session();
        int packets = 0;
        for (long t = 0; t < 700 * SECONDS; t += 50 * MILLIS) {
            a.send(b);
            b.send(a);
            packets++;
            tunnelSimulation.run(50 * MILLIS);
        }
        tunnelSimulation.run(SECONDS);

        assertThat(a.delivered).hasSize(packets);
        assertThat(b.delivered).hasSize(packets);
        assertThat(a.drops).isEmpty();
        assertThat(b.drops).isEmpty();
        assertThat(a.sent(1)).hasSize(5);
        assertThat(b.sent(1)).isEmpty();
    }

    // Paper 6.2: from REJECT_AFTER_TIME (180 s) on a session neither sends nor receives.
    @Test
    void refusesASessionOfThreeMinutes() {
        session();
        tunnelSimulation.fate = _ -> new long[0];
        runToAge(179 * SECONDS);
        b.send(a);
        byte[] last = tunnelSimulation.sent.getLast().bytes;
        tunnelSimulation.run(5 * MILLIS);
        runToAge(180 * SECONDS + 20 * MILLIS);
        tunnelSimulation.forget();

        a.receive(last, b.addresses.getFirst());
        assertThat(a.drops(DropReason.NO_SESSION)).isEqualTo(1);
        assertThat(b.peer(a).hasSession(tunnelSimulation.nowNanos)).isFalse();
        b.send(a);
        assertThat(b.sent(4)).isEmpty();
        assertThat(b.sent(1)).hasSize(1);
    }

    @Test
    void tellsWhenTheLastSessionIsGone() {
        session();
        runToAge(179 * SECONDS);
        assertThat(a.events(Event.SessionExpired.class)).isEmpty();
        Keypair old = a.current(b);
        tunnelSimulation.run(2 * SECONDS);

        assertThat(a.events(Event.SessionExpired.class))
                .containsExactly(new Event.SessionExpired(b.tunnel.publicKey()));
        assertThat(b.events(Event.SessionExpired.class)).hasSize(1);
        assertThat(a.peer(b).keypairs.isEmpty()).isTrue();
        assertThat(old.opener.isUsable(old.createdNanos)).isFalse();
    }

    /** The peer is heard, but gets no response, so it begins one handshake after the other. */
    @Test
    void tellsThatTheSessionIsGoneWhilePeerTriesInVain() {
        session();
        tunnelSimulation.fate = datagram -> datagram.from == a ? new long[0] : new long[]{5 * MILLIS};
        for (int i = 0; i < 185; i++) {
            b.send(a);
            tunnelSimulation.run(SECONDS);
        }

        assertThat(b.sent(1)).hasSizeGreaterThan(5);
        assertThat(a.peer(b).keypairs.isEmpty()).isFalse();
        assertThat(a.events(Event.SessionExpired.class)).hasSize(1);
    }

    // Paper 6.4: retries come every REKEY_TIMEOUT (5 s) plus up to a third of a second, and end after 90 s.
    @Test
    void retriesEveryFiveSecondsWithJitterAndGivesUpAfterNinety() {
        a.addStock(b);
        a.send(b);
        tunnelSimulation.run(200 * SECONDS);

        List<Datagram> tries = a.sent(1);
        assertThat(tries).hasSizeBetween(17, 18);
        for (int i = 1; i < tries.size(); i++) {
            assertThat(tries.get(i).sentNanos - tries.get(i - 1).sentNanos).isBetween(5 * SECONDS,
                    5 * SECONDS + JITTER_MAX_NANOS);
        }
        assertThat(tries.getLast().sentNanos - tries.getFirst().sentNanos).isLessThan(90 * SECONDS);
        assertThat(tries.stream().mapToLong(t -> t.sentNanos).distinct().count()).isEqualTo(tries.size());
        assertThat(a.events(Event.HandshakeGaveUp.class)).hasSize(1);
        assertThat(a.drops(DropReason.NO_SESSION)).isEqualTo(1);
        assertThat(a.peer(b).machine.nextDeadlineNanos() - tunnelSimulation.nowNanos).isGreaterThan(300 * SECONDS);
    }

    @Test
    void beginsAgainWithTheNextPacketAfterItGaveUp() {
        a.addStock(b);
        a.send(b);
        tunnelSimulation.run(100 * SECONDS);
        b.addStock(a);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).hasSize(1);
    }

    @Test
    void variesTheJitter() {
        a.addStock(b);
        a.send(b);
        tunnelSimulation.run(60 * SECONDS);

        List<Datagram> tries = a.sent(1);
        long first = tries.get(1).sentNanos - tries.get(0).sentNanos;
        long second = tries.get(2).sentNanos - tries.get(1).sentNanos;
        assertThat(first).isNotEqualTo(second);
    }

    // Paper 6.1 and 6.4: initiations to one peer are at least REKEY_TIMEOUT apart, whatever the reason.
    @Test
    void sendsNoSecondInitiationWithinFiveSeconds() {
        a.addStock(b);
        for (int i = 0; i < 40; i++) {
            a.send(b);
            a.connect(b);
            tunnelSimulation.run(100 * MILLIS);
        }

        assertThat(a.sent(1)).hasSize(1);
    }

    // Paper 6.5: a peer that has received data and sends nothing sends a keepalive after KEEPALIVE_TIMEOUT (10 s).
    @Test
    void answersDataByAKeepaliveAfterTenSeconds() {
        session();
        tunnelSimulation.run(30 * SECONDS);
        tunnelSimulation.forget();
        a.send(b);
        long sentNanos = tunnelSimulation.nowNanos;
        tunnelSimulation.run(30 * SECONDS);

        assertThat(b.sent(4)).hasSize(1);
        assertThat(b.sent(4).getFirst().isKeepalive()).isTrue();
        assertThat(b.sent(4).getFirst().sentNanos - sentNanos).isEqualTo(10 * SECONDS + tunnelSimulation.delayNanos);
    }

    // Paper 6.5: a keepalive is not answered, so two idle peers are silent.
    @Test
    void goesSilentWhenNobodyHasAnythingToSay() {
        session();
        tunnelSimulation.run(20 * SECONDS);
        int sent = tunnelSimulation.sent.size();
        tunnelSimulation.run(100 * SECONDS);

        assertThat(tunnelSimulation.sent).hasSize(sent);
        assertThat(tunnelSimulation.sent).allMatch(Datagram::isKeepalive);
        assertThat(tunnelSimulation.sent).hasSizeLessThanOrEqualTo(2);
    }

    @Test
    void sendsNoKeepaliveWhenItAnsweredWithData() {
        session();
        tunnelSimulation.run(30 * SECONDS);
        tunnelSimulation.forget();
        for (int i = 0; i < 8; i++) {
            a.send(b);
            tunnelSimulation.run(3 * SECONDS);
            b.send(a);
            tunnelSimulation.run(3 * SECONDS);
        }

        assertThat(tunnelSimulation.sent).noneMatch(Datagram::isKeepalive);
    }

    // The kernel's "need another keepalive": data within the ten seconds causes a second one.
    @Test
    void answersLaterDataByAnotherKeepalive() {
        session();
        tunnelSimulation.run(30 * SECONDS);
        tunnelSimulation.forget();
        for (int i = 0; i < 20; i++) {
            a.send(b);
            tunnelSimulation.run(SECONDS);
        }
        tunnelSimulation.run(30 * SECONDS);

        assertThat(b.sent(4)).hasSize(3).allMatch(Datagram::isKeepalive);
        assertThat(a.sent(1)).isEmpty();
    }

    // Paper 6.5: if nothing arrives for KEEPALIVE_TIMEOUT + REKEY_TIMEOUT (15 s) after data was sent, a handshake
    // begins.
    @Test
    void asksForAHandshakeAfterFifteenSecondsWithoutASign() {
        session();
        tunnelSimulation.run(30 * SECONDS);
        tunnelSimulation.forget();
        b.stopped = true;
        a.send(b);
        long firstNanos = tunnelSimulation.nowNanos;
        tunnelSimulation.run(7 * SECONDS);
        a.send(b);
        tunnelSimulation.run(20 * SECONDS);

        assertThat(a.sent(1)).hasSizeGreaterThanOrEqualTo(1);
        assertThat(a.sent(1).getFirst().sentNanos - firstNanos).isBetween(15 * SECONDS,
                15 * SECONDS + JITTER_MAX_NANOS);
    }

    @Test
    void countsTheFifteenSecondsFromTheFirstPacketAfterTheLastSign() {
        session();
        for (int i = 0; i < 10; i++) {
            a.send(b);
            tunnelSimulation.run(2 * SECONDS);
            b.send(a);
            tunnelSimulation.run(2 * SECONDS);
        }
        b.stopped = true;
        tunnelSimulation.forget();
        tunnelSimulation.run(5 * SECONDS);
        a.send(b);
        long firstNanos = tunnelSimulation.nowNanos;
        tunnelSimulation.run(20 * SECONDS);

        assertThat(a.sent(1).getFirst().sentNanos - firstNanos).isBetween(15 * SECONDS,
                15 * SECONDS + JITTER_MAX_NANOS);
    }

    @Test
    void recoversFromAPeerThatLostItsState() {
        session();
        b.stopped = true;
        Host reborn = tunnelSimulation.host(2, new Tai64n(Long.MAX_VALUE, 0));
        reborn.addStock(a);
        a.send(b);
        tunnelSimulation.run(17 * SECONDS);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(reborn.delivered).hasSize(1);
        assertThat(reborn.drops(DropReason.NO_SESSION)).isEqualTo(1);
    }

    // Paper 6.5 and wg(8): a persistent keepalive is sent if no authenticated message was exchanged for the interval.
    @Test
    void keepsAPathOpenByPersistentKeepalives() {
        b.addStock(a);
        a.add(b, true, null, 25);
        tunnelSimulation.run(2 * SECONDS);
        assertThat(a.sent(1)).hasSize(1);
        tunnelSimulation.forget();

        tunnelSimulation.run(100 * SECONDS);
        assertThat(a.sent(4)).hasSize(4).allMatch(Datagram::isKeepalive);
        assertThat(b.sent(4)).isEmpty();
        for (int i = 1; i < 4; i++) {
            assertThat(a.sent(4).get(i).sentNanos - a.sent(4).get(i - 1).sentNanos).isEqualTo(25 * SECONDS);
        }
    }

    @Test
    void putsThePersistentKeepaliveOffByAnyTraffic() {
        b.addStock(a);
        a.add(b, true, null, 25);
        tunnelSimulation.run(2 * SECONDS);
        tunnelSimulation.forget();
        for (int i = 0; i < 12; i++) {
            tunnelSimulation.run(5 * SECONDS);
            b.send(a);
            tunnelSimulation.run(5 * SECONDS);
            a.send(b);
        }

        assertThat(a.sent(4)).hasSize(12).noneMatch(Datagram::isKeepalive);
    }

    @Test
    void beginsAndEndsPersistentKeepalivesWhenTheSettingChanges() {
        session();
        tunnelSimulation.run(60 * SECONDS);
        tunnelSimulation.forget();
        a.tunnel.update(tunnelSimulation.nowNanos, a.peer(b),
                new PeerSettings(b.tunnel.publicKey(), null, true, 5, List.of()));
        tunnelSimulation.run(MILLIS);
        assertThat(a.sent(4)).hasSize(1);
        tunnelSimulation.run(12 * SECONDS);
        assertThat(a.sent(4)).hasSize(3);
        a.tunnel.update(tunnelSimulation.nowNanos, a.peer(b),
                new PeerSettings(b.tunnel.publicKey(), null, true, 0, List.of()));
        tunnelSimulation.run(30 * SECONDS);
        assertThat(a.sent(4)).hasSize(3);
    }

    @Test
    void keepsTheSessionAliveForDaysByPersistentKeepalives() {
        b.addStock(a);
        a.add(b, true, null, 25);
        tunnelSimulation.run(2 * 3600 * SECONDS);

        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isTrue();
        assertThat(a.events(Event.SessionExpired.class)).isEmpty();
        assertThat(a.events(Event.HandshakeGaveUp.class)).isEmpty();
        assertThat(a.sent(1).size()).isBetween(40, 62);
    }

    // Paper 6.3: after 3 * REJECT_AFTER_TIME (540 s) without a new session, all secrets are wiped.
    @Test
    void leavesNothingAndWaitsForNothingAfterNineMinutes() {
        session();
        tunnelSimulation.run(541 * SECONDS);

        assertThat(a.peer(b).keypairs.isEmpty()).isTrue();
        assertThat(a.tunnel.nextDeadlineNanos()).isEqualTo(Deadlines.NEVER);
        assertThat(b.tunnel.nextDeadlineNanos()).isEqualTo(Deadlines.NEVER);
    }

    // Paper 6.1: after REKEY_AFTER_MESSAGES (2^60) messages, a new session is needed.
    @Test
    void renewsTheSessionAfterVeryManyMessages() {
        session();
        tunnelSimulation.run(6 * SECONDS);
        a.current(b).sealer.counter.set((1L << 60) - 1);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(a.sent(1)).isEmpty();
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(a.sent(1)).hasSize(1);
        assertThat(b.delivered).hasSize(2);
    }

    // Paper 6.1: from REJECT_AFTER_MESSAGES (2^64 - 2^13 - 1) on, a session neither sends nor receives.
    @Test
    void sendsTheLastLegalCounterAndNoMore() {
        session();
        tunnelSimulation.run(6 * SECONDS);
        tunnelSimulation.fate = datagram -> datagram.type() == 1 ? new long[0] : new long[]{MILLIS};
        a.current(b).sealer.counter.set(-(1L << 13) - 2);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(1);
        assertThat(a.current(b).sealer.isUsable(tunnelSimulation.nowNanos)).isFalse();

        a.send(b);
        tunnelSimulation.run(MILLIS);
        assertThat(a.sent(4)).hasSize(1);
        assertThat(a.sent(1)).isNotEmpty();
        tunnelSimulation.fate = _ -> new long[]{MILLIS};
        tunnelSimulation.run(6 * SECONDS);
        assertThat(b.delivered).hasSize(2);
    }

    @Test
    void refusesAReceivedCounterBeyondTheLimit() {
        session();
        a.send(b);
        byte[] datagram = tunnelSimulation.sent.getLast().bytes.clone();
        for (int i = 8; i < 16; i++) {
            datagram[i] = (byte) 0xff;
        }

        b.receive(datagram, a.addresses.getFirst());

        assertThat(b.drops(DropReason.REPLAY)).isEqualTo(1);
    }

    @Test
    void keepsAtMost128PacketsAndDropsTheOldestFirst() {
        TunnelSimulation.addStock(a, b);
        tunnelSimulation.fate = datagram -> a.sent(1).size() == 1 ? new long[0] : new long[]{MILLIS};
        for (int i = 0; i < 130; i++) {
            a.send(b, TunnelSimulation.ip(1, 2, 20 + i));
        }
        assertThat(a.drops(DropReason.OVERFLOW)).isEqualTo(2);
        tunnelSimulation.run(7 * SECONDS);

        assertThat(b.delivered).hasSize(128);
        assertThat(b.delivered.getFirst()).hasSize(22);
        assertThat(b.delivered.getLast()).hasSize(149);
    }

    // CLOCK_BOOTTIME counts suspend: after waking, sessions older than 180 s are wiped and younger ones are used.
    @Test
    void wipesOldSessionsOnWakingAndKeepsYoungOnes() {
        session();
        tunnelSimulation.nowNanos += 60 * SECONDS;
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(1);
        assertThat(a.sent(1)).isEmpty();

        tunnelSimulation.nowNanos += 600 * SECONDS;
        a.tunnel.handleTimeout(tunnelSimulation.nowNanos, a);
        assertThat(a.peer(b).keypairs.isEmpty()).isTrue();
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(2);
    }

    @Test
    void standsAClockThatGoesBack() {
        session();
        tunnelSimulation.nowNanos -= 3600 * SECONDS;
        a.send(b);
        b.send(a);
        tunnelSimulation.nowNanos += SECONDS;
        a.tunnel.handleTimeout(tunnelSimulation.nowNanos, a);
        b.tunnel.handleTimeout(tunnelSimulation.nowNanos, b);

        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isTrue();
    }
}
