package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.Frame;
import io.meshd.protocol.JoinRefusal;
import io.meshd.trust.ephemeral.Ticket;
import io.meshd.trust.ephemeral.Tickets;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.Fleet;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes, serves and cancels reusable invitations. An instance serves one command, after {@link TrustKeeper#look}. */
public final class FleetCommands {
    /** Each member computes the session keys of these invitations. */
    private static final int SERVED_MAX = 32;
    /** How long after its expiry an invitation is still listed, and its holder learns why it is refused. */
    private static final Duration REMEMBERED = Duration.ofDays(7);

    private final TrustKeeper keeper;
    private final LocalTrust local;
    private final Tickets tickets;

    public FleetCommands(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.local = local;
        this.tickets = keeper.ephemeral().tickets();
    }

    /** The invitations that are recent or still have hosts, oldest first. */
    public List<Fleet> all() {
        return keeper.meshes.home() instanceof LoggedMesh mesh
                ? mesh.replay().fleets().values().stream()
                        .filter(fleet -> mesh.replay().standing(fleet.made) != Authority.Standing.VOID)
                        .filter(
                                fleet -> local.now().isBefore(fleet.terms().expires().plus(REMEMBERED))
                                        || !hosts(fleet).isEmpty())
                        .toList()
                : List.of();
    }

    private LoggedMesh mesh() {
        return (LoggedMesh) Objects.requireNonNull(keeper.meshes.home());
    }

    /**
     * A reusable invitation as a node serves it.
     *
     * @param inviters the administrators that answer for it, in their order
     */
    public record Service(Change.InviteMany terms, PublicKey author, Instant made, List<PublicKey> inviters,
            boolean isOpen) {}

    /** The invitations by their guests. */
    Map<PublicKey, Service> served() {
        return all().reversed().stream().sorted(Comparator.comparing(fleet -> end(fleet) != null)).limit(SERVED_MAX)
                .collect(Collectors.toMap(fleet -> fleet.terms().guest(), fleet -> new Service(fleet.terms(),
                        fleet.made.author(), fleet.created(), inviters(fleet), end(fleet) == null)));
    }

    private List<PublicKey> inviters(Fleet fleet) {
        return fleet.terms().inviters().stream().filter(mesh().roster().administrators()::contains).distinct().toList();
    }

    /** The hosts that an invitation has admitted and that are still in the mesh, with their present keys. */
    public List<PublicKey> hosts(Fleet fleet) {
        return fleet.terms().isEphemeral()
                ? tickets.current().reversed().stream().filter(one -> one.invitation().equals(fleet.terms().guest()))
                        .map(Ticket::host).toList()
                : fleet.users().stream().map(mesh().roster()::host).filter(Objects::nonNull)
                        .filter(host -> host.state() != Roster.State.REMOVED).map(Roster.Host::key).distinct().toList();
    }

    /** How many uses of an invitation are taken. */
    public int used(Fleet fleet) {
        return (fleet.terms().isEphemeral() ? hosts(fleet) : fleet.users()).size();
    }

    /** Why an invitation admits no more hosts; null while it is open. */
    public @Nullable JoinRefusal end(Fleet fleet) {
        Change.InviteMany terms = fleet.terms();
        if (fleet.isCancelled() || inviters(fleet).isEmpty()
                || mesh().replay().standing(fleet.made) != Authority.Standing.COUNTS) {
            return JoinRefusal.CANCELLED;
        }
        if (!terms.isEphemeral() && isFull(terms, used(fleet))) {
            return JoinRefusal.USED;
        }
        return local.now().isBefore(terms.expires()) ? null : JoinRefusal.EXPIRED;
    }

    private static boolean isFull(Change.InviteMany terms, long used) {
        return terms.uses() != Change.InviteMany.ANY && used >= terms.uses();
    }

    /** Stands for the next host of each open invitation, which the tests of the policy must hold for too. */
    public List<Party> expected() {
        return all().stream().filter(fleet -> end(fleet) == null).map(Fleet::terms)
                .map(terms -> Party.of(Party.Kind.INVITED, terms.groups().isEmpty()
                        ? "a new host without a group"
                        : "a new host of " + String.join(" and ", terms.groups()), terms.guest(), null)
                        .in(terms.groups()))
                .toList();
    }

    /** Signs an invitation, and makes its groups. */
    public void invite(Change.InviteMany terms) throws DecisionRefused {
        if (keeper.meshes.home() == null) {
            Founding.beginOwn(keeper, local);
        }
        PolicyCommands policy = new PolicyCommands(keeper, local);
        policy.requireAdministrator();
        if (!(keeper.meshes.home() instanceof LoggedMesh mesh && mesh.equals(keeper.meshes.inviting()))) {
            throw new DecisionRefused("only an administrator of this host's mesh decides that: see `meshd admin list`");
        }
        if (expected().size() >= SERVED_MAX) {
            throw new DecisionRefused(
                    SERVED_MAX + " reusable invitations are open, the maximum: cancel some of those in "
                            + "`meshd invite list`");
        }
        Policy before = mesh.replay().policy().statements();
        policy.amend(before, before.with(terms.groups().stream().map(Statement.Group::new).toList()));
        mesh.decide(terms, local.now());
    }

    /** Cancels an invitation. Its hosts stay unless they are removed; administrators among them always do. */
    public void cancel(Fleet fleet, boolean removesHosts) throws DecisionRefused {
        new PolicyCommands(keeper, local).requireAdministrator();
        if (removesHosts ? !fleet.hasRemovedHosts() : !fleet.isCancelled()) {
            mesh().decide(new Change.CancelMany(fleet.terms().guest(), removesHosts), local.now());
        }
        if (removesHosts) {
            for (PublicKey host : hosts(fleet)) {
                keeper.edits.remove(host, local.now());
            }
        }
    }

    /**
     * Answers a newcomer whose request is signed by itself and by the guest. A host that is in the mesh gets the same
     * answer again, and takes no use.
     *
     * @param names those that are taken apart from trust files and ephemeral hosts
     */
    public Frame admit(Fleet fleet, Frame.Join join, TakenNames names) throws DecisionRefused, IOException {
        PublicKey key = join.newcomer();
        Replay replay = mesh().replay();
        if (replay.fleets().containsKey(key) || replay.hasInvitation(key)) {
            return new Frame.JoinRefused(JoinRefusal.ALTERED, "");
        }
        if (key.equals(local.host().key()) || !join.networkId().equals(local.host().networkId())
                || !inviters(fleet).contains(local.host().key())) {
            return new Frame.JoinRefused(JoinRefusal.FOREIGN, "");
        }
        if (local.isUntrusted(key) || local.renewals().isFormer(key)
                || replay.isEndedAfter(fleet.terms().guest(), key, local.now())) {
            return new Frame.JoinRefused(JoinRefusal.REVOKED, "");
        }
        Roster.Host host = replay.roster().host(key);
        if (host != null && host.isIn() && !host.forInvited() && !host.admitted().isExpired(local.now())) {
            return welcome(host.facts(local.host().ranges()));
        }
        Ticket ticket = tickets.of(key);
        JoinRefusal end = end(fleet);
        // The ticket of a silent host may end before the host is up again, so that gets a new one if it can.
        if (ticket != null && ticket.invitation().equals(fleet.terms().guest())
                && (end != null || !tickets.isSilent(key))) {
            return welcome(ticket.facts());
        }
        if (end == null && host != null && fleet.terms().isEphemeral()) {
            return new Frame.JoinRefused(JoinRefusal.CONFLICT,
                    "an ephemeral host needs a key that is new to the mesh: first run `meshd leave --forget-key`");
        }
        return end == null ? admitNew(fleet, join, names) : new Frame.JoinRefused(end, "");
    }

    private Frame admitNew(Fleet fleet, Frame.Join join, TakenNames names) throws DecisionRefused, IOException {
        Change.InviteMany terms = fleet.terms();
        PublicKey key = join.newcomer();
        Admission admission = local.admission(names, Map.of());
        List<Ticket> others = tickets.current().stream().filter(one -> !one.host().equals(key)).toList();
        for (Ticket other : others) {
            // A predecessor gives up its name, but not its address.
            boolean yields = other.invitation().equals(terms.guest()) && tickets.isSilent(other.host());
            admission.remember(new TrustEntry(
                    (yields ? other.facts().named(other.host().peerId()) : other.facts()).entry(),
                    EphemeralHosts.SOURCE));
        }
        List<Prefix> addresses = terms.isEphemeral()
                ? admission.freeAddress(key)
                : new HostCommands(keeper, local).addresses(key, admission);
        AuthorizedKey.Member entry;
        switch (admission.judge(new Admission.Wanted(key, join.name(),
                join.isChosen() ? Admission.Naming.CHOSEN : Admission.Naming.NUMBERED, addresses,
                terms.relay(), false, null), fleet.created())) {
            case Admission.Fits fits -> entry = terms.trustSeconds() == 0
                    ? fits.entry()
                    : fits.entry().until(
                            Expiry.at(local.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(terms.trustSeconds())));
            case Admission.Known known -> entry = known.entry();
            case Admission.Ended _ -> {
                return new Frame.JoinRefused(JoinRefusal.REVOKED, "");
            }
            case Admission.Contradicts conflict -> {
                return new Frame.JoinRefused(JoinRefusal.CONFLICT, conflict.kinds());
            }
        }
        if (local.members().size() + others.size() >= FileOutput.HOSTS_MAX || !Facts.of(entry).fitsDecision()
                || (terms.isEphemeral() && (others.size() >= Tickets.HOSTS_MAX || entry.prefixes().size() > 1))) {
            return new Frame.JoinRefused(JoinRefusal.CONFLICT, "the mesh has no room for it or its prefixes");
        }
        if (!terms.isEphemeral()) {
            PolicyCommands policy = new PolicyCommands(keeper, local);
            policy.forgetExpired(key);
            policy.join(key, terms.groups());
            Founders _ = new HostCommands(keeper, local).join(terms.guest(), entry);
        } else if (isFull(terms, others.stream().filter(
                one -> one.invitation().equals(terms.guest()) && !one.facts().name().equals(entry.name())).count())) {
            return new Frame.JoinRefused(JoinRefusal.USED, "");
        } else {
            keeper.ephemeral().admit(terms.guest(), Facts.of(entry), local.now());
        }
        return welcome(Facts.of(entry));
    }

    private Frame welcome(Facts facts) {
        return new Frame.Welcome(facts.name(), facts.ownPrefixes(local.host().ranges()), facts.relay(),
                mesh().log().founders().encode());
    }

    /** Tells administrators of hosts that a partition has let in. */
    List<String> warnings() {
        return all().stream().filter(fleet -> !fleet.isCancelled() && !fleet.terms().isEphemeral()
                && keeper.meshes.deciding().contains(mesh()) && isFull(fleet.terms(), hosts(fleet).size() - 1L))
                .map(fleet -> ("the invitation %s has admitted %d hosts instead of %d, because administrators did not "
                        + "reach each other: see `meshd invite list`, and untrust some, or keep all with `meshd invite "
                        + "cancel %1$s`").formatted(TrustText.shortName(fleet.terms().guest()), used(fleet),
                                fleet.terms().uses()))
                .toList();
    }
}
