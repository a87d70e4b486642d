package io.meshd.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import io.meshd.testing.discovery.ScalecubeSeeding;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Simulates membership in a whole mesh, in one thread on virtual time, with sessions in memory. Everything follows from
 * one seed.
 *
 * <p>A session begins with a handshake of two messages, which is repeated as the tunnel does. It ends with the daemon
 * at either end; the other end then sends in vain until it learns of a new session. Both ends exchange their records
 * when a session begins, as with Hello frames.
 */
final class MembershipSimulation {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000_000_000L;
    private static final long[] HANDSHAKE_FLIGHTS_NANOS = {0, 100 * MILLI, 300 * MILLI, 700 * MILLI, 1500 * MILLI};
    private static final long SESSION_IDLE_NANOS = 180 * SECOND;
    /** A session that carries frames is renewed at this age. */
    private static final long SESSION_RENEWED_NANOS = 120 * SECOND;
    private static final long SESSION_SILENT_NANOS = 15 * SECOND;
    /** Processor time for a frame, for half a handshake and for its copy, in code that is not optimised. */
    private static final long FRAME_NANOS = MILLI / 2;
    private static final long HANDSHAKE_NANOS = 2 * MILLI;
    private static final long COPY_NANOS = MILLI / 10;
    private static final long EPOCH = 1_800_000_000_000L;

    final SplittableRandom random;
    final List<Node> nodes = new ArrayList<>();
    private final boolean realSignatures;
    private final PriorityQueue<Turn> turns = new PriorityQueue<>();
    private final Map<PublicKey, Node> byKey = new HashMap<>();
    private final Map<InetSocketAddress, Node> byAddress = new HashMap<>();
    private long nowNanos;
    private long order;
    private long trace = 17;
    long frames;
    long bytes;
    long handshakes;
    /** How often a node was woken, by a timer or a frame. */
    long wakes;
    double loss;
    /** Whether each turn compares the library's member table with that of {@link Membership}. */
    boolean checksTables;
    long delayMinNanos = MILLI / 2;
    long delayMaxNanos = 2 * MILLI;
    /** Determines which datagrams pass, by the places of sender and receiver. */
    Way way = (_, _) -> true;

    /** Null while every node has all the processor time that it needs. */
    @Nullable
    SharedProcessor processor;

    /** Which datagrams pass. */
    interface Way {
        boolean isOpen(int from, int to);
    }

    private record Turn(long atNanos, long order, Runnable action) implements Comparable<Turn> {
        @Override
        public int compareTo(Turn other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
        }
    }

    /** An event that a node reported. */
    record Told(long atNanos, Event event) {}

    private static final class Session {
        private final Daemon a;
        private final Daemon b;
        private long usedNanos;
        private long begunNanos;
        /** Since when an end has sent without receiving anything. The tunnel begins a new handshake after 15 s. */
        private final Map<Daemon, Long> unansweredNanos = new HashMap<>();

        Session(Daemon a, Daemon b, long nowNanos) {
            this.a = a;
            this.b = b;
            this.usedNanos = nowNanos;
            this.begunNanos = nowNanos;
        }

        boolean isSilentFor(Daemon end, long nowNanos) {
            return nowNanos - unansweredNanos.getOrDefault(end, nowNanos) > SESSION_SILENT_NANOS;
        }

        Daemon other(Daemon end) {
            return end == a ? b : a;
        }
    }

    /** One run of a node's daemon. */
    final class Daemon implements Outbox {
        final Node node;
        final Membership membership;
        NodeRecord record;
        boolean alive = true;
        private final Map<PublicKey, Session> sessions = new HashMap<>();
        private final Map<PublicKey, Long> handshaking = new HashMap<>();
        private long timeoutAtNanos = Deadlines.NEVER;

        Daemon(Node node, NodeRecord record, Membership membership) {
            this.node = node;
            this.record = record;
            this.membership = membership;
        }

        void turn(Consumer<Membership> verb) {
            if (!alive) {
                return;
            }
            if (node.isPaused()) {
                at(node.pausedUntilNanos, () -> turn(verb));
                return;
            }
            wakes++;
            ScalecubeSeeding.seed(node.random.nextLong());
            verb.accept(membership);
            if (membership.failures() > 0) {
                throw new AssertionError("a task of " + node.name + " failed");
            }
            if (checksTables && !membership.agreesWithLibrary()) {
                throw new AssertionError("the tables of " + node.name + " differ");
            }
            long next = membership.nextDeadlineNanos();
            if (next != Deadlines.NEVER && (timeoutAtNanos == Deadlines.NEVER || next < timeoutAtNanos)) {
                timeoutAtNanos = Math.max(next, nowNanos);
                at(timeoutAtNanos, this::wake);
            }
        }

