package io.meshd.operator.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.operator.cli.DocumentCommandsTest;
import io.meshd.operator.cli.Shell;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ForeignWordsTest {
    private static final Pattern COMMAND = Pattern.compile("`meshd ([^`]+)`");

    private final Shell shell;

    ForeignWordsTest(@TempDir Path directory) {
        this.shell = new Shell(directory);
    }

    @ParameterizedTest
    @CsvSource({"login, join TOKEN", "logout, leave", "ip -4, status", "show wg0, status", "genkey, identity init",
            "help login, join TOKEN", "login --help, join TOKEN", "up --authkey=s3cret, join TOKEN",
            "up -authkey s3cret, join TOKEN", "--auth-key s3cret up, join TOKEN", "join --setup-key s3cret, invite",
            "up --advertise-routes=10.0.0.0/24, claim CIDR", "set --exit-node=gate, exit NAME",
            "up --detach --accept-routes, approve NAME", "set --hostname attic, rename NAME NEW",
            "exit-node list, exit", "service install, up --detach", "-test -config a.yml, config validate",
            "join 8056c2e21c000001, invite"})
    void whatUsersOfOtherProgramsTypeLeadsToOurCommand(String typed, String ours) {
        assertThat(shell.run(typed.split(" ", -1)).failed(2)).contains("`meshd " + ours + "`").doesNotContain("s3cret");
        assertThat(shell.started()).isEmpty();
    }

    /** A word that meshd has itself would never give its advice. */
    @Test
    void everyWordGivesItsAdvice() {
        for (ForeignWords.Advice advice : ForeignWords.ALL) {
            for (String word : advice.words()) {
                assertThat(shell.run((word.startsWith("-") ? "up " + word : word).split(" ", -1)).failed(2))
                        .endsWith(word + ": " + advice.text());
            }
        }
    }

    @Test
    void everyAdviceNamesCommandsThatMeshdAccepts() {
        for (ForeignWords.Advice advice : ForeignWords.ALL) {
            assertThat(COMMAND.matcher(advice.text()).results().map(found -> found.group(1))).as(advice.names())
                    .isNotEmpty().allSatisfy(
                            line -> assertThat(DocumentCommandsTest.fault(List.of(line.split(" ", -1)))).isNull());
        }
    }
}
