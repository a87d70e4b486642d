package io.meshd.operator.cli.join;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.config.Invitations;
import io.meshd.config.Origin;
import io.meshd.config.PresentMesh;
import io.meshd.config.Revocations;
import io.meshd.config.Setting;
import io.meshd.config.Setup;
import io.meshd.config.StoredTrust;
import io.meshd.config.TrustStore;
import io.meshd.config.WrittenKeys;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.DhtHintFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.config.files.StateFileReader;
import io.meshd.config.ports.AppKeys;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.control.PeersReport;
import io.meshd.control.history.HistoryFile;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.operator.backup.LeftMeshes;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.OwnKey;
import io.meshd.operator.cli.daemon.DownCommand;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.daemon.UpCommand;
import io.meshd.operator.cli.trust.DeviceFiles;
import io.meshd.trust.PeerLimits;
import io.meshd.trust.TrustFile;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Removes what ties this host to a mesh.
 *
 * <p>The file {@code state/leaving} exists from the first change to the last one, so that the same command continues
 * after an interruption. It contains the keys of the members. The daemon revokes them when their trust files disappear,
 * but this host may join their mesh again.
 */
final class Leaving {
    private static final int MARK_BYTES_MAX = 1 << 21;
    /** What commands write for one mesh, as table and key. */
    private static final List<List<String>> SETTINGS = List.of(List.of("node", "network_id"),
            List.of("node", "prefixes"), List.of("tun", "address"), List.of("tun", "prefix_len"),
            List.of("tun", "addresses"), List.of("tun", "derive_from"), List.of("userspace", "forward"),
            List.of("userspace", "expose"), List.of("userspace", "all_users"), List.of("userspace", "app_port"),
            List.of("userspace", "app_lans"), List.of("services", "https"),
            List.of("services", "certificates"), List.of("gateway", "forward"), List.of("gateway", "masquerade"),
            List.of("gateway", "exit"));
    /** What the daemon remembers of a mesh. */
    private static final List<String> MEMORIES = List.of("known_peers.json", "known_peers", "invitations.json",
            "introduced", "last_trusted", "recovery", "renewed_keys", InternetAccess.BOOT_FILE,
            "exit_dns", "tickets", "dht.json", "unconfirmed_removals", DhtHintFile.NAME, HistoryFile.NAME);
    /** What the daemon remembers of its key. */
    private static final List<String> OF_KEY = List.of("epoch", "timestamp");
    /** The daemon reads trust files again within 4 s. */
    private static final long TOLD_MAX_NANOS = 6_000_000_000L;
    private static final long LOOK_MILLIS = 50;

    private final Invocation invocation;
    private final NodeRunner runner;
    private final Supervisor supervisor;
    private final boolean forgetsKey;
    private final Home home;
    private final Config config;
    private final PresentMesh mesh;
    private final List<TrustEntry> entries;
    private final List<TrustFile> described;
    private final List<Path> trustFiles;
    private final Path mark;
    private final List<String> removed = new ArrayList<>();

    private Leaving(Invocation invocation, NodeRunner runner, Supervisor supervisor, boolean forgetsKey, Home home,
            Config config, TrustStore store) {
        this.invocation = invocation;
        this.runner = runner;
        this.supervisor = supervisor;
        this.forgetsKey = forgetsKey;
        this.home = home;
        this.config = config;
        this.mesh = PresentMesh.of(store, invocation.environment().clock().instant());
        this.entries = store.entries();
        this.described = entries.stream().map(store::described).toList();
        // A device that was meant to end does not outlast the mesh.
        Set<TunnelKey> ending = StoredTrust.endingDevices(home);
        Set<String> ofEnding = entries.stream().filter(entry -> ending.contains(entry.key().tunnelKey()))
                .map(TrustEntry::source).collect(Collectors.toSet());
        this.trustFiles = home.trustDirectories().stream()
                .flatMap(directory -> TrustStore.files(directory, _ -> true).stream())
                .filter(file -> home.network() != null || !WrittenKeys.in(file).isEmpty()
                        || ofEnding.contains(file.toString()))
                .distinct().toList();
        this.mark = home.leaving();
    }

    /**
     * Reads configuration and trust.
     *
     * @throws CommandException if this command cannot end the trust in a member, or not stop the daemon
     */
    static Leaving prepare(Invocation invocation, NodeRunner runner, Supervisor supervisor, boolean forgetsKey)
            throws CommandException, ConfigException, IOException {
        Home home = invocation.home();
        Config config = invocation.config();
        TrustStore store = Setup.store(home, config, Setup.NOBODY);
        for (TrustEntry entry : store.entries()) {
            if (home.network() == null && entry.key() instanceof AuthorizedKey.Member && store.file(entry) == null) {
                throw CommandException.failed(entry.key().name() + " is trusted by the configuration: remove it from "
                        + entry.source() + ", and run `meshd leave` again");
            }
        }
        OptionalLong pid = PidFile.runningPid(home);
        if (home.network() == null && pid.isPresent() && supervisor.isContainer(pid.getAsLong())) {
            throw CommandException.failed("the daemon would end this container: stop the container, and run `meshd "
                    + "leave` in a new one with the same volumes");
        }
        return new Leaving(invocation, runner, supervisor, forgetsKey, home, config, store);
    }

