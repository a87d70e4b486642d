package io.meshd.config.files;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * Reads and writes files for a backup. In a directory of another user, root follows links only with that user's rights,
 * because a restore gives the content to that user.
 */
public final class FileCopy {
    private FileCopy() {}

    /** The files in a directory; none if it does not exist. */
    public static List<Path> list(Path folder) throws IOException {
        try (Directory directory = Directory.open(folder)) {
            return directory.names("").stream().sorted().map(folder::resolve).toList();
        } catch (NoSuchFileException _) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    /** Reads the beginning of a file, or of a link's target. */
    public static byte[] read(Path file, int maxBytes) throws IOException {
        try (Directory directory = Directory.open(file.resolveSibling(""))) {
            if (!directory.attributes(file.getFileName()).isRegularFile()
                    || (FilePlatform.isUnix(file) && (int) Files.getAttribute(file, "unix:nlink") > 1)) {
                StrictModes.requireFile(file, "file");
                return directory.readAsOwner(file.getFileName(), maxBytes);
            }
            try (FileChannel channel = directory.open(file.getFileName(), Set.of(StandardOpenOption.READ))) {
                return Channels.newInputStream(channel).readNBytes(maxBytes);
            }
        }
    }

    /** Reads the beginning of a file whose path is written in the file {@code holder}, and so counts as a link there. */
    public static byte[] readNamed(Path holder, Path file, int maxBytes) throws IOException {
        try (Directory directory = Directory.open(holder.resolveSibling(""))) {
            return directory.followsLinks() ? read(file, maxBytes) : directory.readAsOwner(file, maxBytes);
        }
    }

    /** Whether the mode lets all users read a file. */
    public static boolean isPublic(Path file) throws IOException {
        return FilePlatform.isUnix(file)
                && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    }

    /** Replaces a file or link atomically, and sets its modification time. */
    public static void write(Path file, byte[] content, Access access, Instant modified) throws IOException {
        AtomicFile.writeWithoutReserve(file, content, access);
        try (Directory directory = Directory.open(file.resolveSibling(""))) {
            directory.setModified(file.getFileName(), FileTime.from(modified));
        }
    }

    /** Gives a secret in a directory of root to the daemon's user. In other directories, it has that owner already. */
    public static void giveToDaemon(Path file, Home home) throws IOException {
        if (Owner.ofThisProcess().isRoot() && Owner.of(file).isRoot() && RootOnlyPath.is(file)) {
            Owner.inherit(file, home.state());
        }
    }
}
