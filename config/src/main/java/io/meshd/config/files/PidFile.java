package io.meshd.config.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The pid file of a running daemon. A lock on it ensures that each home has only one daemon.
 *
 * <p>Only the lock shows whether a daemon runs, because the kernel releases it when the process ends. A file that
 * remained after {@code kill -9} is therefore recognised as stale, even if another program has its pid now. The kernel
 * also tells the pid of the lock's holder. The pid in the file is for other programs, and is missing if the disk was
 * full.
 */
public final class PidFile implements AutoCloseable {
    // A client that checks the lock holds a shared lock for a moment. A daemon that starts at this moment tries again.
    private static final int ATTEMPTS = 20;
    private static final long ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int CONTENT_MAX_BYTES = 32;
    private static final String PID = "[1-9][0-9]{0,17}";
    private static final Path LOCKS = Path.of("/proc/locks");
    private static final int LOCK_PID = 4;
    private static final int LOCK_PLACE = 5;
    private static final Set<OpenOption> OURS = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE,
            StandardOpenOption.CREATE, LinkOption.NOFOLLOW_LINKS);

    private final Path path;
    private final FileChannel channel;

    private PidFile(Path path, FileChannel channel) {
        this.path = path;
        this.channel = channel;
    }

    /**
     * Takes the lock and writes the pid of this process. Replaces a stale file.
     *
     * <p>Afterwards, nothing else in this process may open the file: closing any other descriptor of it would release
     * the lock (POSIX, fcntl).
     *
     * @throws FileException if another daemon of this home runs; the message names its pid
     */
    public static PidFile acquire(Home home) throws IOException {
        boolean isNew = !Files.exists(home.run());
        AtomicFile.makeDirectory(home.run(), home.access());
        if (isNew && home.equals(Home.system())) {
            MeshdGroup.own(home.run());
        }
        Path path = home.pidFile();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            try (Directory directory = Directory.open(home.run())) {
                PidFile taken = tryAcquire(directory, path);
                if (taken != null) {
                    return taken;
                }
            }
            LockSupport.parkNanos(ATTEMPT_NANOS);
        }
        throw new FileException("meshd is already running with pid " + pidText(path)
                + ": `meshd reload` applies changes, and `meshd down` stops it");
    }

    /**
     * Returns the pid of the running daemon of this home. Empty if none runs, whatever the file contains.
     *
     * @throws IOException if the file cannot be read
     */
    public static OptionalLong runningPid(Home home) throws IOException {
        Path path = home.pidFile();
        if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS) && Files.isReadable(path)) {
            // Not made by a daemon. Reading a pipe could block forever.
            return OptionalLong.empty();
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
            if (isFree(channel)) {
                return OptionalLong.empty();
            }
        } catch (NoSuchFileException _) {
            return OptionalLong.empty();
        }
        return pid(path);
    }

    /**
     * Sends SIGTERM to the running daemon with this pid. Does nothing if the pid may be that of another program: whoever
     * owns the directory can write any number into the file, and root would end that process.
     */
    public static void terminate(Home home, long pid) throws IOException {
        if (holder(home.pidFile()).equals(OptionalLong.of(pid)) || isOfOwner(home.run(), pid)) {
            ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
        }
    }

    private static boolean isOfOwner(Path directory, long pid) throws IOException {
        try {
            return Owner.of(Path.of("/proc", Long.toString(pid))).uid() == Owner.of(directory).uid();
        } catch (NoSuchFileException _) {
            // The process has ended, or this system has no /proc.
            return ProcessHandle.of(pid).flatMap(process -> process.info().user())
                    .equals(Optional.of(Files.getOwner(directory).getName()));
        }
    }

    /** Removes the file and releases the lock. */
    @Override
    public void close() throws IOException {
        try (channel) {
            AtomicFile.delete(path);
        }
    }

    private static @Nullable PidFile tryAcquire(Directory directory, Path path) throws IOException {
        Path name = path.getFileName();
        BasicFileAttributes there = directory.look(name);
        if (there != null && there.isRegularFile() && directory.isForeign(name)) {
            try (FileChannel channel = directory.open(name, Set.of(StandardOpenOption.READ))) {
                if (!isFree(channel)) {
                    return null;
                }
            }
            directory.delete(name);
            there = null;
        } else if (there != null && !there.isRegularFile()) {
            // Not made by meshd. A link could lead to any file of this host.
            directory.delete(name);
            there = null;
        }
        if (there == null) {
            directory.open(name, OURS).close();
        }
        // Do this before locking, because opening and closing the file would release the lock.
        directory.setOwnerAndMode(name, Access.PUBLIC);
        Object before = fileKey(directory, name);
        FileChannel channel = directory.open(name, OURS);
        try {
            // A daemon that ends removes its file. A lock on a file that is no longer at this path excludes nobody.
            if (before == null || FilePlatform.tryLock(channel, false) == null
                    || !before.equals(fileKey(directory, name))) {
                channel.close();
                return null;
            }
            write(channel);
            return new PidFile(path, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** Overwrites the old content, because space that the file already occupies can be written on a full disk too. */
    private static void write(FileChannel channel) throws IOException {
        byte[] number = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
        try {
            channel.write(ByteBuffer.wrap(number), 0);
            channel.truncate(number.length);
        } catch (IOException e) {
            if (!FileException.lacksRoom(e)) {
                throw e;
            }
            channel.truncate(0);
        }
    }

    private static @Nullable Object fileKey(Directory directory, Path name) throws IOException {
        BasicFileAttributes there = directory.look(name);
        return there == null ? null : FilePlatform.key(there);
    }

    private static boolean isFree(FileChannel channel) throws IOException {
        try (FileLock lock = FilePlatform.tryLock(channel, true)) {
            return lock != null;
        }
    }

    private static String pidText(Path path) throws IOException {
        OptionalLong pid = pid(path);
        return pid.isPresent() ? Long.toString(pid.getAsLong()) : "unknown";
    }

    private static OptionalLong pid(Path path) throws IOException {
        OptionalLong holder = holder(path);
        if (holder.isPresent()) {
            return holder;
        }
        String text;
        try (var in = Files.newInputStream(path, LinkOption.NOFOLLOW_LINKS)) {
            text = new String(in.readNBytes(CONTENT_MAX_BYTES), StandardCharsets.US_ASCII).strip();
        } catch (NoSuchFileException _) {
            return OptionalLong.empty();
        }
        return text.matches(PID) ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty();
    }

    /**
     * The pid of the lock's holder according to the kernel, see proc_locks(5). Empty if the kernel does not list the
     * lock.
     */
    private static OptionalLong holder(Path path) throws IOException {
        String place;
        String locks;
        try {
            Map<String, Object> file = Files.readAttributes(path, "unix:dev,ino", LinkOption.NOFOLLOW_LINKS);
            long device = (long) file.getOrDefault("dev", 0L);
            // The same calculation as gnu_dev_major and gnu_dev_minor.
            place = String.format(Locale.ROOT, "%02x:%02x:%d", (device >> 8) & 0xfff,
                    (device & 0xff) | ((device >> 12) & 0xfff00),
                    (long) file.getOrDefault("ino", 0L));
            locks = Files.readString(LOCKS, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException | AccessDeniedException | UnsupportedOperationException _) {
            return OptionalLong.empty();
        }
        return locks.lines().map(line -> line.strip().split(" +", -1))
                .filter(fields -> fields.length > LOCK_PLACE && fields[1].equals("POSIX") && fields[3].equals("WRITE")
                        && fields[LOCK_PLACE].equals(place) && fields[LOCK_PID].matches(PID))
                .mapToLong(fields -> Long.parseLong(fields[LOCK_PID])).findFirst();
    }
}
