package io.meshd.daemon.host.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.Owner;
import io.meshd.control.StatusReport;
import io.meshd.netio.dns.HostsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the names of the mesh in this host's hosts file. Only root can write it. A daemon that is not root writes the
 * lines below {@code /run/meshd}, where the package's unit {@code meshd-names} sees them and copies them.
 */
public final class HostsEntries {
    /** The unit starts Java, which takes long on a small host. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(50);

    private final HostsFile file;
    private final @Nullable Path requests;
    private final boolean isShared;
    private @Nullable String device;
    /** What was requested last, unless the file has had it since. */
    private @Nullable List<String> requested;
    private long requestedNanos;
    private long repeatedNanos;

    /**
     * Creates the keeper of a file.
     *
     * @param requests directory that the unit watches; null if there is no unit for this daemon
     * @param isShared whether the file belongs to another network namespace, and must stay as it is
     */
    public HostsEntries(HostsFile file, @Nullable Path requests, boolean isShared) {
        this.file = file;
        this.requests = requests;
        this.isShared = isShared;
    }

    /** Creates the keeper for the daemon with this home. */
    public static HostsEntries of(Home home) {
        boolean isRoot = isRoot();
        return new HostsEntries(new HostsFile(HostsFile.OF_THIS_HOST),
                isRoot || home.directory() != null ? null : home.first().run().resolve(HostsFile.REQUESTS),
                isRoot && !isFirstNamespace() && !hasOwnFile());
    }

    private static boolean isRoot() {
        try {
            return Owner.ofThisProcess().isRoot();
        } catch (IOException _) {
            return false;
        }
    }

    /**
     * Whether the first process, for which the files in /etc are meant, has the same network namespace. Unlike its
     * links in ns/, this file is visible without the right to trace it.
     */
    private static boolean isFirstNamespace() {
        try {
            return Files.isSameFile(Path.of("/proc/1/net/dev"), Path.of("/proc/self/net/dev"));
        } catch (IOException _) {
            return false;
        }
    }

    /** Whether another file is mounted there than for the first process, as {@code ip netns exec} can do. */
    private static boolean hasOwnFile() {
        try {
            return !mountedFile("self").equals(mountedFile("1"));
        } catch (IOException _) {
            return false;
        }
    }

    /** Device and path of what a process has mounted over the hosts file (proc_pid_mountinfo(5)); empty for nothing. */
    private static String mountedFile(String process) throws IOException {
        try (Stream<String> lines = Files.lines(Path.of("/proc", process, "mountinfo"), ISO_8859_1)) {
            return lines.map(line -> line.split(" ", 6))
                    .filter(fields -> fields[4].equals(HostsFile.OF_THIS_HOST.toString()))
                    .map(fields -> fields[2] + fields[3]).reduce("", (_, later) -> later);
        }
    }

    /** Whether the file belongs to another network namespace, and must stay as it is. */
    boolean isShared() {
        return isShared;
    }

    /** Sets the lines for an interface. Returns the problem in one line; empty if there is none. */
    String want(long nowNanos, String name, List<String> entries) {
        device = name;
        if (isShared) {
            return "";
        }
        try {
            if (file.has(name, entries)) {
                requested = null;
                return "";
            }
            if (requests == null) {
                file.write(name, entries);
                return "";
            }
            if (!entries.equals(requested)) {
                requested = entries;
                requestedNanos = nowNanos;
            }
            boolean isLate = nowNanos - requestedNanos >= PATIENCE_NANOS;
            // The request is repeated, because systemd forgets a change that comes while the unit runs.
            if (!isLate || nowNanos - repeatedNanos >= PATIENCE_NANOS) {
                repeatedNanos = nowNanos;
                request(requests.resolve(name), entries);
            }
            return isLate
                    ? "the unit " + StatusReport.NAMES_UNIT + " does not write them to " + HostsFile.OF_THIS_HOST
                    : "";
        } catch (IOException e) {
            return FileException.line(e);
        }
    }

    /** Whether the file still lacks what was requested last. */
    boolean awaitsUnit() {
        try {
            return requested != null && device != null && !file.has(device, requested);
        } catch (IOException _) {
            return false;
        }
    }

    private static void request(Path file, List<String> entries) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, entries, US_ASCII);
    }

    /** Removes the lines. */
    void end() {
        if (device != null && !isShared) {
            remove(device);
        }
    }

    /** Removes the lines that killed daemons have left: those of other interfaces than these. Returns whether it did. */
    public boolean removeExcept(Set<String> interfaces) {
        try {
            List<String> left = isShared
                    ? List.of()
                    : file.devices().stream().filter(name -> !interfaces.contains(name)).toList();
            left.forEach(this::remove);
            return !left.isEmpty() && !file.devices().containsAll(left);
        } catch (IOException _) {
            // No daemon can have written a file that cannot be read.
            return false;
        }
    }

    private void remove(String name) {
        try {
            if (requests == null) {
                file.write(name, List.of());
            } else {
                request(requests.resolve(name), List.of());
            }
        } catch (IOException _) {
            // They do no harm: the addresses belong to the same hosts for ever.
        }
    }
}
