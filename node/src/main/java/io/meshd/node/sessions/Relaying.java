package io.meshd.node.sessions;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.relay.ByteLimit;
import io.meshd.nat.relay.ClientChannelView;
import io.meshd.nat.relay.OpenChannel;
import io.meshd.nat.relay.RelayClient;
import io.meshd.nat.relay.RelayReachability;
import io.meshd.nat.relay.RelayServer;
import io.meshd.nat.relay.ServedChannel;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodeSettings;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.node.forwarding.DataPlane;
import io.meshd.node.forwarding.RelayTable;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.peers.RelayHop;
import io.meshd.protocol.Capability;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.RelayHeader;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.Peer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Opens channels through relays, and serves as a relay for others. Decides who may relay for whom, handles the frames
 * about channels, and publishes the {@link RelayTable} for the reader threads. Node thread.
 */
public final class Relaying {
    /** How long something that is not urgent waits for a session on a direct path before relays are asked. */
    private static final long PATIENCE_NANOS = 500_000_000L;

    /** The waiting time in a crowd. Otherwise its relay would get a request for each pair of hosts. */
    private static final long CROWD_PATIENCE_NANOS = 8_000_000_000L;

    private final OwnRecord own;
    private final Neighbours neighbours;
    private final Sessions sessions;
    private final FrameTransport frameTransport;
    private final DataPlane dataPlane;
    private final NodeEnvironment environment;
    private final Counters counters;
    private final RelayClient relays;
    private final RelayServer server;
    private @Nullable NodeSettings applied;
    /** A frame about channels has arrived or a neighbour was removed, so the relay client must be updated. */
    private boolean isClientUpdateDue;

    public Relaying(OwnRecord own, Paths paths, Neighbours neighbours, Sessions sessions, FrameTransport frameTransport,
            DataPlane dataPlane, NodeEnvironment environment, Counters counters, RandomGenerator random) {
        this.own = own;
        this.neighbours = neighbours;
        this.sessions = sessions;
        this.frameTransport = frameTransport;
        this.dataPlane = dataPlane;
        this.environment = environment;
        this.counters = counters;
        this.relays = new RelayClient(own.current().node(), paths);
        this.server = new RelayServer(random);
    }

    /**
     * Handles a neighbour's frame about channels. It must arrive by a direct path, because a relay and the ends of its
     * channels are always one hop apart.
     */
    public void handle(long nowNanos, Neighbour from, Frame frame, Endpoint via, Outbox outbox) {
        PublicKey key = from.key();
        if (key == null || from.framesOnly || !(via instanceof Endpoint.Direct)) {
            counters.dropped(DropReason.MALFORMED);
            return;
        }
        switch (frame) {
            case Frame.RelayOpen request -> open(nowNanos, key, request, outbox);
            case Frame.RelayChannel channel -> {
                Neighbour far = neighbours.of(channel.peer());
                if (relays.handle(nowNanos, key, channel, outbox) && far != null) {
                    publishChanges();
                    sessions.connectIfWanted(nowNanos, far, outbox);
                }
            }
            case Frame.RelayClose close when close.fromRelay() -> relays.handle(nowNanos, key, close, outbox);
            case Frame.RelayClose close -> server.closed(nowNanos, key, close, outbox);
            default -> throw new IllegalArgumentException("no frame about channels: " + frame);
        }
        isClientUpdateDue = true;
        publishChanges();
    }

    private void open(long nowNanos, PublicKey from, Frame.RelayOpen request, Outbox outbox) {
        Neighbour far = neighbours.of(request.peer());
        boolean isStranger = far == null || far.framesOnly;
        boolean isDirect = far != null && isDirect(nowNanos, far);
        server.open(nowNanos, from, request,
                isStranger ? RelayReachability.STRANGER : isDirect ? RelayReachability.DIRECT : RelayReachability.AWAY,
                outbox);
        if (far != null && !isStranger && !isDirect && own.settings().relay().serves()) {
            far.refusedChannelNanos = nowNanos;
            if (request.isFallback() && (own.settings().capabilities() & Capability.STANDBY_RELAY) != 0) {
                // A packet of the requester waits, and no other member is likely to reach the far end.
                sessions.hurry(nowNanos, request.peer());
            }
            sessions.ensureSession(nowNanos, far, outbox);
        }
    }

    /** Handles relay data that no reader thread could forward: its channel is new or has ended, or never existed. */
    public void handle(long nowNanos, Neighbour from, Frame.RelayedMessage data, Endpoint via, SlowPath slowPath,
            Outbox outbox) {
        byte[] packet = FrameCodec.encode(data);
        PublicKey key = from.key();
        if (key == null || slowPath.relayed(packet, from.tunnel, via)) {
            return;
        }
        if (!(via instanceof Endpoint.Direct)) {
            // Frames inside a relayed session are never relayed again.
            counters.dropped(DropReason.MALFORMED);
            return;
        }
        counters.dropped(DropReason.NO_SESSION);
        if (data.fromRelay()) {
            relays.unknown(nowNanos, key, data.channel(), outbox);
        } else {
            server.unknown(nowNanos, key, data.channel(), outbox);
        }
    }

