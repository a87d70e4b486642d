package io.meshd.operator.cli.common;

import java.util.ArrayList;
import java.util.List;
import org.apache.commons.cli.Option;

/**
 * Describes a command. Parsing, help and completion all use only this description.
 *
 * @param name      one word, or two such as "identity init"
 * @param aliases   other names of the command
 * @param summary   one line for the list of commands
 * @param arguments the positional arguments as usage shows them, such as "NAME" or "[PEER]"; empty if there are none
 * @param most      largest number of positional arguments
 * @param least     smallest number of positional arguments
 * @param details   further lines of help; often none
 * @param reports   whether the command has {@code --format}
 * @param options   its own options
 * @param examples  at least two
 */
public record CommandSpec(String name, List<String> aliases, String summary, String arguments, int least, int most,
        List<String> details, boolean reports, List<Option> options, List<Example> examples) {
    public CommandSpec {
        aliases = List.copyOf(aliases);
        details = List.copyOf(details);
        options = List.copyOf(options);
        examples = List.copyOf(examples);
    }

    /**
     * An example for the help.
     *
     * @param command the command line to type
     * @param meaning what it does
     */
    public record Example(String command, String meaning) {}

    /** Creates a command without arguments, options or report. The methods below add them. */
    public static CommandSpec of(String name, String summary) {
        return new CommandSpec(name, List.of(), summary, "", 0, 0, List.of(), false, List.of(), List.of());
    }

    public CommandSpec aliased(String... others) {
        return new CommandSpec(name, List.of(others), summary, arguments, least, most, details, reports, options,
                examples);
    }

    public CommandSpec taking(String usage, int atLeast, int atMost) {
        return new CommandSpec(name, aliases, summary, usage, atLeast, atMost, details, reports, options, examples);
    }

    public CommandSpec saying(String... lines) {
        return new CommandSpec(name, aliases, summary, arguments, least, most, List.of(lines), reports, options,
                examples);
    }

    public CommandSpec reporting() {
        return new CommandSpec(name, aliases, summary, arguments, least, most, details, true, options, examples);
    }

    public CommandSpec with(Option... own) {
        return new CommandSpec(name, aliases, summary, arguments, least, most, details, reports, List.of(own),
                examples);
    }

    public CommandSpec example(String command, String meaning) {
        List<Example> longer = new ArrayList<>(examples);
        longer.add(new Example(command, meaning));
        return new CommandSpec(name, aliases, summary, arguments, least, most, details, reports, options, longer);
    }

    /** An option without value. */
    public static Option flag(String longName, String description) {
        return Option.builder().longOpt(longName).desc(description).get();
    }

    /** An option with a value. */
    public static Option value(String longName, String argument, String description) {
        return Option.builder().longOpt(longName).hasArg().argName(argument).desc(description).get();
    }

    /** An option that may be given several times, each time with a value. */
    public static Option values(String longName, String argument, String description) {
        return Option.builder().longOpt(longName).hasArg().argName(argument).type(List.class)
                .desc(description + "; may be repeated").get();
    }

    /** Whether the option may be given several times. */
    static boolean isRepeatable(Option option) {
        return List.class.equals(option.getType());
    }

    /** An option with a value and a short name. */
    public static Option value(String shortName, String longName, String argument, String description) {
        return Option.builder(shortName).longOpt(longName).hasArg().argName(argument).desc(description).get();
    }
}
