package io.meshd.trust;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Capability;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.FileKnowledge;
import io.meshd.trust.replay.FileMerge;
import io.meshd.trust.replay.FileRevision;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.PolicyReplay;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and changes the policy of the mesh. An instance serves one command, after {@link TrustKeeper#look}. */
public final class PolicyCommands {

    private final TrustKeeper keeper;
    private final Meshes meshes;
    private final LocalTrust local;
    private final EphemeralHosts ephemeral;

    public PolicyCommands(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.meshes = keeper.meshes;
        this.local = local;
        this.ephemeral = keeper.ephemeral();
    }

    /** The policy that applies on this host. */
    public MeshPolicy present() {
        return scope().policy(local.blocked);
    }

    public BlockedPeers blocked() {
        return local.blocked;
    }

    PolicyScope scope() {
        LoggedMesh mesh = ruling();
        return new PolicyScope(keeper, local, mesh,
                mesh == null ? MeshPolicy.NONE : here(mesh, renewed(mesh, mesh.replay().policy().at(local.now()))));
    }

    /** See {@link TrustMap#names}. */
    Set<String> names() {
        LoggedMesh mesh = ruling();
        return mesh == null
                ? Set.of()
                : Stream.of(mesh.roster().hosts().stream().map(Roster.Host::name),
                        mesh.replay().policy().everDevices().stream().map(Statement.Device::name),
                        mesh.replay().entries().stream()
                                .filter(entry -> mesh.replay().effect(entry) != Replay.Effect.VOID)
                                .map(LogEntry::change).flatMap(PolicyCommands::namesGiven))
                        .flatMap(Function.identity()).collect(Collectors.toUnmodifiableSet());
    }

    private static Stream<String> namesGiven(Change change) {
        return switch (change) {
            case Change.Admit admit -> Stream.of(admit.facts().name());
            case Change.Rename rename -> Stream.of(rename.name());
            case Change.Amend amend -> amend.added().stream()
                    .flatMap(one -> one instanceof Statement.Name name ? Stream.of(name.name()) : Stream.empty());
            default -> Stream.empty();
        };
    }

    /** See {@link TrustMap#networks}. */
    Map<PublicKey, List<Prefix>> networks() {
        LoggedMesh mesh = ruling();
        return mesh == null
                ? Map.of()
                : mesh.roster().hosts().stream()
                        .flatMap(host -> WithdrawnNetworks.everGranted(mesh.replay(), host.key()).stream()
                                .map(network -> Map.entry(host.key(), network)))
                        .collect(Collectors.groupingBy(Map.Entry::getKey,
                                Collectors.mapping(Map.Entry::getValue, Collectors.toUnmodifiableList())));
    }

    public WithdrawnNetworks withdrawn() {
        LoggedMesh mesh = ruling();
        return mesh == null ? WithdrawnNetworks.NONE : WithdrawnNetworks.of(mesh.replay(), local.host().key());
    }

    /** The policy as commands show and change it; see {@link PolicyReplay#whole}. */
    public MeshPolicy whole() {
        LoggedMesh mesh = ruling();
        if (mesh == null) {
            return MeshPolicy.NONE;
        }
        MeshPolicy decided = mesh.replay().policy().whole(local.now());
        // An administrator signs only keys that the log has.
        return here(mesh, isAdministrator() ? decided : renewed(mesh, decided));
    }

    /** A host keeps its rules with a new key of which no administrator has heard yet. */
    private MeshPolicy renewed(LoggedMesh mesh, MeshPolicy decided) {
        UnaryOperator<PublicKey> present = key -> {
            PublicKey next = local.renewals().present(key);
            return mesh.roster().host(key) != null && mesh.roster().host(next) == null ? next : key;
        };
        return local.renewals().renewals().keySet().stream().allMatch(key -> present.apply(key).equals(key))
                ? decided
                : decided.withKeys(present);
    }

    private MeshPolicy here(LoggedMesh mesh, MeshPolicy decided) {
        return decided.with(mesh.equals(meshes.home()) ? ephemeral.parties() : List.of());
    }

    /** The groups that the host of each open invitation will have, by its guest. */
    public Function<PublicKey, List<String>> invitedGroups() {
        LoggedMesh mesh = ruling();
        Policy policy = present().policy();
        return guest -> List.copyOf(policy.groupsOf(
                Party.of(Party.Kind.INVITED, "", mesh == null ? guest : mesh.replay().policy().invited(guest), null)));
    }

    /** Whether the policy says anything about the host of an open invitation. */
    boolean namesInvited(PublicKey guest) {
        LoggedMesh mesh = ruling();
        PublicKey key = mesh == null ? guest : mesh.replay().policy().invited(guest);
        return present().policy().statements().stream().flatMap(Statement::keys).anyMatch(key::equals);
    }

    /** The hosts and devices that were removed, last one first. */
    public List<Party> removedHosts() {
        LoggedMesh mesh = ruling();
        return mesh == null
                ? List.of()
                : Stream.concat(
                        mesh.roster().hosts().reversed().stream().filter(host -> host.state() == Roster.State.REMOVED)
                                .map(host -> Party.of(Party.Kind.HOST, host.name(), host.key(), null)),
                        mesh.replay().policy().everDevices().stream()
                                .filter(one -> mesh.replay().policy().statements().device(one.key()) == null)
                                .map(one -> Party.of(Party.Kind.DEVICE, one.name(), one.key(), null)))
                        .map(Party::ended).toList();
    }

    /** The mesh whose policy applies: the one that the operator means, unless only another one has rules. */
    @Nullable
    LoggedMesh ruling() {
        List<LoggedMesh> all = Stream.concat(Stream.ofNullable(meshes.home()), meshes.all().stream())
                .filter(LoggedMesh.class::isInstance).map(LoggedMesh.class::cast).toList();
        return all.stream().filter(mesh -> mesh.replay().policy().statements().isClosed()).findFirst()
                .orElse(meshes.home() instanceof LoggedMesh ? all.getFirst() : null);
    }

    /** Refuses to tell the policy of a host that does not know it. */
    public void requireKnown() throws DecisionRefused {
        if (present().isAwaited()) {
            throw new DecisionRefused(meshes.hasLostRules()
                    ? Meshes.LOST_RULES
                    : "this host does not have the decisions of its mesh yet: see `meshd status`");
        }
    }

    /** Whether this host may change the policy. */
    public boolean isAdministrator() {
        Mesh mesh = ruling();
        return mesh != null && meshes.deciding().contains(mesh);
    }

    /** Refuses a command on a host that may not change the policy. */
    public void requireAdministrator() throws DecisionRefused {
        LoggedMesh _ = deciding();
    }

    private LoggedMesh deciding() throws DecisionRefused {
        meshes.requireLogs();
        LoggedMesh mesh = ruling();
        if (mesh == null) {
            throw new DecisionRefused(meshes.home() == null
                    ? "this host is in no mesh with an administrator: run `meshd invite` first"
                    : "an administrator has an earlier version of meshd, which knows no policy: upgrade it first");
        }
        if (!meshes.deciding().contains(mesh)) {
            throw DecisionRefused
                    .forAdministrators("only an administrator decides that: run the command on " + TrustText.names(
                            mesh.roster().administrators().stream().map(key -> TrustKeeper.name(key, local, meshes))
                                    .toList()));
        }
        return mesh;
    }

    /** Signs the difference between two policies. */
    public void amend(Policy before, Policy after) throws DecisionRefused {
        amend(before, after, null);
    }

    /** The same for a policy from a file, unless {@code file} is null. */
    public void amend(Policy before, Policy after, Change.@Nullable AppliedFile file) throws DecisionRefused {
        LoggedMesh mesh = deciding();
        List<Statement> added = after.minus(before);
        if (!added.isEmpty() && after.size() > Policy.STATEMENTS_MAX) {
            throw new DecisionRefused("a policy has at most " + Policy.STATEMENTS_MAX + " statements, one for each "
                    + "source, destination and range of ports in a rule: use groups");
        }
        mesh.amend(before.minus(after).stream()
                .filter(one -> !(one instanceof Statement.Device device) || after.device(device.key()) == null)
                .toList(),
                added, file, local.now());
        mesh.restate(local.now());
    }

    /** Lets what the policy says about one host, device or invitation apply to another. */
    void succeed(PublicKey former, PublicKey next) throws DecisionRefused {
        deciding().decide(new Change.Succeed(former, next), local.now());
    }

    /** Puts a comment before the text of the present policy, by which {@link #merge} knows what that has seen. */
    public String withRevision(String text) {
        LoggedMesh mesh = ruling();
        return FileRevision.write(mesh == null ? List.of() : FileKnowledge.heads(mesh.replay()), text);
    }

    /** Merges a file with this text into the {@link #whole} policy. For the others, see {@link FileMerge}. */
    public FileMerge merge(String text, Policy wanted, Predicate<Statement> isListed, Parties parties,
            FileMerge.Undoing undoing) throws DecisionRefused {
        return new FileMerge(deciding().replay(), FileRevision.of(text), whole().policy(), wanted, isListed,
                parties,
                undoing);
    }

    /** See {@link FileMerge#formerNames}. */
    public Map<PublicKey, String> formerNames(String text) throws DecisionRefused {
        return FileMerge.formerNames(deciding().replay(), FileRevision.of(text));
    }

    public Set<PublicKey> ephemeralHosts() {
        return ephemeral.keys().collect(Collectors.toSet());
    }

    /** Refuses statements about an ephemeral host, which would outlast it in the log. */
    public void requireLasting(List<Statement> added) throws DecisionRefused {
        Set<PublicKey> keys = ephemeralHosts();
        PublicKey key = added.stream().flatMap(Statement::keys).filter(keys::contains).findFirst().orElse(null);
        if (key != null) {
            throw new DecisionRefused(
                    ephemeral.name(key) + " is ephemeral, so the policy cannot name it: use a group of "
                            + "its invitation");
        }
    }

    /** Puts a host, a device, or the guest of an invitation into groups. That may precede its admission. */
    public void join(PublicKey key, Collection<String> groups) throws DecisionRefused {
        if (!groups.isEmpty()) {
            Policy before = deciding().replay().policy().statements();
            amend(before, before.with(groups.stream().<Statement>flatMap(
                    group -> Stream.of(new Statement.Group(group), new Statement.InGroup(group, key))).toList()));
        }
    }

    /** Ends what the policy says about a host that has expired, before an invitation that is not for it admits it again. */
    void forgetExpired(PublicKey key) throws DecisionRefused {
        LoggedMesh mesh = ruling();
        Roster.Host host = mesh == null ? null : mesh.roster().host(key);
        if (mesh != null && host != null && host.admitted().isExpired(local.now()) && isAdministrator()) {
            Policy before = mesh.replay().policy().statements();
            amend(before, before
                    .without(one -> !(one instanceof Statement.Device) && one.keys().anyMatch(host.key()::equals)));
        }
    }

    /** The hosts of the mesh that are known to have a version which enforces no policy. */
    public List<PublicKey> earlierHosts() {
        LoggedMesh mesh = ruling();
        return mesh == null
                ? List.of()
                : mesh.roster().hosts().stream().filter(host -> host.isIn() && !host.admitted().isExpired(local.now()))
                        .map(Roster.Host::key).filter(key -> (local.host().capabilities()
                                .getOrDefault(key, Capability.POLICY) & Capability.POLICY) == 0)
                        .toList();
    }

}
