package io.meshd.node.embed;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.node.HostRoutes;
import io.meshd.node.InputFault;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeStartState;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.state.NodeState;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.ephemeral.TicketExchange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a meshd node inside another program. The node trusts the peers of its {@link EmbeddedConfig}, finds a path to
 * each, sends the program's IP packets to them, and passes theirs to its {@link EmbeddedListener}.
 *
 * <p>A program may run several nodes. Any thread may call them. The program gets only packets from addresses that the
 * sending peer owns, to the node's own addresses and to networks that its configuration claims.
 */
public final class EmbeddedNode implements AutoCloseable {
    private static final int PACKETS_MAX = 1_024;
    private static final int PACKETS_IN_A_ROW = 256;
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long LEAVE_NANOS = 2 * SECOND_NANOS;
    /**
     * Pause before a new node replaces one that has failed, so that repeated failures do not cause constant restarts.
     */
    private static final long REST_NANOS = SECOND_NANOS / 2;
    private static final int ANSWER_SECONDS = 10;

    private final Identity identity;
    private final EmbeddedListener listener;
    private final UdpSockets sockets;
    private final HostClock clock = new HostClock();
    private final Queue<byte[]> packets = new ArrayBlockingQueue<>(PACKETS_MAX);
    private final Queue<Consumer<MeshNode>> tasks = new ConcurrentLinkedQueue<>();
    private final Set<String> names = new HashSet<>();
    private final Thread thread;
    private NodePlan plan;
    private MeshNode node;
    /** Handshake timestamps up to this one may have been used. */
    private long timestampSeconds;
    private int timestampNanos;
    private long epoch = System.currentTimeMillis();
    private long lookNanos;
    private List<InetSocketAddress> endpoints = List.of();
    private volatile boolean isClosed;

    private EmbeddedNode(Identity identity, String name, NodePlan plan, UdpSockets sockets, EmbeddedListener listener) {
        this.identity = identity;
        this.plan = plan;
        this.sockets = sockets;
        this.listener = listener;
        this.node = make();
        this.thread = Thread.ofPlatform().name("meshd-" + name).daemon(true).unstarted(this::run);
    }

    /**
     * Starts a node. The caller owns it and must close it.
     *
     * @param identity its key pair, which must not be used anywhere else; the caller must keep it as long as the node
     *                 runs
     * @param at       address of its UDP socket; port 0 for any
     * @throws IOException              when the address cannot be used
     * @throws IllegalArgumentException when the node is among its peers
     */
    public static EmbeddedNode start(Identity identity, EmbeddedConfig config, InetSocketAddress at,
            EmbeddedListener listener) throws IOException {
        NodePlan plan = config.plan(identity.publicKey());
        EmbeddedNode node = new EmbeddedNode(identity, config.name(), plan, new UdpSockets(at), listener);
        node.thread.start();
        return node;
    }

    private MeshNode make() {
        return new MeshNode(identity, plan, new NodeStartState(clock.nowNanos(), clock.offsetNanos(), epoch,
                timestampSeconds, timestampNanos, List.of()), new SecureRandom(), new Environment());
    }

    // Calls of the program.

    /** Returns the address of its UDP socket. */
    public InetSocketAddress address() {
        return sockets.address();
    }

    /**
     * Sends an IP packet to the peer that owns its destination. Returns false when too many packets wait. The array
     * belongs to the node from then on.
     */
    public boolean send(byte[] packet) {
        boolean isTaken = !isClosed && packets.offer(packet);
        sockets.wakeUp();
        return isTaken;
    }

    /**
     * Replaces the settings and peers while the node runs. Peers that are missing in the new configuration are
     * disconnected.
     *
     * @throws IllegalArgumentException when the node is among its own peers
     */
    public void apply(EmbeddedConfig next) {
        NodePlan wanted = next.plan(identity.publicKey());
        enqueue(running -> {
            running.apply(clock.nowNanos(), wanted);
            plan = wanted;
        });
    }

