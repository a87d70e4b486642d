package io.meshd.trust.story;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.TrustFile;
import io.meshd.trust.earlier.DecisionStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Virtual time, sessions between hosts that accept each other, and frames that are late, out of order or lost. */
final class StoryNetwork {
    private static final double LOSS = 0.1;
    private static final long LATENCY_NANOS_MAX = 30_000_000L;
    /** Several of the longest pauses between two repetitions. */
    private static final Duration QUIET_TIME = Duration.ofMinutes(5);
    private static final int SETTLED_MAX = 20_000;
    private static final int EVENTS_MAX = 100_000;

    private record Flight(long nanos, StoryDaemon sender, PublicKey from, StoryMachine to, Bytes bytes) {}

    final SplittableRandom random;
    final List<StoryMachine> hosts = new ArrayList<>();
    final Map<List<String>, TrustFile> parsedFiles = new HashMap<>();
    long nanos;
    int partition;
    /** Whether sessions and gossip must be looked at again. */
    boolean hasChanged;
    /** A fault, with which hosts do not compare their logs when a session begins. */
    boolean losesHellos;
    private long settled;
    private final PriorityQueue<Flight> flights = new PriorityQueue<>(Comparator.comparingLong(Flight::nanos));
    /** What each daemon has last heard from each peer of an earlier version. */
    private final Map<List<Object>, Object> heard = new HashMap<>();

    StoryNetwork(long seed, int size) {
        random = new SplittableRandom(seed);
        IntStream.range(0, size).forEach(number -> hosts.add(new StoryMachine(number, Step.NAMES.get(number), this)));
    }

    void send(StoryMachine from, PublicKey peer, Frame frame) {
        StoryMachine to = from.sessions.get(peer);
        if (to != null && random.nextDouble() >= LOSS) {
            flights.add(new Flight(nanos + random.nextLong(LATENCY_NANOS_MAX), from.daemon, from.key(), to,
                    Bytes.copyOf(FrameCodec.encode(frame))));
        }
    }

    void runUntilQuiet() {
        // A removed host that a peer still trusts asks that peer for the log for ever.
        boolean isDone = false;
        for (long before = -1; !isDone && before != settled;) {
            before = settled;
            isDone = run(QUIET_TIME);
            if (settled > SETTLED_MAX) {
                throw new IllegalStateException("the hosts do not come to rest");
            }
        }
    }

    void pass(Duration time) {
        long end = nanos + time.toNanos();
        run(time);
        nanos = end;
    }

    /** Returns whether all is done within this time. */
    private boolean run(Duration time) {
        long end = nanos + time.toNanos();
        for (int events = 0; events < EVENTS_MAX; events++) {
            if (hasChanged) {
                hasChanged = false;
                connect();
                gossip();
                continue;
            }
            StoryMachine first = hosts.stream().min(Comparator.comparingLong(StoryNetwork::deadline)).orElseThrow();
            long next = Math.min(deadline(first), flights.isEmpty() ? Deadlines.NEVER : flights.peek().nanos);
            if (next > end) {
                return next == Deadlines.NEVER;
            }
            nanos = Math.max(nanos, next);
            if (deadline(first) > nanos) {
                arrive(flights.remove());
            } else if (first.daemon.settleNanos <= nanos) {
                settled++;
                first.survives(first.daemon::settle);
            } else {
                first.daemon.exchange.handleTimeout(nanos, first.daemon);
            }
        }
        throw new IllegalStateException("the hosts are busy without end");
    }

    private static long deadline(StoryMachine host) {
        return host.daemon == null
                ? Deadlines.NEVER
                : Math.min(host.daemon.settleNanos, host.daemon.exchange.nextDeadlineNanos());
    }

    private static void arrive(Flight flight) {
        StoryMachine from = flight.to.sessions.get(flight.from);
        if (from != null && flight.sender.equals(from.daemon) && flight.to.daemon != null) {
            if (!(FrameCodec.decode(flight.bytes.toArray(), 0,
                    flight.bytes.length()) instanceof Decoded.Message<List<Frame>> frames)) {
                throw new IllegalStateException("a frame cannot be decoded");
            }
            flight.to.daemon.handle(flight.from, frames.value().getFirst());
        }
    }

    private void connect() {
        for (StoryMachine one : hosts) {
            for (StoryMachine other : hosts.subList(0, one.number)) {
                if (!one.runs || !other.runs || (partition >> one.number & 1) != (partition >> other.number & 1)
                        || !one.accepted.contains(other.key()) || !other.accepted.contains(one.key())) {
                    one.sessions.remove(other.key());
                    other.sessions.remove(one.key());
                } else if (one.sessions.put(other.key(), other) == null) {
                    other.sessions.put(one.key(), one);
                    greet(one, other);
                    greet(other, one);
                }
            }
        }
    }

    private void greet(StoryMachine host, StoryMachine peer) {
        if (host.daemon != null && peer.daemon != null) {
            host.daemon.met(peer.key(), Capability.LOG | Capability.DECISIONS);
            if (!losesHellos) {
                host.daemon.exchange.handleHello(nanos, peer.key(), peer.daemon.exchange.digest(host.key()),
                        host.daemon);
            }
        } else if (host.daemon != null) {
            host.daemon.met(peer.key(), peer.earlier.version > 1 ? Capability.DECISIONS : 0);
        }
    }

    /** Passes on new keys and the statements of earlier versions, at once and without loss. */
    void gossip() {
        for (StoryMachine host : hosts) {
            for (StoryMachine peer : List.copyOf(host.sessions.values())) {
                if (host.earlier != null) {
                    if (host.earlier.hear(peer.key(), peer.earlierDecisions(), peer.listFor(host.key()))) {
                        host.readTrust();
                    }
                } else if (peer.earlier == null) {
                    host.survives(() -> host.daemon.hear(peer.disk.renewals));
                } else {
                    hearEarlier(host.daemon, peer);
                }
            }
        }
    }

    private void hearEarlier(StoryDaemon daemon, StoryMachine peer) {
        List<Introduction> list = peer.earlier.ownList();
        Object told = peer.earlier.version > 1 ? peer.earlier.decisions() : list;
        if (told != null && !told.equals(heard.put(List.of(daemon, peer), told))) {
            if (told instanceof DecisionStore.View decisions) {
                daemon.keeper.earlier().heard(decisions);
            } else {
                daemon.keeper.earlier().heard(peer.key(), list);
            }
            daemon.logChanged();
        }
    }
}
