package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.DhtChoice;
import io.meshd.trust.replay.FallbackRelays;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the operator's commands about hosts. An instance serves one command, and {@link TrustKeeper#settle} must
 * follow it.
 */
public final class HostCommands {
    private final TrustKeeper keeper;
    private final Meshes meshes;
    private final LocalTrust local;

    /**
     * What a command has done.
     *
     * @param isDecided whether it concerns the mesh; else only this host
     * @param file      the daemon's file of the host; null if the command must write the operator's own
     */
    public record Outcome(boolean isDecided, @Nullable TrustFile file) {}

    /** Begins a command after {@link TrustKeeper#look}. */
    public HostCommands(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.meshes = keeper.meshes;
        this.local = local;
    }

    /** Finds a host by its name or the beginning of its peer_id, also a removed one. Null if there is not just one. */
    public @Nullable PublicKey find(String text) {
        List<Roster.Host> hosts = Stream
                .concat(untrustedAdministrators(), meshes.all().stream().flatMap(one -> one.roster().hosts().stream()))
                .toList();
        List<PublicKey> keys = Stream.of(local.members().keySet().stream(), Stream.of(local.host().key()),
                keeper.ephemeral().keys(),
                // Of removed hosts with one name, the last one is meant.
                hosts.reversed().stream().sorted(Comparator.comparing(Roster.Host::state)).map(Roster.Host::key))
                .flatMap(Function.identity()).distinct().toList();
        List<PublicKey> begun = text.length() < Trust.PEER_ID_PREFIX_MIN
                ? List.of()
                : keys.stream().filter(key -> key.peerId().startsWith(text)).toList();
        return keys.stream().filter(key -> name(key).equals(text)).findFirst()
                .orElse(begun.size() == 1 ? begun.getFirst() : null);
    }

    public String name(PublicKey key) {
        return untrustedAdministrators().filter(host -> host.key().equals(key) && local.file(key) == null)
                .map(Roster.Host::name).findFirst().or(() -> Optional.ofNullable(keeper.ephemeral().name(key)))
                .orElseGet(() -> TrustKeeper.name(key, local, meshes));
    }

    /** The administrators of logs that this host no longer follows because the operator has untrusted them. */
    private Stream<Roster.Host> untrustedAdministrators() {
        return meshes.remembered().stream().filter(log -> !meshes.all().contains(log))
                .flatMap(log -> log.roster().administrators().stream().filter(local::isUntrusted)
                        .map(log.roster()::host))
                .filter(Objects::nonNull);
    }

    /** Removes a host for all. Returns false if this host is no administrator of it, or if it is one itself. */
    public boolean remove(PublicKey key) throws DecisionRefused {
        if (keeper.ephemeral().name(key) != null && meshes.home() instanceof LoggedMesh home) {
            if (meshes.deciding().contains(home)) {
                return home.decide(new Change.Remove(key), local.now());
            }
            if (!key.equals(local.host().key())) {
                keeper.edits.untrust(key);
            }
        }
        return keeper.edits.remove(key, local.now());
    }

    /**
     * Gives a trusted host other options. Name, prefixes, relay and expiry reach the mesh if this host is an
     * administrator. The host's file remains the daemon's, if it is.
     *
     * @param isForAll whether the host shall be known to all, although it comes from an own file
     */
    public Outcome change(AuthorizedKey.Member entry, boolean isForAll) throws DecisionRefused, IOException {
        TrustFile present = local.file(entry.key());
        if (present == null) {
            throw new DecisionRefused(
                    entry.name() + " is no longer trusted: see `meshd decisions " + entry.name() + "`");
        }
        TrustFile file = present.changed(entry, local.host().ranges());
        if (present.host().introducer() && !entry.introducer()) {
            meshes.stopFollowing(present);
        }
        boolean isDecided = keeper.edits.sign(local, file, Facts.of(present.host()));
        for (Mesh mesh : isForAll ? meshes.deciding() : List.<Mesh>of()) {
            Roster.Host host = mesh.roster().host(entry.key());
            if (host != null && host.isIn() && host.forInvited()) {
                mesh.decide(new Change.Admit(host.facts(local.host().ranges()), false, false, null), local.now());
            }
        }
        return new Outcome(isDecided && isHome(entry.key()), present.origin() == null ? null : write(file, present));
    }