        boolean hasSession(Node other) {
            return sessions.containsKey(other.key);
        }

        /** The latest statement of another node that this one knows. */
        SignedStatement.Alive statementOf(Node other) {
            SignedStatement.Alive statement = membership.statementOf(other.key);
            if (statement == null) {
                throw new AssertionError(node.name + " never heard " + other.name);
            }
            return statement;
        }

        private void wake() {
            if (processor == null) {
                timeout();
            } else if (timeoutAtNanos <= nowNanos) {
                processor.timer(node, this::timeout);
            }
        }

        private void timeout() {
            if (timeoutAtNanos <= nowNanos) {
                timeoutAtNanos = Deadlines.NEVER;
                turn(m -> m.handleTimeout(nowNanos, this));
            }
        }

        @Override
        public void send(PublicKey to, Frame frame) {
            Session session = sessions.get(to);
            if (session == null) {
                return;
            }
            if (nowNanos - session.usedNanos > SESSION_IDLE_NANOS) {
                expire(session);
                return;
            }
            session.usedNanos = nowNanos;
            if (nowNanos - session.begunNanos >= SESSION_RENEWED_NANOS) {
                session.begunNanos = nowNanos;
                handshakes++;
            }
            byte[] encoded = FrameCodec.encode(frame);
            frames++;
            bytes += encoded.length;
            node.framesSent++;
            node.bytesSent += encoded.length;
            trace = trace * 31 + nowNanos;
            trace = trace * 31 + java.util.Arrays.hashCode(encoded);
            node.tap.sent(to, frame);
            Daemon receiver = session.other(this);
            carry(node, receiver.node, FRAME_NANOS, () -> receiver.receive(this, frame));
            session.unansweredNanos.putIfAbsent(this, nowNanos);
            if (session.isSilentFor(this, nowNanos)) {
                connect(to, new Endpoint.Direct(receiver.node.address));
            }
        }

        private void receive(Daemon sender, Frame frame) {
            Session session = sessions.get(sender.node.key);
            if (!alive || session == null || session.other(this) != sender) {
                return;
            }
            session.unansweredNanos.remove(this);
            switch (frame) {
                case Frame.Membership m -> turn(x -> x.handle(nowNanos, sender.node.key, m, this));
                case Frame.Leave leave -> turn(x -> x.handle(nowNanos, sender.node.key, leave, this));
                default -> throw new AssertionError(frame);
            }
        }

        private void expire(Session session) {
            for (Daemon end : List.of(session.a, session.b)) {
                PublicKey other = session.other(end).node.key;
                if (end.sessions.remove(other, session)) {
                    at(nowNanos, () -> end.turn(m -> m.sessionDown(nowNanos, other, end)));
                }
            }
        }

        @Override
        public void renew(PublicKey peer) {
            throw new AssertionError("membership renews nothing");
        }

        @Override
        public void connect(PublicKey peer, @Nullable Endpoint at) {
            Node target = byAddress.get(((Endpoint.Direct) Objects.requireNonNull(at)).address());
            Long since = handshaking.get(peer);
            Session session = sessions.get(peer);
            boolean fine = session != null && !session.isSilentFor(this, nowNanos);
            if (target == null || !target.key.equals(peer) || fine
                    || (since != null && nowNanos - since < 2 * SECOND)) {
                return;
            }
            handshaking.put(peer, nowNanos);
            for (long flightNanos : HANDSHAKE_FLIGHTS_NANOS) {
                at(nowNanos + flightNanos, () -> initiate(target, flightNanos == 0 ? HANDSHAKE_NANOS : COPY_NANOS));
            }
        }

        private void initiate(Node target, long workNanos) {
            if (!alive || !handshaking.containsKey(target.key) || node.isPaused()) {
                return;
            }
            handshakes++;
            carry(node, target, workNanos, () -> {
                Daemon responder = target.daemon;
                if (responder != null && responder.alive && !target.isPaused() && target.trusts.contains(node.key)) {
                    carry(target, node, workNanos, () -> complete(responder));
                }
            });
        }

