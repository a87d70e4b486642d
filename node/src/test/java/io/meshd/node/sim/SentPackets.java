package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.ip.IpPacket;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** Holds all inner packets that hosts sent, and checks each delivery. */
final class SentPackets {
    private final SimulatedNetwork network;
    private final Map<Long, SentPacket> byNumber = new HashMap<>();
    private long numbers;

    SentPackets(SimulatedNetwork network) {
        this.network = network;
    }

    SentPacket make(SimulatedHost from, SimulatedHost to, IpAddress source, IpAddress destination, int length) {
        long number = ++numbers;
        byte[] packet = InnerPackets.of(source, destination, number, length);
        SentPacket sentPacket = new SentPacket(number, from, to, Bytes.copyOf(packet), network.nowNanos());
        byNumber.put(number, sentPacket);
        return sentPacket;
    }

    /** Checks the delivery of an inner packet to a host. Returns false when the packet is none of these. */
    boolean delivered(SimulatedHost at, byte[] packet) {
        long number = InnerPackets.number(packet);
        if (number < 0) {
            return false;
        }
        SentPacket sentPacket = byNumber.get(number);
        if (sentPacket == null) {
            throw new AssertionError(at.name + " was given a packet that nobody sent");
        }
        network.note(at.name, "is given packet " + number + " of " + sentPacket.from.name);
        Invariants.require(sentPacket.to == at, "packet " + number + " went to " + at.name);
        Invariants.require(!sentPacket.hasArrived(), "packet " + number + " was delivered twice");
        Invariants.require(Arrays.equals(packet, sentPacket.packet.toArray()), "packet " + number + " was changed");
        IpAddress source = IpPacket.source(packet, 0);
        Invariants.require(sentPacket.from == at.ownerOf(source),
                "packet " + number + " from " + source + " does not belong to " + sentPacket.from.name);
        sentPacket.arrived(network.nowNanos());
        return true;
    }
}