    /**
     * Takes networks of a host out of the mesh, and returns those that it had. An edit of its file cannot do that for a
     * network that the file leaves out, such as one that this host is in.
     *
     * @param chosen empty for all that the file lacks
     */
    public List<Prefix> withdraw(PublicKey key, List<Prefix> chosen) throws DecisionRefused {
        TrustFile file = local.file(key);
        List<Prefix> kept = file == null ? List.of() : file.host().prefixes();
        Set<Prefix> withdrawn = new LinkedHashSet<>();
        for (Mesh mesh : meshes.deciding()) {
            Roster.Host host = mesh.roster().host(key);
            if (host == null || !host.isIn()) {
                continue;
            }
            Facts facts = host.facts(local.host().ranges());

            List<Prefix> ending = facts.prefixes().stream()
                    .filter(prefix -> !prefix.isDefaultRoute() && !kept.contains(prefix)
                            && (chosen.isEmpty() || chosen.contains(prefix))
                            && local.host().ranges().of(key).stream().noneMatch(prefix::contains))
                    .toList();
            if (!ending.isEmpty() && mesh.decide(new Change.Grant(key,
                    facts.prefixes().stream().filter(prefix -> !ending.contains(prefix)).toList(), facts.relay()),
                    local.now())) {
                withdrawn.addAll(ending);
            }
        }
        return List.copyOf(withdrawn);
    }

    /** Grants this administrator again the prefixes of its configuration that it has withdrawn. Returns whether it had. */
    public boolean claim() throws DecisionRefused {
        Facts own = local.host().facts();
        List<Mesh> behind = meshes.deciding().stream().filter(mesh -> !Edits.withdrawn(mesh, own).isEmpty()).toList();
        for (Mesh mesh : behind) {
            mesh.decide(new Change.Grant(own.key(), own.prefixes(), own.relay()), local.now());
        }
        return !behind.isEmpty();
    }

    /** Refuses unless this host may turn the DHT on or off. A host without a mesh may. */
    public void requireDhtChoice() throws DecisionRefused {
        if (meshes.home() != null) {
            new PolicyCommands(keeper, local).requireAdministrator();
        }
    }

    /** The mesh whose settings this host may change. A host without one begins its own. */
    private LoggedMesh administered() throws DecisionRefused {
        requireDhtChoice();
        if (meshes.home() == null) {
            Founding.beginOwn(keeper, local);
        }
        if (!(meshes.home() instanceof LoggedMesh mesh)) {
            throw new DecisionRefused("an administrator has an earlier version of meshd: upgrade it first");
        }
        return mesh;
    }

    /** Turns fallback relays on or off for the mesh. Returns whether that is a change. */
    public boolean useFallbackRelays(boolean isOn) throws DecisionRefused {
        LoggedMesh mesh = administered();
        return FallbackRelays.areOn(mesh.replay()) != isOn
                && mesh.decide(new Change.UseFallbackRelays(isOn), local.now());
    }

    /** Turns the DHT on or off for the mesh. Returns whether that is a change. */
    public boolean useDht(boolean isOn) throws DecisionRefused {
        LoggedMesh mesh = administered();
        DhtChoice before = DhtChoice.of(mesh.replay());
        // Without a decision, a host goes by its invitation.
        if (before.isOn() != isOn || (!isOn && before.turnedOff() == 0)) {
            mesh.decide(new Change.UseDht(isOn), local.now());
        }
        return before.isOn() != isOn;
    }

    /** Whether this host decides about that one in the mesh that the operator means. */
    public boolean isHome(PublicKey key) {
        Mesh home = meshes.home();
        return home != null && meshes.deciding().contains(home) && home.roster().host(key) != null;
    }

    private TrustFile write(TrustFile file, @Nullable TrustFile present) throws IOException {
        keeper.save();
        TrustFile written = keeper.disk.write(file, present);
        AuthorizedKey.Member entry = file.host();
        keeper.memory.seen.put(entry.key(), Facts.of(entry));
        return written;
    }

    /**
     * Trusts a host again that was untrusted here, removed or put on hold. On an administrator, this is the admission
     * in knowledge of the removal.
     *
     * @param entry its options; null for those that the mesh had
     */
    public Outcome admit(PublicKey key, AuthorizedKey.@Nullable Member entry) throws DecisionRefused, IOException {
        return admit(key, entry, entry == null);
    }

    /** Whether a host is out of the mesh, and administrators have voted to remove it as stolen. */
    public boolean isRemovedAsStolen(PublicKey key) {
        return meshes.home() instanceof LoggedMesh mesh && mesh.roster().is(key, Roster.State.REMOVED)
                && mesh.replay().about(key).stream().anyMatch(entry -> entry.change() instanceof Change.Vote vote
                        && vote.proposal().isTheft() && mesh.replay().effect(entry) == Replay.Effect.COUNTS);
    }

