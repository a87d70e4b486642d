package io.meshd.daemon.log;

import io.meshd.config.files.AppendedFile;
import io.meshd.config.files.FileException;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.StandardError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * The log of a daemon in the background, which is its standard error. If another program renames or deletes the file, as
 * logrotate does, the log continues in a new one.
 */
public final class LogFile {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");

    private final Path path;
    /** Whether standard error led to this file when the daemon started. */
    private final boolean isUsed;

    /** Creates an object for the file at this path; it does nothing if standard error leads elsewhere. */
    public LogFile(Path path) {
        this.path = path;
        Object open = key(STANDARD_ERROR);
        this.isUsed = NativeAccess.isAvailable() && open != null && open.equals(key(path));
    }

    /** Continues in another file if this one is no longer at its path. */
    public void follow() {
        Object open = isUsed ? key(STANDARD_ERROR) : null;
        if (open == null || open.equals(key(path))) {
            return;
        }
        try (AppendedFile next = AppendedFile.open(path, Long.MAX_VALUE)) {
            StandardError.appendTo(next.forProcess().toPath());
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "the log continues in the file that was {0}: {1}", path,
                    FileException.line(e));
        }
    }

    /** Returns what identifies a file; null if there is none. */
    private static @Nullable Object key(Path file) {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        } catch (IOException _) {
            return null;
        }
    }
}
