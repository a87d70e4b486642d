package io.meshd.nat.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.SignallingContext;
import io.meshd.nat.TwoNodes;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PortSearchMessage;
import io.meshd.protocol.PortSearchMessage.Step;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.SignalStatement;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.RecordingOutbox;
import io.meshd.testing.TestSeeds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests one node that good and bad peers ask for a port search. Other tests run both sides in simulated networks. */
class PortSearchTest {
    private static final long SECONDS = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECONDS;
    private static final Endpoint.Direct RELAY_PLACE = TwoNodes.direct("198.51.100.99");
    private static final String VICTIM = "203.0.113.50";

    private final SplittableRandom random = TestSeeds.random(7);
    private final Identity self = Identity.generate(random);
    private final PublicKey relay = Identity.generate(random).publicKey();
    private final Paths paths = new Paths(self.publicKey(), random);
    private final RecordingOutbox out = new RecordingOutbox();
    private final List<Word> said = new ArrayList<>();
    private final Set<Integer> sockets = new HashSet<>();
    private final World world = new World();
    private final PortSearch search = new PortSearch(self.publicKey(), paths, world, world, random,
            (to, word, _, _) -> said.add(new Word(to, word.step())));
    /** The datagrams of searches, with time and destination. */
    private final List<Sent> searched = new ArrayList<>();
    private MappingBehaviour mapping = MappingBehaviour.ENDPOINT_INDEPENDENT;
    private boolean isRelayHeard = true;
    private long now = -5 * SECONDS;
    private long sequence;

    private record Word(PublicKey to, Step step) {}

    private record Sent(long atNanos, Endpoint.Direct to) {}

    /** All peers are wanted, and reachable only through the relay. */
    private final class World implements SignallingContext, LocalSockets {
        @Override
        public boolean isWanted(PublicKey peer) {
            return true;
        }

        @Override
        public boolean isNeededForRelaying(PublicKey peer) {
            return false;
        }

        @Override
        public boolean isFallbackRelay(PublicKey relay) {
            return false;
        }

        @Override
        public boolean hasSession(PublicKey peer) {
            return true;
        }

        @Override
        public void replaceSilentSession(PublicKey peer, Outbox out) {}

        @Override
        public List<PublicKey> messengers(PublicKey to) {
            return List.of(relay);
        }

        @Override
        public List<SignalCandidate> ownCandidates() {
            return List.of(reflexive("203.0.113.7"));
        }

        @Override
        public MappingBehaviour mapping() {
            return mapping;
        }

        @Override
        public Set<InetAddress> network() {
            return Set.of(TwoNodes.direct("203.0.113.7").address().getAddress());
        }

        @Override
        public int portStep() {
            return 0;
        }

        @Override
        public void open(int number) {
            assertThat(sockets.add(number)).isTrue();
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
            assertThat(sockets.remove(number)).isTrue();
        }
    }

    private static SignalCandidate reflexive(String address) {
        return new SignalCandidate(SignalCandidate.Kind.REFLEXIVE, TwoNodes.direct(address).address());
    }

    /** Connects the relay on a path that has been measured. */
    private void begin() {
        PeerPaths ways = paths.of(relay);
        ways.sessionEstablished(now, RELAY_PLACE, false, true, out);
        for (int i = 0; i < 20; i++) {
            run(SECONDS / 10);
        }
    }

    private Identity peer() {
        Identity peer = Identity.generate(random);
        paths.of(peer.publicKey()).sessionEstablished(now, new Endpoint.Relayed(relay, peer.publicKey()), false, true,
                out);
        return peer;
    }

    private List<Word> says(Identity peer, MappingBehaviour ofPeer, PortSearchMessage word, int portStep,
            String... seenAt) {
        said.clear();
        List<SignalCandidate> candidates = Stream.of(seenAt).map(PortSearchTest::reflexive).toList();
        search.handle(now, SignalStatement.sign(peer, self.publicKey(), 1, sequence++, true, ofPeer, portStep, word,
                candidates), out);
        deliver();
        return List.copyOf(said);
    }

    private List<Word> hardPeerSays(Identity peer, Step step, String... seenAt) {
        return says(peer, MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT, PortSearchMessage.of(step), 0, seenAt);
    }

    private static Word word(Identity to, Step step) {
        return new Word(to.publicKey(), step);
    }

    /** Runs the simulation for this time. The relay answers all requests. */
    private void run(long nanos) {
        long end = now + nanos;
        for (long next = next(); Deadlines.isDue(next, end); next = next()) {
            now = next - now > 0 ? next : now;
            paths.handleTimeout(now, out);
            search.handleTimeout(now, out);
            deliver();
        }
        now = end;
    }

