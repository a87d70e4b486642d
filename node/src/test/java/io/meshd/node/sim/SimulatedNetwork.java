package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a network of complete nodes in one thread: virtual time, links with delay and loss, and hosts that fail.
 * One seed determines everything.
 *
 * <p>Events run in the order of their times, and events of the same time in the order in which they were scheduled.
 * After each event, {@link Invariants} checks the host that handled it.
 */
final class SimulatedNetwork {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000 * MILLI;
    /** The wall clock at the start of virtual time: a day in 2027. */
    static final long WALL_NANOS = 1_800_000_000L * SECOND;

    private static final long GLANCE_NANOS = 5 * MILLI;
    private static final int HOME_PREFIXES = 3;
    private static final long FORMING_NANOS = 5 * SECOND;
    private static final long SETTLING_NANOS = 10 * SECOND;

    final long seed;
    final SplittableRandom random;
    final Trace trace;
    final Invariants invariants = new Invariants(this);
    final SentPackets sentPackets = new SentPackets(this);
    private final List<SimulatedHost> hosts = new ArrayList<>();
    private final Segment internet = new Segment("internet", "198.18.0.", "2001:db8::", null);
    private final List<NatBox> boxes = new ArrayList<>();
    private final Map<Direction, SimulatedLink> links = new LinkedHashMap<>();
    private final PriorityQueue<Happening> agenda = new PriorityQueue<>();
    private final Map<InetSocketAddress, Consumer<Datagram>> strangers = new HashMap<>();
    private Predicate<Datagram> elsewhere = _ -> false;
    private LinkConditions conditions = LinkConditions.CLEAN;
    private Consumer<Datagram> wiretap = _ -> {};
    private Consumer<Bytes> listener = _ -> {};
    private long nowNanos;
    private long arranged;
    private long happened;

    private record Direction(Station from, Station to) {}

    private record Happening(long atNanos, long order, Runnable action) implements Comparable<Happening> {
        @Override
        public int compareTo(Happening other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
        }
    }

    SimulatedNetwork(long seed) {
        this(seed, false);
    }

