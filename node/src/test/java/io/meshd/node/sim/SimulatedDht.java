package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.dht.Bencode;
import io.meshd.nat.dht.MutableItem;
import io.meshd.nat.dht.NodeId;
import io.meshd.nat.rendezvous.DhtPlan;
import io.meshd.protocol.DatagramKind;
import java.io.ByteArrayOutputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Both DHTs with 100,000 nodes each, as bad as the real ones are reported to be.
 *
 * <p>Independently, half of the nodes are silent, a third lack BEP 44, and a tenth lie. Each answers after a time of
 * its own,
 * up to 2 s, and one datagram in 50 is lost. A node lasts between 15 minutes and four days, and another one then takes its
 * place with another port. Items expire after two hours. A node ignores an address after 50 packets in 10 s.
 *
 * <p>The liars work together. They name only liars, forged IDs or addresses of strangers, and all report the same wrong
 * outside address. They show each writer what it wrote, and all others the first item that any of them got.
 *
 * <p>Each node speaks one of the {@link Dialect}s.
 */
final class SimulatedDht {

    static final String BOOTSTRAP_NAME = "bootstrap.example.org";
    static final InetSocketAddress FALSE_ENDPOINT = new InetSocketAddress(
            IpAddress.parse("203.0.113.66").orThrow().toInetAddress(), 4_444);

    private static final int BOOTSTRAP_NODES = 2;
    private static final int BOOTSTRAP_PORT = 6_881;
    private static final long ITEM_NANOS = 7_200 * SECOND;
    private static final long TOKEN_NANOS = 300 * SECOND;
    private static final long WINDOW_NANOS = 10 * SECOND;
    private static final int PACKETS_MAX = 50;
    private static final int DATAGRAM_BYTES_V6 = 1_024;

    /** For each prefix of an ID, an IPv4 address that fits it, with the choice of BEP 42 in its three highest bits. */
    private static final class Fitting {

        static final int[] ADDRESSES = new int[1 << NodeId.FIXED_BITS];

        static {
            for (int bits = 0; bits < 1 << 23; bits++) {
                int address = Integer.expand(bits, 0xe30f3fff);
                ADDRESSES[NodeId.prefix(ByteBuffer.allocate(4).putInt(address).array(), address >>> 29)] = address;
            }
        }

        private Fitting() {}
    }

    /** How the programs on the public DHT differ, by their sources. */
    enum Dialect {
        /** Names itself, and ignores some networks. */
        LIBTORRENT,
        /** Names 20 nodes, also beside a value. */
        PUBKY,
        /** Compares {@code cas} with that of the previous write. */
        ANACROLIX,
        PLAIN
    }

    private record Place(InetSocketAddress node, Bytes target, @Nullable InetAddress writer) {
        /** The two DHTs share no items. */
        List<Object> inItsDht() {
            return List.of(node.getAddress() instanceof Inet6Address, target);
        }
    }

    private record Stored(MutableItem item, long atNanos, long cas) {}

    private final SimulatedNetwork network;
    private final SplittableRandom random;
    private final Map<Place, Stored> items = new HashMap<>();
    private final Map<List<Object>, MutableItem> firstItems = new HashMap<>();
    private final Map<List<InetAddress>, ArrayDeque<Long>> recent = new HashMap<>();
    private final Map<List<InetAddress>, Long> banned = new HashMap<>();
    private final Map<InetAddress, Long> queries = new HashMap<>();
    private final Map<InetAddress, Integer> strays = new HashMap<>();
    private final Map<Bytes, Set<InetAddress>> visitors = new HashMap<>();
    private final List<MutableItem> written = new ArrayList<>();
    private final Set<InetAddress> misreporting = new HashSet<>();
    private final Set<InetAddress> ignored = new HashSet<>();
    /** The shares are a guess. */
    private List<Dialect> dialects = Stream.concat(Collections.nCopies(6, Dialect.LIBTORRENT).stream(),
            Stream.of(Dialect.PLAIN, Dialect.PLAIN, Dialect.PUBKY, Dialect.ANACROLIX)).toList();
    private boolean areBootstrapNodesDead;
    private int mostInAWindow;
    private int lookups;
    private int copiesMax = Integer.MAX_VALUE;

    SimulatedDht(SimulatedNetwork network) {
        this.network = network;
        this.random = network.random.split();
        network.attach(this::receive);
    }

