package io.meshd.netio.tun;

import io.meshd.protocol.ip.IpPacket;
import java.io.IOException;

/**
 * Joins consecutive segments of a flow, so that many packets need only one write: the opposite of {@link Segmenter}.
 *
 * <p>Up to four flows are open at a time. Packets of one flow are never reordered.
 */
public final class Coalescer {
    /** Receives the finished packets. */
    public interface Sink {
        void write(SuperPacket flow) throws IOException;
    }

    /**
     * Number of flows that may alternate within one batch. Each costs 64 KiB. A fifth one only makes the oldest one
     * finish sooner.
     */
    private static final int SUPER_PACKETS_MAX = 4;

    private final PacketShape packet = new PacketShape();
    /** The open super-packets, the oldest at index 0; those from index {@code open} on are empty. */
    private final SuperPacket[] superPackets = new SuperPacket[SUPER_PACKETS_MAX];
    private final SuperPacket single;
    private final Sink sink;
    private int open;
    private boolean mergesTcp;
    private boolean mergesUdp;

    public Coalescer(boolean hasHeader, boolean mergesTcp, boolean mergesUdp, Sink sink) {
        this.mergesTcp = mergesTcp;
        this.mergesUdp = mergesUdp;
        this.sink = sink;
        single = new SuperPacket(hasHeader);
        for (int i = 0; i < SUPER_PACKETS_MAX; i++) {
            superPackets[i] = new SuperPacket(hasHeader);
        }
    }

    /** Stops merging UDP or TCP, because the device refused it. */
    void refused(boolean udp) {
        if (udp) {
            mergesUdp = false;
        } else {
            mergesTcp = false;
        }
    }

    /** Copies a packet of at most 65,535 bytes and writes or merges it. */
    public void offer(byte[] arena, int offset, int length) throws IOException {
        packet.parse(arena, offset, length);
        if (!packet.hasFlow) {
            writeSingle();
            return;
        }
        int flow = indexOfFlow();
        boolean merges = packet.protocol == IpPacket.TCP ? mergesTcp : mergesUdp;
        if (!merges || !packet.isMergeable()) {
            flushIfOpen(flow);
            writeSingle();
            return;
        }
        if (flow >= 0) {
            if (superPackets[flow].append(packet)) {
                if (superPackets[flow].isComplete()) {
                    flush(flow);
                }
                return;
            }
            flush(flow);
        }
        if (packet.hasPush()) {
            writeSingle();
        } else {
            begin();
        }
    }

    /** Writes everything that is still open. */
    public void flush() throws IOException {
        while (open > 0) {
            flush(0);
        }
    }

    private int indexOfFlow() {
        for (int i = 0; i < open; i++) {
            if (superPackets[i].isFlowOf(packet)) {
                return i;
            }
        }
        return -1;
    }

    private void begin() throws IOException {
        if (open == SUPER_PACKETS_MAX) {
            flush(0);
        }
        superPackets[open].start(packet);
        open++;
    }

    private void flushIfOpen(int index) throws IOException {
        if (index >= 0) {
            flush(index);
        }
    }

    private void flush(int index) throws IOException {
        SuperPacket superPacket = superPackets[index];
        open--;
        System.arraycopy(superPackets, index + 1, superPackets, index, open - index);
        superPackets[open] = superPacket;
        write(superPacket);
    }

    private void writeSingle() throws IOException {
        single.start(packet);
        write(single);
    }

    private void write(SuperPacket superPacket) throws IOException {
        superPacket.finish();
        try {
            sink.write(superPacket);
        } finally {
            superPacket.clear();
        }
    }
}
