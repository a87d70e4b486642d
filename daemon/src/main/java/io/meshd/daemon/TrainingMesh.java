package io.meshd.daemon;

import io.meshd.discovery.KnownPeer;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.NodeStartState;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.node.core.MeshNode;
import io.meshd.node.state.NodeState;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.ip.IpPacket;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Three nodes that keep a mesh together for half an hour of simulated time. In the last minutes, two of them also
 * exchange single packets, for which they watch their paths.
 *
 * <p>A daemon does this a few times a second. That is too seldom for the JVM to compile the code soon, unless it has run
 * often here.
 */
final class TrainingMesh {
    private static final int NODES = 3;
    private static final int MTU = 1_420;
    private static final int PORT = 51_821;
    private static final long EPOCH_MILLIS = 1_800_000_000_000L;
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(30);
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(25);
    private static final long PACKET_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /** With a second path to a peer, a node samples the loss of the first. */
    private static final int LINKS = 2;
    /** For experiments (RFC 3692). */
    private static final byte PROTOCOL = (byte) 253;

    private final List<Identity> identities = new ArrayList<>();
    private final List<MeshNode> nodes = new ArrayList<>();
    private final Queue<Datagram> sent = new ArrayDeque<>();
    private long delivered;

    private record Datagram(int from, InetSocketAddress to, Bytes content) {}

    TrainingMesh() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < NODES; i++) {
            identities.add(Identity.generate(random));
        }
        for (int i = 0; i < NODES; i++) {
            nodes.add(node(i, random.split()));
        }
    }

    private static List<InetSocketAddress> addresses(int number) {
        return IntStream.range(0, LINKS)
                .mapToObj(link -> new InetSocketAddress("198.18." + link + "." + (number + 1), PORT)).toList();
    }

    private MeshNode node(int number, SplittableRandom random) {
        Identity self = identities.get(number);
        List<PeerGrant> grants = new ArrayList<>();
        List<KnownPeer> known = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            if (i != number) {
                PublicKey key = identities.get(i).publicKey();
                grants.add(new PeerGrant("node-" + i, key, key.tunnelKey(), own(key), false, null, null, 0));
                known.add(new KnownPeer(key, addresses(i), null));
            }
        }
        NodeSettings settings = new NodeSettings("node-" + number, "default",
                OverlayAddresses.DEFAULT.of(self.publicKey()), own(self.publicKey()), MTU, 0, RelaySettings.GUEST);
        return new MeshNode(self, new NodePlan(settings, grants), new NodeStartState(0,
                TimeUnit.MILLISECONDS.toNanos(EPOCH_MILLIS), EPOCH_MILLIS, 0, 0, known), random, environment(number));
    }

    private static List<Prefix> own(PublicKey key) {
        return OverlayAddresses.DEFAULT.of(key).stream().map(Prefix::host).toList();
    }

    /** A host that only sends datagrams and counts packets, and ignores all other requests. */
    private NodeEnvironment environment(int number) {
        return (NodeEnvironment) Proxy.newProxyInstance(NodeEnvironment.class.getClassLoader(),
                new Class<?>[]{NodeEnvironment.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("transmit")) {
                        sent.add(new Datagram(number, ((Endpoint.Direct) arguments[0]).address(),
                                Bytes.copyOf((byte[]) arguments[1])));
                    } else if (method.getName().equals("deliver")) {
                        delivered++;
                    }
                    return method.isDefault()
                            ? InvocationHandler.invokeDefault(proxy, method, arguments)
                            : null;
                });
    }

    private void sendPacket(long now, int from, int to) {
        nodes.get(from).send(now, ByteBuffer.allocate(IpPacket.V4_HEADER_BYTES_MIN).put((byte) 0x45)
                .putShort(IpPacket.V4_TOTAL_LENGTH_AT, (short) IpPacket.V4_HEADER_BYTES_MIN)
                .put(IpPacket.V4_PROTOCOL_AT, PROTOCOL).put(IpPacket.V4_SOURCE_AT, overlay(from))
                .put(IpPacket.V4_DESTINATION_AT, overlay(to)).array());
    }

    private byte[] overlay(int number) {
        return nodes.get(number).plan().settings().addresses().getFirst().toInetAddress().getAddress();
    }

    /** The number of packets that have reached their hosts. */
    long delivered() {
        return delivered;
    }

    /** Returns the number of datagrams that the nodes have exchanged. */
    long run() {
        List<List<InetSocketAddress>> addresses = IntStream.range(0, NODES).mapToObj(TrainingMesh::addresses).toList();
        for (int i = 0; i < NODES; i++) {
            List<InetSocketAddress> own = addresses.get(i);
            nodes.get(i).follow(0, NodeState.NONE.withHost(host -> host.withEndpoints(own)));
            nodes.get(i).start(0);
        }
        long packetNanos = IDLE_NANOS;
        long count = 0;
        long now = 0;
        while (now < PERIOD_NANOS) {
            if (now >= packetNanos) {
                sendPacket(now, 0, 1);
                sendPacket(now, 1, 0);
                packetNanos += PACKET_NANOS;
            }
            for (Datagram next = sent.poll(); next != null; next = sent.poll()) {
                for (int i = 0; i < NODES; i++) {
                    int link = addresses.get(i).indexOf(next.to);
                    if (link >= 0) {
                        nodes.get(i).receive(now, next.content.toArray(),
                                new Endpoint.Direct(addresses.get(next.from).get(link)), 0);
                        count++;
                    }
                }
            }
            for (MeshNode node : nodes) {
                node.handleTimeout(now);
            }
            long next = nodes.stream().mapToLong(MeshNode::nextDeadlineNanos).reduce(packetNanos, Math::min);
            now = sent.isEmpty() ? Math.max(now + 1, next) : now;
        }
        nodes.forEach(MeshNode::shutdown);
        return count;
    }
}
