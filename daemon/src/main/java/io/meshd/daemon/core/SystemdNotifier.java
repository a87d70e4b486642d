package io.meshd.daemon.core;

import io.meshd.control.StartProgress;
import io.meshd.netio.NotifySocket;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the daemon's state to the service manager that started it, as described in sd_notify(3). Does nothing if
 * there is none.
 *
 * <p>Thread-safe, except where a thread is named.
 */
public final class SystemdNotifier implements AutoCloseable {
    /** For a process without a service manager. */
    public static final SystemdNotifier NOBODY = new SystemdNotifier(null, 0);

    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final String SOCKET = "NOTIFY_SOCKET";
    private static final String WATCHDOG_MICROS = "WATCHDOG_USEC";
    private static final String WATCHDOG_PID = "WATCHDOG_PID";
    /** Watchdog signals within the manager's timeout; sd_watchdog_enabled(3) advises at least two. */
    private static final int SIGNS = 3;
    /** How often the status line is updated without a watchdog. */
    private static final long STATUS_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How much longer a start may take after each request. */
    private static final Duration MORE_TIME = Duration.ofSeconds(60);

    private final @Nullable NotifySocket socket;
    private final boolean watched;
    private final long signEveryNanos;
    private volatile boolean isReady;
    private volatile boolean refused;
    private volatile boolean isOver;
    /** Node thread. */
    private boolean begun;
    /** Node thread. */
    private long nextSignNanos;
    /** Node thread. */
    private String lastStatus = "";

    /** A reload that is under way, until this is closed. */
    public interface Reloading extends AutoCloseable {
        @Override
        void close();
    }

    private SystemdNotifier(@Nullable NotifySocket socket, long watchdogMicros) {
        this.socket = socket;
        this.watched = watchdogMicros > 0;
        this.signEveryNanos = watched
                ? Math.min(STATUS_NANOS, TimeUnit.MICROSECONDS.toNanos(watchdogMicros) / SIGNS)
                : STATUS_NANOS;
    }

    /** Creates a notifier from these environment variables of process {@code pid}. */
    public static SystemdNotifier of(Map<String, String> environment, long pid) {
        String address = environment.getOrDefault(SOCKET, "");
        if (address.isEmpty()) {
            return NOBODY;
        }
        String watched = environment.get(WATCHDOG_PID);
        boolean isForUs = watched == null || watched.equals(Long.toString(pid));
        try {
            return new SystemdNotifier(NotifySocket.to(address),
                    isForUs ? Long.parseLong(environment.getOrDefault(WATCHDOG_MICROS, "0")) : 0);
        } catch (IOException | NumberFormatException e) {
            LOG.log(System.Logger.Level.WARNING, "cannot report to the service manager: {0}", e.getMessage());
            return NOBODY;
        }
    }

    /**
     * Asks the manager for more time as long as the start makes progress, until the daemon is ready. On a very slow
     * machine, the manager would otherwise end and restart it forever.
     */
    public void starting(StartProgress progress) {
        if (socket != null) {
            Thread.ofVirtual().start(() -> {
                try {
                    while (!isReady && !isOver) {
                        proceeds(progress.hasWorked());
                        TimeUnit.MILLISECONDS.sleep(StartProgress.LOOK_MILLIS);
                    }
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                }
            });
        }
    }

    /** Asks for more time if the start has made progress since the last request. */
    void proceeds(boolean hasWorked) {
        if (hasWorked && !isReady) {
            sendState("EXTEND_TIMEOUT_USEC=" + TimeUnit.SECONDS.toMicros(MORE_TIME.toSeconds()));
        }
    }

    /** Reports that the daemon is ready, with a status line. */
    public void ready(String line) {
        isReady = true;
        sendState("READY=1\nSTATUS=" + line);
    }

    /** Reports that the configuration is being reloaded, until the result is closed. */
    public Reloading reloading() {
        if (!isReady) {
            return () -> {};
        }
        // CLOCK_MONOTONIC, which the JVM's own clock reads.
        sendState("RELOADING=1\nMONOTONIC_USEC=" + TimeUnit.NANOSECONDS.toMicros(System.nanoTime()));
        return () -> sendState("READY=1");
    }

    /**
     * Reports the stop, and asks for enough time for a cleanup with slow firewall programs. Otherwise systemd would kill
     * the daemon after {@code meshd down}, take that for a failure, and start it again.
     */
    public void stopping() {
        sendState("STOPPING=1\nSTATUS=stopping\nEXTEND_TIMEOUT_USEC=" + TimeUnit.MINUTES.toMicros(1));
    }

    /**
     * Sends the watchdog signal and the status line. Only the node thread calls this, about once a second. A node that
     * hangs therefore sends no more signals, whatever other threads do, and the manager restarts the daemon.
     *
     * @param status describes the node's state in one line
     */
    public void nodeLives(long nowNanos, Supplier<String> status) {
        if (socket == null || (begun && nowNanos - nextSignNanos < 0)) {
            return;
        }
        begun = true;
        nextSignNanos = nowNanos + signEveryNanos;
        String line = status.get();
        String changed = line.equals(lastStatus) ? "" : "STATUS=" + line;
        lastStatus = line;
        if (watched) {
            sendState("WATCHDOG=1" + (changed.isEmpty() ? "" : "\n" + changed));
        } else if (!changed.isEmpty()) {
            sendState(changed);
        }
    }

    private void sendState(String assignments) {
        if (socket == null || isOver) {
            return;
        }
        try {
            socket.send(assignments);
            refused = false;
        } catch (IOException e) {
            if (!refused) {
                LOG.log(System.Logger.Level.WARNING, e.getMessage());
            }
            refused = true;
        }
    }

    @Override
    public void close() {
        isOver = true;
        if (socket != null) {
            socket.close();
        }
    }
}
