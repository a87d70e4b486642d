package io.meshd.operator.cli;

import io.meshd.config.ConfigException;
import io.meshd.config.Problem;
import io.meshd.config.files.EditLock;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.HomeCommands;
import io.meshd.control.ControlException;
import io.meshd.control.NotRunningException;
import io.meshd.control.Version;
import io.meshd.identity.SecretText;
import io.meshd.netio.dns.HostsFile;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandLines;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.ForeignWords;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.LineBreaks;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.NotRunning;
import io.meshd.operator.cli.daemon.HostsCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.apache.commons.cli.CommandLine;

/** Runs one command line. Prints each error, and turns it into an exit status. */
public final class Cli {
    private static final String TRACE_VARIABLE = "MESHD_TRACE";

    private final CommandTable table;
    private final CommandEnvironment environment;
    /** Completes the commands in error messages with the options for the home of the running command. */
    private HomeCommands commands = new HomeCommands(Home.system(), null);

    /**
     * Creates the command-line program.
     *
     * @param runner      runs the node for {@code up}
     * @param environment streams, environment variables and clock of the program
     */
    public Cli(NodeRunner runner, CommandEnvironment environment) {
        this.table = Commands.table(runner);
        this.environment = environment;
    }

    /** Runs the command that the arguments name. Returns the exit status, see {@link ExitStatus}. */
    public int run(List<String> arguments) {
        if (!arguments.isEmpty() && arguments.getFirst().equals(Completion.COMMAND)) {
            new Completion(table.specs(), environment).after(arguments.subList(1, arguments.size()))
                    .forEach(environment.out()::println);
            return ExitStatus.DONE;
        }
        try {
            if (!arguments.isEmpty() && arguments.getFirst().equals(HostsCommand.COMMAND)) {
                HostsCommand.run(Home.system(), new HostsFile(HostsFile.OF_THIS_HOST),
                        arguments.subList(1, arguments.size()));
                return ExitStatus.DONE;
            }
            return dispatch(table.split(arguments));
        } catch (CommandException e) {
            complain(String.valueOf(e.getMessage()));
            return e.status();
        } catch (ConfigException e) {
            e.problems().stream().map(Problem::toString).forEach(this::complain);
            return ExitStatus.USAGE;
        } catch (ControlException e) {
            complain(String.valueOf(e.getMessage()));
            e.problems().forEach(this::complain);
            return status(e.code());
        } catch (IOException e) {
            complain(FileException.line(e));
            return ExitStatus.FAILED;
        } catch (InterruptedException _) {
            complain("interrupted");
            return ExitStatus.FAILED;
        } catch (RuntimeException e) {
            complain("internal error, please report it (" + TRACE_VARIABLE + "=1 shows where): " + e);
            if (environment.variables().containsKey(TRACE_VARIABLE)) {
                StringWriter trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                environment.err().print(SecretText.hide(trace.toString()));
            }
            return ExitStatus.FAILED;
        }
    }

    private int dispatch(CommandLines.Split split)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        List<String> words = split.words();
        if (words.isEmpty()) {
            return withoutCommand(split);
        }
        if (words.getFirst().equals("help")) {
            // `meshd help help` and `meshd help --help` print the same as `meshd help`.
            List<String> about = words.stream().skip(1).filter(word -> !word.startsWith("-") && !word.equals("help"))
                    .toList();
            return about.isEmpty() || about.equals(List.of(HelpText.ALL.getLongOpt()))
                    ? list(!about.isEmpty() || asksForAll(split))
                    : help(about);
        }
        CommandTable.Found found = table.find(words);
        if (split.asksForHelp()) {
            return help(found == null ? words.subList(0, 1) : words.subList(0, found.words()));
        }
        if (found == null) {
            CommandException foreign = ForeignWords.option(split.after(0));
            CommandException option = foreign == null ? table.unknownOption(split) : foreign;
            throw option == null ? table.unknown(words) : option;
        }
        if (split.asksFor("--" + GlobalOptions.VERSION)) {
            return printVersion();
        }
        Command command = found.command();
        CommandLine line = CommandLines.parse(command.spec(), command.rewrite(split.after(found.words())));
        Invocation invocation = new Invocation(command.spec(), line, environment);
        commands = invocation.commands();
        try (EditLock _ = command.edits(invocation) ? EditLock.acquire(invocation.home(), EditLock.PATIENCE) : null) {
            if (command.edits(invocation)) {
                invocation.home().requireNoRestore();
            }
            return command.run(invocation);
        } catch (NotRunningException _) {
            throw CommandException.failed(NotRunning.message(invocation.home(), invocation.configFile()));
        }
    }

    private int withoutCommand(CommandLines.Split split) throws CommandException {
        if (split.asksFor("--" + GlobalOptions.VERSION)) {
            return printVersion();
        }
        if (split.asksForHelp()) {
            return list(asksForAll(split));
        }
        if (!split.global().isEmpty()) {
            // The user probably mistyped an option in front, rather than forgot the command. So report the option.
            CommandLines.parse(CommandSpec.of("", ""), split.global());
        }
        environment.err().print(new HelpText(environment.errorColumns()).overview(table.specs()));
        return ExitStatus.USAGE;
    }

    private static boolean asksForAll(CommandLines.Split split) {
        return CompletionWords.names(HelpText.ALL).stream().anyMatch(split::asksFor);
    }

    private int list(boolean isAll) {
        HelpText help = new HelpText(environment.columns());
        environment.out().print(isAll ? help.all(table.specs()) : help.overview(table.specs()));
        return ExitStatus.DONE;
    }

    private int help(List<String> words) throws CommandException {
        HelpText help = new HelpText(environment.columns());
        CommandTable.Found found = table.find(words);
        List<CommandSpec> group = table.group(words.getFirst());
        if (found != null && found.words() == words.size()) {
            environment.out().print(help.of(found.command().spec()));
        } else if (words.size() == 1 && !group.isEmpty()) {
            environment.out().print(help.group(words.getFirst(), group));
        } else if (found != null && group.isEmpty()) {
            throw CommandException.usage("`meshd " + words.getFirst() + "` has no command " + words.getLast()
                    + " (see `meshd help " + words.getFirst() + "`)");
        } else {
            throw table.unknown(words);
        }
        return ExitStatus.DONE;
    }

    private int printVersion() {
        environment.out().println("meshd " + Version.text());
        return ExitStatus.DONE;
    }

    private void complain(String message) {
        environment.err().println(
                LineBreaks.text("error: " + commands.in(SecretText.hide(message)), environment.errorColumns()));
    }

    private static int status(ControlException.Code code) {
        return switch (code) {
            case INVALID_ARGUMENT, INVALID_CONFIG -> ExitStatus.USAGE;
            case MALFORMED, UNSUPPORTED_VERSION, UNKNOWN_COMMAND, NOT_FOUND, FORBIDDEN, BUSY, TIMEOUT, FAILED ->
                ExitStatus.FAILED;
        };
    }
}
