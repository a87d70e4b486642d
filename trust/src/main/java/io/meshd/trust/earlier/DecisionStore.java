package io.meshd.trust.earlier;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.Removal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * All decisions of the administrators that a node follows. One thread at a time.
 *
 * <p>The operator trusts some administrators. With each of them, the node follows all whom the administrators have voted
 * into their present {@linkplain AdministratorList list}, and nobody whom they have voted out.
 */
public final class DecisionStore {
    private static final Decisions NOTHING = new Decisions();

    private final PublicKey self;
    private String networkId;
    private Set<PublicKey> trusted = Set.of();
    private Set<PublicKey> excluded = Set.of();
    private final Map<PublicKey, Decisions> decisions = new HashMap<>();
    private final Map<PublicKey, AdministratorHistory> histories = new HashMap<>();
    private final Set<PublicKey> complete = new HashSet<>();
    private Set<PublicKey> followed = Set.of();

    public DecisionStore(PublicKey self, String networkId) {
        this.self = self;
        this.networkId = networkId;
    }

    /**
     * Follows the administrators that the operator trusts, and those who belong to them. Forgets what others have
     * decided.
     *
     * @param distrusted the keys that the operator no longer trusts, which never count
     * @return whether this is another decision than the last
     */
    public boolean trust(String network, Collection<PublicKey> administrators, Collection<PublicKey> distrusted) {
        if (!network.equals(networkId)) {
            networkId = network;
            decisions.clear();
            histories.clear();
            complete.clear();
        }
        Set<PublicKey> trustedBefore = trusted;
        Set<PublicKey> excludedBefore = excluded;
        trusted = Set.copyOf(administrators);
        excluded = Set.copyOf(distrusted);
        follow();
        return !trusted.equals(trustedBefore) || !excluded.equals(excludedBefore);
    }

    private void follow() {
        Set<PublicKey> all = new LinkedHashSet<>();
        for (PublicKey administrator : trusted) {
            all.addAll(withAllies(administrator));
        }
        for (PublicKey administrator : all) {
            AdministratorHistory own = histories.get(administrator);
            // Who decided alone before has joined the others.
            if (own == null || own.present().keys().size() == 1) {
                histories.values().stream()
                        .filter(history -> history.present().keys().contains(administrator))
                        .max(Comparator.comparingInt(history -> history.present().keys().size()))
                        .ifPresent(history -> histories.put(administrator, history));
            }
        }
        decisions.keySet().retainAll(all);
        followed = Set.copyOf(all);
    }

    /** The administrators of the mesh in which this one is or was an administrator. */
    private Collection<PublicKey> withAllies(PublicKey administrator) {
        AdministratorHistory history = histories.get(administrator);
        return (history == null ? List.of(administrator) : history.present().keys()).stream()
                .filter(key -> !excluded.contains(key)).toList();
    }

    /** All administrators whose decisions count. */
    public Set<PublicKey> followed() {
        return followed;
    }

    /**
     * Those who were administrators before. Who still follows one of them must learn the later lists, which name
     * others.
     */
    public Set<PublicKey> former() {
        Set<PublicKey> former = new TreeSet<>(histories.keySet());
        former.removeAll(followed);
        return former;
    }

    /** Adds a verified decision. Returns whether it is news. */
    public boolean add(MemberDecision decision) {
        return followed.contains(decision.introducer()) && decision.networkId().equals(networkId)
                && decisions.computeIfAbsent(decision.introducer(), _ -> new Decisions()).add(decision);
    }

    /**
     * Adds a list of the mesh of an administrator.
     *
     * @param isFromAdministrator whether the administrator sent it itself, so that the first list needs no other proof
     * @return whether it is news
     */
    public boolean add(PublicKey administrator, AdministratorList list, boolean isFromAdministrator) {
        AdministratorHistory history = histories.get(administrator);
        boolean isNews;
        if (history != null) {
            isNews = (administrator.equals(self) && isOwnLost(history, list)) || history.add(list);
        } else {
            isNews = isFromAdministrator && list.keys().contains(administrator) && list.networkId().equals(networkId)
                    && (trusted.contains(administrator) || administrator.equals(self));
            if (isNews) {
                histories.put(administrator, new AdministratorHistory(list));
            }
        }
        if (isNews) {
            follow();
        }
        return isNews;
    }

    /** Adds a list that this host has made or voted for, to all meshes in which it is one. */
    public boolean add(AdministratorList list) {
        boolean isNews = add(self, list, true);
        for (AdministratorHistory history : new HashSet<>(histories.values())) {
            isNews |= history.add(list);
        }
        follow();
        return isNews;
    }

    /** Takes over what an earlier run or another store has verified. Returns whether anything is news. */
    public boolean restore(View known) {
        boolean isNews = false;
        for (Map.Entry<PublicKey, List<AdministratorList>> lists : known.lists().entrySet()) {
            isNews |= restore(lists.getKey(), lists.getValue());
        }
        for (MemberDecision decision : known.decisions()) {
            isNews |= !decision.equals(of(decision.introducer()).about(decision.node())) && add(decision);
        }
        return complete.addAll(known.complete()) || isNews;
    }

    private boolean restore(PublicKey administrator, List<AdministratorList> lists) {
        boolean isNews = !histories.containsKey(administrator) && !lists.isEmpty()
                && lists.stream().allMatch(list -> list.networkId().equals(networkId))
                && lists.stream().anyMatch(list -> list.keys().contains(administrator));
        if (isNews) {
            histories.put(administrator, new AdministratorHistory(lists.getFirst()));
        }
        for (AdministratorList list : lists) {
            AdministratorHistory history = histories.get(administrator);
            isNews |= history != null && !history.since(0).contains(list) && add(administrator, list, false);
        }
        follow();
        return isNews;
    }

