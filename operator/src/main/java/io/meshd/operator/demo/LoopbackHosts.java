package io.meshd.operator.demo;

import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Hosts in user space with their folder, which end together. Thread-safe. */
final class LoopbackHosts implements AutoCloseable {

    /** The hosts ask neither the router nor the LAN for anything. */
    private static final String CONFIG = """
            [node]
            name = "NAME"
            listen_port = 0
            [nat]
            port_mapping = false
            lan_discovery = false
            proxy = ""
            """;

    private final List<String> program;
    private final Path folder = Files.createTempDirectory("meshd-");
    private final List<Process> processes = new ArrayList<>();
    private boolean kept;
    private boolean closed;

    /** {@code program} is the command that starts meshd. */
    LoopbackHosts(List<String> program) throws IOException {
        this.program = List.copyOf(program);
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    Path folder() {
        return folder;
    }

    List<String> command(String host, String... arguments) {
        return Stream.of(program, List.of("--home", folder.resolve(host).toString()), List.of(arguments))
                .flatMap(List::stream).toList();
    }

    /** Starts the daemon of a new host, and returns its ready line. */
    String up(String host, String... arguments) throws IOException {
        Home home = Home.at(folder.resolve(host));
        AtomicFile.makeDirectory(folder.resolve(host), home.access());
        AtomicFile.write(home.config(), CONFIG.replace("NAME", host), home.access());
        Path log = folder.resolve(host + ".log");
        String ready = start(new ProcessBuilder(command(host, arguments)).redirectError(log.toFile()))
                .inputReader(StandardCharsets.UTF_8).readLine();
        if (ready == null) {
            throw new IOException(host + " did not start: " + Files.readString(log));
        }
        return ready;
    }

    /** Runs a command with this input, and ends it after {@code patience}. Its output must be short enough for a pipe. */
    SystemCommands.Result run(String host, String input, Duration patience, String... arguments)
            throws IOException, InterruptedException {
        Path in = Files.writeString(folder.resolve("input"), input);
        Process process = start(new ProcessBuilder(command(host, arguments)).redirectInput(in.toFile()));
        if (!process.waitFor(patience)) {
            // Unlike the process, its handle leaves the output readable.
            process.toHandle().destroyForcibly();
        }
        return new SystemCommands.Result(List.of(arguments), process.waitFor(),
                new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8),
                new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8));
    }

    JsonNode report(String host, String name) throws IOException, ControlException {
        return new ControlClient(Home.at(folder.resolve(host)).socket()).report(name);
    }

    private synchronized Process start(ProcessBuilder builder) throws IOException {
        if (closed) {
            throw new IOException("interrupted");
        }
        // The user's invitation is for a real mesh.
        builder.environment().remove("MESHD_JOIN");
        processes.add(builder.directory(folder.toFile()).start());
        return processes.getLast();
    }

    /** Lets the hosts outlive this program. */
    synchronized void keep() {
        kept = true;
    }

    @Override
    public synchronized void close() {
        if (!kept && !closed) {
            closed = true;
            processes.forEach(process -> process.destroyForcibly().onExit().join());
            Namespaces.remove(folder);
        }
    }
}
