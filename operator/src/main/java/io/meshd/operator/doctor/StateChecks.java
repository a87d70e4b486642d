package io.meshd.operator.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.DiskReserve;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Owner;
import io.meshd.config.files.PidFile;
import io.meshd.config.files.StateFileReader;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the clock, and the files that the daemon keeps between two runs. */
final class StateChecks {
    /** This version was built later. */
    private static final Instant BUILT = Instant.parse("2026-01-01T00:00:00Z");
    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);
    private static final String SET_CLOCK = "timedatectl set-ntp true, with an NTP client such as chrony installed; "
            + "without systemd, start that client; for a container, set the clock of its host";
    private static final long MEBI = 1 << 20;
    /** More than the peers, records and routes of the largest mesh need. The log of a detached daemon may need more. */
    private static final int ROUTES_BYTES_MAX = 16 << 20;

    private final ExaminedNode subject;
    private final HostView host;
    private final Findings findings;

    StateChecks(ExaminedNode subject, Findings findings) {
        this.subject = subject;
        this.host = subject.host();
        this.findings = findings;
    }

    void run() {
        clock();
        state();
        leftovers();
    }

    private void clock() {
        if (subject.now().isBefore(BUILT)) {
            findings.fail(Topic.CLOCK, "the time is " + subject.now() + ", which is before this program was built",
                    SET_CLOCK);
            return;
        }
        Stream.concat(Stream.of(subject.config().node().identityPath()),
                Stream.concat(list(subject.home().state()), subject.home().trustDirectories().stream()
                        .flatMap(StateChecks::list)))
                .filter(this::isOfTheFuture).findFirst()
                .ifPresent(file -> findings.warn(Topic.CLOCK, "the time is " + subject.now() + ", but " + file
                        + " was written later: the clock was set back, or the disk is a copy", SET_CLOCK));
        findings.passUnlessFound(Topic.CLOCK, "the time is " + subject.now());
    }

    private static Stream<Path> list(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList().stream();
        } catch (IOException _) {
            // The directory does not exist or cannot be read, which other checks report.
            return Stream.of();
        }
    }

    private boolean isOfTheFuture(Path file) {
        try {
            return Files.getLastModifiedTime(file).toInstant().isAfter(subject.now().plus(CLOCK_TOLERANCE));
        } catch (IOException _) {
            // The file was deleted meanwhile.
            return false;
        }
    }

    private void state() {
        Path directory = subject.home().state();
        Path there = directory;
        while (!Files.exists(there) && there.getParent() != null) {
            there = there.getParent();
        }
        try {
            boolean own = host.isRoot() || Owner.of(there).equals(Owner.ofThisProcess());
            if (!host.isWritable(there)) {
                if (own) {
                    findings.fail(Topic.STATE, there + " cannot be written, so known peers and untrusted keys are "
                            + "forgotten",
                            "findmnt -T " + there
                                    + ", which shows whether the file system is read-only; if not, give the directory "
                                    + "to the daemon's user with chown");
                } else {
                    findings.unseen(Topic.STATE, directory.toString());
                }
                return;
            }
            long room = host.usableBytes(there);
            if (room < MEBI) {
                findings.fail(Topic.STATE, "the disk of " + directory + " is full", "df -h " + there
                        + ", and delete files that you do not need");
            } else if (room < DiskReserve.LOW_BYTES) {
                findings.warn(Topic.STATE, "the disk of " + directory + " has only " + room / MEBI + " MiB left",
                        "df -h " + there + ", and delete files that you do not need");
            } else {
                findings.pass(Topic.STATE, directory + " can be written");
            }
        } catch (IOException e) {
            findings.failWithCure(Topic.STATE, FileException.line(e));
        }
    }

    private void leftovers() {
        if (subject.running() != null) {
            findings.pass(Topic.LEFTOVERS, "none while the daemon runs");
            return;
        }
        try {
            if (PidFile.runningPid(subject.home()).isPresent()) {
                findings.pass(Topic.LEFTOVERS, "none while the daemon runs");
                return;
            }
            Path pid = subject.home().pidFile();
            if (Files.exists(pid)) {
                findings.warn(Topic.LEFTOVERS, pid + " was left by a daemon that was killed", subject.restart());
            }
            List<Route> routes = leftRoutes();
            if (InternetAccess.isClosed(host.rules(), host.routes(), host.links())) {
                findings.warn(Topic.LEFTOVERS, "packets to the internet are blocked until the next start, because this "
                        + "host uses an exit node",
                        subject.restart() + ", or without the mesh: " + InternetAccess.OPEN);
            } else if (!routes.isEmpty()) {
                findings.warn(Topic.LEFTOVERS, "a daemon that was killed left these routes: "
                        + Phrases.list(
                                routes.stream().map(route -> "unreachable " + NetworkView.prefix(route)).toList()),
                        subject.restart() + ", which removes them");
            }
        } catch (IOException e) {
            findings.unseen(Topic.LEFTOVERS, FileException.line(e));
        }
        findings.passUnlessFound(Topic.LEFTOVERS, "none of a daemon that was killed");
    }

    /**
     * Returns the routes that a killed daemon of this home has left. The routes themselves do not show to which daemon
     * they belong, but the state of the daemon does.
     */
    private List<Route> leftRoutes() throws IOException {
        Set<String> remembered;
        try {
            remembered = new String(StateFileReader.read(subject.home().state().resolve("routes"), ROUTES_BYTES_MAX),
                    UTF_8)
                    .lines().map(String::strip).collect(Collectors.toSet());
        } catch (NoSuchFileException _) {
            return List.of();
        }
        return host.routes().stream().filter(route -> route.isOwn() && route.type() == RouteType.UNREACHABLE
                && remembered.contains(NetworkView.prefix(route).toString())).toList();
    }
}
