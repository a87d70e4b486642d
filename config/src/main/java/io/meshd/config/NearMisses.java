package io.meshd.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Finds files that were meant to have another name. Notepad and TextEdit add an extension, and then hide it. */
public final class NearMisses {

    private static final List<String> ADDED = List.of(".txt", ".TXT", ".rtf");
    /** They are mistakes only while the right file is missing. */
    private static final List<String> INSTEAD = List.of(".conf", ".cfg", ".ini", ".txt", ".tml", ".yaml", ".yml",
            ".toml.toml");

    private NearMisses() {}

    /** The names that people give a file by mistake. {@code exists} says whether the right file is there too. */
    public static List<String> of(String name, boolean exists) {
        Stream<String> added = ADDED.stream().map(extension -> name + extension);
        Stream<String> others = Stream.concat(INSTEAD.stream().map(one -> name.replaceFirst("\\.toml$|$", one)),
                Stream.of(name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1)));
        return (exists ? added : Stream.concat(added, others)).distinct().toList();
    }

    /** A warning if one of them lies beside this file. */
    static List<Problem> beside(Path file) {
        String name = file.getFileName().toString();
        boolean exists = Files.exists(file);
        return of(name, exists).stream().map(file::resolveSibling).filter(Files::isRegularFile).limit(1)
                .map(other -> Problem.of(other, "meshd ignores this file, and reads only " + name + ": "
                        + (exists ? "move its settings there, and delete it" : "rename it")))
                .toList();
    }
}
