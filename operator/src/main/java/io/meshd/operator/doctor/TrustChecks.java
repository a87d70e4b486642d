package io.meshd.operator.doctor;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.config.Problem;
import io.meshd.config.Setup;
import io.meshd.config.TrustReading;
import io.meshd.config.TrustStore;
import io.meshd.config.files.FileException;
import io.meshd.config.files.FilePlatform;
import io.meshd.config.files.Home;
import io.meshd.config.files.Owner;
import io.meshd.control.StatusReport;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks this host's key and the peers that it trusts. */
final class TrustChecks {
    /**
     * The suffix of preshared keys. These files must belong to the daemon's user, because nobody else may read them.
     */
    private static final String SECRET = ".psk";
    private static final Duration SOON = Duration.ofDays(14);
    private static final String INVITE = "meshd invite, which prints what to run on the other host";

    private final HostView host;
    private final Home home;
    private final Config config;
    private final @Nullable StatusReport running;
    private final Instant now;
    private final Findings findings;
    private final @Nullable PublicKey key;
    private final TrustStore store;
    private final TrustReading reading;

    TrustChecks(HostView host, Home home, Config config, @Nullable StatusReport running, Instant now,
            Findings findings) {
        this.host = host;
        this.home = home;
        this.config = config;
        this.running = running;
        this.now = now;
        this.findings = findings;
        this.key = readIdentity();
        this.store = Setup.store(home, config, Objects.requireNonNullElse(key, Setup.NOBODY));
        this.reading = store.read(now);
    }

    /** This host's key; null if it has no valid one. */
    @Nullable
    PublicKey identity() {
        return key;
    }

    /** The peers that this host trusts now. */
    List<TrustedPeer> peers() {
        return reading.trust().peers();
    }

    void run(ExaminedNode subject) {
        fingerprint(subject);
        trust();
        expiry();
        files();
        for (Trust.Note note : reading.notes()) {
            findings.warn(Topic.DERIVED_ADDRESSES, note.problem(),
                    note.command() + ", with a free ADDRESS that tun.address on " + note.name() + " has too");
        }
        findings.passUnlessFound(Topic.DERIVED_ADDRESSES, "no two keys give the same address");
    }

    private @Nullable PublicKey readIdentity() {
        Path path = config.node().identityPath();
        try {
            Identity identity = IdentityStore.load(path);
            PublicKey found = identity.publicKey();
            identity.destroy();
            if (running != null && !running.node().peerId().equals(found.peerId())) {
                findings.fail(Topic.IDENTITY, "the daemon uses another key than the one in " + path
                        + ", which has " + found.fingerprint(),
                        "restore the former key, or if peers trust the new one: " + restart(running.daemon().pid()));
            } else {
                findings.pass(Topic.IDENTITY, found.fingerprint());
            }
            return found;
        } catch (ConfigException e) {
            e.problems().forEach(problem -> findings.fail(Topic.IDENTITY, problem.toString(),
                    "restore the file from a backup, or run `meshd identity init --force` and trust the new key on "
                            + "all peers"));
        } catch (AccessDeniedException e) {
            findings.unseen(Topic.IDENTITY, e.getFile());
            return running == null ? null : PublicKey.ofPeerId(running.node().peerId());
        } catch (IOException e) {
            if (Files.notExists(path) && running != null) {
                findings.fail(Topic.IDENTITY, path + " is gone, so the next start makes a key that no peer knows",
                        "meshd restore FILE, with a backup of this host. Without one, invite it again, on an administrator: "
                                + "meshd invite --replace " + running.node().name());
            } else if (Files.notExists(path)) {
                findings.warn(Topic.IDENTITY, path + " does not exist yet: the first `meshd up` creates it",
                        "meshd identity init");
            } else {
                findings.failWithCure(Topic.IDENTITY, FileException.line(e));
            }
        }
        return null;
    }

    private String restart(long pid) {
        return new StartCommands(host, home).restart(pid);
    }

    private void fingerprint(ExaminedNode subject) {
        String expected = config.node().fingerprint();
        if (expected == null) {
            findings.pass(Topic.FINGERPRINT, "not checked, because node.fingerprint is not set");
        } else if (key == null) {
            findings.pass(Topic.FINGERPRINT, "not checked, because there is no readable key");
        } else if (expected.equals(key.fingerprint())) {
            findings.pass(Topic.FINGERPRINT, "the key is " + expected + ", as configured");
        } else {
            findings.fail(Topic.FINGERPRINT, expected + " is expected, but the key at " + config.node().identityPath()
                    + " has " + key.fingerprint(),
                    "restore the right key, or change "
                            + subject.place("node.fingerprint"));
        }
    }

