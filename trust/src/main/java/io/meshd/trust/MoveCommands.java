package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.replay.Lineage;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Roster;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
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
        LoggedMesh present = Objects.requireNonNull(present());
        Lineage next = next().lineage();
        List<String> missed = new ArrayList<>();
        if (next.former().contains(present.log().founders())) {
            next.missed(present).forEach(entry -> missed.add(TakeoverCommands.text(present, entry)));
        } else {
            missed.addAll(missedOfRival(present, next));
        }
        next.included(present).stream().mapToObj(present.replay().entries()::get)
                .filter(entry -> present.replay().isDistrusted(entry) && Lineage.changesAccess(entry))
                .forEach(entry -> missed.add("this host ignores, because it untrusted the author: "
                        + TakeoverCommands.text(present, entry)));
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
                        .forEach(entry -> missed.add(TakeoverCommands.text(former, entry)));
            } else if (!next.sources().contains(source)) {
                missed.add("the two takeovers have copied different decisions");
            }
        }
        Set<LogEntry> copied = Set.copyOf(present.lineage().copied());
        present.replay().entries().stream().dropWhile(entry -> !(entry.change() instanceof Change.Begin))
                .filter(entry -> !copied.contains(entry) && Lineage.changesAccess(entry))
                .filter(entry -> !(entry.change() instanceof Change.Renew(KeyRenewal statement))
                        || next().roster().host(statement.next()) == null)
                .forEach(entry -> missed.add(TakeoverCommands.text(present, entry)));
        return missed;
    }

    /**
     * Follows the fetched log. Returns false, and changes nothing, if that would lose the {@link #missed} decisions.
     *
     * @param force whether the operator accepts that loss
     */
    public boolean move(boolean force) throws DecisionRefused {
        LoggedMesh next = next();
        if (!force && !missed().isEmpty()) {
            return false;
        }
        PublicKey administrator = next.roster().administrators().stream().filter(key -> !local.isUntrusted(key))
                .findFirst().orElseThrow(() -> new DecisionRefused(
                        "the new administrator was untrusted on this host: run `meshd trust` for it first"));
        choice.choose(administrator, next);
        keeper.requireSaved();
        return true;
    }
}
