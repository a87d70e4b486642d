package io.meshd.operator.cli.daemon;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.Setup;
import io.meshd.config.files.AppendedFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.Owner;
import io.meshd.config.files.PidFile;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.StartProgress;
import io.meshd.control.StatusReport;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Starts a daemon as the service or in its own process and session, and waits until it is ready or has failed. */
public final class DetachedDaemon {
    /**
     * The launcher script sets this property to its own path. Starting the daemon by it gives the daemon the right JVM
     * flags.
     */
    static final String LAUNCHER_PROPERTY = "meshd.launcher";
    private static final String MAIN_CLASS = "io.meshd.daemon.Main";
    private static final Path SETSID = Path.of("/usr/bin/setsid");
    private static final Path SHELL = Path.of("/bin/sh");
    private static final File NOWHERE = ProcessBuilder.Redirect.DISCARD.file();
    // A daemon is usually ready in less than a second, but on an overloaded machine it can take minutes. The start
    // therefore fails only if the process is idle in several checks in a row, or is still starting after many.
    private static final int IDLE_LOOKS_MAX = 3;
    private static final int LOOKS_MAX = 90;
    private static final Duration END_MAX = Duration.ofSeconds(30);
    private static final long LOG_MAX_BYTES = 10L * 1024 * 1024;
    private static final int ERROR_MAX_BYTES = 64 * 1024;

    private DetachedDaemon() {}

