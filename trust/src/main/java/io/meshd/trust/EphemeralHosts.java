package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.ephemeral.Ticket;
import io.meshd.trust.ephemeral.TicketExchange;
import io.meshd.trust.ephemeral.Tickets;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Party;
import io.meshd.trust.replay.Fleet;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the hosts that this one trusts by their {@link Ticket}s. They get no trust files. One thread at a time. */
public final class EphemeralHosts {
    /** Stands in place of the name of a trust file. */
    public static final String SOURCE = "an ephemeral host's ticket";

    private final Identity identity;
    private final Tickets tickets = new Tickets();
    private List<Change.InviteMany> invitations = List.of();
    private List<TrustEntry> entries = List.of();
    private List<Party> parties = List.of();
    private Set<PublicKey> readers = Set.of();
    private @Nullable Ticket signed;
    private volatile boolean isEphemeral;

    EphemeralHosts(Identity identity) {
        this.identity = identity;
    }

    /** Judges the tickets by the log of this host's mesh. Hosts with files keep their names and addresses. */
    void follow(@Nullable Mesh home, LocalTrust local) {
        invitations = home instanceof LoggedMesh mesh ? invitations(mesh.replay()) : List.of();
        Map<PublicKey, Set<String>> groups = invitations.stream()
                .collect(Collectors.toUnmodifiableMap(Change.InviteMany::guest, terms -> Set.copyOf(terms.groups())));
        entries = new ArrayList<>();
        parties = new ArrayList<>();
        readers = new HashSet<>();
        isEphemeral &= home != null && !home.roster().is(identity.publicKey(), Roster.State.IN);
        if (home == null || groups.isEmpty()) {
            tickets.allow(_ -> false);
            return;
        }
        Roster roster = home.roster();
        Set<PublicKey> untrusted = Set.copyOf(local.untrusted());
        GrantLimits limits = new GrantLimits(local.host().ranges(), Prefix.DEFAULT_ROUTES);
        Instant now = local.now();
        tickets.allow(ticket -> groups.containsKey(ticket.invitation()) && roster.host(ticket.host()) == null
                && roster.administrators().contains(ticket.signer()) && !untrusted.contains(ticket.signer())
                && !ticket.facts().isExpired(now)
                && ticket.facts().prefixes().stream().allMatch(limits::allows));
        roster.hosts().stream().filter(Roster.Host::isIn).forEach(host -> readers.add(host.key()));
        Admission admission = local.admission(local.names(), Map.of());
        for (Ticket ticket : tickets.current()) {
            String name = trust(ticket.facts(), admission, local);
            if (name != null) {
                readers.add(ticket.host());
                parties.add(Party.of(Party.Kind.HOST, name, ticket.host(), ticket.facts().expires())
                        .in(groups.getOrDefault(ticket.invitation(), Set.of())));
            }
        }
    }

    /** The invitations whose ephemeral hosts may stay. */
    private static List<Change.InviteMany> invitations(Replay replay) {
        return replay.fleets().values().stream().filter(fleet -> fleet.terms().isEphemeral() && !fleet.hasRemovedHosts()
                && replay.standing(fleet.made) == Authority.Standing.COUNTS).map(Fleet::terms).toList();
    }

    /** The invitations that can still have ephemeral hosts. */
    List<Change.InviteMany> invitations(Instant now) {
        return invitations.stream().filter(
                terms -> terms.trustSeconds() == 0 || now.minusSeconds(terms.trustSeconds()).isBefore(terms.expires()))
                .toList();
    }

    /** Returns the name of the host here; null if it does not fit. The operator's word replaces only its entry. */
    private @Nullable String trust(Facts facts, Admission admission, LocalTrust local) {
        if (facts.key().equals(identity.publicKey())) {
            isEphemeral = true;
            return facts.name();
        }
        AuthorizedKey.Member own = local.entry(facts.key());
        if (own != null || local.isUntrusted(facts.key())) {
            return own != null ? own.name() : facts.name();
        }
        if (admission.judge(Admission.Wanted.peer(facts.key(), facts.name(), facts.prefixes(), false),
                Instant.MIN) instanceof Admission.Fits(AuthorizedKey.Member entry)) {
            entries.add(new TrustEntry(entry.until(facts.entry().expires()), SOURCE));
            admission.remember(entries.getLast());
            return entry.name();
        }
        return null;
    }

    void admit(PublicKey invitation, Facts facts, Instant now) throws DecisionRefused {
        Ticket ticket = Ticket.sign(identity, invitation, tickets.nextSerial(now), facts);
        if (!tickets.add(ticket, 0)) {
            throw new DecisionRefused("its key was in the mesh before, so it cannot be ephemeral: run `meshd leave "
                    + "--forget-key` there");
        }
        signed = ticket;
    }

    /** Ends the ticket of this host. Returns false if it has none. */
    public boolean leave() {
        Ticket own = tickets.of(identity.publicKey());
        if (own != null) {
            signed = own.left(identity);
            tickets.add(signed, 0);
            isEphemeral = false;
        }
        return own != null;
    }

    /** Whether this host has or had a ticket, and has not left. Any thread may ask. */
    public boolean includesThisHost() {
        return isEphemeral;
    }

    /** Refuses what an ephemeral host cannot do, such as "be an administrator". */
    public void requireLasting(PublicKey key, String deed) throws DecisionRefused {
        String name = isEphemeral && key.equals(identity.publicKey()) ? "this host" : name(key);
        if (name != null) {
            throw new DecisionRefused(name + " is ephemeral, so it cannot " + deed);
        }
    }

    public Tickets tickets() {
        return tickets;
    }

    /** The ephemeral peers. */
    public List<TrustEntry> entries() {
        return List.copyOf(entries);
    }

    /** The same for the policy, and this host if it is ephemeral. */
    List<Party> parties() {
        return List.copyOf(parties);
    }

    /** The name of an ephemeral host; null for all other keys. */
    @Nullable
    String name(PublicKey key) {
        return parties.stream().filter(one -> key.equals(one.key())).map(Party::name).findFirst().orElse(null);
    }

    public Stream<PublicKey> keys() {
        return parties.stream().map(one -> Objects.requireNonNull(one.key()));
    }

    public TicketExchange.Shared shared() {
        return new TicketExchange.Shared(tickets, readers, signed);
    }

    List<String> warnings() {
        return isEphemeral && tickets.of(identity.publicKey()) == null
                ? List.of("this ephemeral host is no longer in the mesh, because it has expired, was removed, or has "
                        + "reached nobody for five minutes: run `meshd join` again")
                : List.of();
    }
}
