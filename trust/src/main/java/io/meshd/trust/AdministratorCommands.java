package io.meshd.trust;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.PolicyReplay;
import io.meshd.trust.replay.Roster;
import io.meshd.trust.replay.TheftReview;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the operator's commands about administrators. An instance serves one command, and
 * {@link TrustKeeper#settle} must follow it.
 */
public final class AdministratorCommands {
    private final TrustKeeper keeper;
    private final LocalTrust local;
    private final PublicKey self;
    private final Mesh mesh;
    private final @Nullable RecoveryLine typed;

    /**
     * Begins a command after {@link TrustKeeper#look}.
     *
     * @param typed the recovery key, if the operator has typed it
     * @throws DecisionRefused if this host is no administrator, or the line is not that of the mesh
     */
    public AdministratorCommands(TrustKeeper keeper, LocalTrust local, @Nullable RecoveryLine typed)
            throws DecisionRefused {
        this(keeper, local, typed, keeper.meshes.home());
    }

    /** The commands in each mesh in which this host is an administrator; a member may be one for its guests. */
    public static List<AdministratorCommands> all(TrustKeeper keeper, LocalTrust local, @Nullable RecoveryLine typed)
            throws DecisionRefused {
        keeper.meshes.requireLogs();
        List<AdministratorCommands> all = new ArrayList<>();
        for (Mesh mesh : keeper.meshes.deciding()) {
            all.add(new AdministratorCommands(keeper, local, mesh.equals(keeper.meshes.home()) ? typed : null, mesh));
        }
        return all;
    }

    private AdministratorCommands(TrustKeeper keeper, LocalTrust local, @Nullable RecoveryLine typed,
            @Nullable Mesh home) throws DecisionRefused {
        this.keeper = keeper;
        this.local = local;
        this.self = local.host().key();
        this.typed = typed;
        keeper.meshes.requireLogs();
        if (home == null) {
            throw new DecisionRefused("this host has not invited anybody yet: run `meshd invite` first");
        }
        if (!home.roster().administrators().contains(self)) {
            throw DecisionRefused.forAdministrators("only an administrator can do that: run the command on "
                    + TrustText.join(home.roster().administrators().stream().map(this::name).toList(), " or "));
        }
        this.mesh = home;
        if (typed != null && !typed.publicKey().equals(home.recovery())) {
            throw new DecisionRefused("this is the recovery key of another mesh, or one that was replaced");
        }
    }

    private String name(PublicKey key) {
        return TrustKeeper.name(key, local, keeper.meshes);
    }

    private Set<PublicKey> administrators() {
        return mesh.roster().administrators();
    }

    /** Votes for another administrator. Returns the new recovery key if it is the second one, else null. */
    public @Nullable RecoveryLine add(PublicKey key, RandomGenerator random) throws DecisionRefused {
        if (administrators().contains(key)) {
            withdraw(proposal -> key.equals(proposal.end()));
            return null;
        }
        Roster.Host host = mesh.roster().host(key);
        if (host == null || !host.isIn() || !host.key().equals(key) || host.admitted().isExpired(local.now())) {
            throw new DecisionRefused(name(key) + " is not in the mesh: invite it first");
        }
        if (administrators().size() >= Authority.ADMINISTRATORS_MAX) {
            throw new DecisionRefused("a mesh has at most " + Authority.ADMINISTRATORS_MAX + " administrators");
        }
        RecoveryLine line = administrators().size() == 1 && typed == null ? RecoveryLine.generate(random) : null;
        vote(new Change.Proposal(key, null, false, line == null ? null : line.publicKey()), null);
        return line;
    }

    /** Votes to make an administrator an ordinary host. If this host has called it stolen, that is what is voted for. */
    public void end(PublicKey named) throws DecisionRefused {
        // A host may have changed its key while it was made an administrator.
        PublicKey key = administrators().stream().filter(one -> local.renewals().present(one).equals(named)).findFirst()
                .orElse(named);
        if (!administrators().contains(key)) {
            withdraw(proposal -> key.equals(proposal.add()));
        } else if (local.isUntrusted(key) && !keeper.memory.missing.contains(key)) {
            endStolen(key, null, TheftReview.Choice.NONE);
        } else {
            requireAnother();
            vote(new Change.Proposal(null, key, false, null), null);
        }
    }

    /** Whether {@link #endStolen} is the way to remove this host. A former administrator may have been stolen before. */
    public boolean wasAdministrator(PublicKey key) {
        return mesh.wasAdministrator(key);
    }

    /**
     * Votes to remove a stolen administrator from the mesh.
     *
     * @param since see {@link Mesh#vote}
     */
    public void endStolen(PublicKey key, @Nullable Instant since, TheftReview.Choice choice) throws DecisionRefused {
        TheftReview review = review(key, since, choice);
        for (PublicKey one : review == null ? choice.hosts() : review.hosts()) {
            Roster.Host host = Objects.requireNonNull(mesh.roster().host(one));
            mesh.decide(host.state() == Roster.State.REMOVED
                    ? new Change.Remove(host.key())
                    : new Change.Admit(host.facts(local.host().ranges()), host.forInvited(), false, null), local.now());
        }
        if (review != null && mesh instanceof LoggedMesh logged) {
            review.sign(logged);
        }
        vote(new Change.Proposal(null, key, true, null), since);
    }

    /** What {@link #endStolen} would do to the policy; null without a time or a log. */
    public @Nullable TheftReview review(PublicKey key, @Nullable Instant since, TheftReview.Choice choice)
            throws DecisionRefused {
        if (key.equals(self)) {
            throw new DecisionRefused(
                    "this host cannot remove itself as stolen: run the command on another administrator");
        }
        if (choice.reopens() && hasCalledStolen(key)) {
            throw new DecisionRefused("--reopen works only with the first vote against " + name(key)
                    + ": open what is still closed with `meshd allow`, or `meshd policy apply FILE --overwrite`");
        }
        for (PublicKey one : choice.hosts()) {
            if (mesh.roster().host(one) == null) {
                throw new DecisionRefused("nobody has decided anything about " + name(one) + " that could be kept");
            }
        }
        return since != null && mesh instanceof LoggedMesh logged
                ? new TheftReview(logged, key, since, choice, local.now())
                : null;
    }

    /** Whether a host was removed as stolen, or this host has voted for that. */
    private boolean hasCalledStolen(PublicKey key) {
        List<LogEntry> about = mesh instanceof LoggedMesh logged ? logged.replay().about(key) : List.of();
        return mesh.roster().is(key, Roster.State.REMOVED)
                ? about.stream().anyMatch(entry -> entry.change() instanceof Change.Vote)
                : mesh.pending().stream().anyMatch(one -> one.proposal().isTheft() && key.equals(one.proposal().end())
                        && one.voters().contains(self));
    }

    /** In words, the statements that {@link #endStolen} ends without a time. */
    public List<String> addedOnlyBy(PublicKey stolen) {
        if (!(mesh instanceof LoggedMesh logged)) {
            return List.of();
        }
        PolicyReplay policy = logged.replay().policy();
        MeshPolicy whole = policy.whole(local.now());
        PolicyWords words = new PolicyWords(whole.policy(), new Parties(whole.members(), List.of()),
                local.host().domain());
        return policy.addedOnlyBy(stolen).stream().filter(one -> !whole.policy().ports(one).isEmpty()).map(words::text)
                .toList();
    }

    private void requireAnother() throws DecisionRefused {
        if (administrators().size() == 1) {
            throw new DecisionRefused("this is the only administrator: first add another");
        }
    }

    /** Votes for another recovery key and returns it; null if this agrees to the line that another one has shown. */
    public @Nullable RecoveryLine replaceRecovery(RandomGenerator random) throws DecisionRefused {
        requireAnother();
        for (Authority.Pending pending : typed == null ? mesh.pending() : List.<Authority.Pending>of()) {
            if (pending.proposal().recovery() != null && !pending.voters().contains(self)) {
                vote(pending.proposal(), null);
                return null;
            }
        }
        withdraw(proposal -> proposal.recovery() != null);
        RecoveryLine line = RecoveryLine.generate(random);
        vote(new Change.Proposal(null, null, false, line.publicKey()), null);
        return line;
    }

    /** Withdraws the votes of this host, if one of them is for such a proposal. */
    public void withdraw(Predicate<Change.Proposal> which) throws DecisionRefused {
        List<Change.Proposal> own = mesh.pending().stream().filter(pending -> pending.voters().contains(self))
                .map(Authority.Pending::proposal).toList();
        if (own.stream().anyMatch(which)) {
            if (!mesh.decide(new Change.Withdraw(), local.now())) {
                throw new DecisionRefused("an administrator has an earlier version of meshd, in which votes cannot be "
                        + "withdrawn: upgrade it, which ends all votes");
            }
            // The vote came with the end of this host's own trust.
            own.stream().filter(proposal -> proposal.isTheft() && which.test(proposal))
                    .forEach(proposal -> keeper.edits.trust(Objects.requireNonNull(proposal.end())));
        }
    }

    /** Gives this host's place to its next key. */
    public void renew(KeyRenewal statement, Identity next) throws DecisionRefused {
        if (typed == null && administrators().size() > 1) {
            throw new DecisionRefused("this host is an administrator, so its new key needs the recovery key: add "
                    + "--recovery. Without that key, let another administrator take its place: see `meshd admin remove "
                    + "--help`");
        }
        keeper.earlier.renewing(next);
        if (mesh instanceof LoggedMesh log) {
            new CertificateCommands(keeper, local).share(log, List.of(next.publicKey()));
            log.decide(new Change.Renew(statement), local.now());
            keeper.memory.anchors.add(new Anchor(next.publicKey(), log.log().founders()));
        }
        vote(new Change.Proposal(next.publicKey(), self, false, null), null);
    }

    private void vote(Change.Proposal proposal, @Nullable Instant since) throws DecisionRefused {
        if (typed == null && since == null && mesh.pending().stream()
                .anyMatch(pending -> pending.proposal().equals(proposal) && pending.voters().contains(self))) {
            return;
        }
        Identity recovery = typed == null ? null : typed.identity();
        try {
            mesh.vote(proposal, since, recovery, local.now());
            keeper.earlier.voted(mesh, local, recovery);
        } finally {
            if (recovery != null) {
                recovery.destroy();
            }
        }
    }
}
