package io.meshd.node.core;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.NodeStartState;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.NodeRecord;
import io.meshd.testing.TunnelOutbox;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.PeerSettings;
import io.meshd.tunnel.Tai64n;
import io.meshd.tunnel.Tunnel;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** A node that trusts many peers, some of which have sessions with it and have sent their records. */
final class ConnectedNode extends IdleEnvironment {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000 * MILLI;
    private static final long EPOCH = 1_800_000_000_000L;
    private static final int PORT = 51_821;
    private static final int MTU = 1_420;
    private static final int IPV4_BYTES = 20;

    final MeshNode node;
    final List<Friend> friends = new ArrayList<>();
    private final Map<InetSocketAddress, Friend> places = new LinkedHashMap<>();
    private long now;

    /** A peer that consists of a tunnel and sends only what a test tells it to. */
    final class Friend extends TunnelOutbox {
        final Identity identity;
        private final Tunnel tunnel;
        private final DataPath path;
        private final Peer peer;
        private final Endpoint.Direct at;

        Friend(Identity identity, PublicKey node, InetSocketAddress at, RandomGenerator random) {
            this.identity = identity;
            this.at = new Endpoint.Direct(at);
            this.tunnel = new Tunnel(identity.tunnelPrivateKey(), random, Tai64n.NONE, EPOCH * MILLI);
            this.path = tunnel.newDataPath();
            this.peer = tunnel.add(now, new PeerSettings(node.tunnelKey(), null, false, 0, List.of(this.at)));
        }

        /** Sends frames in its session. */
        void send(Frame frame) {
            byte[] packet = FrameCodec.encode(frame);
            byte[] datagram = new byte[packet.length + DataPath.OVERHEAD_BYTES + DataPath.PADDING_BYTES];
            int length = path.seal(now, peer, packet, 0, packet.length, datagram, 0, MTU);
            byte[] sealed = new byte[length];
            System.arraycopy(datagram, 0, sealed, 0, length);
            node.receive(now, sealed, at, 0);
        }

        private void meet(int number) {
            tunnel.connect(now, peer, this);
            send(new Frame.Hello(
                    NodeRecord.sign(identity, EPOCH, 1, "friend-" + number, "default", 0, MTU, own(identity),
                            List.of(at.address())),
                    0));
        }

        private void hear(byte[] datagram) {
            // Type 4 is a data message. The peer handles only handshakes, because a test needs nothing but its session.
            if (datagram[0] != 4) {
                tunnel.handle(now, datagram, at, false, this);
            }
        }

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {
            node.receive(now, datagram, at, trafficClass);
        }

        @Override
        public void emit(Event event) {}
    }

    /** Creates a node that trusts {@code trusted} peers and has sessions with the first {@code met} of them. */
    ConnectedNode(int trusted, int met) {
        SplittableRandom random = new SplittableRandom(trusted);
        Identity self = Identity.generate(random);
        List<PeerGrant> grants = new ArrayList<>();
        List<Identity> identities = new ArrayList<>();
        for (int i = 0; i < trusted; i++) {
            Identity identity = Identity.generate(random);
            identities.add(identity);
            PublicKey key = identity.publicKey();
            grants.add(new PeerGrant("friend-" + i, key, key.tunnelKey(), own(identity), false, null, null, 0));
        }
        List<IpAddress> addresses = OverlayAddresses.DEFAULT.of(self.publicKey());
        NodeSettings settings = new NodeSettings("self", "default", addresses, own(self), MTU, 0, RelaySettings.GUEST);
        this.node = new MeshNode(self, new NodePlan(settings, grants),
                new NodeStartState(0, EPOCH * MILLI, EPOCH, 0, 0, List.of()), new SplittableRandom(9), this);
        node.start(now);
        for (int i = 0; i < met; i++) {
            InetSocketAddress at = new InetSocketAddress("198.18." + (i >> 8) + "." + (i & 0xff), PORT);
            Friend friend = new Friend(identities.get(i), self.publicKey(), at, random);
            places.put(at, friend);
            friends.add(friend);
            friend.meet(i);
        }
    }

    private static List<Prefix> own(Identity identity) {
        return OverlayAddresses.DEFAULT.of(identity.publicKey()).stream().map(Prefix::host).toList();
    }

    long now() {
        return now;
    }

    /** Lets time pass, and handles every deadline within it. */
    void pass(long nanos) {
        long until = now + nanos;
        for (long next = node.nextDeadlineNanos(); next - until <= 0; next = node.nextDeadlineNanos()) {
            now = Math.max(now, next);
            node.handleTimeout(now);
        }
        now = until;
    }

    /** Sends the node a datagram that is no valid message. */
    void garbage() {
        node.receive(now, new byte[40], new Endpoint.Direct(new InetSocketAddress("203.0.113.9", 9)), 0);
    }

    @Override
    public void transmit(Endpoint.Direct to, byte[] datagram, int trafficClass) {
        Friend friend = places.get(to.address());
        if (friend != null) {
            friend.hear(datagram);
        }
    }

    /** Returns an IPv4 packet of the host for a peer. */
    byte[] packetFor(PublicKey peer) {
        byte[] packet = new byte[IPV4_BYTES];
        packet[0] = 0x45;
        packet[3] = IPV4_BYTES;
        packet[8] = 64;
        copy(node.ownRecord().node(), packet, 12);
        copy(peer, packet, 16);
        return packet;
    }

    private static void copy(PublicKey of, byte[] packet, int offset) {
        byte[] address = OverlayAddresses.DEFAULT.of(of).stream().filter(one -> !one.isV6()).findFirst().orElseThrow()
                .toInetAddress().getAddress();
        System.arraycopy(address, 0, packet, offset, address.length);
    }

    /** Returns an echo request, which the node answers at once. */
    static Frame echo() {
        return new Frame.EchoRequest(1, 1, Bytes.EMPTY);
    }
}
