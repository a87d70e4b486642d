package io.meshd.operator.cli;

import io.meshd.identity.Suggestion;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandLines;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ForeignWords;
import io.meshd.operator.cli.common.GlobalOptions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Finds commands by their names and aliases. */
final class CommandTable {
    private static final int WORDS_MAX = 2;

    private final List<Command> commands;
    private final Map<String, Command> byName = new LinkedHashMap<>();

    CommandTable(List<Command> commands) {
        this.commands = List.copyOf(commands);
        for (Command command : commands) {
            Stream.concat(Stream.of(command.spec().name()), command.spec().aliases().stream()).forEach(name -> {
                if (byName.putIfAbsent(name, command) != null) {
                    throw new IllegalArgumentException("two commands are called " + name);
                }
            });
        }
    }

    /**
     * A command, and the number of typed words that name it.
     *
     * @param command the command
     * @param words   1 or 2
     */
    record Found(Command command, int words) {}

    /** Finds the command with the longest name that the words begin with; null if there is none. */
    @Nullable
    Found find(List<String> words) {
        for (int count = Math.min(WORDS_MAX, words.size()); count > 0; count--) {
            Command command = byName.get(String.join(" ", words.subList(0, count)));
            if (command != null) {
                return new Found(command, count);
            }
        }
        return null;
    }

    /** Separates the options in front of the command from the rest. Options of any command may stand there. */
    CommandLines.Split split(List<String> typed) {
        Predicate<String> takesValue = token -> options()
                .anyMatch(option -> option.hasArg() && isCalled(option, token));
        CommandLines.Split split = CommandLines.split(typed, takesValue);
        return split.words().size() < 2 ? split : joined(split, takesValue);
    }

    /** Also moves options from between the two words of a command, as in "trust --json list", to its front. */
    private CommandLines.Split joined(CommandLines.Split split, Predicate<String> takesValue) {
        String first = split.words().getFirst();
        CommandLines.Split rest = CommandLines.split(split.words().subList(1, split.words().size()), takesValue);
        return !rest.global().contains("--") && !rest.words().isEmpty()
                && byName.containsKey(first + " " + rest.words().getFirst())
                        ? new CommandLines.Split(Stream.concat(Stream.of(first), rest.words().stream()).toList(),
                                Stream.concat(split.global().stream(), rest.global().stream()).toList())
                        : split;
    }

    /** Returns the error for an option in front of the command that no command has; null if there is none. */
    @Nullable
    CommandException unknownOption(CommandLines.Split split) {
        List<String> names = options().filter(option -> option.getLongOpt() != null)
                .map(option -> "--" + option.getLongOpt()).distinct().toList();
        return split.global().stream().filter(token -> token.startsWith("--") && token.length() > 2)
                .map(token -> token.replaceFirst("=.*", "")).filter(token -> !names.contains(token)).findFirst()
                .map(token -> CommandException.usage("unknown option " + token + Suggestion.hint(token, names)
                        + " (see `meshd help`)"))
                .orElse(null);
    }

    private Stream<Option> options() {
        return commands.stream().flatMap(command -> GlobalOptions.of(command.spec()).stream());
    }

    private static boolean isCalled(Option option, String token) {
        return token.equals("-" + option.getOpt()) || token.equals("--" + option.getLongOpt());
    }

    /** Returns the descriptions of all commands, in the order of the reference. */
    List<CommandSpec> specs() {
        return commands.stream().map(Command::spec).toList();
    }

    /** Returns the commands of two words that begin with this word. */
    List<CommandSpec> group(String word) {
        return specs().stream().filter(spec -> spec.name().startsWith(word + " ")).toList();
    }

    /** Returns the error for words that name no command. */
    CommandException unknown(List<String> words) {
        CommandException foreign = ForeignWords.command(words);
        if (foreign != null) {
            return foreign;
        }
        String first = words.getFirst();
        List<CommandSpec> group = group(first);
        if (!group.isEmpty()) {
            List<String> seconds = byName.keySet().stream().filter(name -> name.startsWith(first + " "))
                    .map(name -> name.substring(first.length() + 1)).toList();
            String all = String.join(", ", seconds);
            return CommandException.usage(words.size() == 1
                    ? "`meshd " + first + "` needs a command: " + all
                    : "`meshd " + first + "` has no command " + words.get(1) + ", only " + all
                            + Suggestion.hint(words.get(1), seconds));
        }
        List<String> names = new ArrayList<>(byName.keySet());
        for (CommandSpec spec : specs()) {
            int blank = spec.name().indexOf(' ');
            names.add(blank < 0 ? spec.name() : spec.name().substring(0, blank));
        }
        return CommandException
                .usage("unknown command " + first + Suggestion.hint(first, names) + " (see `meshd help`)");
    }
}
