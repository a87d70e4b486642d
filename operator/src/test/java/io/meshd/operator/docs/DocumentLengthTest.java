package io.meshd.operator.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the pages for users short enough to read. A new page in {@code docs} counts unless it is listed here. */
final class DocumentLengthTest {
    private static final long WORDS_LIMIT = 20_000;
    private static final Set<String> NOT_COUNTED = Set.of("docs/security.md", "docs/architecture.md",
            "docs/protocol.md", "docs/cli.md", "docs/configuration.md", "docs/control.md");
    /** As {@code wc -w} counts. */
    private static final Pattern WORD = Pattern.compile("\\S+");

    @Test
    void thePagesForUsersStayUnderTheLimit() throws IOException {
        Map<String, Long> words = new TreeMap<>();
        for (Page page : Page.all()) {
            if (page.path().matches("docs/[^/]+\\.md") && !NOT_COUNTED.contains(page.path())) {
                words.put(page.path(), WORD.matcher(Files.readString(page.file())).results().count());
            }
        }

        assertThat(words.values().stream().mapToLong(Long::longValue).sum()).as("sum of the words in %s", words)
                .isPositive().isLessThan(WORDS_LIMIT);
    }
}
