package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;

import java.util.ArrayList;
import java.util.List;

/** Packets that two hosts send each other at regular intervals. */
record SimulatedFlow(List<SentPacket> there, List<SentPacket> back) {
    private static final long EVERY_NANOS = 10 * MILLI;

    /** Sends a packet each way every 10 ms for the given time from now on. */
    static SimulatedFlow between(SimulatedNetwork network, SimulatedHost a, SimulatedHost b, long forNanos) {
        return between(network, a, b, forNanos, EVERY_NANOS);
    }

    static SimulatedFlow between(SimulatedNetwork network, SimulatedHost a, SimulatedHost b, long forNanos,
            long everyNanos) {
        List<SentPacket> there = new ArrayList<>();
        List<SentPacket> back = new ArrayList<>();
        for (long t = 0; t < forNanos; t += everyNanos) {
            network.in(t, () -> {
                there.add(a.send(b));
                back.add(b.send(a));
            });
        }
        return new SimulatedFlow(there, back);
    }

    /** Returns the longest time between two packets that arrived, in either direction; the whole time when none did. */
    long longestGapNanos() {
        return Math.max(gap(there), gap(back));
    }

    private static long gap(List<SentPacket> sentPackets) {
        long longest = 0;
        long last = sentPackets.getFirst().sentNanos;
        for (SentPacket sentPacket : sentPackets) {
            if (sentPacket.hasArrived()) {
                longest = Math.max(longest, sentPacket.sentNanos - last);
                last = sentPacket.sentNanos;
            }
        }
        return Math.max(longest, sentPackets.getLast().sentNanos - last);
    }

    long lost() {
        return there.stream().filter(sentPacket -> !sentPacket.hasArrived()).count()
                + back.stream().filter(sentPacket -> !sentPacket.hasArrived()).count();
    }
}
