package io.meshd.operator.cli;

import io.meshd.config.files.Home;
import io.meshd.config.files.ShellText;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.trust.DevicePlan;
import io.meshd.operator.cli.trust.QrText;
import io.meshd.operator.web.PageCommands;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the commands of the page in the process of {@code meshd web}, with its options for home and network. */
final class InProcessCommands implements PageCommands {
    private final NodeRunner runner;
    private final CommandEnvironment environment;
    private final List<String> options = new ArrayList<>();

    InProcessCommands(NodeRunner runner, Invocation invocation) throws CommandException {
        this.runner = runner;
        this.environment = invocation.environment();
        Home home = invocation.home();
        if (home.directory() != null) {
            options.addAll(List.of("--" + GlobalOptions.HOME, home.directory().toString()));
        }
        if (home.network() != null) {
            options.addAll(List.of("--" + GlobalOptions.NETWORK, home.network()));
        }
        Path config = invocation.configFile();
        if (config != null) {
            options.addAll(List.of("-c", config.toString()));
        }
    }

    @Override
    public Outcome run(List<String> arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int status = new Cli(runner, new CommandEnvironment(InputStream.nullInputStream(),
                new PrintStream(out, true, StandardCharsets.UTF_8), new PrintStream(err, true, StandardCharsets.UTF_8),
                environment.variables(), environment.workingDirectory(), false, environment.clock()))
                .run(Stream.concat(options.stream(), arguments.stream()).toList());
        return new Outcome(status, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    @Override
    public String program() {
        boolean needsSudo = !options.contains("--" + GlobalOptions.HOME)
                || environment.variables().containsKey("SUDO_UID");
        return (needsSudo ? "sudo " : "")
                + Stream.concat(Stream.of("meshd"), options.stream()).map(ShellText::word)
                        .collect(Collectors.joining(" "));
    }

    @Override
    public List<String> code(String configuration) {
        return QrText.rows(DevicePlan.bare(configuration));
    }
}
