package io.meshd.node.forwarding;

import io.meshd.identity.IpAddress;
import io.meshd.nat.dht.Krpc;
import io.meshd.nat.stun.StunCodec;
import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.shaping.Shaper;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.ip.AddressMapping;
import io.meshd.protocol.ip.DeferredChecksum;
import io.meshd.protocol.ip.DelayEcho;
import io.meshd.protocol.ip.Ecn;
import io.meshd.protocol.ip.IcmpQuote;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.ip.TcpMss;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.HandshakeFilter;
import io.meshd.tunnel.Peer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Processes each packet in both directions: finds the owner of its address, encrypts or decrypts it, and counts it.
 *
 * <p>Belongs to one thread. It never waits, and allocates nothing for a packet that is sent or delivered at once.
 */
public final class PacketForwarder {
    /** The least MTU of IPv6. Hosts ignore a smaller one in an ICMP error. */
    private static final int MTU_TOLD_MIN = 1_280;

    private final DataPlane plane;
    private final DataPath path;
    private final HandshakeFilter handshakeFilter;
    private final HandshakeBacklog backlog = new HandshakeBacklog();
    private final ServiceFilter services;
    private final Counters counters;
    private final RelayForwarder forwarder;
    private final SlowFlows slowFlows = new SlowFlows();
    private final Shaper<Neighbour> shaper;

    PacketForwarder(DataPlane plane, DataPath path, HandshakeFilter handshakeFilter, ServiceFilter services,
            Counters counters) {
        this.plane = plane;
        this.path = path;
        this.handshakeFilter = handshakeFilter;
        this.services = services;
        this.counters = counters;
        this.shaper = new Shaper<>(() -> counters.dropped(DropReason.SEND_QUEUE));
        this.forwarder = new RelayForwarder(plane, path, counters);
    }

    /** Handles an inner packet from the host. If its line is full, it waits for {@link #sendDue}. */
    public void outbound(long nowNanos, byte[] buffer, int offset, int length, OutboundSink sink) {
        route(nowNanos, buffer, offset, length, true, sink);
    }

    /** Sends the packets that have waited for a full line. Must follow each batch, and {@link #nextDeadlineNanos}. */
    public void sendDue(long nowNanos, OutboundSink sink) {
        if (Deadlines.isDue(shaper.nextDeadlineNanos(), nowNanos)) {
            shaper.release(nowNanos, (owner, packet, length) -> send(nowNanos, owner, packet, 0, length, sink));
        }
    }

    public long nextDeadlineNanos() {
        return shaper.nextDeadlineNanos();
    }

    private void route(long nowNanos, byte[] buffer, int offset, int length, boolean mayWait, OutboundSink sink) {
        int exact = IpPacket.check(buffer, offset, length);
        if (exact < 0) {
            counters.dropped(DropReason.MALFORMED);
            return;
        }
        Neighbour owner = plane.forwarding().reachable().destinationOwner(buffer, offset);
        Neighbour sleeper = owner == null ? plane.forwarding().sleeper(buffer, offset, exact) : null;
        if (sleeper != null) {
            sink.stage(sleeper.tunnel, Arrays.copyOfRange(buffer, offset, offset + exact));
            return;
        }
        routeTo(nowNanos, owner, buffer, offset, exact, mayWait, sink);
    }

