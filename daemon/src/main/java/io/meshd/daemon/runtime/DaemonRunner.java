package io.meshd.daemon.runtime;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.StartProgress;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.control.trust.JoinSettings;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.core.StartException;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.SystemdNotifier;
import io.meshd.daemon.host.KernelRemains;
import io.meshd.daemon.log.LogOutput;
import io.meshd.daemon.trust.JoinCalls;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.operator.backup.PendingRestore;
import io.meshd.operator.cli.DaemonSignal;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.InvitationToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a daemon in this process and handles the process's signals. */
public final class DaemonRunner implements NodeRunner {
    /**
     * Just before Docker and the systemd unit kill the process. Telling the peers can take three seconds, transfers in
     * user space five, and the cleanup several on a busy host.
     */
    private static final int STOP_SECONDS_MAX = 9;

    private final LogOutput log;
    private final Map<String, String> environment;

    /**
     * {@code log} receives the daemon's log. {@code environment} may name a service manager, which is then notified.
     */
    public DaemonRunner(LogOutput log, Map<String, String> environment) {
        this.log = log;
        this.environment = Map.copyOf(environment);
    }

    @Override
    public void run(Home home, ConfigLoader config, Consumer<String> ready)
            throws CommandException, ConfigException, IOException, InterruptedException {
        SystemdNotifier notifier = SystemdNotifier.of(environment, ProcessHandle.current().pid());
        notifier.starting(new StartProgress(ProcessHandle.current()));
        List<String> restored = PendingRestore.finish(home, config.file(), Instant.now());
        Daemon daemon = new Daemon(home, config, InstantSource.system(), log, notifier, new Inbox());
        // Logs the exceptions that nothing else in a thread has caught.
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> diagnostics().log(System.Logger.Level.ERROR,
                "the thread " + thread.getName() + " ended", failure));
        CountDownLatch done = new CountDownLatch(1);
        Set<DaemonSignal> ignored = EnumSet.noneOf(DaemonSignal.class);
        for (DaemonSignal signal : DaemonSignal.values()) {
            boolean isIgnored = Signals.on(signal.name(), switch (signal) {
                // The JVM's own handling of these two would end the process with status 143 or 130 although all went
                // well.
                case TERM, INT -> () -> stop(daemon, done);
                case HUP -> () -> daemon.each(DaemonRunner::reload);
                case USR1 -> () -> daemon.each(Daemon::dump);
            });
            if (isIgnored) {
                ignored.add(signal);
            }
        }
        try (notifier) {
            daemon.run(line -> {
                ready.accept(line);
                notifier.ready(line);
                restored.forEach(note -> diagnostics().log(System.Logger.Level.WARNING, "{0}", note));
                if (ignored.contains(DaemonSignal.HUP)) {
                    diagnostics().log(System.Logger.Level.INFO,
                            "SIGHUP is ignored, probably because of nohup: use `meshd reload`");
                }
            });
        } catch (StartException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        } finally {
            done.countDown();
        }
    }

    @Override
    public JoinAnswer call(InvitationToken token, Frame.Join question, JoinSettings settings)
            throws IOException, InterruptedException {
        return JoinCalls.call(token, question, settings);
    }

    @Override
    public List<String> removeRemains(Home home) throws IOException {
        return KernelRemains.remove(home);
    }

    @Override
    public boolean hasLeftForwarding(Home home) {
        return Files.exists(home.state().resolve(StateFiles.FORWARDING));
    }

    @Override
    public boolean removeRoutesAndNames(Home home) throws IOException {
        return KernelRemains.removeRoutesAndNames(home);
    }

    @Override
    public List<Prefix> hostNetworks(Collection<IpAddress> own) {
        return networksBeside(own);
    }

    @Override
    public void ignoreHangup() {
        boolean _ = Signals.on(DaemonSignal.HUP.name(), () -> {});
    }

    @Override
    public void protectOutput() throws IOException {
        Path output = Path.of("/proc/self/fd/1");
        if (Files.isRegularFile(output)) {
            Files.setPosixFilePermissions(output, PosixFilePermissions.fromString("rw-------"));
        }
    }

    static List<Prefix> networksBeside(Collection<IpAddress> own) {
        try {
            return HostNetworks.ofThisHost(own);
        } catch (IOException _) {
            return HostNetworks.ALL;
        }
    }

    /** Stops the daemon. If that takes too long, this ends the process, and the kernel cleans up. */
    private static void stop(Daemon daemon, CountDownLatch done) {
        daemon.stop();
        try {
            if (!done.await(STOP_SECONDS_MAX, TimeUnit.SECONDS)) {
                diagnostics().log(System.Logger.Level.ERROR,
                        "not stopped within {0} s, so the process ends without finishing its cleanup",
                        STOP_SECONDS_MAX);
                Runtime.getRuntime().halt(ExitStatus.FAILED);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    static void reload(Daemon daemon) {
        try {
            var report = daemon.reload();
            if (!report.applied()) {
                diagnostics().log(System.Logger.Level.ERROR,
                        "not reloaded, because these keys need a restart: {0}",
                        String.join(", ", report.needsRestart()));
            }
        } catch (ControlException e) {
            diagnostics().log(System.Logger.Level.ERROR, "not reloaded: {0}",
                    Stream.concat(Stream.of(String.valueOf(e.getMessage())), e.problems().stream())
                            .collect(Collectors.joining("; ")));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Looked up only when needed: the search for a logging provider would open every jar, for every command. */
    private static System.Logger diagnostics() {
        return System.getLogger("io.meshd.daemon");
    }
}