    private long next() {
        return Deadlines.earlier(search.nextDeadlineNanos(), paths.nextDeadlineNanos());
    }

    private void deliver() {
        List<RecordingOutbox.SentFrame> frames = List.copyOf(out.frames());
        out.clear();
        for (RecordingOutbox.SentFrame sent : frames) {
            if (!(sent.frame() instanceof Frame.PathProbe(long token))
                    || !(sent.via() instanceof Endpoint.Direct via)) {
                continue;
            }
            if (!sent.peer().equals(relay)) {
                searched.add(new Sent(now, via));
            } else if (isRelayHeard) {
                Frame.PathProbeReply reply = new Frame.PathProbeReply(token, null);
                if (!search.answered(now, reply)) {
                    paths.of(relay).handle(now, reply, now, via, out);
                }
            }
        }
    }

    private void requireBudget() {
        assertThat(searched.size()).isLessThanOrEqualTo(PortTries.RANDOM + PortTries.PREDICTED);
        assertThat(new HashSet<>(searched.stream().map(Sent::to).toList())).as("never the same port twice")
                .hasSameSizeAs(searched);
        requirePace();
    }

    private void requirePace() {
        for (Sent first : searched) {
            assertThat(searched.stream().filter(sent -> sent.atNanos >= first.atNanos
                    && sent.atNanos - first.atNanos < SECONDS)).hasSizeLessThanOrEqualTo(Search.FLOWS_A_SECOND);
        }
    }

    @Test
    void easySideTriesTheHardSidesPortsWithinTheBudget() {
        begin();
        Identity hard = peer();

        assertThat(hardPeerSays(hard, Step.ASK, VICTIM)).containsExactly(word(hard, Step.READY));
        run(SECONDS);
        assertThat(searched).as("nothing before the other side begins").isEmpty();
        hardPeerSays(hard, Step.OPEN, VICTIM);
        hardPeerSays(hard, Step.OPEN, VICTIM);
        run(60 * SECONDS);

        assertThat(searched).hasSize(PortTries.RANDOM);
        requireBudget();
        assertThat(paths.counters().searchFlows()).isBetween((long) PortTries.RANDOM, PortTries.RANDOM + 20L);
        assertThat(paths.of(hard.publicKey()).decisions().getLast().reason())
                .isEqualTo("port search: nothing found");
    }

    @Test
    void victimGetsThreeSearchesAnHourHoweverManyPeersNameIt() {
        begin();
        List<Identity> peers = List.of(peer(), peer(), peer(), peer(), peer());
        for (int second = 0; second < 3_500; second++) {
            Identity bad = peers.get(second % peers.size());
            hardPeerSays(bad, Step.ASK, VICTIM);
            says(bad, MappingBehaviour.ADDRESS_DEPENDENT, new PortSearchMessage(Step.AIM, 1 + random.nextInt(65_535)),
                    random.nextInt(), VICTIM);
            hardPeerSays(bad, Step.OPEN, VICTIM);
            run(SECONDS);
        }

        requirePace();
        assertThat(searched.size()).isBetween(SearchBudget.PER_TARGET_MAX * PortTries.RANDOM,
                SearchBudget.PER_TARGET_MAX * (PortTries.RANDOM + PortTries.PREDICTED));
    }

    @Test
    void nothingIsSearchedThatCannotBeThePeers() {
        begin();
        Identity bad = peer();

        assertThat(hardPeerSays(bad, Step.ASK)).as("no place").containsExactly(word(bad, Step.STOP));
        assertThat(hardPeerSays(bad, Step.ASK, "192.168.1.9")).as("private").containsExactly(word(bad, Step.STOP));
        assertThat(hardPeerSays(bad, Step.ASK, "127.0.0.1")).as("this host").containsExactly(word(bad, Step.STOP));
        assertThat(hardPeerSays(bad, Step.ASK, "203.0.113.7")).as("this node's own outside")
                .containsExactly(word(bad, Step.STOP));
        assertThat(hardPeerSays(bad, Step.ASK, VICTIM, "203.0.113.51")).as("several")
                .containsExactly(word(bad, Step.STOP));
        assertThat(says(bad, MappingBehaviour.ENDPOINT_INDEPENDENT, PortSearchMessage.of(Step.ASK), 0, VICTIM))
                .as("not needed").containsExactly(word(bad, Step.STOP));
        run(60 * SECONDS);

        assertThat(searched).isEmpty();
        assertThat(paths.counters().searchesRefused()).isEqualTo(6);
    }

