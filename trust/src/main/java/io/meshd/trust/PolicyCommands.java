package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Capability;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.StatementCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and changes the policy of the mesh. An instance serves one command, after {@link TrustKeeper#look}. */
public final class PolicyCommands {

    /** Leaves room for the parents and the signature of a decision. */
    private static final int AMEND_BYTES_MAX = SignedDecision.BYTES_MAX - 1_024;

    private final Meshes meshes;
    private final LocalTrust local;
    private final EphemeralHosts ephemeral;

    public PolicyCommands(TrustKeeper keeper, LocalTrust local) {
        this.meshes = keeper.meshes;
        this.local = local;
        this.ephemeral = keeper.ephemeral();
    }

    /** The policy that applies on this host. */
    public MeshPolicy present() {
        LoggedMesh mesh = ruling();
        Set<Founders> awaited = meshes.exchanged().stream().filter(this::isAwaited).map(one -> one.log().founders())
                .collect(Collectors.toSet());
        MeshPolicy decided = mesh == null
                ? MeshPolicy.NONE
                : mesh.replay().policy().at(local.now()).ending(lapsedDevices(mesh))
                        .with(mesh.equals(meshes.home()) ? ephemeral.parties() : List.of());
        boolean isAwaited = !awaited.isEmpty() && !decided.policy().isClosed();
        if (!isAwaited && (mesh == null || !decided.policy().isClosed())) {
            return decided;
        }

        // Peers are listed, so that a host whose file comes before this result is not among them.
        Set<PublicKey> members = decided.members().stream().map(Party::key).collect(Collectors.toSet());
        Set<TunnelKey> exempt = new HashSet<>();
        for (TrustFile file : local.listing().files()) {
            if (file.entry().key() instanceof AuthorizedKey.Stock device) {
                PublicKey key = Statement.Device.keyOf(device.tunnelKey());
                if (isAwaited || !(members.contains(key) || decided.removedDevices().contains(key))) {
                    exempt.add(device.tunnelKey());
                }
            } else if (isAwaited
                    ? !isOf(awaited, file) || local.host().isEarlier(file.host().key())
                    : mesh != null && !members.contains(file.host().key()) && isStranger(mesh, file)) {
                exempt.add(file.host().key().tunnelKey());
            }
        }
        return new MeshPolicy(decided.policy(), decided.members(), decided.removedDevices(), exempt, isAwaited);
    }

    /** A host that joins another mesh must not keep for ever the devices that it had added for a time. */
    private List<PublicKey> lapsedDevices(LoggedMesh ruling) {
        return meshes.exchanged().stream().filter(other -> !other.equals(ruling))
                .flatMap(other -> other.replay().policy().statements().all(Statement.Device.class).stream())
                .filter(device -> device.expires() != null && device.home().equals(local.host().key()))
                .map(Statement.Device::key).toList();
    }

    /** The mesh whose policy applies: the one that the operator means, unless only another one has rules. */
    @Nullable
    LoggedMesh ruling() {
        List<LoggedMesh> all = Stream.concat(Stream.ofNullable(meshes.home()), meshes.all().stream())
                .filter(LoggedMesh.class::isInstance).map(LoggedMesh.class::cast).toList();
        return all.stream().filter(mesh -> mesh.replay().policy().statements().isClosed()).findFirst()
                .orElse(meshes.home() instanceof LoggedMesh ? all.getFirst() : null);
    }

    /** A host's admission follows all decisions that its inviter knew, the rules among them. */
    private boolean isAwaited(LoggedMesh mesh) {
        return !mesh.equals(meshes.own()) && mesh.roster().host(local.host().key()) == null
                && !mesh.roster().isComplete();
    }

    private static boolean isOf(Set<Founders> logs, TrustFile file) {
        Anchor anchor = file.origin() == null ? null : file.origin().anchor();
        return file.host().introducer() || (anchor != null && logs.contains(anchor.log()));
    }

    /** Whether the operator or another mesh trusts a host that this mesh has never had, under any of its keys. */
    private boolean isStranger(LoggedMesh mesh, TrustFile file) {
        PublicKey key = file.host().key();
        FileOrigin origin = file.origin();
        return mesh.roster().host(key) == null && !isOf(Set.of(mesh.log().founders()), file)
                && (origin == null || mesh.roster().host(origin.decided().key()) == null)
                && local.renewals().renewals().keySet().stream().noneMatch(
                        former -> local.renewals().present(former).equals(key) && mesh.roster().host(former) != null);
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
            throw new DecisionRefused("only an administrator decides that: run the command on " + TrustText.names(
                    mesh.roster().administrators().stream().map(key -> TrustKeeper.name(key, local, meshes)).toList()));
        }
        return mesh;
    }

    /** Signs the difference between two policies, in as many decisions as that needs. */
    public void amend(Policy before, Policy after) throws DecisionRefused {
        LoggedMesh mesh = deciding();
        Set<Object> slots = after.statements().stream().map(Statement::slot).collect(Collectors.toSet());
        List<Statement> removed = before.minus(after).stream().filter(one -> !slots.contains(one.slot())).toList();
        List<Statement> added = after.minus(before);
        if (!added.isEmpty() && after.statements().size() > Policy.STATEMENTS_MAX) {
            throw new DecisionRefused("a policy has at most " + Policy.STATEMENTS_MAX + " statements, one for each "
                    + "source, destination and range of ports in a rule: use groups");
        }
        List<Statement> all = Stream.concat(removed.stream(), added.stream()).toList();
        for (int first = 0; first < all.size();) {
            int end = first;
            for (int bytes = 0; end < all.size(); end++) {
                bytes += StatementCodec.length(all.get(end));
                if (bytes > AMEND_BYTES_MAX) {
                    break;
                }
            }
            int border = Math.clamp(removed.size(), first, end);
            mesh.decide(new Change.Amend(all.subList(first, border), all.subList(border, end), end < all.size()),
                    local.now());
            first = end;
        }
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

    /** What the operator of an administrator must know about the policy. */
    List<String> warnings() {
        LoggedMesh mesh = ruling();
        if (mesh == null || !isAdministrator()) {
            return List.of();
        }
        List<String> warnings = new ArrayList<>();
        Replay replay = mesh.replay();
        if (replay.policy().statements().isClosed() && !earlierHosts().isEmpty()) {
            warnings.add("the policy does not protect "
                    + TrustText.names(earlierHosts().stream().map(key -> TrustKeeper.name(key, local, meshes)).toList())
                    + ", where an earlier version of meshd runs: upgrade it");
        }
        replay.entries().reversed().stream().filter(entry -> entry.change() instanceof Change.Amend).limit(1)
                .filter(entry -> replay.effect(entry) == Replay.Effect.ON_HOLD)
                .forEach(entry -> warnings
                        .add("what " + TrustKeeper.name(entry.author(), local, meshes) + " added to the "
                                + "policy is void, because a thief may have added it: see `meshd decisions`, and run "
                                + "`meshd policy apply FILE` or `meshd allow`"));
        return warnings;
    }
}