    /**
     * Returns the state and the counters of the node.
     *
     * @throws IllegalStateException when it is closed, or this is the thread of its listener
     */
    public EmbeddedSnapshot snapshot() {
        if (isClosed || thread.equals(Thread.currentThread())) {
            throw new IllegalStateException(isClosed ? "the node is closed" : "the listener cannot wait for its node");
        }
        CompletableFuture<EmbeddedSnapshot> answer = new CompletableFuture<>();
        enqueue(running -> answer.complete(snapshot(running)));
        try {
            return answer.get(ANSWER_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("the node does not answer", e);
        }
    }

    private EmbeddedSnapshot snapshot(MeshNode running) {
        Map<DropReason, Long> dropped = new EnumMap<>(DropReason.class);
        for (DropReason reason : DropReason.values()) {
            if (running.counters().drops(reason) > 0) {
                dropped.put(reason, running.counters().drops(reason));
            }
        }
        return new EmbeddedSnapshot(address(), List.copyOf(running.neighbours(clock.nowNanos())), running.routes(),
                running.counters().packetsSent(), running.counters().packetsReceived(), dropped);
    }

    private void enqueue(Consumer<MeshNode> task) {
        tasks.add(task);
        sockets.wakeUp();
    }

    /** Tells the peers that the node leaves, and ends its thread and sockets. */
    @Override
    public void close() {
        isClosed = true;
        sockets.wakeUp();
        if (!thread.equals(Thread.currentThread())) {
            try {
                boolean _ = thread.join(Duration.ofNanos(LEAVE_NANOS + SECOND_NANOS));
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    // Work of the node's thread.

    private void run() {
        try (sockets) {
            guard(this::begin);
            while (!isClosed) {
                guard(this::runOnce);
            }
            guard(() -> node.leave(clock.nowNanos()));
            long endNanos = clock.nowNanos() + LEAVE_NANOS;
            while (!node.hasFailed() && !node.hasLeft() && !Deadlines.isDue(endNanos, clock.nowNanos())) {
                guard(this::runOnce);
            }
            node.shutdown();
        } catch (IOException e) {
            notifyListener(() -> listener.failed(e));
        }
    }

    /** An action that may fail. */
    private interface Step {
        void run() throws IOException;
    }

    private void guard(Step step) {
        try {
            step.run();
        } catch (IOException | RuntimeException | Error e) {
            notifyListener(() -> listener.failed(e));
        }
    }

    /** Calls the listener. Its exceptions must not harm the node. */
    private void notifyListener(Runnable news) {
        try {
            news.run();
        } catch (RuntimeException | Error e) {
            try {
                listener.failed(e);
            } catch (RuntimeException | Error _) {
                // The listener cannot take the exception either.
            }
        }
    }

    /** Replaces a node whose state is unreliable with a new one that has the same key. */
    private void replace() throws IOException {
        sockets.closeExtras();
        long restNanos = clock.nowNanos() + REST_NANOS;
        while (!isClosed && !Deadlines.isDue(restNanos, clock.nowNanos())) {
            sockets.await(REST_NANOS);
            sockets.take((_, _) -> {});
        }
        node.shutdown();
        epoch++;
        endpoints = List.of();
        node = make();
        begin();
    }

    private void begin() {
        node.start(clock.nowNanos());
        // It follows no administrator, and says so when one asks.
        NodeState state = NodeState.NONE.withDecisions(none -> none.withLogs(List.of(), TicketExchange.Shared.none()));
        // The program decides where packets go, so no route of the host limits its claims.
        node.follow(clock.nowNanos(), state.withHost(host -> host.withRoutes(new HostRoutes(Map.of()))));
    }

    private void runOnce() throws IOException {
        if (node.hasFailed()) {
            replace();
        }
        long deadline = Deadlines.earlier(node.nextDeadlineNanos(), lookNanos);
        boolean isBusy = !packets.isEmpty() || !tasks.isEmpty();
        sockets.await(isBusy ? 0 : Math.min(deadline - clock.nowNanos(), SECOND_NANOS));
        // Must be first, because keys may have expired while the host slept.
        followClock();
        sockets.take((from, datagram) -> node.receive(clock.nowNanos(), datagram, from, 0));
        for (Consumer<MeshNode> task = tasks.poll(); task != null; task = tasks.poll()) {
            task.accept(node);
        }
        byte[] packet = packets.poll();
        for (int i = 0; packet != null; i++) {
            node.send(clock.nowNanos(), packet);
            packet = i < PACKETS_IN_A_ROW ? packets.poll() : null;
        }
        if (Deadlines.isDue(node.nextDeadlineNanos(), clock.nowNanos())) {
            node.handleTimeout(clock.nowNanos());
        }
        if (Deadlines.isDue(lookNanos, clock.nowNanos())) {
            lookNanos = clock.nowNanos() + SECOND_NANOS;
            checkHost();
        }
    }

    private void followClock() {
        switch (clock.follow()) {
            case NONE -> {}
            case SLEPT -> node.networkChanged(clock.nowNanos());
            case SET -> node.clockSet(clock.nowNanos(), clock.offsetNanos());
        }
    }

    /** Checks whether the host's addresses have changed, and starts lookups of names. */
    private void checkHost() throws IOException {
        List<InetSocketAddress> now = sockets.endpoints();
        if (!now.equals(endpoints)) {
            endpoints = now;
            node.follow(clock.nowNanos(), node.state().withHost(host -> host.withEndpoints(now)));
        }
        for (String name : node.inspection().unresolvedNames()) {
            if (names.add(name)) {
                Thread _ = Thread.ofVirtual().start(() -> lookUp(name));
            }
        }
    }

    private void lookUp(String name) {
        List<InetAddress> found = List.of();
        String error = null;
        try {
            found = List.of(InetAddress.getAllByName(name));
        } catch (UnknownHostException _) {
            error = "no such name";
        }
        resolved(name, found, error);
    }

    private void resolved(String name, List<InetAddress> found, @Nullable String error) {
        enqueue(running -> {
            names.remove(name);
            running.resolved(clock.nowNanos(), name, found, error);
        });
    }

    /** Gives the node access to this program. There is no router, local network or disk. */
    private final class Environment implements NodeEnvironment {
        @Override
        public void transmit(Endpoint.Direct to, byte[] datagram, int trafficClass) {
            sockets.send(to, datagram);
        }

        @Override
        public void openSocket(int number) {
            sockets.openExtra(number);
        }

        @Override
        public void closeSocket(int number) {
            sockets.closeExtra(number);
        }

        @Override
        public void openStream(PublicKey relay, HostPort place) {
            enqueue(running -> running.streamFailed(clock.nowNanos(), relay));
        }

        @Override
        public void transmitAside(InetSocketAddress to, byte[] datagram) {
            sockets.sendAside(to, datagram);
        }

        @Override
        public void multicast(LanLink link, byte[] beacon) {}

        @Override
        public void portChecked(MappedPort port, boolean reached) {}

        @Override
        public void deliver(byte[] packet) {
            notifyListener(() -> listener.received(packet));
        }

        @Override
        public void routesChanged(List<RouteView> routes) {}

        @Override
        public void echoReplied(PublicKey peer, Frame.EchoReply reply, Endpoint via) {}

        @Override
        public void reserveTimestamps(long seconds, int nanos) {
            timestampSeconds = seconds;
            timestampNanos = nanos;
        }

        @Override
        public void newcomer(NodeRecord record) {}

        @Override
        public void joining(PublicKey guest, Frame.Join join) {}

        @Override
        public void introduced(PublicKey introducer, List<Introduction> introductions) {}

        @Override
        public void failed(InputFault fault) {
            notifyListener(() -> listener.failed(fault.cause()));
        }

        @Override
        public void happened(Event event) {
            notifyListener(() -> listener.happened(event));
        }
    }

    /**
     * The clock of an embedded node, which includes the time that the host sleeps. Java's own clock stops then, so that
     * keys would be used for too long. This class detects sleep by the wall clock. Node thread.
     */
    private static final class HostClock {
        private static final long MILLI_NANOS = 1_000_000L;
        private static final long SECOND_NANOS = 1_000_000_000L;
        /**
         * If the wall clock is ahead by this much, the host has slept or the clock was set. Confusing the two does no harm.
         */
        private static final long SLEEP_NANOS = 10 * SECOND_NANOS;

        private long sleptNanos;
        private long offsetNanos = wallNanos() - System.nanoTime();

        private static long wallNanos() {
            return System.currentTimeMillis() * MILLI_NANOS;
        }

        long nowNanos() {
            return System.nanoTime() + sleptNanos;
        }

        /** Returns what to add to the clock for nanoseconds since 1970. */
        long offsetNanos() {
            return offsetNanos;
        }

        /** What has happened to the clock since the last call of {@link #follow}. */
        enum Change {
            NONE, SLEPT, SET
        }

        Change follow() {
            long ahead = wallNanos() - nowNanos() - offsetNanos;
            if (ahead >= SLEEP_NANOS) {
                sleptNanos += ahead;
                return Change.SLEPT;
            }
            if (Math.abs(ahead) >= SECOND_NANOS) {
                offsetNanos += ahead;
                return Change.SET;
            }
            return Change.NONE;
        }
    }
}
