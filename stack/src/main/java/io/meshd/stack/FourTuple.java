package io.meshd.stack;

import io.meshd.identity.IpAddress;
import io.meshd.protocol.ip.IpPacket;

/** The addresses and ports of a connection or a datagram, as this host sees them. */
public record FourTuple(IpAddress local, int localPort, IpAddress remote, int remotePort) {

    /** That of a received packet whose ports are at {@code at}. */
    static FourTuple of(byte[] packet, int offset, int at) {
        return new FourTuple(IpPacket.destination(packet, offset), IpHeader.u16(packet, at + 2),
                IpPacket.source(packet, offset), IpHeader.u16(packet, at));
    }

    FourTuple reversed() {
        return new FourTuple(remote, remotePort, local, localPort);
    }
}