    private void trust() {
        reading.problems().stream().filter(problem -> !isHidden(problem)).forEach(problem -> findings.fail(Topic.TRUST,
                problem,
                problem.file() == null ? "change one of them, or remove it with `meshd untrust`" : "meshd trust list"));
        if (reading.problems().stream().anyMatch(this::isHidden)) {
            findings.unseen(Topic.TRUST, Phrases.list(home.trustDirectories()));
        } else if (peers().isEmpty() && config.policy().strictAllowlist()) {
            findings.warn(Topic.TRUST, "no key is trusted, so no host can connect", INVITE);
        }
        findings.passUnlessFound(Topic.TRUST, Phrases.count(peers().size(), "peer") + " trusted");
    }

    private boolean isHidden(Problem problem) {
        return !host.isRoot() && problem.file() != null && !Files.isReadable(problem.file());
    }

    private void expiry() {
        int ending = 0;
        for (TrustEntry entry : store.entries()) {
            Expiry expires = entry.key() instanceof AuthorizedKey.Member member ? member.expires() : null;
            if (expires == null) {
                continue;
            }
            ending++;
            String name = entry.key().name();
            String remedy = store.described(entry).origin() == null
                    ? "change expires= in " + entry.source() + ", which applies at once, or run: meshd untrust " + name
                    : "on an administrator, run `meshd trust " + name + " --add --expires DATE` or `meshd untrust "
                            + name + "`";
            if (expires.isPast(now)) {
                findings.warn(Topic.EXPIRY, "the trust in " + entry.key().name() + " ended on " + expires, remedy);
            } else if (expires.isPast(now.plus(SOON))) {
                findings.warn(Topic.EXPIRY, "the trust in " + entry.key().name() + " ends soon, on " + expires, remedy);
            }
        }
        findings.passUnlessFound(Topic.EXPIRY, ending == 0
                ? "no trust has an end date"
                : "none ends within two weeks");
    }

    /**
     * Checks the permissions of the trust files. Whoever can write them decides who can join, and the daemon's user
     * must be able to read them.
     */
    private void files() {
        if (!FilePlatform.isUnix(home.state())) {
            findings.pass(Topic.TRUST_FILES, "not checked, because files have no POSIX permissions here");
            return;
        }
        for (Path directory : home.trustDirectories()) {
            try {
                if (Files.isDirectory(directory)) {
                    Owner daemon = daemon();
                    access(directory, daemon, true);
                    for (Path file : trustFiles(directory)) {
                        access(file, daemon, false);
                    }
                }
            } catch (AccessDeniedException e) {
                findings.unseen(Topic.TRUST_FILES, e.getFile());
            } catch (IOException e) {
                findings.warn(Topic.TRUST_FILES, FileException.line(e), "ls -la " + directory);
            }
        }
        findings.passUnlessFound(Topic.TRUST_FILES, "the daemon can read them, and other users cannot change them");
    }

    private static List<Path> trustFiles(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory, "*.{pub,psk}")) {
            stream.forEach(files::add);
        }
        return files;
    }

    /** The user of the daemon. If none runs, this is the owner of the state directory, which the last one created. */
    private Owner daemon() throws IOException {
        Processes.Running process = running == null ? null : host.process(running.daemon().pid());
        if (process != null) {
            return new Owner(process.uid(), process.gid());
        }
        return Files.exists(home.state()) ? Owner.of(home.state()) : Owner.ofThisProcess();
    }

    private void access(Path path, Owner daemon, boolean isDirectory) throws IOException {
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path);
        Owner owner = Owner.of(path);
        if (isDirectory && (mode.contains(PosixFilePermission.OTHERS_WRITE)
                || (mode.contains(PosixFilePermission.GROUP_WRITE) && owner.gid() != owner.uid()))) {
            findings.fail(Topic.TRUST_FILES, "other users can change " + path
                    + ", and so decide who can join", "chmod go-w " + path);
        }
        boolean mayRead = daemon.isRoot() || mode.contains(PosixFilePermission.OTHERS_READ)
                || (daemon.uid() == owner.uid() && mode.contains(PosixFilePermission.OWNER_READ))
                || (daemon.gid() == owner.gid() && mode.contains(PosixFilePermission.GROUP_READ));
        if (!mayRead) {
            findings.fail(Topic.TRUST_FILES, "the daemon runs as user " + daemon.uid() + " and cannot read " + path,
                    letRead(path, daemon, isDirectory));
        }
    }

    private static String letRead(Path path, Owner daemon, boolean isDirectory) {
        if (isDirectory) {
            return "chmod a+rx " + path;
        }
        return path.toString().endsWith(SECRET) ? "chown " + daemon.uid() + " " + path : "chmod a+r " + path;
    }
}
