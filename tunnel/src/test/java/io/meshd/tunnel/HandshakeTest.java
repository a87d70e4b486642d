package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.meshd.identity.PresharedKey;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Event;
import io.meshd.tunnel.TunnelSimulation.Datagram;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeTest {
    private final TunnelSimulation tunnelSimulation = new TunnelSimulation(1);
    private final Host a = tunnelSimulation.host(1);
    private final Host b = tunnelSimulation.host(2);

    private static PresharedKey psk(int value) {
        byte[] secret = new byte[32];
        Arrays.fill(secret, (byte) value);
        return PresharedKey.of(secret);
    }

    private static List<Integer> types(List<Datagram> sent) {
        return sent.stream().map(Datagram::type).toList();
    }

    private void stockPeers() {
        TunnelSimulation.addStock(a, b);
    }

    @Test
    void agreesOnASessionWithTwoMessagesAndConfirmsItWithAKeepalive() {
        stockPeers();

        a.connect(b);
        tunnelSimulation.run(SECONDS);

        assertThat(types(tunnelSimulation.sent)).containsExactly(1, 2, 4);
        assertThat(tunnelSimulation.sent).extracting(datagram -> datagram.bytes.length).containsExactly(148, 92, 32);
        assertThat(tunnelSimulation.sent).extracting(datagram -> datagram.trafficClass).containsExactly(0x88, 0x88, 0);
        assertThat(a.events(Event.SessionEstablished.class)).containsExactly(
                new Event.SessionEstablished(b.tunnel.publicKey(), b.addresses.getFirst(), true));
        assertThat(b.events(Event.SessionEstablished.class)).containsExactly(
                new Event.SessionEstablished(a.tunnel.publicKey(), a.addresses.getFirst(), false));
        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isTrue();
        assertThat(b.peer(a).hasSession(tunnelSimulation.nowNanos)).isTrue();
        assertThat(a.drops).isEmpty();
        assertThat(b.drops).isEmpty();
    }

    @Test
    void carriesPacketsBothWaysWithThePaddingCutOff() {
        stockPeers();
        a.send(b, TunnelSimulation.ip(1, 2, 61));
        tunnelSimulation.run(SECONDS);
        b.send(a, TunnelSimulation.ip(2, 1, 1420));
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).containsExactly(TunnelSimulation.ip(1, 2, 61));
        assertThat(a.delivered).containsExactly(TunnelSimulation.ip(2, 1, 1420));
        assertThat(types(tunnelSimulation.sent)).containsExactly(1, 2, 4, 4);
        assertThat(a.sent(4).getFirst().bytes).hasSize(64 + 32);
        assertThat(b.sent(4).getFirst().bytes).hasSize(1420 + 32);
    }

    @Test
    void countsExactlyTheBytesOnTheWire() {
        stockPeers();
        for (int i = 0; i < 10; i++) {
            a.send(b, TunnelSimulation.ip(1, 2, 84));
            tunnelSimulation.run(SECONDS);
            b.send(a, TunnelSimulation.ip(2, 1, 84));
            tunnelSimulation.run(SECONDS);
        }

        long data = 10 * (96 + 32);
        assertThat(a.peer(b).bytesSent()).isEqualTo(148 + data);
        assertThat(a.peer(b).bytesReceived()).isEqualTo(92 + data);
        assertThat(b.peer(a).bytesSent()).isEqualTo(92 + data);
        assertThat(b.peer(a).bytesReceived()).isEqualTo(148 + data);
        assertThat(a.peer(b).packetsSent()).isEqualTo(11);
        assertThat(b.peer(a).packetsReceived()).isEqualTo(11);
    }

    @Test
    void sendsNothingOnAnUnconfirmedSession() {
        stockPeers();
        tunnelSimulation.fate = datagram -> datagram.type() == 4
                ? new long[0]
                : new long[]{tunnelSimulation.delayNanos};
        a.connect(b);
        tunnelSimulation.run(SECONDS);
        tunnelSimulation.sent.clear();

        b.send(a);
        tunnelSimulation.run(SECONDS);

        assertThat(b.peer(a).hasSession(tunnelSimulation.nowNanos)).isFalse();
        assertThat(b.sent(4)).isEmpty();
        tunnelSimulation.fate = _ -> new long[]{tunnelSimulation.delayNanos};
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(a.delivered).containsExactly(TunnelSimulation.ip(2, 1, 60));
        assertThat(b.delivered).containsExactly(TunnelSimulation.ip(1, 2, 60));
        assertThat(b.sent(1)).isEmpty();
    }

    @Test
    void triesAgainWhenTheInitiationWasLost() {
        stockPeers();
        tunnelSimulation.fate = datagram -> datagram.type() == 1 && a.sent(1).size() == 1
                ? new long[0]
                : new long[]{MILLIS};
        a.send(b);
        tunnelSimulation.run(4900 * MILLIS);
        assertThat(b.delivered).isEmpty();
        tunnelSimulation.run(500 * MILLIS);

        assertThat(b.delivered).hasSize(1);
        assertThat(types(tunnelSimulation.sent)).containsExactly(1, 1, 2, 4);
        assertThat(tunnelSimulation.sent.get(1).bytes).isNotEqualTo(tunnelSimulation.sent.get(0).bytes);
    }

    @Test
    void triesAgainWhenTheResponseWasLost() {
        stockPeers();
        tunnelSimulation.fate = datagram -> datagram.type() == 2 && b.sent(2).size() == 1
                ? new long[0]
                : new long[]{MILLIS};
        a.send(b);
        tunnelSimulation.run(6 * SECONDS);

        assertThat(b.delivered).hasSize(1);
        assertThat(types(tunnelSimulation.sent)).containsExactly(1, 2, 1, 2, 4);
        assertThat(b.tunnel.curveOperations()).isEqualTo(1 + 2 * 4);
    }

    @Test
    void confirmsWithTheNextPacketWhenTheFirstWasLost() {
        stockPeers();
        tunnelSimulation.fate = datagram -> datagram.type() == 4 && a.sent(4).size() == 1
                ? new long[0]
                : new long[]{MILLIS};
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.peer(a).hasSession(tunnelSimulation.nowNanos)).isFalse();
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).hasSize(1);
        assertThat(b.peer(a).hasSession(tunnelSimulation.nowNanos)).isTrue();
        assertThat(types(tunnelSimulation.sent)).containsExactly(1, 2, 4, 4);
    }

    @Test
    void needsTheSamePresharedKeyOnBothSides() {
        a.add(b, true, psk(1), 0);
        b.add(a, true, psk(2), 0);
        a.connect(b);
        tunnelSimulation.run(SECONDS);
        assertThat(a.events(Event.SessionEstablished.class)).isEmpty();
        assertThat(a.drops(DropReason.MALFORMED)).isEqualTo(1);

        b.tunnel.update(tunnelSimulation.nowNanos, b.peer(a),
                new PeerSettings(a.tunnel.publicKey(), psk(1), true, 0, List.of()));
        tunnelSimulation.run(6 * SECONDS);

        assertThat(a.events(Event.SessionEstablished.class)).hasSize(1);
        assertThat(b.events(Event.SessionEstablished.class)).hasSize(1);
    }

    @Test
    void refusesAPeerThatHasNoPresharedKey() {
        a.addStock(b);
        b.add(a, true, psk(2), 0);
        a.connect(b);
        tunnelSimulation.run(SECONDS);

        assertThat(a.events(Event.SessionEstablished.class)).isEmpty();
    }

    @Test
    void keepsTheSessionWhenThePresharedKeyChangesUntilTheNextHandshake() {
        a.add(b, true, psk(1), 0);
        b.add(a, true, psk(1), 0);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        a.tunnel.update(tunnelSimulation.nowNanos, a.peer(b),
                new PeerSettings(b.tunnel.publicKey(), psk(3), true, 0, List.of()));
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(2);

        tunnelSimulation.run(121 * SECONDS);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(3);
        assertThat(a.events(Event.SessionEstablished.class)).hasSize(1);
    }

    @Test
    void usesThePresharedKeyThatAnInitiationBeganWith() {
        a.add(b, true, psk(1), 0);
        b.add(a, true, psk(1), 0);
        a.connect(b);
        a.tunnel.update(tunnelSimulation.nowNanos, a.peer(b),
                new PeerSettings(b.tunnel.publicKey(), psk(3), true, 0, List.of()));
        tunnelSimulation.run(SECONDS);

        assertThat(a.events(Event.SessionEstablished.class)).hasSize(1);
    }

    @Test
    void answersAReplayedInitiationWithSilence() {
        stockPeers();
        a.connect(b);
        tunnelSimulation.run(SECONDS);
        byte[] initiation = a.sent(1).getFirst().bytes;
        tunnelSimulation.forget();

        b.receive(initiation, a.addresses.getFirst());
        b.receive(initiation, TunnelSimulation.endpoint("192.0.2.7", 1));

        assertThat(tunnelSimulation.sent).isEmpty();
        assertThat(b.drops(DropReason.REPLAY)).isEqualTo(2);
        assertThat(b.peer(a).endpoint()).isEqualTo(a.addresses.getFirst());
    }

    @Test
    void callsBackWhoLostItsStateAndItsTime() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.run(60 * SECONDS);
        Host restored = tunnelSimulation.host(1);
        restored.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS - 3600 * SECONDS);
        restored.add(b);
        tunnelSimulation.forget();

        restored.connect(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.drops(DropReason.REPLAY)).as("the old timestamp is as bad as ever").isPositive();
        assertThat(restored.events(Event.SessionEstablished.class)).containsExactly(
                new Event.SessionEstablished(b.tunnel.publicKey(), b.addresses.getFirst(), false));
        b.send(restored);
        restored.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(restored.delivered).hasSize(1);
        assertThat(b.delivered).hasSize(1);
    }

    @Test
    void aReplayWhileThePeerIsAwayLeadsToOneQuestionAtItsOwnPlaces() {
        tunnelSimulation.connect(a, b);
        byte[] initiation = a.sent(1).getFirst().bytes;
        a.stopped = true;
        tunnelSimulation.run(600 * SECONDS);
        tunnelSimulation.forget();

        b.receive(initiation, TunnelSimulation.endpoint("192.0.2.7", 1));
        b.receive(initiation, TunnelSimulation.endpoint("192.0.2.7", 1));
        tunnelSimulation.run(600 * SECONDS);

        assertThat(b.sent(1)).as("one initiation and its copies").hasSize(5)
                .allMatch(datagram -> datagram.to.equals(a.addresses.getFirst()))
                .allMatch(datagram -> Arrays.equals(datagram.bytes, b.sent(1).getFirst().bytes));
        assertThat(tunnelSimulation.sent).hasSize(5);
        assertThat(b.events(Event.SessionEstablished.class)).isEmpty();
        assertThat(b.events(Event.HandshakeGaveUp.class)).isEmpty();
    }

    @Test
    void isHeardAgainAsSoonAsItsClockIsSet() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.run(200 * SECONDS);
        Host restored = tunnelSimulation.host(1);
        restored.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS - 86_400 * SECONDS);
        restored.add(b);
        // The other host does not know this address, so it cannot begin a handshake itself.
        restored.addresses = List.of(TunnelSimulation.endpoint("10.0.9.9", 51820));
        restored.connect(b);
        tunnelSimulation.run(20 * SECONDS);
        assertThat(restored.events(Event.SessionEstablished.class)).isEmpty();

        restored.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS);
        tunnelSimulation.run(6 * SECONDS);

        assertThat(restored.events(Event.SessionEstablished.class)).hasSize(1);
    }

    @Test
    void refusesAnOlderTimestampEvenInANewInitiation() {
        stockPeers();
        a.connect(b);
        tunnelSimulation.run(6 * SECONDS);
        Host impostor = tunnelSimulation.host(1);
        impostor.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS - 3600 * SECONDS);
        impostor.addStock(b);
        tunnelSimulation.forget();

        impostor.connect(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.drops(DropReason.REPLAY)).isEqualTo(1);
        assertThat(b.sent(2)).isEmpty();
    }

    @Test
    void dropsInitiationsLessThanTwentyMillisecondsApart() {
        stockPeers();
        Host twin = tunnelSimulation.host(1);
        twin.addStock(b);
        twin.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS + 10 * SECONDS);
        a.connect(b);
        twin.connect(b);
        b.receive(tunnelSimulation.sent.get(0).bytes, a.addresses.getFirst());

        b.receive(tunnelSimulation.sent.get(1).bytes, a.addresses.getFirst());

        assertThat(b.drops(DropReason.RATE_LIMITED)).isEqualTo(1);
        assertThat(b.sent(2)).hasSize(1);
    }

    @Test
    void spendsOneCurveOperationOnAStranger() {
        a.addStock(b);
        a.connect(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.tunnel.curveOperations()).isEqualTo(1);
        assertThat(b.drops(DropReason.UNAUTHORIZED_PEER)).isEqualTo(1);
        assertThat(b.sent(2)).isEmpty();
        assertThat(b.sent(3)).isEmpty();
    }

    @Test
    void spendsNoCurveOperationOnAWrongFirstMac() {
        stockPeers();
        a.connect(b);
        byte[] initiation = tunnelSimulation.sent.getFirst().bytes.clone();
        initiation[120] ^= 1;

        b.receive(initiation, a.addresses.getFirst());

        assertThat(b.tunnel.curveOperations()).isZero();
        assertThat(b.drops(DropReason.BAD_MAC)).isEqualTo(1);
        assertThat(b.sent(2)).isEmpty();
    }

    @Test
    void ignoresItsOwnInitiation() {
        stockPeers();
        a.connect(b);
        byte[] own = a.sent(1).getFirst().bytes;

        a.receive(own, a.addresses.getFirst());

        assertThat(a.drops(DropReason.BAD_MAC)).isEqualTo(1);
        assertThat(a.sent(2)).isEmpty();
    }

    @Test
    void survivesForgedAndTruncatedResponses() {
        stockPeers();
        tunnelSimulation.fate = _ -> new long[0];
        a.connect(b);
        b.receive(a.sent(1).getFirst().bytes, a.addresses.getFirst());
        byte[] response = b.sent(2).getFirst().bytes;
        byte[] forged = response.clone();
        forged[50] ^= 1;
        CookieGenerator jar = new CookieGenerator(a.tunnel.publicKey(), true);
        jar.writeMacs(tunnelSimulation.nowNanos, forged, a.addresses.getFirst());

        a.receive(Arrays.copyOf(response, 91), b.addresses.getFirst());
        a.receive(forged, b.addresses.getFirst());
        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isFalse();
        a.receive(response, b.addresses.getFirst());

        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isTrue();
        assertThat(a.drops(DropReason.MALFORMED)).isEqualTo(2);
    }

    @Test
    void usesAResponseOnce() {
        stockPeers();
        a.connect(b);
        tunnelSimulation.run(SECONDS);
        byte[] response = b.sent(2).getFirst().bytes;
        tunnelSimulation.forget();

        a.receive(response, b.addresses.getFirst());

        assertThat(a.drops(DropReason.REPLAY)).isEqualTo(1);
        assertThat(tunnelSimulation.sent).isEmpty();
    }

    @Test
    void ignoresAResponseToAnInitiationThatWasReplaced() {
        stockPeers();
        tunnelSimulation.fate = datagram -> datagram.type() == 2 ? new long[]{6 * SECONDS} : new long[]{MILLIS};
        a.connect(b);
        tunnelSimulation.run(5500 * MILLIS);
        assertThat(a.sent(1)).hasSize(2);
        tunnelSimulation.run(700 * MILLIS);

        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isFalse();
        assertThat(a.drops(DropReason.NO_SESSION)).isEqualTo(1);
    }

    @Test
    void dropsOrphanedMessagesSilently() {
        stockPeers();
        a.connect(b);
        tunnelSimulation.run(SECONDS);
        Host stranger = tunnelSimulation.host(3);
        byte[] response = b.sent(2).getFirst().bytes;
        byte[] data = a.sent(4).getFirst().bytes;
        tunnelSimulation.forget();

        CookieGenerator jar = new CookieGenerator(stranger.tunnel.publicKey(), true);
        jar.writeMacs(tunnelSimulation.nowNanos, response, stranger.addresses.getFirst());
        stranger.receive(response, b.addresses.getFirst());
        stranger.receive(data, b.addresses.getFirst());
        stranger.receive(new byte[]{5, 0, 0, 0}, b.addresses.getFirst());

        assertThat(tunnelSimulation.sent).isEmpty();
        assertThat(stranger.drops(DropReason.NO_SESSION)).isEqualTo(2);
        assertThat(stranger.drops(DropReason.MALFORMED)).isEqualTo(1);
    }

    @Test
    void neverSendsAnythingToAKeyOfLowOrder() {
        String[] lowOrder = {"0000000000000000000000000000000000000000000000000000000000000000",
                "0100000000000000000000000000000000000000000000000000000000000000",
                "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
                "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
                "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
                "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
                "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f"};
        for (String key : lowOrder) {
            Peer peer = a.tunnel.add(tunnelSimulation.nowNanos,
                    new PeerSettings(TunnelKey.of(TunnelVectors.hex(key)), null, true, 1,
                            b.addresses));
            a.tunnel.stage(tunnelSimulation.nowNanos, peer, TunnelSimulation.ip(1, 2, 60), a);
        }
        tunnelSimulation.run(20 * SECONDS);

        assertThat(tunnelSimulation.sent).isEmpty();
    }

    @Test
    void isNeverItsOwnPeer() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> a.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(a.tunnel.publicKey())));
        a.add(b);
        assertThatIllegalArgumentException().isThrownBy(() -> a.add(b));
    }

    @Test
    void letsNothingPassOnceAPeerIsRemoved() {
        tunnelSimulation.connect(a, b);
        Peer removed = b.peer(a);
        a.send(b);
        b.tunnel.remove(removed);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).isEmpty();
        assertThat(b.drops(DropReason.NO_SESSION)).isEqualTo(1);
        assertThat(b.dataPath.seal(tunnelSimulation.nowNanos, removed, new byte[20], 0, 20, new byte[64], 0, 1420))
                .isEqualTo(DataPath.NO_SESSION);
        tunnelSimulation.forget();
        b.tunnel.stage(tunnelSimulation.nowNanos, removed, new byte[20], b);
        b.tunnel.connect(tunnelSimulation.nowNanos, removed, b);
        tunnelSimulation.run(30 * SECONDS);
        assertThat(b.sent(1)).isEmpty();
        assertThat(b.tunnel.peers()).isEmpty();
    }

    @Test
    void acceptsAPeerAgainAfterItWasRemovedAndAdded() {
        tunnelSimulation.connect(a, b);
        a.tunnel.remove(a.peer(b));
        a.add(b);
        tunnelSimulation.run(10 * MILLIS);
        tunnelSimulation.forget();

        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).hasSize(1);
    }

    @Test
    void wipesEverythingOnShutdown() {
        tunnelSimulation.connect(a, b);
        Keypair session = a.current(b);
        Peer peer = a.peer(b);

        a.tunnel.shutdown();

        assertThat(session.sealer.isUsable(tunnelSimulation.nowNanos)).isFalse();
        assertThat(session.opener.isUsable(tunnelSimulation.nowNanos)).isFalse();
        assertThat(peer.keypairs.isEmpty()).isTrue();
        assertThat(peer.hasSession(tunnelSimulation.nowNanos)).isFalse();
        a.stopped = true;
        b.send(a);
        assertThat(a.dataPath.open(tunnelSimulation.nowNanos, b.sent(4).getLast().bytes, 0, 96, b.addresses.getFirst(),
                new byte[100], 0)).isEqualTo(DataPath.DROPPED);
    }
}
