package io.meshd.operator.cli.common;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Asks for the size of the terminal that standard output or standard error leads to. */
final class TerminalSize {
    static final Path OUTPUT = Path.of("/proc/self/fd/1");
    static final Path ERROR = Path.of("/proc/self/fd/2");

    private TerminalSize() {}

    /** The number of columns; 0 if it is unknown. Starts stty(1), because to load a library takes longer. */
    static int columns(Path terminal) {
        try {
            Process stty = new ProcessBuilder("stty", "size").redirectInput(terminal.toRealPath().toFile())
                    .redirectError(ProcessBuilder.Redirect.DISCARD).start();
            String size = new String(stty.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
            return size.matches("[0-9]{1,4} [0-9]{1,4}") ? Integer.parseInt(size.substring(size.indexOf(' ') + 1)) : 0;
        } catch (IOException _) {
            return 0;
        }
    }
}