    @Test
    void wordsThatNobodyWaitsForDoNothing() {
        begin();
        Identity bad = peer();
        for (Step step : List.of(Step.READY, Step.OPEN, Step.STOP, Step.BUSY)) {
            assertThat(hardPeerSays(bad, step, VICTIM)).isEmpty();
        }
        says(bad, MappingBehaviour.ADDRESS_DEPENDENT, new PortSearchMessage(Step.AIM, 5_000), 1, VICTIM);
        run(60 * SECONDS);

        assertThat(searched).isEmpty();
        assertThat(sockets).isEmpty();
    }

    @Test
    void whoAsksWithoutBeginningHoldsOthersUpForSecondsOnly() {
        begin();
        Identity bad = peer();
        Identity good = peer();
        int refused = 0;
        for (int second = 0; second < 600; second++) {
            refused += hardPeerSays(bad, Step.ASK, VICTIM).contains(word(bad, Step.STOP)) ? 1 : 0;
            run(SECONDS);
        }
        // The node was ready three times, for five seconds each.
        assertThat(refused).isGreaterThan(570);

        assertThat(hardPeerSays(good, Step.ASK, "203.0.113.60")).containsExactly(word(good, Step.READY));
        assertThat(hardPeerSays(bad, Step.ASK, "203.0.113.61")).as("one at a time")
                .containsExactly(word(bad, Step.BUSY));
    }

    @Test
    void hardSideOpensItsSocketsSlowlyAndClosesThem() {
        begin();
        mapping = MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT;
        Identity easy = peer();

        assertThat(says(easy, MappingBehaviour.ENDPOINT_INDEPENDENT, PortSearchMessage.of(Step.ASK), 0, VICTIM))
                .containsExactly(word(easy, Step.READY));
        run(3 * SECONDS);
        // There may be one more socket, which tests whether the router accepts new flows.
        assertThat(sockets.size()).isBetween(Search.HOLES, Search.HOLES + 1);
        assertThat(said).contains(word(easy, Step.OPEN));
        assertThat(searched).allMatch(sent -> sent.to.address().equals(TwoNodes.direct(VICTIM).address()));
        run(60 * SECONDS);

        assertThat(sockets).isEmpty();
        // Each socket sends once, and again after five seconds.
        assertThat(searched).hasSize(2 * Search.HOLES);
    }

    @Test
    void searchEndsAtOnceWhenNobodyIsHeardThroughTheRouter() {
        begin();
        Identity hard = peer();
        hardPeerSays(hard, Step.ASK, VICTIM);
        hardPeerSays(hard, Step.OPEN, VICTIM);
        run(SECONDS);
        isRelayHeard = false;
        int before = searched.size();
        said.clear();
        run(10 * SECONDS);

        assertThat(searched.size() - before).isLessThan(2 * Search.FLOWS_A_SECOND);
        assertThat(said).containsExactly(word(hard, Step.STOP));
        assertThat(paths.counters().searchesStopped()).isEqualTo(1);
    }

    @Test
    void searchThatABusyHostEndedSoonIsMadeAgain() {
        begin();
        Identity hard = peer();
        hardPeerSays(hard, Step.ASK, VICTIM);
        isRelayHeard = false;
        run(SECONDS / 2);
        hardPeerSays(hard, Step.OPEN, VICTIM);
        run(SECONDS);
        assertThat(said).contains(word(hard, Step.STOP));
        int before = searched.size();
        isRelayHeard = true;

        assertThat(hardPeerSays(hard, Step.ASK, VICTIM)).as("at once").containsExactly(word(hard, Step.STOP));
        run(SearchBudget.PAUSE_NANOS);
        assertThat(hardPeerSays(hard, Step.ASK, VICTIM)).containsExactly(word(hard, Step.READY));
        hardPeerSays(hard, Step.OPEN, VICTIM);
        run(60 * SECONDS);

        assertThat(searched.size() - before).isEqualTo(PortTries.RANDOM);
    }

    @Test
    void peerThatIsTrustedNoMoreIsSearchedNoMore() {
        begin();
        mapping = MappingBehaviour.ADDRESS_DEPENDENT;
        Identity easy = peer();
        says(easy, MappingBehaviour.NONE, PortSearchMessage.of(Step.ASK), 0, VICTIM);
        run(3 * SECONDS);
        paths.remove(now, easy.publicKey(), out);
        search.remove(now, easy.publicKey(), out);

        assertThat(sockets).isEmpty();
        int before = searched.size();
        run(HOUR);
        assertThat(searched).hasSize(before);
    }
}
