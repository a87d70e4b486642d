package io.meshd.operator.demo;

import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Prints the output of the demo: permanent text, and below it a few lines that are updated in place.
 *
 * <p>Without a terminal, these lines are printed once, in their final state, and nothing is coloured.
 */
final class DemoScreen {
    private static final String INDENT = "   ";
    private static final String UP = "\u001b[%dA\r";
    private static final String ERASE_LINE = "\u001b[K";
    private static final String ERASE_BELOW = "\u001b[J";

    private final PrintStream out;
    private final boolean isTerminal;
    private List<String> live = List.of();
    private int shown;
    private String step = "setting up";
    private @Nullable String failure;

    DemoScreen(PrintStream out, boolean isTerminal) {
        this.out = out;
        this.isTerminal = isTerminal;
    }

    /** Colours and styles of text (ECMA-48 SGR). */
    enum Ink {
        GOOD("32"), SO_SO("33"), BAD("31"), STRONG("1"), FAINT("2");

        private final String code;

        Ink(String code) {
            this.code = code;
        }
    }

    /** Returns the text in this style if the output is a terminal. */
    String paint(Ink ink, String text) {
        return isTerminal ? "\u001b[" + ink.code + "m" + text + "\u001b[0m" : text;
    }

    /** Prints the heading of a step. */
    void heading(String title) {
        step = "step " + title.split("\\.", 2)[0];
        print("");
        print(paint(Ink.STRONG, title));
    }

    /** Prints text of one or more lines, indented. */
    void say(String text) {
        text.lines().forEach(line -> print((INDENT + line).stripTrailing()));
    }

    /** Prints whether something worked. */
    void verdict(boolean worked, String what) {
        String word = worked ? paint(Ink.GOOD, "ok    ") : paint(Ink.BAD, "FAILED");
        print(INDENT + word + "  " + what);
        if (!worked && failure == null) {
            failure = step + ": " + what;
        }
    }

    /** Prints in one line why the demo cannot go on. */
    void abort(Exception cause) {
        settle();
        verdict(false, cause instanceof SystemCommands.Failure failed
                ? failed.summary()
                : String.valueOf(cause.getMessage()).strip().replaceAll("\\s*\\R\\s*", " "));
    }

    /** The first step that has failed, with the reason. */
    Optional<String> failure() {
        return Optional.ofNullable(failure);
    }

    /** Prints a line above those that are updated in place. */
    void print(String line) {
        if (shown > 0) {
            out.printf(UP, shown);
            out.print(ERASE_BELOW);
            shown = 0;
        }
        out.println(line);
        redraw();
    }

    /** Replaces the lines that are updated in place. */
    void live(List<String> lines) {
        live = List.copyOf(lines);
        redraw();
    }

    private void redraw() {
        if (!isTerminal || live.isEmpty()) {
            out.flush();
            return;
        }
        StringBuilder text = new StringBuilder();
        if (shown > 0) {
            text.append(UP.formatted(shown));
        }
        live.forEach(line -> text.append((INDENT + line).stripTrailing()).append(ERASE_LINE).append('\n'));
        text.append(ERASE_BELOW);
        out.print(text);
        out.flush();
        shown = live.size();
    }

    /** Makes the present state of these lines permanent. */
    void settle() {
        if (!isTerminal) {
            live.forEach(line -> out.println((INDENT + line).stripTrailing()));
        }
        live = List.of();
        shown = 0;
        out.flush();
    }
}
