package io.meshd.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The programs that {@code ./test} provides, from {@code build/programs.txt}. */
public final class TestPrograms {
    private TestPrograms() {}

    /** @param suite the first that provides it: short, long or nightly */
    public record Listed(String name, String suite, String debianPackage) {
        public boolean isShort() {
            return suite.equals("short");
        }
    }

    public static List<Listed> listed() {
        try (Stream<String> lines = Files.lines(Path.of("../build/programs.txt"))) {
            return lines.filter(line -> !line.isBlank() && !line.startsWith("#")).map(line -> line.split("\\s+"))
                    .map(columns -> new Listed(columns[0], columns[1], columns[2])).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fails if this machine lacks the program. */
    public static void require(String program) {
        if (!isPresent(program)) {
            throw new AssertionError(missing(program));
        }
    }

    /** The folder into which a package is unpacked. */
    public static Path unpacked(String debianPackage) {
        return Path.of(System.getenv("UNPACKED_PACKAGES"), debianPackage);
    }

    /** A file of an unpacked package or of its dependencies, which this system may have installed. */
    public static Path file(String debianPackage, String name) {
        Path file = unpacked(debianPackage).resolve(name);
        return Files.exists(file) ? file : Path.of("/", name);
    }

    static boolean isPresent(String program) {
        return program.contains("/")
                ? Files.isExecutable(Path.of(program))
                : Stream.of(System.getenv("PATH").split(":")).anyMatch(at -> Files.isExecutable(Path.of(at, program)));
    }

    static String missing(String program) {
        return "needs the program " + program + listed().stream().filter(each -> each.name.equals(program)).findFirst()
                .map(each -> " (package %s), which `sudo ./test%s` provides".formatted(each.debianPackage,
                        each.isShort() ? "" : " " + each.suite))
                .orElse(", which build/programs.txt does not list");
    }
}
