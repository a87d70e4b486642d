package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.preview.AccessDifference;
import io.meshd.trust.preview.DecisionList;
import io.meshd.trust.replay.Lineage;
import io.meshd.trust.replay.LogPrefix;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Roster;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Moves a member to a successor of its mesh, or back. The host fetches that log first, and compares it with its own.
 * An instance serves one command, after {@link TrustKeeper#look}.
 */
public final class MoveCommands {
    private final TrustKeeper keeper;
    private final LogChoice choice;
    private final LocalTrust local;

    /** How this host stands to the fetched log. */
    public enum State {
        /** No peer has sent the whole log yet. */
        FETCHING,
        /** The host still lacks decisions of the former log, without which it cannot tell what the copy includes. */
        COMPARING,
        /** The log would replace no mesh of this host. */
        UNRELATED,
        READY,
        /** This host follows it. */
        MOVED
    }

    public MoveCommands(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.choice = keeper.meshes.choice;
        this.local = local;
    }

    /** Has the node fetch a log, until {@link #end}. The other methods are about that log. */
    public void fetch(PublicKey inviter, Founders log) throws DecisionRefused {
        if (local.isUntrusted(inviter)) {
            throw new DecisionRefused("the host that made this invitation was untrusted here: run `meshd trust "
                    + TrustKeeper.name(inviter, local, keeper.meshes) + "` first");
        }
        if (choice.candidate() != null && next().log().founders().equals(log)) {
            return;
        }
        LoggedMesh mesh = Objects.requireNonNullElseGet(keeper.memory.known(log),
                () -> new LoggedMesh(log, keeper.identity));
        if (!choice.mayFollow(mesh) && !choice.passedOn(keeper.meshes.exchanged()).contains(mesh)) {
            // This host has not exchanged it since an earlier attempt, so a peer must confirm that it is whole.
            mesh.log().partial(true);
            mesh.refresh(local.untrusted(), local.host().ranges());
        }
        choice.candidate(new LogChoice.Candidate(inviter, mesh));
    }

    public void end() {
        choice.candidate(null);
    }

    public LoggedMesh next() {
        return Objects.requireNonNull(choice.candidate()).mesh();
    }

    /** The log that the fetched one would replace, or null. */
    public @Nullable LoggedMesh present() {
        return choice.relatives(next()).min(Comparator.comparing(mesh -> !choice.mayFollow(mesh))).orElse(null);
    }

    public State state() {
        LoggedMesh next = next();
        if (choice.isChosen(next)) {
            return State.MOVED;
        }
        if (keeper.memory.anchors.stream().allMatch(anchor -> anchor.log().equals(next.log().founders()))) {
            return State.UNRELATED;
        }
        if (!next.roster().isComplete()) {
            return State.FETCHING;
        }
        if (choice.mayFollow(next) || present() == null) {
            return State.UNRELATED;
        }
        return choice.relatives(next).anyMatch(next.lineage()::isAheadOf) ? State.COMPARING : State.READY;
    }

    /** In words, what applies on this host and would not apply after the move. */
    public List<String> missed() {
        return missed(Objects.requireNonNull(present()));
    }

    private List<String> missed(LoggedMesh present) {
        Lineage next = next().lineage();
        List<String> missed = new ArrayList<>();
        if (next.former().contains(present.log().founders())) {
            missed.addAll(DecisionList.of(present, next.missed(present)).lines());
        } else {
            missed.addAll(missedOfRival(present, next));
        }
        DecisionList.of(present, next.included(present).stream().mapToObj(present.replay().entries()::get)
                .filter(entry -> present.replay().isDistrusted(entry) && Lineage.changesAccess(entry)).toList()).lines()
                .forEach(line -> missed.add("this host ignores, because it untrusted the author: " + line));
        endedFounders(present).forEach(host -> missed.add(host.name() + " was removed from the mesh, or has expired"));
        return missed;
    }

    /** The host that took over may not have heard of its own removal, and no copy can remove it. */
    private List<Roster.Host> endedFounders(LoggedMesh present) {
        return next().log().founders().keys().stream().map(next().roster()::host).filter(Objects::nonNull)
                .filter(Roster.Host::isIn).flatMap(host -> host.keys().stream()).map(present.roster()::host)
                .filter(Objects::nonNull).filter(host -> !host.isIn() || host.admitted().isExpired(local.now()))
                .distinct().toList();
    }

    /** Whether {@link TakeoverCommands#update} would copy some of the {@link #missed} decisions. */
    public boolean canUpdate() {
        LoggedMesh present = Objects.requireNonNull(present());
        Lineage next = next().lineage();
        return next.former().indexOf(present.log().founders()) == 0 && !next.missed(present).isEmpty()
                && endedFounders(present).isEmpty()
                && !next().log().founders().keys().contains(local.host().key())
                && next().roster().administrators().containsAll(next().log().founders().keys());
    }

    /** The fetched log is a second takeover of the same mesh, or one from which the present log was copied. */
    private List<String> missedOfRival(LoggedMesh present, Lineage next) {
        List<String> missed = new ArrayList<>();
        for (Change.TakeOver.Source source : present.lineage().sources()) {
            if (source.log().equals(next().log().founders())) {
                break;
            }
            LoggedMesh former = keeper.memory.known(source.log());
            if (former != null && !present.lineage().isAheadOf(former)) {
                BitSet applying = present.lineage().included(former);
                next.missed(former).stream().filter(entry -> applying.get(entry.index()))
                        .forEach(entry -> missed.add(DecisionList.text(former, entry)));
            } else if (!next.sources().contains(source)) {
                missed.add("the two takeovers have copied different decisions");
            }
        }
        Set<LogEntry> copied = Set.copyOf(present.lineage().copied());
        present.replay().entries().stream().dropWhile(entry -> !(entry.change() instanceof Change.Begin))
                .filter(entry -> !copied.contains(entry) && Lineage.changesAccess(entry))
                .filter(entry -> !(entry.change() instanceof Change.Renew(KeyRenewal statement))
                        || next().roster().host(statement.next()) == null)
                .forEach(entry -> missed.add(DecisionList.text(present, entry)));
        return missed;
    }

    /**
     * This host's name for an administrator of the fetched log; null if it has none. Whoever signs a log chooses the
     * names in it and links keys at will, and a key that a host has given up may be a thief's.
     */
    public @Nullable String knownName(PublicKey key) {
        Roster roster = Objects.requireNonNullElse(choice.isChosen(next()) ? null : present(), next()).roster();
        KeySuccession renewals = local.renewals();
        Roster.Host host = roster.host(key);
        if (!renewals.present(key).equals(key) || (host != null && !renewals.present(host.key()).equals(key))) {
            return null;
        }
        AuthorizedKey.Member entry = local.entry(key);
        if (entry != null) {
            return entry.name();
        }
        return roster.hosts().stream().filter(one -> renewals.present(one.key()).equals(key)).findFirst()
                .map(one -> !one.isIn()
                        && roster.hosts().stream().anyMatch(other -> other.isIn() && other.name().equals(one.name()))
                                ? "the former " + one.name()
                                : one.name())
                .orElse(null);
    }

    /** Names the decisions that {@link #missed} and {@link #access} are about, for {@link #move}. */
    public LogPrefix basis() {
        LogPrefix basis = LogPrefix.of(Objects.requireNonNull(present()));
        keeper.limits.ask(basis, local.blocked);
        return basis;
    }

    /** Who gains and loses access on this host by the move. */
    public AccessDifference access() throws DecisionRefused {
        return new TrustTrial(keeper, local).present().to(accessAfter(Set.of()));
    }

    private HostAccess accessAfter(Set<PublicKey> untrusted) throws DecisionRefused {
        PublicKey administrator = administrator();
        return new TrustTrial(keeper, local).after((copy, files) -> {
            LoggedMesh next = next().copy();
            untrusted.forEach(copy.edits::untrust);
            copy.memory.replace(next);
            copy.meshes.moveTo(administrator, next, files);
        });
    }

    private PublicKey administrator() throws DecisionRefused {
        return next().roster().administrators().stream().filter(key -> !local.isUntrusted(key)).findFirst()
                .orElseThrow(() -> new DecisionRefused(
                        "the new administrator was untrusted on this host: run `meshd trust` for it first"));
    }

    /**
     * Follows the fetched log without a question. Returns false, and changes nothing, if that would lose the
     * {@link #missed} decisions.
     *
     * @param force whether the operator accepts that loss
     */
    public boolean move(boolean force) throws DecisionRefused {
        return move(force, basis(), false).hasMoved();
    }

    /**
     * The result of a move.
     *
     * @param later     in words, the decisions that arrived after the question, and do not apply after the move
     * @param untrusted the names of the hosts that these have removed, and that the move has therefore untrusted here
     * @param reopened  in words, the other access that these have ended, and that returns with the move
     */
    public record Result(boolean hasMoved, List<String> later, List<String> untrusted, List<String> reopened) {
        public Result {
            later = List.copyOf(later);
            untrusted = List.copyOf(untrusted);
            reopened = List.copyOf(reopened);
        }
    }

    /**
     * Follows the fetched log after a question. Decisions that have arrived since do not prevent that, because a thief
     * could go on making them. The hosts that they have removed stay out. A host cannot keep other decisions of a log
     * that it leaves, so if the move would return other access, the operator must be asked once more.
     *
     * @param force            whether the operator accepts the loss of the decisions that were {@link #missed} then
     * @param shown            the {@link #basis} of the question
     * @param isSecondQuestion whether to move even if {@link Result#reopened} is not empty
     */
    public Result move(boolean force, LogPrefix shown, boolean isSecondQuestion) throws DecisionRefused {
        LoggedMesh present = present();
        if (present == null || !shown.isOf(present)) {
            throw new DecisionRefused(TakeoverCommands.OTHER_LOG);
        }
        LoggedMesh asShown = shown.size() == present.replay().entries().size() ? present : present.copy(shown.size());
        if (!force && !missed(asShown).isEmpty()) {
            return new Result(false, List.of(), List.of(), List.of());
        }
        PublicKey administrator = administrator();
        BitSet included = next().lineage().included(present);
        List<String> later = DecisionList.of(present, present.replay().entries().stream().skip(shown.size())
                .filter(entry -> Lineage.changesAccess(entry) && !included.get(entry.index())
                        && present.replay().standing(entry) != Authority.Standing.VOID)
                .toList()).lines();
        Map<PublicKey, String> removed = new HashMap<>();
        List<String> reopened = List.of();
        if (!later.isEmpty()) {
            HostAccess now = new TrustTrial(keeper, local).present();
            HostAccess then = new TrustTrial(keeper, local).with(asShown);
            HostAccess all = accessAfter(Set.of());
            for (Roster.Host host : next().roster().hosts()) {
                PublicKey key = local.renewals().present(host.key());
                if (then.hasHost(key) && !now.hasHost(key) && all.hasHost(key) && !hasOwnFile(key)
                        && !next().roster().administrators().contains(key)) {
                    removed.put(key, host.name());
                }
            }
            HostAccess after = removed.isEmpty() ? all : accessAfter(removed.keySet());
            reopened = now.to(after).beyond(then.to(after)).lines();
        }
        if (!reopened.isEmpty() && !isSecondQuestion) {
            return new Result(false, later, List.of(), reopened);
        }
        // First, so that no crash leaves this host moved and these hosts trusted.
        removed.keySet().forEach(keeper.edits::untrust);
        keeper.saveEdits(local.now());
        keeper.limits.returnTo(shown);
        keeper.meshes.moveTo(administrator, next(), local);
        keeper.requireSaved();
        return new Result(true, later, removed.values().stream().sorted().toList(), reopened);
    }

    private boolean hasOwnFile(PublicKey key) {
        TrustFile file = local.file(key);
        return file != null && file.origin() == null;
    }
}
