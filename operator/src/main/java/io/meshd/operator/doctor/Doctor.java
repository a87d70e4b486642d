package io.meshd.operator.doctor;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.control.NetcheckReport;
import io.meshd.control.PeersReport;
import io.meshd.control.SessionsReport;
import io.meshd.control.SnapshotReport;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import io.meshd.netio.host.Container;
import io.meshd.operator.backup.HostBackup;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks a host and, if its daemon answers, the mesh. */
public final class Doctor {
    /**
     * Topics that can look faulty only because a running daemon uses the resource, if this user cannot see the daemon.
     */
    private static final Set<Topic> OF_THE_DAEMON = Set.of(Topic.TUN_DEVICE, Topic.RIGHTS, Topic.INTERFACE,
            Topic.UDP_PORT, Topic.SOCKET_BUFFERS, Topic.OPEN_FILES, Topic.LEFTOVERS);

    private final HostView host;
    private final Home home;
    private final ConfigLoader loader;
    private final String version;
    private final Instant now;

    /**
     * The reports of a running daemon.
     *
     * @param snapshot its state and that of its peers
     * @param netcheck how it sees the network; null if it did not report that
     * @param isOnlyAdministrator whether no other host can decide for its mesh
     * @param administrators the names of its administrators; none if this host is one
     */
    public record Mesh(SnapshotReport snapshot, @Nullable NetcheckReport netcheck, boolean isOnlyAdministrator,
            List<String> administrators) {

        public Mesh {
            administrators = List.copyOf(administrators);
        }
    }

    /**
     * Describes why no daemon answers.
     *
     * @param message  the reason
     * @param remedy   what the operator can do
     * @param isHidden whether a daemon may run that this user cannot see
     */
    public record Silence(String message, String remedy, boolean isHidden) {}

    /**
     * Creates a doctor for the daemon of one home.
     *
     * @param version the version of this program
     */
    public Doctor(HostView host, Home home, ConfigLoader loader, String version, Instant now) {
        this.host = host;
        this.home = home;
        this.loader = loader;
        this.version = version;
        this.now = now;
    }

    private StartCommands service() {
        return new StartCommands(host, home);
    }

    /** The command that starts the daemon. */
    public String start() {
        return service().start();
    }

    /** The command that restarts a daemon that does not answer. */
    public String restart() {
        try {
            return service().restart(PidFile.runningPid(home).orElse(0));
        } catch (IOException _) {
            return service().restart(0);
        }
    }

    /** The checks of a host whose daemon does not answer. */
    public List<Check> examine(Silence silence) {
        Findings findings = new Findings(home, loader.file());
        host(findings, null);
        if (silence.isHidden) {
            findings.hide(OF_THE_DAEMON, "the state of the daemon");
        }
        findings.warn(Topic.DAEMON, silence.message, silence.remedy);
        Causes.fold(findings, null);
        return findings.inOrder();
    }

    /** The checks of a host whose daemon answers, and of the mesh. */
    public List<Check> examine(Mesh mesh) {
        Findings findings = new Findings(home, loader.file());
        ExaminedNode subject = host(findings, mesh.snapshot);
        new MeshChecks(mesh.snapshot, version, service(), subject == null ? List.of() : subject.peers(),
                Files.exists(home.revoked()), findings).run();
        new ReachChecks(mesh.snapshot, mesh.netcheck, subject == null || subject.config().policy().allowRelay(),
                host.container(), findings).run();
        administrators(mesh, findings);
        backup(mesh, findings);
        Causes.fold(findings, mesh);
        return findings.inOrder();
    }

    private static void administrators(Mesh mesh, Findings findings) {
        List<String> away = mesh.snapshot.peers().peers().stream().filter(MeshChecks::isAway)
                .map(PeersReport.Peer::name)
                .toList();
        if (!mesh.administrators.isEmpty() && away.containsAll(mesh.administrators)) {
            findings.warn(Topic.ADMINISTRATORS, "no administrator is reached, so nobody can admit or remove hosts, or "
                    + "change rules: " + Phrases.list(mesh.administrators),
                    "meshd why " + mesh.administrators.getFirst() + ", unless it is only switched off. If it is lost "
                            + "for good, restore its backup, or read: meshd help admin takeover");
        }
        findings.passUnlessFound(Topic.ADMINISTRATORS,
                mesh.administrators.isEmpty() ? "this host depends on no other one" : "one is online");
    }

