package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.protocol.time.Deadlines;

/** An inner packet that a host sent, and the time of its arrival. */
final class SentPacket {
    final long number;
    final SimulatedHost from;
    final SimulatedHost to;
    final Bytes packet;
    final long sentNanos;
    private long arrivedNanos = Deadlines.NEVER;

    SentPacket(long number, SimulatedHost from, SimulatedHost to, Bytes packet, long sentNanos) {
        this.number = number;
        this.from = from;
        this.to = to;
        this.packet = packet;
        this.sentNanos = sentNanos;
    }

    boolean hasArrived() {
        return arrivedNanos != Deadlines.NEVER;
    }

    void arrived(long nowNanos) {
        arrivedNanos = nowNanos;
    }

    /** Returns how long the packet took. */
    long tookNanos() {
        return arrivedNanos - sentNanos;
    }
}
