package io.meshd.daemon.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.CleanupStack;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.VirtualRunners;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A generated story of one subject on a {@link LinuxModel}. The operator changes what is wanted, other programs undo the
 * daemon's work, programs fail or hang, and the daemon is stopped, killed at any request, and started again.
 *
 * <p>Whenever the host is left alone, the daemon must reach the wanted state and then change nothing more. At the end it
 * must leave the host as it has found it. Subclasses add rules that must hold after each single change.
 */
public abstract class HostStory {
    private static final int ACTIONS = 40;
    private static final long CHECK_NANOS = 10 * LinuxModel.SECOND;
    /** The gateway reads other firewalls seldom after their programs have hung. */
    private static final int CHECKS_MAX = 360;

    /** The stories would log thousands of warnings. */
    private static final ScopedValue<Boolean> IS_QUIET = ScopedValue.newInstance();
    private static final List<Logger> LOGGERS = Stream.of("daemon", "netio", "node")
            .map(name -> Logger.getLogger("io.meshd." + name)).toList();

    static {
        LOGGERS.forEach(logger -> logger.setFilter(_ -> !IS_QUIET.isBound()));
    }

    protected final LinuxModel host;
    protected final Path directory;
    protected final List<String> events = new ArrayList<>();
    private @Nullable DaemonRun daemon;

    /** One run of the daemon. */
    public record DaemonRun(VirtualRunners runners, StateFiles state, LinuxModel.Tun tun, CleanupStack cleanup) {}

    protected HostStory(long seed, Path directory) {
        this.host = new LinuxModel(seed);
        this.directory = directory;
        host.afterChange = this::assertAfterChange;
        host.nftables.bodies.put("inet firewalld", "of another program");
    }

    /** Starts the services, as the daemon does. */
    protected abstract void start(DaemonRun process) throws IOException;

    /** Changes what the operator wants, and tells the daemon if it runs. */
    protected abstract void changeWanted();

    /** The operator wants nothing that outlasts the daemon. */
    protected void wantNothingLasting() {}

    /** Another program changes something. */
    protected abstract void disturb();

    /** Does what {@code LinuxHost} does at each check of the network. */
    protected abstract void check();

    protected abstract void assertAfterChange();

    protected abstract void assertWantedState();

    protected abstract void assertUndone();

    /** The kernel closes the sockets of a process that has ended. */
    protected void ended() {}

    /** Whether one retry may still change the host half a minute after it has reached the wanted state. */
    protected boolean hasLateRetry() {
        return false;
    }

    protected final boolean isRunning() {
        return daemon != null;
    }

    protected final DaemonRun process() {
        return Objects.requireNonNull(daemon);
    }

    /** The tables of nftables, without that of the other program. */
    protected final Set<String> ownTables() {
        assertThat(host.nftables.bodies).containsKey("inet firewalld");
        return host.nftables.bodies.keySet().stream().filter(table -> table.contains("meshd"))
                .collect(Collectors.toSet());
    }

    /** A firewall starts with {@code flush ruleset}. */
    protected final void flushTables() {
        if (host.random.nextBoolean()) {
            events.add("nft flush table");
            ownTables().forEach(host.nftables::flush);
        } else {
            events.add("nft flush ruleset");
            host.nftables.bodies.keySet().removeAll(ownTables());
            host.nftables.changed();
        }
    }

    public final void run() {
        quietly(() -> {
            for (int i = 0; i < ACTIONS; i++) {
                act();
            }
            converge();
            wantNothingLasting();
            converge();
            stop();
            assertThat(ownTables()).isEmpty();
            assertUndone();
        });
    }

    /** Runs a story, or a part of one, without a log. */
    public final void quietly(Runnable story) {
        try {
            ScopedValue.where(IS_QUIET, true).run(story);
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\nafter " + events + "\n" + host.routing, e);
        }
    }

    private void act() {
        switch (host.random.nextInt(12)) {
            case 0, 1, 2 -> changeWanted();
            case 3, 4, 5 -> disturb();
            case 6 -> {
                host.requestsLeft = host.random.nextInt(host.chance(0.5) ? 10 : 150);
                events.add("kill after " + host.requestsLeft + " requests");
            }
            case 7 -> {
                host.failing = host.any(List.of(0.0, 0.3, 1.0));
                host.hanging = host.any(List.of(0.0, 0.3, 1.0));
                host.refusing = host.any(List.of(0.0, 0.0, 0.2));
                events.add("failing %s, hanging %s, refusing %s".formatted(host.failing, host.hanging, host.refusing));
            }
            case 8 -> stop();
            case 9 -> converge();
            default -> launch();
        }
        if (host.chance(0.7)) {
            pass(host.any(List.of(0L, LinuxModel.SECOND, 12 * LinuxModel.SECOND)));
        }
    }

    /** Starts the daemon unless it runs. */
    public final void launch() {
        if (daemon != null) {
            return;
        }
        events.add("start");
        VirtualRunners runners = host.launch();
        DaemonRun process = new DaemonRun(runners, runners.state(directory), host.new Tun(), new CleanupStack());
        daemon = process;
        boolean[] hasFailed = {false};
        asDaemon(() -> {
            try {
                start(process);
            } catch (IOException _) {
                hasFailed[0] = true;
            }
        });
        if (hasFailed[0]) {
            events.add("the start fails");
            stop();
        }
    }

    protected final void stop() {
        if (daemon != null) {
            events.add("stop");
            DaemonRun process = daemon;
            process.tun.close();
            asDaemon(() -> process.runners.stop(process.cleanup));
            end();
        }
    }

    private void end() {
        if (daemon != null) {
            daemon.tun.close();
            daemon = null;
            ended();
            assertAfterChange();
        }
    }

    /** Checks the network, and lets time pass. */
    public final void pass(long nanos) {
        if (daemon == null) {
            host.clock.addAndGet(nanos);
            return;
        }
        DaemonRun process = daemon;
        check();
        asDaemon(() -> process.runners.run(nanos));
    }

    private void asDaemon(Runnable action) {
        host.asDaemon(action);
        if (host.isKilled()) {
            events.add("killed");
            end();
        } else if (daemon != null) {
            assertThat(daemon.runners.faults.count()).as("defects: %s", daemon.runners.log.warnings()).isZero();
        }
    }

    /** Leaves the host alone, until the daemon has reached the wanted state. */
    public final void converge() {
        events.add("calm");
        host.failing = 0;
        host.hanging = 0;
        host.refusing = 0;
        host.requestsLeft = -1;
        launch();
        for (int checks = 1;; checks++) {
            pass(CHECK_NANOS);
            try {
                assertWantedState();
                break;
            } catch (AssertionError e) {
                if (checks == CHECKS_MAX) {
                    throw e;
                }
            }
        }
        // Probes and retries that were under way end within this time.
        pass(2 * CHECK_NANOS);
        int changes = host.changes();
        pass(CHECK_NANOS);
        if (host.changes() != changes && hasLateRetry()) {
            changes = host.changes();
            pass(2 * CHECK_NANOS);
        }
        assertWantedState();
        assertThat(host.changes()).as("the number of changes, when all is in place").isEqualTo(changes);
    }

    protected final List<String> warnings() {
        return process().runners.log.warnings();
    }
}
