package io.meshd.node;

import io.meshd.protocol.DropReason;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what a node has done since its start. Any thread may add; counters never decrease.
 *
 * <p>Packets are inner packets, as programs send and receive them.
 */
public final class Counters {
    public final LongAdder packetsSent = new LongAdder();
    public final LongAdder packetsReceived = new LongAdder();
    public final LongAdder bytesSent = new LongAdder();
    public final LongAdder bytesReceived = new LongAdder();
    public final LongAdder routeMisses = new LongAdder();
    public final LongAdder sessionFailures = new LongAdder();
    public final LongAdder fallbackTransitions = new LongAdder();
    public final LongAdder upgradeTransitions = new LongAdder();
    public final LongAdder relayUsage = new LongAdder();
    public final LongAdder packetsRepeated = new LongAdder();
    public final LongAdder relayedForOthers = new LongAdder();
    final LongAdder rejectedHandshakes = new LongAdder();
    public final LongAdder claimsNotTrusted = new LongAdder();
    public final LongAdder claimsWrongNetwork = new LongAdder();
    public final LongAdder claimsWrongPrefix = new LongAdder();
    private final LongAdder[] drops = new LongAdder[DropReason.values().length];

    public Counters() {
        for (int i = 0; i < drops.length; i++) {
            drops[i] = new LongAdder();
        }
    }

    public void dropped(DropReason reason) {
        drops[reason.ordinal()].increment();
    }

    /** Counts datagrams that the node's caller has dropped because the node thread was too far behind. */
    public void overflowed(int datagrams) {
        drops[DropReason.OVERFLOW.ordinal()].add(datagrams);
    }

    /** Counts an input that the tunnel refused. */
    public void refused(DropReason reason) {
        dropped(reason);
        if (reason == DropReason.UNAUTHORIZED_PEER) {
            rejectedHandshakes.increment();
        }
    }

    /** Returns how many inputs were dropped for this reason. */
    public long drops(DropReason reason) {
        return drops[reason.ordinal()].sum();
    }

    public long packetsSent() {
        return packetsSent.sum();
    }

    public long packetsReceived() {
        return packetsReceived.sum();
    }

    public long bytesSent() {
        return bytesSent.sum();
    }

    public long bytesReceived() {
        return bytesReceived.sum();
    }

    public long routeMisses() {
        return routeMisses.sum();
    }

    public long sessionFailures() {
        return sessionFailures.sum();
    }

    public long fallbackTransitions() {
        return fallbackTransitions.sum();
    }

    public long upgradeTransitions() {
        return upgradeTransitions.sum();
    }

    public long relayUsage() {
        return relayUsage.sum();
    }

    /** Returns how many copies of packets were sent because the path loses some. */
    public long packetsRepeated() {
        return packetsRepeated.sum();
    }

    public long relayedForOthers() {
        return relayedForOthers.sum();
    }

    public long rejectedHandshakes() {
        return rejectedHandshakes.sum();
    }

    public long claimsNotTrusted() {
        return claimsNotTrusted.sum();
    }

    public long claimsWrongNetwork() {
        return claimsWrongNetwork.sum();
    }

    public long claimsWrongPrefix() {
        return claimsWrongPrefix.sum();
    }
}
