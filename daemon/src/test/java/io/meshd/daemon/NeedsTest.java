package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The sources of the tests and {@code build/programs.txt} agree, whatever this machine has installed. */
final class NeedsTest {
    private static final Pattern NEEDS = Pattern.compile("(?m)^ *@Needs\\(([^)]*)\\)");
    private static final Pattern FIRST_WORD_OF_TEXT = Pattern.compile("\"([a-z][\\w-]*)[\" ]");
    private static final Pattern TYPE = Pattern.compile("\\b([A-Z]\\w+)");
    private static final Pattern INHERITED = Pattern.compile("(?:@|extends )([A-Z]\\w+)");

    private final List<String> listed = TestPrograms.listed().stream().map(TestPrograms.Listed::name).toList();
    private final Map<String, String> sources = new TreeMap<>();
    private final Map<String, List<String>> named = new TreeMap<>();

    NeedsTest() throws IOException {
        for (Path file : TidyTest.javaFiles()) {
            if (file.toString().contains("/src/test/")) {
                sources.put(file.getFileName().toString().replace(".java", ""), Files.readString(file));
            }
        }
        sources.forEach((type, source) -> named.put(type,
                find(NEEDS, source).flatMap(names -> find(FIRST_WORD_OF_TEXT, names)).toList()));
    }

    @Test
    void theListHasExactlyTheProgramsThatTestsName() {
        assertThat(listed).as("build/programs.txt")
                .containsExactlyInAnyOrderElementsOf(namedBy(sources.keySet().stream()));
    }

    @Test
    void integrationTestsNameTheProgramsThatTheyStart() {
        List<String> unnamed = new ArrayList<>();
        sources.forEach((type, source) -> {
            if (type.endsWith("IT")) {
                Set<String> used = namedBy(find(TYPE, source).filter(other -> !other.matches(".*(IT|Test)")));
                find(FIRST_WORD_OF_TEXT, source).filter(listed::contains).forEach(used::add);
                used.removeAll(namedBy(Stream.concat(Stream.of(type), find(INHERITED, source))));
                used.forEach(program -> unnamed.add(type + " lacks @Needs(\"" + program + "\")"));
            }
        });
        assertThat(unnamed).isEmpty();
    }

    private Set<String> namedBy(Stream<String> types) {
        return types.flatMap(type -> named.getOrDefault(type, List.of()).stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Stream<String> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }
}