    /** Sends a datagram of the node thread through a relay. Reader threads send their own. */
    public void transmit(long nowNanos, Endpoint.Relayed to, byte[] datagram, int trafficClass) {
        Neighbour far = neighbours.of(to.peer());
        RelayHop hop = far == null ? null : far.hop(to);
        if (hop == null || !(hop.relay().tunnel.endpoint() instanceof Endpoint.Direct direct)) {
            counters.dropped(DropReason.NO_SESSION);
            return;
        }
        byte[] frame = new byte[RelayHeader.BYTES + datagram.length];
        RelayHeader.write(frame, 0, false, hop.channel(), datagram.length);
        System.arraycopy(datagram, 0, frame, RelayHeader.BYTES, datagram.length);
        byte[] wrapped = frameTransport.seal(nowNanos, hop.relay(), frame);
        if (wrapped == null) {
            return;
        }
        Endpoint.Direct target = hop.relay().wayTo(direct, wrapped.length) instanceof Endpoint.Direct allowed
                ? allowed
                : hop.relay().channelStandby;
        if (target != null) {
            environment.transmit(target, wrapped, trafficClass);
        }
    }

    /** Updates channels after an input. {@code changed} are the neighbours that it concerns. */
    public void maintain(long nowNanos, List<Neighbour> changed, Outbox outbox) {
        RelaySettings settings = own.settings().relay();
        if (!own.settings().equals(applied)) {
            applied = own.settings();
            server.serve(settings.serves(), settings.peersMax(), outbox);
            server.serveFallback((own.settings().capabilities() & Capability.FALLBACK_RELAY) != 0,
                    settings.isMarked(), outbox);
            dataPlane.publish(new ByteLimit(nowNanos, settings.bytesPerSecondMax()),
                    new ByteLimit(nowNanos, settings.fallbackBytesPerSecond()));
        }
        for (Neighbour neighbour : changed) {
            PublicKey key = neighbour.key();
            if (key != null && neighbour.paths != null) {
                boolean isDirect = isDirect(nowNanos, neighbour);
                if (neighbour.isDirect && !isDirect) {
                    server.lost(key, outbox);
                }
                neighbour.isDirect = isDirect;
                relays.permit(key, settings.allowed() && mayRelay(neighbour));
                relays.permitFallback(key, isFallback(neighbour));
                boolean isStandby = isStandby(neighbour);
                relays.prefer(key, isStandby);
                neighbour.paths.searchSockets().leadToStandbyRelay(isStandby);
                neighbour.paths.insistOnDirect(settings.isMarked() || neighbour.grant().relayCapable());
                int wanted = settings.allowed() ? relaysWanted(nowNanos, neighbour) : 0;
                boolean wantsFallback = wanted == PeerPaths.RELAYS_WANTED_MAX && needsFallback(nowNanos, neighbour);
                relays.wantFallback(nowNanos, key, wantsFallback);
                if (wantsFallback && !isStandby && !neighbour.tunnel.hasSession(nowNanos)) {
                    contactStandbyRelays(nowNanos, outbox);
                }
                relays.want(nowNanos, key, wanted);
                neighbour.awaitChange(nowNanos, patienceNanos(nowNanos, neighbour.paths));
            }
        }
        if (isClientUpdateDue || !changed.isEmpty() || Deadlines.isDue(relays.nextDeadlineNanos(), nowNanos)) {
            isClientUpdateDue = false;
            relays.maintain(nowNanos, outbox);
        }
        publishChanges();
    }

    private boolean isStandby(Neighbour neighbour) {
        return neighbour.hasCapability(Capability.STANDBY_RELAY) && MeshSize.isCrowd(neighbours.all().size());
    }

    /** A standby relay opens a session with each member, but may not know yet that this one has started. */
    private void contactStandbyRelays(long nowNanos, Outbox outbox) {
        for (Neighbour one : neighbours.all()) {
            if (isStandby(one) && isFallback(one) && one.isPresent() && !one.tunnel.hasSession(nowNanos)
                    && !one.isAwaited()) {
                one.wantSession(nowNanos, true);
                sessions.ensureSession(nowNanos, one, outbox);
            }
        }
    }

    public static boolean isDirect(long nowNanos, Neighbour neighbour) {
        return neighbour.tunnel.hasSession(nowNanos) && neighbour.chosen() instanceof Endpoint.Direct;
    }

    private static boolean mayRelay(Neighbour neighbour) {
        return neighbour.grant().relayCapable() && !neighbour.framesOnly && neighbour.hasCapability(Capability.RELAY);
    }

    /** Whether a neighbour is not marked as a relay, but may relay for this node as a last resort and is willing. */
    public boolean isFallback(Neighbour neighbour) {
        return own.settings().relay().allowed() && neighbour.grant().isFallbackRelay()
                && !neighbour.grant().relayCapable() && !neighbour.framesOnly
                && neighbour.hasCapability(Capability.FALLBACK_RELAY);
    }

