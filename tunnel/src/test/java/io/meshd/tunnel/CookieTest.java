package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.HandshakeMessage.CookieReply;
import io.meshd.protocol.HandshakeMessage;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.util.Arrays;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class CookieTest {
    private final TunnelSimulation tunnelSimulation = new TunnelSimulation(5);
    private final Host a = tunnelSimulation.host(1);
    private final Host b = tunnelSimulation.host(2);
    private final Endpoint from = TunnelSimulation.endpoint("192.0.2.1", 4000);
    private final Endpoint to = TunnelSimulation.endpoint("192.0.2.2", 51820);
    private final CookieChecker checker = new CookieChecker(b.tunnel.publicKey(), new SplittableRandom(1));
    private final CookieGenerator cookieGenerator = new CookieGenerator(b.tunnel.publicKey(), false);

    private byte[] stamped(long nowNanos) {
        byte[] message = new byte[148];
        message[0] = 1;
        cookieGenerator.writeMacs(nowNanos, message, to);
        return message;
    }

    private boolean provesKey(byte[] message) {
        return checker.hasValidMac1(message, 0, message.length);
    }

    private boolean provesAddress(long nowNanos, byte[] message, Endpoint source) {
        return CookieChecker.hasValidMac2(checker.cookie(nowNanos, source), message, 0, message.length);
    }

    private CookieReply challenge(byte[] message, Endpoint source) {
        return checker.reply(checker.cookie(0, source), message, 0, message.length, 7);
    }

    @Test
    void forgetsAnEndpointOnlyOnceItsCookieWouldHaveExpired() {
        Endpoint other = TunnelSimulation.endpoint("192.0.2.3", 51820);
        CookieReply inTime = challenge(stamped(0), from);
        cookieGenerator.writeMacs(114 * SECONDS, new byte[148], other);
        assertThat(cookieGenerator.accept(114 * SECONDS, inTime, to)).isTrue();

        CookieReply late = challenge(stamped(120 * SECONDS), from);
        cookieGenerator.writeMacs(235 * SECONDS, new byte[148], other);
        assertThat(cookieGenerator.accept(235 * SECONDS, late, to)).isFalse();
    }

    @Test
    void provesTheKnowledgeOfTheKeyByTheFirstMac() {
        byte[] message = stamped(0);

        assertThat(provesKey(message)).isTrue();
        assertThat(provesAddress(0, message, from)).isFalse();
        for (int bit = 0; bit < (148 - 16) * 8; bit += 7) {
            byte[] flipped = message.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThat(provesKey(flipped)).isFalse();
        }
    }

    @Test
    void provesTheAddressByACookie() {
        CookieReply reply = challenge(stamped(0), from);
        assertThat(reply.receiver()).isEqualTo(7);
        assertThat(cookieGenerator.accept(0, reply, to)).isTrue();
        byte[] message = stamped(0);

        assertThat(provesAddress(0, message, from)).isTrue();
        assertThat(provesAddress(0, message, TunnelSimulation.endpoint("192.0.2.1", 4001))).isFalse();
        assertThat(provesAddress(0, message, TunnelSimulation.endpoint("192.0.2.3", 4000))).isFalse();
        assertThat(provesAddress(0, message, TunnelSimulation.endpoint("::ffff:0:192.0.2.1", 4000))).isFalse();
        message[140] ^= 1;
        assertThat(provesAddress(0, message, from)).isFalse();
    }

    @Test
    void takesACookieOnce() {
        CookieReply reply = challenge(stamped(0), from);

        assertThat(cookieGenerator.accept(0, reply, to)).isTrue();
        assertThat(cookieGenerator.accept(0, reply, to)).isFalse();
    }

    @Test
    void takesNoCookieForAnEarlierMessage() {
        CookieReply reply = challenge(stamped(0), from);
        byte[] other = new byte[148];
        other[9] = 1;
        cookieGenerator.writeMacs(0, other, to);

        assertThat(cookieGenerator.accept(0, reply, to)).isFalse();
    }

    @Test
    void takesNoCookieFromAnAddressThatNothingWasSentTo() {
        CookieReply reply = challenge(stamped(0), from);

        assertThat(cookieGenerator.accept(0, reply, from)).isFalse();
    }

    @Test
    void stopsUsingACookieFiveSecondsBeforeTheSecretChanges() {
        assertThat(cookieGenerator.accept(0, challenge(stamped(0), from), to)).isTrue();

        assertThat(provesAddress(0, stamped(114 * SECONDS), from)).isTrue();
        assertThat(Arrays.copyOfRange(stamped(115 * SECONDS), 132, 148)).containsOnly(0);
    }

    @Test
    void changesTheSecretEveryTwoMinutes() {
        assertThat(cookieGenerator.accept(0, challenge(stamped(0), from), to)).isTrue();
        byte[] message = stamped(0);

        assertThat(provesAddress(119 * SECONDS, message, from)).isTrue();
        assertThat(provesAddress(120 * SECONDS, message, from)).isFalse();
    }

    @Test
    void bindsARelayedCookieToRelayAndPeer() {
        Host relay = tunnelSimulation.host(3);
        Endpoint relayed = new Endpoint.Relayed(relay.identity, a.identity);
        assertThat(cookieGenerator.accept(0, challenge(stamped(0), relayed), to)).isTrue();
        byte[] message = stamped(0);

        assertThat(provesAddress(0, message, relayed)).isTrue();
        assertThat(provesAddress(0, message, new Endpoint.Relayed(b.identity, a.identity))).isFalse();
        assertThat(provesAddress(0, message, new Endpoint.Relayed(relay.identity, b.identity))).isFalse();
    }

    @Test
    void answersAnInitiationUnderLoadByACookieAtNoCurveOperation() {
        TunnelSimulation.addStock(a, b);
        b.underLoad = true;
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.sent(3)).hasSize(1);
        assertThat(b.sent(3).getFirst().bytes).hasSize(64);
        assertThat(b.tunnel.curveOperations()).isZero();
        assertThat(b.drops(DropReason.RATE_LIMITED)).isEqualTo(1);
        assertThat(a.sent(1)).hasSize(1);
        tunnelSimulation.run(5 * SECONDS);
        assertThat(b.delivered).hasSize(1);
        assertThat(a.sent(1)).hasSize(2);
    }

    @Test
    void answersAResponseUnderLoadByACookie() {
        TunnelSimulation.addStock(a, b);
        a.underLoad = true;
        b.underLoad = true;
        a.send(b);
        tunnelSimulation.run(20 * SECONDS);

        assertThat(b.sent(3)).hasSize(1);
        assertThat(a.sent(3)).hasSize(1);
        assertThat(b.delivered).hasSize(1);
        assertThat(a.sent(1)).hasSize(3);
    }

    @Test
    void makesASessionBetweenMeshdPeersUnderLoadWithinASecond() {
        a.add(b);
        b.add(a);
        a.underLoad = true;
        b.underLoad = true;
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).hasSize(1);
        assertThat(a.tunnel.curveOperations()).isEqualTo(3 + 2);
        assertThat(b.tunnel.curveOperations()).isEqualTo(5);
    }

    @Test
    void movesNoEndpointForACookie() {
        TunnelSimulation.addStock(a, b);
        b.underLoad = true;
        tunnelSimulation.fate = datagram -> datagram.type() == 3 ? new long[0] : new long[]{MILLIS};
        a.send(b);
        tunnelSimulation.run(100 * MILLIS);

        a.receive(b.sent(3).getFirst().bytes, TunnelSimulation.endpoint("203.0.113.5", 5));

        assertThat(a.peer(b).endpoint()).isEqualTo(b.addresses.getFirst());
        assertThat(a.drops).isEmpty();
    }

    @Test
    void refusesAForgedCookie() {
        a.addStock(b);
        a.send(b);
        var sent = (HandshakeMessage.Initiation) Objects
                .requireNonNull(HandshakeMessage.parse(a.sent(1).getFirst().bytes));
        byte[] forged = new byte[64];
        forged[0] = 3;
        for (int i = 0; i < 4; i++) {
            forged[4 + i] = (byte) (sent.sender() >>> (8 * i));
        }

        a.receive(forged, b.addresses.getFirst());

        assertThat(a.drops(DropReason.MALFORMED)).isEqualTo(1);
    }

    @Test
    void staysUnderLoadForOneSecondMore() {
        TunnelSimulation.addStock(a, b);
        a.connect(b);
        byte[] initiation = a.sent(1).getFirst().bytes;
        b.underLoad = true;
        b.receive(initiation, from);
        b.underLoad = false;
        tunnelSimulation.nowNanos += 999 * MILLIS;
        b.receive(initiation, from);
        assertThat(b.sent(3)).hasSize(2);

        tunnelSimulation.nowNanos += MILLIS;
        b.receive(initiation, from);
        assertThat(b.sent(3)).hasSize(2);
        assertThat(b.sent(2)).hasSize(1);
    }

    @Test
    void limitsASourceThatProvedItsAddressUnderLoad() {
        SourceLimiter limiter = new SourceLimiter();
        for (int host = 1; host <= 14; host++) {
            Endpoint source = host % 2 == 0
                    ? TunnelSimulation.endpoint("10.1.1." + host, 5)
                    : TunnelSimulation.endpoint("2001:db8:0:" + host + "::1", 5);
            for (int i = 0; i < 5; i++) {
                assertThat(limiter.allows(0, source)).isTrue();
            }
            assertThat(limiter.allows(0, source)).isFalse();
            assertThat(limiter.allows(49 * MILLIS, source)).isFalse();
            assertThat(limiter.allows(100 * MILLIS, source)).isTrue();
        }
        assertThat(limiter.size()).isEqualTo(14);
    }

    @Test
    void earnsOneHandshakeEveryFiftyMilliseconds() {
        SourceLimiter limiter = new SourceLimiter();
        for (int i = 0; i < 5; i++) {
            assertThat(limiter.allows(0, from)).isTrue();
        }
        assertThat(limiter.allows(0, from)).isFalse();
        assertThat(limiter.allows(50 * MILLIS, from)).isTrue();
        assertThat(limiter.allows(50 * MILLIS, from)).isFalse();
        assertThat(limiter.allows(150 * MILLIS, from)).isTrue();
        assertThat(limiter.allows(150 * MILLIS, from)).isTrue();
        assertThat(limiter.allows(150 * MILLIS, from)).isFalse();
    }

    @Test
    void countsPortsOfOneAddressAndAddressesOfOneSixtyFourAsOneSource() {
        SourceLimiter limiter = new SourceLimiter();
        for (int i = 0; i < 5; i++) {
            assertThat(limiter.allows(0, TunnelSimulation.endpoint("10.1.1.1", 5 + i))).isTrue();
            assertThat(limiter.allows(0, TunnelSimulation.endpoint("2001:db8::" + i, 5))).isTrue();
        }
        assertThat(limiter.allows(0, TunnelSimulation.endpoint("10.1.1.1", 77))).isFalse();
        assertThat(limiter.allows(0, TunnelSimulation.endpoint("2001:db8::99", 5))).isFalse();
        assertThat(limiter.allows(0, TunnelSimulation.endpoint("2001:db8:0:1::99", 5))).isTrue();
    }

    @Test
    void forgetsIdleSourcesAndBoundsThem() {
        SourceLimiter limiter = new SourceLimiter();
        for (int i = 0; i < SourceLimiter.SOURCES_MAX; i++) {
            limiter.allows(0,
                    TunnelSimulation.endpoint("10." + (i >>> 16) + "." + ((i >>> 8) & 255) + "." + (i & 255), 1));
        }
        assertThat(limiter.size()).isEqualTo(SourceLimiter.SOURCES_MAX);
        assertThat(limiter.allows(0, from)).isFalse();

        assertThat(limiter.allows(1001 * MILLIS, from)).isTrue();
        assertThat(limiter.size()).isEqualTo(1);
    }
}
