package io.meshd.node.sessions;

import io.meshd.discovery.Membership;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.Candidate;
import io.meshd.nat.CandidateKind;
import io.meshd.node.Counters;
import io.meshd.node.PeerGrant;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.time.DeadlineMap;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.Tunnel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Connects the tunnel with paths and membership: gives the tunnel the endpoints of neighbours, chooses the session for
 * each frame, and reports new and ended sessions. Node thread.
 */
public final class Sessions {
    /**
     * A request for a session renews one that was silent for this long. In a working session, both sides send something
     * within 10 s.
     */
    private static final long SILENT_NANOS = 5_000_000_000L;

    /** The largest number of packets that the tunnel keeps for a peer. */
    private static final int STAGED_MAX = 128;
    /** Time for an upgrade or a reboot. */
    private static final long RESTART_NANOS = 90_000_000_000L;

    private final Tunnel tunnel;
    private final Neighbours neighbours;
    private final FrameTransport frameTransport;
    private final PeerDiscovery discovery;
    private final Counters counters;
    /** Neighbours that membership considers dead, but that were heard a moment before. */
    private final DeadlineMap<Neighbour> maybeSilent = new DeadlineMap<>();
    /** Neighbours that have left, and may only be restarting. */
    private final DeadlineMap<Neighbour> left = new DeadlineMap<>();

    public Sessions(Tunnel tunnel, Neighbours neighbours, FrameTransport frameTransport, PeerDiscovery discovery,
            Counters counters) {
        this.tunnel = tunnel;
        this.neighbours = neighbours;
        this.frameTransport = frameTransport;
        this.discovery = discovery;
        this.counters = counters;
    }

    /**
     * Sends a keepalive to stock devices after this node's addresses have changed. Devices are not members, so they get
     * no record with the new addresses.
     */
    public void notifyDevices(long nowNanos, Outbox outbox) {
        for (Neighbour neighbour : neighbours.all()) {
            Endpoint at = neighbour.tunnel.endpoint();
            if (neighbour.isStock() && at != null && neighbour.tunnel.hasSession(nowNanos)) {
                byte[] keepalive = frameTransport.seal(nowNanos, neighbour, new byte[0]);
                Endpoint to = keepalive == null ? null : neighbour.tunnel.wayTo(at, keepalive.length);
                if (keepalive != null && to != null) {
                    outbox.transmit(to, keepalive, 0);
                }
            }
        }
    }

    /** Tells the nodes that are not among these grants that this node no longer trusts them. */
    public void endTrust(long nowNanos, List<PeerGrant> grants, Outbox outbox) {
        Set<TunnelKey> kept = grants.stream().map(PeerGrant::tunnelKey).collect(Collectors.toSet());
        for (Neighbour neighbour : neighbours.all()) {
            if (!neighbour.isStock() && !kept.contains(neighbour.tunnel.key())
                    && neighbour.tunnel.hasSession(nowNanos)) {
                frameTransport.sendNow(nowNanos, neighbour, null, new Frame.TrustEnded(), outbox);
            }
        }
    }

    // Endpoints of neighbours.

    public void learnEndpoints(long nowNanos, Neighbour neighbour, NodeRecord record, Outbox outbox) {
        for (InetSocketAddress address : record.endpoints()) {
            learn(nowNanos, neighbour, new Endpoint.Direct(address), CandidateKind.RECORD, outbox);
        }
        if (neighbour.paths != null && neighbour.paths.hasSession()) {
            // The tunnel renews the session by itself, and must not send to a port that the kernel has now.
            followPaths(nowNanos, neighbour, outbox);
        }
        connectIfWanted(nowNanos, neighbour, outbox);
    }

    public void learn(long nowNanos, Neighbour neighbour, Endpoint endpoint, CandidateKind kind, Outbox outbox) {
        if (neighbour.paths != null) {
            neighbour.paths.candidate(nowNanos, new Candidate(endpoint, kind), outbox);
        }
    }

    /**
     * Begins a handshake with a neighbour if something waits for a session, or gives the handshake under way the newest
     * endpoints.
     */
    void connectIfWanted(long nowNanos, Neighbour neighbour, Outbox outbox) {
        if (neighbour.wantsSession() && !neighbour.tunnel.hasSession(nowNanos)) {
            updateEndpoints(neighbour);
            tunnel.connect(nowNanos, neighbour.tunnel, outbox);
        }
    }

    /** Gives the tunnel the endpoints to try for the neighbour. */
    private static void updateEndpoints(Neighbour neighbour) {
        if (neighbour.paths != null) {
            Endpoint chosen = neighbour.paths.chosen();
            // Reader threads must have this before they see an unproven endpoint, or they drop relayed messages.
            neighbour.channelStandby = neighbour.paths.channelStandby();
            neighbour.tunnel.setPaths(chosen, chosen == null ? null : neighbour.paths.credit(chosen),
                    neighbour.endpointsToTry());
        }
    }