    /**
     * The prefixes for a newcomer whose invitation has none. A former member that has renewed its key gets its addresses
     * back, because it still uses those of an earlier key. For all others, see {@link Admission#freeAddress}.
     */
    public List<Prefix> addresses(PublicKey key, Admission admission) {
        Mesh mesh = meshes.inviting();
        Roster.Host host = mesh == null ? null : mesh.roster().host(key);
        TrustFile file = local.file(key);
        if (host == null || !host.key().equals(key) || (file != null && !file.entry().isExpired(local.now()))) {
            return admission.freeAddress(key);
        }
        OverlayAddresses ranges = local.host().ranges();
        Set<Prefix> former = host.keys().stream().filter(one -> !one.equals(key))
                .flatMap(one -> ranges.of(one).stream()).map(Prefix::host).collect(Collectors.toSet());
        List<Prefix> kept = host.facts(ranges).prefixes().stream().filter(former::contains).toList();
        return kept.isEmpty() ? admission.freeAddress(key) : kept;
    }

    /** Ends the hold of a host. One that has expired stays so. */
    public Outcome confirm(PublicKey key) throws DecisionRefused, IOException {
        return admit(key, null, false);
    }

    private Outcome admit(PublicKey key, AuthorizedKey.@Nullable Member entry, boolean endsExpiry)
            throws DecisionRefused, IOException {
        if (entry == null) {
            keeper.ephemeral().requireLasting(key, "be trusted anew: after `meshd untrust`, it needs a new key");
            TrustFile own = local.file(key);
            if (endsExpiry && own != null && own.origin() == null && own.entry().isExpired(local.now())) {
                // All others would trust it again, and this host would not.
                throw new DecisionRefused("the trust in " + name(key) + " has expired: run `meshd trust " + name(key)
                        + " --add --expires DATE`");
            }
        }
        if (endsExpiry && (local.blocked.hosts().contains(key) || local.blocked.expiries().containsKey(key))) {
            keeper.limits.byKey.remove(key);
        }
        OverlayAddresses ranges = local.host().ranges();
        boolean isDecided = false;
        for (Mesh mesh : meshes.deciding()) {
            Roster.Host host = mesh.roster().host(key);
            boolean hasExpired = endsExpiry && host != null && host.admitted().isExpired(local.now());
            if (host != null && (!host.isIn() || !host.key().equals(key) || hasExpired)
                    && !mesh.roster().administrators().contains(host.key())
                    && (!isDecided || !meshes.isOwn(mesh))) {
                Facts facts = entry == null ? host.facts(ranges) : Facts.of(entry);
                facts = hasExpired ? Facts.of(facts.entry().until(null)) : facts;
                isDecided |= facts.fitsDecision()
                        && mesh.decide(new Change.Admit(facts, host.forInvited(), false, null), local.now());
            }
            if (mesh.pending().stream().anyMatch(pending -> key.equals(pending.proposal().end())
                    && pending.proposal().isTheft() && pending.voters().contains(local.host().key()))) {
                isDecided |= mesh.decide(new Change.Withdraw(), local.now());
            }
        }
        Roster.Host host = meshes.all().stream().map(mesh -> mesh.roster().host(key))
                .filter(one -> one != null && one.isIn()).findFirst().orElse(null);
        boolean isAnchor = meshes.isAnchor(key);
        // The inviter without its mark is a peer of the operator, and brings no log back.
        boolean isFollowedAgain = entry == null || !isAnchor;
        // Without a mesh, the log that this host followed last knows that the host was not the operator's own.
        host = host != null
                ? host
                : meshes.remembered().stream().map(log -> log.roster().host(key))
                        .filter(one -> one != null && one.isIn() && entry != null && entry.introducer()).findFirst()
                        .or(() -> untrustedAdministrators().filter(one -> isFollowedAgain && one.key().equals(key))
                                .findFirst())
                        .orElse(null);
        if (host == null) {
            return new Outcome(false, null);
        }
        Stream.concat(Stream.of(key), host.keys().stream()).forEach(keeper.edits::trust);
        TrustFile present = local.file(key);
        if (present != null || !host.key().equals(key) || (entry == null && !isAnchor && meshes.host(key) != null)) {
            return new Outcome(isDecided, null);
        }
        Facts facts = host.facts(ranges);
        AuthorizedKey.Member wanted = entry != null ? entry : facts.entry().introducing(isAnchor);
        if (local.admission(local.names(), Map.of()).check(wanted) instanceof Admission.Contradicts(var _, var why)) {
            throw new DecisionRefused(why);
        }
        // What the command does not name is left to the mesh. Only the operator grants what the limits forbid.
        Set<Prefix> leftOut = facts.prefixes().stream().filter(prefix -> !wanted.prefixes().contains(prefix))
                .collect(Collectors.toSet());
        return new Outcome(isDecided, write(new TrustFile(new TrustEntry(wanted, ""), new FileOrigin(host.by(),
                name(host.by()), new Facts(key, facts.name(), facts.prefixes(), facts.relay() && wanted.relay(),
                        wanted.expires() == null ? null : facts.expires()),
                leftOut), null), null));
    }