    /**
     * Creates an empty network.
     *
     * @param keepsTrace whether to keep all lines for {@link Trace#text}
     */
    SimulatedNetwork(long seed, boolean keepsTrace) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.trace = new Trace(keepsTrace);
    }

    static String text(InetSocketAddress address) {
        return IpAddress.of(address.getAddress()) + ":" + address.getPort();
    }

    // Hosts.

    /** Creates a host with an IPv4 address, but does not start it. */
    SimulatedHost host(String name) {
        return host(name, internet);
    }

    SimulatedHost host(String name, Segment segment) {
        return add(name, segment, List.of(segment.v4(segment.nextNumber())));
    }

    /** Creates a host with addresses of both families. */
    SimulatedHost dualHost(String name) {
        return dualHost(name, internet);
    }

    SimulatedHost dualHost(String name, Segment segment) {
        int number = segment.nextNumber();
        return add(name, segment, List.of(segment.v6(number), segment.v4(number)));
    }

    /** Creates a host with only an IPv6 address. */
    SimulatedHost v6Host(String name) {
        return v6Host(name, internet);
    }

    SimulatedHost v6Host(String name, Segment segment) {
        return add(name, segment, List.of(segment.v6(segment.nextNumber())));
    }

    /** Creates a host at this address, which one that was {@link #remove}d may have had. */
    SimulatedHost hostAt(String name, String address) {
        return add(name, internet, List.of(address(address)));
    }

    /** Ends a host for good. */
    void remove(SimulatedHost host) {
        host.crash();
        host.move(List.of());
        hosts.remove(host);
    }

    private SimulatedHost add(String name, Segment segment, List<InetSocketAddress> addresses) {
        SimulatedHost host = new SimulatedHost(this, name, segment, random.split());
        while (isTaken(host.overlay(false))) {
            host = new SimulatedHost(this, name, segment, random.split());
        }
        hosts.add(host);
        host.move(addresses);
        return host;
    }

    private boolean isTaken(IpAddress overlay) {
        return hosts.stream().anyMatch(other -> other.overlay(false).equals(overlay));
    }

    /** Creates hosts named alpha, beta and so on, which all trust each other. */
    List<SimulatedHost> mesh(int size) {
        List<String> names = List.of("alpha", "beta", "gamma", "delta", "epsilon", "zeta", "eta", "theta", "iota",
                "kappa", "lambda", "mu");
        for (int i = 0; i < size; i++) {
            host(names.get(i));
        }
        trustAll();
        return hosts();
    }

    /** Creates and starts a {@link #mesh}. Its hosts know each other and have had time to find their paths. */
    List<SimulatedHost> settledMesh(int size) {
        mesh(size);
        formMesh(FORMING_NANOS);
        run(SETTLING_NANOS);
        return hosts();
    }

    /** Starts all hosts, each with the first one as a seed. */
    void startAll() {
        for (SimulatedHost host : hosts) {
            host.seed(hosts.getFirst());
            host.start();
        }
    }

    /** {@link #startAll Starts} all hosts and waits until they know each other. */
    void formMesh(long mostNanos) {
        startAll();
        await(mostNanos, "the mesh forms", this::isWhole);
    }

    void trustAll() {
        for (SimulatedHost host : hosts) {
            hosts.stream().filter(other -> other != host).forEach(host::trust);
        }
    }

    List<SimulatedHost> hosts() {
        return List.copyOf(hosts);
    }

    static InetSocketAddress address(String text) {
        return new InetSocketAddress(IpAddress.parse(text).orThrow().toInetAddress(), 51_821);
    }

    // Networks.

    /** Returns the network in which only links are between hosts. */
    Segment internet() {
        return internet;
    }

    /** Passes datagrams for this address to a receiver that is no simulated host, after the usual delay. */
    void attach(InetSocketAddress address, Consumer<Datagram> stranger) {
        strangers.put(address, stranger);
    }

    /** Offers each datagram that reaches the internet to a receiver with many addresses, which says if it takes it. */
    void attach(Predicate<Datagram> receiver) {
        elsewhere = receiver;
    }

    /** Creates a home network behind a new box. Many homes use the same private addresses. */
    NatBox nat(String name, NatBoxBehaviour behaviour) {
        return nat(name, behaviour, internet);
    }

    /** Creates a home network whose box is itself behind another box. */
    NatBox nat(String name, NatBoxBehaviour behaviour, Segment outside) {
        return box(name, behaviour, outside, "192.168." + boxes.size() % HOME_PREFIXES + ".");
    }

    /** Creates a carrier's NAT for homes behind it, with addresses of RFC 6598. */
    NatBox carrierNat(String name, NatBoxBehaviour behaviour) {
        return box(name, behaviour, internet, "100.64." + boxes.size() + ".");
    }

    private NatBox box(String name, NatBoxBehaviour behaviour, Segment outside, String insideV4) {
        NatBox box = new NatBox(this, name, behaviour, outside, insideV4,
                "2001:db8:" + Integer.toHexString(boxes.size() + 1) + "::", random.split());
        boxes.add(box);
        return box;
    }

    // Links.

    SimulatedLink link(Station from, Station to) {
        return links.computeIfAbsent(new Direction(from, to), _ -> {
            SimulatedLink link = new SimulatedLink(new SplittableRandom(random.nextLong()));
            link.conditions(conditions);
            return link;
        });
    }

    /** Sets the conditions of all links. */
    void conditions(LinkConditions newConditions) {
        conditions = newConditions;
        note("weather", newConditions.toString());
        links.values().forEach(link -> link.conditions(newConditions));
    }

    void conditions(SimulatedHost a, SimulatedHost b, LinkConditions newConditions) {
        note("weather", a.name + " and " + b.name + ": " + newConditions);
        link(a, b).conditions(newConditions);
        link(b, a).conditions(newConditions);
    }

    /** Cuts the link between two hosts. */
    void cut(SimulatedHost a, SimulatedHost b) {
        cutOneWay(a, b);
        cutOneWay(b, a);
    }

    void cutOneWay(SimulatedHost from, SimulatedHost to) {
        note("cut", from.name + " > " + to.name);
        link(from, to).cut(true);
    }

    void mend(SimulatedHost a, SimulatedHost b) {
        note("mend", a.name + " and " + b.name);
        link(a, b).cut(false);
        link(b, a).cut(false);
    }

    /** Cuts all links between these hosts and the others. */
    void partition(List<SimulatedHost> side) {
        for (SimulatedHost here : side) {
            hosts.stream().filter(there -> !side.contains(there)).forEach(there -> cut(here, there));
        }
    }

    void mendAll() {
        note("mend", "all");
        links.values().forEach(link -> link.cut(false));
    }

    /** Sets the MTU between two hosts. Larger packets are dropped without an ICMP error. */
    void mtu(SimulatedHost a, SimulatedHost b, int mtu) {
        link(a, b).mtu(mtu);
        link(b, a).mtu(mtu);
    }

    /**
     * Sends a datagram. It passes from network to network on the way out, until one has its destination address.
     *
     * <p>Boxes on the way out translate it now, those on the way in when it arrives.
     */
    void carry(Station from, Segment segment, Datagram datagram) {
        note(from.toString(), "sends", datagram);
        Segment at = segment;
        Datagram passed = datagram;
        NatBox gateway = at.gateway;
        while (gateway != null && at.at(passed.to().getAddress()) == null) {
            Datagram outside = gateway.leaving(passed);
            if (outside == null) {
                note(gateway.name, "does not let out");
                return;
            }
            passed = outside;
            at = gateway.outside();
            gateway = at.gateway;
        }
        wiretap.accept(passed);
        if (at == internet && elsewhere.test(passed)) {
            return;
        }
        Consumer<Datagram> stranger = strangers.get(passed.to());
        if (stranger != null) {
            Datagram arriving = passed;
            in(conditions.delayNanos(), () -> stranger.accept(arriving));
            return;
        }
        long[] delaysNanos = delaysNanos(from, at.at(passed.to().getAddress()), passed);
        for (long delayNanos : delaysNanos) {
            arriveIn(delayNanos, at, passed);
        }
        if (delaysNanos.length == 0) {
            note(from.toString(), "lost");
        }
    }

    /** Returns whether a host or a box has this address, as seen from a network. */
    boolean isInhabited(Segment from, InetSocketAddress address) {
        Segment at = from;
        while (at.at(address.getAddress()) == null && at.gateway != null) {
            at = at.gateway.outside();
        }
        return at.at(address.getAddress()) != null || strangers.containsKey(address);
    }

    /**
     * Returns the delays on the link to the host behind a box. Without a mapping, uses the link to the box itself,
     * since a mapping may exist when the datagram arrives.
     */
    private long[] delaysNanos(Station from, @Nullable Station to, Datagram datagram) {
        if (to == null) {
            return new long[0];
        }
        Station holder = to instanceof NatBox box ? box.holder(datagram.to()) : null;
        return link(from, holder == null ? to : holder).delaysNanos(nowNanos, datagram.packetBytes());
    }

    private void arriveIn(long delayNanos, Segment segment, Datagram datagram) {
        in(delayNanos, () -> {
            Station to = segment.at(datagram.to().getAddress());
            if (to != null) {
                to.arrive(datagram);
            }
        });
    }

    /** Sends a beacon to all hosts of a network, with the conditions of each link. The sender receives it too. */
    void spread(SimulatedHost from, Segment segment, InetAddress source, Bytes beacon) {
        note(from.name, "calls into " + segment + " from " + IpAddress.of(source));
        listener.accept(beacon);
        for (SimulatedHost host : hosts) {
            if (host == from) {
                in(0, () -> host.hear(source, beacon));
            } else if (host.segment() == segment) {
                int bytes = beacon.length() + Datagram.headerBytes(source);
                for (long delayNanos : link(from, host).delaysNanos(nowNanos, bytes)) {
                    in(delayNanos, () -> {
                        if (host.segment() == segment) {
                            host.hear(source, beacon);
                        }
                    });
                }
            }
        }
    }

    /** Sets a listener for all datagrams, including those that will be lost, as an attacker could have it. */
    void wiretap(Consumer<Datagram> newWiretap) {
        wiretap = newWiretap;
    }

    /** Sets a listener for all beacons in local networks, as an attacker could have it. */
    void listen(Consumer<Bytes> newListener) {
        listener = newListener;
    }

    /** Sends a datagram that comes from no simulated host, from an attacker or with a forged source. */
    void inject(InetSocketAddress from, InetSocketAddress to, Bytes payload) {
        inject(new Datagram(from, to, payload, 0));
    }

    void inject(Datagram datagram) {
        note("attacker", "sends", datagram);
        arriveIn(conditions.delayNanos(), internet, datagram);
    }

    // Time.

    long nowNanos() {
        return nowNanos;
    }

    void note(String who, String what) {
        trace.add(nowNanos, who, () -> what);
    }

    void note(String who, String verb, Datagram datagram) {
        trace.add(nowNanos, who, () -> verb + " " + datagram.text());
    }

    void in(long delayNanos, Runnable action) {
        at(nowNanos + delayNanos, action);
    }

    void at(long atNanos, Runnable action) {
        agenda.add(new Happening(Math.max(atNanos, nowNanos), arranged++, action));
    }

    /** Cancels all scheduled events and releases all listeners. */
    void forget() {
        agenda.clear();
        strangers.clear();
        wiretap = _ -> {};
        listener = _ -> {};
    }

    /** Returns how many events have run. */
    long happened() {
        return happened;
    }

    void run(long forNanos) {
        runUntil(nowNanos + forNanos);
    }

    private void runUntil(long endNanos) {
        while (!agenda.isEmpty() && agenda.peek().atNanos() <= endNanos) {
            Happening next = agenda.remove();
            nowNanos = next.atNanos();
            happened++;
            next.action().run();
        }
        nowNanos = endNanos;
    }

    /**
     * Runs until the condition holds. Checks it every 5 ms.
     *
     * @return how long that took
     * @throws AssertionError when it does not hold within the time
     */
    long await(long mostNanos, String what, BooleanSupplier condition) {
        long began = nowNanos;
        while (!condition.getAsBoolean()) {
            if (nowNanos - began >= mostNanos) {
                throw new AssertionError("not within " + mostNanos / MILLI + " ms: " + what);
            }
            run(GLANCE_NANOS);
        }
        return nowNanos - began;
    }

    /** Returns whether all running hosts that trust each other know each other as alive, with their newest records. */
    boolean isWhole() {
        return firstDoubt() == null;
    }

    /** Describes the first pair of hosts that does not know each other but should; null when there is none. */
    @Nullable
    String firstDoubt() {
        for (SimulatedHost host : hosts) {
            for (SimulatedHost other : hosts) {
                if (host.shouldKnow(other) && !host.considersAlive(other)) {
                    return host.name + " takes " + other.name + " for " + host.stateOf(other);
                }
                if (host.shouldKnow(other) && !other.node().ownRecord().equals(host.view(other).record())) {
                    return host.name + " has an old record of " + other.name;
                }
            }
        }
        return null;
    }
}
