package io.meshd.operator.cli;

import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/**
 * The streams, environment variables, working directory and clock of the program. Tests pass their own.
 *
 * @param in               standard input
 * @param out              standard output, for results
 * @param err              standard error, for everything else
 * @param variables        the environment variables
 * @param workingDirectory where the command was typed
 * @param isTerminal       whether {@code out} is a terminal
 * @param isInteractive    whether {@code in} is one too, so that a person can be asked
 * @param clock            the time of day
 */
public record CommandEnvironment(InputStream in, PrintStream out, PrintStream err, Map<String, String> variables,
        Path workingDirectory, boolean isTerminal, boolean isInteractive, InstantSource clock) {
    public CommandEnvironment {
        variables = Map.copyOf(variables);
    }

    /** An environment in which either both {@code in} and {@code out} are a terminal, or neither. */
    public CommandEnvironment(InputStream in, PrintStream out, PrintStream err, Map<String, String> variables,
            Path workingDirectory, boolean isTerminal, InstantSource clock) {
        this(in, out, err, variables, workingDirectory, isTerminal, isTerminal, clock);
    }

    /** The width of the terminal on which results appear; 0 if they do not, or if it is unknown. */
    int columns() {
        if (!isTerminal) {
            return 0;
        }
        String exported = variables.getOrDefault("COLUMNS", "");
        return exported.matches("[1-9][0-9]{0,3}") ? Integer.parseInt(exported) : TerminalSize.columns();
    }

    /** Whether results may be coloured ({@code NO_COLOR}, https://no-color.org). */
    boolean isColoured() {
        return isTerminal && variables.getOrDefault("NO_COLOR", "").isEmpty()
                && !"dumb".equals(variables.get("TERM"));
    }
}