    /**
     * Records an invitation. A host that is no administrator begins a log of its own for its guests.
     *
     * @param expires whether the newcomer is admitted only for a time
     * @param groups  those of the newcomer
     * @param replaced the host that it replaces, which is removed now; else null
     */
    public void invite(Change.Invite invitation, boolean expires, List<String> groups, Roster.@Nullable Host replaced)
            throws DecisionRefused {
        if (local.devices.stream().anyMatch(device -> device.name().equals(invitation.name()))) {
            throw new DecisionRefused("a device has the name " + invitation.name() + ": choose another one");
        }
        Founding.beginOwn(keeper, local);
        PolicyCommands policy = new PolicyCommands(keeper, local);
        policy.join(invitation.guest(), groups);
        if (replaced != null) {
            keeper.edits.remove(replaced.key(), local.now());
        }
        Mesh mesh = meshes.inviting();
        List<PublicKey> unused = mesh instanceof LoggedMesh logged && logged.equals(policy.ruling())
                ? logged.replay().policy().unusedInvitations(invitation.name())
                : List.of();
        if (mesh != null && !mesh.decide(invitation, local.now()) && expires) {
            throw new DecisionRefused("an administrator has an earlier version of meshd, which knows no expiry for "
                    + "all hosts: upgrade it first");
        }
        if (mesh instanceof LoggedMesh logged) {
            inherit(logged, invitation.guest(), groups, unused, replaced);
            cancelOpen(replaced == null ? List.of() : unused);
        }
        keeper.save();
    }

    /** Gives an invitation the rules of the unused ones with its name, and those of the host that it replaces. */
    private void inherit(LoggedMesh mesh, PublicKey guest, List<String> groups, List<PublicKey> unused,
            Roster.@Nullable Host replaced) throws DecisionRefused {
        PolicyCommands policy = new PolicyCommands(keeper, local);
        if (!unused.isEmpty()) {
            policy.succeed(unused.getLast(), guest);
            // An invitation with the wrong groups is cancelled, or repeated with the right ones.
            if (replaced == null && (!groups.isEmpty() || mesh.replay().isCancelled(unused.getLast()))) {
                Policy before = mesh.replay().policy().statements();
                policy.amend(before, before.without(
                        one -> one instanceof Statement.InGroup in && in.member().equals(guest)
                                && !groups.contains(in.group())));
            }
        }
        if (replaced != null && !mesh.replay().policy().hasSuccessor(replaced.key())) {
            Policy present = mesh.replay().policy().statements();
            Set<String> movedNames = mesh.replay().policy().namesMovedWithout(replaced.key());
            policy.succeed(replaced.key(), guest);
            // Since the host was removed, its names may have moved, and its groups may have ended.
            Policy inherited = mesh.replay().policy().statements();
            policy.amend(inherited,
                    inherited.without(one -> one.keys().anyMatch(guest::equals)
                            && ((one instanceof Statement.Name name && movedNames.contains(name.name()))
                                    || one.subjects().anyMatch(
                                            any -> any instanceof Subject.Group(String group)
                                                    && !present.groups().contains(group)))));
        }
    }

    /** The host that an invitation for this name replaces, also a removed one. */
    public Roster.Host replaceable(String name) throws DecisionRefused {
        PolicyCommands policy = new PolicyCommands(keeper, local);
        policy.requireAdministrator();
        LoggedMesh mesh = Objects.requireNonNull(policy.ruling());
        Roster.Host host = mesh.roster().hosts().reversed().stream().filter(one -> one.name().equals(name))
                .min(Comparator.comparing(Roster.Host::state)).orElse(null);
        if (host == null || !mesh.equals(meshes.inviting())) {
            throw new DecisionRefused(local.devices.stream().anyMatch(device -> device.name().equals(name))
                    ? name + " is a device: run `meshd peer add " + name + " --new-key` on its host"
                    : "the mesh has never had a host " + name + ": see `meshd group list`");
        }
        if (mesh.roster().administrators().contains(host.key())) {
            throw new DecisionRefused(name + " is an administrator: first run `meshd admin remove " + name + "`");
        }
        if (mesh.replay().policy().hasSuccessor(host.key())
                && mesh.replay().policy().unusedInvitations(name).isEmpty()) {
            throw new DecisionRefused(name + " was replaced already, by a host that has another name now");
        }
        return host;
    }