    static DhtPlan plan(List<InetSocketAddress> invited, List<PublicKey> seniority) {
        return new DhtPlan(List.of(new HostPort(BOOTSTRAP_NAME, BOOTSTRAP_PORT)), invited, seniority, List.of());
    }

    /** Answers as a name server. */
    List<InetAddress> resolve(String name) {
        lookups++;
        return Stream.of(DhtLayout.V4, DhtLayout.V6).filter(_ -> name.equals(BOOTSTRAP_NAME))
                .flatMap(layout -> IntStream.range(0, BOOTSTRAP_NODES).mapToObj(layout::address)).toList();
    }

    /** From now on, this node reports the liars' wrong outside address. */
    void misreport(InetAddress node) {
        misreporting.add(node);
    }

    /** From now on, further nodes refuse an item that so many have. */
    void limitCopies(int count) {
        copiesMax = count;
    }

    /** From now on, each entry is the dialect of an equal share of the nodes. */
    void speak(List<Dialect> shares) {
        dialects = shares;
    }

    /** From now on, this address counts as in a network that libtorrent ignores. */
    void ignore(InetAddress host) {
        ignored.add(host);
    }

    void killBootstrapNodes() {
        areBootstrapNodesDead = true;
    }

    // The nodes.

    private double chance(int node, long what) {
        return (DhtLayout.mix(network.seed, node, what) >>> 11) / (double) (1L << 53);
    }

    /** Counts the nodes that have had this place. */
    private long generation(int node) {
        double lifeNanos = 900.0 * SECOND * Math.pow(384, chance(node, -1));
        return (long) (network.nowNanos() / lifeNanos + chance(node, -2));
    }

    private double chanceNow(int node, int what) {
        return chance(node, generation(node) * 8 + what);
    }

    private int port(int node) {
        return node < BOOTSTRAP_NODES ? BOOTSTRAP_PORT : 1_024 + (int) (chanceNow(node, 0) * 64_000);
    }

    private boolean isSilent(int node) {
        return node < BOOTSTRAP_NODES ? areBootstrapNodesDead : chanceNow(node, 1) < 0.5;
    }

    private boolean stores(int node) {
        return node >= BOOTSTRAP_NODES && chanceNow(node, 2) >= 1.0 / 3;
    }

    private boolean lies(int node) {
        return node >= BOOTSTRAP_NODES && chanceNow(node, 3) < 0.1;
    }

    private Dialect dialect(int node) {
        return node < BOOTSTRAP_NODES ? Dialect.PLAIN : dialects.get((int) (chanceNow(node, 5) * dialects.size()));
    }

    boolean answersHonestly(InetSocketAddress at) {
        int node = DhtLayout.V4.node(at.getAddress());
        return node >= 0 && port(node) == at.getPort() && !isSilent(node) && !lies(node);
    }

    private boolean receive(Datagram datagram) {
        DhtLayout layout = datagram.isV6() ? DhtLayout.V6 : DhtLayout.V4;
        InetAddress to = datagram.to().getAddress();
        InetAddress from = datagram.from().getAddress();
        int node = layout.node(to);
        boolean isQuery = DatagramKind.of(datagram.payload().toArray(), 0,
                datagram.payload().length()) == DatagramKind.DHT;
        if (isQuery) {
            queries.merge(from, 1L, Long::sum);
            Invariants.require(AddressScope.of(to) == AddressScope.GLOBAL && datagram.to().getPort() >= 1_024,
                    "a query to " + datagram.to());
        }
        if (node < 0) {
            strays.merge(to, isQuery || to.equals(FALSE_ENDPOINT.getAddress()) ? 1 : 0, Integer::sum);
            return false;
        }
        boolean isIgnored = ignored.contains(from) && dialect(node) == Dialect.LIBTORRENT;
        if (!isIgnored && !isSilent(node) && port(node) == datagram.to().getPort() && !isBanned(from, to)
                && random.nextInt(50) > 0) {
            Map<String, Object> answer = answer(layout, node, datagram);
            Bytes bytes = Bytes.copyOf(Bencode.encode(answer));
            Invariants.require(!layout.isV6 || bytes.length() <= DATAGRAM_BYTES_V6,
                    "an answer of " + bytes.length() + " bytes");
            long delayNanos = (long) (20 * MILLI + chanceNow(node, 4) * (0.9 + random.nextDouble(0.1)) * 1_980 * MILLI);
            network.in(delayNanos, () -> network.inject(datagram.to(), datagram.from(), bytes));
        }
        return true;
    }

