package io.meshd.node.core;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.Counters;
import io.meshd.node.decisions.DecisionExchange;
import io.meshd.node.decisions.DecisionPeers;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.Removal;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.earlier.DecisionStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Measures what one decision of an administrator costs in a large mesh. Simulates only the exchange of decisions, on
 * virtual time: each host has sessions with some others.
 *
 * <p>The first argument of {@link #main} is the number of hosts. 2,000 need 3 GB of memory.
 */
final class DecisionCost {
    private static final long SECOND = 1_000_000_000L;
    /** The sessions that membership keeps in a large mesh. */
    private static final int FOLLOWING = 3;
    private static final int DISTANT = 3;
    /** Of IPv4, UDP and a WireGuard data message. */
    private static final int HEADER_BYTES = 60;
    private static final long MILLIS = 1_800_000_000_000L;

    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Host> hosts = new ArrayList<>();
    private final Map<PublicKey, Host> byKey = new HashMap<>();
    private final PriorityQueue<Arrival> agenda = new PriorityQueue<>();
    private final Identity administrator;
    /** Gets nothing, although others still have sessions with it. */
    private @Nullable Host off;
    private int joins;
    private long now;
    private long arrivals;

    /**
     * The cost of a decision.
     *
     * @param memberBytes        what the busiest other host sent and received
     * @param meanBytes          what a host sent and received on average
     * @param administratorBytes what the administrator sent and received
     * @param administratorNanos the processor time of the administrator
     * @param share              the share of hosts that knew it after five seconds
     */
    record Cost(long memberBytes, long meanBytes, long administratorBytes, long administratorNanos, double share) {}

    private record Arrival(long atNanos, long order, Host to, @Nullable Host from,
            @Nullable Frame frame) implements Comparable<Arrival> {
        @Override
        public int compareTo(Arrival other) {
            return atNanos == other.atNanos
                    ? Long.compare(order, other.order)
                    : Long.compare(atNanos, other.atNanos);
        }
    }

    private final class Host extends IdleEnvironment implements DecisionPeers, Outbox {
        final PublicKey key;
        final Set<PublicKey> sessions = new HashSet<>();
        final DecisionExchange exchange;
        DecisionStore.View view = DecisionStore.View.EMPTY;
        long bytes;
        long busyNanos;
        long timerNanos = Deadlines.NEVER;

        Host(PublicKey key) {
            this.key = key;
            this.exchange = new DecisionExchange(key, () -> "home", this, this, new Counters(), random.split());
        }

        void act(Runnable action) {
            long begun = System.nanoTime();
            action.run();
            busyNanos += System.nanoTime() - begun;
            long next = exchange.nextDeadlineNanos();
            if (next != Deadlines.NEVER && (timerNanos == Deadlines.NEVER || next < timerNanos)) {
                timerNanos = next;
                agenda.add(new Arrival(Math.max(next, now), arrivals++, this, null, null));
            }
        }

        @Override
        public void decided(DecisionStore.View decisions) {
            view = decisions;
            decisions.meshes().getFirst().decided().values().stream().filter(Removal.class::isInstance)
                    .forEach(removal -> sessions.remove(removal.node()));
        }

        @Override
        public boolean isTrusted(PublicKey peer) {
            return true;
        }

        @Override
        public boolean hasSession(long nowNanos, PublicKey peer) {
            return sessions.contains(peer);
        }

        @Override
        public List<PublicKey> partners(long nowNanos) {
            return List.copyOf(sessions);
        }

        @Override
        public void send(PublicKey peer, Frame frame) {
            Host to = byKey.get(peer);
            int length = FrameCodec.encode(frame).length + HEADER_BYTES;
            bytes += length;
            to.bytes += length;
            if (to != off) {
                agenda.add(new Arrival(now + random.nextLong(10_000_000L, 60_000_000L), arrivals++, to, this, frame));
            }
        }

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {}

        @Override
        public void sendVia(PublicKey peer, Endpoint via, Frame frame) {}

        @Override
        public void connect(PublicKey peer, @Nullable Endpoint at) {}

        @Override
        public void renew(PublicKey peer) {}

        @Override
        public void emit(Event event) {}
    }

    DecisionCost(int size) {
        administrator = Identity.generate(random);
        List<MemberDecision> all = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            PublicKey key = i == 0 ? administrator.publicKey() : Identity.generate(random).publicKey();
            Host host = new Host(key);
            hosts.add(host);
            byKey.put(key, host);
            all.add(Introduction.sign(administrator, key, "home", "host-" + i, List.of(), false, MILLIS + i));
        }
        AdministratorList list = AdministratorList.of("home", 0, List.of(administrator.publicKey()), hosts.get(1).key)
                .votedBy(administrator, MILLIS);
        DecisionStore.View known = new DecisionStore.View(List.of(), all,
                Map.of(administrator.publicKey(), List.of(list)), Set.of());
        List<Host> inOrder = hosts.stream().sorted(Comparator.comparing(host -> host.key)).toList();
        for (int i = 0; i < size; i++) {
            for (int next = 1; next <= FOLLOWING; next++) {
                meet(inOrder.get(i), inOrder.get((i + next) % size));
            }
            for (int j = 0; j < DISTANT; j++) {
                meet(hosts.get(i), hosts.get(random.nextInt(size)));
            }
        }
        for (Host host : hosts) {
            host.exchange.follow(now, List.of(administrator.publicKey()), List.of());
            host.exchange.restore(now, known);
        }
        // All tell each other once what they have.
        hosts.forEach(host -> host.act(() -> host.exchange.add(now, null, List.of())));
        run(20 * SECOND);
    }

    private static void meet(Host one, Host other) {
        if (one != other) {
            one.sessions.add(other.key);
            other.sessions.add(one.key);
        }
    }

    private void run(long nanos) {
        long end = now + nanos;
        for (Arrival next = agenda.peek(); next != null && next.atNanos <= end; next = agenda.peek()) {
            agenda.remove();
            now = next.atNanos;
            next.to.act(action(next));
        }
        now = end;
    }

    private Runnable action(Arrival next) {
        Host to = next.to;
        Host from = next.from;
        if (from == null) {
            to.timerNanos = Deadlines.NEVER;
            return () -> to.exchange.handleTimeout(now, to);
        }
        return () -> {
            switch (next.frame) {
                case Frame.DecisionState state -> to.exchange.handle(now, from.key, state, to);
                case Frame.DecisionsAsked asked -> to.exchange.handle(now, from.key, asked, to);
                case Frame.DecisionsTold told -> to.exchange.handle(now, from.key, told, to);
                case null, default -> throw new AssertionError("unexpected");
            }
        };
    }

    /** Lets the administrator decide, and measures until all hosts know it. */
    private Cost measure(MemberDecision decision) {
        hosts.forEach(host -> {
            host.bytes = 0;
            host.busyNanos = 0;
        });
        Host first = hosts.getFirst();
        first.act(() -> first.exchange.add(now, null, List.of(decision)));
        run(5 * SECOND);
        long informed = hosts.stream().filter(host -> decision.equals(host.view.meshes().getFirst().decided()
                .get(decision.node()))).count();
        run(25 * SECOND);
        renewSessions();
        run(5 * SECOND);
        return new Cost(hosts.stream().skip(1).mapToLong(host -> host.bytes).max().orElse(0),
                hosts.stream().mapToLong(host -> host.bytes).sum() / hosts.size(), first.bytes, first.busyNanos,
                (double) informed / hosts.size());
    }

    /** Both ends of each session begin a new one with a hello, as they do every two minutes. */
    private void renewSessions() {
        for (Host host : hosts) {
            NodeRecord record = new NodeRecord(host.key, 1, 1, "host", "home", 1, 0, Capability.DECISIONS, 1420,
                    List.of(),
                    List.of(), Bytes.EMPTY, Bytes.copyOf(new byte[Identity.SIGNATURE_BYTES]));
            for (PublicKey key : host.sessions) {
                Host peer = byKey.get(key);
                long digest = host.exchange.digest(key);
                peer.act(() -> peer.exchange.handleHello(now, host.key, record, digest, peer));
            }
        }
    }

    Cost join() {
        return measure(Introduction.sign(administrator, Identity.generate(random).publicKey(), "home", "newcomer",
                List.of(), false, MILLIS + 1_000_000 + joins++));
    }

    /** A join while a host has just failed. */
    Cost joinAfterCrash(int place) {
        off = hosts.get(place);
        Cost cost = join();
        off = null;
        return cost;
    }

    Cost rename() {
        return measure(Introduction.sign(administrator, hosts.getLast().key, "home", "attic", List.of(), false,
                MILLIS + 2_000_000));
    }

    Cost remove() {
        return measure(Removal.sign(administrator, hosts.get(hosts.size() / 2).key, "home", MILLIS + 3_000_000));
    }

    public static void main(String[] arguments) {
        DecisionCost mesh = new DecisionCost(Integer.parseInt(arguments[0]));
        System.out.println("join   " + mesh.join());
        System.out.println("rename " + mesh.rename());
        System.out.println("remove " + mesh.remove());
    }
}
