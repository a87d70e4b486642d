package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.Invitations;
import io.meshd.config.KnownPeers;
import io.meshd.config.RenewedKeys;
import io.meshd.config.Revocations;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.EditLock;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.control.Delivery;
import io.meshd.control.DevicesReport;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Suggestion;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.trust.EndedAccess;
import io.meshd.trust.policy.Statement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Ends the trust in a peer: removes its files. */
public final class UntrustCommand implements Command {
    private final NodeRunner runner;

    public UntrustCommand(NodeRunner runner) {
        this.runner = runner;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("untrust", "End the trust in peers. The daemon disconnects them within a second.")
                .aliased("revoke", "peer remove")
                .taking("NAME…", 0, Integer.MAX_VALUE)
                .saying("NAME can also be a peer_id, or at least 6 characters of its beginning. On an administrator,",
                        "this removes the host or device from the whole mesh. On others it applies only there, and no",
                        "administrator or older invitation can undo it. `meshd trust NAME` trusts the host again.",
                        "",
                        "If NAME is an administrator, it counts as stolen: run the command on two others, or once with",
                        "--recovery. Without --since, the hosts that it admitted are on hold until `meshd admin confirm`.",
                        "",
                        "On an open host, the command also frees the name of a newcomer in /var/lib/meshd/known_peers.")
                .reporting()
                .with(CommandSpec.value(StolenAdministrator.SINCE, "TIME",
                        "what the stolen administrator decided since then is void: 2h, 3d, 03:00, 2026-03-01"),
                        CommandSpec.values(StolenAdministrator.KEEP, "NAME|ID",
                                "keep what it decided about this host, or this decision"),
                        CommandSpec.flag(StolenAdministrator.REOPEN,
                                "with --since: also open again what it closed in the policy"),
                        CommandSpec.value(GroupRemoval.GROUP, "GROUP",
                                "remove all hosts, devices and invitations of this group"),
                        AdminCommand.recovery(), CommandSpec.flag(Prompt.YES, "do not ask"))
                .example("sudo meshd untrust beta", "remove authorized_keys/beta.pub")
                .example("sudo meshd untrust beta gamma", "both")
                .example("sudo meshd untrust --group bob", "all machines of a person who leaves")
                .example("sudo meshd untrust alpha --since 2d --recovery", "the administrator alpha was stolen")
                .example("meshd revoke beta --home /srv/mesh", "in another directory");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return true;
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, IOException {
        boolean asJson = invocation.isJson();
        String group = invocation.value(GroupRemoval.GROUP);
        if (invocation.arguments().isEmpty() == (group == null)) {
            throw invocation.usage(group == null ? "`meshd untrust` needs NAME…" : "expected either NAME… or --group");
        }
        GroupRemoval.Begun begun = group == null ? null : GroupRemoval.begin(invocation, group);
        List<String> names = begun == null ? invocation.peers().stream().distinct().toList() : begun.machines();
        for (String name : names) {
            if (!NodeName.isValid(name)) {
                throw invocation.usage("expected a name that matches " + NodeName.RULE + ", found \"" + name + "\"");
            }
        }
        RelaysInUse relays = RelaysInUse.ask(invocation);
        if (names.size() == 1 && group == null) {
            Ended ended = untrust(invocation, names.getFirst(), asJson);
            relays.tellLostPaths(invocation, List.of(ended.name()));
            if (asJson) {
                invocation.json(ended);
            }
            return ExitStatus.DONE;
        }
        Map<String, Ended> byName = new HashMap<>();
        int status = begun != null && begun.isWayInLeft() ? ExitStatus.FAILED : ExitStatus.DONE;
        for (String name : relays.inOrderOfRemoval(names)) {
            // An error must not save the other peers.
            try {
                byName.put(name, untrust(invocation, name, asJson));
            } catch (CommandException e) {
                invocation.complain(String.valueOf(e.getMessage()));
                status = e.status();
            } catch (IOException e) {
                invocation.complain(name + ": " + FileException.line(e));
                status = ExitStatus.FAILED;
            }
        }
        List<Ended> all = names.stream().map(byName::get).filter(Objects::nonNull).toList();
        relays.tellLostPaths(invocation, all.stream().map(Ended::name).toList());
        if (group != null) {
            GroupRemoval.finish(invocation, group, all.isEmpty());
        }
        if (asJson) {
            invocation.json(Map.of("untrusted", all));
        }
        return status;
    }

    /**
     * A peer that is no longer trusted.
     *
     * @param removed    its files
     * @param everywhere whether it is removed from the mesh
     * @param delivery   who has that decision or vote; null if there is none
     */
    record Ended(String name, List<String> removed, boolean everywhere, @Nullable Delivery delivery) {
        Ended {
            removed = List.copyOf(removed);
        }
    }

    private Ended untrust(Invocation invocation, String given, boolean asJson)
            throws CommandException, ConfigException, IOException {
        DeviceMembership mesh = new DeviceMembership(invocation);
        TrustFiles files = DeviceFiles.following(invocation, mesh);
        String text = files.nameOf(given);
        TrustFiles.Found found = files.find(text);
        List<TrustEntry> entries = found.entries();
        if (entries.isEmpty()) {
            KnownPeers newcomers = KnownPeers.of(invocation.home());
            String newcomer = newcomer(newcomers, text);
            if (newcomer != null && newcomers.forget(newcomer)) {
                disconnect(invocation);
                report(invocation, asJson, List.of(newcomer), List.of(newcomers.file().toString()));
                invocation
                        .warn("while this host is open, any host can join under the name " + newcomer);
                return new Ended(newcomer, List.of(newcomers.file().toString()), false, null);
            }
        }
        requireFiles(files, text, entries);
        // If the key has several entries, only what all of them grant was valid.
        TrustedPeer former = entries.isEmpty()
                ? null
                : files.read().trust().peer(entries.getFirst().key().tunnelKey());
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        DevicesReport.Device device = mesh.meant(text, entries);
        if (device != null && entries.isEmpty() && found.broken().isEmpty() && !mesh.isAdministrator()) {
            throw CommandException.failed(text + " is a device of " + device.homeText()
                    + ": run the command on an administrator");
        }
        boolean isEphemeral = entries.isEmpty() && EphemeralPeers.include(invocation, text);
        boolean decides = administrators != null && administrators.includesThisHost();
        String statements = decides ? new PolicyNotes(invocation).statements(text) : null;
        DecideReport decided = device == null
                ? decide(invocation, files, text, found, administrators)
                : mesh.remove(device);
        if (entries.isEmpty() && found.broken().isEmpty() && (decided == null || administrators == null
                || !(isEphemeral || administrators.includesThisHost()))) {
            throw CommandException.failed(isInvited(invocation, text, files.now())
                    ? text + " has not joined yet: run `meshd invite cancel " + text + "`"
                    : "there is no peer " + text + ": see `meshd trust list`" + Suggestion.hint(text, files.names()));
        }
        List<String> removed = new ArrayList<>();
        IOException forgotten;
        try (EndDelay _ = EndDelay.begin()) {
            // Do this before removing the files, so that no introducer and no older invitation restores the trust in
            // between.
            forgotten = remember(invocation.home(), keys(found, device, mesh), files.now());
            remove(files, found, removed);
        }
        disconnect(invocation);
        List<String> names = names(text, entries);
        report(invocation, asJson, names, removed);
        // The entry and the statements of a stolen administrator may be the thief's own work.
        boolean isStolen = decided != null && decided.everywhere() && isAdministrator(names.getFirst(), administrators);
        if (!entries.isEmpty() && !entries.getFirst().isExpired(files.now()) && !isStolen) {
            AuthorizedKey entry = former == null ? entries.getFirst().key() : former.entry();
            invocation.note("to trust " + entry.name() + " again"
                    + (entry.pskFile() == null ? "" : ", without its preshared key") + ", run: "
                    + TrustOptions.command(entry)
                    + (device == null || device.expires() == null || !mesh.isAdministrator()
                            ? ""
                            : " --expires " + device.expires()));
        }
        if (device != null && device.via() != null && mesh.isAdministrator()) {
            invocation.note(device.via() + " drops " + text + " as soon as it has the decision");
        }
        if (administrators == null && Files.exists(invocation.home().decisions())) {
            invocation.note("no other host knows this yet. " + (former != null && former.isStock()
                    ? "To free its name in the mesh, repeat the command on an administrator whose daemon runs"
                    : "If this host is an administrator, its daemon tells them when it runs"));
        }
        Delivery delivery = tellWhoFollows(invocation, names.getFirst(), decided, administrators);
        if (statements != null && decided != null && decided.everywhere()) {
            invocation.note("this ends " + statements + (device == null
                    ? ". To give " + (isStolen ? "those that are not void" : "them")
                            + " to a new machine, run `meshd invite --replace " + names.getFirst() + "`"
                    : ""));
        }
        if (isInvited(invocation, names.getFirst(), files.now())) {
            invocation.warn("an open invitation still admits another machine as " + names.getFirst()
                    + ": to end it, run `meshd invite cancel " + names.getFirst() + "`");
        }
        if (forgotten != null) {
            invocation.warn("the trust in " + names.getFirst()
                    + " ended, but its key could not be put on the list of untrusted keys: "
                    + FileException.line(forgotten)
                    + ". A daemon that trusted the peer adds it later. Otherwise an administrator or an older "
                    + "invitation can admit it again");
        }
        return new Ended(names.getFirst(), removed, decided != null && decided.everywhere(), delivery);
    }

    /** Refuses a peer that the configuration trusts, because no command removes it there. */
    public static void requireRemovable(Invocation invocation, String name)
            throws CommandException, ConfigException, IOException {
        TrustFiles files = TrustFiles.of(invocation);
        requireFiles(files, name, files.find(name).entries());
    }

    private static void requireFiles(TrustFiles files, String name, List<TrustEntry> entries) throws CommandException {
        List<TrustEntry> configured = entries.stream().filter(entry -> files.path(entry) == null).toList();
        if (!configured.isEmpty()) {
            throw CommandException.failed(name + " is trusted by the configuration: remove it from "
                    + configured.getFirst().source() + " and run `meshd reload`");
        }
    }

    /** Ends the operator's own trust in a host that the mesh has just removed. The daemon deletes only its own files. */
    public static void removeOwnFiles(Invocation invocation, String name)
            throws CommandException, ConfigException, IOException, InterruptedException {
        try (EditLock _ = EditLock.acquire(invocation.home(), EditLock.PATIENCE); EndDelay _ = EndDelay.begin()) {
            TrustFiles files = TrustFiles.of(invocation);
            TrustFiles.Found found = files.find(name);
            if (found.keys().isEmpty() || (found.broken().isEmpty()
                    && found.entries().stream().allMatch(files::isDaemons))) {
                return;
            }
            // Without the entry in the list, the decision of the mesh keeps the key out.
            IOException _ = remember(invocation.home(), found.keys(), files.now());
            List<String> removed = new ArrayList<>();
            remove(files, found, removed);
            removed.forEach(file -> invocation.note("removed " + file));
        }
    }

    /** The keys that are untrusted here from now on. The log has an administrator's removal of a device, and can undo it. */
    private static Set<PublicKey> keys(TrustFiles.Found found, DevicesReport.@Nullable Device device,
            DeviceMembership mesh) {
        Set<PublicKey> keys = new HashSet<>(found.keys());
        if (device == null) {
            found.entries().forEach(entry -> keys.add(EndedAccess.key(entry.key())));
        } else if (!mesh.isAdministrator()) {
            keys.add(Statement.Device.keyOf(DeviceMembership.key(device)));
        }
        return keys;
    }

    private static boolean isInvited(Invocation invocation, String name, Instant now) throws CommandException {
        return Invitations.asFarAsReadable(invocation.home()).all().stream()
                .anyMatch(one -> one.name().equals(name) && one.isOpen(now));
    }

    /** Asks the operator where that is due, and states the decision. Null if the daemon cannot be told. */
    private static @Nullable DecideReport decide(Invocation invocation, TrustFiles files, String text,
            TrustFiles.Found found, @Nullable AdministratorsReport administrators)
            throws CommandException, IOException {
        List<AdministratorsReport.Administrator> all = administrators == null
                ? List.of()
                : administrators.administrators();
        String host = found.keys().isEmpty() ? text : found.keys().iterator().next().peerId();
        String name = all.stream().filter(one -> !one.isThisHost())
                .filter(one -> one.peerId().equals(host) || one.name().equals(host))
                .map(AdministratorsReport.Administrator::name).findFirst().orElse(null);
        boolean decides = administrators != null && administrators.includesThisHost();
        if (name != null && !decides && !found.keys().isEmpty()
                && all.stream().allMatch(one -> one.name().equals(name) || !files.names().contains(one.name()))) {
            String warning = name
                    + " is the last administrator that this host follows, so this host drops all hosts of "
                    + "the mesh with it, and its own devices that are under the mesh's rules";
            String answer = Prompt.isPossible(invocation)
                    ? Prompt.ask(invocation, warning + ". Continue? [y/N]")
                    : null;
            if (answer == null) {
                invocation.warn(warning);
            } else if (!Prompt.isYes(answer)) {
                throw CommandException.failed("nothing was changed");
            }
        }
        DecideRequest request = StolenAdministrator.removal(invocation, decides ? name : null, host);
        // A WireGuard device is no host of the mesh.
        DecideReport report = found.keys().isEmpty() && !found.entries().isEmpty()
                ? null
                : new MeshDecisions(invocation).ask(request);
        if (report == null && (request.since() != null || request.recovery() != null)) {
            throw CommandException
                    .failed("nothing was changed: --since and --recovery need a running daemon that knows "
                            + text + " and the hosts of --keep: see `meshd status` and `meshd decisions`");
        }
        return report;
    }

    private static boolean isAdministrator(String name, @Nullable AdministratorsReport report) {
        return report != null && report.administrators().stream().anyMatch(one -> one.name().equals(name));
    }

    /** Says what has happened in the mesh. {@code before} are its administrators before the command. */
    private static @Nullable Delivery tellWhoFollows(Invocation invocation, String name, @Nullable DecideReport decided,
            @Nullable AdministratorsReport before) throws CommandException, IOException {
        if (decided == null || before == null || before.administrators().isEmpty()) {
            return null;
        }
        boolean isAdministrator = isAdministrator(name, before);
        if (!before.includesThisHost()) {
            if (!isAdministrator) {
                invocation.note("this applies only on this host. To remove " + name + " from the mesh, run the same "
                        + "command on " + AdminCommand.names(before));
            }
            return null;
        }
        if (!decided.everywhere() && !isAdministrator) {
            return null;
        }
        invocation.note(decided.everywhere()
                ? name + " is removed from the mesh"
                : name + " is still an administrator for the others. To remove it, run the same command on another "
                        + "administrator, or here with --recovery");
        Delivery delivery = new MeshDecisions(invocation).await();
        if (isAdministrator && decided.everywhere()) {
            AdminCommand.warnOfHold(invocation);
        }
        AdminCommand.warnOfRoot(invocation);
        return delivery;
    }

    /** A killed daemon may have left the peer in the kernel's WireGuard. A running one removes it itself. */
    private void disconnect(Invocation invocation) throws CommandException {
        try {
            List<String> _ = runner.removeRemains(invocation.home().first());
        } catch (IOException _) {
            // The kernel carries no packets for long without a daemon.
        }
    }

    /** Deletes the trust files of a peer, and adds their names to {@code removed}. */
    private static void remove(TrustFiles files, TrustFiles.Found found, List<String> removed) throws IOException {
        for (TrustEntry entry : found.entries()) {
            DeviceFiles.delete(Objects.requireNonNull(files.path(entry)), entry.key());
            removed.add(entry.source());
        }
        for (Path file : found.broken()) {
            if (AtomicFile.delete(file)) {
                removed.add(file.toString());
            }
        }
    }

    /** Returns all names of the peer. The one that the operator typed is first, if it is a name. */
    private static List<String> names(String text, List<TrustEntry> entries) {
        List<String> names = new ArrayList<>(entries.stream().map(entry -> entry.key().name()).distinct().toList());
        if (names.remove(text) || names.isEmpty()) {
            names.addFirst(text);
        }
        return names;
    }

    /**
     * Adds the keys to the revoked ones.
     *
     * @return the error if this cannot be written, else null; the trust ends in both cases
     */
    private static @Nullable IOException remember(Home home, Set<PublicKey> keys, Instant now) {
        try {
            if (!keys.isEmpty()) {
                Revocations.of(home).add(keys, Invitations.afterAll(home, now));
                RenewedKeys.of(home).end(keys);
            }
            // Frees the name that the peer has on an open node.
            KnownPeers newcomers = KnownPeers.of(home);
            for (Map.Entry<String, PublicKey> known : newcomers.read().entrySet()) {
                if (keys.contains(known.getValue())) {
                    boolean _ = newcomers.forget(known.getKey());
                }
            }
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    /** Returns the name of a newcomer of an open node, found by name or by the beginning of its peer_id. */
    private static @Nullable String newcomer(KnownPeers newcomers, String text) throws CommandException, IOException {
        Map<String, PublicKey> known = newcomers.read();
        if (known.containsKey(text) || text.length() < Trust.PEER_ID_PREFIX_MIN) {
            return known.containsKey(text) ? text : null;
        }
        List<String> names = known.entrySet().stream().filter(entry -> entry.getValue().peerId().startsWith(text))
                .map(Map.Entry::getKey).toList();
        if (names.size() > 1) {
            throw CommandException.failed(text + " is the beginning of several peer_ids: give more characters");
        }
        return names.isEmpty() ? null : names.getFirst();
    }

    private static void report(Invocation invocation, boolean asJson, List<String> names, List<String> removed) {
        if (!asJson) {
            invocation.line("no longer trusts " + String.join(", ", names)
                    + (removed.isEmpty() ? "" : "\nremoved " + String.join(", ", removed)));
        }
    }
}
