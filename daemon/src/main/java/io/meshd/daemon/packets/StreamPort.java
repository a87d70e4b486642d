package io.meshd.daemon.packets;

import io.meshd.config.Config;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.stream.ServerCertificate;
import io.meshd.daemon.stream.StreamListener;
import io.meshd.daemon.stream.StreamServer;
import io.meshd.identity.HostPort;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.status.WarningCode;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens the TCP port where this host, as a relay, receives datagrams. A working setting stays in use until the new one
 * works. Any thread may call this, except that of the connections.
 */
final class StreamPort implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.meshd.nat");
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(15);
    /** Strangers lose their connections after 30 s and come again; the warning stays in between. */
    private static final long CROWD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final TunnelKey self;
    private final EventLog log;
    private final InstantSource clock;
    private final Supplier<EventLoopGroup> loop;
    private final StreamListener listener;
    private @Nullable Listening wanted;
    private @Nullable StreamServer server;
    private @Nullable InetSocketAddress at;
    /** Self-signed, for operators who have no certificate; created once, when it is needed. */
    private @Nullable ServerCertificate own;
    private @Nullable String problem;
    private long retryNanos;
    private @Nullable String crowd;
    private long crowdNanos;
    private boolean isClosed;

    /** Where to listen, and with which certificate. */
    private record Listening(InetSocketAddress at, @Nullable Path certificate, @Nullable Path key) {}

    /** {@code loop} returns the event loop of the connections. */
    StreamPort(TunnelKey self, EventLog log, InstantSource clock, Supplier<EventLoopGroup> loop,
            StreamListener listener) {
        this.self = self;
        this.log = log;
        this.clock = clock;
        this.loop = loop;
        this.listener = listener;
    }

    /** Listens as configured, with the present content of the certificate files, or stops listening. */
    synchronized void want(Config.Relay relay) {
        HostPort place = relay.listenTcp();
        wanted = place == null
                ? null
                : new Listening(new InetSocketAddress(place.host(), place.port()), relay.tlsCertificate(),
                        relay.tlsKey());
        follow();
    }

    /** Retries what failed, and warns while strangers fill the port; must be called each second. */
    synchronized void tryAgain() {
        long now = System.nanoTime();
        if (problem != null && now - retryNanos >= 0) {
            follow();
        }
        Prefix from = server == null ? null : server.crowdedBy();
        if (from != null) {
            crowdNanos = now;
            if (crowd == null) {
                setCrowd(crowdWarning(from));
            }
        } else if (crowd != null && now - crowdNanos > CROWD_NANOS) {
            setCrowd(null);
        }
    }

    private static String crowdWarning(Prefix from) {
        String place = from.equals(Prefix.host(from.address())) ? from.address().toString() : from.toString();
        // Connections of this host are those of a web server in front of the port.
        return "strangers fill relay.listen_tcp with connections, most of them from " + place
                + (from.address().toInetAddress().isLoopbackAddress()
                        ? ": limit the connections of each client in the web server that forwards them"
                        : ": block that address in the firewall")
                + " (peers still get in)";
    }

    private void setCrowd(@Nullable String now) {
        log.replace(WarningCode.RELAY_TCP, crowd, now);
        crowd = now;
    }

    private void follow() {
        if (isClosed) {
            return;
        }
        Listening next = wanted;
        if (next == null) {
            stop();
            setWarning(null);
            return;
        }
        try {
            listen(next, certificate(next));
            setWarning(null);
        } catch (IOException e) {
            setWarning("relay.listen_tcp: " + e.getMessage() + ". The daemon keeps trying; until then "
                    + (server == null
                            ? "peers whose networks block UDP cannot use this relay"
                            : "the former setting stays in use"));
            retryNanos = System.nanoTime() + RETRY_NANOS;
        }
    }

    private ServerCertificate certificate(Listening next) throws IOException {
        if (next.certificate != null && next.key != null) {
            return ServerCertificate.read(next.certificate, next.key);
        }
        ServerCertificate present = own;
        if (present == null) {
            present = ServerCertificate.selfSigned(clock.instant(), new SecureRandom());
            own = present;
        }
        return present;
    }

    private void listen(Listening next, ServerCertificate certificate) throws IOException {
        InetSocketAddress present = at;
        if (server != null && next.at.equals(present)) {
            server.use(certificate);
            return;
        }
        if (present == null || present.getPort() != next.at.getPort()) {
            StreamServer fresh = StreamServer.start(next.at, loop.get(), self, certificate, listener);
            stop();
            server = fresh;
        } else {
            // Two sockets cannot share the port, even if their addresses differ.
            stop();
            try {
                server = StreamServer.start(next.at, loop.get(), self, certificate, listener);
            } catch (IOException e) {
                server = StreamServer.start(present, loop.get(), self, certificate, listener);
                at = present;
                throw e;
            }
        }
        at = next.at;
        LOG.log(System.Logger.Level.INFO, "this relay accepts datagrams over TCP at {0}", next.at);
    }

    private void stop() {
        if (server != null) {
            server.close();
        }
        server = null;
        at = null;
    }

    private void setWarning(@Nullable String now) {
        log.replace(WarningCode.RELAY_TCP, problem, now);
        problem = now;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        stop();
    }
}