        private void complete(Daemon responder) {
            if (!alive || node.isPaused() || handshaking.remove(responder.node.key) == null || !responder.alive
                    || !node.trusts.contains(responder.node.key)) {
                return;
            }
            // The responder can receive as soon as it has responded. It may send after it has received from the
            // initiator.
            Session session = new Session(this, responder, nowNanos);
            sessions.put(responder.node.key, session);
            responder.sessions.put(node.key, session);
            come(this, responder);
            at(nowNanos + delayMinNanos, () -> come(responder, this));
        }

        private void come(Daemon here, Daemon there) {
            if (here.alive) {
                here.turn(m -> m.record(nowNanos, there.record, here));
                here.turn(m -> m.sessionUp(nowNanos, there.node.key, new Endpoint.Direct(there.node.address), here));
            }
        }

        @Override
        public void emit(Event event) {
            node.told.add(new Told(nowNanos, event));
            trace = trace * 31 + event.toString().hashCode();
            if (event instanceof Event.MemberChanged changed) {
                node.opinions.put(changed.peer(), changed.to());
            } else if (event instanceof Event.RecordLearned learned) {
                dropSessionBefore(learned.record());
            }
        }

        /** Drops the session with an earlier run of a peer, as a daemon does. */
        private void dropSessionBefore(NodeRecord later) {
            Session session = sessions.get(later.node());
            if (session != null && session.other(this).record.epoch() < later.epoch()) {
                sessions.remove(later.node());
                at(nowNanos, () -> turn(m -> m.sessionDown(nowNanos, later.node(), this)));
            }
        }

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {
            throw new AssertionError();
        }

        @Override
        public void sendVia(PublicKey peer, Endpoint via, Frame frame) {
            throw new AssertionError();
        }

        @Override
        public void deliver(byte[] packet) {
            throw new AssertionError();
        }
    }

    /** Receives a copy of each frame that a node sends. */
    interface Tap {
        void sent(PublicKey to, Frame frame);
    }

    /** One host with its identity and its disk. */
    final class Node {
        final int place;
        final String name;
        final PublicKey key;
        final Signatures signatures;
        final @Nullable Identity identity;
        final InetSocketAddress address;
        final SplittableRandom random;
        final List<Told> told = new ArrayList<>();
        final Map<PublicKey, MemberState> opinions = new TreeMap<>();
        SortedSet<PublicKey> trusts = new TreeSet<>();
        List<KnownPeer> disk = List.of();
        Tap tap = (_, _) -> {};
        String network = "sim";
        long pausedUntilNanos;
        private long asleepUntilNanos;
        long framesSent;
        long bytesSent;
        @Nullable
        Daemon daemon;
        private long epoch = EPOCH;

        Node(int place, SplittableRandom random) {
            this.place = place;
            this.random = random;
            this.name = "node-" + place;
            if (realSignatures) {
                identity = Identity.generate(random);
                key = identity.publicKey();
                signatures = Signatures.of(identity);
            } else {
                byte[] bytes = new byte[PublicKey.BYTES];
                random.nextBytes(bytes);
                identity = null;
                key = PublicKey.of(bytes);
                signatures = new CheapSignatures(key);
            }
            address = addressOf(place);
        }

        boolean isPaused() {
            return nowNanos < pausedUntilNanos;
        }

        /** Simulates a suspended laptop: for this time nothing runs and nothing arrives. */
        void sleep(long nanos) {
            asleepUntilNanos = nowNanos + nanos;
            pausedUntilNanos = nowNanos + nanos;
        }

        /** Simulates an overloaded host: for this time nothing runs, but what arrives waits. */
        void block(long nanos) {
            pausedUntilNanos = nowNanos + nanos;
        }

        boolean isAsleep() {
            return nowNanos < asleepUntilNanos;
        }

        boolean isUp() {
            return daemon != null && daemon.alive;
        }

        Daemon daemon() {
            Daemon current = daemon;
            if (current == null) {
                throw new AssertionError(name + " never ran");
            }
            return current;
        }

        Membership membership() {
            return daemon().membership;
        }

        NodeRecord record(long epoch, long sequence) {
            return identity == null
                    ? CheapSignatures.record(key, epoch, sequence, name, address)
                    : NodeRecord.sign(identity, epoch, sequence, name, network, 0, 1420, List.of(), List.of(address));
        }

        /** Starts the daemon with a greater epoch than ever before. */
        void start() {
            epoch = Math.max(epoch + 1, EPOCH + nowNanos / MILLI);
            start(epoch);
        }