    // Frames and packets.

    /** Sends a frame in the session with a neighbour. Without a session, keeps the frame and requests one. */
    public void send(long nowNanos, PublicKey peer, @Nullable Endpoint via, Frame frame, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null || neighbour.paths == null) {
            return;
        }
        if (frame instanceof Frame.EchoRequest) {
            neighbour.noteEcho(nowNanos);
        }
        boolean probe = frame instanceof Frame.Probe;
        if (neighbour.tunnel.hasSession(nowNanos)) {
            boolean asks = isQuestion(frame);
            if (!probe) {
                neighbour.paths.frameSent(nowNanos, asks);
            }
            if (asks && frame instanceof Frame.Membership message) {
                Membership.pings(message, cid -> neighbour.pings.sent(nowNanos, cid));
            }
            if (asks || (frame instanceof Frame.PathProbe && via != null && via.equals(neighbour.chosen()))) {
                tunnel.awaitAnswer(nowNanos, neighbour.tunnel, outbox);
            }
            frameTransport.sendNow(nowNanos, neighbour, via, frame, outbox);

        } else if (!probe) {
            updateEndpoints(neighbour);
            neighbour.wantSession(nowNanos, frame instanceof Frame.EchoRequest);
            frameTransport.stage(nowNanos, neighbour, frame, outbox);
        } else if (via != null && frame instanceof Frame.PathProbe) {
            // A port search without a session sends copies of the handshake, which open the same NAT ports.
            tunnel.punch(nowNanos, neighbour.tunnel, via, outbox);
        }
    }

    private static boolean isQuestion(Frame frame) {
        return frame instanceof Frame.EchoRequest
                || (frame instanceof Frame.Membership membership && Membership.expectsAnswer(membership));
    }

    /** Keeps an inner packet until there is a session, and requests one. */
    public void stage(long nowNanos, Neighbour neighbour, byte[] packet, Outbox outbox) {
        updateEndpoints(neighbour);
        if (neighbour.tunnel.hasSession(nowNanos) && neighbour.tunnel.endpoint() != null) {
            countRelayed(neighbour, neighbour.tunnel.endpoint(), 1);
        } else {
            neighbour.wantSession(nowNanos, true);
            neighbour.stagedPackets = Math.min(STAGED_MAX, neighbour.stagedPackets + 1);
        }
        tunnel.stage(nowNanos, neighbour.tunnel, packet, outbox);
    }

    /** Sends an inner packet in fragments. */
    public void divide(long nowNanos, Neighbour neighbour, byte[] packet, Outbox outbox) {
        frameTransport.divide(nowNanos, neighbour, packet, outbox);
    }

    private void countRelayed(Neighbour neighbour, @Nullable Endpoint via, int packets) {
        if (packets > 0 && via instanceof Endpoint.Relayed && !neighbour.isStock()) {
            counters.relayUsage.add(packets);
        }
    }

    // Sessions.

    /**
     * Handles a request for a session with a peer. {@code at} is an endpoint where it may be; null when there is no new
     * one.
     */
    public void connect(long nowNanos, PublicKey peer, @Nullable Endpoint at, CandidateKind kind, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null) {
            return;
        }
        if (at != null) {
            learn(nowNanos, neighbour, at, kind, outbox);
        }
        boolean wasUnproven = isEndpointUnproven(neighbour);
        updateEndpoints(neighbour);
        boolean hasSession = neighbour.tunnel.hasSession(nowNanos);
        if (at != null && !hasSession && isAbsent(neighbour)
                && (kind == CandidateKind.REMEMBERED || (kind == CandidateKind.SEED && !discovery.isAlone()))) {
            callAbsent(nowNanos, neighbour, at, outbox);
            return;
        }
        boolean works = hasSession && !neighbour.isLostFor(SILENT_NANOS, nowNanos);
        if (works || (wasUnproven && !isEndpointUnproven(neighbour))) {
            // No new session is needed. If the address in use has just answered, this call sends the packets that
            // waited for that.
            tunnel.connect(nowNanos, neighbour.tunnel, outbox);
            return;
        }
        neighbour.wantSession(nowNanos, false);
        if (hasSession) {
            tunnel.renew(nowNanos, neighbour.tunnel, outbox);
        } else {
            tunnel.connect(nowNanos, neighbour.tunnel, outbox);
        }
    }

    /** Makes the session with a peer urgent, if it would otherwise count as background work. */
    public void hurry(long nowNanos, PublicKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && neighbour.paths != null && !neighbour.tunnel.hasSession(nowNanos)
                && (neighbour.paths.isSparing(nowNanos) || neighbour.paths.mayWait(nowNanos))) {
            neighbour.wantSession(nowNanos, true);
        }
    }

    /**
     * Sends a single handshake to a known endpoint of a neighbour, if the neighbour is {@linkplain #isAbsent absent}.
     */
    public void callAbsent(long nowNanos, Neighbour neighbour, Endpoint at, Outbox outbox) {
        if (isAbsent(neighbour) && neighbour.endpointsToTry().contains(at)) {
            tunnel.call(nowNanos, neighbour.tunnel, at, outbox);
        }
    }

    /**
     * Whether the neighbour is probably offline: a full connection attempt with repeated handshakes, signals and relays
     * has failed, and nothing waits for a session. Single handshakes are then enough, because the neighbour connects by
     * itself when it returns. A node that is alone still makes full attempts at its seeds: without a third host, some
     * NATs open only while both ends do that.
     */
    private static boolean isAbsent(Neighbour neighbour) {
        return neighbour.gaveUpNanos != Deadlines.NEVER && !neighbour.isPresent() && !neighbour.wantsSession();
    }

    private static boolean isEndpointUnproven(Neighbour neighbour) {
        Endpoint used = neighbour.tunnel.endpoint();
        return used != null && neighbour.tunnel.credit(used) != null;
    }

    /** Begins a new session before the present one ends. */
    public void renew(long nowNanos, PublicKey peer, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null) {
            updateEndpoints(neighbour);
            tunnel.renew(nowNanos, neighbour.tunnel, outbox);
        }
    }

    /** Begins a session with a neighbour because other peers need one, unless there is one. */
    void ensureSession(long nowNanos, Neighbour neighbour, Outbox outbox) {
        if (!neighbour.tunnel.hasSession(nowNanos)) {
            updateEndpoints(neighbour);
            neighbour.wantSession(nowNanos, false);
            tunnel.connect(nowNanos, neighbour.tunnel, outbox);
        }
    }

    /**
     * Replaces the session with a neighbour that has restarted. It has lost its side of the session and may have
     * another address.
     */
    public void startOver(long nowNanos, Neighbour neighbour, Outbox outbox) {
        if (neighbour.tunnel.hasSession(nowNanos)) {
            neighbour.wantSession(nowNanos, false);
            updateEndpoints(neighbour);
            tunnel.startOver(nowNanos, neighbour.tunnel, outbox);
        }
    }

    public void established(long nowNanos, TunnelKey peer, Endpoint via, boolean asInitiator, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null) {
            return;
        }
        neighbour.wantNoSession();
        neighbour.gaveUpNanos = Deadlines.NEVER;
        neighbour.hasEndedTrust = false;
        countRelayed(neighbour, via, neighbour.stagedPackets);
        if (neighbour.paths != null && neighbour.stagedPackets > 0) {
            neighbour.paths.note(nowNanos, "the session opened, and waiting packets are sent",
                    "packets: " + neighbour.stagedPackets, null);
        }
        neighbour.stagedPackets = 0;
        PublicKey key = neighbour.key();
        if (neighbour.paths != null && key != null) {
            neighbour.paths.sessionEstablished(nowNanos, via, asInitiator, via.equals(neighbour.tunnel.provenAt()),
                    outbox);
            updateEndpoints(neighbour);
            discovery.sessionUp(nowNanos, key, via, outbox);
        }
    }

    public void expired(long nowNanos, TunnelKey peer, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null) {
            return;
        }
        neighbour.sessionEnded();
        PublicKey key = neighbour.key();
        if (neighbour.paths != null && key != null) {
            neighbour.paths.sessionLost(nowNanos, outbox);
            updateEndpoints(neighbour);
            discovery.sessionDown(nowNanos, key, outbox);
        }
    }

    /**
     * Must be called when membership declares a peer dead. If the session is silent or works in one direction only, it
     * continues, but membership and seeds treat it as ended and search for the peer. Reports of other members can
     * declare a peer dead before its session counts as silent. In that case the session is checked again later.
     */
    public void handleDeadMember(long nowNanos, PublicKey peer, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && neighbour.isLostFor(SILENT_NANOS, nowNanos)) {
            discovery.sessionDown(nowNanos, peer, outbox);
        } else if (neighbour != null) {
            maybeSilent.set(neighbour, nowNanos + SILENT_NANOS);
        }
    }

    /**
     * Must be called when membership declares a peer alive. Handshakes that failed while the peer was offline must not
     * count as a fault, even if no session is opened now.
     */
    public void handleLiveMember(long nowNanos, PublicKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null) {
            neighbour.aliveNanos = nowNanos;
        }
        if (neighbour != null && discovery.sparesSessions()) {
            neighbour.gaveUpNanos = Deadlines.NEVER;
        }
    }

    public void handleLeftMember(long nowNanos, PublicKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null) {
            left.set(neighbour, nowNanos + RESTART_NANOS);
        }
    }

    /**
     * Marks a member as {@linkplain #isAbsent absent} if it has left and not returned. Otherwise its session would
     * cause one handshake after another until it expires, and then a full connection attempt.
     */
    private void stopWaitingFor(long nowNanos, Neighbour gone, Outbox outbox) {
        if (gone.hasLeft() && !gone.isPresent() && gone.isSilentFor(RESTART_NANOS / 2, nowNanos)
                && gone.stagedPackets == 0
                && neighbours.all().stream().anyMatch(Neighbour::isPresent)) {
            tunnel.suspend(nowNanos, gone.tunnel, nowNanos, outbox);
            gone.gaveUpNanos = nowNanos;
            gone.wantNoSession();
        }
    }

    public void handleTimeout(long nowNanos, Outbox outbox) {
        for (Neighbour due = left.takeDue(nowNanos); due != null; due = left.takeDue(nowNanos)) {
            stopWaitingFor(nowNanos, due, outbox);
        }
        for (Neighbour due = maybeSilent.takeDue(nowNanos); due != null; due = maybeSilent.takeDue(nowNanos)) {
            PublicKey key = due.key();
            boolean isLost = (!due.isPresent() && due.isSilentFor(SILENT_NANOS, nowNanos))
                    || (due.paths != null && due.paths.isCutOff());
            if (key != null && neighbours.of(key) == due && isLost) {
                discovery.sessionDown(nowNanos, key, outbox);
            }
        }
    }

    public long nextDeadlineNanos() {
        return Deadlines.earlier(maybeSilent.nextNanos(), left.nextNanos());
    }

    public void gaveUp(long nowNanos, TunnelKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && neighbour.isPresent() && neighbour.paths != null
                && neighbour.paths.isDispensable(nowNanos)) {
            // No relay was asked, so this says nothing about what a packet would find.
            neighbour.wantNoSession();
            return;
        }
        if (neighbour == null || !neighbour.isPresent() || neighbour.paths == null
                || !neighbour.paths.isSparing(nowNanos)) {
            // Alerts use this counter, so it leaves out idle members, for which not every method was tried.
            counters.sessionFailures.increment();
        }
        if (neighbour != null) {
            neighbour.gaveUpNanos = nowNanos;
            if (neighbour.paths != null) {
                neighbour.paths.note(nowNanos, "no answer to the handshake",
                        "paths tried: " + neighbour.endpointsToTry().size() + ", packets waiting: "
                                + neighbour.stagedPackets,
                        null);
            }
            neighbour.wantNoSession();
            neighbour.stagedPackets = 0;
        }
    }

    // Paths.

    public void heardFrom(long nowNanos, TunnelKey peer, Endpoint from, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && neighbour.paths != null) {
            neighbour.paths.heardFrom(nowNanos, from, neighbour.tunnel.takeBytesFrom(from), outbox);
        }
    }

    public void pathChosen(long nowNanos, PublicKey peer, @Nullable Endpoint to, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null || neighbour.paths == null) {
            return;
        }
        neighbour.loss.pathChanged(nowNanos);
        neighbour.line.reset();
        neighbour.pings.pathChanged();
        // While the path changes, there may be none for a moment.
        if (to != null) {
            PathClass now = neighbour.paths.label(to);
            PathClass before = neighbour.lastPath == null ? now : neighbour.paths.label(neighbour.lastPath);
            // An idle peer in a crowd takes whichever path answers first, each time that its session opens.
            boolean counts = !neighbour.paths.isSparing(nowNanos);
            if (counts && now.compareTo(before) > 0) {
                counters.fallbackTransitions.increment();
            } else if (counts && now.compareTo(before) < 0) {
                counters.upgradeTransitions.increment();
            }
            neighbour.pathChanges += neighbour.lastPath == null || neighbour.lastPath.equals(to) ? 0 : 1;
            neighbour.lastPath = to;
        }
        followPaths(nowNanos, neighbour, outbox);
    }

    /** Gives the tunnel the present endpoints, and sends the packets that waited for a proven one. */
    private void followPaths(long nowNanos, Neighbour neighbour, Outbox outbox) {
        boolean wasUnproven = isEndpointUnproven(neighbour);
        updateEndpoints(neighbour);
        if (wasUnproven && !isEndpointUnproven(neighbour) && neighbour.tunnel.hasSession(nowNanos)) {
            // Sends the packets that waited until the previous address would answer.
            tunnel.connect(nowNanos, neighbour.tunnel, outbox);
        }
    }
}
