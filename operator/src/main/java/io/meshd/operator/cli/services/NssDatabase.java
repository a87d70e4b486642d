package io.meshd.operator.cli.services;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The certificates of Chromium, or of one profile of Firefox.
 *
 * @param asUser what runs a program as its owner. Root must write nothing into a user's directory
 */
record NssDatabase(Path directory, List<String> asUser, String certutil) implements RootStore {

    private static final String FILE = "cert9.db";
    /** Every version uses the first if it exists. */
    private static final List<String> OF_CHROMIUM = List.of(".pki/nssdb", ".local/share/pki/nssdb");
    private static final List<String> OF_FIREFOX = List.of(".mozilla/firefox", ".config/mozilla/firefox",
            "config/mozilla/firefox", ".librewolf");

    /** Those in a home directory, also of snaps and Flatpak. Chromium's is among them before it exists. */
    static List<RootStore> all(Path home, List<String> asUser, String certutil) {
        Stream<Path> homes = Stream.of(Stream.of(home), children(home.resolve(".var/app")),
                children(home.resolve("snap"))
                        .flatMap(snap -> Stream.of(snap.resolve("common"), snap.resolve("current"))))
                .flatMap(Function.identity());
        Stream<Path> present = homes.flatMap(one -> Stream.concat(OF_CHROMIUM.stream().map(one::resolve),
                OF_FIREFOX.stream().map(one::resolve).flatMap(NssDatabase::children)))
                .filter(one -> Files.exists(one.resolve(FILE)));
        Path chromium = OF_CHROMIUM.stream().map(home::resolve).filter(Files::isDirectory).findFirst()
                .orElse(home.resolve(OF_CHROMIUM.getFirst()));
        return Stream.concat(Stream.of(chromium), present).distinct()
                .<RootStore>map(one -> new NssDatabase(one, asUser, certutil)).toList();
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
        call(pem, "-A", "-a", "-t", "C,,", "-n", name);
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
