package io.meshd.daemon.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.ShellText;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.PeersReport;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.control.StatusReport;
import io.meshd.daemon.CommandsInProcess;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A host that runs meshd. Tests and the demo control it only through the command line, as an operator would. */
public final class MeshdHost {
    /** Commands that print the daemon's report unchanged. */
    private static final Set<String> REPORTS = Set.of("status", "peers", "routes", "sessions", "counters", "snapshot",
            "netcheck");
    private static final ObjectMapper JSON = new ObjectMapper();
    /** The log of a daemon in the background. */
    private static final String LOG = "state/meshd.log";
    private static final String BUSY = "the daemon gets too little processor time";
    private static final Duration READY_MAX = Duration.ofSeconds(30);

    private final LabHost host;

    /**
     * Sets up meshd on this host with a new identity. {@code extraConfig} is TOML, or empty for no configuration file.
     */
    public MeshdHost(LabHost host, String extraConfig) {
        this(host);
        configure(extraConfig);
        meshd("identity", "init").orThrow();
    }

    /** Represents meshd on this host, without setting anything up. */
    MeshdHost(LabHost host) {
        this.host = host;
    }

    /** Represents meshd on a host without identity and configuration. */
    public static MeshdHost onBareHost(LabHost host) {
        return new MeshdHost(host);
    }

    /** Writes the configuration file, with this host's name. */
    public void configure(String extraConfig) {
        install("""
                [node]
                name = "%s"
                %s""".formatted(host.name(), extraConfig));
    }

