package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Programs that were compiled against 0.2.0 still link. The file is what {@code javap -protected} printed of its API. */
final class ReleasedApiTest {

    private static final Pattern NAME = Pattern.compile("io\\.meshd[\\w.$]+");

    static Stream<List<String>> releasedTypes() throws IOException {
        return Stream.of(Files.readString(Path.of("src/test/resources/api-0.2.0.txt")).split("(?<=\\n})\\n"))
                .map(type -> type.lines().toList());
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("releasedTypes")
    void aTypeKeepsItsMembersAndAsksForNoFurtherOnes(List<String> released) {
        String name = NAME.matcher(released.getFirst()).results().findFirst().orElseThrow().group();
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);

        int status = ToolProvider.findFirst("javap").orElseThrow().run(out, out, "-protected", "-cp",
                System.getProperty("java.class.path"), name);

        assertThat(status).as(text.toString()).isZero();
        assertThat(text.toString().lines()).containsAll(released).filteredOn(line -> line.contains(" abstract "))
                .isSubsetOf(released);
    }
}
