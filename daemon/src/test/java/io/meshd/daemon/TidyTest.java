package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks rules about the text of all source files and documents. */
final class TidyTest {
    // The formatter wraps code at 120 columns. It does not touch comments, which may be a word longer.
    private static final int COLUMNS_MAX = 125;
    // Each is written in two parts, so that this file does not break the rules that it checks.
    private static final Pattern UNFINISHED = Pattern.compile("\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b");
    private static final Pattern DISABLED = Pattern.compile("@Dis" + "abled\\b");
    private static final Pattern SLEEP = Pattern.compile("\\b(Thread|[A-Z]+)\\.sl" + "eep\\(");
    private static final Pattern WAIT_FOR_BOOLEAN = Pattern
            .compile("LabHost(\\.|::)await\\b|(?<!\\.)\\bawait\\(.*\\.is(True|False)\\(\\)");
    private static final Pattern LINK = Pattern.compile("\\[[^]]*]\\(([^)\\s]+)\\)");
    static final Path ROOT = root();

    /** The root folder of the repository: the nearest parent that contains the launcher. */
    private static Path root() {
        Path folder = Path.of("").toAbsolutePath();
        while (!Files.exists(folder.resolve("meshd")) || !Files.exists(folder.resolve("pom.xml"))) {
            folder = Objects.requireNonNull(folder.getParent(), "no repository above");
        }
        return folder;
    }

    @Test
    void linesAreShort() throws IOException {
        assertThat(violations(line -> line.codePointCount(0, line.length()) > COLUMNS_MAX)).isEmpty();
    }

    @Test
    void nothingIsLeftUnfinished() throws IOException {
        assertThat(violations(line -> UNFINISHED.matcher(line).find())).isEmpty();
    }

    @Test
    void everyTestRunsAndNoneSleeps() throws IOException {
        // Benchmarks may sleep, because no build runs them.
        assertThat(violations(line -> DISABLED.matcher(line).find() || SLEEP.matcher(line).find()))
                .filteredOn(line -> line.contains("/src/test/") && !line.matches(".*(Bench|/RealTime)\\.java:.*"))
                .isEmpty();
    }

    @Test
    void waitsOfTestsSayWhatTheySaw() throws IOException {
        // The typed stories go on after a wait, and compare what they then see with their model.
        assertThat(violations(line -> WAIT_FOR_BOOLEAN.matcher(line).find())).as("use Waits.await, and assert a value")
                .filteredOn(line -> line.contains("/src/test/") && !line.matches(".*/(Waits|TypedHosts?)\\.java:.*"))
                .isEmpty();
    }

    @Test
    void linesHaveNoTabsAndNoBlanksAtTheirEnd() throws IOException {
        assertThat(violations(line -> line.contains("\t") || line.endsWith(" "))).isEmpty();
    }

    @Test
    void everyPackageIsNullMarkedAndSaysWhatItIsFor() throws IOException {
        for (Path file : javaFiles()) {
            if (!file.toString().contains("/src/main/") || file.startsWith(ROOT.resolve("docs"))) {
                continue;
            }
            Path description = file.resolveSibling("package-info.java");
            assertThat(description).exists();
            assertThat(description).content().contains("/**", "@NullMarked");
        }
    }

    @Test
    void noTwoClassesHaveOneName() throws IOException {
        Map<String, List<Path>> byName = javaFiles().stream().map(ROOT::relativize)
                .filter(file -> !file.endsWith("package-info.java"))
                .collect(Collectors.groupingBy(file -> String.valueOf(file.getFileName())));
        assertThat(byName.values()).allSatisfy(files -> assertThat(files).hasSize(1));
    }

    @Test
    void linksInDocumentsResolve() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file : files(".md")) {
            for (String target : LINK.matcher(Files.readString(file)).results().map(this::target).toList()) {
                boolean elsewhere = target.isEmpty() || target.matches("[a-z]+:.*");
                if (!elsewhere && !Files.exists(file.resolveSibling(target))) {
                    broken.add(file + " -> " + target);
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    private String target(MatchResult link) {
        String target = link.group(1);
        int anchor = target.indexOf('#');
        return anchor < 0 ? target : target.substring(0, anchor);
    }

    private static List<String> violations(Predicate<String> isWrong) throws IOException {
        List<String> found = new ArrayList<>();
        for (Path file : javaFiles()) {
            List<String> lines = lines(file);
            for (int i = 0; i < lines.size(); i++) {
                if (isWrong.test(lines.get(i))) {
                    found.add(ROOT.relativize(file) + ":" + (i + 1) + ": " + lines.get(i).strip());
                }
            }
        }
        return found;
    }

    static List<Path> javaFiles() throws IOException {
        return files(".java");
    }

    private static List<Path> files(String suffix) throws IOException {
        return filesIn(ROOT).stream().filter(path -> path.toString().endsWith(suffix)).toList();
    }

    /** Does not enter the folders of the build, whose files come and go, and may belong to root. */
    private static List<Path> filesIn(Path folder) throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder)) {
            for (Path entry : entries) {
                if (!Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    files.add(entry);
                } else if (Stream.of("target", ".git", ".build").noneMatch(entry::endsWith)) {
                    files.addAll(filesIn(entry));
                }
            }
        }
        return files;
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.UTF_8).lines().toList();
    }
}
