package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.MappingBehaviour;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses the watchers: the hosts that use the DHT on behalf of all members that reach each other.
 *
 * <p>Senior members, those admitted first, are preferred, because a host that was offline for long most likely knows
 * them.
 * <ul>
 * <li>While a public member is present, the watchers are the most senior member and the most senior public member.
 * <li>Otherwise each local network has two watchers, because a hard NAT may keep a returning host from reaching some
 * networks.
 * <li>The second rule also applies to members that are senior to the public member, while an absent member may not know
 * that the public member has joined.
 * </ul>
 */
final class Watchers {
    private static final long STAGGER_NANOS = 2_000_000_000L;
    /** In a local network with more hosts, several share a delay, so that none waits for more than a minute. */
    private static final int STAGGER_STEPS = 30;

    private static final int PER_LOCAL_NETWORK = 2;

    private final PublicKey self;
    private final Map<PublicKey, Integer> ranks = new HashMap<>();
    /**
     * For each member, the most senior public member that was last present at the same time. The member knows that one.
     */
    private final Map<PublicKey, PublicKey> knownPublic = new HashMap<>();

    Watchers(PublicKey self) {
        this.self = self;
    }

    void rank(List<PublicKey> seniority) {
        knownPublic.keySet().retainAll(Set.copyOf(seniority));
        ranks.clear();
        seniority.forEach(key -> ranks.putIfAbsent(key, ranks.size()));
    }

    /** Orders senior members first. All hosts of a mesh have the same order. */
    Comparator<PublicKey> order() {
        return Comparator.<PublicKey, Integer>comparing(key -> ranks.getOrDefault(key, Integer.MAX_VALUE))
                .thenComparing(Comparator.naturalOrder());
    }

    /**
     * Whether this host needs the DHT to learn its outside endpoint or the behaviour of its NAT. That is so if its
     * peers do not show both, and a present member has no direct path to this host.
     */
    static boolean lacksObserver(Collection<RendezvousContext.Member> members, MappingBehaviour mapping) {
        List<RendezvousContext.Member> present = members.stream().filter(RendezvousContext.Member::isPresent).toList();
        // One observer cannot show whether the NAT is hard, and no port search begins without that knowledge.
        boolean isNatKnown = mapping == MappingBehaviour.ENDPOINT_INDEPENDENT || mapping.isDependent();
        return (!isNatKnown || present.stream().noneMatch(RendezvousContext.Member::isFarV4))
                && !present.stream().allMatch(one -> one.isNear() || one.isFar());
    }

    /** Whether this host is a watcher. {@code isBlocked} selects the peers that the DHT does not answer. */
    boolean includesThisHost(Collection<RendezvousContext.Member> members, boolean isPublic,
            Predicate<PublicKey> isBlocked) {
        List<RendezvousContext.Member> lasting = members.stream().filter(RendezvousContext.Member::isLasting).toList();
        // Other members do not know a peer that is not in the log, so only this host can call it.
        if (!ranks.isEmpty() && lasting.stream()
                .anyMatch(one -> one.usesDht() && !one.isPresent() && !ranks.containsKey(one.key()))) {
            return true;
        }
        List<RendezvousContext.Member> seniors = lasting.stream().filter(one -> one.isPresent() && one.usesDht()
                && !isBlocked.test(one.key()) && order().compare(one.key(), self) < 0).toList();
        if (isPublic) {
            return seniors.stream().noneMatch(RendezvousContext.Member::isPublic);
        }
        return reliesOnPublicMember(lasting)
                ? seniors.isEmpty()
                : seniors.stream().filter(RendezvousContext.Member::isNear).count() < PER_LOCAL_NETWORK;
    }

    /** Whether a public member is present, and each absent member that knows this host also knows the public member. */
    private boolean reliesOnPublicMember(List<RendezvousContext.Member> lasting) {
        PublicKey first = lasting.stream().filter(one -> one.isPresent() && one.isPublic())
                .map(RendezvousContext.Member::key).min(order()).orElse(null);
        if (first == null || ranks.isEmpty() || order().compare(first, self) < 0) {
            return first != null;
        }
        lasting.stream().filter(RendezvousContext.Member::isPresent).forEach(one -> knownPublic.put(one.key(), first));
        return lasting.stream().filter(one -> one.usesDht() && order().compare(one.key(), first) < 0)
                .allMatch(one -> first.equals(knownPublic.get(one.key())));
    }

    /**
     * Returns how long this host waits before it asks the DHT for its outside endpoint. All hosts of an office need
     * that endpoint at the same moment, and would otherwise query the same DHT nodes at once from one address.
     */
    long staggerNanos(Collection<RendezvousContext.Member> members) {
        long before = members.stream()
                .filter(one -> one.isPresent() && one.isNear() && order().compare(one.key(), self) < 0).count();
        return Math.max(0, before % STAGGER_STEPS - 2) * STAGGER_NANOS;
    }
}
