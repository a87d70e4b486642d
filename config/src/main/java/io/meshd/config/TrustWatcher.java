package io.meshd.config;

import io.meshd.config.files.FilePlatform;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notices within a second that trust has changed, because somebody has written or removed files or because entries have
 * expired.
 *
 * <p>The kernel reports changes in the directories, and of their names, at once. In addition, the watcher lists the
 * directories every 4 s, or every 0.5 s if one has links to other places or is on a file system that may report
 * nothing. It can therefore take 4 s to notice that a directory further up was replaced. One thread reads the disk.
 * Another only watches the clock, so that trust ends in time however slow the disk is. Both run until {@link #close};
 * after a failure, they try the same change again.
 */
public final class TrustWatcher implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long LIST_MS = 500;
    /** The interval if the kernel reports all changes. */
    private static final long LIST_TOLD_MS = 4000;
    /** The longest time until a change of the clock is noticed, if no trust has an end. */
    private static final long IDLE_MS = 5000;
    /** On these file systems, all changes are made by this kernel, so that it can report them. */
    private static final Set<String> REPORTING = Set.of("bcachefs", "btrfs", "ext2", "ext3", "ext4", "f2fs", "overlay",
            "tmpfs",
            "xfs", "zfs");
    private static final WatchEvent.Kind<?>[] NAMES = {StandardWatchEventKinds.ENTRY_CREATE,
            StandardWatchEventKinds.ENTRY_DELETE};
    private static final WatchEvent.Kind<?>[] CONTENT = {StandardWatchEventKinds.ENTRY_CREATE,
            StandardWatchEventKinds.ENTRY_DELETE, StandardWatchEventKinds.ENTRY_MODIFY};
    // The pause before a change that could not be read or applied is tried again.
    private static final long RETRY_MS = 250;
    // One change often causes several events. Reading between them would show only half of it.
    private static final long SETTLE_MS = 20;
    private static final int SETTLE_ROUNDS_MAX = 5;
    private static final long CLOSE_MS = 2000;

    private final TrustStore store;
    private final InstantSource clock;
    private final Consumer<TrustReading> listener;
    /** Null if the kernel provides no more watches. */
    private final @Nullable WatchService watch;
    private final List<WatchKey> keys = new ArrayList<>();
    private final Map<Path, Watched> watched = new HashMap<>();
    private final Thread files;
    private final Thread expiry;
    private final AtomicLong failures = new AtomicLong();
    /** The state of the files when {@link #reported} was read. */
    private volatile TrustStore.Stamp seen;
    /**
     * The last reading that the listener got. Replaced under the lock of this object, after the listener has returned.
     */
    private volatile TrustReading reported;
    /**
     * Counts how often trust has ended and how often the clock was set back. In both cases the files must be read
     * again: entries that conflicted with the ended trust may now be valid, and so may trust that ended only because
     * the clock was wrong. Written under the lock of this object.
     */
    private volatile long endings;
    /** The last time that was read from the clock. */
    private Instant latest;
    /**
     * The value of {@link #endings} when the files were last read. Only the thread that reads the files uses this field
     * and the next one.
     */
    private long endingsRead;
    /** Whether the kernel reports every change, according to the last check. */
    private boolean isFullyReported;
    /** Whether the last check failed. */
    private boolean failed;
    /** Guards the next two fields. While it is held, no other lock is taken. */
    private final Object rest = new Object();
    private boolean isResting;
    private boolean isCheckRequested;
    private volatile boolean closed;

    /**
     * A watched directory.
     *
     * @param inode          the directory that had the path when the watch began
     * @param reportsChanges whether the kernel reports all changes on its file system
     */
    private record Watched(Object inode, boolean reportsChanges) {}

    /** Creates the service that reports changes in directories. */
    @FunctionalInterface
    interface Watches {
        WatchService open() throws IOException;
    }

    private TrustWatcher(TrustStore store, InstantSource clock, Consumer<TrustReading> listener, Watches watches) {
        this.store = store;
        this.clock = clock;
        this.listener = listener;
        this.watch = open(watches);
        this.seen = store.stamp();
        this.latest = clock.instant();
        this.reported = store.read(latest);
        this.files = Thread.ofPlatform().name("trust").daemon(true).unstarted(() -> repeat(this::lookAtFiles));
        this.expiry = Thread.ofPlatform().name("trust-expiry").daemon(true).unstarted(() -> repeat(this::lookAtClock));
    }

    /**
     * Starts to watch, beginning with the present content of the store.
     *
     * @param listener gets every new reading, one at a time, on a thread of the watcher; an invalid file is a problem
     *                 in the reading. Exceptions of the listener are logged, and it gets the reading again
     */
    public static TrustWatcher start(TrustStore store, InstantSource clock, Consumer<TrustReading> listener) {
        return start(store, clock, listener, FileSystems.getDefault()::newWatchService);
    }

    /** Does the same for a listener that knows an earlier reading. It also gets what has changed since. */
    public static TrustWatcher start(TrustStore store, InstantSource clock, TrustReading known,
            Consumer<TrustReading> listener) {
        TrustWatcher watcher = new TrustWatcher(store, clock, listener, FileSystems.getDefault()::newWatchService);
        if (!isSame(known, watcher.reported)) {
            listener.accept(watcher.reported);
        }
        return begin(store, watcher);
    }

    static TrustWatcher start(TrustStore store, InstantSource clock, Consumer<TrustReading> listener, Watches watches) {
        return begin(store, new TrustWatcher(store, clock, listener, watches));
    }

    private static TrustWatcher begin(TrustStore store, TrustWatcher watcher) {
        store.listen(watcher::requestCheck);
        watcher.files.start();
        watcher.expiry.start();
        return watcher;
    }

    /**
     * Opens a watch service. All programs of a user share about 128 of them (inotify(7)). Without one, the directories
     * are only listed.
     */
    private static @Nullable WatchService open(Watches watches) {
        try {
            return watches.open();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.INFO,
                    "the kernel does not report changes of the trust files, so the daemon looks for them twice a "
                            + "second: {0}",
                    e.getMessage());
            return null;
        }
    }

    /** The number of unexpected failures. */
    long failures() {
        return failures.get();
    }

    /** One check for changes. */
    @FunctionalInterface
    private interface Look {
        void once() throws InterruptedException;
    }

    private void repeat(Look look) {
        long count = 0;
        while (!closed) {
            try {
                look.once();
                if (count > 0) {
                    LOG.log(System.Logger.Level.INFO, "the trust files are readable again after {0} failures", count);
                    count = 0;
                }
            } catch (InterruptedException | ClosedWatchServiceException _) {
                // close() ends a wait by one of these exceptions. After any other interruption, the loop continues.
            } catch (RuntimeException | Error e) {
                failures.incrementAndGet();
                count++;
                report(e, count);
            }
        }
    }

    /**
     * Logs only the first of several failures in a row. Then pauses, so that failures do not follow each other without
     * end.
     */
    private static void report(Throwable failure, long count) {
        try {
            if (count == 1) {
                LOG.log(System.Logger.Level.ERROR, "cannot read or apply the trust files; trying again until it works",
                        failure);
            }
            TimeUnit.MILLISECONDS.sleep(RETRY_MS);
        } catch (InterruptedException _) {
            // close() does not wait for the pause.
        } catch (RuntimeException | Error _) {
            // Without memory, logging may fail too.
        }
    }

    private void lookAtFiles() throws InterruptedException {
        register();
        if (!failed) {
            awaitChange();
        }
        failed = true;
        lookAtDisk();
        failed = false;
    }

    private void lookAtDisk() {
        TrustStore.Stamp now = store.stamp();
        long ended = endings;
        if (ended != endingsRead || !now.equals(seen)) {
            TrustReading reading = store.read(clock.instant());
            synchronized (this) {
                if (closed) {
                    return;
                }
                // Trust may have expired while the disk was read.
                TrustReading current = reading.at(clock.instant());
                if (!now.equals(seen) || !isSame(current, reported)) {
                    listener.accept(current);
                }
                seen = now;
                reported = current;
                endingsRead = ended;
                notifyAll();
            }
        }
        isFullyReported = reportsChangesOf(now);
    }

    /** Tells the listener at once which trust has expired, based on the last reading. The files are read afterwards. */
    @SuppressWarnings("WaitNotInLoop") // The loop is in repeat: each check starts anew.
    private synchronized void lookAtClock() throws InterruptedException {
        Instant next = reported.trust().nextExpiry();
        long untilMs = next == null ? IDLE_MS : clock.instant().until(next, ChronoUnit.MILLIS) + 1;
        if (untilMs > 0) {
            // Do not wait longer, because the clock may be set.
            wait(Math.min(untilMs, next == null && endings == 0 ? IDLE_MS : LIST_MS));
        }
        Instant now = clock.instant();
        if (now.isBefore(latest)) {
            endings++;
            requestCheck();
        }
        latest = now;
        if (!closed && !reported.trust().expiredAt(now).isEmpty()) {
            TrustReading rest = reported.at(now);
            listener.accept(rest);
            reported = rest;
            endings++;
            requestCheck();
        }
    }

    private static boolean isSame(TrustReading one, TrustReading other) {
        return one.trust().peers().equals(other.trust().peers())
                && one.trust().ownPrefixes().equals(other.trust().ownPrefixes())
                && one.warnings().equals(other.warnings());
    }

    /**
     * Watches all directories. A directory that was deleted and created again needs a new watch; its parent directory
     * reports that.
     */
    private void register() {
        if (watch == null) {
            return;
        }
        keys.removeIf(key -> !key.isValid());
        for (Path directory : watchedDirectories()) {
            if (!isInPlace(directory)) {
                // The watch still belongs to the directory that was moved away.
                keys.stream().filter(key -> key.watchable().equals(directory)).forEach(WatchKey::cancel);
                keys.removeIf(key -> !key.isValid());
            }
            if (keys.stream().noneMatch(key -> key.watchable().equals(directory))) {
                try {
                    watched.put(directory, new Watched(inode(directory),
                            REPORTING.contains(Files.getFileStore(directory).type())));
                    // Changes from before the watch began are only found by listing the directory.
                    isFullyReported = false;
                    keys.add(directory.register(watch, store.directories().contains(directory) ? CONTENT : NAMES));
                } catch (IOException _) {
                    // The directory does not exist yet or cannot be read. Listing it reports this.
                }
            }
        }
    }

    /** The trust directories and their parents. */
    private Set<Path> watchedDirectories() {
        Set<Path> directories = new LinkedHashSet<>(store.directories());
        store.directories().forEach(directory -> directories.add(parent(directory)));
        return directories;
    }

    private static Path parent(Path directory) {
        return Objects.requireNonNullElse(directory.toAbsolutePath().getParent(), directory);
    }

    /** Whether the path still leads to the watched directory. */
    private boolean isInPlace(Path directory) {
        try {
            Watched then = watched.get(directory);
            return then != null && inode(directory).equals(then.inode);
        } catch (IOException _) {
            return false;
        }
    }

    private static Object inode(Path directory) throws IOException {
        return FilePlatform.key(Files.readAttributes(directory, BasicFileAttributes.class));
    }

    /** Whether the kernel reports every change of these files. */
    private boolean reportsChangesOf(TrustStore.Stamp files) {
        return store.directories().stream()
                .allMatch(directory -> reportsChangesIn(parent(directory)) && !Files.isSymbolicLink(directory)
                        && (reportsChangesIn(directory) || Files.notExists(directory)))
                && files.files().stream().noneMatch(file -> Files.isSymbolicLink(file.path()));
    }

    private boolean reportsChangesIn(Path directory) {
        Watched now = watched.get(directory);
        return now != null && now.reportsChanges
                && keys.stream().anyMatch(key -> key.isValid() && key.watchable().equals(directory));
    }

    /**
     * Starts a check of the files at once, because something else has changed that a reading depends on. For any
     * thread.
     */
    private void requestCheck() {
        synchronized (rest) {
            isCheckRequested = true;
            if (isResting) {
                files.interrupt();
            }
        }
    }

    private void awaitChange() throws InterruptedException {
        WatchKey key = rest();
        for (int round = 0; key != null && watch != null && round < SETTLE_ROUNDS_MAX; round++) {
            key.pollEvents();
            key.reset();
            key = watch.poll(SETTLE_MS, TimeUnit.MILLISECONDS);
        }
        if (key != null) {
            key.pollEvents();
            key.reset();
        }
    }

    /**
     * Waits until the kernel reports a change, {@link #requestCheck} is called or the interval has passed. Returns null
     * unless the kernel reported a change.
     */
    private @Nullable WatchKey rest() throws InterruptedException {
        synchronized (rest) {
            isResting = !isCheckRequested;
            isCheckRequested = false;
            if (!isResting) {
                return null;
            }
        }
        try {
            if (watch != null) {
                return watch.poll(isFullyReported ? LIST_TOLD_MS : LIST_MS, TimeUnit.MILLISECONDS);
            }
            TimeUnit.MILLISECONDS.sleep(LIST_MS);
        } catch (InterruptedException e) {
            if (closed) {
                throw e;
            }
        } finally {
            synchronized (rest) {
                isResting = false;
                isCheckRequested = false;
                // Clear an interrupt that came just as the wait ended, so that it does not disturb the reading.
                boolean _ = !closed && Thread.interrupted();
            }
        }
        return null;
    }

    /** Stops watching; no call to the listener begins afterwards. */
    @Override
    public void close() throws IOException {
        closed = true;
        if (watch != null) {
            watch.close();
        }
        for (Thread thread : List.of(files, expiry)) {
            thread.interrupt();
            if (!Thread.currentThread().equals(thread)) {
                try {
                    thread.join(CLOSE_MS);
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }
}
