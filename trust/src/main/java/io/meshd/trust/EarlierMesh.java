package io.meshd.trust;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.MemberDecision;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A mesh in which an administrator has an earlier version. Its rules apply: of two decisions, the later time wins. */
final class EarlierMesh implements Mesh {
    private final EarlierVersions versions;
    private final Set<PublicKey> administrators;
    private @Nullable Roster roster;

    EarlierMesh(EarlierVersions versions, Set<PublicKey> administrators) {
        this.versions = versions;
        this.administrators = administrators;
    }

    /** Must be called when there are other decisions. */
    void changed() {
        roster = null;
    }

    private DecisionStore.@Nullable Mesh present() {
        return versions.view().meshes().stream()
                .filter(mesh -> !Collections.disjoint(mesh.administrators(), administrators)).findFirst().orElse(null);
    }

    private @Nullable AdministratorList list() {
        DecisionStore.Mesh mesh = present();
        return mesh == null ? null : mesh.list();
    }

    @Override
    public Roster roster() {
        if (roster == null) {
            DecisionStore.Mesh mesh = present();
            Set<PublicKey> keys = mesh == null ? administrators : mesh.administrators();
            List<Introduction> whole = keys.size() == 1 ? versions.list(keys.iterator().next()) : null;
            Collection<? extends MemberDecision> decided = whole != null
                    ? whole
                    : mesh == null ? List.of() : mesh.decided().values();
            roster = new Roster(keys, decided.stream().sorted(Comparator.comparing(MemberDecision::node))
                    .sorted(Comparator.comparingLong(MemberDecision::millis)).map(this::host).toList(),
                    whole != null || keys.stream().allMatch(versions::isComplete));
        }
        return roster;
    }

    private Roster.Host host(MemberDecision decision) {
        PublicKey key = decision.node();
        if (!(decision instanceof Introduction one)) {
            return new Roster.Host(Facts.unknown(key), key, Set.of(key),
                    Roster.State.REMOVED, false, decision.introducer(), List.of());
        }
        // An introduction after a renewal brings the former key back.
        KeyRenewal renewal = versions.renewal(key);
        return new Roster.Host(
                new Facts(key, one.name(), one.prefixes().stream().distinct().toList(), one.relay(), null),
                key, renewal != null && renewal.millis() < one.millis() ? Set.of(key, renewal.next()) : Set.of(key),
                Roster.State.IN, one.forInvited(), one.introducer(), List.of());
    }

    @Override
    public boolean decide(Change change, Instant now) {
        Roster.Host host = change instanceof Change.OfHost ofHost ? roster().host(ofHost.host()) : null;
        switch (change) {
            case Change.Admit admit -> versions.introduce(admit.facts(), admit.forInvited(), now);
            case Change.Remove(PublicKey key) -> versions.remove(key, now);
            case Change.Rename rename when host != null ->
                versions.introduce(host.admitted().named(rename.name()), host.forInvited(), now);
            case Change.Grant grant when host != null -> versions.introduce(
                    new Facts(host.key(), host.name(), grant.prefixes(), grant.relay(), null), host.forInvited(), now);
            case Change.Renew(KeyRenewal statement) when host != null -> {
                // The removal comes first, so that the new key finds its name and addresses free.
                versions.remove(statement.former(), now);
                versions.introduce(host.admitted().renewed(statement.next(), versions.ranges()), host.forInvited(),
                        now);
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    @Override
    public void vote(Change.Proposal proposal, @Nullable Instant since, @Nullable Identity recovery, Instant now)
            throws DecisionRefused {
        AdministratorList list = list();
        PublicKey end = proposal.end();
        if (list == null || proposal.recovery() != null || (versions.isSelf(end) && proposal.add() == null)) {
            throw new DecisionRefused("another administrator has an earlier version of meshd: upgrade it first");
        }
        if (proposal.isTheft() && since == null) {
            throw new DecisionRefused("the administrators have an earlier version of meshd, so this needs the time of "
                    + "the theft: add --since TIME");
        }
        // What a former administrator has decided counts no more, so this host repeats it.
        List<MemberDecision> kept = Objects.requireNonNull(present()).decided().values().stream()
                .filter(one -> one.introducer().equals(end) && (since == null || one.millis() < since.toEpochMilli()
                        || list.keys().contains(one.node())))
                .toList();
        Set<PublicKey> keys = new TreeSet<>(list.keys());
        keys.removeIf(key -> key.equals(end));
        Stream.ofNullable(proposal.add()).forEach(keys::add);
        versions.vote(list, keys, list.recovery(), recovery == null ? List.of() : List.of(recovery), now);
        for (MemberDecision decision : kept) {
            Roster.Host host = host(decision);
            if (!host.key().equals(end) || (!proposal.isTheft() && proposal.add() == null)) {
                decide(host.isIn()
                        ? new Change.Admit(host.admitted(), host.forInvited(), false, null)
                        : new Change.Remove(host.key()), now);
            } else if (proposal.add() != null) {
                versions.introduce(host.admitted().renewed(proposal.add(), versions.ranges()), false, now);
            }
        }
        if (end != null && proposal.isTheft()) {
            versions.remove(end, now);
        }
    }

    @Override
    public List<Authority.Pending> pending() {
        AdministratorList list = list();
        return list == null
                ? List.of()
                : versions.proposals(list).stream().map(next -> new Authority.Pending(
                        new Change.Proposal(onlyIn(next, list), onlyIn(list, next), false, null),
                        list.keys().stream().filter(key -> next.voteOf(key) != null).toList())).toList();
    }

    private static @Nullable PublicKey onlyIn(AdministratorList one, AdministratorList other) {
        return one.keys().stream().filter(key -> !other.keys().contains(key)).findFirst().orElse(null);
    }

    @Override
    public @Nullable PublicKey recovery() {
        AdministratorList list = list();
        return list == null ? null : list.recovery();
    }

    @Override
    public boolean wasAdministrator(PublicKey key) {
        return roster().administrators().contains(key) || roster().administrators().stream()
                .flatMap(one -> versions.view().lists().getOrDefault(one, List.of()).stream())
                .anyMatch(
                        list -> list.keys().contains(key) && list.number() <= Objects.requireNonNull(list()).number());
    }
}
