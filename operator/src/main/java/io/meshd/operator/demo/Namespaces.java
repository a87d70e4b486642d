package io.meshd.operator.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Network namespaces and a folder, which end together with all programs in them. Thread-safe. */
public final class Namespaces implements AutoCloseable {
    /** Two digits in base 36. The names of hosts are appended, and the result must stay short. */
    private static final int IDS = 1_296;
    private static final String SWITCH = "sw";

    private final String id = claim();
    private final Path folder;
    private final List<String> names = new ArrayList<>();
    private boolean kept;
    private boolean closed;

    /** Creates the folder, and the namespace for a switch. */
    public Namespaces() {
        try {
            folder = Files.createTempDirectory("meshd-lab-" + ProcessHandle.current().pid() + "-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // Closes them whenever this program ends, except by SIGKILL.
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        prepare(ofSwitch());
    }

    /** Reserves the prefix of all names by creating the first namespace, because other processes may do the same. */
    private static String claim() {
        String process = "md" + Long.toString(ProcessHandle.current().pid() % 46_656, 36);
        long from = System.nanoTime();
        String refused = "File exists";
        for (int i = 0; i < IDS && refused.contains("File exists"); i++) {
            String id = process + Long.toString(Math.floorMod(from + i, IDS), 36);
            SystemCommands.Result made = SystemCommands.run(List.of("ip", "netns", "add", id + SWITCH));
            if (made.status() == 0) {
                return id;
            }
            refused = made.err();
        }
        throw new IllegalStateException("cannot create a network namespace: " + refused);
    }

    /** Whether this process has root, the TUN device and the program ip. */
    static boolean arePossible() {
        return "root".equals(System.getProperty("user.name")) && Files.isReadable(Path.of("/dev/net/tun"))
                && SystemCommands.run(List.of("ip", "netns", "list")).status() == 0;
    }

    public String ofSwitch() {
        return id + SWITCH;
    }

    public Path folder() {
        return folder;
    }

    /** Creates a namespace for a host, and returns its name. */
    public synchronized String add(String host) {
        if (closed) {
            throw new IllegalStateException("the namespaces are closed");
        }
        SystemCommands.run(List.of("ip", "netns", "add", id + host)).orThrow();
        prepare(id + host);
        return id + host;
    }

    /** Nobody else has these addresses, and the check for duplicates would delay IPv6 by a second. */
    private synchronized void prepare(String name) {
        names.add(name);
        SystemCommands.run(List.of("ip", "netns", "exec", name, "sh", "-c",
                "ip link set lo up && { echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad || true; }")).orThrow();
    }

    /** Lets everything outlive this program. Returns the shell's command that removes it. */
    synchronized String keep() {
        kept = true;
        return "for n in " + String.join(" ", names)
                + "; do ip netns pids $n | xargs -r kill -9; ip netns delete $n; done; rm -r " + folder;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized void close() {
        if (kept || closed) {
            return;
        }
        closed = true;
        for (String name : names) {
            SystemCommands.run(List.of("ip", "netns", "pids", name)).out().lines().filter(pid -> !pid.isBlank())
                    .forEach(pid -> ProcessHandle.of(Long.parseLong(pid.strip()))
                            .ifPresent(ProcessHandle::destroyForcibly));
            SystemCommands.run(List.of("ip", "netns", "delete", name));
        }
        remove(folder);
    }

    /** Deletes a folder with all that is in it. */
    static void remove(Path folder) {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + folder, e);
        }
    }
}