    /**
     * Takes over a list for which this node has voted. If the node has lost what it knew, it has made another first list,
     * which nobody follows.
     */
    private boolean isOwnLost(AdministratorHistory own, AdministratorList received) {
        AdministratorList list = received.verified();
        boolean isLost = own.present().number() == 0 && list.number() > 0 && list.networkId().equals(networkId)
                && list.keys().contains(self) && list.voteOf(self) != null && list.votes().size() > 1
                && !list.succeeds(own.present());
        if (isLost) {
            histories.put(self, new AdministratorHistory(list));
        }
        return isLost;
    }

    /** What this administrator has decided. */
    public Decisions of(PublicKey administrator) {
        return decisions.getOrDefault(administrator, NOTHING);
    }

    /** The lists of the administrator's mesh; null while there are none. */
    public @Nullable AdministratorHistory history(PublicKey administrator) {
        return histories.get(administrator);
    }

    /** Whether a followed administrator has admitted this node, or it is one itself. */
    public boolean isMember(PublicKey node) {
        return followed.contains(node) || followed.stream().anyMatch(by -> of(by).about(node) instanceof Introduction);
    }

    /**
     * Everything at one moment, for other threads.
     *
     * @param meshes    what is decided now, for each mesh whose administrators this node follows
     * @param decisions all decisions, also outdated ones
     * @param lists     the lists of each administrator, oldest first, then proposals
     * @param complete  the administrators who confirmed that this node has all their decisions
     */
    public record View(List<Mesh> meshes, List<MemberDecision> decisions, Map<PublicKey, List<AdministratorList>> lists,
            Set<PublicKey> complete) {
        public static final View EMPTY = new View(List.of(), List.of(), Map.of(), Set.of());

        /** The last decision of this administrator about a node; null if there is none. */
        public @Nullable MemberDecision of(PublicKey administrator, PublicKey node) {
            return decisions.stream().filter(one -> one.introducer().equals(administrator) && one.node().equals(node))
                    .findFirst().orElse(null);
        }

        /** The largest mesh with this administrator; null if this node follows none. */
        public @Nullable Mesh meshOf(PublicKey administrator) {
            return meshes.stream().filter(mesh -> mesh.administrators().contains(administrator))
                    .max(Comparator.comparingInt(mesh -> mesh.administrators().size())).orElse(null);
        }
    }

    /**
     * The administrators who decide together.
     *
     * @param list    who they are; null for an administrator who never had another beside it
     * @param decided the decision that counts, for each node
     */
    public record Mesh(Set<PublicKey> administrators, @Nullable AdministratorList list,
            Map<PublicKey, MemberDecision> decided) {}

    /** Notes that this administrator has said that this node has all its decisions. */
    public boolean complete(PublicKey administrator) {
        return complete.add(administrator);
    }

    public View view() {
        Map<Set<PublicKey>, Mesh> meshes = new LinkedHashMap<>();
        for (PublicKey administrator : new TreeSet<>(trusted)) {
            AdministratorHistory history = histories.get(administrator);
            Set<PublicKey> together = Collections.unmodifiableSet(new LinkedHashSet<>(withAllies(administrator)));
            meshes.computeIfAbsent(together,
                    _ -> new Mesh(together, history == null ? null : history.present(), decided(together)));
        }
        List<MemberDecision> all = new ArrayList<>();
        decisions.values().forEach(some -> all.addAll(some.all()));
        Map<PublicKey, List<AdministratorList>> lists = new LinkedHashMap<>();
        histories.forEach((administrator, history) -> lists.put(administrator, history.since(0)));
        return new View(List.copyOf(meshes.values()), List.copyOf(all), Map.copyOf(lists),
                Set.copyOf(complete));
    }

    private Map<PublicKey, MemberDecision> decided(Set<PublicKey> together) {
        Map<PublicKey, MemberDecision> last = new HashMap<>();
        for (PublicKey by : together) {
            for (MemberDecision decision : of(by).all()) {
                last.merge(decision.node(), decision, (a, b) -> preferred(together, a, b));
            }
        }
        // One administrator alone cannot remove another.
        last.values().removeIf(one -> one instanceof Removal && together.contains(one.node()));
        if (!isInvited(together, last.get(self))) {
            last.values().removeIf(one -> one instanceof Introduction introduction && introduction.forInvited());
        }
        return Map.copyOf(last);
    }

    private boolean isInvited(Set<PublicKey> together, @Nullable MemberDecision own) {
        return together.contains(self) || (own instanceof Introduction introduction && !introduction.forInvited());
    }

    /** The decision that counts: what an administrator says of itself, else the last, else a removal. */
    private static MemberDecision preferred(Set<PublicKey> together, MemberDecision a, MemberDecision b) {
        if (together.contains(a.node())) {
            if (a instanceof Removal || b instanceof Removal) {
                return a instanceof Removal ? b : a;
            }
            if (a.introducer().equals(a.node()) || b.introducer().equals(b.node())) {
                return a.introducer().equals(a.node()) ? a : b;
            }
        }
        if (a.millis() != b.millis()) {
            return a.millis() > b.millis() ? a : b;
        }
        if (a instanceof Removal != b instanceof Removal) {
            return a instanceof Removal ? a : b;
        }
        return a.introducer().compareTo(b.introducer()) < 0 ? a : b;
    }
}
