package io.meshd.config.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What differs on a file system without the owners and modes of Unix, such as that of Windows. There, an access control
 * list keeps secrets from other users, and the permissions of existing files are not checked.
 */
public final class FilePlatform {
    /** Locks of Windows keep readers out, so they begin behind all content. */
    private static final long BEHIND_CONTENT = 1L << 30;
    private static final int MOVE_ATTEMPTS = 50;
    private static final long MOVE_PAUSE_NANOS = 20_000_000;

    private FilePlatform() {}

    /** Whether files have owners and modes. On Linux all have, however their disk is mounted. */
    public static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /** Returns what tells a file from a later one at the same path. */
    public static Object key(BasicFileAttributes file) {
        return Objects.requireNonNullElse(file.fileKey(), file.creationTime());
    }

    /** The attributes with which a file is created in this mode. */
    static FileAttribute<?>[] creating(Path path, Set<PosixFilePermission> mode) {
        return isUnix(path)
                ? new FileAttribute<?>[]{PosixFilePermissions.asFileAttribute(mode)}
                : new FileAttribute<?>[0];
    }

    static void setMode(Path path, Set<PosixFilePermission> mode) throws IOException {
        if (isUnix(path)) {
            Files.setPosixFilePermissions(path, mode);
            return;
        }
        AclFileAttributeView view = Files.getFileAttributeView(path, AclFileAttributeView.class);
        if (view != null && !mode.contains(PosixFilePermission.OTHERS_READ)
                && Files.getFileStore(path).supportsFileAttributeView(AclFileAttributeView.class)) {
            Set<AclEntryFlag> flags = Files.isDirectory(path)
                    ? Set.of(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT)
                    : Set.of();
            view.setAcl(Stream.concat(Stream.of(view.getOwner()), user(path)).distinct()
                    .map(user -> AclEntry.newBuilder().setType(AclEntryType.ALLOW).setPrincipal(user)
                            .setPermissions(AclEntryPermission.values()).setFlags(flags).build())
                    .toList());
        }
    }

    /** The files of an elevated process belong to the group of administrators, not to its user. */
    private static Stream<UserPrincipal> user(Path path) throws IOException {
        Optional<String> name = ProcessHandle.current().info().user();
        try {
            return name.isEmpty()
                    ? Stream.empty()
                    : Stream.of(path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(name.get()));
        } catch (UserPrincipalNotFoundException _) {
            return Stream.empty();
        }
    }

    static void copyMode(Path from, Path to) throws IOException {
        if (isUnix(from)) {
            Files.setPosixFilePermissions(to, Files.getPosixFilePermissions(from));
        } else if (Files.getFileStore(from).supportsFileAttributeView(AclFileAttributeView.class)) {
            Files.setAttribute(to, "acl:acl", Files.getAttribute(from, "acl:acl"));
        }
    }

    /** Locks a file; returns null if another process or another part of this one holds a lock. */
    static @Nullable FileLock tryLock(FileChannel channel, boolean shared) throws IOException {
        try {
            return isUnix(Path.of(""))
                    ? channel.tryLock(0, Long.MAX_VALUE, shared)
                    : channel.tryLock(BEHIND_CONTENT, 1, shared);
        } catch (OverlappingFileLockException _) {
            return null;
        }
    }

    /** Renames a file over another. Windows refuses that while a reader or a virus scanner has one of them open. */
    static void replace(Path file, Path target) throws IOException {
        for (int attempt = 1;; attempt++) {
            try {
                Files.move(file, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
                return;
            } catch (FileSystemException e) {
                if (isUnix(file) || e instanceof NoSuchFileException || attempt == MOVE_ATTEMPTS) {
                    throw e;
                }
                LockSupport.parkNanos(MOVE_PAUSE_NANOS);
            }
        }
    }
}
