package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.policy.OwnLimit;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides about the WireGuard devices of the mesh. A device has a trust file on its home, which lets it connect, and a
 * statement in the policy, which makes it a member. An instance serves one command, after {@link TrustKeeper#look}.
 */
public final class DeviceCommands {
    private final TrustKeeper keeper;
    private final LocalTrust local;
    private final PolicyCommands policy;

    public DeviceCommands(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.local = local;
        this.policy = new PolicyCommands(keeper, local);
    }

    /** The policy, also with the statements about expired devices. */
    public Policy statements() {
        LoggedMesh mesh = policy.ruling();
        return mesh == null ? Policy.NONE : mesh.replay().policy().statements();
    }

    /** All devices, also expired ones. */
    public List<Statement.Device> all() {
        return statements().all(Statement.Device.class);
    }

    /** The keys of the removed devices. */
    public Set<PublicKey> removed() {
        LoggedMesh mesh = policy.ruling();
        return mesh == null ? Set.of() : mesh.replay().policy().removedDevices();
    }

    /** Returns the device with this name, or refuses the command. */
    public Statement.Device named(String name) throws DecisionRefused {
        return all().stream().filter(device -> device.name().equals(name)).findFirst()
                .orElseThrow(() -> new DecisionRefused("the mesh has no device " + name + ": see `meshd peers`"));
    }

    /**
     * Adds or changes a device. A host without a mesh begins one, as with its first invitation.
     *
     * @param groups further groups of it
     * @param former a device that it replaces, with its groups, rules and names; else null
     */
    public void put(Statement.Device device, List<String> groups, @Nullable PublicKey former) throws DecisionRefused {
        check(device, former);
        if (keeper.meshes.home() == null) {
            Founding.beginOwn(keeper, local);
        }
        if (device.home().equals(local.host().key())) {
            // The command writes its file, with the options of the operator.
            keeper.memory.devices.add(device.key());
        }
        Statement.Device replaced = former == null || former.equals(device.key()) ? null : statements().device(former);
        if (replaced == null) {
            policy.amend(statements(), statements().with(List.of(device)));
        } else {
            policy.succeed(replaced.key(), device.key());
            // The removal counts also where the succession is void or unknown.
            policy.amend(new Policy(List.of(replaced)), new Policy(List.of(device)));
        }
        policy.join(device.key(), groups);
    }

    /** Refuses a device whose name, key or addresses {@link #put} would refuse. */
    public void check(Statement.Device device, @Nullable PublicKey former) throws DecisionRefused {
        Policy others = statements().without(one -> one.slot().equals(former) || one.slot().equals(device.key()));
        boolean keepsName = all().stream().anyMatch(one -> one.name().equals(device.name())
                && !others.statements().contains(one));
        String conflict = keepsName ? null : names(others).conflict(device.name(), device.key());
        String obstacle = conflict == null ? obstacle(device, others) : conflict + ": choose another one";
        if (obstacle != null) {
            throw new DecisionRefused(obstacle);
        }
    }

    public void remove(Statement.Device device) throws DecisionRefused {
        policy.amend(statements(), statements().without(device::equals));
    }

    /** All words that mean something else than a further device. */
    private TakenNames names(Policy others) {
        TakenNames names = new TakenNames(local.host().domain());
        names.add(local.host().facts().name(), local.host().key());
        local.members().forEach((key, file) -> names.add(file.host().name(), key));
        policy.present().members().stream().filter(member -> member.kind() != Party.Kind.DEVICE)
                .forEach(member -> names.add(member.name(), member.key()));
        others.all(Statement.Device.class).forEach(device -> names.add(device.name(), device.key()));
        Stream.concat(others.groups().stream(), others.names().keySet().stream())
                .forEach(word -> names.add(word, null));
        return names;
    }

    /** Why a device cannot have its key or its addresses; null if it can. */
    private @Nullable String obstacle(Statement.Device device, Policy others) {
        if (device.prefixes().size() > NodeRecord.PREFIXES_MAX) {
            return "a device of the mesh has at most " + NodeRecord.PREFIXES_MAX + " prefixes";
        }
        if (keeper.meshes.host(device.key()) != null) {
            return "that is the key of a meshd host";
        }
        // Rules know a device by its single addresses. Two routers may lead to one network.
        return others.all(Statement.Device.class).stream().filter(other -> other.hasAnyOf(device.prefixes()))
                .map(other -> device.name() + " would have an address of " + other.name()
                        + ": give other ones with --prefix, or run `meshd untrust " + other.name() + "`")
                .findFirst().orElse(null);
    }

    /**
     * On an administrator, makes members of its forwarded devices that the log has never had: those from earlier
     * versions, from before the first invitation, and from commands without a daemon.
     */
    void addOwn() throws DecisionRefused {
        LoggedMesh mesh = policy.ruling();
        Map<PublicKey, AuthorizedKey.Stock> own = new LinkedHashMap<>();
        for (TrustFile file : local.listing().files()) {
            if (file.entry().key() instanceof AuthorizedKey.Stock entry && entry.forwarded()) {
                own.put(Statement.Device.keyOf(entry.tunnelKey()), entry);
            }
        }
        if (own.isEmpty() || mesh == null || !policy.isAdministrator()) {
            return;
        }
        mesh.replay().policy().everDevices().forEach(device -> own.remove(device.key()));
        // Only a command ends the limits that another mesh has set.
        own.keySet().removeAll(keeper.limits.devices());
        if (!own.isEmpty()) {
            policy.amend(statements(), with(own.values()));
        }
    }

    private Policy with(Collection<AuthorizedKey.Stock> own) {
        Policy after = statements();
        for (AuthorizedKey.Stock entry : own) {
            after = after.without(one -> one instanceof Statement.Device former && isReplaced(former, entry));
            PublicKey key = Statement.Device.keyOf(entry.tunnelKey());
            Statement.Device device = new Statement.Device(key, names(after).numbered(entry.name(), key),
                    local.host().key(), entry.prefixesHere(), null);
            after = obstacle(device, after) == null ? after.with(List.of(device)) : after;
        }
        return after;
    }

    /** A missing file alone removes no device, because the file may return. Another one in its place does. */
    private boolean isReplaced(Statement.Device former, AuthorizedKey.Stock entry) {
        return former.home().equals(local.host().key()) && local.listing().isWhole()
                && (former.name().equals(entry.name()) || former.hasAnyOf(entry.prefixesHere()))
                && local.listing().files().stream().noneMatch(file -> isOf(Set.of(former.key()), file));
    }

    private static boolean isOf(Set<PublicKey> devices, TrustFile file) {
        return file.member() == null && devices.contains(Statement.Device.keyOf(file.entry().key().tunnelKey()));
    }

    /** Deletes the files of removed devices, and returns whether there were any. Expiry deletes none: clocks err. */
    boolean deleteRemoved(Consumer<String> news) {
        Set<PublicKey> removed = removed();
        LoggedMesh mesh = policy.ruling();
        List<Statement.Device> ended = mesh == null || keeper.memory.devices.isEmpty()
                ? List.of()
                : mesh.replay().policy().formerDevices().stream()
                        .filter(device -> keeper.memory.devices.contains(device.key())).toList();
        List<TrustFile> files = local.listing().files().stream()
                .filter(file -> isOf(removed, file) || takesPlace(ended, file)).toList();
        if (files.isEmpty()) {
            keeper.memory.devices.removeAll(removed);
            ended.forEach(device -> keeper.memory.devices.remove(device.key()));
        }
        for (TrustFile file : files) {
            PublicKey key = Statement.Device.keyOf(file.entry().key().tunnelKey());
            keeper.memory.keep(key, file);
            keeper.save();
            keeper.disk.delete(file);
            news.accept(file.entry().key().name() + " is no longer trusted: an administrator removed it");
        }
        return !files.isEmpty();
    }

    /**
     * Whether a file has the address of a device that has just ended, with a key that no administrator has signed. It
     * would be outside the policy.
     */
    private boolean takesPlace(List<Statement.Device> ended, TrustFile file) {
        if (!(file.entry().key() instanceof AuthorizedKey.Stock entry)) {
            return false;
        }
        PublicKey key = Statement.Device.keyOf(entry.tunnelKey());
        // The daemon of the package cannot delete the file, and finds it again at each start.
        TrustFile deleted = keeper.memory.kept.get(key);
        return statements().device(key) == null && ((deleted != null && deleted.text().equals(file.text()))
                || (ended.stream().anyMatch(device -> device.hasAnyOf(entry.prefixesHere()))
                        && ended.stream().noneMatch(device -> device.key().equals(key))));
    }

    private Stream<Statement.Device> own() {
        return all().stream().filter(device -> device.home().equals(local.host().key()));
    }

    /** Version 0.2.0 has not noted which files the operator has deleted. */
    void takeAllAsSeen() {
        own().forEach(device -> keeper.memory.devices.add(device.key()));
    }

    /**
     * Writes the files of this host's devices that have returned with their decisions, as after a restore or a void
     * removal. Returns whether there were any.
     */
    boolean writeReturned(Consumer<String> news) throws IOException {
        Set<PublicKey> seen = keeper.memory.devices;
        for (Statement.Device device : own().filter(
                one -> !seen.contains(one.key()) && !one.isExpired(local.now()) && !local.isUntrusted(one.key()))
                .toList()) {
            if (local.listing().files().stream()
                    .anyMatch(file -> isOf(Set.of(device.key()), file) || hasNewKeyOf(device, file))) {
                seen.add(device.key());
                keeper.memory.ownLimits.remove(device.key());
            } else if (entry(device) instanceof AuthorizedKey.Stock entry && fits(entry)) {
                keeper.disk.write(new TrustFile(new TrustEntry(entry, ""), null, null), null);
                seen.add(device.key());
                keeper.memory.kept.remove(device.key());
                keeper.memory.ownLimits.remove(device.key());
                news.accept(
                        device.name() + " is trusted again: it is a device of this host by the decisions of the mesh");
                return true;
            }
        }
        return false;
    }

    private static boolean hasNewKeyOf(Statement.Device device, TrustFile file) {
        return file.entry().key() instanceof AuthorizedKey.Stock entry && entry.name().equals(device.name())
                && device.hasAnyOf(entry.prefixesHere());
    }

    /** With the operator's former options. Null if only the operator can trust it: by its preshared key or networks. */
    private @Nullable AuthorizedKey entry(Statement.Device device) {
        TrustFile kept = keeper.memory.kept.get(device.key());
        if (kept != null && kept.entry().key() instanceof AuthorizedKey.Stock former) {
            return former.pskFile() == null ? former.named(device.name(), null) : null;
        }
        OwnLimit limit = keeper.memory.ownLimits.get(device.key());
        if (limit != null && limit.needsSecret()) {
            return null;
        }
        return device.prefixes().stream()
                .allMatch(new GrantLimits(local.host().ranges(), Prefix.DEFAULT_ROUTES)::allows)
                        ? new AuthorizedKey.Stock(device.name(), device.tunnelKey(), device.prefixes(),
                                TrafficOptions.NONE.accepting(limit == null ? null : limit.accept()), true, null, 0,
                                null, "")
                        : null;
    }

    private boolean fits(AuthorizedKey.Stock entry) {
        LoggedMesh mesh = policy.ruling();
        List<TrustEntry> all = Stream.concat(local.listing().files().stream().map(TrustFile::entry),
                Stream.of(new TrustEntry(entry, TrustMap.UNWRITTEN))).toList();
        return mesh != null && mesh.roster().isComplete() && local.listing().isWhole()
                && !local.listing().names().contains(entry.name())
                && !Trust.disputed(local.host().self(), all, local.now()).contains(entry.tunnelKey());
    }
}
