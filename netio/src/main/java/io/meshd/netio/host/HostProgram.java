package io.meshd.netio.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs programs of the host, such as {@code nft}: without a shell or a terminal, and for some seconds at most. */
public final class HostProgram {
    private static final long PATIENCE_SECONDS = 5;
    private static final int COMPLAINT_BYTES_MAX = 300;

    private HostProgram() {}

    /**
     * Runs a program to its end.
     *
     * @param command the program and its arguments
     * @param input   its standard input
     * @return its error message in one line; empty if it succeeded
     */
    public static String run(List<String> command, String input) {
        String program = command.getFirst();
        try {
            Process process = new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
            try (var in = process.getOutputStream()) {
                in.write(input.getBytes(UTF_8));
            } catch (IOException _) {
                // The program ended without reading everything: its exit status says what is wrong.
            }
            if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                return program + " does not end";
            }
            return process.exitValue() == 0 ? "" : program + ": " + complaint(process);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return "interrupted";
        } catch (IOException _) {
            return program + " cannot be run";
        }
    }

    /**
     * The program's error output so far, without waiting for the end: processes that it started may still have the pipe
     * open.
     */
    private static String complaint(Process process) throws IOException {
        InputStream errors = process.getErrorStream();
        byte[] text = errors.readNBytes(Math.min(errors.available(), COMPLAINT_BYTES_MAX));
        return new String(text, UTF_8).lines().findFirst().orElse("status " + process.exitValue()).strip();
    }
}
