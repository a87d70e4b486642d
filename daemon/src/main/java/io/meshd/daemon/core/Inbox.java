package io.meshd.daemon.core;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues tasks for the node thread. Each queue has a limit, so that no flood fills the memory, and no flood can change
 * the order of the queues.
 *
 * <p>Any thread adds tasks; the node thread takes them. Changes of state come first and are never refused, then tasks
 * of this host itself. After that the kinds of input from outside take turns: frames of members, of which each has its
 * own {@link FairQueue share}, handshakes, STUN messages, beacons, packets of this host that wait for a session, and
 * notes of reader threads.
 */
public final class Inbox {
    /** As in wireguard-go. At 1 ms each, a full queue is a second of work. */
    static final int HANDSHAKES_MAX = 1_024;
    /** An eighth of the queue: from here on senders must prove their address (kernel WireGuard, {@code queueing.h}). */
    static final int HANDSHAKES_UNDER_LOAD = HANDSHAKES_MAX / 8;
    /** An initiator waits 5 s. This leaves time for the response to travel, and to wait at the other end. */
    static final long HANDSHAKE_WAIT_NANOS_MAX = 3_000_000_000L;
    /** More than the answers to one round of requests to all servers; strangers can send STUN messages as well. */
    static final int STUN_MAX = 64;
    /** Enough for the beacons of a whole network at one moment. Anybody in the network can send these. */
    static final int LAN_MAX = 64;
    /** About 64 MB of the largest packets. */
    private static final int PACKETS_MAX = 1_024;
    private static final int TASKS_MAX = 8_192;
    /**
     * One turn for each other kind of input, and more for frames than a new session brings. A busy node thus completes the
     * sessions that it has begun, and keeps them working, before it begins others.
     */
    private static final int TURNS = 6 + 64;

    /**
     * Limits for the frames of a member. The membership table of a large mesh comes in some hundred packets, and half a
     * second of the thread's time is enough to check their signatures. In the long run, a fifth of its time is more
     * than any member needs. A host that is four times slower gets through such a table before its packets are dropped.
     */
    private static final FairQueue.Limits MEMBER = new FairQueue.Limits(512, 1 << 20, 32L << 20, 5, 500_000_000L,
            10_000_000_000L);
    /**
     * The most that a packet of frames is charged, and more for each byte: several times what signatures cost. If it
     * takes longer, this host is slow or has stood still. To charge that would hold the peer's probes back until they
     * count as lost, so that the peer sends ever more of them.
     */
    private static final long PACKET_NANOS_MAX = 2_000_000;
    private static final long BYTE_NANOS_MAX = 10_000;

    private final LongSupplier clock;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition added = lock.newCondition();
    private final Deque<NodeTask> trust = new ArrayDeque<>();
    private final Deque<NodeTask> own = new ArrayDeque<>();
    private final FairQueue<TunnelKey, NodeTask> frames = new FairQueue<>(MEMBER, this::drop);
    private final TimelyQueue<NodeTask> handshakes = new TimelyQueue<>(HANDSHAKE_WAIT_NANOS_MAX, _ -> drop());
    private final Deque<NodeTask> stun = new ArrayDeque<>();
    private final Deque<NodeTask> lan = new ArrayDeque<>();
    private final Deque<NodeTask> packets = new ArrayDeque<>();
    private volatile boolean collecting;
    private volatile boolean underLoad;
    private int turn;
    /** Messages that have waited too long, and that the node has not counted yet. */
    private int dropped;

    /** A task, and the peer to which its time is charged; null if it is charged to nobody. */
    record Work(NodeTask task, @Nullable TunnelKey from, int bytes) {
        Work(NodeTask task) {
            this(task, null, 0);
        }
    }

    public Inbox() {
        this(System::nanoTime);
    }

    /** {@code clock} returns monotonic nanoseconds. */
    Inbox(LongSupplier clock) {
        this.clock = clock;
    }

    /** Adds a change of trust or other state, which waits only for earlier ones. */
    public void change(NodeTask task) {
        add(trust, task, Integer.MAX_VALUE);
    }

    /** Adds a task of this host itself; false when there are too many already. */
    public boolean offer(NodeTask task) {
        return add(own, task, TASKS_MAX);
    }

    /** Adds a packet of frames of a peer; false when that peer has too many waiting already. */
    public boolean offerFrames(TunnelKey from, int bytes, NodeTask task) {
        lock.lock();
        try {
            boolean isAdded = frames.offer(clock.getAsLong(), from, task, bytes);
            if (isAdded) {
                added.signal();
            }
            return isAdded;
        } finally {
            lock.unlock();
        }
    }

