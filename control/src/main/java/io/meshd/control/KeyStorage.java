package io.meshd.control;

import io.meshd.netio.host.Container;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Warns of a key that will not last. A NAS such as Unraid builds its root file system in memory at each boot. */
public final class KeyStorage {
    private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs", "rootfs", "devtmpfs");
    private static final Path TEMPORARY = Path.of("/tmp");
    private static final String BACKUP_FROM_HOST = "on the host, run `docker exec CONTAINER meshd backup - >FILE`";

    private KeyStorage() {}

    /** Null if the key lasts, if that is unknown, or if its owner has put it into {@code /tmp}. */
    public static @Nullable Warning problem(Path identity) {
        try {
            FileStore store = Files.getFileStore(identity);
            return identity.startsWith(TEMPORARY) && store.equals(Files.getFileStore(TEMPORARY))
                    ? null
                    : problem(identity, store.type(), Container.isPresent());
        } catch (IOException _) {
            return null;
        }
    }

    static @Nullable Warning problem(Path identity, String fileSystem, boolean isInContainer) {
        boolean isInMemory = IN_MEMORY.contains(fileSystem);
        if (!isInMemory && !(isInContainer && fileSystem.equals("overlay"))) {
            return null;
        }
        return Warning.of(Warning.Kind.OTHER,
                (isInMemory ? "a reboot" : "a new container") + " deletes this host's key and its membership, because "
                        + identity + (isInMemory ? " is in memory (" + fileSystem + ")" : " is in no volume"),
                isInContainer
                        ? BACKUP_FROM_HOST + ", remove the container, run `docker run --rm -i` with volumes for its "
                                + "key and configuration and the command `restore - <FILE`, and create it with these"
                        : "run `meshd backup FILE` with a file on a disk, stop meshd, set MESHD_HOME to a directory on a "
                                + "disk, and run `meshd restore FILE`")
                .with(WarningCode.KEY_STORAGE);
    }

    /** Warns of a backup, which has the key, that is deleted with this container. Null if the file lasts. */
    public static @Nullable String backupProblem(Path file) throws IOException {
        return Container.isPresent() && problem(file, Files.getFileStore(file).type(), true) != null
                ? file + " is in no volume, so it is deleted with this container: " + BACKUP_FROM_HOST
                : null;
    }
}
