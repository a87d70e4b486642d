package io.meshd.node.shaping;

import io.meshd.protocol.ip.PacketFlow;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the packets of TCP and QUIC for lines that are full, and releases them at the rate that other packets leave of each.
 * They wait before encryption, so the peer sees neither gaps nor disorder in the counters. Belongs to one thread.
 *
 * @param <P> a peer
 */
public final class Shaper<P> {
    /** Memory for the packets of all lines: 250 ms of the fastest. */
    static final int BYTES_MAX = 8 << 20;
    /** A thread that wakes late makes up for at most this time. */
    private static final long CREDIT_NANOS = 8_000_000L;
    /** Packets leave this much early, so that a fast line wakes the thread for several at once. */
    private static final long EARLY_NANOS = 2_000_000L;
    /** With many full lines, each gets larger portions, because each portion costs a system call. */
    private static final long EARLY_NANOS_PER_LINE = 250_000L;
    private static final long EARLY_NANOS_MAX = 10_000_000L;

    /** Packets that are not held delay the others by at most this time. */
    private static final long DEBT_NANOS = 250_000_000L;
    /** In the long run they get at most this share of the time. Beyond it, the line's queue stays, and the limit ends. */
    private static final double UNHELD_SHARE = 0.75;
    private static final double DOUBLING_NANOS = 500e6;

    /** Takes the packets whose time has come. */
    public interface Output<P> {
        void send(P peer, byte[] packet, int length);
    }

    private final class Backlog {
        final P peer;
        final Line line;
        final FlowQueues flows;
        /** Flows that share a queue by chance do not do so the next time. */
        final long seed;
        /** When the line has carried all that was sent. */
        long freeNanos;
        /** The time that packets which are not held may still take, and when the last one took some. */
        long roomNanos = DEBT_NANOS;
        long leftRoomNanos;
        /** Of the last limit. */
        long usualBytesPerSecond;
        long limitedNanos;

        Backlog(long nowNanos, P peer, Line line) {
            this.peer = peer;
            this.line = line;
            this.flows = new FlowQueues(line, packet -> {
                onDrop.run();
                recycle(packet);
            });
            this.seed = nowNanos;
            this.freeNanos = nowNanos;
            this.leftRoomNanos = nowNanos;
        }

        void follow(long nowNanos, SendLimit limit) {
            usualBytesPerSecond = Math.max(limit.bytesPerSecond(), limit.usualBytesPerSecond());
            limitedNanos = nowNanos;
        }
    }

    private final Map<Line, Backlog> backlogs = new LinkedHashMap<>();
    private final ArrayDeque<QueuedPacket> spare = new ArrayDeque<>();
    private final PacketFlow flow = new PacketFlow();
    private int bytes;
    private long nextNanos = Deadlines.NEVER;
    private final Runnable onDrop;

    /** {@code onDrop} counts a packet that the queue has dropped. */
    public Shaper(Runnable onDrop) {
        this.onDrop = onDrop;
    }

    /** Keeps a copy of a valid packet if its line is full. Returns false if the caller must send it now. */
    public boolean holds(long nowNanos, P peer, Line line, byte[] buffer, int offset, int length) {
        Backlog backlog = backlogs.isEmpty() ? null : backlogs.get(line);
        if (backlog == null) {
            SendLimit limit = line.limit(nowNanos);
            if (limit == null) {
                return false;
            }
            backlog = new Backlog(nowNanos, peer, line);
            backlog.follow(nowNanos, limit);
            backlogs.put(line, backlog);
        }
        if (!line.responsive.contains(buffer, offset, length)) {
            leaveRoom(nowNanos, backlog, length);
            nextNanos = Deadlines.earlier(nextNanos, backlog.freeNanos);
            return false;
        }
        QueuedPacket packet = spare.isEmpty() ? new QueuedPacket() : spare.removeLast();
        packet.fill(nowNanos, buffer, offset, length);
        bytes += packet.bytes.length;
        var _ = flow.read(buffer, offset, length);
        backlog.flows.add(flow.hash(backlog.seed), packet);
        while (bytes > BYTES_MAX) {
            Collections.max(backlogs.values(), Comparator.comparingInt(one -> one.flows.size())).flows.shorten();
        }
        nextNanos = Deadlines.earlier(nextNanos, backlog.freeNanos);
        return true;
    }

