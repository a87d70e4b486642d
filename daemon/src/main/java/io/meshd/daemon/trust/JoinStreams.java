package io.meshd.daemon.trust;

import io.meshd.config.HttpsUrl;
import io.meshd.config.ProxySetting;
import io.meshd.daemon.stream.DatagramStream;
import io.meshd.daemon.stream.StreamClient;
import io.meshd.daemon.stream.StreamListener;
import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.EventLoops;
import io.meshd.netio.dns.HostResolver;
import io.meshd.netio.exit.OwnMark;
import io.meshd.protocol.Endpoint;
import io.netty.channel.EventLoopGroup;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The TCP connections of a newcomer to an inviter that it does not reach by UDP. Received datagrams wait for one
 * thread.
 */
final class JoinStreams implements AutoCloseable {
    private static final int PROBLEMS_MAX = 3;

    private final TunnelKey inviter;
    private final HostResolver resolver;
    private final @Nullable ProxySetting proxy;
    private final Runnable arrival;
    private final Map<Integer, DatagramStream> streams = new ConcurrentHashMap<>();
    private final Map<Integer, HostPort> places = new ConcurrentHashMap<>();
    private final Queue<Arrived> arrived = new ConcurrentLinkedQueue<>();
    /** Why connections have ended, by their numbers. */
    private final ConcurrentSkipListMap<Integer, String> problems = new ConcurrentSkipListMap<>();
    private @Nullable EventLoopGroup loop;

    /** A datagram, or null when its connection has just opened. */
    record Arrived(Endpoint.Direct from, @Nullable Bytes datagram) {}

    /** {@code arrival} is called when there is something to {@link #take}. */
    JoinStreams(TunnelKey inviter, HostResolver resolver, @Nullable ProxySetting proxy, Runnable arrival) {
        this.inviter = inviter;
        this.resolver = resolver;
        this.proxy = proxy;
        this.arrival = arrival;
    }

    /** Connects to all these endpoints at once. */
    void open(Iterable<HostPort> all) {
        EventLoopGroup group = EventLoops.one("meshd-stream");
        loop = group;
        StreamClient client = new StreamClient(group, resolver::addresses, OwnMark.needed());
        int number = Endpoint.ONE_PORT;
        for (HostPort place : all) {
            HttpsUrl at = new HttpsUrl(place, "/");
            Parsed<ProxySetting> named = ProxySetting.ofEnvironment(System.getenv(), at);
            ProxySetting by = proxy != null || named == null ? proxy : named.orNull();
            if (proxy == null && named instanceof Parsed.Invalid<ProxySetting> invalid) {
                problems.putIfAbsent(Endpoint.ONE_PORT, invalid.message());
            }
            number--;
            places.put(number, place);
            var _ = client.open(at, inviter, by, new Listener(number));
        }
    }

    private final class Listener implements StreamListener {
        private final int number;

        Listener(int number) {
            this.number = number;
        }

        private void arrived(DatagramStream stream, @Nullable Bytes datagram) {
            arrived.add(new Arrived(new Endpoint.Direct(stream.remoteAddress(), number), datagram));
            arrival.run();
        }

        @Override
        public void opened(DatagramStream stream) {
            streams.put(number, stream);
            arrived(stream, null);
        }

        @Override
        public void received(DatagramStream stream, byte[] buffer, int offset, int length) {
            arrived(stream, Bytes.copyOf(buffer, offset, length));
        }

        @Override
        public void closed(DatagramStream stream, String reason) {
            streams.remove(number);
            problems.putIfAbsent(number, places.get(number) + ": " + reason);
        }
    }

    /** Returns the first datagram or new connection that waits; null if there is none. */
    @Nullable
    Arrived take() {
        return arrived.poll();
    }

    /** Returns the endpoint to which a connection was opened. */
    @Nullable
    HostPort place(Endpoint.Direct by) {
        return places.get(by.socket());
    }

    /** Why the first endpoints were not reached, of which only one has to accept TCP; null if none has failed. */
    @Nullable
    String problem() {
        return problems.isEmpty()
                ? null
                : problems.descendingMap().values().stream().limit(PROBLEMS_MAX).collect(Collectors.joining("; "));
    }

    void send(Endpoint.Direct to, byte[] datagram) {
        DatagramStream stream = streams.get(to.socket());
        if (stream != null) {
            boolean _ = stream.send(datagram, 0, datagram.length);
        }
    }

    @Override
    public void close() {
        streams.values().forEach(DatagramStream::close);
        if (loop != null) {
            var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}
