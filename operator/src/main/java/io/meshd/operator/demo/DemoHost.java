package io.meshd.operator.demo;

import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A host or router of the demo.
 *
 * @param home    its folder
 * @param address its address outside the mesh; for a router, the outer one
 */
record DemoHost(String name, String namespace, Path home, String address) {
    static DemoHost create(Namespaces namespaces, String name, String address) {
        return new DemoHost(name, namespaces.add(name), namespaces.folder().resolve(name), address);
    }

    /** The beginning of its addresses in the mesh, as in the examples. */
    private String network() {
        return "10.42." + (name.equals("relay") ? 254 : List.of("alpha", "beta", "gamma").indexOf(name));
    }

    String prefix() {
        return network() + ".0/24";
    }

    String meshAddress() {
        return network() + ".1";
    }

    SystemCommands.Result run(String... command) {
        return SystemCommands.run(inNamespace(Stream.of(command)));
    }

    /** Runs lines of the shell, all of which must succeed. */
    void shell(String lines) {
        run("sh", "-ec", lines).orThrow();
    }

    /** Starts a program that runs until the namespace ends. */
    void start(String command) {
        shell("PATH=$PATH:/usr/sbin:/sbin " + command + " </dev/null >/dev/null 2>&1 &");
    }

    /** Writes a file in its folder, and returns the path. */
    String write(String file, String content) {
        try {
            return Files.writeString(Files.createDirectories(home).resolve(file), content).toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void nft(String rules) {
        run("nft", "-f", write("rules.nft", rules)).orThrow();
    }

    private List<String> inNamespace(Stream<String> command) {
        return Stream.concat(Stream.of("ip", "netns", "exec", namespace), command).toList();
    }

    /** The whole command that runs meshd on this host. */
    List<String> command(String... arguments) {
        return inNamespace(Stream.concat(
                Stream.of(System.getProperty("meshd.launcher", "meshd"), "--home", home.toString()),
                Stream.of(arguments)));
    }

    SystemCommands.Result meshd(String... arguments) {
        return SystemCommands.run(command(arguments));
    }

    void up() {
        meshd("up", "--detach").orThrow();
    }

    /** Kills the daemon, and waits until the kernel has closed its files. */
    void kill() {
        shell("kill -9 %1$d; timeout 5 sh -c 'while ls /proc/%1$d/task/*/fd/* >/dev/null 2>&1; do sleep 0.05; done'"
                .formatted(json("status").get("pid").asLong()));
    }

    /** Returns a report of the daemon, which must run. */
    JsonNode json(String report) {
        try {
            return control().report(report);
        } catch (IOException | ControlException e) {
            throw new IllegalStateException("the daemon of " + name + " does not answer: " + e.getMessage(), e);
        }
    }

    /** Returns a report of the daemon; null while it does not run. */
    <T> @Nullable T look(String report, Class<T> type) {
        try {
            return ControlClient.read(control().report(report), type);
        } catch (IOException | ControlException _) {
            return null;
        }
    }

    /** Returns the round trip to a peer in milliseconds; null without an answer. */
    @Nullable
    Double echo(DemoHost peer) {
        try {
            List<PingReport.Reply> replies = control()
                    .ask(new PingRequest(peer.name(), 1, 1_000, 1_000, 0), PingReport.class).replies();
            return replies.isEmpty() ? null : replies.getFirst().rttMs();
        } catch (IOException | ControlException _) {
            return null;
        }
    }

    private ControlClient control() {
        return new ControlClient(Home.at(home).socket());
    }

    /** Runs a task on several hosts in parallel, and returns when all have finished. */
    static void together(List<DemoHost> some, Consumer<DemoHost> task) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            some.stream().map(host -> CompletableFuture.runAsync(() -> task.accept(host), threads)).toList()
                    .forEach(CompletableFuture::join);
        } catch (CompletionException e) {
            throw e.getCause() instanceof IllegalStateException known ? known : new IllegalStateException(e.getCause());
        }
    }
}
