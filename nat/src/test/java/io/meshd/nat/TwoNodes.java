package io.meshd.nat;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Simulates two nodes and the links between them, in virtual time that begins below zero. The seed makes runs
 * repeatable.
 */
public final class TwoNodes {
    static final long MILLIS = 1_000_000L;
    static final long SECONDS = 1_000 * MILLIS;
    static final long MINUTES = 60 * SECONDS;
    private static final long START_NANOS = -5 * SECONDS;
    /** Size of a probe, or of the smallest packet of the host. */
    private static final int DATAGRAM_BYTES = 64;

    final SplittableRandom random;
    final Node a;
    final Node b;
    final List<Link> links = new ArrayList<>();
    private final PriorityQueue<Task> tasks = new PriorityQueue<>(
            Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::number));
    private long nowNanos = START_NANOS;
    /** Time at which the present session was created. */
    long keyNanos;
    private long tasksMade;
    private long turns;

    TwoNodes(long seed) {
        this(TestSeeds.random(seed));
    }

    TwoNodes(SplittableRandom random) {
        this.random = random;
        this.a = new Node("a", key(1), key(2));
        this.b = new Node("b", key(2), key(1));
    }

    public static PublicKey key(int number) {
        byte[] encoded = new byte[PublicKey.BYTES];
        encoded[0] = (byte) number;
        encoded[1] = (byte) (number >> 8);
        return PublicKey.of(encoded);
    }

    public static Endpoint.Direct direct(String address) {
        try {
            return new Endpoint.Direct(new InetSocketAddress(InetAddress.getByName(address), 51821));
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(address, e);
        }
    }

    /** Adds a direct link that both nodes know from a record. */
    Link directLink(String atA, String atB, long delayNanos) {
        return add(new Link(direct(atA), direct(atB), delayNanos), CandidateKind.RECORD);
    }

    /** Adds the direct link between the two hosts' public addresses, for tests in which the addresses do not matter. */
    Link straightLink(long delayNanos) {
        return directLink("192.0.2.1", "192.0.2.2", delayNanos);
    }

    /** Adds a link through a relay that both nodes know. */
    Link relayLink(int relay, long delayNanos) {
        PublicKey by = key(1000 + relay);
        return add(new Link(new Endpoint.Relayed(by, a.self), new Endpoint.Relayed(by, b.self), delayNanos),
                CandidateKind.RELAY);
    }

    /** Adds a link that neither node knows. */
    Link add(Link link) {
        links.add(link);
        return link;
    }

    private Link add(Link link, CandidateKind kind) {
        add(link);
        a.paths().candidate(nowNanos, new Candidate(link.atB, kind), a);
        b.paths().candidate(nowNanos, new Candidate(link.atA, kind), b);
        return link;
    }

    /** Completes a handshake over this link that {@code a} initiated. */
    void establish(Link link) {
        a.paths().sessionEstablished(nowNanos, link.atB, true, true, a);
        b.paths().sessionEstablished(nowNanos, link.atA, false, true, b);
        keyNanos = nowNanos;
    }

    long now() {
        return nowNanos;
    }

    void after(long nanos, Runnable what) {
        tasks.add(new Task(nowNanos + nanos, tasksMade++, what));
    }

    void run(long nanos) {
        long endNanos = nowNanos + nanos;
        while (true) {
            long next = Deadlines.earlier(a.all.nextDeadlineNanos(), b.all.nextDeadlineNanos());
            Task task = tasks.peek();
            next = task == null ? next : Deadlines.earlier(next, task.atNanos());
            if (next == Deadlines.NEVER || next - endNanos > 0) {
                nowNanos = endNanos;
                return;
            }
            assertThat(next).as("time goes forward").isGreaterThanOrEqualTo(nowNanos);
            nowNanos = next;
            while (!tasks.isEmpty() && tasks.element().atNanos() <= nowNanos) {
                tasks.remove().what().run();
            }
            a.all.handleTimeout(nowNanos, a);
            b.all.handleTimeout(nowNanos, b);
            // The full check takes longer than the code under test, so it runs only sometimes. Each change of a path is
            // checked as well.
            if (turns++ % 7 == 0) {
                a.check();
                b.check();
            }
        }
    }

    private Node other(Node node) {
        return node == a ? b : a;
    }

    private record Task(long atNanos, long number, Runnable what) {}

    /** A link between the two nodes, with one address at each end. */
    static final class Link {
        Endpoint atA;
        final Endpoint atB;
        long delayNanos;
        long jitterNanos;
        double lossToA;
        double lossToB;
        boolean isCutToA;
        boolean isCutToB;
        int carried;
        /**
         * Time after the last packet in either direction for which a NAT in front of {@code a} accepts packets from
         * {@code b}; {@link Long#MAX_VALUE} for no limit.
         */
        long forgetsAfterNanos = Long.MAX_VALUE;
        long usedNanos;

        Link(Endpoint atA, Endpoint atB, long delayNanos) {
            this.atA = atA;
            this.atB = atB;
            this.delayNanos = delayNanos;
        }

        void cut(boolean isCut) {
            isCutToA = isCut;
            isCutToB = isCut;
        }

        void lose(double share) {
            lossToA = share;
            lossToB = share;
        }
    }

    /** Does for the paths what {@code MeshNode} does in a real node. */
    final class Node extends PathOutbox {
        final String name;
        final PublicKey self;
        final PublicKey peer;
        final Paths all;
        final List<Event.PathChosen> moves = new ArrayList<>();
        final List<Long> movesAtNanos = new ArrayList<>();
        final List<Long> arrivalsNanos = new ArrayList<>();
        final Set<Long> seen = new HashSet<>();
        int framesSent;
        int handshakesSent;
        int probesSent;
        /** What this node's packets wait in a queue that all links share, as on a full line or a busy host. */
        long sharedDelayNanos;
        private long sharedUntilNanos = Long.MIN_VALUE;
        /** Number of probes to addresses without a link. */
        int probesWasted;
        private long packetsMade;
        private boolean isPumping;
        /** Whether the node sends a packet for each one that arrives, as a host does that is pinged. */
        boolean answers;

        Node(String name, PublicKey self, PublicKey peer) {
            this.name = name;
            this.self = self;
            this.peer = peer;
            this.all = new Paths(self, random.split());
        }

        PeerPaths paths() {
            return all.of(peer);
        }

        @Nullable
        Endpoint chosen() {
            return paths().chosen();
        }

        /** Sends packets at a constant interval until {@link #stop}. */
        void pump(long everyNanos) {
            isPumping = true;
            pumpOne(everyNanos);
        }

        void stop() {
            isPumping = false;
        }

        private void pumpOne(long everyNanos) {
            if (isPumping) {
                sendData();
                after(everyNanos, () -> pumpOne(everyNanos));
            }
        }

        void sendData() {
            long number = packetsMade++;
            Endpoint chosen = chosen();
            Endpoint standby = paths().standby();
            paths().sent(nowNanos, 1);
            if (chosen != null) {
                carry(chosen, from -> other(this).receive(number, from));
            }
            if (standby != null) {
                carry(standby, from -> other(this).receive(number, from));
            }
        }

        private void receive(long number, Endpoint from) {
            if (seen.add(number)) {
                arrivalsNanos.add(nowNanos);
                paths().heardFrom(nowNanos, from, DATAGRAM_BYTES, this);
                paths().received(nowNanos, from, 1, this);
                if (answers) {
                    sendData();
                }
            }
        }

        @Override
        public void sendVia(PublicKey to, Endpoint via, Frame frame) {
            assertThat(to).isEqualTo(peer);
            framesSent++;
            probesSent += frame instanceof Frame.PathProbe ? 1 : 0;
            boolean carried = carry(via, from -> other(this).receive(frame, from));
            probesWasted += carried ? 0 : 1;
        }

        private void receive(Frame frame, Endpoint from) {
            paths().heardFrom(nowNanos, from, DATAGRAM_BYTES, this);
            switch (frame) {
                case Frame.PathProbe probe -> paths().handle(nowNanos, probe, from, this);
                case Frame.PathProbeReply reply -> paths().handle(nowNanos, reply, nowNanos, from, this);
                case Frame.CallBack call -> paths().handle(nowNanos, call, from, this);
                case Frame.MtuProbe probe -> paths().handle(nowNanos, probe, from, this);
                default -> throw new AssertionError(frame);
            }
        }

        private boolean carry(Endpoint via, java.util.function.Consumer<Endpoint> arrives) {
            for (Link link : links) {
                if (!(this == a ? link.atB : link.atA).equals(via)) {
                    continue;
                }
                link.carried++;
                boolean isForgotten = this == b && nowNanos - link.usedNanos > link.forgetsAfterNanos;
                boolean isLost = isForgotten || random.nextDouble() < (this == a ? link.lossToB : link.lossToA);
                link.usedNanos = isForgotten ? link.usedNanos : nowNanos;
                if (!isLost && !(this == a ? link.isCutToB : link.isCutToA)) {
                    long jitter = link.jitterNanos == 0 ? 0 : random.nextLong(link.jitterNanos);
                    Endpoint from = this == a ? link.atA : link.atB;
                    sharedUntilNanos = Math.max(sharedUntilNanos, nowNanos + sharedDelayNanos);
                    after(link.delayNanos + jitter + sharedUntilNanos - nowNanos, () -> arrives.accept(from));
                }
                return true;
            }
            return false;
        }

        @Override
        public void emit(Event event) {
            if (event instanceof Event.PathChosen chosen) {
                moves.add(chosen);
                movesAtNanos.add(nowNanos);
                after(0, this::check);
            }
        }

        @Override
        public void connect(PublicKey to, @Nullable Endpoint at) {
            assertThat(at).as("paths begin no handshake, but say when what waits may go").isNull();
        }

        @Override
        public void renew(PublicKey to) {
            assertThat(to).isEqualTo(peer);
            handshakesSent++;
            carry(Objects.requireNonNull(chosen()), from -> other(this).respond(from));
        }

        private void respond(Endpoint from) {
            paths().heardFrom(nowNanos, from, DATAGRAM_BYTES, this);
            handshakesSent++;
            carry(from, at -> other(this).accept(at));
        }

        private void accept(Endpoint from) {
            keyNanos = nowNanos;
            paths().sessionEstablished(nowNanos, from, true, true, this);
            paths().heardFrom(nowNanos, from, DATAGRAM_BYTES, this);
            handshakesSent++;
            carry(from, at -> other(this).confirmed(at));
        }

        private void confirmed(Endpoint from) {
            paths().sessionEstablished(nowNanos, from, false, true, this);
            paths().heardFrom(nowNanos, from, DATAGRAM_BYTES, this);
        }

        /** Tests the rules that must always hold. */
        void check() {
            List<PathView> views = paths().candidates(nowNanos);
            assertThat(views).hasSizeLessThanOrEqualTo(CandidateSet.CANDIDATES_MAX);
            List<PathView> chosen = views.stream().filter(PathView::chosen).toList();
            assertThat(chosen).hasSizeLessThanOrEqualTo(1);
            assertThat(chosen.isEmpty() ? null : chosen.getFirst().endpoint()).isEqualTo(chosen());
            if (!chosen.isEmpty()) {
                assertThat(paths().standby()).isNotEqualTo(chosen());
                if (chosen.getFirst().state() == PathState.UNPROVEN) {
                    Decision move = paths().decisions().stream()
                            .filter(decision -> !Objects.equals(decision.from(), decision.to()))
                            .reduce((_, later) -> later).orElseThrow();
                    assertThat(move.reason()).startsWith("the peer sends from there");
                }
            }
        }

        /** The longest time without an arrival between two times. The second one counts as an arrival. */
        long longestGapNanos(long fromNanos, long toNanos) {
            long longest = 0;
            long last = fromNanos;
            for (long at : arrivalsNanos) {
                if (at > fromNanos && at <= toNanos) {
                    longest = Math.max(longest, at - last);
                    last = at;
                }
            }
            return Math.max(longest, toNanos - last);
        }

        String story() {
            StringBuilder text = new StringBuilder(name);
            for (Decision decision : paths().decisions()) {
                text.append(String.format("%n%8d ms %s -> %s: %s", (decision.atNanos() - START_NANOS) / MILLIS,
                        decision.from(), decision.to(), decision.reason() + ": " + decision.figures()));
            }
            return text.toString();
        }
    }
}
