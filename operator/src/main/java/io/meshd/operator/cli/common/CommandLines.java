package io.meshd.operator.cli.common;

import io.meshd.identity.Suggestion;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.commons.cli.CommandLine;
import org.apache.commons.cli.DefaultParser;
import org.apache.commons.cli.MissingArgumentException;
import org.apache.commons.cli.Option;
import org.apache.commons.cli.ParseException;
import org.apache.commons.cli.UnrecognizedOptionException;

/** Splits a command line into command, options and arguments. */
public final class CommandLines {
    private CommandLines() {}

    /**
     * A command line, with the command's words separate from the options in front of them.
     *
     * @param words  all tokens from the first one that is not an option
     * @param global options in front of the command, with their values
     */
    public record Split(List<String> words, List<String> global) {
        /** Returns all tokens after the first {@code count} words, the global options first. */
        public List<String> after(int count) {
            return Stream.concat(global.stream(), words.stream().skip(count)).toList();
        }

        /** Whether an option for help stands before a {@code --}. */
        public boolean asksForHelp() {
            return asksFor("-h") || asksFor("--" + GlobalOptions.HELP);
        }

        /** Whether the option stands before a {@code --}. */
        public boolean asksFor(String option) {
            return Stream.concat(global.stream(), words.stream()).takeWhile(token -> !"--".equals(token))
                    .anyMatch(option::equals);
        }
    }

    /**
     * Splits at the first word that is neither an option nor an option's value.
     *
     * @param takesValue whether the word after this option is its value
     */
    public static Split split(List<String> typed, Predicate<String> takesValue) {
        List<String> global = new ArrayList<>();
        int at = 0;
        while (at < typed.size() && typed.get(at).startsWith("-")) {
            String token = typed.get(at++);
            global.add(token);
            if (takesValue.test(token) && at < typed.size()) {
                global.add(typed.get(at++));
            }
        }
        return new Split(typed.subList(at, typed.size()), global);
    }

    /**
     * Parses the options and arguments of one command.
     *
     * @throws CommandException if the command does not accept an option or argument
     */
    public static CommandLine parse(CommandSpec spec, List<String> tokens) throws CommandException {
        CommandLine line;
        try {
            line = DefaultParser.builder().setAllowPartialMatching(false).setStripLeadingAndTrailingQuotes(false).get()
                    .parse(GlobalOptions.parsed(spec), tokens.toArray(String[]::new));
        } catch (UnrecognizedOptionException e) {
            throw unknown(spec, String.valueOf(e.getOption()));
        } catch (MissingArgumentException e) {
            Option option = e.getOption();
            throw usage(spec, "option " + name(option) + " needs a value: " + option.getArgName());
        } catch (ParseException e) {
            throw usage(spec, String.valueOf(e.getMessage()));
        }
        int given = line.getArgList().size();
        if (given < spec.least()) {
            throw usage(spec, "`meshd " + spec.name() + "` needs " + spec.arguments());
        }
        if (given > spec.most()) {
            String unexpected = line.getArgList().get(spec.most());
            throw usage(spec, "unexpected argument " + unexpected
                    + (unexpected.toLowerCase(Locale.ROOT).endsWith(".toml") ? "; use -c for a configuration" : ""));
        }
        requireFixedWords(spec, line);
        requireOneValue(spec, line);
        return line;
    }

    /** Refuses two different values of one option, because only one could count, and the user would not see which. */
    private static void requireOneValue(CommandSpec spec, CommandLine line) throws CommandException {
        for (Option option : line.getOptions()) {
            List<String> values = option.hasArg() && !CommandSpec.isRepeatable(option)
                    ? Stream.of(line.getOptionValues(option)).distinct().toList()
                    : List.of();
            if (values.size() > 1) {
                throw usage(spec, "option " + name(option) + " is given twice, with \"" + values.get(0) + "\" and \""
                        + values.get(1) + "\"; give only one");
            }
        }
    }

    /** Refuses any other value where the usage lists the words to choose from, such as text|json. */
    private static void requireFixedWords(CommandSpec spec, CommandLine line) throws CommandException {
        for (Option option : line.getOptions()) {
            if (option.hasArg() && Placeholder.of(option.getArgName()) instanceof Placeholder.Words(var words)) {
                requireOneOf(spec, "option --" + option.getLongOpt() + ": ", option.getValue(), words);
            }
        }
        List<Placeholder> places = Placeholder.all(spec.arguments());
        for (int i = 0; i < Math.min(places.size(), line.getArgList().size()); i++) {
            if (places.get(i) instanceof Placeholder.Words(var words)) {
                requireOneOf(spec, "", line.getArgList().get(i), words);
            }
        }
    }

    private static void requireOneOf(CommandSpec spec, String where, String given, List<String> words)
            throws CommandException {
        if (!words.contains(given.toLowerCase(Locale.ROOT))) {
            String last = words.getLast();
            String expected = String.join(", ", words.subList(0, words.size() - 1)) + " or " + last;
            throw usage(spec, where + "expected " + expected + ", found \"" + given + "\""
                    + Suggestion.hint(given, words));
        }
    }

    private static CommandException unknown(CommandSpec spec, String token) {
        String option = token.contains("=") ? token.substring(0, token.indexOf('=')) : token;
        List<String> known = GlobalOptions.of(spec).stream().map(CommandLines::name).toList();
        CommandException foreign = ForeignWords.option(List.of(option));
        return foreign == null ? usage(spec, "unknown option " + option + Suggestion.hint(option, known)) : foreign;
    }

    static CommandException usage(CommandSpec spec, String what) {
        return CommandException.usage(what + " (see `" + ("meshd help " + spec.name()).strip() + "`)");
    }

    private static String name(Option option) {
        return option.getLongOpt() == null ? "-" + option.getOpt() : "--" + option.getLongOpt();
    }
}