    /**
     * Returns whether to ask fallback relays for a channel to this neighbour. Each member that is asked contacts the
     * neighbour, which is wasted if the neighbour is offline, or idle in a crowd. Traffic that this node forwards as a
     * relay does not count, because it never passes a second relay.
     */
    private boolean needsFallback(long nowNanos, Neighbour neighbour) {
        return neighbour.isPresent() && !neighbour.hasCapability(Capability.NO_RELAYED)
                && (neighbour.isNeededByHost(nowNanos) || !MeshSize.isCrowd(neighbours.all().size()));
    }

    private static int relaysWanted(long nowNanos, Neighbour neighbour) {
        if (neighbour.framesOnly || neighbour.paths == null || neighbour.paths.isDispensable(nowNanos)) {
            return 0;
        }
        if (neighbour.tunnel.hasSession(nowNanos)) {
            return neighbour.paths.relaysWanted(nowNanos, neighbour.isBusy(nowNanos));
        }
        return neighbour.hasWaited(patienceNanos(nowNanos, neighbour.paths), nowNanos)
                ? PeerPaths.RELAYS_WANTED_MAX
                : 0;
    }

    private static long patienceNanos(long nowNanos, PeerPaths paths) {
        return paths.isSparing(nowNanos) ? CROWD_PATIENCE_NANOS : PATIENCE_NANOS;
    }

    /** The peers that have a channel through a relay whose grant is about to end or change. */
    public List<PublicKey> behindChangedRelays(long nowNanos, List<PeerGrant> next) {
        Map<TunnelKey, PeerGrant> kept = new HashMap<>();
        next.forEach(grant -> kept.put(grant.tunnelKey(), grant));
        return neighbours.all().stream()
                .filter(one -> kept.containsKey(one.tunnel.key()) && one.tunnel.hasSession(nowNanos))
                .filter(one -> one.hops.stream().map(hop -> hop.relay().grant())
                        .anyMatch(grant -> !grant.equals(kept.get(grant.tunnelKey()))))
                .map(Neighbour::key).filter(Objects::nonNull).toList();
    }

    /** Forgets a neighbour that is no longer trusted. */
    public void forget(PublicKey key, Outbox outbox) {
        isClientUpdateDue = true;
        relays.forget(key);
        server.forget(key, outbox);
    }

    public void handleTimeout(long nowNanos, Outbox outbox) {
        server.handleTimeout(nowNanos, outbox);
    }

    public long nextDeadlineNanos() {
        return Deadlines.earlier(relays.nextDeadlineNanos(), server.nextDeadlineNanos());
    }

    private void publishChanges() {
        boolean hasOwnChannelsChanged = relays.takeChanged();
        boolean hasServedChannelsChanged = server.takeChanged();
        if (!hasOwnChannelsChanged && !hasServedChannelsChanged) {
            return;
        }
        List<RelayTable.Row> rows = new ArrayList<>();
        for (ServedChannel servedChannel : server.channels()) {
            Neighbour first = neighbours.of(servedChannel.first());
            Neighbour second = neighbours.of(servedChannel.second());
            if (first != null && second != null) {
                int word = RelayHeader.word(false, servedChannel.channel());
                rows.add(new RelayTable.Row(first.tunnel, word, new RelayTable.Onward(first, second, servedChannel)));
                rows.add(new RelayTable.Row(second.tunnel, word, new RelayTable.Onward(second, first, servedChannel)));
            }
        }
        Map<Neighbour, List<RelayHop>> hops = new HashMap<>();
        for (OpenChannel channel : relays.channels()) {
            Neighbour relay = neighbours.of(channel.relay());
            Neighbour far = neighbours.of(channel.peer());
            if (relay != null && far != null) {
                Peer sender = relay.tunnel;
                rows.add(new RelayTable.Row(sender, RelayHeader.word(true, channel.channel()),
                        new RelayTable.Arrival(relay, far, channel.endpoint())));
                hops.computeIfAbsent(far, _ -> new ArrayList<>())
                        .add(new RelayHop(channel.endpoint(), relay, channel.channel()));
            }
        }
        for (Neighbour neighbour : neighbours.all()) {
            neighbour.hops = List.copyOf(hops.getOrDefault(neighbour, List.of()));
        }
        dataPlane.publish(new RelayTable(rows));
    }

    /** Returns the results of asking relays for a channel to a peer. */
    public List<ClientChannelView> channels(PublicKey peer) {
        return relays.of(peer);
    }

    /**
     * Returns whether this relay's limit on peers keeps a peer out. Peers of earlier versions, which lack
     * {@link Capability#ROUTES_SIGNALS}, do not count: they also ask for channels to idle peers, so a refusal may be
     * harmless.
     */
    public boolean isTooSmall(long nowNanos) {
        return server.keptOut(nowNanos).stream().map(neighbours::of)
                .anyMatch(peer -> peer != null && peer.hasCapability(Capability.ROUTES_SIGNALS));
    }

    /** Returns the channels for which this node is the relay. */
    public List<ServedChannel> served() {
        return List.copyOf(server.channels());
    }
}
