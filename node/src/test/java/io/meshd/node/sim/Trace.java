package io.meshd.node.sim;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Records events as lines of text. Always keeps the last lines, and all lines if wanted. */
final class Trace {
    private static final int KEPT = 100;

    private final ArrayDeque<Line> lines = new ArrayDeque<>();
    private final boolean keepsAll;

    /** Its text is made only when it is read, because that takes longer than the simulated event. */
    private record Line(long atNanos, String who, Supplier<String> what) {
        String text() {
            return String.format(Locale.ROOT, "%12.6f %-8s %s", atNanos / 1e9, who, what.get());
        }
    }

    Trace(boolean keepsAll) {
        this.keepsAll = keepsAll;
    }

    void add(long nowNanos, String who, Supplier<String> what) {
        lines.addLast(new Line(nowNanos, who, what));
        if (!keepsAll && lines.size() > KEPT) {
            lines.removeFirst();
        }
    }

    /** Returns all lines that were kept. */
    String text() {
        return lines.stream().map(Line::text).collect(Collectors.joining("\n", "", "\n"));
    }

    List<String> lastLines() {
        return lines.stream().skip(Math.max(0, lines.size() - KEPT)).map(Line::text).toList();
    }
}
