package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Frame.HybridAnswer;
import io.meshd.protocol.Frame.HybridOffer;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.TransportHeader;
import io.meshd.protocol.fragment.Reassembler;
import io.meshd.protocol.fragment.ReassemblyResult;
import io.meshd.testing.SuccessRate;
import io.meshd.tunnel.TunnelSimulation.Datagram;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.bouncycastle.crypto.kems.MLKEMExtractor;
import org.bouncycastle.crypto.params.MLKEMParameters;
import org.bouncycastle.crypto.params.MLKEMPrivateKeyParameters;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HybridExchangeTest {
    private static final int DATA_BYTES = 96;

    private final TunnelSimulation tunnelSimulation = new TunnelSimulation(24);
    private final Host a = hybrid(1);
    private final Host b = hybrid(2);

    private Host hybrid(int number) {
        Host host = tunnelSimulation.host(number);
        host.tunnel.offerHybridKeys();
        return host;
    }

    private static @Nullable Keypair hybridOf(Host host, Host other) {
        return host.current(other).sharedHybrid();
    }

    private void talk(int times) {
        for (int i = 0; i < times; i++) {
            a.send(b);
            b.send(a);
            tunnelSimulation.run(50 * MILLIS);
        }
    }

    /** The receiver indices from handshakes, which sessions with the handshake's keys use. */
    private Set<Integer> announced() {
        Set<Integer> indices = new HashSet<>();
        for (Datagram datagram : tunnelSimulation.sent) {
            if (datagram.type() < 3) {
                indices.add(TransportHeader.receiver(datagram.bytes, 0));
            }
        }
        return indices;
    }

    /** Number of host packets that were encrypted with the handshake's keys. Those of {@link #talk} have 96 bytes. */
    private long dataUnderFirstKeys() {
        Set<Integer> announced = announced();
        return tunnelSimulation.sent.stream()
                .filter(datagram -> datagram.type() == 4 && datagram.bytes.length == DATA_BYTES
                        && announced.contains(TransportHeader.receiver(datagram.bytes, 0)))
                .count();
    }

    @Test
    void bothSidesChangeToHybridKeysWithinARoundTripAndLoseNothing() {
        tunnelSimulation.connect(a, b);
        talk(5);

        assertThat(hybridOf(a, b)).isNotNull();
        assertThat(hybridOf(b, a)).isNotNull();
        assertThat(a.delivered).hasSize(5);
        assertThat(b.delivered).hasSize(5);
        assertThat(dataUnderFirstKeys()).isZero();
        assertThat(a.drops).doesNotContainKey(DropReason.MALFORMED);
        // With the headers of IPv4 and UDP. The other packets of a new session do not change.
        assertThat(tunnelSimulation.sent.stream().filter(datagram -> datagram.bytes.length > 600)
                .mapToInt(datagram -> datagram.bytes.length + 28)).hasSize(3).satisfies(
                        sizes -> assertThat(sizes.stream().mapToInt(Integer::intValue).sum()).isLessThan(2_600));
    }

    /**
     * An attacker has recorded everything and can compute all X25519 secrets, as a quantum computer may one day. He can
     * decrypt the handshake and both frames of the exchange, but no packet.
     */
    @Test
    void whoKnowsEveryX25519SecretOpensTheFirstKeysAlone() {
        a.add(b);
        b.add(a);
        a.connect(b);
        tunnelSimulation.run(100 * MILLIS);
        talk(5);
        byte[] initiation = a.sent(1).getFirst().bytes;
        byte[] response = b.sent(2).getFirst().bytes;
        NoiseResponder replay = new NoiseResponder(new DiffieHellman(), LocalNode.handshakeState(),
                b.tunnel.publicKey().bytes());
        byte[] initiator = Objects.requireNonNull(replay.readStatic(b.key.copyOfSecret(), slice(initiation, 8, 32),
                slice(initiation, 40, 48)));
        byte[] staticStatic = Objects.requireNonNull(new DiffieHellman().agree(b.key.copyOfSecret(), initiator));
        assertThat(replay.readPayload(staticStatic, slice(initiation, 88, 28))).isNotNull();
        byte[] ephemeral = b.drawn.stream().filter(bytes -> bytes.length == 32 && Arrays.equals(
                new DiffieHellman().publicKey(bytes.clone()), slice(response, 12, 32))).findFirst().orElseThrow();
        assertThat(replay.writeResponse(ephemeral.clone(), new byte[32], new byte[0]))
                .isEqualTo(slice(response, 12, 48));
        SessionSecret secret = replay.state().exporter();
        SessionKey[] first = replay.state().split();

        List<byte[]> opened = new ArrayList<>();
        List<Datagram> sealed = new ArrayList<>();
        for (Datagram datagram : tunnelSimulation.sent) {
            if (datagram.type() == 4) {
                byte[] inner = open(datagram.from == a ? first[0] : first[1], datagram.bytes);
                if (inner == null) {
                    sealed.add(datagram);
                } else if (inner.length > 0) {
                    opened.add(inner);
                }
            }
        }

        assertThat(opened).allMatch(inner -> FrameCodec.isFrames(inner[0])).hasSize(3);
        assertThat(sealed.stream().filter(datagram -> datagram.bytes.length == DATA_BYTES)).hasSize(10);

        // With the seed of the ML-KEM key, the attacker can decrypt the packets. So only that secret was missing.
        Reassembler reassembler = new Reassembler();
        HybridOffer offer = null;
        HybridAnswer answer = null;
        for (byte[] inner : opened) {
            for (Frame frame : frames(inner)) {
                List<Frame> whole = frame instanceof Frame.Fragment piece
                        ? reassembler.accept(tunnelSimulation.nowNanos,
                                piece) instanceof ReassemblyResult.Complete(var message)
                                        ? frames(message.toArray())
                                        : List.of()
                        : List.of(frame);
                offer = whole.stream().filter(HybridOffer.class::isInstance).map(HybridOffer.class::cast).findFirst()
                        .orElse(offer);
                answer = whole.stream().filter(HybridAnswer.class::isInstance).map(HybridAnswer.class::cast)
                        .findFirst().orElse(answer);
            }
        }
        byte[] seed = a.drawn.stream().filter(bytes -> bytes.length == 64).findFirst().orElseThrow();
        byte[] shared = new MLKEMExtractor(new MLKEMPrivateKeyParameters(MLKEMParameters.ml_kem_768, seed))
                .extractSecret(Objects.requireNonNull(answer).ciphertext().toArray());
        HybridKeys keys = HybridKeys.derive(secret, CipherSuite.CHACHA20_POLY1305, Objects.requireNonNull(offer),
                answer, shared);
        assertThat(sealed).allMatch(datagram -> open(
                datagram.from == a ? keys.fromInitiator : keys.fromResponder, datagram.bytes) != null);
    }

    private static List<Frame> frames(byte[] inner) {
        return FrameCodec.decode(inner, 0, inner.length) instanceof Decoded.Message<List<Frame>>(var frames)
                ? frames
                : List.of();
    }

    private static byte[] slice(byte[] from, int offset, int length) {
        return Arrays.copyOfRange(from, offset, offset + length);
    }

    private static byte @Nullable [] open(SessionKey key, byte[] datagram) {
        byte[] inner = new byte[datagram.length - 32];
        int length = PacketCiphers.ofJdk(key.suite()).open(key, TransportHeader.counter(datagram, 0), datagram, 16,
                datagram.length - 16, inner, 0);
        return length < 0 ? null : inner;
    }

    @Test
    void noForgedFrameOfATrustedPeerChangesASessionThatHasItsKeys() {
        tunnelSimulation.connect(a, b);
        talk(2);
        Keypair before = hybridOf(b, a);
        for (int i = 0; i < 200; i++) {
            byte[] key = new byte[HybridOffer.KEY_BYTES];
            byte[] ciphertext = new byte[HybridAnswer.CIPHERTEXT_BYTES];
            byte[] confirmation = new byte[HybridAnswer.CONFIRMATION_BYTES];
            tunnelSimulation.random.nextBytes(key);
            tunnelSimulation.random.nextBytes(ciphertext);
            int session = tunnelSimulation.random.nextBoolean()
                    ? b.current(a).localIndex
                    : tunnelSimulation.random.nextInt();
            b.tunnel.handle(tunnelSimulation.nowNanos, b.peer(a),
                    new HybridOffer(session, tunnelSimulation.random.nextInt(),
                            1 + tunnelSimulation.random.nextInt(127), tunnelSimulation.random.nextBoolean(),
                            Bytes.copyOf(key)),
                    b);
            a.tunnel.handle(tunnelSimulation.nowNanos, a.peer(b),
                    new HybridAnswer(a.current(b).localIndex, tunnelSimulation.random.nextInt(),
                            1 + tunnelSimulation.random.nextInt(127), Bytes.copyOf(ciphertext),
                            Bytes.copyOf(confirmation)),
                    a);
        }
        a.delivered.clear();
        b.delivered.clear();
        talk(3);

        assertThat(hybridOf(b, a)).isSameAs(before);
        assertThat(a.delivered).hasSize(3);
        assertThat(b.delivered).hasSize(3);
        assertThat(b.tunnel.indicesInUse()).isEqualTo(2);
    }

    @Test
    void anOfferWithoutAKeyAndAWrongAnswerLeaveTheSessionAsItIs() {
        Host plain = tunnelSimulation.host(6);
        tunnelSimulation.connect(a, plain);
        int session = a.current(plain).localIndex;
        assertThat(a.tunnel.handle(tunnelSimulation.nowNanos, a.peer(plain), new HybridAnswer(session, 7, 1,
                Bytes.copyOf(new byte[HybridAnswer.CIPHERTEXT_BYTES]),
                Bytes.copyOf(new byte[HybridAnswer.CONFIRMATION_BYTES])), a)).isFalse();
        plain.connect(a);
        Host other = tunnelSimulation.host(7);
        other.add(b);
        b.add(other);
        other.connect(b);
        tunnelSimulation.run(100 * MILLIS);
        byte[] noKey = new byte[HybridOffer.KEY_BYTES];
        Arrays.fill(noKey, (byte) 0xff);
        assertThat(b.tunnel.handle(tunnelSimulation.nowNanos, b.peer(other),
                new HybridOffer(b.current(other).localIndex, 7, 3, false, Bytes.copyOf(noKey)), b)).isFalse();

        a.send(plain);
        plain.send(a);
        other.send(b);
        b.send(other);
        tunnelSimulation.run(50 * MILLIS);

        assertThat(List.of(a, b, plain, other)).allMatch(host -> host.delivered.size() == 1);
    }

    @Test
    void aRenewalSendsNothingUnderTheWeakerKeys() {
        tunnelSimulation.connect(a, b);
        talk(2);
        for (int second = 0; second < 400; second++) {
            a.send(b);
            b.send(a);
            tunnelSimulation.run(SECONDS);
        }

        assertThat(a.sent(1).size() + b.sent(1).size()).isGreaterThanOrEqualTo(4);
        assertThat(a.delivered).hasSize(402);
        assertThat(b.delivered).hasSize(402);
        assertThat(dataUnderFirstKeys()).isZero();
    }

    private void idle(int minutes) {
        for (int i = 0; i < minutes * 6; i++) {
            a.send(b);
            b.send(a);
            tunnelSimulation.run(10 * SECONDS);
        }
    }

    /** An answer with a ciphertext is the only datagram of this size. */
    private long encapsulations() {
        return b.sent(4).stream().filter(datagram -> datagram.bytes.length > HybridAnswer.CIPHERTEXT_BYTES).count();
    }

    @ParameterizedTest
    @CsvSource({"true, 1, 2", "false, 25, 35"})
    void idleSessionsAreChainedForAnHourIfThePeerCan(boolean can, long least, long most) {
        tunnelSimulation.connect(a, b);
        a.peer(b).setChainsKeys(can);
        talk(2);
        idle(55);
        assertThat(encapsulations()).isBetween(least, can ? least : most);
        idle(10);
        assertThat(encapsulations()).isBetween(least + 1, most);
        assertThat(a.delivered).hasSize(2 + 65 * 6);
        assertThat(dataUnderFirstKeys()).isZero();
    }

    @Test
    void busySessionsAreNotChained() {
        tunnelSimulation.connect(a, b);
        a.peer(b).setChainsKeys(true);
        talk(100);
        idle(3);
        assertThat(encapsulations()).isEqualTo(2);
    }

    @Test
    void peerThatHasLostItsChainGetsANewEncapsulation() {
        tunnelSimulation.connect(a, b);
        a.peer(b).setChainsKeys(true);
        talk(2);
        b.peer(a).machine.exchange.close();
        idle(3);
        assertThat(encapsulations()).isEqualTo(2);
        assertThat(hybridOf(b, a)).isNotNull();
        assertThat(dataUnderFirstKeys()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void lossRepetitionAndAnyOrderOnlyDelayTheChange(long seed) {
        TunnelSimulation rough = new TunnelSimulation(seed);
        Host c = rough.host(3);
        Host d = rough.host(4);
        c.tunnel.offerHybridKeys();
        d.tunnel.offerHybridKeys();
        rough.connect(c, d);
        rough.fate = datagram -> datagram.bytes.length < 600
                ? new long[]{rough.random.nextLong(60 * MILLIS)}
                : new long[]{rough.random.nextInt(3) == 0 ? -1 : rough.random.nextLong(200 * MILLIS),
                        rough.random.nextInt(3) == 0 ? rough.random.nextLong(900 * MILLIS) : -1};
        int sent = 0;
        for (int second = 0; second < 130; second++) {
            for (int i = 0; i < 5; i++) {
                c.send(d);
                d.send(c);
                rough.run(200 * MILLIS);
            }
            sent += 5;
        }
        rough.run(SECONDS);

        assertThat(c.delivered).hasSize(sent);
        assertThat(d.delivered).hasSize(sent);
        boolean haveChanged = hybridOf(c, d) != null && hybridOf(d, c) != null;

        // If all five copies of a frame are lost, the next session gets the keys.
        rough.fate = _ -> new long[]{MILLIS};
        for (int second = 0; second < 130; second++) {
            c.send(d);
            d.send(c);
            rough.run(SECONDS);
        }
        assertThat(hybridOf(c, d)).isNotNull();
        assertThat(hybridOf(d, c)).isNotNull();
        // Two of five offers lose one of their two fragments here, and all five do in one session of a hundred.
        SuccessRate.assertMostly(98, () -> assertThat(haveChanged).as("changed despite the loss").isTrue());
    }

    @Test
    void aPeerThatDoesNotAnswerKeepsItsSession() {
        Host old = tunnelSimulation.host(5);
        tunnelSimulation.connect(a, old);
        for (int second = 0; second < 300; second++) {
            a.send(old);
            old.send(a);
            tunnelSimulation.run(SECONDS);
        }

        assertThat(old.delivered).hasSize(300);
        assertThat(a.delivered).hasSize(300);
        assertThat(hybridOf(a, old)).isNull();
        assertThat(old.drops(DropReason.UNKNOWN_FRAME)).as("five offers at first, then one a session").isBetween(5, 8);
        assertThat(a.tunnel.indicesInUse()).isLessThanOrEqualTo(3);
    }

    /** Restarts the second host. It loses its sessions, but its timestamps continue. */
    private Host restartB() {
        Host again = tunnelSimulation.host(2,
                new Tai64n((tunnelSimulation.nowNanos + TunnelSimulation.WALL_CLOCK_OFFSET_NANOS) / SECONDS + 10, 0));
        again.tunnel.offerHybridKeys();
        again.add(a);
        return again;
    }

    @Test
    void aPeerThatLostItsStateIsReachedAtOnce() {
        tunnelSimulation.connect(a, b);
        talk(3);
        Host again = restartB();
        tunnelSimulation.run(10 * SECONDS);
        again.connect(a);
        tunnelSimulation.run(100 * MILLIS);
        a.delivered.clear();

        a.send(again);
        again.send(a);
        tunnelSimulation.run(50 * MILLIS);

        assertThat(again.delivered).hasSize(1);
        assertThat(a.delivered).hasSize(1);
        assertThat(hybridOf(a, again)).isNotNull();
    }

    /**
     * The restarted host's first packet shows that it may have lost the keys, so the first answer must not use them.
     */
    @Test
    void whoComesBackHearsTheFirstAnswer() {
        tunnelSimulation.connect(a, b);
        talk(3);
        Host again = restartB();
        tunnelSimulation.run(6 * SECONDS);
        a.delivered.clear();
        tunnelSimulation.fate = datagram -> new long[]{
                datagram.bytes.length > 600 ? 300 * MILLIS : tunnelSimulation.delayNanos()};

        again.send(a);
        while (a.delivered.isEmpty()) {
            tunnelSimulation.run(MILLIS);
        }
        a.send(again);
        tunnelSimulation.run(11 * MILLIS);

        assertThat(again.delivered).hasSize(1);
    }

    @Test
    void whoOnlyListensShowsThatItHasTheKeysWhateverIsLost() {
        Set<Datagram> lost = new HashSet<>();
        tunnelSimulation.fate = datagram -> {
            // The initiator's first packets under the new keys are lost.
            boolean isFirst = datagram.from == a && datagram.type() == 4 && lost.size() < 2
                    && !announced().contains(TransportHeader.receiver(datagram.bytes, 0)) && lost.add(datagram);
            return new long[]{isFirst ? -1 : tunnelSimulation.delayNanos()};
        };
        tunnelSimulation.connect(a, b);
        for (int i = 0; i < 20; i++) {
            b.send(a);
            tunnelSimulation.run(100 * MILLIS);
        }

        assertThat(lost).hasSize(2);
        assertThat(hybridOf(b, a)).isNotNull();
        assertThat(a.delivered).hasSize(20);
    }

    @Test
    void twoHandshakesThatCrossEndWithHybridKeysOnBothSides() {
        a.add(b);
        b.add(a);
        a.connect(b);
        b.connect(a);
        tunnelSimulation.run(200 * MILLIS);
        talk(5);

        assertThat(hybridOf(a, b)).isNotNull();
        assertThat(hybridOf(b, a)).isNotNull();
        assertThat(a.delivered).hasSize(5);
        assertThat(b.delivered).hasSize(5);
    }

    @Test
    void forgettingAPeerFreesEveryIndex() {
        tunnelSimulation.connect(a, b);
        talk(2);
        assertThat(a.tunnel.indicesInUse()).isEqualTo(2);

        a.tunnel.remove(a.peer(b));

        assertThat(a.tunnel.indicesInUse()).isZero();
        List.of(b).forEach(host -> assertThat(host.tunnel.indicesInUse()).isEqualTo(2));
    }
}