    private void routeTo(long nowNanos, @Nullable Neighbour owner, byte[] buffer, int offset, int exact,
            boolean mayWait,
            OutboundSink sink) {
        // A stock device without an endpoint must contact this host first. A node without one is searched for.
        if (owner == null || (owner.tunnel.isStock() && owner.tunnel.endpoint() == null)) {
            counters.routeMisses.increment();
            counters.dropped(DropReason.UNKNOWN_ROUTE);
            boolean mayAppear = owner == null && plane.awaitsMembers(nowNanos)
                    && plane.forwarding().owners().destinationOwner(buffer, offset) != null;
            byte[] answer = mayAppear ? null : plane.unreachable(nowNanos, buffer, offset, exact);
            if (answer != null) {
                sink.answer(answer);
            }
            return;
        }
        Peer peer = owner.tunnel;
        int mtu = peer.mtuBytes();
        if (exact > mtu && !mayBeDivided(buffer, offset, exact)) {
            counters.dropped(DropReason.TOO_BIG);
            byte[] answer = plane.tooBig(nowNanos, buffer, offset, exact, Math.max(mtu, MTU_TOLD_MIN));
            if (answer != null) {
                sink.answer(answer);
            }
            return;
        }
        if (peer.isStock() && !maySendToDevice(nowNanos, peer, buffer, offset, exact, sink)) {
            return;
        }

        if (!mayWait || !shaper.holds(nowNanos, owner, owner.line, buffer, offset, exact)) {
            send(nowNanos, owner, buffer, offset, exact, sink);
        }
    }

    private void send(long nowNanos, Neighbour owner, byte[] buffer, int offset, int exact, OutboundSink sink) {
        Peer peer = owner.tunnel;
        int mtu = peer.mtuBytes();
        owner.line.sent(buffer, offset, exact, mtu);
        counters.packetsSent.increment();
        counters.bytesSent.add(exact);
        owner.packetsOut.increment();
        plane.note(owner);
        services.sent(nowNanos, buffer, offset, exact);
        if (!owner.completesChecksums) {
            DeferredChecksum.complete(buffer, offset, exact);
        }
        AddressMapping mapping = owner.mapping;
        if (mapping != null) {
            mapping.rewriteOutbound(buffer, offset, exact);
        }
        if (exact > mtu && !peer.isStock()) {
            sink.divide(peer, Arrays.copyOfRange(buffer, offset, offset + exact));
            return;
        }
        if (exact <= ServiceFilter.SYN_BYTES_MAX) {
            TcpMss.clamp(buffer, offset, exact, mtu);
        }
        boolean isRepeated = owner.loss.isLossy(nowNanos)
                && slowFlows.isWorthRepeating(nowNanos, buffer, offset, exact);
        Endpoint to = peer.endpoint();
        Endpoint standby = owner.standby;
        if (to instanceof Endpoint.Relayed || standby instanceof Endpoint.Relayed) {
            outboundRelayed(nowNanos, owner, to, standby, buffer, offset, exact, isRepeated, sink);
            return;
        }
        int sealed = to == null
                ? DataPath.NO_SESSION
                : path.seal(nowNanos, peer, buffer, offset, exact, sink.room(), sink.at(), mtu);
        Endpoint allowed = to == null || sealed < 0 ? null : peer.wayTo(to, sealed);
        if (allowed != null) {
            int trafficClass = outerClass(owner, buffer, offset);
            if (isRepeated) {
                plane.repeater().add(nowNanos, owner, sink.room(), sink.at(), sealed, trafficClass);
            }
            sink.sealed(allowed, standby, sealed, trafficClass);
        } else if (to != null && sealed >= 0 && standby != null) {
            sink.sealed(standby, null, sealed, outerClass(owner, buffer, offset));
        } else {
            // The packet waits for a session, or until the peer has answered from its new address.
            sink.stage(peer, Arrays.copyOfRange(buffer, offset, offset + exact));
        }
    }

    /** wireguard-go, the core of most apps, ignores outer marks, so routers must drop (RFC 6040 section 4.3). */
    private static int outerClass(Neighbour owner, byte[] buffer, int offset) {
        return owner.tunnel.isStock() ? Ecn.NOT_ECT : Ecn.outer(IpPacket.trafficClass(buffer, offset));
    }

    private boolean maySendToDevice(long nowNanos, Peer device, byte[] buffer, int offset, int length,
            OutboundSink sink) {
        AccessTable access = plane.forwarding().accessOf(device);
        if (access == null || services.maySend(nowNanos, access, buffer, offset, length)) {
            return true;
        }
        counters.dropped(DropReason.NOT_ACCEPTED);
        byte[] answer = plane.mayAnswerRefusal(nowNanos) ? services.refusal(buffer, offset, length) : null;
        if (answer != null) {
            sink.answer(answer);
        }
        return false;
    }

