package io.meshd.stack;

import io.meshd.identity.IpAddress;
import io.meshd.protocol.ip.IpPacket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/** Cuts IP packets into fragments, and puts them together (RFC 791, RFC 8200 section 4.5). */
final class IpFragments {
    private static final int V6_FRAGMENT = 44;
    private static final int V6_FRAGMENT_BYTES = 8;
    private static final int V4_MORE = 0x2000;
    private static final int PAYLOAD_BYTES_MAX = 65_535 - IpPacket.V4_HEADER_BYTES_MIN;
    /** Limits the memory to 4 MiB. The oldest packet gives way. */
    private static final int PACKETS_MAX = 64;
    /** Short, because the identification of IPv4 soon repeats (RFC 4963). */
    private static final long KEPT_NANOS = 5_000_000_000L;

    private record Key(IpAddress source, IpAddress destination, int protocol, int id) {}

    private static final class Partial {
        final long beganNanos;
        final BitSet present = new BitSet();
        byte[] payload = {};
        boolean hasLast;

        Partial(long beganNanos) {
            this.beganNanos = beganNanos;
        }
    }

    private final SequencedMap<Key, Partial> partials = new LinkedHashMap<>();

    static boolean isFragment(byte[] packet, int offset) {
        return IpPacket.isV6(packet, offset)
                ? IpPacket.protocol(packet, offset) == V6_FRAGMENT
                : (IpHeader.u16(packet, offset + IpPacket.V4_FRAGMENT_AT)
                        & (V4_MORE | IpPacket.V4_FRAGMENT_OFFSET_MASK)) != 0;
    }

    /** Cuts a packet without options. */
    static List<byte[]> cut(byte[] packet, int mtu, int id) {
        IpAddress from = IpPacket.source(packet, 0);
        int header = IpHeader.length(from);
        int extension = from.isV6() ? V6_FRAGMENT_BYTES : 0;
        int protocol = IpPacket.protocol(packet, 0);
        int step = (mtu - header - extension) & ~7;
        List<byte[]> fragments = new ArrayList<>();
        for (int start = 0; header + start < packet.length; start += step) {
            int length = Math.min(step, packet.length - header - start);
            boolean hasMore = header + start + length < packet.length;
            byte[] fragment = new byte[header + extension + length];
            IpHeader.write(fragment, 0, from, IpPacket.destination(packet, 0), from.isV6() ? V6_FRAGMENT : protocol,
                    extension + length, id << 16 | (hasMore ? V4_MORE : 0) | start / 8);
            if (from.isV6()) {
                IpHeader.i32(fragment, header, protocol << 24 | start | (hasMore ? 1 : 0));
                IpHeader.i32(fragment, header + 4, id);
            }
            System.arraycopy(packet, header + start, fragment, header + extension, length);
            fragments.add(fragment);
        }
        return fragments;
    }

    /** Takes a fragment. Returns the whole packet if this was the last one missing, else null. */
    byte @Nullable [] add(long nowNanos, byte[] packet, int offset, int end) {
        boolean isV6 = IpPacket.isV6(packet, offset);
        int headerEnd = offset + IpPacket.headerLength(packet, offset);
        int at = headerEnd + (isV6 ? V6_FRAGMENT_BYTES : 0);
        if (at >= end) {
            return null;
        }
        int field = IpHeader.u16(packet, isV6 ? headerEnd + 2 : offset + IpPacket.V4_FRAGMENT_AT);
        int start = isV6 ? field & ~7 : 8 * (field & IpPacket.V4_FRAGMENT_OFFSET_MASK);
        int stop = start + end - at;
        boolean isLast = (field & (isV6 ? 1 : V4_MORE)) == 0;
        Key key = new Key(IpPacket.source(packet, offset), IpPacket.destination(packet, offset),
                isV6 ? packet[headerEnd] & 0xff : IpPacket.protocol(packet, offset),
                isV6 ? IpHeader.i32(packet, headerEnd + 4) : IpHeader.u16(packet, offset + IpPacket.V4_ID_AT));
        partials.values().removeIf(one -> nowNanos - one.beganNanos > KEPT_NANOS);
        Partial partial = partials.computeIfAbsent(key, _ -> new Partial(nowNanos));
        if (partials.size() > PACKETS_MAX) {
            partials.pollFirstEntry();
        }
        if (partial.present.nextClearBit(start) >= stop) {
            return null;
        }
        // Overlapping fragments could change ports that the rules have checked (RFC 5722).
        if (stop > (partial.hasLast ? partial.payload.length : PAYLOAD_BYTES_MAX)
                || (isLast && stop < partial.payload.length) || !partial.present.get(start, stop).isEmpty()) {
            partials.remove(key);
            return null;
        }
        if (stop > partial.payload.length) {
            partial.payload = Arrays.copyOf(partial.payload, stop);
        }
        System.arraycopy(packet, at, partial.payload, start, end - at);
        partial.present.set(start, stop);
        partial.hasLast |= isLast;
        return partial.hasLast && partial.present.nextClearBit(0) == partial.payload.length
                ? whole(key, partial.payload)
                : null;
    }

    private byte[] whole(Key key, byte[] payload) {
        partials.remove(key);
        byte[] packet = new byte[IpHeader.length(key.source) + payload.length];
        System.arraycopy(payload, 0, packet,
                IpHeader.write(packet, 0, key.source, key.destination, key.protocol, payload.length, 0),
                payload.length);
        return packet;
    }
}