        void start(long withEpoch) {
            NodeRecord own = record(withEpoch, 1);
            opinions.clear();
            Daemon fresh = new Daemon(this, own,
                    new Membership(signatures, own, trusts, disk, new SplittableRandom(random.nextLong())));
            daemon = fresh;
            fresh.turn(m -> m.start(nowNanos, fresh));
        }

        /** Ends the daemon without notice. The disk has what a daemon would have written shortly before. */
        void crash() {
            disk = membership().knownPeers();
            daemon().alive = false;
        }

        /** Makes the node leave the mesh and ends its daemon. */
        void leave() {
            Daemon leaving = daemon();
            leaving.turn(m -> m.leave(nowNanos, leaving));
            disk = leaving.membership.knownPeers();
            at(nowNanos + 3 * SECOND + MILLI, () -> {
                if (leaving.alive && !leaving.membership.hasLeft()) {
                    throw new AssertionError(name + " does not end");
                }
                leaving.alive = false;
            });
        }

        void connect(Node peer) {
            daemon().connect(peer.key, new Endpoint.Direct(peer.address));
        }

        /** Changes the node's record. */
        void update(long sequence) {
            Daemon running = daemon();
            running.record = record(running.record.epoch(), sequence);
            running.turn(m -> m.updateOwnRecord(nowNanos, running.record, running));
        }

        long sequenceOf(Node other) {
            MemberSnapshot snapshot = membership().members().get(other.key);
            return snapshot == null || snapshot.record() == null ? 0 : snapshot.record().sequence();
        }

        void trust(SortedSet<PublicKey> keys) {
            trusts = keys;
            daemon().turn(m -> m.trust(nowNanos, keys, daemon()));
        }

        MemberState stateOf(Node of) {
            return opinions.getOrDefault(of.key, MemberState.UNKNOWN);
        }

        boolean considersAlive(Node other) {
            MemberState state = stateOf(other);
            return state == MemberState.ALIVE || state == MemberState.SUSPECT;
        }

        /** Whether the node has reported such an event since {@code sinceNanos}. */
        boolean hasEmitted(long sinceNanos, Predicate<Event> predicate) {
            return told.stream().anyMatch(one -> one.atNanos() >= sinceNanos && predicate.test(one.event()));
        }

        /** The run of another node that this one knows; 0 if none. */
        long epochOf(Node other) {
            MemberSnapshot snapshot = membership().members().get(other.key);
            return snapshot == null ? 0 : snapshot.epoch();
        }

        /** Sends messages that the node's own membership would never send. */
        void send(Node to, SwimMessage... messages) {
            SwimWriter writer = new SwimWriter();
            for (SwimMessage message : messages) {
                writer.array(SwimCodec.encode(message));
            }
            send(to, writer.toArray());
        }

        void send(Node to, byte[] body) {
            daemon().send(to.key, new Frame.Membership(Bytes.copyOf(body)));
        }
    }

    MembershipSimulation(long seed, int size, boolean realSignatures) {
        this.random = TestSeeds.random(seed);
        ScalecubeSeeding.seed(seed);
        this.realSignatures = realSignatures;
        this.checksTables = size <= 16;
        for (int i = 0; i < size; i++) {
            Node node = new Node(i, random.split());
            nodes.add(node);
            byKey.put(node.key, node);
            byAddress.put(node.address, node);
        }
        TreeSet<PublicKey> all = new TreeSet<>();
        nodes.forEach(node -> all.add(node.key));
        nodes.forEach(node -> {
            node.trusts = new TreeSet<>(all);
            node.trusts.remove(node.key);
        });
    }

