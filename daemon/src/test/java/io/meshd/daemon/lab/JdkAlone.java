package io.meshd.daemon.lab;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Starts meshd in a JVM that denies native access, on {@link PlainFiles}. */
public final class JdkAlone {
    private JdkAlone() {}

    /** Writes a launcher into a directory, for the jars in {@code lib}. Each user who can read both can run it. */
    public static Path launcher(Path directory, Path lib) throws IOException {
        String folder = PlainFiles.class.getPackageName().replace('.', '/');
        Files.createDirectories(directory.resolve(folder));
        for (Class<?> type : PlainFiles.class.getNestMembers()) {
            String name = type.getName().replace('.', '/') + ".class";
            try (InputStream in = Objects.requireNonNull(type.getResourceAsStream("/" + name))) {
                Files.write(directory.resolve(name), in.readAllBytes());
            }
        }
        Path launcher = Files.writeString(directory.resolve("meshd"), """
                #!/bin/sh
                exec '%s/bin/java' --illegal-native-access=deny --sun-misc-unsafe-memory-access=deny \\
                    -Djava.nio.file.spi.DefaultFileSystemProvider=%s "-Dmeshd.launcher=$0" \\
                    -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '%s:%s/*' io.meshd.daemon.Main "$@"
                """.formatted(System.getProperty("java.home"), PlainFiles.class.getName(), directory, lib));
        return Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
