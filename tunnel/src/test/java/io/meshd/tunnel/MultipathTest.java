package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.tunnel.TunnelSimulation.Datagram;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how meshd peers differ from stock ones, because they use several paths at once. */
class MultipathTest {
    private final TunnelSimulation tunnelSimulation = new TunnelSimulation(4);
    private final Host a = tunnelSimulation.host(1);
    private final Host b = tunnelSimulation.host(2);
    private final Host relay = tunnelSimulation.host(3);
    private final Endpoint b1 = TunnelSimulation.endpoint("10.0.0.2", 51820);
    private final Endpoint b2 = TunnelSimulation.endpoint("192.168.0.2", 51820);
    private final Endpoint a1 = TunnelSimulation.endpoint("10.0.0.1", 51820);
    private final Endpoint a2 = TunnelSimulation.endpoint("192.168.0.1", 51820);
    private final Endpoint viaRelayToB = new Endpoint.Relayed(relay.identity, b.identity);

    @BeforeEach
    void giveTwoAddressesToEach() {
        a.addresses = List.of(a1, a2);
        b.addresses = List.of(b1, b2);
    }

    private long sinceFirst(Datagram datagram) {
        return datagram.sentNanos - a.sent(1).getFirst().sentNanos;
    }

    @Test
    void sendsOneInitiationToEveryEndpointFiveTimes() {
        Peer peer = a.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(b.tunnel.publicKey()));
        peer.setPaths(b1, List.of(b2, viaRelayToB));
        tunnelSimulation.fate = _ -> new long[0];
        a.connect(b);
        tunnelSimulation.run(4900 * MILLIS);

