package io.meshd.operator.cli.services;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The directory from which the distribution makes the stores of OpenSSL, GnuTLS, Go and its own Java. */
record SystemRoots(Path directory, String updater, @Nullable String keytool) implements RootStore {

    private static final String SUFFIX = ".crt";
    /** Of an empty file for a root that the stores may still have, because the updater has not ended well. */
    private static final String PENDING = ".removing";
    private static final String OF_DEBIAN = "/usr/local/share/ca-certificates";
    private static final String JAVA_OF_DEBIAN = "/etc/ssl/certs/java/cacerts";
    /** Fedora, Arch, SUSE and Debian. */
    private static final List<Map.Entry<String, String>> KNOWN = List.of(
            Map.entry("/etc/pki/ca-trust/source/anchors", "update-ca-trust"),
            Map.entry("/etc/ca-certificates/trust-source/anchors", "update-ca-trust"),
            Map.entry("/etc/pki/trust/anchors", "update-ca-certificates"),
            Map.entry(OF_DEBIAN, "update-ca-certificates"));

    static @Nullable SystemRoots find(Map<String, String> variables) {
        for (Map.Entry<String, String> known : KNOWN) {
            String updater = RootStore.program(known.getValue(), variables);
            if (updater != null && Files.isDirectory(Path.of(known.getKey()))) {
                return new SystemRoots(Path.of(known.getKey()), updater, RootStore.program("keytool", variables));
            }
        }
        return null;
    }

    @Override
    public List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith(PREFIX) && (name.endsWith(SUFFIX) || name.endsWith(PENDING)))
                    .map(name -> name.substring(0, name.lastIndexOf('.'))).distinct().toList();
        }
    }

    @Override
    public void add(String name, String pem) throws IOException, InterruptedException {
        AtomicFile.write(directory.resolve(name + SUFFIX), pem, Access.PUBLIC);
        RootStore.run(List.of(updater), "");
    }

    @Override
    public void remove(String name) throws IOException, InterruptedException {
        boolean isDebian = directory.equals(Path.of(OF_DEBIAN));
        // Debian does not tell Java of a local root that is gone.
        String alias = "debian:" + name + ".pem";
        if (isDebian && keytool != null && Files.exists(Path.of(JAVA_OF_DEBIAN))
                && java(keytool, "-list").contains(alias)) {
            java(keytool, "-delete", "-alias", alias);
        }
        AtomicFile.write(directory.resolve(name + PENDING), "", Access.PUBLIC);
        Files.deleteIfExists(directory.resolve(name + SUFFIX));
        RootStore.run(isDebian ? List.of(updater, "--fresh") : List.of(updater), "");
        Files.delete(directory.resolve(name + PENDING));
    }

    private static String java(String keytool, String... arguments) throws IOException, InterruptedException {
        return RootStore.run(Stream
                .of(List.of(keytool), List.of(arguments),
                        List.of("-keystore", JAVA_OF_DEBIAN, "-storepass", "changeit"))
                .flatMap(List::stream).toList(), "");
    }
}