    private void outboundRelayed(long nowNanos, Neighbour owner, @Nullable Endpoint to, @Nullable Endpoint standby,
            byte[] buffer, int offset, int exact, boolean isRepeated, OutboundSink sink) {
        int trafficClass = outerClass(owner, buffer, offset);
        if (to == null
                || !forwarder.outbound(nowNanos, owner, to, standby, buffer, offset, exact, trafficClass, isRepeated,
                        sink)) {
            sink.stage(owner.tunnel, Arrays.copyOfRange(buffer, offset, offset + exact));
        }
    }

    /**
     * Returns whether a packet that is too large for its path may be sent in fragments. An ICMP error never names less
     * than 1280 bytes (RFC 8200 section 5), and is not needed when the sender allows fragmentation.
     */
    private static boolean mayBeDivided(byte[] buffer, int offset, int length) {
        return length <= MTU_TOLD_MIN || IpPacket.mayBeFragmented(buffer, offset);
    }

    /**
     * Handles a datagram from the network.
     *
     * @param from         the sender; the same object for the same address, so that comparing is cheap
     * @param trafficClass the outer TOS byte
     * @return whether the datagram was an authentic, new data message of a peer
     */
    public boolean inbound(long nowNanos, byte[] buffer, int offset, int length, Endpoint from, int trafficClass,
            InboundSink sink) {
        // The node must learn nothing from a source address that it cannot answer. No host sends such a datagram: a
        // device on the path changed it, and could have dropped it as well.
        if (from instanceof Endpoint.Direct direct && !direct.isSendable()) {
            counters.dropped(DropReason.MALFORMED);
            return false;
        }
        return switch (DatagramKind.of(buffer, offset, length)) {
            case DATA -> open(nowNanos, buffer, offset, length, from, trafficClass, sink);
            case INITIATION, RESPONSE, COOKIE_REPLY -> {
                admit(nowNanos, buffer, offset, length, from, sink, sink::cookieReply);
                yield false;
            }
            case STUN -> {
                plain(buffer, offset, length, StunCodec.MESSAGE_BYTES_MAX, from, sink);
                yield false;
            }
            case DHT -> {
                plain(buffer, offset, length, Krpc.MESSAGE_BYTES_MAX, from, sink);
                yield false;
            }
            case OTHER -> {
                counters.dropped(DropReason.MALFORMED);
                yield false;
            }
        };
    }

    private void plain(byte[] buffer, int offset, int length, int lengthMax, Endpoint from, InboundSink sink) {
        if (length > lengthMax) {
            counters.dropped(DropReason.MALFORMED);
        } else {
            countLost(sink.plain(Arrays.copyOfRange(buffer, offset, offset + length), from));
        }
    }

    /**
     * Counts a datagram that came from inside the mesh to the port that the mesh itself uses. If this node accepted a
     * peer's address from it, each packet to that peer would enter the tunnel again and again.
     */
    public void refuseFromInside() {
        counters.dropped(DropReason.UNAUTHORIZED_DESTINATION);
    }

    private void admit(long nowNanos, byte[] buffer, int offset, int length, Endpoint from, InboundSink sink,
            HandshakeFilter.Challenge challenge) {
        DropReason refused = backlog.skips(nowNanos, sink.waitedNanos())
                ? DropReason.OVERFLOW
                : handshakeFilter.refuse(nowNanos, buffer, offset, length, from, sink.isUnderLoad(), challenge);
        if (refused != null) {
            counters.dropped(refused);
        } else {
            countLost(sink.handshake(Arrays.copyOfRange(buffer, offset, offset + length), from));
        }
    }

    private void countLost(boolean taken) {
        if (!taken) {
            counters.dropped(DropReason.OVERFLOW);
        }
    }

