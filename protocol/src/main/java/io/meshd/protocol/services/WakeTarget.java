package io.meshd.protocol.services;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How members can wake a host. Hardware addresses have 48 bits.
 *
 * @param isByConnection whether a TCP connection wakes it, and not only a command
 * @param isUnarmed      whether its interface is known to ignore magic packets
 * @param cards          the addresses that its network cards may wait for; at least one. Earlier versions use the first
 * @param lan            its IPv4 network
 * @param router         the hardware address of its router, which tells LANs with equal prefixes apart; 0 if unknown
 */
public record WakeTarget(boolean isByConnection, boolean isUnarmed, List<Long> cards, Prefix lan, long router) {
    public static final int CARDS_MAX = 4;

    private static final int BY_CONNECTION = 1;
    private static final int UNARMED = 1 << 1;
    private static final int ADDRESS_BYTES = 6;
    private static final int COPIES = 16;

    /** Null if the host does not want to be woken, or has an earlier version. */
    public static @Nullable WakeTarget of(@Nullable NodeRecord record) {
        byte[] value = record == null ? null : RecordExtension.field(record, RecordExtension.WAKE);
        if (value == null) {
            return null;
        }
        WireReader reader = new WireReader(value, 0, value.length);
        int flags = reader.u8();
        List<Long> cards = new ArrayList<>(List.of(read(reader)));
        long router = read(reader);
        List<Prefix> lans = reader.prefixes();
        while (reader.remaining() >= ADDRESS_BYTES && cards.size() < CARDS_MAX) {
            cards.add(read(reader));
        }
        return reader.isFaulty() || lans.isEmpty()
                ? null
                : new WakeTarget((flags & BY_CONNECTION) != 0, (flags & UNARMED) != 0, List.copyOf(cards),
                        lans.getFirst(), router);
    }

    byte[] encode() {
        WireWriter writer = new WireWriter(4 * ADDRESS_BYTES)
                .u8((isByConnection ? BY_CONNECTION : 0) | (isUnarmed ? UNARMED : 0));
        write(router, write(cards.getFirst(), writer)).prefixes(List.of(lan));
        cards.stream().skip(1).forEach(card -> write(card, writer));
        return writer.toArray();
    }

    /** Whether the host of a record seems to be in the same LAN. */
    public boolean isBeside(NodeRecord other) {
        WakeTarget its = of(other);
        return other.endpoints().stream().anyMatch(at -> lan.contains(IpAddress.of(at.getAddress())))
                || (its != null && its.lan.equals(lan));
    }

    /** The broadcast address, then sixteen times that of the host (AMD, Magic Packet Technology, 1995). */
    public static byte[] magicPacket(long hardwareAddress) {
        WireWriter writer = write(-1, new WireWriter((1 + COPIES) * ADDRESS_BYTES));
        for (int i = 0; i < COPIES; i++) {
            write(hardwareAddress, writer);
        }
        return writer.toArray();
    }

    private static long read(WireReader reader) {
        return new BigInteger(1, reader.array(ADDRESS_BYTES)).longValue();
    }

    private static WireWriter write(long address, WireWriter writer) {
        return writer.bytes(Bytes.copyOf(ByteBuffer.allocate(Long.BYTES).putLong(address).array(),
                Long.BYTES - ADDRESS_BYTES, ADDRESS_BYTES));
    }
}
