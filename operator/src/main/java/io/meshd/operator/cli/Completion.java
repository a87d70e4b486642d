package io.meshd.operator.cli;

import io.meshd.config.TrustStore;
import io.meshd.config.files.Home;
import io.meshd.config.files.UserHome;
import io.meshd.identity.NodeName;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Placeholder;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/**
 * Computes the completions of a command line. The completion scripts of all shells ask for them by
 * {@code meshd __complete WORD…}, with all words after {@code meshd}; the word under the cursor is the last.
 */
final class Completion {
    /** The name of the command. No help shows it. */
    static final String COMMAND = "__complete";
    /** Tells the shell to offer file names as well. */
    static final String FILES = ":file";
    /** Tells the shell to offer directory names as well. */
    static final String DIRECTORIES = ":directory";

    private final CompletionWords vocabulary;
    private final CommandEnvironment environment;
    private String command = "";
    private @Nullable Option option;
    private int arguments;
    private String home;
    private String network = "";

    Completion(List<CommandSpec> specs, CommandEnvironment environment) {
        this.vocabulary = CompletionWords.of(specs);
        this.environment = environment;
        this.home = environment.variables().getOrDefault(Home.VARIABLE, "");
    }

    /**
     * Returns each possible last word, followed by a tab and its summary. {@link #FILES} or {@link #DIRECTORIES} can be
     * among them.
     */
    List<String> after(List<String> typed) {
        if (typed.isEmpty()) {
            return List.of();
        }
        typed.subList(0, typed.size() - 1).forEach(this::read);
        String last = typed.getLast();
        int equals = last.startsWith("--") ? last.indexOf('=') : -1;
        if (option == null && equals > 0) {
            Option named = option(last.substring(0, equals));
            return named == null ? List.of() : values(Placeholder.of(named.getArgName()), last.substring(equals + 1));
        }
        if (option != null) {
            return values(Placeholder.of(option.getArgName()), last);
        }
        CompletionWords.Place place = vocabulary.place(command);
        if (last.startsWith("-")) {
            return place.options().stream().flatMap(known -> CompletionWords.names(known).stream()
                    .filter(name -> name.startsWith(last)).map(name -> name + "\t" + known.getDescription())).toList();
        }
        List<String> offered = new ArrayList<>();
        if (arguments == 0) {
            place.words().stream().filter(word -> word.text().startsWith(last))
                    .forEach(word -> offered.add(word.text() + "\t" + word.summary()));
        }
        List<Placeholder> places = place.arguments();
        if (!places.isEmpty() && (arguments < places.size() || place.open())) {
            offered.addAll(values(places.get(Math.min(arguments, places.size() - 1)), last));
        }
        return List.copyOf(offered);
    }

    /** Processes a word before the last one. */
    private void read(String word) {
        String longer = (command + " " + word).strip();
        if (option != null) {
            home = GlobalOptions.HOME.equals(option.getLongOpt()) ? word : home;
            network = GlobalOptions.NETWORK.equals(option.getLongOpt()) ? word : network;
            option = null;
        } else if (word.startsWith("--" + GlobalOptions.HOME + "=")) {
            home = word.substring(word.indexOf('=') + 1);
        } else if (word.startsWith("--" + GlobalOptions.NETWORK + "=")) {
            network = word.substring(word.indexOf('=') + 1);
        } else if (word.startsWith("-")) {
            Option named = option(word);
            option = named != null && named.hasArg() ? named : null;
        } else if (arguments == 0 && vocabulary.places().containsKey(longer)) {
            command = longer;
        } else {
            arguments++;
        }
    }

    private @Nullable Option option(String name) {
        return vocabulary.place(command).options().stream().filter(known -> CompletionWords.names(known).contains(name))
                .findFirst().orElse(null);
    }

    private List<String> values(Placeholder placeholder, String beginning) {
        return switch (placeholder) {
            case Placeholder.Words(var words) -> described(words.stream(), beginning);
            case Placeholder.File() -> List.of(FILES);
            case Placeholder.Directory() -> List.of(DIRECTORIES);
            case Placeholder.Peer(var words) -> described(Stream.concat(peers(), words.stream()), beginning);
            case Placeholder.Network() -> described(networks(), beginning);
            case Placeholder.Anything() -> List.of();
        };
    }

    private static List<String> described(Stream<String> words, String beginning) {
        return words.filter(word -> word.startsWith(beginning)).map(word -> word + "\t").toList();
    }

    /** Returns the names of the trust files, which are those of the peers. Every user of the command may read them. */
    private Stream<String> peers() {
        try {
            Home files = NodeName.isValid(network) ? first().network(network) : first();
            return files.trustDirectories().stream()
                    .flatMap(directory -> TrustStore.files(directory, NodeName::isValid).stream())
                    .map(TrustStore::name).distinct().sorted();
        } catch (InvalidPathException _) {
            return Stream.empty();
        }
    }

    private Stream<String> networks() {
        try {
            return first().networks().stream();
        } catch (IOException | InvalidPathException _) {
            return Stream.empty();
        }
    }

    private Home first() {
        String expanded = home.startsWith("~/")
                ? environment.variables().getOrDefault("HOME", "") + home.substring(1)
                : home;
        return home.isEmpty()
                ? UserHome.orSystem(environment.variables(), false)
                : Home.at(environment.workingDirectory().resolve(expanded));
    }
}
