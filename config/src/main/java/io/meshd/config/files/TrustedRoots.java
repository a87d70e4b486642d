package io.meshd.config.files;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Remembers into which trust stores {@code meshd cert --trust} has put a root. The daemon cannot look into them. */
public final class TrustedRoots {

    /** Stands for the stores of the system, in place of a user. */
    public static final String SYSTEM = "*";

    private static final String NAME = "trusted_roots";
    private static final int BYTES_MAX = 1 << 16;
    private static final Pattern LINE = Pattern.compile("([0-9a-f]{16}) (\\P{Cntrl}+)");

    private TrustedRoots() {}

    /** The ID of a root, and whose stores have it. */
    public record Entry(String root, String user) {}

    public static List<Entry> read(Home home) throws IOException {
        return StateFileReader.lines(home.state().resolve(NAME), BYTES_MAX).stream().map(LINE::matcher)
                .filter(Matcher::matches)
                .map(line -> new Entry(line.group(1), line.group(2))).toList();
    }

    public static void write(Home home, Collection<Entry> entries) throws IOException {
        AtomicFile.write(home.state().resolve(NAME), entries.stream().map(one -> one.root + " " + one.user + "\n")
                .collect(Collectors.joining()), Access.SECRET);
    }
}
