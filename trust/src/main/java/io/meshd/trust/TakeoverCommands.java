package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.preview.AccessDifference;
import io.meshd.trust.preview.DecisionList;
import io.meshd.trust.replay.Lineage;
import io.meshd.trust.replay.LogPrefix;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.MeshCopy;
import io.meshd.trust.replay.Roster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Begins a successor of a mesh whose administrators are lost. {@link MoveCommands} is the side of the other members. An
 * instance serves one command, after {@link TrustKeeper#look}.
 */
public final class TakeoverCommands {
    static final String OTHER_LOG = "nothing has changed, because another command has changed this host's mesh since the "
            + "question: run the command again";
    /** An operator who has read {@code meshd decisions} has not seen what arrived afterwards. */
    private static final Duration RECENT = Duration.ofDays(1);

    private final TrustKeeper keeper;
    private final Meshes meshes;
    private final LocalTrust local;
    private final PublicKey self;
    private final @Nullable LogPrefix shown;

    /** Acts on all decisions that have arrived. */
    public TakeoverCommands(TrustKeeper keeper, LocalTrust local) {
        this(keeper, local, null);
    }

    /** Acts on the decisions of the former mesh that the operator has seen, whatever has arrived since. */
    public TakeoverCommands(TrustKeeper keeper, LocalTrust local, @Nullable LogPrefix shown) {
        this.shown = shown;
        this.keeper = keeper;
        this.meshes = keeper.meshes;
        this.local = local;
        this.self = local.host().key();
    }

    /** The mesh that this host would take over. Its operator may have untrusted the administrators already. */
    public LoggedMesh source() throws DecisionRefused {
        keeper.ephemeral().requireLasting(self, "be an administrator");
        meshes.requireLogs();
        Mesh mesh = shown == null ? lost() : asShown(meshes.remembered().stream());
        if (mesh == null) {
            throw new DecisionRefused("this host follows no administrator, so it has no mesh to take over: run the "
                    + "command on a member of the mesh, or add --network NAME for an additional network");
        }
        if (mesh.roster().administrators().contains(self)) {
            throw new DecisionRefused("this host is an administrator already: see `meshd admin list`");
        }
        if (!(mesh instanceof LoggedMesh logged) || !(logged.wasWhole || mesh.roster().isComplete())) {
            throw new DecisionRefused("this host does not have the decisions of its mesh: run the command on another "
                    + "member. An administrator with meshd 0.1.0 gives no member its decisions");
        }
        Roster.Host own = mesh.roster().host(meshes.ownKey(mesh));
        if (own == null || !own.isIn() || own.admitted().isExpired(local.now())
                || !local.renewals().present(own.key()).equals(self)) {
            throw new DecisionRefused("this host is not a member of the mesh any more: run the command on a member");
        }
        return logged;
    }

    private @Nullable Mesh lost() {
        Mesh home = meshes.home();
        return home != null && !meshes.isOwn(home)
                ? home
                : meshes.remembered().stream()
                        .filter(one -> one.isBegun(null)
                                && local.untrusted().containsAll(one.roster().administrators()))
                        .map(Mesh.class::cast).reduce((_, last) -> last).orElse(home);
    }

    private LoggedMesh asShown(Stream<LoggedMesh> logs) throws DecisionRefused {
        LogPrefix prefix = Objects.requireNonNull(shown);
        return logs.filter(prefix::isOf).findFirst().orElseThrow(() -> new DecisionRefused(OTHER_LOG))
                .copy(prefix.size());
    }

    /**
     * What the operator confirms.
     *
     * @param basis     lets a later instance act on the same decisions
     * @param decisions in words: for a takeover those of the last day, for an update all that it copies
     */
    public record Preview(LogPrefix basis, List<String> decisions, AccessDifference access) {
        public Preview {
            decisions = List.copyOf(decisions);
        }
    }

    /** Says what {@link #takeOver} would do. */
    public Preview preview() throws DecisionRefused {
        LoggedMesh source = source();
        LogPrefix basis = LogPrefix.of(source);
        if (shown == null) {
            keeper.limits.ask(basis, local.blocked);
        }
        return new Preview(basis,
                DecisionList.of(source, source.replay().entries().stream()
                        .filter(entry -> entry.received().isAfter(local.now().minus(RECENT))
                                && Lineage.changesAccess(entry)
                                && source.replay().standing(entry) != Authority.Standing.VOID)
                        .toList()).lines(),
                tried((copy, files) -> new TakeoverCommands(copy, files, basis).takeOver(trialSalt(basis))));
    }

    /** Says what {@link #update} would do. */
    public Preview previewUpdate() throws DecisionRefused {
        LoggedMesh source = updateSource();
        DecisionList missed = DecisionList.of(source, missed(source));
        LogPrefix basis = LogPrefix.of(source, missed.listedBefore());
        return new Preview(basis, missed.lines(),
                tried((copy, files) -> new TakeoverCommands(copy, files, basis).update()));
    }

    /** Any will do that no earlier takeover by this host has had. */
    private static RandomGenerator trialSalt(LogPrefix basis) {
        return new SplittableRandom(basis.hashCode());
    }

    private AccessDifference tried(TrustTrial.Command command) throws DecisionRefused {
        return new TrustTrial(keeper, local).present().to(new TrustTrial(keeper, local).after(command));
    }

    /** Copies the {@link #source} into a new log, removes its administrators there, and follows that log. */
    public LoggedMesh takeOver(RandomGenerator random) throws DecisionRefused {
        LoggedMesh source = source();
        byte[] salt = new byte[PublicKey.BYTES];
        random.nextBytes(salt);
        LoggedMesh mesh = draft(new Founders(List.of(self), PublicKey.of(salt)));
        copy(source, mesh);
        // They are copied and then removed, so that `invite --replace` can give their rules to a new machine.
        Set<PublicKey> lost = source.roster().administrators();
        mesh.amend(List.copyOf(devices(mesh, lost)), List.of(), null, local.now());
        for (PublicKey key : lost) {
            mesh.decide(new Change.Remove(key), local.now());
        }
        mesh.decide(new Change.Begin(), local.now());
        if (shown != null) {
            keeper.limits.returnTo(shown);
        }
        meshes.moveTo(self, mesh, local);
        keeper.requireSaved();
        return mesh;
    }

    /** The devices that connect through these hosts. */
    public static List<Statement.Device> devices(LoggedMesh mesh, Set<PublicKey> hosts) {
        return mesh.replay().policy().statements().all(Statement.Device.class).stream()
                .filter(device -> hosts.contains(device.home())).toList();
    }

    /** A log apart from the memory, so that a failure leaves no part of a copy behind. */
    private LoggedMesh draft(Founders founders) {
        LoggedMesh mesh = new LoggedMesh(founders, keeper.identity);
        mesh.refresh(Set.of(), local.host().ranges());
        return mesh;
    }

    private void copy(LoggedMesh source, LoggedMesh target) throws DecisionRefused {
        new MeshCopy(source, target, local.now()).sign(local.renewals().renewals().values().stream()
                .filter(statement -> local.renewals().present(statement.former()).equals(self)).toList());
    }

    /** The mesh from which the present one was copied, if this host has made that copy with its present key. */
    private @Nullable LoggedMesh copied() {
        LoggedMesh mesh = meshes.takenOver();
        return mesh == null || !mesh.log().founders().keys().contains(self)
                ? null
                : keeper.memory.known(mesh.lineage().former().getFirst());
    }

    private List<LogEntry> missed(LoggedMesh source) {
        return Objects.requireNonNull(meshes.takenOver()).lineage().missed(source);
    }

    /** In words, the decisions of the former mesh that have arrived since the copy was made. */
    public List<String> missed() {
        LoggedMesh source = copied();
        return source == null ? List.of() : DecisionList.of(source, missed(source)).lines();
    }

    /** The names of the members that are untrusted on this host alone. It cannot learn whether they have moved. */
    public List<String> untrustedMembers() {
        LoggedMesh mesh = meshes.movedTo();
        return mesh == null
                ? List.of()
                : mesh.roster().hostsFor(self).stream()
                        .filter(host -> host.isIn() && local.isUntrusted(host.key())
                                && !host.admitted().isExpired(local.now()))
                        .map(Roster.Host::name).sorted().toList();
    }

    private LoggedMesh updateSource() throws DecisionRefused {
        LoggedMesh source = copied();
        if (source == null) {
            throw new DecisionRefused("--update works only on the host that took over the mesh, and only until it "
                    + "changes its key. Repeat the missing decisions by hand, and add --force to `meshd join`");
        }
        return shown == null ? source : asShown(Stream.of(source));
    }

    /**
     * Copies the {@link #missed} decisions too, as far as they were shown. The new decisions build on the earlier copy
     * alone. So they are concurrent with all that was decided since the takeover, and what either side has closed stays
     * closed.
     */
    public void update() throws DecisionRefused {
        LoggedMesh source = updateSource();
        LoggedMesh mesh = Objects.requireNonNull(meshes.takenOver());
        if (mesh.lineage().isAheadOf(source) && !mesh.lineage().isAheadOf(Objects.requireNonNull(copied()))) {
            // Another update has copied more meanwhile, which this one would take back.
            throw new DecisionRefused(OTHER_LOG);
        }
        if (missed(source).isEmpty()) {
            return;
        }
        LoggedMesh draft = draft(mesh.log().founders());
        mesh.lineage().copied().forEach(entry -> draft.log().add(entry.decision(), entry.received()));
        copy(source, draft);
        // Peers must get all of them or none.
        synchronized (mesh.log()) {
            draft.log().entries().forEach(entry -> mesh.log().add(entry.decision(), local.now()));
        }
        keeper.requireSaved();
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        LoggedMesh source = copied();
        // They may be a thief's, which nobody will ever copy.
        if (source != null
                && missed(source).stream().anyMatch(entry -> TrustWarnings.isLately(entry.received(), local.now()))) {
            warnings.add("the former administrator made decisions that this host did not have when it took over the "
                    + "mesh, so they do not apply: run `meshd admin takeover` to see them. If you do not "
                    + "want them, do nothing: this warning stops after a week");
        }
        meshes.choice.rejected().filter(mesh -> !keeper.memory.abandoned.contains(mesh.log().founders()))
                .filter(mesh -> meshes.exchanged().stream()
                        .anyMatch(followed -> mesh.lineage().former().contains(followed.log().founders())))
                .flatMap(mesh -> mesh.roster().administrators().stream().limit(1)).filter(local::isIntroducer)
                .map(key -> TrustKeeper.name(key, local, meshes))
                .forEach(name -> warnings.add(name + " has taken over the mesh, but this host still follows the former "
                        + "administrator: run `meshd admin takeover` on " + name
                        + ", and here the command that it prints"));
        return warnings;
    }
}
