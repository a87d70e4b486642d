package io.meshd.tunnel;

import io.meshd.identity.Identity;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.fragment.Reassembler;
import io.meshd.protocol.fragment.ReassemblyResult;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import io.meshd.testing.TunnelOutbox;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Connects tunnels in virtual time by a simulated network that loses, repeats and reorders datagrams as a test
 * requires.
 */
final class TunnelSimulation {
    static final long MILLIS = TimeUnit.MILLISECONDS.toNanos(1);
    static final long SECONDS = TimeUnit.SECONDS.toNanos(1);
    static final long WALL_CLOCK_OFFSET_NANOS = 1_790_000_000L * SECONDS;

    final SplittableRandom random;
    final List<Host> hosts = new ArrayList<>();
    final List<Datagram> sent = new ArrayList<>();
    /** The delay of a datagram, or a negative number if it is lost. Each entry is one copy. */
    Fate fate = _ -> new long[]{delayNanos()};
    long delayNanos = 10 * MILLIS;
    long nowNanos;
    private final PriorityQueue<Arrival> arrivals = new PriorityQueue<>(
            Comparator.<Arrival>comparingLong(Arrival::atNanos).thenComparingLong(Arrival::sequence));
    private long sequence;

    interface Fate {
        long[] delaysNanos(Datagram datagram);
    }

    /** A datagram that was sent. */
    static final class Datagram {
        final Host from;
        final Endpoint to;
        final byte[] bytes;
        final int trafficClass;
        final long sentNanos;

        Datagram(Host from, Endpoint to, byte[] bytes, int trafficClass, long sentNanos) {
            this.from = from;
            this.to = to;
            this.bytes = bytes;
            this.trafficClass = trafficClass;
            this.sentNanos = sentNanos;
        }

        int type() {
            return bytes[0];
        }

        boolean isKeepalive() {
            return type() == 4 && bytes.length == 32;
        }
    }

    private record Arrival(long atNanos, long sequence, Datagram datagram) {}

    TunnelSimulation(long seed) {
        random = TestSeeds.random(seed);
        nowNanos = random.nextLong(-SECONDS, SECONDS);
    }

    long delayNanos() {
        return delayNanos;
    }

    Host host(int number) {
        return host(number, Tai64n.NONE);
    }

    Host host(int number, Tai64n floor) {
        byte[] secret = new byte[32];
        Arrays.fill(secret, (byte) (number * 7 + 1));
        Host host = new Host(number, Identity.ofSeed(secret), floor);
        hosts.removeIf(old -> old.number == number);
        hosts.add(host);
        return host;
    }

