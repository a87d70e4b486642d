package io.meshd.node.forwarding;

import io.meshd.identity.IpAddress;
import io.meshd.identity.ServiceRules;
import io.meshd.protocol.ip.IpPacket;
import java.nio.ByteBuffer;

/** Builds the packets that filters read. Checksums are left out. */
final class FlowPackets {

    static final int SYN = 0x02;
    static final int RST = 0x04;
    static final int ACK = 0x10;
    private static final int GRE = 47;

    private FlowPackets() {}

    static byte[] tcp(IpAddress from, int fromPort, IpAddress to, int toPort, int flags) {
        return of(IpPacket.TCP, from, to, ByteBuffer.allocate(20).putShort((short) fromPort).putShort((short) toPort)
                .putInt(1_000).putInt(2_000).put((byte) 0x50).put((byte) flags));
    }

    /** The first packet of a flow. */
    static byte[] opening(ServiceRules.Protocol protocol, IpAddress from, IpAddress to, int port) {
        return switch (protocol) {
            case TCP -> tcp(from, 40_000, to, port, SYN);
            case UDP ->
                of(IpPacket.UDP, from, to, ByteBuffer.allocate(8).putShort((short) 40_000).putShort((short) port));
            case ICMP -> of(from.isV6() ? IpPacket.ICMPV6 : IpPacket.ICMP, from, to,
                    ByteBuffer.allocate(8).put((byte) (from.isV6() ? 128 : 8)));
            case ALL -> of(GRE, from, to, ByteBuffer.allocate(8));
        };
    }

    private static byte[] of(int protocol, IpAddress from, IpAddress to, ByteBuffer upper) {
        ByteBuffer packet = ByteBuffer.allocate((from.isV6() ? 40 : 20) + upper.capacity());
        if (from.isV6()) {
            packet.putInt(6 << 28).putShort((short) upper.capacity()).put((byte) protocol).put((byte) 64);
        } else {
            packet.putShort((short) 0x4500).putShort((short) packet.capacity()).putInt(0).put((byte) 64)
                    .put((byte) protocol).putShort((short) 0);
        }
        return packet.put(from.bytes()).put(to.bytes()).put(upper.clear()).array();
    }
}
