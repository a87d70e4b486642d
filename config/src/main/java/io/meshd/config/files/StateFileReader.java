package io.meshd.config.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads files that the daemon and its commands write for themselves in {@code state/}. If another user has put
 * something else in their place, it can neither block the reader nor fill the memory. Root reads nothing there that the
 * owner of the directory cannot read, because some of these files are written again with their old content and then
 * belong to that owner.
 */
public final class StateFileReader {
    private StateFileReader() {}

    /**
     * Opens a file that is too large to be read at once, or that is changed in place. It must not be a link.
     *
     * @throws java.nio.file.NoSuchFileException if the file does not exist
     */
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        if (!Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS).isRegularFile()) {
            throw new FileException(file + " is not a file: move it away");
        }
        StrictModes.requireFile(file, "state file");
        Set<OpenOption> all = new HashSet<>(List.of(options));
        all.add(LinkOption.NOFOLLOW_LINKS);
        try (Directory directory = Directory.open(Objects.requireNonNull(file.toAbsolutePath().getParent()))) {
            return directory.open(file.getFileName(), all);
        }
    }

    /**
     * Returns the whole content.
     *
     * @throws java.nio.file.NoSuchFileException if the file does not exist
     * @throws FileException if it is not a file of meshd; the message says what to do
     */
    public static byte[] read(Path file, int maxBytes) throws IOException {
        StrictModes.requireFile(file, "state file");
        if (!Files.isRegularFile(file)) {
            // Reading a pipe could block forever.
            throw new FileException(file + " is not a file: move it away");
        }
        byte[] content = StrictModes.read(file, maxBytes + 1);
        if (content.length > maxBytes) {
            throw new FileException(
                    file + " has more than " + maxBytes + " bytes, so it is not from meshd: move it away");
        }
        return content;
    }

    /** Returns the text of a file; null if it does not exist. */
    public static @Nullable String text(Path file, int maxBytes) throws IOException {
        try {
            return new String(read(file, maxBytes), UTF_8);
        } catch (NoSuchFileException _) {
            return null;
        }
    }

    /** Returns the lines of a file; none if it does not exist. */
    public static List<String> lines(Path file, int maxBytes) throws IOException {
        return Objects.requireNonNullElse(text(file, maxBytes), "").lines().toList();
    }
}
