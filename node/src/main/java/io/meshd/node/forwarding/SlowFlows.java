package io.meshd.node.forwarding;

import io.meshd.protocol.ip.PacketFlow;

/**
 * Recognises small packets of slow flows, such as typed keys, calls, games and DNS. Belongs to one thread.
 *
 * <p>Flows share a fixed number of entries. Two flows in one entry count as one, so that at worst a packet is not
 * repeated.
 */
final class SlowFlows {
    /** Size limit in bytes. A voice packet with 20 ms of uncompressed sound has 200. */
    static final int SMALL_BYTES_MAX = 256;

    /** A slow flow has at most 32 kB a second, with 64 bytes added to each packet. */
    private static final long BYTE_NANOS = 31_250;
    private static final int PACKET_BYTES = 64;
    /** A slow flow may be this far ahead of that rate, for example with a line of text. */
    private static final long AHEAD_NANOS = 250_000_000L;
    /** A fast flow counts as slow again after at most this pause. */
    private static final long FORGOTTEN_NANOS = 2_000_000_000L;
    private static final int ENTRIES = 256;

    /** When the packets of each entry so far would have been sent at the highest rate of a slow flow. */
    private final long[] sentNanos = new long[ENTRIES];
    private final PacketFlow flow = new PacketFlow();

    /**
     * Counts a packet for its flow, and returns whether it is worth repeating. An acknowledgement without data is not,
     * because the next one replaces it.
     */
    boolean isWorthRepeating(long nowNanos, byte[] buffer, int offset, int length) {
        PacketFlow.Kind kind = flow.read(buffer, offset, length);
        int entry = Math.floorMod(flow.hash(0), ENTRIES);
        long ahead = Math.clamp(sentNanos[entry] - nowNanos, 0, FORGOTTEN_NANOS);
        sentNanos[entry] = nowNanos + ahead + (length + PACKET_BYTES) * BYTE_NANOS;
        return length <= SMALL_BYTES_MAX && ahead <= AHEAD_NANOS && kind != PacketFlow.Kind.CUT_SHORT
                && !flow.isAcknowledgement();
    }

}
