package io.meshd.operator.cli.services;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The certificates of Chromium, or of one profile of Firefox.
 *
 * @param asUser what runs a program as its owner. Root must write nothing into a user's directory
 */
record NssDatabase(Path directory, List<String> asUser, String certutil) implements RootStore {

    private static final String FILE = "cert9.db";
    private static final Pattern TRUSTED = Pattern.compile("^(.*\\S) +\\w*C\\w*,\\w*,\\w* *$", Pattern.MULTILINE);
    /** Every Chromium that sees this database uses it, and abandons its other one with the user's certificates. */
    private static final String OLD_OF_CHROMIUM = ".pki/nssdb";
    /** Below the XDG data directory, since version 146. */
    private static final String NEW_OF_CHROMIUM = "pki/nssdb";

    /** Those in a home directory, also of snaps and Flatpak. Chromium's is among them before it exists. */
    static List<RootStore> all(Path home, Map<String, String> variables, List<String> asUser, String certutil) {
        List<Path> homes = Stream
                .of(Stream.of(home), children(home.resolve(".var/app")),
                        children(home.resolve("snap"))
                                .flatMap(snap -> Stream.of(snap.resolve("common"), snap.resolve("current"))))
                .flatMap(Function.identity()).toList();
        List<Path> data = Stream.concat(chosen(variables, "XDG_DATA_HOME", home), below(homes, ".local/share", "data"))
                .toList();
        List<Path> settings = Stream
                .concat(chosen(variables, "XDG_CONFIG_HOME", home), below(homes, ".config", "config")).toList();
        Stream<Path> profiles = Stream.concat(
                below(homes, ".mozilla/firefox", ".mozilla/firefox/Profiles", ".mozilla/firefox-esr", ".librewolf"),
                below(settings, "mozilla/firefox", "librewolf/librewolf")).flatMap(NssDatabase::children);
        Stream<Path> present = Stream.of(below(homes, OLD_OF_CHROMIUM), below(data, NEW_OF_CHROMIUM), profiles)
                .flatMap(Function.identity()).filter(one -> Files.exists(one.resolve(FILE)));
        // sudo drops XDG_DATA_HOME, so a browser that has run may have a database that is not found here.
        boolean mayHaveNew = Stream
                .concat(below(data, NEW_OF_CHROMIUM), below(settings, "chromium/Default", "google-chrome/Default"))
                .anyMatch(Files::isDirectory);
        Path old = home.resolve(OLD_OF_CHROMIUM);
        Path chromium = Files.isDirectory(old) || !mayHaveNew ? old : data.getFirst().resolve(NEW_OF_CHROMIUM);
        return Stream.concat(Stream.of(chromium), present).distinct()
                .<RootStore>map(one -> new NssDatabase(one, asUser, certutil)).toList();
    }

    /** After su, a variable may still name a directory of another user. */
    private static Stream<Path> chosen(Map<String, String> variables, String name, Path home) {
        try {
            Path directory = Path.of(variables.getOrDefault(name, ""));
            return directory.isAbsolute() && Files.getOwner(directory).equals(Files.getOwner(home))
                    ? Stream.of(directory)
                    : Stream.empty();
        } catch (IOException _) {
            return Stream.empty();
        }
    }

    private static Stream<Path> below(List<Path> directories, String... names) {
        return directories.stream().flatMap(directory -> Stream.of(names).map(directory::resolve));
    }

    private static Stream<Path> children(Path directory) {
        try (Stream<Path> all = Files.list(directory)) {
            return all.sorted().toList().stream();
        } catch (IOException _) {
            return Stream.empty();
        }
    }

    @Override
    public List<String> names() throws IOException, InterruptedException {
        return Files.exists(directory.resolve(FILE))
                ? call("", "-L").lines().filter(line -> line.startsWith(PREFIX)).map(line -> line.split(" ", 2)[0])
                        .toList()
                : List.of();
    }

    @Override
    public void add(String name, String pem) throws IOException, InterruptedException {
        if (!Files.exists(directory.resolve(FILE))) {
            RootStore.run(Stream.concat(asUser.stream(), Stream.of("mkdir", "-p", "-m", "700", directory.toString()))
                    .toList(), "");
            call("", "-N", "--empty-password");
        }
        String[] adding = {"-A", "-a", "-t", "C,,", "-n", name};
        call(pem, adding);
        // NSS keeps the nickname of a certificate that was imported by hand, and meshd would not find it again.
        for (String other : names().contains(name) ? List.<String>of() : nicknames()) {
            if (call("", "-L", "-a", "-n", other).replaceAll("\\s", "").equals(pem.replaceAll("\\s", ""))) {
                remove(other);
                call(pem, adding);
                return;
            }
        }
    }

    /** Those of the trusted roots. */
    private List<String> nicknames() throws IOException, InterruptedException {
        return TRUSTED.matcher(call("", "-L")).results().map(line -> line.group(1)).toList();
    }

    @Override
    public void remove(String name) throws IOException, InterruptedException {
        call("", "-D", "-n", name);
    }

    private String call(String input, String... arguments) throws IOException, InterruptedException {
        return RootStore.run(Stream.of(asUser, List.of(certutil, "-d", "sql:" + directory), List.of(arguments))
                .flatMap(List::stream).toList(), input);
    }
}
