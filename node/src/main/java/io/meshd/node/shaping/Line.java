package io.meshd.node.shaping;

import io.meshd.protocol.Frame;
import io.meshd.protocol.ip.ResponsiveFlows;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.DataPath;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The way of packets to one peer, as far as it can be full. Reader threads count what they send and obey the limit; the
 * node thread measures and sets it.
 */
public final class Line {
    /** UDP, IPv4 and Ethernet add this to a datagram. */
    public static final int OUTER_BYTES = 42;
    static final int OVERHEAD_BYTES = OUTER_BYTES + DataPath.OVERHEAD_BYTES;
    /** Transfers by TCP and QUIC have packets of this size and more. Calls stay below it. */
    private static final int LARGE_BYTES = 1_270;

    final ResponsiveFlows responsive = new ResponsiveFlows();
    final LongAdder dropped = new LongAdder();
    final LongAdder marked = new LongAdder();
    private final LongAdder smallBytes = new LongAdder();
    private final LongAdder largeBytes = new LongAdder();
    private volatile @Nullable SendLimit limit;
    /** Most peers never get a large packet, and so have none. */
    private @Nullable LineMeter meter;
    private int nextId;

    /** Counts a packet of the host that leaves now. Any thread. */
    public void sent(byte[] buffer, int offset, int length, int mtuBytes) {
        boolean isOfTransfer = responsive.contains(buffer, offset, length) && length >= Math.min(LARGE_BYTES, mtuBytes);
        (isOfTransfer ? largeBytes : smallBytes).add(length + (long) OVERHEAD_BYTES);
    }

    /** Null if packets leave at once. Any thread. */
    @Nullable
    SendLimit limit(long nowNanos) {
        SendLimit present = limit;
        return present != null && nowNanos - present.untilNanos() < 0 ? present : null;
    }

    /**
     * Returns the probe to send now, if one is due.
     *
     * @param idleRoundTripNanos what others have measured on the path, or {@link io.meshd.protocol.time.Deadlines#NEVER}
     * @param freeNanos          the least time between probes while the line has no limit
     */
    public Frame.@Nullable DelayProbe probe(long nowNanos, long idleRoundTripNanos, long freeNanos) {
        long large = largeBytes.sum();
        if (large == 0) {
            return null;
        }
        if (meter == null) {
            meter = new LineMeter(nowNanos, idleRoundTripNanos);
        }

        return meter.probe(nowNanos, nextId, large + smallBytes.sum(), large, freeNanos)
                ? new Frame.DelayProbe(nextId++)
                : null;
    }

    /**
     * Handles the answer to a probe, which reached this host at {@code arrivedNanos}.
     *
     * @param wallNanos the present time since 1970
     */
    public void handle(long nowNanos, long wallNanos, long arrivedNanos, Frame.DelayReport report) {
        if (meter != null
                && meter.answered(nowNanos, wallNanos, arrivedNanos, report, largeBytes.sum() + smallBytes.sum())) {
            limit = meter.control.limit(nowNanos, nowNanos + LineMeter.PAUSE_NANOS);
        }
    }

    /** Ends the limit and forgets all measurements, for example of another path. */
    public void reset() {
        meter = null;
        limit = null;
        largeBytes.reset();
    }

    /** Null if the present path was never measured. */
    public @Nullable LineView view() {
        return meter == null || meter.answeredNanos() == Deadlines.NEVER
                ? null
                : new LineView(meter.control.state(), meter.answeredNanos(), meter.control.capacity(),
                        meter.delay.queueNanos(), dropped.sum(), marked.sum());
    }
}