    static Endpoint endpoint(String ip, int port) {
        try {
            return new Endpoint.Direct(new InetSocketAddress(InetAddress.getByName(ip), port));
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    /** A simulated node: its tunnel and what the tunnel has sent, reported and delivered. */
    final class Host extends TunnelOutbox {
        final int number;
        final TunnelPrivateKey key;
        final PublicKey identity;
        final Tunnel tunnel;
        final DataPath dataPath;
        final List<Event> events = new ArrayList<>();
        final Map<DropReason, Integer> drops = new EnumMap<>(DropReason.class);
        final List<byte[]> delivered = new ArrayList<>();
        List<Endpoint> addresses;
        /** All random bytes that the tunnel has used, including its ephemeral secrets. */
        final List<byte[]> drawn = new ArrayList<>();
        private final Reassembler reassembler = new Reassembler();
        boolean underLoad;
        boolean stopped;

        Host(int number, Identity identity, Tai64n floor) {
            this.number = number;
            this.key = identity.tunnelPrivateKey();
            this.identity = identity.publicKey();
            this.tunnel = new Tunnel(key, new Recorded(random.split()), floor, WALL_CLOCK_OFFSET_NANOS);
            this.dataPath = tunnel.newDataPath();
            this.addresses = List.of(endpoint("10.0.0." + number, 51820));
        }

        private final class Recorded implements RandomGenerator {
            private final RandomGenerator source;

            Recorded(RandomGenerator source) {
                this.source = source;
            }

            @Override
            public long nextLong() {
                return source.nextLong();
            }

            @Override
            public void nextBytes(byte[] bytes) {
                source.nextBytes(bytes);
                drawn.add(bytes.clone());
            }
        }

        /** Makes the other host a meshd peer with its addresses. */
        Peer add(Host other) {
            return add(other, false, null, 0);
        }

        Peer add(Host other, boolean stock, @Nullable PresharedKey psk, int keepaliveSeconds) {
            return tunnel.add(nowNanos,
                    new PeerSettings(other.tunnel.publicKey(), psk, stock, keepaliveSeconds, other.addresses));
        }

        /** Makes the other host a stock peer. */
        Peer addStock(Host other) {
            return add(other, true, null, 0);
        }

        Peer peer(Host other) {
            return Objects.requireNonNull(tunnel.peer(other.tunnel.publicKey()));
        }

        void connect(Host other) {
            tunnel.connect(nowNanos, peer(other), this);
        }

        /** Sends an inner packet as a data-path thread would. */
        void send(Host other, byte[] inner) {
            Peer peer = peer(other);
            byte[] datagram = new byte[inner.length + 64];
            int length = dataPath.seal(nowNanos, peer, inner, 0, inner.length, datagram, 0, 1420);
            Endpoint endpoint = peer.endpoint();
            Endpoint to = length < 0 || endpoint == null ? null : peer.wayTo(endpoint, length);
            if (to == null) {
                tunnel.stage(nowNanos, peer, inner, this);
            } else {
                transmit(to, Arrays.copyOf(datagram, length), 0);
            }
            collect();
        }

        void send(Host other) {
            send(other, ip(number, other.number, 60));
        }

        void receive(byte[] datagram, Endpoint from) {
            if (datagram.length > 0 && datagram[0] == 4) {
                byte[] inner = new byte[datagram.length];
                int length = dataPath.open(nowNanos, datagram, 0, datagram.length, from, inner, 0);
                if (length < 0) {
                    drops.merge(dataPath.dropReason(), 1, Integer::sum);
                } else if (length > 0 && FrameCodec.isFrames(inner[0])) {
                    hear(dataPath.peer(), inner, length);
                } else if (length > 0) {
                    int trimmed = IpPacket.check(inner, 0, length);
                    delivered.add(Arrays.copyOf(inner, trimmed));
                }
            } else {
                tunnel.handle(nowNanos, datagram, from, underLoad, this);
            }
            collect();
        }

        private void hear(Peer from, byte[] inner, int length) {
            if (!(FrameCodec.decode(inner, 0, length) instanceof Decoded.Message<List<Frame>>(var frames))) {
                throw new AssertionError("a packet of frames that no node sends");
            }
            for (Frame frame : frames) {
                frames(frame).forEach(whole -> {
                    boolean known = switch (whole) {
                        case Frame.HybridOffer offer -> tunnel.handle(nowNanos, from, offer, this);
                        case Frame.HybridAnswer answer -> tunnel.handle(nowNanos, from, answer, this);
                        default -> throw new AssertionError("not of a tunnel: " + whole);
                    };
                    drops.merge(DropReason.UNKNOWN_FRAME, known ? 0 : 1, Integer::sum);
                });
            }
        }

        private List<Frame> frames(Frame frame) {
            if (!(frame instanceof Frame.Fragment piece)) {
                return List.of(frame);
            }
            return reassembler.accept(nowNanos, piece) instanceof ReassemblyResult.Complete(var message)
                    && FrameCodec.decode(message.toArray(), 0,
                            message.length()) instanceof Decoded.Message<List<Frame>>(var whole) ? whole : List.of();
        }

        private void collect() {
            if (tunnel.wantsCollect()) {
                tunnel.collect(nowNanos, this);
            }
        }

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {
            Datagram leaving = new Datagram(this, to, datagram.clone(), trafficClass, nowNanos);
            sent.add(leaving);
            for (long delay : fate.delaysNanos(leaving)) {
                if (delay >= 0) {
                    arrivals.add(new Arrival(nowNanos + delay, sequence++, leaving));
                }
            }
        }

        @Override
        public void emit(Event event) {
            events.add(event);
            if (event instanceof Event.Dropped(DropReason reason)) {
                drops.merge(reason, 1, Integer::sum);
            }
        }

        <T extends Event> List<T> events(Class<T> type) {
            return events.stream().filter(type::isInstance).map(type::cast).toList();
        }

        int drops(DropReason reason) {
            return drops.getOrDefault(reason, 0);
        }

        /** The datagrams of one type that this host has sent. */
        List<Datagram> sent(int type) {
            return sent.stream().filter(datagram -> datagram.from == this && datagram.type() == type).toList();
        }

        Keypair current(Host other) {
            return Objects.requireNonNull(peer(other).keypairs.current());
        }
    }

    /** Creates an IPv4 packet between two simulated hosts. */
    static byte[] ip(int from, int to, int length) {
        byte[] packet = new byte[length];
        packet[0] = 0x45;
        packet[2] = (byte) (length >>> 8);
        packet[3] = (byte) length;
        packet[12] = 10;
        packet[13] = 42;
        packet[15] = (byte) from;
        packet[16] = 10;
        packet[17] = 42;
        packet[19] = (byte) to;
        for (int i = 20; i < length; i++) {
            packet[i] = (byte) (i * 31);
        }
        return packet;
    }

    /** Runs the simulation for this time. */
    void run(long durationNanos) {
        long end = nowNanos + durationNanos;
        while (true) {
            long next = end;
            Arrival first = arrivals.peek();
            if (first != null) {
                next = Math.min(next, first.atNanos);
            }
            for (Host host : hosts) {
                if (!host.stopped && host.tunnel.nextDeadlineNanos() != Deadlines.NEVER) {
                    next = Math.min(next, Math.max(nowNanos, host.tunnel.nextDeadlineNanos()));
                }
            }
            nowNanos = next;
            boolean worked = deliver();
            for (Host host : List.copyOf(hosts)) {
                if (!host.stopped && Deadlines.isDue(host.tunnel.nextDeadlineNanos(), nowNanos)) {
                    host.tunnel.handleTimeout(nowNanos, host);
                    worked = true;
                }
            }
            if (next >= end && !worked) {
                return;
            }
        }
    }

    private boolean deliver() {
        Arrival arrival = arrivals.peek();
        if (arrival == null || arrival.atNanos > nowNanos) {
            return false;
        }
        arrivals.poll();
        Datagram datagram = arrival.datagram;
        switch (datagram.to) {
            case Endpoint.Direct _ -> {
                for (Host host : List.copyOf(hosts)) {
                    int path = host.addresses.indexOf(datagram.to);
                    if (path >= 0 && !host.stopped) {
                        List<Endpoint> sources = datagram.from.addresses;
                        host.receive(datagram.bytes.clone(), sources.get(Math.min(path, sources.size() - 1)));
                    }
                }
            }
            case Endpoint.Relayed(PublicKey relay, PublicKey peer) -> {
                for (Host host : List.copyOf(hosts)) {
                    if (host.identity.equals(peer) && !host.stopped) {
                        host.receive(datagram.bytes.clone(), new Endpoint.Relayed(relay, datagram.from.identity));
                    }
                }
            }
        }
        return true;
    }

    /** Makes two hosts stock peers of each other, without a session. */
    static void addStock(Host a, Host b) {
        a.addStock(b);
        b.addStock(a);
    }

    /** Makes two hosts meshd peers of each other, with a session that the first one initiated. */
    void connect(Host a, Host b) {
        a.add(b);
        b.add(a);
        a.connect(b);
        run(100 * MILLIS);
    }

    /** Clears the recorded datagrams, events, drops and packets. */
    void forget() {
        sent.clear();
        for (Host host : hosts) {
            host.events.clear();
            host.drops.clear();
            host.delivered.clear();
        }
    }
}
