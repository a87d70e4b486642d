package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.operator.cli.common.CommandSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the lists of commands, and that all help fits the terminal. */
final class HelpTest {
    private static final List<CommandSpec> SPECS = Commands.table((_, _, _) -> {}).specs();

    private final Shell shell;

    HelpTest(@TempDir Path directory) {
        this.shell = new Shell(directory);
    }

    private static String flat(String text) {
        return text.replaceAll("\\s+", " ");
    }

    @Test
    void shortListFitsOneScreenWithThePrompt() {
        String help = shell.run("help").done().out();

        assertThat(help.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 80);
        assertThat(help).containsSubsequence("First steps:\n  up ", "  invite ", "  join ", "Every day:\n  status ",
                "  doctor ", "`meshd help --all`");
        assertThat(Stream.of("--help", "-h", "help help", "help --help"))
                .allSatisfy(line -> assertThat(shell.run(line.split(" ", -1)).done().out()).isEqualTo(help));
    }

    @Test
    void fullListHasEveryCommandInOneGroup() {
        String help = shell.run("help", "--all").done().out();

        assertThat(CommandGroup.ALL.stream().flatMap(group -> group.names().stream()))
                .containsExactlyInAnyOrderElementsOf(SPECS.stream().map(CommandSpec::name).toList());
        assertThat(SPECS).allSatisfy(spec -> assertThat(flat(help)).contains(spec.name() + " " + spec.summary()));
        assertThat(help).contains("--home DIR");
        assertThat(Stream.of("help -a", "help all", "--help --all", "--all help"))
                .allSatisfy(line -> assertThat(shell.run(line.split(" ", -1)).done().out()).isEqualTo(help));
    }

    @ParameterizedTest
    @ValueSource(ints = {40, 60, 80})
    void helpBreaksBetweenWordsAndKeepsExamplesWhole(int columns) {
        shell.atTerminal().with("COLUMNS", Integer.toString(columns));
        for (CommandSpec spec : SPECS) {
            String help = shell.run(("help " + spec.name()).split(" ", -1)).done().out();
            List<String> examples = spec.examples().stream().map(example -> "  " + example.command()).toList();

            assertThat(help).contains(examples);
            assertThat(flat(help)).contains(spec.summary(), flat(String.join(" ", spec.details())).strip());
            assertThat(spec.options()).allSatisfy(option -> assertThat(flat(help)).contains(option.getDescription()));
            assertThat(help.lines().filter(line -> line.length() > columns && !examples.contains(line)))
                    .as(spec.name()).allMatch(line -> line.matches(" *(`[^`]+`\\S*|\\S+)"), "one word or command");
        }
        assertThat(shell.run("help", "--all").done().out().lines()).allMatch(line -> line.length() <= columns);
    }

    @Test
    void optionsWithTwoMeaningsSayWhichOneApplies() {
        assertThat(flat(shell.run("help", "config", "init").out())).contains("--network ID ID of the mesh",
                "In all other commands");
        assertThat(flat(shell.run("help", "status").out())).contains("(not its ID)");
        assertThat(flat(shell.run("help", "up").out())).contains("--open open this host", "`meshd down --open`");
        assertThat(flat(shell.run("help", "down").out())).contains("--open open internet access", "`meshd up --open`");
    }

    @Test
    void referencesSayHost() {
        References.files(SPECS).forEach((name, text) -> assertThat(text).as(name)
                .doesNotContainPattern("(?<![Ee]xit )(?<![\\[-])\\b[Nn]odes?\\b(?!\\.\\w)"));
    }
}
