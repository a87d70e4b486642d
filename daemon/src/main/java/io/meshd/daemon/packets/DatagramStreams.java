package io.meshd.daemon.packets;

import io.meshd.config.Config;
import io.meshd.config.HttpsUrl;
import io.meshd.config.ProxySetting;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.stream.DatagramStream;
import io.meshd.daemon.stream.StreamClient;
import io.meshd.daemon.stream.StreamListener;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.EventLoops;
import io.meshd.netio.dns.HostResolver;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.forwarding.DataPlane;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Manages the TCP connections that carry datagrams where networks block UDP: those of this host to relays and, on a
 * relay, those of peers. The node identifies each by a number below 0; other numbers are local UDP sockets.
 *
 * <p>The classes for connections are loaded only when there is one. Thread-safe; one thread reads all connections.
 */
public final class DatagramStreams implements Part, AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.meshd.nat");
    /**
     * How long an incoming connection may stay without a datagram of a peer. A handshake takes less. Anybody who sees a
     * request can repeat it without being a peer.
     */
    private static final long STRANGER_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** Longer than a node keeps a connection that it does not use. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(12);

    private final int mark;
    private final Inbox inbox;
    private final EventLog log;
    private final StreamPort port;
    private final Map<Integer, DatagramStream> byNumber = new ConcurrentHashMap<>();
    private final Map<DatagramStream, Integer> numbers = new ConcurrentHashMap<>();
    /** When each incoming connection is closed unless a peer sends something. */
    private final Map<DatagramStream, Long> deadlines = new ConcurrentHashMap<>();
    /** Why the last connection to a relay was not opened, as warnings. */
    private final Map<TunnelKey, String> refusals = new ConcurrentHashMap<>();
    private final AtomicInteger lastNumber = new AtomicInteger(Endpoint.ONE_PORT);
    private volatile @Nullable Function<DataPlane, StreamInbound> readers;
    private volatile @Nullable Supplier<DataPlane> plane;
    private volatile @Nullable ProxySetting proxy;
    private volatile int ownProxyPort;
    private volatile List<IpAddress> appAddresses = List.of();
    private @Nullable EventLoopGroup loop;
    /** Used only by the thread of the connections. */
    private @Nullable StreamClient client;
    private boolean isClosed;

    public DatagramStreams(TunnelKey self, int mark, Inbox inbox, EventLog log, InstantSource clock) {
        this.mark = mark;
        this.inbox = inbox;
        this.log = log;
        this.port = new StreamPort(self, log, clock, this::loop, new Incoming());
    }

    /**
     * Allows connections from now on.
     *
     * @param current the data plane of the node that runs now
     * @param making  creates the receiver of datagrams for a data plane and one thread
     */
    void begin(Supplier<DataPlane> current, Function<DataPlane, StreamInbound> making) {
        plane = current;
        readers = making;
    }

    @Override
    public void configure(Snapshot now) {
        appAddresses = now.config().userspace().app().isOn() && mark == 0
                ? now.node().settings().addresses()
                : List.of();
        want(now.config());
    }

    /** Applies the configuration of the listener and of the proxy. */
    void want(Config config) {
        proxy = config.nat().proxy();
        ownProxyPort = config.userspace().proxyPort();
        port.want(config.relay());
    }

    /** Retries what failed and closes connections that no peer uses; must be called each second. */
    @Override
    public void tick(boolean retries) {
        long now = System.nanoTime();
        deadlines.forEach((stream, deadline) -> {
            if (now - deadline > 0) {
                stream.close();
            }
        });
        port.tryAgain();
    }

    private synchronized EventLoopGroup loop() {
        if (loop == null) {
            loop = EventLoops.one("meshd-stream");
        }
        return loop;
    }

    /** Opens a connection to a relay and reports the result to the node. */
    synchronized void open(PublicKey relay, HostPort place) {
        if (!isClosed) {
            // The first connection loads TLS; no other thread has to wait for that.
            loop().execute(() -> call(relay, place));
        }
    }

    private void call(PublicKey relay, HostPort place) {
        StreamClient by = client;
        if (by == null) {
            by = new StreamClient(loop(), new HostResolver()::addresses, mark);
            client = by;
        }
        by.avoid(appAddresses);
        HttpsUrl at = new HttpsUrl(place, "/");
        var _ = by.open(at, relay.tunnelKey(), proxy(at), new Outgoing(relay));
    }

    private @Nullable ProxySetting proxy(HttpsUrl url) {
        ProxySetting configured = proxy;
        if (configured != null) {
            return configured;
        }
        return switch (ProxySetting.ofEnvironment(System.getenv(), url)) {
            case null -> null;
            case Parsed.Valid(ProxySetting found) -> found.isAtLocalPort(ownProxyPort) ? null : found;
            case Parsed.Invalid<ProxySetting> invalid -> {
                log.warning(WarningCode.RELAY_TCP, invalid.message());
                yield null;
            }
        };
    }

    /** Warns of relays that refused a connection, until they are reached without another relay or seem to be off. */
    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> neighbours) {
        boolean isAlone = neighbours.stream().allMatch(view -> view.pathClass() == PathClass.NONE);
        refusals.keySet().retainAll(neighbours.stream()
                .filter(view -> view.pathClass() == PathClass.NONE || view.pathClass() == PathClass.RELAY)
                .filter(view -> view.state() != MemberState.LEFT && (isAlone || view.state() != MemberState.DEAD))
                .map(view -> view.grant().tunnelKey()).collect(Collectors.toSet()));
        return refusals.values().stream().sorted()
                .map(text -> Warning.about(WarningCode.RELAY_TCP, Warning.TCP_FAILED, text)).toList();
    }

    /** Closes a connection; the node is told. */
    void close(int number) {
        DatagramStream stream = byNumber.get(number);
        if (stream != null) {
            stream.close();
        }
    }

    @Override
    public void nodeFailed() {
        closeAll();
    }

    /** Closes all connections, because the node that numbered them is gone. */
    void closeAll() {
        byNumber.values().forEach(DatagramStream::close);
    }

    /**
     * Sends datagrams of {@code segment} bytes, of which the last may be shorter. They are lost if the connection is
     * closed or its queue is full. The node sends to a peer only after it has accepted its handshake.
     */
    void send(int number, byte[] buffer, int offset, int length, int segment) {
        DatagramStream stream = byNumber.get(number);
        if (stream != null) {
            stream.keep();
        }
        for (int at = 0; stream != null && at < length; at += segment) {
            boolean _ = stream.send(buffer, offset + at, Math.min(segment, length - at));
        }
    }

    /** Sends a cookie to a caller, who may be a stranger. */
    void sendCookie(int number, byte[] reply) {
        DatagramStream stream = byNumber.get(number);
        if (stream != null) {
            boolean _ = stream.send(reply, 0, reply.length);
        }
    }

    /** The common part of incoming and outgoing connections. */
    private abstract class Listener implements StreamListener {
        private @Nullable DataPlane current;
        private @Nullable StreamInbound reader;

        int number(DatagramStream stream) {
            int number = lastNumber.decrementAndGet();
            numbers.put(stream, number);
            byNumber.put(number, stream);
            return number;
        }

        @Override
        @SuppressWarnings("ReferenceEquality")
        public void received(DatagramStream stream, byte[] buffer, int offset, int length) {
            Integer number = numbers.get(stream);
            Supplier<DataPlane> planes = plane;
            Function<DataPlane, StreamInbound> making = readers;
            if (number == null || planes == null || making == null) {
                return;
            }
            DataPlane now = planes.get();
            StreamInbound known = reader;
            if (known == null || now != current) {
                known = making.apply(now);
                current = now;
                reader = known;
            }
            if (known.take(buffer, offset, length, new Endpoint.Direct(stream.remoteAddress(), number))) {
                deadlines.computeIfPresent(stream, (_, _) -> System.nanoTime() + IDLE_NANOS);
            }
            if (now.wantsCollect()) {
                inbox.collect();
            }
        }

        /** Removes a connection that has ended; returns false if it was never opened. */
        boolean forget(DatagramStream stream) {
            deadlines.remove(stream);
            Integer number = numbers.remove(stream);
            if (number == null) {
                return false;
            }
            byNumber.remove(number);
            boolean _ = inbox.offer((node, now) -> node.streamClosed(now, number));
            return true;
        }
    }

    /** A connection from a peer, or from anybody who knows this relay's key. */
    private final class Incoming extends Listener {
        @Override
        public void opened(DatagramStream stream) {
            deadlines.put(stream, System.nanoTime() + STRANGER_NANOS);
            int _ = number(stream);
        }

        @Override
        public void closed(DatagramStream stream, String reason) {
            boolean _ = forget(stream);
        }
    }

    /** A connection from this host to a relay. */
    private final class Outgoing extends Listener {
        private final PublicKey relay;

        Outgoing(PublicKey relay) {
            this.relay = relay;
        }

        @Override
        public void opened(DatagramStream stream) {
            refusals.remove(relay.tunnelKey());
            int number = number(stream);
            InetSocketAddress at = stream.remoteAddress();
            LOG.log(System.Logger.Level.INFO, "UDP does not reach {0}: connected over TCP", log.name(relay));
            if (!inbox.offer((node, now) -> node.streamOpened(now, relay, number, at))) {
                stream.close();
            }
        }

        @Override
        public void closed(DatagramStream stream, String reason) {
            LOG.log(System.Logger.Level.DEBUG, "the TCP connection to {0} has ended: {1}", log.name(relay), reason);
            if (!forget(stream)) {
                String warning = log.name(relay) + " does not answer over UDP, and TCP has failed too: " + reason;
                if (!warning.equals(refusals.put(relay.tunnelKey(), warning))) {
                    LOG.log(System.Logger.Level.WARNING, "{0}", warning);
                }
                boolean _ = inbox.offer((node, now) -> node.streamFailed(now, relay));
            }
        }
    }

    @Override
    public void close() {
        port.close();
        closeAll();
        EventLoopGroup last;
        synchronized (this) {
            isClosed = true;
            last = loop;
        }
        if (last != null) {
            last.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(1_000);
        }
    }
}
