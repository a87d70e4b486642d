package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.nat.PeerPaths;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.forwarding.DataPlane;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.PeerDiscovery;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;

/**
 * Passes the packet counts of the reader threads to the paths while packets flow. Node thread.
 *
 * <p>To wake this thread costs more than to carry a packet. So only the first packet after a silence wakes it; from
 * then on it collects by a timer.
 */
final class TrafficCollector {
    private static final long SOON_NANOS = 20_000_000L;
    /**
     * The interval for sparse traffic on a direct path, such as keystrokes and pings. A failure of that path is noticed
     * at most this much later.
     */
    private static final long SELDOM_NANOS = 100_000_000L;
    /** Packets that follow each other faster than this are not sparse: even a short outage loses several. */
    private static final long FREQUENT_NANOS = 15_000_000L;

    private final DataPlane dataPlane;
    private final PeerDiscovery discovery;
    private final NodeEnvironment environment;
    private final DelayProbes delays;
    private long nextNanos = Deadlines.NEVER;
    private long collectedNanos = Deadlines.NEVER;

    TrafficCollector(DataPlane dataPlane, PeerDiscovery discovery, DelayProbes delays, NodeEnvironment environment) {
        this.delays = delays;
        this.discovery = discovery;
        this.dataPlane = dataPlane;
        this.environment = environment;
    }

    /** Returns when to collect again even if no reader thread asks for it; never while no packets flow. */
    long nextDeadlineNanos() {
        return Deadlines.earlier(nextNanos, dataPlane.repeater().nextDeadlineNanos());
    }

    /** Whether to collect before timers expire, so that no path counts as silent while its packets wait here. */
    boolean isDue(long nowNanos) {
        return dataPlane.hasUncounted() || Deadlines.isDue(nextDeadlineNanos(), nowNanos);
    }

    void collect(long nowNanos, Outbox outbox) {
        dataPlane.repeater().send(nowNanos, outbox);
        long packets = 0;
        boolean isSteady = true;
        for (Neighbour next = dataPlane.takeUncounted(); next != null; next = dataPlane.takeUncounted()) {
            packets += collect(nowNanos, next, outbox);
            isSteady &= isSteady(next);
        }
        if (packets > 0) {
            boolean areFew = collectedNanos == Deadlines.NEVER || packets * FREQUENT_NANOS < nowNanos - collectedNanos;
            nextNanos = nowNanos + (areFew && isSteady ? SELDOM_NANOS : SOON_NANOS);
            collectedNanos = nowNanos;
        } else if (nextNanos == Deadlines.NEVER || Deadlines.isDue(nextNanos, nowNanos)) {
            nextNanos = Deadlines.NEVER;
            dataPlane.watchForTraffic();
        }
    }

    /** Whether both sides use the same direct path, or the peer is a stock device, which has no paths to choose. */
    private static boolean isSteady(Neighbour neighbour) {
        return neighbour.paths == null
                || (neighbour.chosen() instanceof Endpoint.Direct chosen && chosen.equals(neighbour.lastFrom));
    }

    /** Notes that the kernel has carried packets on the path in use. */
    void carried(long nowNanos, Neighbour neighbour, boolean sent, boolean received, Outbox outbox) {
        neighbour.noteTraffic(nowNanos);
        if (received) {
            neighbour.kernelHeardNanos = nowNanos;
        }
        PeerPaths paths = neighbour.paths;
        Endpoint chosen = neighbour.chosen();
        if (paths == null || chosen == null) {
            return;
        }
        neighbour.notePacketsSent(nowNanos);
        discovery.packets(nowNanos, paths.peer(), received);
        if (received) {
            paths.received(nowNanos, chosen, 1, outbox);
        } else if (sent) {
            paths.sent(nowNanos, 1);
        }
    }

    /** Returns the number of packets since the last call. */
    private long collect(long nowNanos, Neighbour neighbour, Outbox outbox) {
        long out = neighbour.packetsOut.sum();
        long in = neighbour.packetsIn.sum();
        long forwarded = neighbour.forwardedOut.sum();
        long packets = neighbour.packets();
        // What a relay forwards may be no more than the pings of idle members.
        if (out != neighbour.collectedOut || packets != neighbour.collectedPackets) {
            neighbour.noteTraffic(nowNanos);
        }
        int sent = (int) (out - neighbour.collectedOut + forwarded - neighbour.collectedForwarded);
        int received = (int) (in - neighbour.collectedIn);
        neighbour.collectedOut = out;
        neighbour.collectedForwarded = forwarded;
        neighbour.collectedIn = in;
        if (packets != neighbour.collectedPackets && neighbour.isCarriedByKernel) {
            environment.offloadDoubted();
        }
        neighbour.collectedPackets = packets;
        reportLoss(nowNanos, neighbour, outbox);
        if (sent > 0) {
            delays.follow(nowNanos, neighbour, outbox);
        }
        PeerPaths paths = neighbour.paths;
        if (paths == null) {
            return (long) sent + received;
        }
        if (sent > 0 || received > 0) {
            discovery.packets(nowNanos, paths.peer(), received > 0);
        }
        if (sent > 0) {
            neighbour.notePacketsSent(nowNanos);
            paths.sent(nowNanos, sent);
        }
        Endpoint from = neighbour.lastFrom;
        if (received > 0 && from != null) {
            paths.received(nowNanos, from, received, outbox);
        }
        return (long) sent + received;
    }

    /**
     * Tells a node which of its packets were lost. A stock device sends no such reports, so the loss of packets from
     * the device stands in for the loss of packets to it.
     */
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
