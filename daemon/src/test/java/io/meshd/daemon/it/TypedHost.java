package io.meshd.daemon.it;

import io.meshd.control.StatusReport;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.PublicLauncher;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.PublicKey;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** One machine of {@link TypedHosts}: its files, its clock and its daemon. */
final class TypedHost {
    /**
     * Shows three folders of the host at the paths of the package, to one program. The overlays supply the mount
     * points, so that the machine itself gets no new directory. The new /run also hides the machine's systemd, and
     * has a TUN device with the usual permissions, which containers lack.
     */
    private static final String AT_SYSTEM_PATHS = """
            cd "$0"
            mount -t overlay overlay -o lowerdir=points:/etc /etc
            mount -t overlay overlay -o lowerdir=points:/var/lib /var/lib
            mount -t tmpfs -o mode=755 tmpfs /run
            mkdir /run/meshd
            mknod -m 666 /run/tun c 10 200
            mount --bind /run/tun /dev/net/tun
            mount --bind -o "$1" etc /etc/meshd
            mount --bind state /var/lib/meshd
            mount --bind run /run/meshd
            cd /var/lib/meshd
            shift
            exec "$@"
            """;
    private static final String RIGHTS = "-all,+net_admin,+net_bind_service";
    /** The rights of the unit file. The user nobody stands in for the user meshd. */
    private static final List<String> AS_SERVICE = List.of("setpriv", "--reuid", "65534", "--regid", "65534",
            "--clear-groups", "--bounding-set", RIGHTS, "--inh-caps", RIGHTS, "--ambient-caps", RIGHTS,
            "--no-new-privs");
    private static final Duration START_MAX = Duration.ofSeconds(30);
    private static final String LOG = "daemon.log";

    final MeshdHost meshd;
    /** The peer_id of each key that it has had. */
    final List<String> keys = new ArrayList<>();
    private final LabHost host;
    private final boolean isPackage;
    private int yearsAhead;
    /** Null while the daemon does not run. */
    private volatile @Nullable ProcessHandle daemon;
    private String key = "";