    /** Adds a packet of this host that no reader thread can send; false when there are too many already. */
    public boolean offerPacket(NodeTask task) {
        return add(packets, task, PACKETS_MAX);
    }

    /** Adds a handshake message; false when there are too many already. */
    public boolean offerHandshake(NodeTask task) {
        lock.lock();
        try {
            if (handshakes.size() >= HANDSHAKES_MAX) {
                return false;
            }
            handshakes.add(clock.getAsLong(), task);
            underLoad = handshakes.size() >= HANDSHAKES_UNDER_LOAD;
            added.signal();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Adds a STUN message; false when there are too many already. */
    public boolean offerStun(NodeTask task) {
        return add(stun, task, STUN_MAX);
    }

    /** Adds a beacon of a local network; false when there are too many already. */
    public boolean offerLan(NodeTask task) {
        return add(lan, task, LAN_MAX);
    }

    private boolean add(Deque<NodeTask> queue, NodeTask task, int limit) {
        lock.lock();
        try {
            if (queue.size() >= limit) {
                return false;
            }
            queue.add(task);
            added.signal();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Whether so many handshakes wait that senders must prove their addresses. */
    public boolean isUnderLoad() {
        return underLoad;
    }

    /**
     * Asks the node thread to collect what reader threads have noted. Requests that come before it does so count as
     * one.
     */
    public void collect() {
        if (!collecting) {
            lock.lock();
            try {
                collecting = true;
                added.signal();
            } finally {
                lock.unlock();
            }
        }
    }

    public int size() {
        lock.lock();
        try {
            return trust.size() + own.size() + frames.size() + handshakes.size() + stun.size() + lan.size()
                    + packets.size();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the next task, for which it waits at most this long; null if none came. */
    @Nullable
    Work poll(long patienceNanos) throws InterruptedException {
        lock.lock();
        try {
            long endNanos = clock.getAsLong() + Math.max(0, patienceNanos);
            for (;;) {
                Work next = next();
                long now = clock.getAsLong();
                if (next != null || endNanos - now <= 0) {
                    return next;
                }
                long wakeNanos = Deadlines.earlier(endNanos, frames.nextNanos(now));
                long _ = added.awaitNanos(Math.max(1, wakeNanos - now));
            }
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Work next() {
        NodeTask first = trust.isEmpty() ? own.poll() : trust.poll();
        if (first != null) {
            return new Work(first);
        }
        long now = clock.getAsLong();
        for (int i = 0; i < TURNS; i++) {
            turn = (turn + 1) % TURNS;
            Work work = switch (turn) {
                case 1 -> of(handshakes.poll(now));
                case 2 -> of(packets.poll());
                case 3 -> of(stun.poll());
                case 4 -> of(lan.poll());
                case 5 -> collecting ? new Work(this::collect) : null;
                case 6 -> dropped > 0 ? countDropped() : null;
                default -> of(frames.poll(now));
            };
            underLoad = handshakes.size() >= HANDSHAKES_UNDER_LOAD;
            if (work != null) {
                return work;
            }
        }
        return null;
    }

    private void drop() {
        dropped++;
    }

    private Work countDropped() {
        int count = dropped;
        dropped = 0;
        return new Work((node, _) -> node.counters().overflowed(count));
    }

    private static @Nullable Work of(@Nullable NodeTask task) {
        return task == null ? null : new Work(task);
    }

    private static @Nullable Work of(FairQueue.@Nullable Turn<TunnelKey, NodeTask> turn) {
        return turn == null ? null : new Work(turn.task(), turn.source(), turn.size());
    }

    private void collect(io.meshd.node.core.MeshNode node, long nowNanos) {
        collecting = false;
        node.collect(nowNanos);
    }

    /** Charges a task's time to its peer. */
    void done(Work work, long tookNanos) {
        TunnelKey from = work.from();
        if (from != null) {
            lock.lock();
            try {
                frames.spent(clock.getAsLong(), from,
                        Math.min(tookNanos, PACKET_NANOS_MAX + work.bytes() * BYTE_NANOS_MAX));
            } finally {
                lock.unlock();
            }
        }
    }

    /** Removes the input for the sessions of the present node, because another node replaces it. */
    void forgetInput() {
        lock.lock();
        try {
            frames.clear();
            handshakes.clear();
            packets.clear();
            stun.clear();
            underLoad = false;
        } finally {
            lock.unlock();
        }
    }
}
