package io.meshd.daemon.report;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.metrics.MetricsServer;
import io.meshd.daemon.metrics.MetricsSnapshot;
import io.meshd.identity.HostPort;
import io.meshd.protocol.status.WarningCode;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Opens the port for metrics as the configuration says. Without such a port, none of its classes are loaded.
 * Thread-safe.
 *
 * <p>If the port cannot be opened, that is only a warning, because a host must not leave its mesh when it cannot be
 * monitored. It is tried again, since another program may release the port, and an address may appear later than the
 * daemon.
 */
public final class MetricsPort implements Part, AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.meshd.metrics");
    private static final Duration RETRY = Duration.ofSeconds(15);

    private final EventLog log;
    private final EventLoopGroup loop;
    private final MetricsSnapshot.Source source;
    private final Duration retry;
    private @Nullable HostPort wanted;
    private @Nullable HostPort listening;
    private @Nullable MetricsServer server;
    private @Nullable String problem;
    private @Nullable Future<?> again;
    private boolean closed;

    public MetricsPort(EventLog log, EventLoopGroup loop, MetricsSnapshot.Source source) {
        this(log, loop, source, RETRY);
    }

    MetricsPort(EventLog log, EventLoopGroup loop, MetricsSnapshot.Source source, Duration retry) {
        this.log = log;
        this.loop = loop;
        this.source = source;
        this.retry = retry;
    }

    @Override
    public void configure(Snapshot now) {
        want(now.config().metrics().listen());
    }

    /**
     * Sets the address to listen at; null for none. If that fails, the present port stays open, with a warning, and the
     * new one is tried again.
     */
    synchronized void want(@Nullable HostPort place) {
        wanted = place;
        tryToListen();
    }

    private synchronized void tryToListen() {
        if (again != null) {
            boolean _ = again.cancel(false);
            again = null;
        }
        if (closed) {
            return;
        }
        String found = null;
        try {
            listen(wanted);
        } catch (IOException e) {
            found = e.getMessage();
            // Binding waits for the event loop, so the event loop itself must not do it.
            again = loop.schedule(() -> {
                Thread.ofVirtual().name("metrics").start(this::tryToListen);
            }, retry.toMillis(), TimeUnit.MILLISECONDS);
        }
        log.replace(WarningCode.METRICS, problem, found);
        problem = found;
    }

    private void listen(@Nullable HostPort place) throws IOException {
        if (Objects.equals(place, listening)) {
            return;
        }
        MetricsServer fresh = null;
        if (place != null) {
            try {
                fresh = open(place);
            } catch (IOException e) {
                throw new IOException("metrics.listen: cannot listen on " + place + ": " + e.getMessage()
                        + ": choose another address or port, or stop the program that uses it. The daemon keeps trying",
                        e);
            }
            LOG.log(System.Logger.Level.INFO, "metrics at http://{0}/metrics", place);
        }
        if (server != null) {
            server.close();
        }
        server = fresh;
        listening = place;
    }

    /** Two sockets cannot share a port if one is for all addresses, so the present server may have to close first. */
    private MetricsServer open(HostPort place) throws IOException {
        MetricsServer present = server;
        HostPort before = listening;
        try {
            return start(place);
        } catch (IOException e) {
            if (present == null || before == null || before.port() != place.port()) {
                throw e;
            }
        }
        present.close();
        server = null;
        listening = null;
        try {
            return start(place);
        } catch (IOException e) {
            server = start(before);
            listening = before;
            throw e;
        }
    }

    private MetricsServer start(HostPort place) throws IOException {
        return MetricsServer.start(new InetSocketAddress(place.host(), place.port()), loop, source);
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (again != null) {
            boolean _ = again.cancel(false);
        }
        if (server != null) {
            server.close();
        }
    }
}