    private boolean open(long nowNanos, byte[] buffer, int offset, int length, Endpoint from, int trafficClass,
            InboundSink sink) {
        int padded = path.open(nowNanos, buffer, offset, length, from, sink.room(), sink.at());
        return opened(nowNanos, padded, from, trafficClass, sink);
    }

    private boolean opened(long nowNanos, int padded, Endpoint from, int trafficClass, InboundSink sink) {
        if (padded < 0) {
            counters.dropped(path.dropReason());
            return false;
        }
        sink.received(path.peer(), path.session(), path.counter());
        byte[] inner = sink.room();
        int at = sink.at();
        if (padded > 0) {
            if (!FrameCodec.isFrames(inner[at]) || path.peer().isStock()) {
                accept(nowNanos, inner, at, padded, path.peer(), from, trafficClass, sink);
            } else if (!relayed(nowNanos, inner, at, padded, path.peer(), from, trafficClass, sink)) {
                countLost(sink.frames(path.peer(), from, Arrays.copyOfRange(inner, at, at + padded)));
            }
        }
        return true;
    }

    /** Handles a message that a relay forwarded. The relay says which peer it is from. */
    void arrived(long nowNanos, byte[] buffer, int offset, int length, RelayTable.Arrival arrival, int trafficClass,
            InboundSink sink) {
        if (DatagramKind.of(buffer, offset, length) == DatagramKind.DATA) {
            int padded = path.openRelayed(nowNanos, buffer, offset, length, arrival.via(), arrival.far().tunnel,
                    sink.room(), sink.at());
            // An authentic message proves nothing about the address that the relay's datagram came from.
            boolean _ = opened(nowNanos, padded, arrival.via(), trafficClass, sink);
        } else {
            admit(nowNanos, buffer, offset, length, arrival.via(), sink,
                    (_, reply) -> forwarder.answer(nowNanos, arrival, reply, sink.onward()));
        }
    }

    /** Forwards a relay data frame. Returns false if the frame is none, or if the node thread must handle it. */
    public boolean relayed(long nowNanos, byte[] inner, int at, int padded, Peer sender, Endpoint from,
            int trafficClass, InboundSink sink) {
        return forwarder.inbound(nowNanos, inner, at, padded, sender, from, trafficClass, sink, this);
    }

    /**
     * Delivers a decrypted IP packet if its source address belongs to the sending peer, by the longest prefix of all
     * peers, its destination is one that this host offers to peers, and the peer may begin this flow or connection.
     */
    public void accept(long nowNanos, byte[] inner, int at, int padded, Peer sender, Endpoint from, int trafficClass,
            InboundSink sink) {
        int exact = IpPacket.check(inner, at, padded);
        if (exact < 0) {
            counters.dropped(DropReason.MALFORMED);
            return;
        }
        Forwarding forwarding = plane.forwarding();
        AddressMapping mapping = forwarding.mappings().isEmpty() ? null : forwarding.mappings().get(sender);
        Neighbour owner = mapping == null || mapping.rewriteInbound(inner, at, exact)
                ? forwarding.owner(inner, at, sender)
                : null;
        Neighbour next = mapping == null ? forwarding.ofDevices().nextHop(inner, at, sender) : null;
        owner = next == null ? owner : forwarding.ofDevices().source(inner, at, sender);
        if (owner == null) {
            counters.dropped(DropReason.UNAUTHORIZED_SOURCE);
            plane.foreignSources().add(nowNanos, sender.key(), IpPacket.source(inner, at));
            return;
        }
        if (owner.framesOnly) {
            counters.claimsWrongNetwork.increment();
            return;
        }
        if (sender.isStock() && DelayEcho.isReply(inner, at, exact)) {
            countLost(sink.frames(sender, from, Arrays.copyOfRange(inner, at, at + exact)));
            return;
        }
        if (!Ecn.decapsulate(trafficClass, inner, at)) {
            counters.dropped(DropReason.MALFORMED);
            return;
        }
        if ((next == null && !forwarding.destinations().include(inner, at))
                || IpPacket.hasSourceRoute(inner, at, exact)) {
            refuse(nowNanos, DropReason.UNAUTHORIZED_DESTINATION, owner, inner, at, exact, sink);
            return;
        }
        if (!mayTell(forwarding, sender, next, inner, at, exact)) {
            counters.dropped(DropReason.UNRELATED_ICMP);
            return;
        }
        AccessTable access = forwarding.accessOf(sender);
        if (!services.accepts(nowNanos, owner.accept, access, inner, at, exact)) {
            refuseService(nowNanos, access, owner, inner, at, exact, sink);
            return;
        }

        if (exact <= ServiceFilter.SYN_BYTES_MAX) {
            TcpMss.clamp(inner, at, exact, sender.mtuBytes());
            if (sender.isStock()) {
                services.receivedFromDevice(nowNanos, inner, at, exact);
            }
        }
        counters.packetsReceived.increment();
        counters.bytesReceived.add(exact);
        owner.packetsIn.increment();
        owner.lastFrom = from;
        plane.note(owner);
        if (next == null) {
            sink.opened(exact);
        } else {
            routeTo(nowNanos, next, inner, at, exact, false, sink.onward());
        }
    }