    private void backup(Mesh mesh, Findings findings) {
        if (!mesh.isOnlyAdministrator || mesh.snapshot.peers().peers().isEmpty()) {
            findings.pass(Topic.BACKUP, "no peer depends on this host as its only administrator");
            return;
        }
        try {
            String last = HostBackup.last(home, mesh.snapshot.status().node().peerId());
            if (last == null) {
                findings.warn(Topic.BACKUP,
                        "this host is the only administrator of its mesh, and its key has no backup",
                        "meshd backup FILE, or add a second administrator: meshd admin add NAME");
            } else {
                findings.pass(Topic.BACKUP, "the last backup was made at " + last);
            }
        } catch (IOException _) {
            findings.unseen(Topic.BACKUP, "the time of the last backup");
        }
    }

    /** Null if there is no readable configuration, which the checks need. */
    private @Nullable ExaminedNode host(Findings findings, @Nullable SnapshotReport snapshot) {
        Config config = config(findings);
        if (config == null) {
            findings.skip(Topic.IDENTITY,
                    "the key, trust files, network and firewall, which cannot be examined without a valid configuration");
            return null;
        }
        TrustChecks trust = new TrustChecks(host, home, config, snapshot == null ? null : snapshot.status(), now,
                findings);
        ExaminedNode subject = new ExaminedNode(host, home, loader.file(), config, trust.identity(), trust.peers(),
                snapshot == null ? null : snapshot.status(), addresses(snapshot), now);
        trust.run(subject);
        new DeviceChecks(subject, findings).run();
        new StateChecks(subject, findings).run();
        new SeedChecks(subject, findings).run();
        new MeshNameChecks(subject, findings).run();
        network(subject, findings);
        Container container = host.container();
        if (container != null) {
            new ContainerChecks(subject, container, findings).run();
        }
        return subject;
    }

    /** Of all paths that work, because the one in use may be of either family. */
    private static Map<String, Set<IpAddress>> addresses(@Nullable SnapshotReport snapshot) {
        Map<String, Set<IpAddress>> addresses = new HashMap<>();
        if (snapshot == null) {
            return addresses;
        }
        for (SessionsReport.Session session : snapshot.sessions().sessions()) {
            for (SessionsReport.Candidate path : session.candidates()) {
                String host = path.endpoint().replaceAll("^\\[|]?:[0-9]+$", "");
                if (session.peerId() != null && Set.of("chosen", "alive", "unsound").contains(path.state())
                        && IpAddress.parse(host) instanceof Parsed.Valid(IpAddress address)) {
                    addresses.computeIfAbsent(session.peer(), _ -> new LinkedHashSet<>()).add(address);
                }
            }
        }
        return addresses;
    }

    private static void network(ExaminedNode subject, Findings findings) {
        NetworkView network;
        try {
            network = NetworkView.of(subject.host());
        } catch (IOException e) {
            findings.unseen(Topic.LOCAL_NETWORKS, "interfaces and routes: " + e.getMessage());
            return;
        }
        // In user space, no packet of the mesh meets the routes of the host.
        if (!subject.isInUserspace()) {
            new NetworkChecks(subject, network, findings).run();
            if (subject.host().isNative()) {
                new RoutingChecks(subject, network, findings).run();
            }
        }
        if (subject.host().isNative() && (!subject.isInUserspace() || subject.host().hasNetAdmin())) {
            new FirewallChecks(subject, network, findings).run();
        }
    }

    /** Null if the configuration cannot be read at all. If it has errors, the rest of it is used. */
    private @Nullable Config config(Findings findings) {
        try {
            Config config = loader.load();
            findings.pass(Topic.CONFIG, config.file() == null
                    ? "no file " + loader.file() + ", so the defaults apply"
                    : config.file() + " is valid");
            config.warnings().forEach(warning -> findings.warn(
                    warning.key().equals("policy.strict_allowlist") ? Topic.OPEN_DOOR : Topic.CONFIG,
                    warning.toString(), "change " + (warning.file() == null
                            ? warning.key()
                            : warning.file()
                                    + (warning.line() > 0 ? ":" + warning.line() : ""))));
            findings.passUnlessFound(Topic.OPEN_DOOR, "only trusted keys can join");
            return config;
        } catch (ConfigException e) {
            e.problems().forEach(problem -> findings.fail(Topic.CONFIG, problem, "meshd config validate"));
            return e.partial();
        } catch (AccessDeniedException e) {
            if (host.isRoot()) {
                findings.failWithCure(Topic.CONFIG, FileException.line(e));
            } else {
                findings.unseen(Topic.CONFIG, e.getFile());
            }
        } catch (IOException e) {
            findings.failWithCure(Topic.CONFIG, FileException.line(e));
        }
        return null;
    }
}
