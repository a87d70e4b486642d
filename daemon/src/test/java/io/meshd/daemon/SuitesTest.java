package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The workflows run each test and each script, through {@code .ci/run} or {@code .ci/nightly}. */
final class SuitesTest {
    /** These write documents or only start Maven. Tests run the same code. */
    private static final List<String> NO_TESTS = List.of("maven.sh", "references.sh", "screenshots.sh", "site.sh");
    /** Its tests fail on purpose, and {@code TestProcessTest} runs them. */
    private static final String SAMPLES = "FaultySamples";

    @Test
    void theWorkflowsRunEachSuiteAndEachPart() throws IOException {
        String nightly = code(".ci/nightly");
        assertThat(code(".github/workflows/test.yml")).contains(".ci/run");
        assertThat(code(".github/workflows/nightly.yml")).contains(".ci/nightly --list");
        assertThat(code(".ci/run")).contains("build/fresh.sh", "./test check", "./test long");
        assertThat(nightly).contains("./test nightly", "./test kernel", "./test explore");
        assertThat(find("(?m)^(\\S+)", find("parts='([^']+)'", nightly).getFirst()))
                .containsExactlyInAnyOrderElementsOf(find("(?m)^part_(\\S+)\\(", nightly));
    }

    @Test
    void aSuiteSelectsEachTest() throws IOException {
        String script = code("test");
        List<String> byName = find("(?:run_integration_tests \\w+|test_rows) (\\w+)",
                script + code("build/bench/programs.sh"));
        List<String> lost = new ArrayList<>();
        for (Path file : TidyTest.javaFiles()) {
            String name = file.getFileName().toString().replace(".java", "");
            String source = Files.readString(file);
            if ((!name.matches(".*(Test|IT)") && find("@(\\w*Test|TestFactory)\\b", source).isEmpty())
                    || byName.contains(name) || name.equals(SAMPLES)) {
                continue;
            }
            List<String> suites = name.endsWith("Test") ? groups("unit", script) : List.of();
            if (name.endsWith("IT")
                    && code(TidyTest.ROOT.relativize(file).getName(0) + "/pom.xml").contains("failsafe")) {
                suites = groups("it", script);
            }
            if (file.startsWith(TidyTest.ROOT.resolve("library"))) {
                // The first suite builds only the daemon and the modules below it.
                suites = suites.stream().skip(1).toList();
            }
            for (List<String> tags : subsets(find("@Tag\\(\"(\\w+)", source))) {
                if (suites.stream().noneMatch(suite -> selects(suite, tags))) {
                    lost.add(name + " with the tags " + tags);
                }
            }
        }
        assertThat(lost).isEmpty();
    }

    @Test
    void somethingCallsEachScript() throws IOException {
        StringBuilder callers = new StringBuilder(
                code(".ci/run") + code(".ci/nightly") + code("test") + code("daemon/pom.xml"));
        for (Path file : TidyTest.javaFiles()) {
            if (file.toString().endsWith("IT.java")) {
                find("(\"[\\w/-]+\\.sh)\\b", Files.readString(file)).forEach(callers::append);
            }
        }
        List<String> uncalled;
        try (Stream<Path> files = Files.walk(TidyTest.ROOT.resolve("build"))
                .filter(file -> !Files.isSymbolicLink(file))) {
            uncalled = new ArrayList<>(files.map(file -> TidyTest.ROOT.relativize(file).toString())
                    .filter(file -> file.endsWith(".sh")).toList());
        }
        List<String> called;
        do {
            called = uncalled.stream().filter(script -> callers.indexOf(script) >= 0
                    || callers.indexOf(script.replaceFirst("[^/]+$", "*.sh")) >= 0
                    || Stream.of(")/", "\"", "\n")
                            .anyMatch(before -> callers.indexOf(script.replaceFirst(".*/", before)) >= 0))
                    .toList();
            for (String script : called) {
                callers.append(code(script));
            }
        } while (uncalled.removeAll(called));
        assertThat(uncalled).map(script -> script.substring("build/".length())).isSubsetOf(NO_TESTS);
    }

    /** The tag expressions of the suites. */
    private static List<String> groups(String kind, String script) {
        return find("-D" + kind + "\\.groups=('[^']+'|\\w+)", script);
    }

    /** Evaluates a tag expression without parentheses. */
    private static boolean selects(String expression, List<String> tags) {
        return find("([^|]+)", expression).stream().anyMatch(terms -> find("(!?\\w+)", terms).stream()
                .allMatch(term -> term.startsWith("!") != tags.contains(term.replace("!", ""))));
    }

    private static List<List<String>> subsets(List<String> tags) {
        List<List<String>> all = new ArrayList<>(List.of(List.of()));
        tags.stream().distinct().forEach(tag -> all
                .addAll(all.stream().map(some -> Stream.concat(some.stream(), Stream.of(tag)).toList()).toList()));
        return all;
    }

    /** A file without its comments. */
    private static String code(String file) throws IOException {
        return Files.readString(TidyTest.ROOT.resolve(file)).replaceAll("(?m)^ *#.*", "");
    }

    private static List<String> find(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
    }
}
