package io.meshd.node;

import io.meshd.identity.PublicKey;
import io.meshd.nat.PeerPaths;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Deadlines;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;

/** Passes the packet counts of the reader threads to the paths while packets flow. Node thread. */
final class TrafficCollector {
    private static final long WHILE_BUSY_NANOS = 20_000_000L;

    private final DataPlane dataPlane;
    private final NodeEnvironment environment;
    private long nextNanos = Deadlines.NEVER;

    TrafficCollector(DataPlane dataPlane, NodeEnvironment environment) {
        this.dataPlane = dataPlane;
        this.environment = environment;
    }

    /** Returns when to collect again even if no reader thread asks for it; never while no packets flow. */
    long nextDeadlineNanos() {
        return Deadlines.earlier(nextNanos, dataPlane.repeater().nextDeadlineNanos());
    }

    void collect(long nowNanos, Outbox outbox) {
        dataPlane.repeater().send(nowNanos, outbox);
        boolean busy = false;
        for (Neighbour next = dataPlane.takeUncounted(); next != null; next = dataPlane.takeUncounted()) {
            busy |= collect(nowNanos, next, outbox);
        }
        nextNanos = busy ? nowNanos + WHILE_BUSY_NANOS : Deadlines.NEVER;
        if (!busy) {
            dataPlane.watchForTraffic();
        }
    }

    /** Notes that the kernel has carried packets on the path in use. */
    void carried(long nowNanos, Neighbour neighbour, boolean sent, boolean received, Outbox outbox) {
        if (received) {
            neighbour.kernelHeardNanos = nowNanos;
        }
        PeerPaths paths = neighbour.paths;
        Endpoint chosen = neighbour.chosen();
        if (paths == null || chosen == null) {
            return;
        }
        neighbour.notePacketsSent(nowNanos);
        if (received) {
            paths.received(nowNanos, chosen, 1, outbox);
        } else if (sent) {
            paths.sent(nowNanos, 1);
        }
    }

    private boolean collect(long nowNanos, Neighbour neighbour, Outbox outbox) {
        long out = neighbour.packetsOut.sum();
        long in = neighbour.packetsIn.sum();
        int sent = (int) (out - neighbour.collectedOut);
        int received = (int) (in - neighbour.collectedIn);
        neighbour.collectedOut = out;
        neighbour.collectedIn = in;
        long packets = neighbour.packets();
        if (packets != neighbour.collectedPackets && neighbour.isCarriedByKernel) {
            environment.offloadDoubted();
        }
        neighbour.collectedPackets = packets;
        reportLoss(nowNanos, neighbour, outbox);
        PeerPaths paths = neighbour.paths;
        if (paths == null) {
            return false;
        }
        if (sent > 0) {
            neighbour.notePacketsSent(nowNanos);
            paths.sent(nowNanos, sent);
        }
        Endpoint from = neighbour.lastFrom;
        if (received > 0 && from != null) {
            paths.received(nowNanos, from, received, outbox);
        }
        return sent > 0 || received > 0;
    }

    /** Tells a node which of its packets were lost. A stock device sends no reports, so its own losses must do. */
    private static void reportLoss(long nowNanos, Neighbour neighbour, Outbox outbox) {
        PublicKey key = neighbour.key();
        if (key != null && !neighbour.hasCapability(Capability.REPEATS)) {
            return;
        }
        Frame.LossReport report = neighbour.lossDetector.examine(nowNanos);
        if (report != null && key == null) {
            boolean _ = neighbour.loss.handle(nowNanos, report);
        } else if (report != null && key != null) {
            outbox.send(key, report);
        }
    }
}