    /** The network as the operator calls it. */
    String name() {
        String network = home.network();
        return network == null ? networkId() : network;
    }

    String networkId() {
        return config.node().networkId();
    }

    /** Whether there is anything to remove. */
    boolean isNeeded() {
        return !trustFiles.isEmpty() || Files.exists(mark) || Files.exists(home.hasRules()) || !configured().isEmpty()
                || (home.network() != null && Files.exists(home.config()))
                || (forgetsKey && Files.exists(config.node().identityPath()));
    }

    /** The devices that stay, and reach nothing without the mesh that has limited them. */
    List<String> blockedDevices() {
        return stayingDevices().stream().filter(limits()::has).map(AuthorizedKey::name).toList();
    }

    private PeerLimits limits() {
        return StoredTrust.limits(home, ownKey(), entries);
    }

    /** A missing or damaged key must not keep the host from leaving. */
    private @Nullable PublicKey ownKey() {
        try {
            return OwnKey.of(IdentityStore.load(config.node().identityPath()));
        } catch (ConfigException | IOException _) {
            return null;
        }
    }

    private List<AuthorizedKey> stayingDevices() {
        return entries.stream()
                .filter(entry -> entry.key() instanceof AuthorizedKey.Stock
                        && trustFiles.stream().noneMatch(file -> file.toString().equals(entry.source())))
                .map(TrustEntry::key).toList();
    }

    boolean hasMembers() {
        return !mesh.members().isEmpty();
    }

    /** Whether a host has joined by an invitation of this one. */
    boolean hasInvited() {
        return hasMembers() && Invitations.asFarAsReadable(home).all().stream().anyMatch(one -> one.use() != null);
    }

    String question() {
        return "leave the mesh " + name()
                + (mesh.members().isEmpty() ? "" : " with " + mesh.text())
                + (forgetsKey ? ", and delete the key of this host" : "") + "?";
    }

