package io.meshd.daemon;

import io.meshd.discovery.KnownPeer;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.MeshNode;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.NodeStartState;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.protocol.Endpoint;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Three nodes that exchange nothing but what keeps a mesh together, for half an hour of simulated time.
 *
 * <p>An idle daemon does this three times a second. That is too seldom for the JVM to compile the code, unless it has
 * run often here.
 */
final class TrainingMesh {
    private static final int NODES = 3;
    private static final int MTU = 1_420;
    private static final int PORT = 51_821;
    private static final long EPOCH_MILLIS = 1_800_000_000_000L;
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(30);

    private final List<Identity> identities = new ArrayList<>();
    private final List<MeshNode> nodes = new ArrayList<>();
    private final Queue<Datagram> sent = new ArrayDeque<>();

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

    private static InetSocketAddress address(int number) {
        return new InetSocketAddress("198.18.0." + (number + 1), PORT);
    }

    private MeshNode node(int number, SplittableRandom random) {
        Identity self = identities.get(number);
        List<PeerGrant> grants = new ArrayList<>();
        List<KnownPeer> known = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            if (i != number) {
                PublicKey key = identities.get(i).publicKey();
                grants.add(new PeerGrant("node-" + i, key, key.tunnelKey(), own(key), false, null, null, 0));
                known.add(new KnownPeer(key, List.of(address(i)), null));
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

    /** A host that only sends datagrams, and ignores all other requests. */
    private NodeEnvironment environment(int number) {
        return (NodeEnvironment) Proxy.newProxyInstance(NodeEnvironment.class.getClassLoader(),
                new Class<?>[]{NodeEnvironment.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("transmit")) {
                        sent.add(new Datagram(number, ((Endpoint.Direct) arguments[0]).address(),
                                Bytes.copyOf((byte[]) arguments[1])));
                    }
                    return method.isDefault()
                            ? InvocationHandler.invokeDefault(proxy, method, arguments)
                            : null;
                });
    }

    /** Returns the number of datagrams that the nodes have exchanged. */
    long run() {
        nodes.forEach(node -> node.start(0));
        long count = 0;
        long now = 0;
        while (now < PERIOD_NANOS) {
            for (Datagram next = sent.poll(); next != null; next = sent.poll()) {
                for (int i = 0; i < NODES; i++) {
                    if (next.to.equals(address(i))) {
                        nodes.get(i).receive(now, next.content.toArray(), new Endpoint.Direct(address(next.from)), 0);
                        count++;
                    }
                }
            }
            for (MeshNode node : nodes) {
                node.handleTimeout(now);
            }
            long next = nodes.stream().mapToLong(MeshNode::nextDeadlineNanos).min().orElse(PERIOD_NANOS);
            now = sent.isEmpty() ? Math.max(now + 1, next) : now;
        }
        nodes.forEach(MeshNode::shutdown);
        return count;
    }
}
