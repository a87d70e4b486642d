package io.meshd.config.files;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/** Marks the keys of certificates for replacement. Each serves on until an administrator has certified the next one. */
public final class OutdatedKeys {
    private OutdatedKeys() {}

    public static Path marker(Path keyFile) {
        return keyFile.resolveSibling(keyFile.getFileName() + ".outdated");
    }

    public static void markAll(Home home) throws IOException {
        if (Files.isDirectory(home.certificates(), LinkOption.NOFOLLOW_LINKS)) {
            try (DirectoryStream<Path> keys = Files.newDirectoryStream(home.certificates(), "*.key")) {
                for (Path key : keys) {
                    AtomicFile.write(marker(key), "", Access.SECRET);
                }
            }
        }
    }
}
