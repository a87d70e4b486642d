package io.meshd.node.sim;

import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Generates IP packets with odd headers, lengths, options and extension headers. Most have a source address that
 * belongs to the sender.
 */
final class HostilePackets {
    private static final int BYTES_MAX = 1_400;
    private static final int TCP_SYN_AT = 13;
    /** Addresses of all kinds that are not of the mesh. */
    private static final List<IpAddress> ELSEWHERE = Stream.of("192.168.50.30", "172.17.0.2", "10.1.2.3", "127.0.0.1",
            "169.254.169.254", "224.0.0.251", "198.51.100.7", "255.255.255.255", "10.99.0.1", "::1", "fe80::1",
            "ff02::1",
            "fd00::7", "2001:db8::7", "64:ff9b::c0a8:321e").map(text -> IpAddress.parse(text).orThrow()).toList();
    private static final List<Integer> PROTOCOLS = List.of(0, 1, 6, 17, 41, 43, 44, 50, 51, 58, 59, 60, 135, 255);

    private final SplittableRandom random;
    private final BoundaryValues any;
    private final PublicKey self;
    private final List<SimulatedHost> hosts;

    HostilePackets(SplittableRandom random, PublicKey self, List<SimulatedHost> hosts) {
        this.random = random;
        this.any = new BoundaryValues(random);
        this.self = self;
        this.hosts = hosts;
    }

    byte[] any() {
        if (any.rarely(6)) {
            byte[] error = icmpError(any.flag());
            return any.rarely(3) ? Property.mutated(random, error) : error;
        }
        byte[] packet = any.flag() ? v4() : v6();
        return any.rarely(3) ? Property.mutated(random, packet) : packet;
    }

    private IpAddress source(boolean v6) {
        PublicKey whose = any.rarely(4) ? any.one(hosts).key : self;
        return OverlayAddresses.DEFAULT.of(whose).stream().filter(address -> address.isV6() == v6).findFirst()
                .orElseThrow();
    }

    /** An error about a packet between any two addresses. */
    private byte[] icmpError(boolean v6) {
        IpAddress about = destination(v6);
        byte[] quoted = InnerPackets.of(any.one(hosts).overlay(v6), about, any.number(), any.between(100, BYTES_MAX));
        byte[] error = IcmpPackets.unreachable(any.one(List.of(IcmpPackets.Unreachable.values())), quoted, 0,
                quoted.length,
                source(v6));
        return error == null ? quoted : error;
    }

    private IpAddress destination(boolean v6) {
        if (any.rarely(4)) {
            IpAddress elsewhere = any.one(ELSEWHERE);
            return elsewhere.isV6() == v6 ? elsewhere : destination(v6);
        }
        if (any.rarely(5)) {
            IpAddress odd = IpAddress.of(any.source().getAddress());
            return odd.isV6() == v6 ? odd : source(v6);
        }
        return any.one(hosts).overlay(v6);
    }

    private byte[] v4() {
        int words = any.rarely(4) ? any.between(0, 15) : any.between(5, 15);
        int length = any.between(20, BYTES_MAX);
        byte[] packet = any.bytes(length).toArray();
        ByteBuffer header = ByteBuffer.wrap(packet);
        header.put((byte) (0x40 | words)).put((byte) any.word())
                .putShort((short) (any.rarely(4) ? any.word() : length)).putShort((short) any.word())
                .putShort((short) (any.flag() ? 0 : any.word())).put((byte) any.between(0, 255))
                .put(any.one(PROTOCOLS).byteValue()).putShort((short) 0).put(source(false).bytes())
                .put(destination(false).bytes());
        syn(packet, words * Integer.BYTES);
        return packet;
    }

    private byte[] v6() {
        int length = any.between(IpPacket.V6_HEADER_BYTES, BYTES_MAX);
        byte[] packet = any.bytes(length).toArray();
        ByteBuffer header = ByteBuffer.wrap(packet);
        header.putInt(6 << 28 | (any.word() >>> 4))
                .putShort((short) (any.rarely(4) ? any.word() : length - IpPacket.V6_HEADER_BYTES))
                .put(any.one(PROTOCOLS).byteValue()).put((byte) any.between(0, 255)).put(source(true).bytes())
                .put(destination(true).bytes());
        int at = IpPacket.V6_HEADER_BYTES;
        // Writes a chain of extension headers, each of any length.
        while (at + Long.BYTES <= length && any.flag()) {
            packet[at] = any.one(PROTOCOLS).byteValue();
            packet[at + 1] = (byte) any.between(0, 3);
            at += Long.BYTES * (1 + packet[at + 1]);
        }
        syn(packet, at);
        return packet;
    }

    /** Turns the bytes at the place of the TCP header into a SYN with options of any length. */
    private void syn(byte[] packet, int at) {
        if (at + TCP_SYN_AT < packet.length && any.flag()) {
            packet[at + TCP_SYN_AT - 1] = (byte) (any.between(0, 15) << 4);
            packet[at + TCP_SYN_AT] = 2;
        }
    }
}
