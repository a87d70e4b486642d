package io.meshd.operator.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs programs of the system and returns their output. */
public final class SystemCommands {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private SystemCommands() {}

    /**
     * The result of a program.
     *
     * @param status its exit status
     */
    public record Result(List<String> command, int status, String out, String err) {
        /** Returns this result, or throws an exception that contains all of it if the status is not 0. */
        public Result orThrow() {
            if (status != 0) {
                throw new Failure(this);
            }
            return this;
        }

        @Override
        public String toString() {
            return String.join(" ", command) + " -> " + status + "\n" + out + err;
        }
    }

    /** A program has ended with a status other than 0. */
    static final class Failure extends IllegalStateException {
        private static final long serialVersionUID = 1L;
        private final String summary;

        private Failure(Result result) {
            super(result.toString());
            String program = String.join(" ", result.command).replaceFirst("^ip netns exec \\S+ ", "").split(" ", 2)[0];
            List<String> lines = (result.err + result.out).strip().lines().toList();
            summary = program + " ended with status " + result.status
                    + lines.stream().filter(line -> line.matches("(?i).*\\berror:.*")).findFirst()
                            .or(lines.stream()::findFirst).map(line -> ": " + line).orElse("");
        }

        /** The program and its complaint, in one line. */
        String summary() {
            return summary;
        }
    }

    /** Runs a program and waits for its end, at most a minute. */
    public static Result run(List<String> command) {
        return run(command, PATIENCE);
    }

    /**
     * Runs a program and waits for its end. If it takes longer than {@code patience}, it is killed and the status is
     * 124.
     */
    public static Result run(List<String> command, Duration patience) {
        try {
            // Files instead of pipes: a daemon that the program leaves behind would keep a pipe open and block the
            // reader.
            Path out = Files.createTempFile("meshd-lab", ".out");
            Path err = Files.createTempFile("meshd-lab", ".err");
            try {
                Process process = new ProcessBuilder(command)
                        .redirectInput(Path.of("/dev/null").toFile())
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile())
                        .start();
                boolean ended = process.waitFor(patience.toMillis(), TimeUnit.MILLISECONDS);
                if (!ended) {
                    process.destroyForcibly().waitFor();
                }
                return new Result(List.copyOf(command), ended ? process.exitValue() : 124,
                        Files.readString(out, StandardCharsets.UTF_8), Files.readString(err, StandardCharsets.UTF_8));
            } finally {
                Files.delete(out);
                Files.delete(err);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + String.join(" ", command), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while running " + String.join(" ", command), e);
        }
    }
}
