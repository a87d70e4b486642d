package io.meshd.daemon.runtime;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.StatusReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.StartException;
import io.meshd.daemon.log.Logging;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.identity.NodeName;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the networks of this process other than the first. Each is a {@link Daemon} on a thread of its own, which
 * starts, fails and ends independently of the others. Thread-safe.
 */
final class FurtherNetworks {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /** Together with the next limit, less than the time that a client waits for the answer. */
    private static final long READY_MILLIS_MAX = 10_000;
    /** Telling the peers that a network stops takes at most three seconds. */
    private static final long END_MILLIS_MAX = 4_000;

    private final DaemonContext first;
    private final SharedPort port;
    private final Overrides overrides;
    private final Map<String, Running> running = new ConcurrentSkipListMap<>();
    /** Why some networks do not run, by name. */
    private final Map<String, String> warnings = new ConcurrentHashMap<>();
    private boolean isStopping;

    /** A network, and the line that it reports when it is ready. */
    private record Running(Daemon daemon, CompletableFuture<String> ready, Thread thread) {}

    /** {@code withoutTun}: whether the command line forbids interfaces. */
    FurtherNetworks(DaemonContext first, SharedPort port, boolean withoutTun) {
        this.first = first;
        this.port = port;
        this.overrides = new Overrides(List.of(), withoutTun, false, false);
    }

    /** Starts all networks that have a configuration. Failures are warnings of the first network. */
    void beginAll() {
        if (first.home().network() != null) {
            return;
        }
        try {
            first.home().networks().forEach(this::begun);
        } catch (IOException e) {
            first.log().warning(WarningCode.ADDITIONAL_NETWORK,
                    "additional networks do not run: " + FileException.line(e));
        }
    }

    /**
     * Starts a network unless it runs, and waits until it is ready. One that is stopping ends first.
     *
     * @return the line that it reports when it is ready
     * @throws ControlException with the reason if it cannot run
     */
    String begin(String name) throws ControlException, InterruptedException {
        if (first.home().network() != null || !NodeName.isValid(name)
                || !Files.exists(first.home().network(name).config())) {
            throw new ControlException(ControlException.Code.NOT_FOUND, "there is no network " + name
                    + " here: `meshd join` with --network " + name + " creates it");
        }
        Running present = running.get(name);
        if (present != null && present.daemon.isStopping()
                && !present.thread.join(Duration.ofMillis(END_MILLIS_MAX))) {
            throw new ControlException(ControlException.Code.TIMEOUT,
                    "the network " + name + " is still stopping: try again");
        }
        try {
            return begun(name).ready.get(READY_MILLIS_MAX, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw refusal(Objects.requireNonNull(e.getCause()));
        } catch (TimeoutException _) {
            throw new ControlException(ControlException.Code.TIMEOUT, "the network " + name + " is still starting");
        }
    }

    private static ControlException refusal(Throwable cause) {
        return switch (cause) {
            case ConfigException e -> new ControlException(ControlException.Code.INVALID_CONFIG,
                    "the configuration of this network is invalid",
                    e.problems().stream().map(Object::toString).toList());
            case IOException e -> new ControlException(ControlException.Code.FAILED, FileException.line(e));
            default -> new ControlException(ControlException.Code.FAILED, String.valueOf(cause.getMessage()));
        };
    }

    private synchronized Running begun(String name) {
        Running present = running.get(name);
        if (present != null) {
            return present;
        }
        Home home = first.home().network(name);
        Daemon daemon = Daemon.further(first, port, home, new ConfigLoader(home, null, overrides));
        CompletableFuture<String> ready = new CompletableFuture<>();
        Running made = new Running(daemon, ready,
                Thread.ofPlatform().name("meshd-" + name).daemon(true).unstarted(() -> run(name, daemon, ready)));
        if (isStopping) {
            boolean _ = ready.completeExceptionally(new IOException("the daemon is stopping"));
            return made;
        }
        running.put(name, made);
        made.thread.start();
        return made;
    }

    private void run(String name, Daemon daemon, CompletableFuture<String> ready) {
        Logging.ofNetwork(name);
        Exception failure = new IOException("the network " + name + " has stopped");
        try {
            daemon.run(line -> {
                setWarning(name, null);
                boolean _ = ready.complete(line);
            });
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (StartException | ConfigException | IOException | RuntimeException e) {
            failure = e;
            setWarning(name, "the network " + name + " does not run: " + refusal(e).getMessage()
                    + ". `meshd --network " + name + " up` tries again and prints all errors");
        } finally {
            running.remove(name);
            boolean _ = ready.completeExceptionally(failure);
        }
    }

    private void setWarning(String name, @Nullable String warning) {
        String before = warning == null ? warnings.remove(name) : warnings.put(name, warning);
        first.log().replace(WarningCode.ADDITIONAL_NETWORK, before, warning);
    }

    /** Returns the status of each network; without those that do not answer. */
    List<StatusReport> statuses() throws InterruptedException {
        List<StatusReport> all = new ArrayList<>();
        for (Running one : running.values()) {
            try {
                all.add(one.daemon.status());
            } catch (ControlException e) {
                LOG.log(System.Logger.Level.DEBUG, "no status of an additional network: {0}", e.getMessage());
            }
        }
        return all;
    }

    /** Applies an action to each network, whose name the log lines of the action get. */
    void forEach(Consumer<Daemon> action) {
        running.forEach((name, one) -> Logging.ofNetwork(name, () -> action.accept(one.daemon)));
    }

    /** Tells all networks to stop, so that they end at the same time. */
    void stop() {
        synchronized (this) {
            isStopping = true;
        }
        forEach(Daemon::stop);
    }

    /** Waits until all have ended. */
    void awaitEnd() throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(END_MILLIS_MAX);
        for (Running one : running.values()) {
            one.thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime())));
        }
    }
}