    /**
     * Returns whether the packet is no ICMP error, or one about a packet that went from its receiver to the sender or to
     * somebody behind it. Otherwise a peer could change how this host reaches others, for example with small packets.
     */
    private static boolean mayTell(Forwarding forwarding, Peer sender, @Nullable Neighbour next, byte[] inner, int at,
            int length) {
        int quote = IcmpQuote.find(inner, at, length);
        return quote == IcmpQuote.NONE || (quote != IcmpQuote.FORBIDDEN
                && IpPacket.sourceLow(inner, quote) == IpPacket.destinationLow(inner, at)
                && IpPacket.sourceHigh(inner, quote) == IpPacket.destinationHigh(inner, at)
                && (next == null
                        ? forwarding.isSentTo(inner, quote, sender)
                        : forwarding.ofDevices().lead(inner, quote, next.tunnel, sender)));
    }

    /** Refuses a packet by the rules. If it belongs to a connection, both ends get a reset. */
    private void refuseService(long nowNanos, @Nullable AccessTable access, Neighbour owner, byte[] inner, int at,
            int length, InboundSink sink) {
        if (access != null && access.plan().isAwaited()) {
            // The host has just joined. The peer's program tries again.
            counters.dropped(DropReason.NOT_ACCEPTED);
            return;
        }
        byte[] ending = services.ending(inner, at, length);
        refuse(nowNanos, DropReason.NOT_ACCEPTED, owner, inner, at, length, sink);
        if (ending != null) {
            System.arraycopy(ending, 0, inner, at, ending.length);
            sink.opened(ending.length);
        }
    }

    /** Counts a packet that the peer may not send, and answers so that the program there fails at once. */
    private void refuse(long nowNanos, DropReason reason, Neighbour owner, byte[] inner, int at, int length,
            InboundSink sink) {
        counters.dropped(reason);
        if (reason == DropReason.UNAUTHORIZED_DESTINATION && !plane.forwarding().destinations().areFinal()) {
            // The daemon has just started. The peer's program tries again.
            return;
        }
        if (reason == DropReason.NOT_ACCEPTED) {
            (services.isByPolicy() ? owner.refusedByPolicy : owner.refusedServices).add(nowNanos, services.service());
        } else {
            services.read(inner, at, length);
            IpAddress destination = IpPacket.destination(inner, at);
            if (plane.forwarding().destinations().couldBeClaimed(destination)) {
                owner.refusedAddresses.add(nowNanos, destination.toString());
            }
        }
        byte[] answer = plane.mayAnswerRefusal(nowNanos) ? services.refusal(inner, at, length) : null;
        if (answer != null) {
            // This thread reads a socket, and would not come back for a packet that waits.
            route(nowNanos, answer, 0, answer.length, false, sink.onward());
        }
    }
}
