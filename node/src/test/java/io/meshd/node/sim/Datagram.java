package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.zip.CRC32;

/** A UDP datagram in transit. */
record Datagram(InetSocketAddress from, InetSocketAddress to, Bytes payload, int trafficClass) {
    /**
     * The traffic class of datagrams that only open a port of the sender's NAT, plus the number of routers that they
     * still pass. Hosts drop them.
     */
    static final int OPENER = 0x10000;

    private static final int V4_HEADERS_BYTES = 20 + 8;
    private static final int V6_HEADERS_BYTES = 40 + 8;

    Datagram afterRouter() {
        return trafficClass > OPENER ? new Datagram(from, to, payload, trafficClass - 1) : this;
    }

    Datagram withFrom(InetSocketAddress newFrom) {
        return new Datagram(newFrom, to, payload, trafficClass);
    }

    Datagram withTo(InetSocketAddress newTo) {
        return new Datagram(from, newTo, payload, trafficClass);
    }

    boolean isV6() {
        return to.getAddress() instanceof Inet6Address;
    }

    /** Returns its size including the IP and UDP headers. */
    int packetBytes() {
        return payload.length() + headerBytes(to.getAddress());
    }

    static int headerBytes(InetAddress address) {
        return address instanceof Inet6Address ? V6_HEADERS_BYTES : V4_HEADERS_BYTES;
    }

    /** Returns its description for a trace. */
    String text() {
        return SimulatedNetwork.text(from) + " > " + SimulatedNetwork.text(to) + " type "
                + (payload.length() == 0 ? "none" : payload.at(0)) + " "
                + payload.length() + " bytes " + checksum();
    }

    private String checksum() {
        CRC32 crc = new CRC32();
        crc.update(payload.toArray());
        return Long.toHexString(crc.getValue());
    }
}