    LeaveCommand.Left leave()
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        List<String> settings = configured();
        String edited = edited(settings);
        OptionalLong pid = PidFile.runningPid(home);
        String unit = home.network() != null
                ? ""
                : pid.isPresent() ? supervisor.unit(home, pid.getAsLong()) : supervisor.hasUnit(home) ? "meshd" : "";
        List<String> options = pid.isPresent() && home.network() == null && unit.isEmpty()
                ? supervisor.options(home, pid.getAsLong())
                : List.of();
        if (pid.isPresent()) {
            endTicket();
        }
        if (!forgetsKey && !Files.exists(mark)) {
            recordMesh();
        }
        Set<PublicKey> keys = marked();
        trustFiles.forEach(file -> keys.addAll(WrittenKeys.in(file)));
        AtomicFile.write(mark, keys.stream().map(key -> key.peerId() + "\n").collect(Collectors.joining()),
                Access.SECRET);
        removeTrust();
        if (pid.isPresent()) {
            awaitFarewell(keys);
            DownCommand.stop(invocation, pid);
        } else {
            List<String> _ = runner.removeRemains(home.first());
            boolean _ = runner.removeRoutesAndNames(home.first());
        }
        removeState(keys);
        if (home.network() != null) {
            delete(home.config());
        } else if (edited != null) {
            AtomicFile.write(invocation.usedLoader().file(), edited, Access.KEPT);
        }
        boolean _ = AtomicFile.delete(mark);
        if (home.network() == null) {
            goOn(pid.isPresent(), unit, options);
        }
        return new LeaveCommand.Left(true, networkId(), mesh.members(), removed, settings);
    }

    private void delete(Path file) throws IOException {
        if (AtomicFile.delete(file)) {
            removed.add(file.toString());
        }
    }

    // Trust.

    /** The keys of the members, if this command was interrupted before. */
    private Set<PublicKey> marked() throws IOException {
        return StateFileReader.lines(mark, MARK_BYTES_MAX).stream().map(PublicKey::ofPeerId).filter(Objects::nonNull)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** A full disk or a damaged file must not keep the host from leaving. */
    private void recordMesh() {
        try {
            new LeftMeshes(home).record(invocation.environment().clock().instant());
        } catch (IOException e) {
            invocation.warn("a later `meshd restore` will not know which access you have ended in this mesh: "
                    + FileException.line(e));
        }
    }

    private void endTicket() throws CommandException {
        try {
            DecideReport _ = invocation.daemon().ask(DecideRequest.of(DecideRequest.Action.LEAVE, (String) null),
                    DecideReport.class);
        } catch (IOException | ControlException _) {
            // If this host is ephemeral, it vanishes some minutes later.
        }
    }

    private void removeTrust() throws IOException {
        for (Path file : trustFiles) {
            delete(file);
            for (TrustEntry entry : entries) {
                String secret = entry.key().name() + DeviceFiles.SECRET_SUFFIX;
                if (entry.source().equals(file.toString()) && secret.equals(entry.key().pskFile())) {
                    delete(file.resolveSibling(secret));
                }
            }
        }
    }

    /** Waits until the running daemon has ended the trust, because it then tells the members. */
    private void awaitFarewell(Set<PublicKey> keys) throws CommandException, InterruptedException {
        Set<String> members = keys.stream().map(PublicKey::peerId).collect(Collectors.toSet());
        long endNanos = System.nanoTime() + TOLD_MAX_NANOS;
        try {
            while (System.nanoTime() - endNanos < 0
                    && invocation.daemon().ask(ControlRequest.Simple.PEERS, PeersReport.class).peers().stream()
                            .anyMatch(peer -> peer.peerId() != null && members.contains(peer.peerId()))) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
        } catch (IOException | ControlException _) {
            // The daemon is starting or ending. The members notice later that this host does not answer.
        }
    }

    // State.

    private void removeState(Set<PublicKey> keys) throws ConfigException, IOException {
        if (usesExit(home) && otherNetworks().stream().noneMatch(Leaving::usesExit) && InternetAccess.isClosed()) {
            // Another daemon that uses an exit node keeps the internet closed.
            boolean _ = InternetAccess.open();
        }
        forgetDecisions();
        for (String name : MEMORIES) {
            boolean _ = AtomicFile.delete(home.state().resolve(name));
        }
        boolean _ = AtomicFile.delete(AppKeys.file(home));
        forgetCertificates();
        Revocations.of(home).removeAll(keys);
        if (forgetsKey) {
            new LeftMeshes(home).forget();
            delete(config.node().identityPath());
            for (String name : OF_KEY) {
                boolean _ = AtomicFile.delete(home.state().resolve(name));
            }
        }
    }

    /** Their keys may be stolen too, and a renewal would keep them. */
    private void forgetCertificates() throws IOException {
        if (Files.isDirectory(home.certificates(), LinkOption.NOFOLLOW_LINKS)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(home.certificates(), "*.{crt,key,outdated}")) {
                for (Path file : files) {
                    boolean _ = AtomicFile.delete(file);
                }
            }
        }
    }

    private void forgetDecisions() throws IOException {
        StoredTrust.keepAfterLeaving(home, limits());
        try {
            StoredTrust.forget(home, forgetsKey ? null : ownKey(), described);
        } catch (IOException _) {
            // A damaged file must not keep the host from leaving.
            StoredTrust.forget(home, null, List.of());
        }
    }

    private static boolean usesExit(Home network) {
        return Files.exists(network.state().resolve(InternetAccess.BOOT_FILE));
    }

    /** The other networks of the same daemon. */
    private List<Home> otherNetworks() throws IOException {
        Home first = home.first();
        List<Home> networks = new ArrayList<>(first.networks().stream().map(first::network).toList());
        networks.add(first);
        networks.remove(home);
        return networks;
    }

    // Configuration.

    /** The settings in the file that belong to the mesh. */
    private List<String> configured() {
        List<String> keys = new ArrayList<>(SETTINGS.stream().map(key -> String.join(".", key)).toList());
        if (forgetsKey) {
            keys.add("node.fingerprint");
        }
        return home.network() != null
                ? List.of()
                : config.settings().stream().filter(setting -> setting.origin() instanceof Origin.File)
                        .map(Setting::key).filter(keys::contains).toList();
    }

    /** The configuration without these settings; null if nothing changes. */
    private @Nullable String edited(List<String> settings) throws CommandException, ConfigException, IOException {
        if (settings.isEmpty()) {
            return null;
        }
        ConfigEdit edit = new ConfigEdit();
        settings.forEach(key -> edit.remove(key.substring(0, key.indexOf('.')), key.substring(key.indexOf('.') + 1)));
        Path file = invocation.usedLoader().file();
        String edited = edit.apply(edit.text(file, "run `meshd leave` again"));
        if (edited == null) {
            throw CommandException.failed(file + " has a form that this command cannot edit: remove "
                    + String.join(", ", settings) + " yourself, and run `meshd leave` again");
        }
        return edited;
    }

    // The daemon.

    /** Starts the daemon again if it has other work; else keeps it from starting at boot. */
    private void goOn(boolean wasRunning, String unit, List<String> options)
            throws CommandException, ConfigException, IOException, InterruptedException {
        boolean isNeeded = !home.networks().isEmpty() || !stayingDevices().isEmpty();
        if (isNeeded && wasRunning) {
            if (unit.isEmpty()) {
                String _ = UpCommand.launch(invocation, options);
            } else {
                supervisor.restart(unit);
            }
            invocation.note("the daemon runs again for the devices and other networks of this host");
        } else if (!isNeeded && !unit.isEmpty()) {
            supervisor.disable(unit);
        }
    }
}