    /** Writes the configuration file. */
    void install(String config) {
        try {
            Files.writeString(host.home().resolve("meshd.toml"), config);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public LabHost host() {
        return host;
    }

    public String name() {
        return host.name();
    }

    /** Runs {@code meshd ARGUMENTS} on this host and waits for its end. */
    public SystemCommands.Result meshd(String... arguments) {
        List<String> command = command(arguments);
        SystemCommands.Result result = host.hasOwnSystem()
                ? null
                : CommandsInProcess.run(command.subList(1, command.size()));
        return result == null ? host.run(command.toArray(String[]::new)) : result;
    }

    /** Returns the command line for {@code meshd ARGUMENTS} on this host, to be appended to other commands. */
    public List<String> command(String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(launcher().toString());
        command.addAll(List.of("--home", host.home().toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Like {@link #command}, as a line for the shell. */
    public String line(String... arguments) {
        return command(arguments).stream().map(ShellText::word).collect(Collectors.joining(" "));
    }

    /** Like {@link #command}, for another user than root. */
    public List<String> publicCommand(String... arguments) {
        List<String> command = command(arguments);
        command.set(0, PublicLauncher.PATH.toString());
        return command;
    }

    /** The launcher of the running program or, in a test, that of the checkout. */
    public static Path launcher() {
        String running = System.getProperty("meshd.launcher");
        return running != null ? Path.of(running) : Path.of(System.getProperty("meshd.root", "..")).resolve("meshd");
    }

    /**
     * Returns the JSON that a reporting command prints. If the daemon runs, asks it directly instead of starting the
     * program.
     */
    public JsonNode json(String... arguments) {
        if (arguments.length == 1 && REPORTS.contains(arguments[0])) {
            try {
                return control().report(arguments[0]);
            } catch (IOException | ControlException _) {
                // Run the command, which reports the error.
            }
        }
        List<String> withFormat = new ArrayList<>(List.of(arguments));
        withFormat.add("--json");
        SystemCommands.Result result = meshd(withFormat.toArray(String[]::new)).orThrow();
        try {
            return JSON.readTree(result.out());
        } catch (JacksonException e) {
            throw new IllegalStateException("no JSON: " + result, e);
        }
    }

    /** The warnings of {@code status}, except that of a busy machine, which says nothing about the test. */
    public List<String> warnings() {
        return json("status").get("warnings").valueStream().map(JsonNode::asString)
                .filter(warning -> !warning.contains(BUSY)).toList();
    }

    /** The {@link #warnings}, and the lines with a warning or failure in this output of {@code doctor}. */
    public List<String> complaints(String ofDoctor) {
        return Stream.concat(warnings().stream(),
                ofDoctor.lines().filter(line -> line.matches(".* (WARN|FAIL) .*") && !line.contains(BUSY))).toList();
    }

    /** Returns the first finding of {@code doctor} with this id. */
    public JsonNode check(String id) throws IOException {
        return JSON.readTree(meshd("doctor", "--json").out()).get("checks").valueStream()
                .filter(check -> check.get("id").asString().equals(id)).findFirst().orElseThrow();
    }

    /** Returns the public key as the line that other hosts trust. */
    public String publicKeyLine() {
        return meshd("export").orThrow().out().strip();
    }

    /** Makes the backup that {@code doctor} asks of an only administrator. */
    public void backUp() {
        meshd("backup", "--force", host.home().resolve("backup.tar.gz").toString()).orThrow();
    }

    /** Trusts another host under its name. */
    public void trust(MeshdHost other, String... options) {
        List<String> arguments = new ArrayList<>(List.of("trust", other.publicKeyLine(), "--name", other.name()));
        arguments.addAll(List.of(options));
        meshd(arguments.toArray(String[]::new)).orThrow();
    }

    /** Makes each host trust every other. */
    public static void trustEachOther(List<MeshdHost> all) {
        for (MeshdHost one : all) {
            for (MeshdHost other : all) {
                if (one != other) {
                    one.trust(other);
                }
            }
        }
    }

    /** Ends the trust in all peers that a running daemon knows, and waits until it has followed. */
    public void untrustAll() {
        for (JsonNode peer : json("peers").get("peers")) {
            meshd("untrust", peer.get("name").asString()).orThrow();
        }
        Waits.await(Duration.ofSeconds(5), () -> assertThat(json("peers").get("peers")).isEmpty());
    }

    /** Starts the daemon in the background, without waiting until it is ready. */
    public Process startUp(String... options) {
        return host.start("daemon.log", Map.of(), foreground(options));
    }

    private String[] foreground(String... options) {
        List<String> arguments = new ArrayList<>(List.of("up"));
        arguments.addAll(List.of(options));
        // A process that a script started in the background ignores SIGINT, and one under nohup ignores SIGHUP. A
        // daemon that it starts would inherit this.
        List<String> words = new ArrayList<>(List.of("env", "--default-signal=INT,HUP"));
        words.addAll(command(arguments.toArray(String[]::new)));
        return words.toArray(String[]::new);
    }

    /** Starts the daemon and waits until it is ready. */
    public void up(String... options) {
        start(foreground(options));
    }

    /** The same with a wall clock that differs from the true one by the seconds in a file, such as "-60". */
    public void startWithClock(Path file) {
        start(Stream.concat(Stream.of("faketime", "-m", "--exclude-monotonic", "-f", "+0", "env", "-u", "FAKETIME",
                "FAKETIME_TIMESTAMP_FILE=" + file, "FAKETIME_CACHE_DURATION=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"),
                Stream.of(foreground())).toArray(String[]::new));
    }

    private void start(String[] command) {
        makeStateDirectory();
        Process daemon = host.startDetached(LOG, command);
        var _ = Waits.lastFailure(READY_MAX, () -> assertThat(isRunning() || !daemon.isAlive()).isTrue());
        if (!isRunning()) {
            throw new IllegalStateException("meshd up failed on " + name() + ": " + host.log(LOG));
        }
    }

    private void makeStateDirectory() {
        Home home = Home.at(host.home());
        try {
            AtomicFile.makeDirectory(home.state(), home.access());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether the daemon is ready. */
    public boolean isRunning() {
        StatusReport status = look("status", StatusReport.class);
        return status != null && status.daemon().phase() == StatusReport.Phase.RUNNING;
    }

    /** Kills the daemon with SIGKILL, as the OOM killer does. */
    public void kill9() {
        String pid = json("status").get("pid").asString();
        host.run("kill", "-9", pid).orThrow();
        Waits.await(Duration.ofSeconds(5), () -> assertThat(pid).matches(this::hasEnded, "has ended"));
    }

    /** Whether all threads of a process have ended. The last one closes its files, which removes its interface. */
    private boolean hasEnded(String pid) {
        if (host.hasOwnSystem()) {
            return host.run("test", "-e", "/proc/" + pid).status() != 0;
        }
        Path process = Path.of("/proc", pid);
        try (Stream<Path> threads = Files.list(process.resolve("task"))) {
            return threads.count() <= 1 && Files.readString(process.resolve("stat")).contains(") Z ");
        } catch (IOException | UncheckedIOException _) {
            return true;
        }
    }

    /** The address of this host for {@code --seed}. */
    public String seed() {
        return host.address() + ":51821";
    }

    /**
     * Returns the overlay address of a family that the daemon uses, derived or configured, without its prefix length.
     */
    public String overlay(boolean v6) {
        for (JsonNode address : json("status").get("addresses")) {
            String text = address.asString();
            if (text.contains(":") == v6) {
                return text.substring(0, text.indexOf('/'));
            }
        }
        throw new IllegalStateException(name() + " has no " + (v6 ? "IPv6" : "IPv4") + " overlay address");
    }

    /**
     * Returns the report of a command without starting the program, so that tests and the demo can ask often without
     * disturbing the host. Null if no daemon answers.
     */
    public <T> @Nullable T look(String command, Class<T> type) {
        try {
            return ControlClient.read(control().report(command), type);
        } catch (IOException | ControlException _) {
            // The daemon was killed, is not started yet, or is stopping.
            return null;
        }
    }

    /** The path to a peer according to {@code meshd peers}; {@link PeersReport.Path#NONE} if no daemon answers. */
    public PeersReport.Path pathTo(MeshdHost peer) {
        PeersReport report = look("peers", PeersReport.class);
        return report == null
                ? PeersReport.Path.NONE
                : report.peers().stream().filter(entry -> entry.name().equals(peer.name())).findFirst()
                        .map(PeersReport.Peer::path).orElse(PeersReport.Path.NONE);
    }

    /** The round trip time of one {@code meshd ping} in milliseconds; null if there is no answer within a second. */
    public @Nullable Double echo(MeshdHost peer) {
        try {
            List<PingReport.Reply> replies = control()
                    .ask(new PingRequest(peer.name(), 1, 1_000, 1_000, 0), PingReport.class).replies();
            return replies.isEmpty() ? null : replies.getFirst().rttMs();
        } catch (IOException | ControlException _) {
            return null;
        }
    }

    private ControlClient control() {
        return new ControlClient(Home.at(host.home()).socket());
    }

    /** The state of a peer according to {@code meshd peers}, in lower case. */
    public String stateOf(MeshdHost peer) {
        for (JsonNode entry : json("peers").get("peers")) {
            if (entry.get("name").asString().equals(peer.name())) {
                return entry.get("state").asString().toLowerCase(Locale.ROOT);
            }
        }
        return "absent";
    }

    /** Whether the system's ping gets an answer from an overlay address within a second. */
    public boolean pings(String overlayAddress) {
        return ping(overlayAddress).status() == 0;
    }

    public SystemCommands.Result ping(String overlayAddress) {
        return host.ping(overlayAddress);
    }
}
