package io.meshd.config.files;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A directory in which meshd creates, replaces and deletes files. Does not follow names in it that are links.
 *
 * <p>If root writes into the directory of another user, this is a {@link SecureDirectory}, which that user cannot
 * replace by a directory of root in the meantime.
 */
sealed class Directory implements Closeable permits SecureDirectory {
    private final Path path;

    Directory(Path path) {
        this.path = path;
    }

    /** Opens an existing directory. */
    static Directory open(Path path) throws IOException {
        Path absolute = path.toAbsolutePath();
        return Owner.ofThisProcess().isRoot() && !RootOnlyPath.is(absolute)
                ? SecureDirectory.walk(absolute)
                : new Directory(absolute);
    }

    /**
     * Whether links in this directory can be followed, because no user could have made them to mislead this process.
     */
    boolean followsLinks() {
        return true;
    }

    /** The path with which the directory was opened. */
    final Path path() {
        return path;
    }

    /** Returns the attributes of a file or link without following it; null if it does not exist. */
    final @Nullable BasicFileAttributes look(Path name) throws IOException {
        try {
            return attributes(name);
        } catch (NoSuchFileException _) {
            return null;
        }
    }

    BasicFileAttributes attributes(Path name) throws IOException {
        return Files.readAttributes(path.resolve(name), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    }

    /**
     * Whether an existing file belongs to somebody else than this directory, so that it cannot be changed here. Earlier
     * versions left files of root in directories of others.
     */
    boolean isForeign(Path name) throws IOException {
        return false;
    }

    FileChannel open(Path name, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return FileChannel.open(path.resolve(name), options, attributes);
    }

    /**
     * Sets the mode of a file that this process has just created. If this process is root, also gives the file the
     * owner of this directory.
     */
    void setOwnerAndMode(Path name, Access access) throws IOException {
        FilePlatform.setMode(path.resolve(name), access.ofFile());
        Owner.inherit(path.resolve(name), path);
    }

    /** Gives a new file the mode and owner of the file that it will replace. Returns false if there is no such file. */
    boolean copyOwnerAndMode(Path name, Path replaced) throws IOException {
        Path old = path.resolve(replaced);
        if (!Files.isRegularFile(old)) {
            return false;
        }
        Owner.inherit(path.resolve(name), old);
        FilePlatform.copyMode(old, path.resolve(name));
        return true;
    }

    void make(Path name, Access access) throws IOException {
        Path made = path.resolve(name);
        // Set the mode again, because the umask removes bits from the mode of a creation.
        Files.createDirectory(made, FilePlatform.creating(made, access.ofDirectory()));
        FilePlatform.setMode(made, access.ofDirectory());
        Owner.inherit(made, path);
    }

    void replace(Path name, Path target) throws IOException {
        FilePlatform.replace(path.resolve(name), path.resolve(target));
    }

    /** Reads the beginning of a file by a path that may leave this directory. */
    byte[] readAsOwner(Path target, int maxBytes) throws IOException {
        return beginning(path.resolve(target), maxBytes);
    }

    static byte[] beginning(Path file, int maxBytes) throws IOException {
        // Reading a pipe could block forever.
        if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
            throw new IOException("it is not a regular file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(maxBytes);
        }
    }

    void setModified(Path name, FileTime time) throws IOException {
        Files.setLastModifiedTime(path.resolve(name), time);
    }

    /** Returns false if the file did not exist. */
    boolean delete(Path name) throws IOException {
        return Files.deleteIfExists(path.resolve(name));
    }

    /** The names that end in {@code suffix}. */
    List<Path> names(String suffix) throws IOException {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(path, "*" + suffix)) {
            return names(all, suffix);
        }
    }

    static List<Path> names(DirectoryStream<Path> all, String suffix) {
        List<Path> names = new ArrayList<>();
        for (Path each : all) {
            Path name = each.getFileName();
            if (name.toString().endsWith(suffix)) {
                names.add(name);
            }
        }
        return names;
    }

    /** Forces the directory's entries to disk. */
    void force() throws IOException {
        if (!FilePlatform.isUnix(path)) {
            // Java cannot open a directory there.
            return;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        // A path needs no closing.
    }
}