    /** Starts the daemon, prints its ready line, and waits for its additional networks. */
    static int start(Invocation invocation, Overrides overrides, List<String> arguments)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        invocation.line(startServiceOrProcess(invocation, overrides, arguments));
        awaitNetworks(invocation);
        return ExitStatus.DONE;
    }

    /** Waits for the additional networks of a daemon that has just started. */
    public static void awaitNetworks(Invocation invocation) throws CommandException, IOException, InterruptedException {
        Home first = invocation.home().first();
        for (String network : first.networks()) {
            try {
                String _ = awaitNetwork(first.network(network));
            } catch (ControlException | IOException e) {
                invocation.warn("the network " + network + " is not ready: " + e.getMessage());
            }
        }
    }

    /** Prefers the service, whose daemon has few privileges and is restarted after a crash. Returns the ready line. */
    private static String startServiceOrProcess(Invocation invocation, Overrides overrides, List<String> arguments)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        Home home = invocation.home().first();
        Path config = invocation.home().network() == null ? invocation.configFile() : null;
        Supervisor supervisor = new Supervisor();
        if (!supervisor.canStartService(home)) {
            return launch(invocation, config, overrides, arguments);
        }
        if (config != null || !overrides.equals(Overrides.NONE) || !UpCommand.invitation(invocation).isEmpty()) {
            String ready = launch(invocation, config, overrides, arguments);
            invocation.note("this daemon runs as root, outside the service meshd, which takes no options or invitation."
                    + " To change to the service: systemctl start meshd");
            return ready;
        }
        checkStart(invocation, null, overrides);
        try {
            supervisor.start();
        } catch (CommandException e) {
            throw CommandException.failed("the service meshd did not start: " + e.getMessage());
        }
        invocation.note("started the service meshd"
                + (supervisor.isEnabled() ? "" : ". To start it at each boot: systemctl enable meshd"));
        return new ControlClient(home.socket()).ask(ControlRequest.Simple.STATUS, StatusReport.class).node()
                .readyLine();
    }

    /** Reads the configuration before the daemon does, so that its errors look as they do for {@code up}. */
    private static void checkStart(Invocation invocation, @Nullable Path config, Overrides overrides)
            throws CommandException, ConfigException, IOException {
        Home home = invocation.home().first();
        Setup.check(home, new ConfigLoader(home, config, overrides), invocation.environment().clock().instant());
        OptionalLong running = PidFile.runningPid(home);
        if (running.isPresent()) {
            throw new FileException("meshd is already running with pid " + running.getAsLong()
                    + ": `meshd reload` applies changes, and `meshd down` stops it");
        }
    }

    /**
     * Starts the daemon in its own process, by its {@link Autostart} entry if possible.
     *
     * @param config the configuration file of its first network; null for the default
     * @return the line that the daemon prints when it is ready
     */
    static String launch(Invocation invocation, @Nullable Path config, Overrides overrides, List<String> arguments)
            throws CommandException, ConfigException, IOException, InterruptedException {
        Home home = invocation.home().first();
        checkStart(invocation, config, overrides);
        Autostart entry = Autostart.of(home, invocation.environment().variables());
        if (entry != null && Files.exists(entry.file()) && config == null && overrides.equals(Overrides.NONE)) {
            try {
                entry.requireStartWithoutPassword();
                return entry.startAndWait(home);
            } catch (CommandException | IOException e) {
                invocation.note("this daemon will not restart after a crash, because " + e.getMessage());
            }
        }
        try (AppendedFile log = openLog(invocation, home)) {
            Process process = builder(home, config, arguments, log).start();
            String ready = awaitReady(process);
            if (ready == null) {
                process.destroy();
                process.waitFor(END_MAX.toSeconds(), TimeUnit.SECONDS);
                String error = lastError(log.appended(ERROR_MAX_BYTES));
                throw CommandException.failed(error.isEmpty()
                        ? "the daemon did not start, and " + home.log() + " does not say why: run `meshd up` to see"
                        : error);
            }
            return ready;
        }
    }

    /** Runs the daemon in its own process, and returns its exit status. */
    static int runToEnd(Invocation invocation, Home home) throws IOException, InterruptedException {
        try (AppendedFile log = openLog(invocation, home)) {
            return builder(home, null, List.of("up"), log).redirectOutput(ProcessBuilder.Redirect.DISCARD).start()
                    .waitFor();
        }
    }

    private static ProcessBuilder builder(Home home, @Nullable Path config, List<String> arguments, AppendedFile log)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command(home, config, arguments));
        builder.environment().remove(UpCommand.JOIN_VARIABLE);
        return builder.redirectInput(NOWHERE).redirectError(ProcessBuilder.Redirect.appendTo(log.forProcess()))
                .directory(workingDirectory(home.state()));
    }

    /**
     * The JVM writes its crash report to the working directory, and follows links there. So this is the directory of
     * the log only if no other user owns it.
     */
    private static File workingDirectory(Path state) throws IOException {
        boolean isOwn = Files.isDirectory(state) && Owner.of(state).uid() == Owner.ofThisProcess().uid();
        return isOwn ? state.toFile() : new File("/");
    }

    /**
     * Starts the additional network of this command line in the running daemon; starts a daemon first if none runs.
     *
     * @return the line that the network reports when it is ready
     */
    public static String startNetwork(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        Home network = invocation.home();
        Setup.check(network, invocation.loader(Overrides.NONE), invocation.environment().clock().instant());
        if (PidFile.runningPid(network.first()).isEmpty()) {
            String _ = startServiceOrProcess(invocation, Overrides.NONE, List.of("up"));
        }
        return awaitNetwork(network);
    }

    private static String awaitNetwork(Home network) throws ControlException, IOException {
        return new ControlClient(network.first().socket())
                .report(new ControlRequest.StartNetwork(Objects.requireNonNull(network.network()))).path("ready")
                .asString();
    }

    /** The command that starts this program again. */
    public static List<String> program() {
        List<String> command = new ArrayList<>();
        String launcher = System.getProperty(LAUNCHER_PROPERTY);
        if (launcher != null) {
            command.add(launcher);
        } else {
            command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            // The options of this JVM, without those of a debugger, whose port is taken.
            ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                    .filter(option -> !option.startsWith("-agent")).forEach(command::add);
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN_CLASS));
        }
        return command;
    }

    private static List<String> command(Home home, @Nullable Path config, List<String> arguments) {
        List<String> command = new ArrayList<>();
        // In its own session, the daemon gets no signal when this terminal closes.
        // On Windows this path is relative to a drive, where every user may create it.
        if (SETSID.isAbsolute() && Files.isExecutable(SETSID)) {
            command.add(SETSID.toString());
        } else if (SHELL.isAbsolute() && Files.isExecutable(SHELL)) {
            // macOS has no setsid. The daemon stays in the caller's process group, and must not take its Ctrl-C or Ctrl-Z.
            command.addAll(List.of(SHELL.toString(), "-c", "trap '' INT TSTP; exec \"$@\"", "sh"));
        }
        command.addAll(program());
        command.addAll(arguments);
        if (home.directory() != null) {
            command.addAll(List.of("--" + GlobalOptions.HOME, home.directory().toString()));
        }
        if (config != null) {
            command.addAll(List.of("--" + GlobalOptions.CONFIG, config.toString()));
        }
        return command;
    }

    /** Returns the first line of the daemon's standard output, which is the ready line; null if none came. */
    private static @Nullable String awaitReady(Process process) throws IOException, InterruptedException {
        CompletableFuture<@Nullable String> line = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            // Do not close the reader: that would wait for a daemon that keeps its end of the pipe open.
            BufferedReader reader = new BufferedReader(
                    new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
            try {
                // The JVM prints its own crash report and warnings there too.
                line.complete(reader.lines().filter(text -> !text.matches("([#\\[].*)?")).findFirst().orElse(null));
            } catch (UncheckedIOException e) {
                line.completeExceptionally(e);
            }
        });
        StartProgress progress = new StartProgress(process.toHandle());
        int idle = 0;
        for (int look = 0; look < LOOKS_MAX && idle < IDLE_LOOKS_MAX; look++) {
            try {
                return line.get(StartProgress.LOOK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException _) {
                idle = progress.hasWorked() ? 0 : idle + 1;
            } catch (ExecutionException e) {
                throw new IOException("cannot read the output of the daemon", e);
            }
        }
        return null;
    }

    /** Opens the log. If that is impossible, as on a full or read-only disk, the daemon starts without one. */
    private static AppendedFile openLog(Invocation invocation, Home home) throws IOException {
        try {
            return AppendedFile.open(home.log(), LOG_MAX_BYTES);
        } catch (IOException e) {
            invocation.warn("the daemon starts without its log: " + FileException.line(e));
            return AppendedFile.open(NOWHERE.toPath(), LOG_MAX_BYTES);
        }
    }

    /** Returns the last error in the daemon's log, without the prefix "error: ". */
    private static String lastError(String written) {
        String prefix = "error: ";
        List<String> lines = written.lines().toList();
        String error = lines.isEmpty() ? "" : lines.getLast();
        for (String line : lines) {
            if (line.startsWith(prefix)) {
                error = line;
            }
        }
        return error.startsWith(prefix) ? error.substring(prefix.length()) : error;
    }
}