    private static InetSocketAddress addressOf(int place) {
        try {
            return new InetSocketAddress(
                    InetAddress.getByAddress(new byte[]{10, 0, (byte) (place >>> 8), (byte) place}), 51_821);
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    private long delay() {
        return random.nextLong(delayMinNanos, delayMaxNanos + 1);
    }

    private void carry(Node from, Node to, long workNanos, Runnable arrival) {
        if (random.nextDouble() >= loss && way.isOpen(from.place, to.place)) {
            at(nowNanos + delay(), () -> {
                if (processor != null) {
                    processor.datagram(to, workNanos, arrival);
                } else if (!to.isAsleep()) {
                    arrival.run();
                }
            });
        }
    }

    void at(long atNanos, Runnable action) {
        turns.add(new Turn(Math.max(atNanos, nowNanos), order++, action));
    }

    void in(long delayNanos, Runnable action) {
        at(nowNanos + delayNanos, action);
    }

    long nowNanos() {
        return nowNanos;
    }

    /** A hash of everything that has happened so far. */
    long trace() {
        return trace;
    }

    void run(long nanos) {
        runUntil(nowNanos + nanos, () -> false);
    }

    /** The messages in a frame; none if it is of another type. */
    static List<SwimMessage> messages(Frame frame) {
        List<SwimMessage> messages = frame instanceof Frame.Membership membership
                ? SwimCodec.decode(membership.body().toArray())
                : null;
        return messages == null ? List.of() : messages;
    }

    /** Gives two daemons a new session, even if they have one. */
    void meet(Daemon one, Daemon other) {
        one.handshaking.put(other.node.key, nowNanos);
        one.complete(other);
    }

    /** Gives a node a session with every node with which it has none. */
    void meetAll(Node node) {
        for (Node other : nodes) {
            if (other != node && !node.daemon().hasSession(other)) {
                meet(node.daemon(), other.daemon());
            }
        }
    }

    /**
     * Splits the network into the nodes with places below {@code below} and the others. Datagrams pass only within each
     * group.
     */
    void split(int below) {
        way = (a, b) -> a < below == b < below;
    }

    void heal() {
        way = (_, _) -> true;
    }

    /**
     * Runs until the condition holds, which is checked every 10 ms. Returns how long that took, or -1 after
     * {@code mostNanos}.
     */
    long await(long mostNanos, BooleanSupplier condition) {
        long began = nowNanos;
        while (nowNanos - began < mostNanos) {
            if (condition.getAsBoolean()) {
                return nowNanos - began;
            }
            run(10 * MILLI);
        }
        return condition.getAsBoolean() ? nowNanos - began : -1;
    }

    /** Runs until the condition holds, and returns the time, which {@link SuccessRate#assertInTime} judges. */
    long assertSoon(long limitNanos, BooleanSupplier condition) {
        long beganNanos = nowNanos;
        await(SuccessRate.LATE_FACTOR_MAX * limitNanos, condition);
        SuccessRate.assertInTime("the wait", nowNanos - beganNanos, limitNanos);
        return nowNanos - beganNanos;
    }

    private void runUntil(long endNanos, BooleanSupplier stop) {
        while (!turns.isEmpty() && turns.peek().atNanos() <= endNanos && !stop.getAsBoolean()) {
            Turn next = turns.remove();
            nowNanos = next.atNanos();
            next.action().run();
        }
        nowNanos = endNanos;
    }

    /** Starts all nodes, {@code gapNanos} apart. Each knows the first one's address. */
    void startAll(long gapNanos) {
        for (Node node : nodes) {
            node.start();
            if (node.place > 0) {
                node.connect(nodes.getFirst());
            }
            run(gapNanos);
        }
    }

    /** Starts all nodes, waits until they know each other, and runs until the traffic is steady. */
    void settle() {
        startAll(10 * MILLI);
        assertThat(await(10 * SECOND, this::isWhole)).as("forms").isNotNegative();
        run(20 * SECOND);
    }

    /** Whether every running node considers every other running node that it trusts alive. */
    boolean isWhole() {
        for (Node node : nodes) {
            for (Node other : nodes) {
                if (node != other && node.isUp() && other.isUp() && node.trusts.contains(other.key)
                        && node.stateOf(other) != MemberState.ALIVE) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Whether no running node considers this one a member. */
    boolean isForgotten(Node gone) {
        return nodes.stream().noneMatch(node -> node != gone && node.isUp() && node.considersAlive(gone));
    }

    /** How often each running node was considered dead since {@code sinceNanos}, by name. */
    Map<String, Integer> removals(long sinceNanos) {
        Map<String, Integer> removals = new LinkedHashMap<>();
        for (Node node : nodes) {
            removalsBy(node, sinceNanos).forEach(name -> removals.merge(name, 1, Integer::sum));
        }
        return removals;
    }

    /** The running nodes that this one considered dead since {@code sinceNanos}. */
    List<String> removalsBy(Node node, long sinceNanos) {
        List<String> names = new ArrayList<>();
        for (Told told : node.told) {
            if (told.atNanos() >= sinceNanos && told.event() instanceof Event.MemberChanged changed
                    && changed.to() == MemberState.DEAD) {
                Node dead = byKey.get(changed.peer());
                if (dead != null && dead.isUp()) {
                    names.add(dead.name);
                }
            }
        }
        return names;
    }
}