    /**
     * Delays the held packets for the time that another one takes on the line. So a limit below the line's rate cuts
     * their part of it in proportion, and never to nothing.
     */
    private void leaveRoom(long nowNanos, Backlog backlog, int length) {
        SendLimit limit = backlog.line.limit(nowNanos);
        double rate = Math.max(rate(nowNanos, backlog, limit),
                limit == null ? 0 : (double) limit.presentBytesPerSecond());
        backlog.roomNanos = Math.min(DEBT_NANOS,
                backlog.roomNanos + (long) (UNHELD_SHARE * (nowNanos - backlog.leftRoomNanos)));
        backlog.leftRoomNanos = nowNanos;
        long takenNanos = Math.min(backlog.roomNanos, nanos(length, rate));
        backlog.roomNanos -= takenNanos;
        backlog.freeNanos = Math.min(nowNanos + DEBT_NANOS,
                Math.max(backlog.freeNanos, nowNanos - CREDIT_NANOS) + takenNanos);
    }

    /** Releases the packets that are due. */
    public void release(long nowNanos, Output<P> output) {
        nextNanos = Deadlines.NEVER;
        for (Iterator<Backlog> all = backlogs.values().iterator(); all.hasNext();) {
            Backlog backlog = all.next();
            SendLimit limit = backlog.line.limit(nowNanos);
            release(nowNanos, backlog, limit, output);
            if (backlog.flows.size() > 0) {
                nextNanos = Deadlines.earlier(nextNanos, backlog.freeNanos);
            } else if (limit != null) {
                nextNanos = Deadlines.earlier(nextNanos, limit.untilNanos());
            } else {
                all.remove();
            }
        }
        if (backlogs.isEmpty()) {
            spare.clear();
        }
    }

    private void release(long nowNanos, Backlog backlog, @Nullable SendLimit limit, Output<P> output) {
        if (nowNanos - backlog.freeNanos > CREDIT_NANOS) {
            backlog.freeNanos = nowNanos - CREDIT_NANOS;
        }
        double rate = rate(nowNanos, backlog, limit);
        long earlyNanos = Math.clamp(backlogs.size() * EARLY_NANOS_PER_LINE, EARLY_NANOS, EARLY_NANOS_MAX);
        if (backlog.freeNanos - nowNanos > 0 && earlyNanos > EARLY_NANOS) {
            return;
        }
        while (backlog.freeNanos - nowNanos <= earlyNanos) {
            QueuedPacket packet = backlog.flows.poll(nowNanos, limit);
            if (packet == null) {
                return;
            }
            backlog.freeNanos += nanos(packet.length, rate);
            try {
                output.send(backlog.peer, packet.bytes, packet.length);
            } finally {
                recycle(packet);
            }
        }
    }

    /** After the limit, the rate rises until the backlog is gone. At once, it would overflow the line's buffer. */
    private double rate(long nowNanos, Backlog backlog, @Nullable SendLimit limit) {
        if (limit == null) {
            return backlog.usualBytesPerSecond * Math.pow(2, (nowNanos - backlog.limitedNanos) / DOUBLING_NANOS);
        }
        backlog.follow(nowNanos, limit);
        return limit.bytesPerSecond();
    }

    private static long nanos(int length, double bytesPerSecond) {
        return (long) ((length + Line.OVERHEAD_BYTES) * 1e9 / bytesPerSecond);
    }

    private void recycle(QueuedPacket packet) {
        bytes -= packet.bytes.length;
        spare.add(packet);
    }

    /** When {@link #release} must be called. */
    public long nextDeadlineNanos() {
        return nextNanos;
    }
}