    private boolean isBanned(InetAddress from, InetAddress node) {
        List<InetAddress> pair = List.of(from, node);
        ArrayDeque<Long> times = recent.computeIfAbsent(pair, _ -> new ArrayDeque<>());
        times.add(network.nowNanos());
        times.removeIf(atNanos -> network.nowNanos() - atNanos >= WINDOW_NANOS);
        mostInAWindow = Math.max(mostInAWindow, times.size());
        if (times.size() >= PACKETS_MAX) {
            banned.put(pair, network.nowNanos() + 300 * SECOND);
        }
        return banned.getOrDefault(pair, 0L) > network.nowNanos();
    }

    private Map<String, Object> answer(DhtLayout layout, int node, Datagram datagram) {
        Map<?, ?> query = Objects.requireNonNull(Bencode.decode(datagram.payload().toArray()));
        Invariants.require(query.get("ro").equals(1L) && ((Bytes) query.get("t")).length() == 4,
                "a query of another form");
        Map<?, ?> arguments = (Map<?, ?>) query.get("a");
        String method = new String(((Bytes) query.get("q")).toArray(), UTF_8);
        Map<String, Object> fields = new HashMap<>(Map.of("id", Bytes.copyOf(layout.id(node))));
        if (method.equals("ping")) {
            return reply(node, datagram, query, fields);
        }
        Bytes target = (Bytes) arguments.get("target");
        visitors.computeIfAbsent(target, _ -> new HashSet<>()).add(datagram.from().getAddress());
        Place place = new Place(datagram.to(), target, lies(node) ? datagram.from().getAddress() : null);
        int error = !method.equals("find_node") && !stores(node)
                ? 204
                : method.equals("put") ? put(place, arguments, datagram.from().getAddress(), dialect(node)) : 0;
        if (error != 0) {
            return Map.of("t", query.get("t"), "y", "e", "e", List.of(error, "refused"));
        }
        if (!method.equals("put")) {
            fields.put(layout.isV6 ? "nodes6" : "nodes", nodes(layout, node, new NodeId(target).leading()));
        }
        if (method.equals("get")) {
            fields.put("token", token(place, datagram.from().getAddress(), network.nowNanos()));
            get(place, arguments.get("seq") instanceof Long known ? known : -1, fields);
        }
        return reply(node, datagram, query, fields);
    }

    private Map<String, Object> reply(int node, Datagram datagram, Map<?, ?> query, Map<String, Object> fields) {
        boolean misreports = (lies(node) && !datagram.isV6()) || misreporting.contains(datagram.to().getAddress());
        return Map.of("t", query.get("t"), "y", "r", "r", fields, "v",
                dialect(node) == Dialect.LIBTORRENT ? "LT20" : "XX01", "ip",
                Bytes.copyOf(compact(new byte[0], misreports ? FALSE_ENDPOINT : datagram.from())));
    }

    private static Bytes token(Place place, InetAddress asker, long atNanos) {
        return Bytes.copyOf(ByteBuffer.allocate(4)
                .putInt(Objects.hash(place.node, place.target, asker, atNanos / TOKEN_NANOS)).array());
    }

    private @Nullable MutableItem item(Place place) {
        Stored stored = items.get(place);
        return stored != null && network.nowNanos() - stored.atNanos < ITEM_NANOS
                ? stored.item
                : place.writer == null ? null : firstItems.get(place.inItsDht());
    }

    private void get(Place place, long known, Map<String, Object> fields) {
        MutableItem item = item(place);
        if (item != null) {
            fields.put("seq", item.sequence());
        }
        if (item != null && item.sequence() > known) {
            fields.putAll(Map.of("k", Bytes.copyOf(item.key().bytes()), "v", item.value(), "sig", item.signature()));
        }
    }

