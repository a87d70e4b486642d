package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.Config;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.CrashingDisk;
import io.meshd.config.files.Home;
import io.meshd.operator.Schemas;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.NodeRunner;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Runs command lines in this JVM as a shell would, with their own home and working directory. */
public final class Shell {
    private final Path directory;
    private final Map<String, String> variables = new HashMap<>();
    private final List<Started> started = new ArrayList<>();
    private Supplier<InputStream> input = InputStream::nullInputStream;
    private Path workingDirectory;
    private boolean terminal;
    private boolean isOutputClosed;
    private boolean isOutputDiscarded;
    private Instant now = Instant.parse("2026-11-21T12:00:00Z");
    private NodeRunner runner = (home, config, ready) -> {
        started.add(new Started(home, config, config.load()));
        ready.accept("ready");
    };

    /** All files of the shell are in this directory. */
    public Shell(Path directory) {
        this.directory = directory;
        this.workingDirectory = directory;
        variables.put(Home.VARIABLE, directory.resolve("home").toString());
    }

    /**
     * The arguments with which `up` started a node.
     *
     * @param home   its home
     * @param loader reads its configuration
     * @param config the configuration that was read
     */
    public record Started(Home home, ConfigLoader loader, Config config) {}

    /**
     * The result of a command.
     *
     * @param status exit status
     * @param out    standard output
     * @param err    standard error
     */
    public record Outcome(int status, String out, String err) {
        public JsonNode json() throws JacksonException {
            return new ObjectMapper().readTree(out);
        }

        public Outcome done() {
            assertThat(status).as("status; stderr: %s", err).isZero();
            return this;
        }

        /** The one line on stderr of a command that failed with this status. */
        public String failed(int expected) {
            assertThat(status).as("status; stdout: %s stderr: %s", out, err).isEqualTo(expected);
            assertThat(out).isEmpty();
            assertThat(err.lines()).hasSize(1);
            assertThat(err).startsWith("error: ");
            return err.strip().substring("error: ".length());
        }
    }

    public Home home() {
        return Home.at(directory.resolve("home"));
    }

    public Path directory() {
        return directory;
    }

    public List<Started> started() {
        return started;
    }

    public Shell with(String variable, String value) {
        variables.put(variable, value);
        return this;
    }

    public Shell without(String variable) {
        variables.remove(variable);
        return this;
    }

    public Shell atTerminal() {
        terminal = true;
        return this;
    }

    /** Makes each write to standard output fail, as with a broken pipe or a full disk. */
    public Shell withClosedOutput() {
        isOutputClosed = true;
        return this;
    }

    /** Tells commands that standard output is /dev/null. */
    public Shell withDiscardedOutput() {
        isOutputDiscarded = true;
        return this;
    }

    public Shell at(String instant) {
        now = Instant.parse(instant);
        return this;
    }

    public Shell typing(String text) {
        input = () -> new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return this;
    }

    /** Types a text so slowly that no further input is ever waiting. */
    public Shell typingLineByLine(String text) {
        input = () -> new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int available() {
                return 0;
            }
        };
        return this;
    }

    /** Types a text and does not end the input. A command that reads further would wait for ever, so it fails. */
    public Shell typingWithoutEnd(String text) {
        input = () -> new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int read() {
                assertThat(available()).as("typed bytes that are left").isPositive();
                return super.read();
            }

            @Override
            public synchronized int read(byte[] bytes, int offset, int length) {
                assertThat(available()).as("typed bytes that are left").isPositive();
                return super.read(bytes, offset, length);
            }
        };
        return this;
    }

    /** Makes all later commands use this disk. */
    public Shell onDisk(CrashingDisk disk) {
        workingDirectory = disk.path(directory);
        return this;
    }

    public Shell running(NodeRunner other) {
        runner = other;
        return this;
    }

    public Outcome run(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        PrintStream results = new PrintStream(out, true, StandardCharsets.UTF_8);
        if (isOutputClosed) {
            results.close();
        }
        CommandEnvironment environment = new CommandEnvironment(input.get(), results,
                new PrintStream(err, true, StandardCharsets.UTF_8),
                variables, workingDirectory, terminal, terminal, terminal, isOutputDiscarded, () -> now);
        int status = new Cli(runner, environment).run(List.of(arguments));
        requireSchema(List.of(arguments), out.toString(StandardCharsets.UTF_8));
        return new Outcome(status, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    /** Checks JSON output against the schema of its command. */
    private void requireSchema(List<String> arguments, String out) {
        CommandTable.Found found = Commands.table(runner).find(Commands.table(runner).split(arguments).words());
        if (out.startsWith("{") && found != null) {
            Schemas.requireValid(found.command().spec().name(), out);
        }
    }
}