    public void cancel(PublicKey guest) throws DecisionRefused {
        Mesh mesh = meshes.inviting();
        if (mesh != null) {
            mesh.decide(new Change.Cancel(guest), local.now());
        }
    }

    private void cancelOpen(List<PublicKey> guests) throws DecisionRefused {
        for (PublicKey guest : guests) {
            if (logs().stream().noneMatch(log -> log.isCancelled(guest) || log.use(guest) != null)) {
                cancel(guest);
            }
        }
    }

    /** The logs that may know what became of this host's invitations. */
    public List<Replay> logs() {
        return meshes.exchanged().stream().map(LoggedMesh::replay).toList();
    }

    /** Whether a host was removed by a decision that this host did not know when it made an invitation. */
    public boolean isEndedAfter(PublicKey guest, PublicKey key) {
        return logs().stream().anyMatch(log -> log.isEndedAfter(guest, key, local.now())
                // A member may invite, as its own guest, a host that its administrators removed earlier.
                && (log.hasInvitation(guest) || (meshes.home() instanceof LoggedMesh home
                        && meshes.deciding().contains(home) && log.equals(home.replay()))));
    }

    /**
     * Whether an invitation says for how long a member stays, also one that has expired: it has the name of that member,
     * and undoes no later decision.
     */
    public boolean setsEnd(PublicKey guest, PublicKey key) {
        return !meshes.isAdministrator(key) && !local.isUntrusted(key)
                && logs().stream().anyMatch(log -> log.isForHost(guest, key));
    }

    /**
     * Admits a host that has used an invitation.
     *
     * @param entry how {@link Admission} has judged it
     * @return the log that the newcomer shall follow, or null
     */
    public @Nullable Founders join(PublicKey guest, AuthorizedKey.Member entry) throws DecisionRefused, IOException {
        PublicKey key = entry.key();
        Mesh mesh = meshes.inviting();
        Roster.Host host = mesh == null ? null : mesh.roster().host(key);
        TrustFile present = local.file(key);
        boolean isTrusted = present != null && !present.entry().isExpired(local.now());
        // The admission tells which host the policy means by the guest.
        boolean isInPolicy = mesh instanceof LoggedMesh logged && logged.replay().policy().isAboutInvitation(guest);
        if (mesh != null && (host == null || !host.isIn() || host.forInvited() || !host.key().equals(key) || !isTrusted
                || isInPolicy
                || (setsEnd(guest, key) && !Objects.equals(host.admitted().expires(), Facts.of(entry).expires())))) {
            List<PublicKey> spare = mesh instanceof LoggedMesh logged
                    ? logged.replay().policy().unusedInvitations(entry.name())
                    : List.of();
            if (mesh instanceof LoggedMesh logged && logged.replay().hasInvitation(guest) && !spare.contains(guest)) {
                new PolicyCommands(keeper, local).forgetExpired(key);
            }
            mesh.decide(new Change.Admit(Facts.of(entry), false, false, guest), local.now());
            // A mislaid token for this name must not work once the host is removed.
            cancelOpen(spare.contains(guest) ? spare : List.of());
        }
        Stream.concat(Stream.of(key), host == null ? Stream.empty() : host.keys().stream())
                .forEach(keeper.edits::trust);
        if (local.renewals().isFormer(key)) {
            keeper.disk.renewals(local.renewals().refusing(List.of(key)));
        }
        if (!isTrusted || (present != null && present.origin() != null && !entry.equals(present.member()))) {
            // Seed and port rules of an entry that counts stay. The file of a former administrator's guest is its own.
            write(isTrusted && present != null
                    ? present.renewed(entry, local.host().ranges())
                    : new TrustFile(new TrustEntry(entry, ""), mesh == null
                            ? null
                            : FileOrigin.of(local.host().key(), local.host().facts().name(), entry), null),
                    present == null || present.origin() == null ? null : present);
        }
        return mesh instanceof LoggedMesh log ? log.log().founders() : null;
    }

    /** Whether the host of an open invitation would get groups, rules or names. */
    public boolean hasRules(PublicKey guest) {
        return new PolicyCommands(keeper, local).namesInvited(guest);
    }
}