    /** Returns the error of BEP 44, or 0. */
    private int put(Place place, Map<?, ?> arguments, InetAddress writer, Dialect dialect) {
        MutableItem item = new MutableItem(PublicKey.of(((Bytes) arguments.get("k")).toArray()),
                (Long) arguments.get("seq"),
                (Bytes) arguments.get("v"), (Bytes) arguments.get("sig"));
        Invariants.require(MutableItem.target(item.key()).bytes().equals(place.target) && item.value().length() <= 996,
                "an invalid item");
        MutableItem present = item(place);
        if (Stream.of(0L, TOKEN_NANOS)
                .noneMatch(ago -> token(place, writer, network.nowNanos() - ago).equals(arguments.get("token")))) {
            return 203;
        }
        if (present == null && copiesMax < items.size()
                && items.keySet().stream().filter(other -> other.target.equals(place.target)).count() >= copiesMax) {
            return 202;
        }
        long cas = arguments.get("cas") instanceof Long given ? given : 0;
        boolean comparesWithLastCas = dialect == Dialect.ANACROLIX && place.writer == null;
        if (present != null && (comparesWithLastCas
                ? items.get(place).cas != 0 && items.get(place).cas != cas
                : arguments.containsKey("cas") && cas != present.sequence())) {
            return 301;
        }
        if (present != null && item.sequence() < present.sequence()) {
            return 302;
        }
        if (present == null || item.sequence() > present.sequence()) {
            items.put(place, new Stored(item, network.nowNanos(), cas));
            written.add(item);
        }
        if (place.writer != null) {
            firstItems.putIfAbsent(place.inItsDht(), item);
        }
        return 0;
    }

    private Bytes nodes(DhtLayout layout, int node, long target) {
        ByteArrayOutputStream nodes = new ByteArrayOutputStream();
        List<Integer> named = node < BOOTSTRAP_NODES
                ? random.ints(3, 0, DhtLayout.NODES).boxed().toList()
                : lies(node) ? layout.nearest(target, this::lies) : layout.known(node, target, generation(node));
        if (dialect(node) == Dialect.PUBKY && !layout.isV6) {
            named = Stream.concat(named.stream(), random.ints(0, DhtLayout.NODES).boxed()).limit(20).toList();
        }
        int trick = lies(node) && !layout.isV6 ? random.nextInt(4) : 0;
        for (int other : named) {
            InetSocketAddress at = new InetSocketAddress(layout.address(other), port(other));
            long near = target ^ random.nextLong(1L << 45);
            int fitting = trick == 2 ? Fitting.ADDRESSES[(int) (near >>> (Long.SIZE - NodeId.FIXED_BITS))] : 0;
            nodes.writeBytes(switch (trick) {
                case 1 -> compact(DhtLayout.id(near, other), at);
                case 2 -> compact(DhtLayout.id(near, fitting >>> 29), new InetSocketAddress(
                        IpAddress
                                .of(ByteBuffer.allocate(4)
                                        .putInt((fitting & 0x030f3fff) | 0x28000000 | (random.nextInt(16) << 20))
                                        .array())
                                .toInetAddress(),
                        at.getPort()));
                case 3 -> compact(DhtLayout.id(near, other), random.nextBoolean()
                        ? new InetSocketAddress(FALSE_ENDPOINT.getAddress(), random.nextInt(1, 65_536))
                        : SimulatedNetwork.address("10.0.0." + random.nextInt(1, 255)));
                default -> compact(layout.id(other), at);
            });
        }
        return Bytes.copyOf(nodes.toByteArray());
    }

    private static byte[] compact(byte[] id, InetSocketAddress at) {
        byte[] address = at.getAddress().getAddress();
        return ByteBuffer.allocate(id.length + address.length + 2).put(id).put(address).putShort((short) at.getPort())
                .array();
    }

    // What the nodes have seen.

    /** How many queries have come from an address. */
    long queries(InetAddress from) {
        return queries.getOrDefault(from, 0L);
    }

    long queries() {
        return queries.values().stream().mapToLong(Long::longValue).sum();
    }

    /** How often a name was looked up. */
    int lookups() {
        return lookups;
    }

    /** The most packets that one node got from one address within 10 s. */
    int mostInAWindow() {
        return mostInAWindow;
    }

    /** The most datagrams that the liars have caused to one stranger. */
    int mostToAStranger() {
        return strays.values().stream().max(Comparator.naturalOrder()).orElse(0);
    }

    /** The addresses that have asked for a target. */
    Set<InetAddress> visitors(NodeId target) {
        return visitors.getOrDefault(target.bytes(), Set.of());
    }

    /** All items that were stored, oldest first. */
    List<MutableItem> written() {
        return written;
    }
}