        assertThat(a.sent(1)).hasSize(15);
        assertThat(a.sent(1).stream().filter(d -> d.to.equals(b2)).map(this::sinceFirst)).containsExactly(0L,
                100 * MILLIS, 300 * MILLIS, 700 * MILLIS, 1500 * MILLIS);
        assertThat(a.sent(1)).allSatisfy(copy -> assertThat(Arrays.copyOf(copy.bytes, 132))
                .isEqualTo(Arrays.copyOf(a.sent(1).getFirst().bytes, 132)));
        assertThat(a.tunnel.curveOperations()).isEqualTo(3);
        tunnelSimulation.run(500 * MILLIS);
        assertThat(a.sent(1)).hasSizeGreaterThanOrEqualTo(18);
        assertThat(a.sent(1).get(15).bytes).isNotEqualTo(a.sent(1).getFirst().bytes);
    }

    @Test
    void initiationUnderWayGoesWherePortsAreSearched() {
        Peer peer = a.add(b);
        b.add(a);
        // Datagrams arrive only at b2, which is no known endpoint of the peer.
        tunnelSimulation.fate = d -> d.from == a && !d.to.equals(b2) ? new long[0] : new long[]{10 * MILLIS};
        peer.setPaths(b1, List.of());
        a.tunnel.punch(tunnelSimulation.nowNanos, peer, b2, a);
        assertThat(a.sent(1)).as("none is under way").isEmpty();
        a.connect(b);
        a.tunnel.punch(tunnelSimulation.nowNanos, peer, b2, a);
        tunnelSimulation.run(100 * MILLIS);

        assertThat(a.sent(1).stream().filter(d -> d.to.equals(b2))).hasSize(1).allSatisfy(copy -> assertThat(
                Arrays.copyOf(copy.bytes, 132)).isEqualTo(Arrays.copyOf(a.sent(1).getFirst().bytes, 132)));
        assertThat(a.events(Event.SessionEstablished.class).getFirst().via()).isEqualTo(b2);
    }

    @Test
    void usesWhicheverPathAnswersFirst() {
        a.add(b);
        b.add(a);
        tunnelSimulation.fate = d -> d.to.equals(b1) || d.to.equals(a1) ? new long[0] : new long[]{30 * MILLIS};
        a.send(b);
        tunnelSimulation.run(200 * MILLIS);
        b.send(a);
        tunnelSimulation.run(200 * MILLIS);

        assertThat(b.delivered).hasSize(1);
        assertThat(a.delivered).hasSize(1);
        assertThat(a.peer(b).endpoint()).isEqualTo(b2);
        assertThat(b.peer(a).endpoint()).isEqualTo(a2);
        assertThat(a.events(Event.SessionEstablished.class).getFirst().via()).isEqualTo(b2);
    }

    @Test
    void makesASessionThroughARelay() {
        Peer peer = a.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(b.tunnel.publicKey()));
        peer.setPaths(null, List.of(viaRelayToB));
        b.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(a.tunnel.publicKey()));
        a.send(b);
        tunnelSimulation.run(SECONDS);
        b.send(a);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).hasSize(1);
        assertThat(a.delivered).hasSize(1);
        assertThat(b.peer(a).endpoint()).isEqualTo(new Endpoint.Relayed(relay.identity, a.identity));
    }

    @Test
    void refusesHandshakesThatARelayLedAstray() {
        a.add(b);
        b.add(a);
        b.add(relay);
        Host third = tunnelSimulation.host(4);
        Endpoint viaThirdForRelay = new Endpoint.Relayed(third.identity, relay.identity);
        tunnelSimulation.fate = _ -> new long[0];
        a.connect(b);
        byte[] initiation = a.sent(1).getFirst().bytes;
        b.receive(initiation.clone(), viaThirdForRelay);
        assertThat(b.drops).containsOnlyKeys(DropReason.UNAUTHORIZED_PEER);
        assertThat(b.sent(2)).isEmpty();

        // The refused initiation is still valid. Its copies and the response are refused on a wrong channel as well.
        b.receive(initiation.clone(), new Endpoint.Relayed(third.identity, a.identity));
        assertThat(b.sent(2)).hasSize(1);
        b.receive(initiation.clone(), viaThirdForRelay);
        assertThat(b.sent(2)).hasSize(1);
        a.receive(b.sent(2).getFirst().bytes.clone(), viaThirdForRelay);
        assertThat(a.drops).containsOnlyKeys(DropReason.UNAUTHORIZED_PEER);
        a.receive(b.sent(2).getFirst().bytes.clone(), new Endpoint.Relayed(third.identity, b.identity));
        assertThat(a.peer(b).hasSession(tunnelSimulation.nowNanos)).isTrue();
    }

    @Test
    void answersCopiesByTheSameResponseWithoutAnyCurveOperation() {
        a.add(b);
        b.add(a);
        tunnelSimulation.fate = d -> d.type() == 1 ? new long[]{MILLIS} : new long[0];
        a.connect(b);
        tunnelSimulation.run(50 * MILLIS);

        assertThat(b.sent(2)).hasSize(2);
        assertThat(b.sent(2).get(0).to).isEqualTo(a1);
        assertThat(b.sent(2).get(1).to).isEqualTo(a2);
        assertThat(b.sent(2).get(0).bytes).isEqualTo(b.sent(2).get(1).bytes);
        assertThat(b.tunnel.curveOperations()).isEqualTo(5);
        assertThat(b.drops).isEmpty();
    }

    @Test
    void completesWhenTheFirstResponseIsLostByOneRepeatedOverTheOtherPath() {
        a.add(b);
        b.add(a);
        tunnelSimulation.fate = d -> d.to.equals(a1) ? new long[0] : new long[]{10 * MILLIS};
        a.send(b);
        tunnelSimulation.run(100 * MILLIS);

        assertThat(b.delivered).hasSize(1);
        assertThat(a.drops(DropReason.MALFORMED)).isZero();
    }

    @Test
    void repeatsAResponseAtMostFiveTimesASecondAndForFiveSeconds() {
        tunnelSimulation.fate = _ -> new long[0];
        a.add(b);
        b.add(a);
        a.connect(b);
        byte[] initiation = a.sent(1).getFirst().bytes;
        for (int i = 0; i < 20; i++) {
            b.receive(initiation, a1);
        }
        assertThat(b.sent(2)).hasSize(1 + 5);
        assertThat(b.drops(DropReason.RATE_LIMITED)).isEqualTo(14);

        tunnelSimulation.nowNanos += SECONDS;
        for (int i = 0; i < 20; i++) {
            b.receive(initiation, a1);
        }
        assertThat(b.sent(2)).hasSize(1 + 5 + 5);
        tunnelSimulation.nowNanos += 4 * SECONDS;
        b.receive(initiation, a1);
        assertThat(b.sent(2)).hasSize(1 + 5 + 5);
        assertThat(b.drops(DropReason.REPLAY)).isEqualTo(1);
    }

    @Test
    void learnsNothingFromCopies() {
        a.add(b);
        b.add(a);
        a.connect(b);
        tunnelSimulation.run(100 * MILLIS);
        byte[] initiation = a.sent(1).getFirst().bytes;
        Endpoint elsewhere = TunnelSimulation.endpoint("203.0.113.9", 9);
        a.send(b);
        byte[] data = a.sent(4).getLast().bytes;
        tunnelSimulation.run(100 * MILLIS);
        tunnelSimulation.forget();

        b.receive(initiation, elsewhere);
        b.receive(data, elsewhere);

        assertThat(b.peer(a).endpoint()).isEqualTo(a1);
        assertThat(b.events(Event.HeardFrom.class)).isEmpty();
        assertThat(b.drops(DropReason.DUPLICATE)).isEqualTo(1);
        assertThat(b.drops(DropReason.REPLAY)).isZero();
    }

    @Test
    void countsCopiesAsDuplicatesAndOnlyWhatIsTooOldAsReplays() {
        tunnelSimulation.connect(a, b);
        a.send(b);
        byte[] old = a.sent(4).getLast().bytes;
        tunnelSimulation.run(100 * MILLIS);
        b.receive(old, a2);
        assertThat(b.drops(DropReason.DUPLICATE)).isEqualTo(1);

        a.current(b).sealer.counter.set(20_000);
        a.send(b);
        tunnelSimulation.run(100 * MILLIS);
        b.receive(old, a2);
        assertThat(b.drops(DropReason.REPLAY)).isEqualTo(1);
    }

    @Test
    void tellsOfOtherAddressesWithoutMovingThere() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.forget();
        a.peer(b).setPaths(b2, List.of(b1));
        a.send(b);
        tunnelSimulation.run(100 * MILLIS);

        assertThat(b.delivered).hasSize(1);
        assertThat(b.peer(a).endpoint()).isEqualTo(a1);
        assertThat(b.events(Event.HeardFrom.class))
                .containsExactly(new Event.HeardFrom(a.tunnel.publicKey(), a2));
        assertThat(b.peer(a).lastHeardNanos()).isGreaterThan(b.peer(a).endpointHeardNanos());
    }

    @Test
    void transferFromAnotherAddressIsReportedSeldomAndCountedWhole() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.forget();
        a.peer(b).setPaths(b2, List.of(b1));
        b.peer(a).takeBytesFrom(a2);
        long before = b.peer(a).bytesReceived();
        for (int i = 0; i < 1_000; i++) {
            a.send(b);
            tunnelSimulation.run(MILLIS);
        }
        tunnelSimulation.run(100 * MILLIS);

        assertThat(b.delivered).hasSize(1_000);
        assertThat(b.events(Event.HeardFrom.class)).hasSizeBetween(50, 100);
        assertThat(b.peer(a).takeBytesFrom(a2)).isEqualTo(b.peer(a).bytesReceived() - before);
    }

    @Test
    void staysOnItsPathWhenTheSessionIsRenewedOverAnother() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.run(121 * SECONDS);
        tunnelSimulation.forget();
        tunnelSimulation.fate = d -> d.to.equals(b1) && d.type() == 1 ? new long[0] : new long[]{10 * MILLIS};
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(a.events(Event.SessionEstablished.class)).hasSize(1);
        assertThat(a.peer(b).endpoint()).isEqualTo(b1);
        assertThat(b.peer(a).endpoint()).isEqualTo(a1);
        assertThat(a.events(Event.HeardFrom.class)).containsExactly(new Event.HeardFrom(b.tunnel.publicKey(), b2));
    }

    @Test
    void spreadsTheInitiationInFlightToEndpointsThatBecomeKnown() {
        Peer peer = a.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(b.tunnel.publicKey()));
        b.add(a);
        peer.setPaths(TunnelSimulation.endpoint("198.51.100.1", 1), List.of());
        a.send(b);
        tunnelSimulation.run(3 * SECONDS);
        int before = a.sent(1).size();

        peer.setPaths(b1, List.of());
        a.connect(b);
        tunnelSimulation.run(100 * MILLIS);

        assertThat(b.delivered).hasSize(1);
        assertThat(a.sent(1).get(before).bytes).isEqualTo(a.sent(1).getFirst().bytes);
    }

    @Test
    void waitsForAnEndpointAndThenBeginsAtOnce() {
        Peer peer = a.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(b.tunnel.publicKey()));
        b.add(a);
        a.send(b);
        tunnelSimulation.run(3 * SECONDS);
        assertThat(tunnelSimulation.sent).isEmpty();

        peer.setPaths(b1, List.of());
        a.connect(b);
        tunnelSimulation.run(100 * MILLIS);

        assertThat(b.delivered).hasSize(1);
    }

    @Test
    void boundsTheEndpointsOfOneInitiation() {
        Peer peer = a.tunnel.add(tunnelSimulation.nowNanos, PeerSettings.meshd(b.tunnel.publicKey()));
        List<Endpoint> many = IntStream.range(1, 100).mapToObj(i -> TunnelSimulation.endpoint("10.9.9." + i, i))
                .toList();
        peer.setPaths(b1, many);
        a.connect(b);

        assertThat(a.sent(1)).hasSize(33);
    }

    @Test
    void sendsOneCopyToAStockPeerAndFollowsIt() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(3 * SECONDS);
        assertThat(a.sent(1)).hasSize(1);
        tunnelSimulation.forget();

        a.addresses = List.of(a2);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.peer(a).endpoint()).isEqualTo(a2);
        assertThat(b.events(Event.HeardFrom.class)).hasSize(1);
        b.send(a);
        tunnelSimulation.run(SECONDS);
        assertThat(a.delivered).hasSize(1);
    }

    @Test
    void asksAStockPeerByAHandshakeWhetherItIsWhereItIsHeard() {
        a.addStock(b);
        Peer peer = b.addStock(a);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(peer.credit(a1)).as("its own handshake has proven the first address").isNull();

        for (Endpoint next : List.of(a2, TunnelSimulation.endpoint("10.0.0.7", 7))) {
            tunnelSimulation.run(next.equals(a2) ? SECONDS : 6 * SECONDS);
            tunnelSimulation.forget();
            a.addresses = List.of(next);
            a.send(b);
            tunnelSimulation.run(11 * MILLIS);
            assertThat(b.sent(1)).as("though the last handshake was a moment ago").hasSize(1)
                    .allSatisfy(initiation -> assertThat(initiation.to).isEqualTo(next));
            tunnelSimulation.run(50 * MILLIS);
            assertThat(peer.endpoint()).isEqualTo(next);
            assertThat(peer.credit(next)).isNull();
        }
    }

    @Test
    void sendsToAnUnprovenAddressOfAStockPeerNoMoreThanItsShareAndTheRestWhereItWas() {
        a.addStock(b);
        Peer peer = b.addStock(a);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        tunnelSimulation.forget();
        a.send(b);
        int came = a.sent(4).getLast().bytes.length;
        // An attacker on the path replaces the source address by one where no host is.
        Endpoint elsewhere = TunnelSimulation.endpoint("203.0.113.9", 9);
        tunnelSimulation.fate = _ -> new long[0];
        b.receive(a.sent(4).getLast().bytes.clone(), elsewhere);
        for (int i = 0; i < 100; i++) {
            b.send(a);
        }

        assertThat(peer.endpoint()).isEqualTo(elsewhere);
        assertThat(
                tunnelSimulation.sent.stream().filter(d -> d.to.equals(elsewhere)).mapToInt(d -> d.bytes.length).sum())
                .isBetween(1, 3 * came);
        assertThat(b.sent(4).stream().filter(d -> d.to.equals(a1))).hasSizeGreaterThan(95);
    }

    @Test
    void followsAStockPeerAcrossFamiliesAndByItsHandshakes() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(130 * SECONDS);
        Endpoint v6 = TunnelSimulation.endpoint("2001:db8::1", 9998);
        a.addresses = List.of(v6);
        tunnelSimulation.fate = d -> d.type() == 4 ? new long[0] : new long[]{MILLIS};
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.peer(a).endpoint()).isEqualTo(v6);
    }

    @Test
    void movesNoEndpointForAPacketThatIsNotAuthentic() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        a.send(b);
        byte[] datagram = a.sent(4).getLast().bytes.clone();
        datagram[20] ^= 1;
        b.receive(datagram, a2);

        assertThat(b.peer(a).endpoint()).isEqualTo(a1);
        assertThat(b.drops(DropReason.MALFORMED)).isEqualTo(1);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(2);
    }

    @Test
    void movesTheEndpointEvenForAPacketWhoseSourceAnotherPeerOwns() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        Peer sender = b.peer(a);
        Peer victim = b.add(relay);
        Routes<Peer> routes = Routes.of(List.of(
                new Routes.Route<>(Prefix.around(IpAddress.of(new byte[]{10, 42, 0, 0}), 24), sender),
                new Routes.Route<>(Prefix.host(IpAddress.of(new byte[]{10, 42, 0, 9})), victim)));
        a.addresses = List.of(a2);
        a.send(b, TunnelSimulation.ip(9, 2, 60));
        a.send(b, TunnelSimulation.ip(8, 2, 60));
        tunnelSimulation.run(SECONDS);

        assertThat(b.peer(a).endpoint()).isEqualTo(a2);
        assertThat(routes.sourceOwner(b.delivered.get(1), 0)).isSameAs(victim);
        assertThat(routes.sourceOwner(b.delivered.get(2), 0)).isSameAs(sender);
    }

    @Test
    void leavesARoamedStockPeerWhereItIsWhenSettingsAreReadAgain() {
        a.addStock(b);
        Peer peer = b.addStock(a);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        a.addresses = List.of(a2);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        b.tunnel.update(tunnelSimulation.nowNanos, peer,
                new PeerSettings(a.tunnel.publicKey(), null, true, 0, List.of(a1, a2)));
        assertThat(peer.endpoint()).isEqualTo(a2);
        b.tunnel.update(tunnelSimulation.nowNanos, peer,
                new PeerSettings(a.tunnel.publicKey(), null, true, 0, List.of(b1)));
        assertThat(peer.endpoint()).isEqualTo(b1);
    }

    @Test
    void renewsASessionThatThePeerLost() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.run(6 * SECONDS);
        Host reborn = tunnelSimulation.host(2, new Tai64n(Long.MAX_VALUE, 0));
        reborn.addresses = List.of(b1, b2);
        reborn.add(a);

        a.tunnel.renew(tunnelSimulation.nowNanos, a.peer(b), a);
        tunnelSimulation.run(100 * MILLIS);
        a.send(b);
        tunnelSimulation.run(100 * MILLIS);

        assertThat(reborn.delivered).hasSize(1);
    }

    @Test
    void peerThatSaysAgainAndAgainThatItRunsAnewCausesNoFloodOfHandshakes() {
        tunnelSimulation.connect(a, b);
        tunnelSimulation.run(6 * SECONDS);
        tunnelSimulation.forget();
        for (int i = 0; i < 100; i++) {
            a.tunnel.startOver(tunnelSimulation.nowNanos, a.peer(b), a);
            tunnelSimulation.run(100 * MILLIS);
        }

        // Each initiation goes to both addresses of the peer. In ten seconds there is time for two, besides those that
        // skip the delay.
        assertThat(a.sent(1).stream().map(datagram -> datagram.sentNanos).distinct().count()).isBetween(2L, 5L);
        a.send(b);
        tunnelSimulation.run(6 * SECONDS);
        assertThat(b.delivered).hasSize(1);
    }
}
