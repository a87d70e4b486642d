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
 * Holds the host's packets for lines that are full, and releases them at the rate of each. They wait before encryption,
 * so the peer sees neither gaps nor disorder in the counters. Belongs to one thread.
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

        Backlog(long nowNanos, P peer, Line line) {
            this.peer = peer;
            this.line = line;
            this.flows = new FlowQueues(line, Shaper.this::recycle);
            this.seed = nowNanos;
            this.freeNanos = nowNanos;
        }
    }

    private final Map<Line, Backlog> backlogs = new LinkedHashMap<>();
    private final ArrayDeque<QueuedPacket> spare = new ArrayDeque<>();
    private final PacketFlow flow = new PacketFlow();
    private int bytes;
    private long nextNanos = Deadlines.NEVER;

    /** Keeps a copy of a valid packet if its line is full. Returns false if the caller must send it now. */
    public boolean holds(long nowNanos, P peer, Line line, byte[] buffer, int offset, int length) {
        Backlog backlog = backlogs.isEmpty() ? null : backlogs.get(line);
        if (backlog == null) {
            if (line.limit(nowNanos) == null) {
                return false;
            }
            backlog = new Backlog(nowNanos, peer, line);
            backlogs.put(line, backlog);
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

    /** Releases the packets that are due. */
    public void release(long nowNanos, Output<P> output) {
        nextNanos = Deadlines.NEVER;
        for (Iterator<Backlog> all = backlogs.values().iterator(); all.hasNext();) {
            Backlog backlog = all.next();
            SendLimit limit = backlog.line.limit(nowNanos);
            release(nowNanos, backlog, limit, output);
            if (limit == null) {
                all.remove();
            } else {
                nextNanos = Deadlines.earlier(nextNanos,
                        backlog.flows.size() > 0 ? backlog.freeNanos : limit.untilNanos());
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
        while (limit == null || backlog.freeNanos - nowNanos <= EARLY_NANOS) {
            QueuedPacket packet = backlog.flows.poll(nowNanos, limit);
            if (packet == null) {
                return;
            }
            if (limit != null) {
                backlog.freeNanos += (packet.length + Line.OVERHEAD_BYTES) * 1_000_000_000L / limit.bytesPerSecond();
            }
            try {
                output.send(backlog.peer, packet.bytes, packet.length);
            } finally {
                recycle(packet);
            }
        }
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
