package io.meshd.config.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets one command at a time change the configuration and the trust files of a host. Its file exists only while a command
 * holds it, or was killed. The kernel releases the lock when the process ends.
 */
public final class EditLock implements AutoCloseable {
    /** Enough for dozens of commands of a provisioning tool. */
    public static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Path NAME = Path.of(".meshd.lock");
    private static final long LOOK_MILLIS = 20;
    private static final Set<OpenOption> OURS = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE,
            LinkOption.NOFOLLOW_LINKS);

    private final Path file;
    private final FileChannel channel;

    private EditLock(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /**
     * Waits for the lock.
     *
     * @return null if this user cannot write there, and so cannot change these files either
     * @throws FileException if another command holds it for longer than {@code patience}
     */
    public static @Nullable EditLock acquire(Home home, Duration patience) throws IOException, InterruptedException {
        Path folder = Objects.requireNonNull(home.config().toAbsolutePath().getParent());
        long endNanos = System.nanoTime() + patience.toNanos();
        while (true) {
            FileChannel channel;
            Object key;
            try {
                AtomicFile.makeDirectory(folder, home.access());
                try (Directory directory = Directory.open(folder)) {
                    key = key(directory);
                    channel = directory.open(NAME, OURS, FilePlatform.creating(folder, Access.SECRET.ofFile()));
                }
            } catch (IOException _) {
                return null;
            }
            // Closing the file would release the lock of another thread of this process, so it stays open meanwhile.
            EditLock lock = null;
            try (Directory directory = Directory.open(folder)) {
                await(channel, endNanos, folder);
                // A lock on a file that its last holder has deleted excludes nobody.
                if (key != null && key.equals(key(directory))) {
                    lock = new EditLock(folder.resolve(NAME), channel);
                    return lock;
                }
            } finally {
                if (lock == null) {
                    channel.close();
                }
            }
        }
    }

    private static void await(FileChannel channel, long endNanos, Path folder)
            throws IOException, InterruptedException {
        while (FilePlatform.tryLock(channel, false) == null) {
            if (System.nanoTime() - endNanos > 0) {
                throw new FileException("nothing has changed, because another meshd command is changing the files in "
                        + folder + ", and may be waiting for an answer: try again when it has ended");
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    private static @Nullable Object key(Directory directory) throws IOException {
        BasicFileAttributes there = directory.look(NAME);
        return there == null ? null : FilePlatform.key(there);
    }

    @Override
    public void close() throws IOException {
        try (channel; Directory directory = Directory.open(Objects.requireNonNull(file.getParent()))) {
            directory.delete(NAME);
        } catch (NoSuchFileException _) {
            // The command has removed the directory.
        }
    }
}
