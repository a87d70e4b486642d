package io.meshd.nat.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.RelayReason;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.Property;
import io.meshd.testing.RecordingOutbox;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class RelayServerTest {
    private static final long SECONDS = 1_000_000_000L;

    private final RelayServer server = new RelayServer(new SplittableRandom(1));
    private final RecordingOutbox out = new RecordingOutbox();
    private long now = -5 * SECONDS;

    static PublicKey key(int number) {
        byte[] encoded = new byte[PublicKey.BYTES];
        encoded[0] = (byte) number;
        encoded[1] = (byte) (number >>> 8);
        return PublicKey.of(encoded);
    }

    private int opened(int from, int to) {
        server.open(now, key(from), new Frame.RelayOpen(key(to)), RelayReachability.DIRECT, out);
        return out.frames().stream().map(RecordingOutbox.SentFrame::frame)
                .filter(Frame.RelayChannel.class::isInstance).map(Frame.RelayChannel.class::cast).toList().getLast()
                .channel();
    }

    private void assertRefused(PublicKey from, PublicKey to, RelayReachability relayReachability, RelayReason reason) {
        out.clear();
        server.open(now, from, new Frame.RelayOpen(to), relayReachability, out);
        assertThat(out.frames()).containsExactly(
                new RecordingOutbox.SentFrame(from, null, new Frame.RelayClose(true, 0, reason, to)));
    }

    @Test
    void tellsTheFarEndBeforeItAnswers() {
        server.serve(true, 32, out);
        int channel = opened(1, 2);
        assertThat(out.frames()).containsExactly(
                new RecordingOutbox.SentFrame(key(2), null, new Frame.RelayChannel(channel, key(1))),
                new RecordingOutbox.SentFrame(key(1), null, new Frame.RelayChannel(channel, key(2))));
        assertThat(server.takeChanged()).isTrue();
        assertThat(server.takeChanged()).isFalse();
    }

    @Test
    void hasOneChannelForAPairWhoeverAsks() {
        server.serve(true, 32, out);
        int channel = opened(1, 2);
        assertThat(opened(2, 1)).isEqualTo(channel);
        assertThat(opened(1, 2)).isEqualTo(channel);
        assertThat(server.channels()).hasSize(1);
    }

    @Test
    void idlePeersGiveTheirPlacesOnlyToPeersWithPackets() {
        server.serve(true, 4, out);
        opened(1, 2);
        server.open(now, key(3), new Frame.RelayOpen(key(4), false, true), RelayReachability.DIRECT, out);

        server.open(now, key(5), new Frame.RelayOpen(key(6), false, true), RelayReachability.DIRECT, out);
        assertThat(server.channels()).extracting(ServedChannel::first).containsExactly(key(1), key(3));

        opened(5, 6);
        assertThat(server.channels()).extracting(ServedChannel::first).containsExactly(key(1), key(5));
        assertRefused(key(3), key(4), RelayReachability.DIRECT, RelayReason.QUOTA);

        now += 100 * SECONDS;
        opened(5, 6);
        opened(3, 4);
        assertThat(server.channels()).extracting(ServedChannel::first).containsExactly(key(5), key(3));
    }

    @Test
    void idlePeersDoNotCountAsKeptOut() {
        server.serve(true, 2, out);
        for (int i = 0; i < 5; i++, now += 30 * SECONDS) {
            opened(1, 2);
            server.open(now, key(3), new Frame.RelayOpen(key(4), false, true), RelayReachability.DIRECT, out);
            server.open(now, key(5), new Frame.RelayOpen(key(6)), RelayReachability.DIRECT, out);
        }

        assertThat(server.keptOut(now)).containsExactly(key(5));
    }

    @Test
    void refusesWithTheReason() {
        assertRefused(key(1), key(2), RelayReachability.DIRECT, RelayReason.NOT_SERVING);
        server.serve(true, 4, out);
        assertRefused(key(1), key(2), RelayReachability.STRANGER, RelayReason.UNKNOWN_PEER);
        assertRefused(key(1), key(1), RelayReachability.DIRECT, RelayReason.UNKNOWN_PEER);
        assertRefused(key(1), key(2), RelayReachability.AWAY, RelayReason.UNREACHABLE);
        opened(1, 2);
        opened(3, 4);
        opened(1, 3);
        assertThat(server.keptOut(now)).isEmpty();
        assertRefused(key(5), key(1), RelayReachability.DIRECT, RelayReason.QUOTA);
        assertThat(server.peersServed()).isEqualTo(4);
        assertThat(server.counters().refused()).isEqualTo(5);
        assertThat(server.keptOut(now)).as("while it may find a direct path").isEmpty();
        now += 60 * SECONDS;
        assertRefused(key(5), key(2), RelayReachability.DIRECT, RelayReason.QUOTA);
        assertThat(server.keptOut(now)).as("for another peer").isEmpty();
        assertRefused(key(5), key(1), RelayReachability.DIRECT, RelayReason.QUOTA);
        assertThat(server.keptOut(now)).containsExactly(key(5));
        assertThat(server.keptOut(now + 3_600 * SECONDS)).isEmpty();
        server.serve(true, 5, out);
        assertThat(server.keptOut(now)).isEmpty();
    }

    @Test
    void boundsTheChannelsOfOnePeer() {
        server.serve(true, 4_096, out);
        for (int i = 0; i < RelayServer.CHANNELS_OF_PEER_MAX; i++) {
            now += SECONDS;
            opened(1, 100 + i);
        }
        now += SECONDS;
        assertRefused(key(1), key(99), RelayReachability.DIRECT, RelayReason.QUOTA);
        assertRefused(key(99), key(1), RelayReachability.DIRECT, RelayReason.QUOTA);
    }

    @Test
    void answersSoManyQuestionsASecond() {
        server.serve(true, 32, out);
        for (int i = 0; i < 1_000; i++) {
            server.open(now, key(1), new Frame.RelayOpen(key(2)), RelayReachability.AWAY, out);
        }
        assertThat(out.frames()).hasSize(64);
        now += SECONDS;
        out.clear();
        for (int i = 0; i < 1_000; i++) {
            server.unknown(now, key(1), 5, out);
        }
        assertThat(out.frames()).hasSize(8);
        // One peer's flood does not affect others.
        out.clear();
        opened(3, 4);
        assertThat(out.frames()).hasSize(2);
    }

    @Test
    void endsWithTheSessionOfEitherEnd() {
        server.serve(true, 32, out);
        int first = opened(1, 2);
        int second = opened(1, 3);
        out.clear();
        server.lost(key(1), out);
        assertThat(out.frames()).containsExactlyInAnyOrder(
                new RecordingOutbox.SentFrame(key(2), null, new Frame.RelayClose(true, first, RelayReason.GONE, null)),
                new RecordingOutbox.SentFrame(key(3), null,
                        new Frame.RelayClose(true, second, RelayReason.GONE, null)));
        assertThat(server.channels()).isEmpty();
        assertThat(server.peersServed()).isZero();
    }

    @Test
    void endsWhatNobodyUsesAndNothingElse() {
        server.serve(true, 32, out);
        opened(1, 2);
        opened(3, 4);
        for (int i = 0; i < 30; i++) {
            now = Math.max(now + SECONDS, server.nextDeadlineNanos());
            server.channels().iterator().next().used(now);
            server.handleTimeout(now, out);
        }
        assertThat(server.channels()).singleElement().matches(servedChannel -> servedChannel.joins(key(1)));
        server.lost(key(2), out);
        now = server.nextDeadlineNanos();
        server.handleTimeout(now, out);
        assertThat(server.nextDeadlineNanos()).isEqualTo(Deadlines.NEVER);
    }

    @Test
    void thirdPartiesCannotEndAChannelOrLearnWhoseItIs() {
        server.serve(true, 32, out);
        int channel = opened(1, 2);
        out.clear();
        for (RelayReason reason : RelayReason.values()) {
            server.closed(now, key(3), new Frame.RelayClose(false, channel, reason, null), out);
        }
        assertThat(out.frames()).hasSize(7).allMatch(sent -> sent.peer().equals(key(3))
                && sent.frame().equals(new Frame.RelayClose(true, channel, RelayReason.GONE, null)));
        assertThat(server.channels()).hasSize(1);
    }

    @Test
    void endThatForgotIsToldAgain() {
        server.serve(true, 32, out);
        int channel = opened(1, 2);
        out.clear();
        server.closed(now, key(2), new Frame.RelayClose(false, channel, RelayReason.WHICH, null), out);
        assertThat(out.frames()).containsExactly(
                new RecordingOutbox.SentFrame(key(2), null, new Frame.RelayChannel(channel, key(1))));
        out.clear();
        server.closed(now, key(2), new Frame.RelayClose(false, channel, RelayReason.REFUSED, null), out);
        assertThat(out.frames()).containsExactly(new RecordingOutbox.SentFrame(key(1), null,
                new Frame.RelayClose(true, channel, RelayReason.REFUSED, null)));
    }

    @Test
    void farEndThatTakesNothingIsLeftInPeace() {
        server.serve(true, 32, out);
        int channel = opened(1, 2);
        server.closed(now, key(2), new Frame.RelayClose(false, channel, RelayReason.REFUSED, null), out);
        assertRefused(key(1), key(2), RelayReachability.DIRECT, RelayReason.REFUSED);
        // But it can still open channels itself, and accept those of other peers.
        opened(2, 1);
        opened(3, 2);
        server.lost(key(2), out);
        now += 30 * SECONDS;
        out.clear();
        opened(1, 2);
        assertThat(out.frames()).hasSize(2);
    }

    @Test
    void stoppingToServeEndsEverything() {
        server.serve(true, 32, out);
        opened(1, 2);
        opened(1, 3);
        out.clear();
        server.serve(false, 32, out);
        assertThat(out.frames()).hasSize(4).allMatch(sent -> sent.frame() instanceof Frame.RelayClose close
                && close.reason() == RelayReason.NOT_SERVING);
        assertThat(server.channels()).isEmpty();
    }

    @Test
    void staysWithinItsBoundsWhateverHappens() {
        Property.forAll(200, random -> {
            RelayServer server = new RelayServer(random);
            long at = 0;
            server.serve(true, 6, out);
            for (int i = 0; i < 300; i++) {
                at += random.nextLong(SECONDS);
                act(server, random, at);
                List<ServedChannel> channels = new ArrayList<>(server.channels());
                Set<Set<PublicKey>> pairs = new HashSet<>();
                Set<PublicKey> ends = new HashSet<>();
                for (ServedChannel servedChannel : channels) {
                    assertThat(servedChannel.first()).isNotEqualTo(servedChannel.second());
                    assertThat(servedChannel.channel()).isPositive();
                    assertThat(pairs.add(Set.of(servedChannel.first(), servedChannel.second()))).isTrue();
                    ends.addAll(List.of(servedChannel.first(), servedChannel.second()));
                }
                assertThat(server.peersServed()).isEqualTo(ends.size()).isLessThanOrEqualTo(6);
                out.clear();
            }
        });
    }

    private void act(RelayServer server, RandomGenerator random, long at) {
        PublicKey one = key(random.nextInt(10));
        PublicKey other = key(random.nextInt(10));
        int channel = server.channels().stream().skip(random.nextInt(3)).findFirst().map(ServedChannel::channel)
                .orElse(1);
        switch (random.nextInt(6)) {
            case 0, 1 -> server.open(at, one, new Frame.RelayOpen(other), RelayReachability.DIRECT, out);
            case 2 ->
                server.open(at, one, new Frame.RelayOpen(other), RelayReachability.values()[random.nextInt(3)], out);
            case 3 -> server.closed(at, one, new Frame.RelayClose(false, channel,
                    RelayReason.values()[random.nextInt(RelayReason.values().length)], null), out);
            case 4 -> server.lost(one, out);
            default -> server.handleTimeout(at, out);
        }
    }

    @Test
    void limitsBytesAndLetsBurstsPass() {
        ByteLimit limit = new ByteLimit(now, 100_000);
        long passed = 0;
        for (int ms = 0; ms < 10_000; ms++) {
            passed += limit.allows(now + ms * 1_000_000L, 1_000) ? 1_000 : 0;
        }
        assertThat(passed).isBetween(1_000_000L, 1_026_000L);
        ByteLimit small = new ByteLimit(now, 100);
        assertThat(small.allows(now, 1_000)).as("more than the bucket, once").isTrue();
        assertThat(small.allows(now + 9 * SECONDS, 1_000)).isFalse();
        assertThat(small.allows(now + 10 * SECONDS, 1_000)).isTrue();
        ByteLimit none = new ByteLimit(now, 0);
        for (int i = 0; i < 1_000; i++) {
            assertThat(none.allows(now, 65_000)).isTrue();
        }
    }

    @Test
    void wordOfAnEndCountsOnlyIfTheAdministratorsOrTheFarEndAgree() {
        server.serve(true, 8, out);
        server.serveFallback(true, false, out);
        opened(1, 2);
        assertThat(server.channels()).singleElement().returns(true, ServedChannel::isFallback);

        server.serveFallback(true, true, out);
        assertThat(server.channels()).singleElement().returns(false, ServedChannel::isFallback);
        server.serveFallback(true, false, out);
        assertThat(server.channels()).singleElement().returns(true, ServedChannel::isFallback);

        // Without fallback relays, the far end accepts only one that it has marked.
        server.serveFallback(false, false, out);
        assertThat(server.channels()).singleElement().returns(false, ServedChannel::isFallback);
    }
}
