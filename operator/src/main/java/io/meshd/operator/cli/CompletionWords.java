package io.meshd.operator.cli;

import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Placeholder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.cli.Option;

/**
 * The words, options and arguments that can follow each beginning of a command line.
 *
 * @param places by the words typed so far, such as {@code ""}, {@code "identity"} and {@code "identity init"}
 */
record CompletionWords(Map<String, Place> places) {
    private static final String HELP = GlobalOptions.HELP;

    CompletionWords {
        places = Map.copyOf(places);
    }

    /**
     * What can follow one beginning.
     *
     * @param words     words that continue the command
     * @param options   possible options
     * @param arguments positional arguments, in their order
     * @param open      whether the last argument may be repeated
     */
    record Place(List<Word> words, List<Option> options, List<Placeholder> arguments, boolean open) {
        Place {
            words = List.copyOf(words);
            options = List.copyOf(options);
            arguments = List.copyOf(arguments);
        }
    }

    /**
     * A word that continues a command.
     *
     * @param text    the word
     * @param summary its explanation
     */
    record Word(String text, String summary) {}

    /** Computes the words for these commands. */
    static CompletionWords of(List<CommandSpec> specs) {
        Map<String, String> names = new LinkedHashMap<>();
        specs.forEach(spec -> names.put(spec.name(), spec.summary()));
        specs.forEach(spec -> spec.aliases().forEach(alias -> names.put(alias, "The same as " + spec.name() + ".")));
        Map<String, Place> places = new LinkedHashMap<>();
        List<Word> first = new ArrayList<>(following("", names));
        List<Word> helped = List.copyOf(first);
        first.add(new Word(HELP, "Explain a command."));
        places.put("", new Place(first, GlobalOptions.everywhere(), List.of(), false));
        places.put(HELP, new Place(helped, List.of(HelpText.ALL), List.of(), false));
        for (Word word : helped) {
            List<Word> second = following(word.text() + " ", names);
            places.put(word.text(), new Place(second, GlobalOptions.everywhere(), List.of(), false));
            if (!second.isEmpty()) {
                places.put(HELP + " " + word.text(), new Place(second, List.of(), List.of(), false));
            }
        }
        for (CommandSpec spec : specs) {
            List<Placeholder> arguments = Placeholder.all(spec.arguments());
            for (String name : names(spec)) {
                places.put(name, new Place(following(name + " ", names), GlobalOptions.of(spec), arguments,
                        spec.most() > arguments.size()));
            }
        }
        return new CompletionWords(places);
    }

    Place place(String path) {
        return places.getOrDefault(path, new Place(List.of(), List.of(), List.of(), false));
    }

    private static List<String> names(CommandSpec spec) {
        return Stream.concat(Stream.of(spec.name()), spec.aliases().stream()).toList();
    }

    /** Returns each word that follows the beginning in any name. The summary of a group lists its commands. */
    private static List<Word> following(String beginning, Map<String, String> names) {
        Map<String, String> words = new LinkedHashMap<>();
        names.keySet().stream().filter(name -> name.startsWith(beginning))
                .map(name -> name.substring(beginning.length()))
                .map(rest -> rest.split(" ", 2)[0]).distinct().forEach(word -> {
                    String whole = beginning + word;
                    words.put(word, names.containsKey(whole)
                            ? names.getOrDefault(whole, "")
                            : names.keySet().stream().filter(name -> name.startsWith(whole + " "))
                                    .map(name -> name.substring(whole.length() + 1)).collect(Collectors.joining(", ")));
                });
        return words.entrySet().stream().map(entry -> new Word(entry.getKey(), entry.getValue())).toList();
    }

    /** The option as it is typed, such as {@code --home} or {@code -c}; the long name is first. */
    static List<String> names(Option option) {
        Stream<String> longName = option.getLongOpt() == null ? Stream.empty() : Stream.of("--" + option.getLongOpt());
        Stream<String> shortName = option.getOpt() == null ? Stream.empty() : Stream.of("-" + option.getOpt());
        return Stream.concat(longName, shortName).toList();
    }
}
