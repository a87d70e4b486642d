package io.meshd.operator.cli.services;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A place where programs look for the roots that they trust. Those of meshd have names that begin with {@link #PREFIX}. */
sealed interface RootStore permits NssDatabase, SystemRoots {

    String PREFIX = "meshd-";

    Path directory();

    /** The names of the roots that meshd has put here, of any mesh. */
    List<String> names() throws IOException, InterruptedException;

    void add(String name, String pem) throws IOException, InterruptedException;

    void remove(String name) throws IOException, InterruptedException;

    /** Runs a program and returns its output. It has no time limit, because certutil may ask for a password. */
    static String run(List<String> command, String input) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(UTF_8));
        } catch (IOException _) {
            // Its status says why it has not read.
        }
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(output.lines().findFirst().orElse(command.getFirst() + " has failed")
                    .replaceAll("\\p{Cntrl}", " "));
        }
        return output;
    }

    /** Finds a program, also where only root's PATH looks; null if there is none. */
    static @Nullable String program(String name, Map<String, String> variables) {
        return Stream.of((variables.getOrDefault("PATH", "") + ":/usr/sbin:/sbin").split(":", -1))
                .filter(folder -> folder.startsWith("/"))
                .map(folder -> Path.of(folder, name)).filter(Files::isExecutable).map(Path::toString).findFirst()
                .orElse(null);
    }
}
