package io.meshd.stack;

import static io.meshd.stack.IpHeader.i32;
import static io.meshd.stack.IpHeader.u16;

import io.meshd.protocol.ip.DeferredChecksum;
import io.meshd.protocol.ip.IpPacket;

/** The fields of one TCP segment (RFC 9293 section 3.1). An instance is used for one segment after the other. */
final class TcpHeader {
    static final int FIN = 1;
    static final int SYN = 2;
    static final int RST = 4;
    static final int PSH = 8;
    static final int ACK = 16;

    static final int BYTES_MIN = 20;
    static final int TIMESTAMPS_BYTES = 12;
    /** As many as fit beside timestamps. */
    static final int BLOCKS_SENT_MAX = 3;
    static final int ABSENT = -1;

    private static final int END = 0;
    private static final int NOP = 1;
    private static final int MSS = 2;
    private static final int WINDOW_SCALE = 3;
    private static final int SACK_PERMITTED = 4;
    private static final int SACK = 5;
    private static final int TIMESTAMPS = 8;
    private static final int TWO_NOPS = NOP << 24 | NOP << 16;
    /** RFC 7323 section 2.3. */
    private static final int SCALE_MAX = 14;

    int sequence;
    int acknowledged;
    int flags;
    int window;
    int mss;
    int scale;
    boolean permitsSack;
    boolean hasTimestamps;
    int timestamp;
    int echoed;
    /** The left and the right edge of each SACK block. */
    final int[] edges = new int[8];
    int blocks;
    int dataAt;
    int dataBytes;

    /** Begins a segment without options and data. */
    TcpHeader reset(int newFlags, int newSequence, int newAcknowledged) {
        flags = newFlags;
        sequence = newSequence;
        acknowledged = newAcknowledged;
        window = 0;
        mss = ABSENT;
        scale = ABSENT;
        permitsSack = false;
        hasTimestamps = false;
        blocks = 0;
        dataBytes = 0;
        return this;
    }

    boolean has(int flag) {
        return (flags & flag) != 0;
    }

    /** How many sequence numbers the segment takes. */
    int span() {
        return dataBytes + (has(SYN) ? 1 : 0) + (has(FIN) ? 1 : 0);
    }

    void addBlock(int left, int right) {
        edges[2 * blocks] = left;
        edges[2 * blocks + 1] = right;
        blocks++;
    }

    /** Reads a segment of at least {@link #BYTES_MIN}. Returns false if it is malformed. */
    boolean read(byte[] packet, int at, int end) {
        reset(packet[at + 13], i32(packet, at + 4), i32(packet, at + 8));
        window = u16(packet, at + 14);
        dataAt = at + 4 * ((packet[at + 12] & 0xff) >> 4);
        dataBytes = end - dataAt;
        if (dataAt < at + BYTES_MIN || dataBytes < 0) {
            return false;
        }
        for (int option = at + BYTES_MIN; option < dataAt && packet[option] != END;) {
            int length = 1;
            if (packet[option] != NOP) {
                length = option + 1 < dataAt ? packet[option + 1] : 0;
                if (length < 2 || option + length > dataAt) {
                    return false;
                }
                readOption(packet[option], packet, option + 2, length - 2);
            }
            option += length;
        }
        return true;
    }

    private void readOption(int kind, byte[] packet, int at, int length) {
        if (kind == TIMESTAMPS && length == 8) {
            hasTimestamps = true;
            timestamp = i32(packet, at);
            echoed = i32(packet, at + 4);
        } else if (kind == SACK && length % 8 == 0) {
            for (int block = at; block < at + length; block += 8) {
                addBlock(i32(packet, block), i32(packet, block + 4));
            }
        } else if (kind == MSS && length == 2) {
            mss = u16(packet, at);
        } else if (kind == WINDOW_SCALE && length == 1) {
            scale = Math.min(packet[at] & 0xff, SCALE_MAX);
        } else if (kind == SACK_PERMITTED) {
            permitsSack = true;
        }
    }

    /** The length of the IP packet with this segment. */
    int packetBytes(FourTuple tuple) {
        return IpHeader.length(tuple.local()) + headerBytes() + dataBytes;
    }

    private int headerBytes() {
        return BYTES_MIN + (mss == ABSENT ? 0 : 4) + (scale == ABSENT ? 0 : 4) + (permitsSack ? 4 : 0)
                + (hasTimestamps ? TIMESTAMPS_BYTES : 0) + (blocks == 0 ? 0 : 4 + 8 * blocks);
    }

    /** Writes both headers of a packet, with a {@link DeferredChecksum}, and returns where the data belongs. */
    int write(FourTuple tuple, byte[] out, int offset) {
        int tcpAt = IpHeader.write(out, offset, tuple.local(), tuple.remote(), IpPacket.TCP, headerBytes() + dataBytes,
                IpPacket.V4_DONT_FRAGMENT);
        int at = word(out, tcpAt, tuple.localPort() << 16 | tuple.remotePort());
        at = word(out, at, sequence);
        at = word(out, at, acknowledged);
        at = word(out, at, (headerBytes() / 4) << 28 | flags << 16 | window);
        at = word(out, at, 0);
        DeferredChecksum.defer(out, tcpAt);
        if (mss != ABSENT) {
            at = word(out, at, MSS << 24 | 4 << 16 | mss);
        }
        if (scale != ABSENT) {
            at = word(out, at, NOP << 24 | WINDOW_SCALE << 16 | 3 << 8 | scale);
        }
        if (permitsSack) {
            at = word(out, at, TWO_NOPS | SACK_PERMITTED << 8 | 2);
        }
        if (hasTimestamps) {
            at = word(out, at, TWO_NOPS | TIMESTAMPS << 8 | 10);
            at = word(out, at, timestamp);
            at = word(out, at, echoed);
        }
        if (blocks > 0) {
            at = word(out, at, TWO_NOPS | SACK << 8 | (2 + 8 * blocks));
            for (int i = 0; i < 2 * blocks; i++) {
                at = word(out, at, edges[i]);
            }
        }
        return at;
    }

    private static int word(byte[] out, int at, int value) {
        i32(out, at, value);
        return at + 4;
    }
}
