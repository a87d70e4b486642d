package io.meshd.trust.log;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.TrustMemory;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.replay.LoggedMesh;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures what a decision costs in a large mesh, and how long a long log takes to open. Simulates only the exchange of
 * logs, on virtual time: each host has sessions with some others.
 *
 * <p>The arguments of {@link #main} are {@code hosts N} (2,000 need 3 GB of memory), or {@code write N FILE} and then
 * {@code open FILE}, in a new process.
 */
final class LogCost {
    static final long SECOND = 1_000_000_000L;
    /** The sessions that membership keeps in a large mesh. */
    private static final int FOLLOWING = 3;
    private static final int DISTANT = 3;
    /** Of IPv4, UDP and a WireGuard data message. */
    private static final int HEADER_BYTES = 60;

    private final SplittableRandom random = new SplittableRandom(1);
    final Signer administrator = new Signer(random);
    final List<Host> hosts = new ArrayList<>();
    private final Map<PublicKey, Host> byKey = new HashMap<>();
    private final PriorityQueue<Arrival> agenda = new PriorityQueue<>(
            Comparator.comparingLong(Arrival::atNanos).thenComparingLong(Arrival::order));
    private final Set<PublicKey> readers;
    /** Which receivers lose a frame. */
    Predicate<Host> loses = _ -> false;
    private long now;
    private long arrivals;

    /**
     * The cost of a decision.
     *
     * @param mostBytes what the busiest member sent and received
     * @param share     the share of hosts that had it after five seconds
     */
    record Cost(long meanBytes, long mostBytes, long administratorBytes, double share) {
        String row(String what) {
            return "| %s | %d | %d | %d | %.0f %% |".formatted(what, meanBytes, mostBytes, administratorBytes,
                    100 * share);
        }
    }

    private record Arrival(long atNanos, long order, Host to, Runnable action) {}

    final class Host implements LogExchange.Surroundings, Outbox {
        final PublicKey key;
        final SignedLog log;
        final Set<PublicKey> sessions = new LinkedHashSet<>();
        final LogExchange exchange;
        long bytes;
        private long timerNanos = Deadlines.NEVER;

        Host(PublicKey key, SignedLog log) {
            this.key = key;
            this.log = log;
            this.exchange = new LogExchange(key, this, random.split());
        }

        void act(Runnable action) {
            action.run();
            long next = exchange.nextDeadlineNanos();
            if (next != Deadlines.NEVER && (timerNanos == Deadlines.NEVER || next < timerNanos)) {
                timerNanos = next;
                agenda.add(new Arrival(Math.max(next, now), arrivals++, this, () -> {
                    timerNanos = Deadlines.NEVER;
                    exchange.handleTimeout(now, this);
                }));
            }
        }

        void share() {
            act(() -> exchange.share(now,
                    List.of(new LogExchange.Shared(log, readers, key.equals(administrator.key), true)), this));
        }

        @Override
        public void send(PublicKey peer, Frame frame) {
            Host to = byKey.get(peer);
            int length = FrameCodec.encode(frame).length + HEADER_BYTES;
            bytes += length;
            to.bytes += length;
            if (!loses.test(to)) {
                agenda.add(new Arrival(now + random.nextLong(10_000_000L, 60_000_000L), arrivals++, to, () -> {
                    switch (frame) {
                        case Frame.LogState state -> to.exchange.handle(now, key, state, to);
                        case Frame.LogAsked asked -> to.exchange.handle(now, key, asked, to);
                        case Frame.LogTold told -> to.exchange.handle(now, key, told, to);
                        default -> throw new AssertionError(frame);
                    }
                }));
            }
        }

        @Override
        public List<PublicKey> partners(long nowNanos) {
            return List.copyOf(sessions);
        }

        @Override
        public boolean hasSession(long nowNanos, PublicKey peer) {
            return sessions.contains(peer);
        }

        @Override
        public Instant time(long nowNanos) {
            return Signer.TIME;
        }

        @Override
        public void logChanged() {}

        @Override
        public void administers(PublicKey peer, Founders founders) {}

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {}

        @Override
        public void sendVia(PublicKey peer, Endpoint via, Frame frame) {}

        @Override
        public void connect(PublicKey peer, Endpoint at) {}

        @Override
        public void renew(PublicKey peer) {}

        @Override
        public void deliver(byte[] packet) {}

        @Override
        public void emit(Event event) {}
    }

    LogCost(int size) {
        hosts.add(new Host(administrator.key, administrator.log));
        for (int i = 1; i < size; i++) {
            PublicKey key = Identity.generate(random).publicKey();
            administrator.decide(Signer.admission(key, "host-" + i));
            hosts.add(new Host(key, new SignedLog(administrator.log.founders(), key)));
        }
        hosts.forEach(host -> byKey.put(host.key, host));
        readers = Set.copyOf(byKey.keySet());
        List<LogEntry> entries = administrator.log.entries();
        for (Host host : hosts) {
            entries.forEach(entry -> host.log.add(entry.decision(), Signer.TIME));
            host.share();
        }
        List<Host> inOrder = hosts.stream().sorted(Comparator.comparing(host -> host.key)).toList();
        for (int i = 0; i < size; i++) {
            for (int next = 1; next <= FOLLOWING; next++) {
                meet(inOrder.get(i), inOrder.get((i + next) % size));
            }
            for (int j = 0; j < DISTANT; j++) {
                meet(hosts.get(i), hosts.get(random.nextInt(size)));
            }
        }
        renewSessions();
    }

    private static void meet(Host one, Host other) {
        if (!one.equals(other)) {
            one.sessions.add(other.key);
            other.sessions.add(one.key);
        }
    }

    /** Both ends of each session begin a new one with a hello, as they do every two minutes. */
    private void renewSessions() {
        for (Host host : hosts) {
            for (PublicKey key : host.sessions) {
                Host peer = byKey.get(key);
                peer.act(() -> peer.exchange.handleHello(now, host.key, host.exchange.digest(key), peer));
            }
        }
    }

    void run(long nanos) {
        long end = now + nanos;
        for (Arrival next = agenda.peek(); next != null && next.atNanos <= end; next = agenda.peek()) {
            agenda.remove();
            now = next.atNanos;
            next.to.act(next.action);
        }
        now = end;
    }

    /** The share of hosts that have all decisions of the administrator. */
    double informed() {
        return (double) hosts.stream().filter(host -> host.log.summary().equals(administrator.log.summary())).count()
                / hosts.size();
    }

    Cost measure(Change change) {
        hosts.forEach(host -> host.bytes = 0);
        administrator.decide(change);
        hosts.getFirst().share();
        run(5 * SECOND);
        double share = informed();
        run(25 * SECOND);
        renewSessions();
        run(5 * SECOND);
        LongSummaryStatistics bytes = hosts.stream().skip(1).mapToLong(host -> host.bytes).summaryStatistics();
        return new Cost(Math.round(bytes.getAverage()), bytes.getMax(), hosts.getFirst().bytes, share);
    }

    /** An admission, a new name and a removal. */
    List<Cost> measureEach() {
        PublicKey key = Identity.generate(random).publicKey();
        return Stream.of(Signer.admission(key, "newcomer"), new Change.Rename(key, "attic"), new Change.Remove(key))
                .map(this::measure).toList();
    }

    static String stateFile(SignedLog log) {
        return log.entries().stream().map(entry -> "entry 0 " + TrustText.encode(entry.decision().bytes()) + "\n")
                .collect(Collectors.joining("", "log " + TrustText.encode(log.founders().encode()) + "\n", ""));
    }

    public static void main(String[] arguments) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Signer founder = new Signer(random);
        switch (arguments[0]) {
            case "hosts" -> {
                Iterator<String> kinds = List.of("admission", "rename", "removal").iterator();
                new LogCost(Integer.parseInt(arguments[1])).measureEach()
                        .forEach(cost -> System.out.println(cost.row(kinds.next())));
            }
            case "write" -> {
                // Four of five hosts are removed again.
                for (int i = 0; founder.log.size() < Integer.parseInt(arguments[1]); i++) {
                    PublicKey key = Identity.generate(random).publicKey();
                    founder.decide(Signer.admission(key, "host-" + i));
                    founder.decide(i % 5 == 0 ? new Change.Rename(key, "name-" + i) : new Change.Remove(key));
                }
                Files.writeString(Path.of(arguments[2]), stateFile(founder.log));
            }
            default -> {
                long begun = System.nanoTime();
                LoggedMesh mesh = new TrustMemory(founder.identity, Files.readString(Path.of(arguments[1])), "")
                        .log(founder.log.founders());
                System.out.printf("| %d | %d | %d |%n", mesh.roster().hosts().size(), mesh.log().size(),
                        (System.nanoTime() - begun) / 1_000_000);
            }
        }
    }
}