    TypedHost(LabHost host, boolean isPackage) {
        this.host = host;
        this.isPackage = isPackage;
        this.meshd = MeshdHost.onBareHost(host);
        meshd.configure("");
        if (isPackage) {
            shell("mkdir -p points/meshd etc/authorized_keys; mkdir -m 700 state run; mv meshd.toml etc; "
                    + "chmod -R a+rX points etc; chown 65534:65534 state run");
        }
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private void shell(String script) {
        LabMesh.shell(meshd, script);
    }

    private List<String> command(boolean isDaemon, List<String> arguments) {
        List<String> words = new ArrayList<>();
        if (isPackage) {
            words.addAll(List.of("unshare", "--mount", "sh", "-ec", AT_SYSTEM_PATHS, host.home().toString(),
                    isDaemon ? "ro" : "rw"));
        }
        if (isDaemon && isPackage) {
            words.addAll(AS_SERVICE);
        }
        if (yearsAhead != 0) {
            words.addAll(List.of("env", "FAKETIME_FORCE_MONOTONIC_FIX=0", "faketime", "-m", "--exclude-monotonic",
                    "-f", "%+dy".formatted(yearsAhead)));
        }
        words.addAll(isPackage ? List.of(PublicLauncher.PATH.toString()) : meshd.command());
        return concat(words, arguments);
    }

    /** Types a command, and this line into it unless it is empty. */
    SystemCommands.Result type(String line, List<String> arguments) {
        if (!isPackage && yearsAhead == 0 && line.isEmpty()) {
            return meshd.meshd(arguments.toArray(String[]::new));
        }
        return host.run(concat(List.of("sh", "-c", "printf '%s\\n' \"$0\" | \"$@\"", line), command(false, arguments))
                .toArray(String[]::new));
    }

    boolean runs() {
        return daemon != null;
    }

    /** The peer_id with which the daemon ran last. */
    String key() {
        return key;
    }

    void start() {
        Process started = host.start(LOG, command(true, List.of("up")).toArray(String[]::new));
        if (!LabHost.await(START_MAX, () -> meshd.isRunning() || !started.isAlive()) || !meshd.isRunning()) {
            throw new IllegalStateException("the daemon of " + host.name() + " does not start");
        }
        findDaemon();
    }

    /** With the package, `join` has systemd start the daemon. There is none here, so the daemon runs before. */
    void prepareJoin() {
        if (isPackage && !runs()) {
            start();
        }
    }

    private void findDaemon() {
        daemon = null;
        if (meshd.look("status", StatusReport.class) != null) {
            JsonNode status = meshd.json("status");
            key = status.get("peer_id").asString();
            if (!keys.contains(key)) {
                keys.add(key);
            }
            daemon = ProcessHandle.of(status.get("pid").asLong()).orElseThrow();
        }
    }

    /** Call this after a command that may start or stop the daemon. The service replaces one that root has started. */
    void followDaemon() {
        ProcessHandle before = daemon;
        findDaemon();
        if (isPackage && runs() && !Objects.equals(before, daemon)) {
            stop(false);
            start();
        }
    }

    void stop(boolean isKill) {
        ProcessHandle running = daemon;
        if (running == null) {
            return;
        }
        boolean _ = isKill ? running.destroyForcibly() : running.destroy();
        if (!LabHost.await(LabMesh.LIMIT, () -> hasEnded(running))) {
            throw new IllegalStateException("the daemon of " + host.name() + " does not stop");
        }
        daemon = null;
    }

    /** Nobody may collect a daemon that a command has left behind. Its last thread closes its files. */
    private static boolean hasEnded(ProcessHandle process) {
        try {
            String status = Files.readString(Path.of("/proc", Long.toString(process.pid()), "status"));
            return status.contains("(zombie)") && status.contains("Threads:\t1\n");
        } catch (IOException _) {
            return true;
        }
    }

    /** Faketime cannot move the clock of a running program cheaply, so the daemon starts again. */
    void setClock(int years) {
        yearsAhead = years;
        if (runs()) {
            stop(false);
            start();
        }
    }

    private String files() {
        return isPackage ? "etc state" : "meshd.toml identity authorized_keys state";
    }

    void backUp(int number) {
        // Status 1 means that the daemon changed a file meanwhile.
        shell("tar -cf backup%d.tar --ignore-failed-read %s || [ $? = 1 ]".formatted(number, files()));
    }

    void restore(int number) {
        stop(false);
        shell("rm -rf %s; tar -xpf backup%d.tar".formatted(files(), number));
        start();
    }

    private List<String> trustDirectories() {
        return isPackage ? List.of("etc/authorized_keys", "state/authorized_keys") : List.of("authorized_keys");
    }

    /** The directories in which the daemon writes. */
    List<Path> written() {
        return Stream.of("state", trustDirectories().getLast()).map(host.home()::resolve).filter(Files::isDirectory)
                .toList();
    }

    void emptyTrustFor(Duration time) {
        shell("""
                for keys in %s; do
                    mkdir -p "away/$keys"
                    [ ! -d "$keys" ] || find "$keys" -name '*.pub' -exec mv -t "away/$keys" {} +
                done
                sleep %d
                for keys in %1$s; do
                    find "away/$keys" -name '*.pub' -exec mv -t "$keys" {} +
                done""".formatted(String.join(" ", trustDirectories()), time.toSeconds()));
    }

    /** The trust files that have any key of a peer. */
    List<Path> filesOf(TypedHost peer) {
        List<String> texts = peer.keys.stream().map(id -> new OpenSshKey(Objects.requireNonNull(PublicKey.ofPeerId(id)),
                "host").line().split(" ", -1)[1]).toList();
        List<Path> found = new ArrayList<>();
        for (String directory : trustDirectories()) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(host.home().resolve(directory), "[!.]*.pub")) {
                for (Path file : files) {
                    if (texts.stream().anyMatch(Files.readString(file)::contains)) {
                        found.add(file);
                    }
                }
            } catch (NoSuchFileException _) {
                // Nothing has written a file there yet.
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return found;
    }

    Optional<String> fileName(TypedHost peer) {
        return filesOf(peer).stream().map(file -> file.getFileName().toString().replaceFirst("\\.pub$", ""))
                .findFirst();
    }

    /** The logs of the daemons that the test has started, and of those that commands have started. */
    List<String> log() {
        return (host.log(LOG) + host.log("state/meshd.log")).lines().sorted().toList();
    }
}
