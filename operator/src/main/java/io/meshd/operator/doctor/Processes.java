package io.meshd.operator.doctor;

import io.meshd.identity.IpAddress;
import io.meshd.netio.host.ListeningSocket;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads from /proc what is known about processes (proc(5)). Only root can see the open files of other users' processes.
 */
public final class Processes {
    private static final Path PROC = Path.of("/proc");
    private static final String OPEN_FILES = "Max open files";
    private static final int EFFECTIVE = 2;

    private Processes() {}

    /**
     * A running process.
     *
     * @param uid          its effective user
     * @param gid          its effective group
     * @param groups       its other groups
     * @param openFiles    the number of its open files; -1 if it cannot be read
     * @param openFilesMax the largest number of open files that it may have
     */
    record Running(int uid, int gid, Set<Integer> groups, long openFiles, long openFilesMax) {
        Running {
            groups = Set.copyOf(groups);
        }
    }

    static @Nullable Running running(long pid) {
        Path process = PROC.resolve(Long.toString(pid));
        try {
            List<String> status = Files.readAllLines(process.resolve("status"));
            Set<Integer> groups = new HashSet<>();
            field(status, "Groups:").skip(1).map(Integer::valueOf).forEach(groups::add);
            return new Running(number(status, "Uid:"), number(status, "Gid:"), groups, openFiles(process),
                    openFilesMax(process));
        } catch (IOException | NumberFormatException _) {
            return null;
        }
    }

    private static Stream<String> field(List<String> status, String name) {
        return status.stream().filter(line -> line.startsWith(name)).limit(1)
                .flatMap(line -> Arrays.stream(line.split("\\s+")));
    }

    private static int number(List<String> status, String name) {
        return field(status, name).skip(EFFECTIVE).findFirst().map(Integer::valueOf).orElseThrow(
                () -> new NumberFormatException(name));
    }

    private static long openFiles(Path process) {
        try (Stream<Path> files = Files.list(process.resolve("fd"))) {
            return files.count();
        } catch (IOException _) {
            return -1;
        }
    }

    private static long openFilesMax(Path process) throws IOException {
        String soft = Files.readAllLines(process.resolve("limits")).stream()
                .filter(line -> line.startsWith(OPEN_FILES))
                .flatMap(line -> Arrays.stream(line.substring(OPEN_FILES.length()).strip().split("\\s+", 2)))
                .findFirst().orElse("unlimited");
        return soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft);
    }

    /**
     * The systemd unit of a process if it is a unit of meshd, such as "meshd.service"; otherwise empty (cgroups(7)).
     * Units of a user's own service manager do not count, because `systemctl restart` does not find them.
     */
    static String unit(long pid) {
        try {
            return Files.readAllLines(PROC.resolve(Long.toString(pid)).resolve("cgroup")).stream()
                    .filter(line -> !line.contains("/user@"))
                    .map(line -> line.substring(line.lastIndexOf('/') + 1))
                    .filter(name -> name.startsWith("meshd") && name.endsWith(".service")).findFirst().orElse("");
        } catch (IOException _) {
            // The process has ended.
            return "";
        }
    }

    static List<String> commandLine(long pid) {
        try {
            return List.of(Files.readString(PROC.resolve(Long.toString(pid)).resolve("cmdline")).split("\0", -1));
        } catch (IOException _) {
            return List.of();
        }
    }

    static boolean isUdpPortUsed(int port) {
        return ListeningSocket.all(true).stream().anyMatch(one -> one.port() == port);
    }

    /** The program that uses a UDP port, such as "coturn (pid 812)"; empty if this cannot be determined. */
    static String udpPortHolder(int port) {
        return Objects.requireNonNullElse(listener(true, port, _ -> true), "");
    }

    /** The same for a port at one of these addresses; null if nothing listens there. */
    public static @Nullable String listener(boolean isUdp, int port, Predicate<IpAddress> at) {
        List<ListeningSocket> found = ListeningSocket.all(isUdp).stream()
                .filter(one -> one.port() == port && at.test(one.address())).toList();
        return found.isEmpty() ? null : holder(found);
    }

    private static String holder(List<ListeningSocket> found) {
        Set<String> sockets = found.stream().map(one -> "socket:[" + one.inode() + "]").collect(Collectors.toSet());
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[1-9]*")) {
            for (Path process : processes) {
                if (holds(process, sockets)) {
                    return Files.readString(process.resolve("comm")).strip() + " (pid " + process.getFileName() + ")";
                }
            }
        } catch (IOException _) {
            // A process ended while it was read.
            return "";
        }
        return "";
    }

    private static boolean holds(Path process, Set<String> sockets) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path file : files) {
                if (sockets.contains(target(file))) {
                    return true;
                }
            }
        } catch (IOException _) {
            // The process belongs to another user or has ended.
            return false;
        }
        return false;
    }

    private static String target(Path link) {
        try {
            return Files.readSymbolicLink(link).toString();
        } catch (IOException _) {
            // The file was closed meanwhile.
            return "";
        }
    }
}
