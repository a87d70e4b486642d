package io.meshd.node.core;

import io.meshd.identity.Prefix;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.shaping.Line;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.ip.DelayEcho;
import io.meshd.protocol.time.Deadlines;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Sends and answers the probes by which a {@link Line} measures the queueing delay to a peer. Node thread. */
final class DelayProbes {
    /**
     * A probe costs as much processor time as 12 kB of packets. So all paths without a rate limit together get at most
     * 100 probes a second.
     */
    private static final long PAUSE_NANOS_PER_PATH = 10_000_000L;
    private static final long PAUSE_NANOS_MAX = 500_000_000L;
    private static final long COUNT_NANOS = 1_000_000_000L;

    /** The paths that were probed since the last count. */
    private final Set<Line> probed = new HashSet<>();
    private long countedNanos;
    private long pauseNanos;
    private final OwnRecord own;
    private final FrameTransport frameTransport;
    /** Reports count from here, so that they do not tell how long the host has been up. */
    private final long startNanos;
    /** Added to the node's clock, this gives the time since 1970. */
    long epochOffsetNanos;

    DelayProbes(long nowNanos, long epochOffsetNanos, OwnRecord own, FrameTransport frameTransport) {
        this.epochOffsetNanos = epochOffsetNanos;
        this.startNanos = nowNanos;
        this.countedNanos = nowNanos;
        this.own = own;
        this.frameTransport = frameTransport;
    }

    /** Sends a probe behind the packets that have left for a neighbour, if one is due. */
    void follow(long nowNanos, Neighbour to, Outbox outbox) {
        if ((own.settings().capabilities() & Capability.SHAPES) == 0
                || !(to.isStock() || to.hasCapability(Capability.SHAPES))) {
            to.line.reset();
            return;
        }
        if (nowNanos - countedNanos > COUNT_NANOS) {
            countedNanos = nowNanos;
            pauseNanos = Math.min(probed.size() * PAUSE_NANOS_PER_PATH, PAUSE_NANOS_MAX);
            probed.clear();
        }
        Frame.DelayProbe probe = to.line.probe(nowNanos, to.paths == null ? Deadlines.NEVER : to.paths.rttNanos(),
                pauseNanos);
        if (probe == null) {
            return;
        }
        probed.add(to.line);
        if (to.isStock()) {
            echo(to, probe.id()).ifPresent(packet -> frameTransport.sendPacket(nowNanos, to, packet, outbox));
        } else {
            frameTransport.sendNow(nowNanos, to, null, probe, outbox);
        }
    }

    /** A device that was granted only networks has no known address, and gets no probes. */
    private Optional<byte[]> echo(Neighbour device, int id) {
        return device.grant().prefixes().stream().filter(prefix -> prefix.length() == prefix.address().bits())
                .map(Prefix::address)
                .flatMap(to -> own.settings().addresses().stream().filter(from -> from.isV6() == to.isV6())
                        .map(from -> DelayEcho.request(from, to, id)))
                .findFirst();
    }

    void answer(long nowNanos, long arrivedNanos, Neighbour from, Frame.DelayProbe probe, Outbox outbox) {
        int heldMicros = Math.clamp((nowNanos - arrivedNanos) / 1_000, 0, Integer.MAX_VALUE);
        long bytes = from.tunnel.bytesReceived() + from.tunnel.packetsReceived() * Line.OUTER_BYTES;
        frameTransport.sendNow(nowNanos, from, null,
                new Frame.DelayReport(probe.id(), arrivedNanos - startNanos, heldMicros, bytes), outbox);
    }

    void handle(long nowNanos, long arrivedNanos, Neighbour from, Frame.DelayReport report) {
        from.line.handle(nowNanos, nowNanos + epochOffsetNanos, arrivedNanos, report);
    }

    /** A device's echo has no timestamp, so the whole round trip counts as the delay towards the device. */
    void echoed(long nowNanos, long arrivedNanos, Neighbour device, byte[] reply) {
        handle(nowNanos, arrivedNanos, device, new Frame.DelayReport(DelayEcho.id(reply), arrivedNanos, 0, 0));
    }
}
