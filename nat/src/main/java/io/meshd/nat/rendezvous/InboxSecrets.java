package io.meshd.nat.rendezvous;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.SlotSecret;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the secrets of this host's inbox, of its peers' inboxes, and of each pair.
 *
 * <p>Whoever knows an inbox can block it, and can place nodes beside it to see who comes. So when the trust in a peer ends,
 * this host takes a new inbox, and avoids those of others until they have named them again.
 */
final class InboxSecrets {

    /** A peer that has missed more keys of this host needs a new invitation. */
    private static final int PAIRS_MAX = 4;

    /** Times are rounded to this, so that the memory seldom changes. */
    private static final long SEEN_SECONDS = 600;

    private final Identity identity;
    private final RandomGenerator random;
    private final Map<PublicKey, DhtMemory.Partner> peers = new LinkedHashMap<>();
    private Set<PublicKey> holders;
    private SlotSecret inbox;

    InboxSecrets(Identity identity, DhtMemory memory, RandomGenerator random) {
        this.identity = identity;
        this.random = random;
        memory.peers().forEach(peer -> peers.put(peer.key(), peer));
        this.holders = Set.copyOf(peers.keySet());
        // A former key may have been stolen together with the inboxes.
        boolean hasNewKey = memory.peers().stream()
                .anyMatch(
                        peer -> !peer.pairs().isEmpty() && !peer.pairs().getLast().own().equals(identity.publicKey()));
        SlotSecret kept = memory.inbox();
        this.inbox = kept == null || hasNewKey ? SlotSecret.generate(random) : kept;
        if (hasNewKey) {
            exposeAll();
        }
    }

    SlotSecret own() {
        return inbox;
    }

    /** The secret of the own inbox as this peer may know it. */
    @Nullable
    SlotSecret ownFor(PublicKey peer) {
        return holders.contains(peer) ? inbox : null;
    }

    /** Takes the trusted peers. Returns whether this host has a new inbox. */
    boolean trust(Collection<RendezvousContext.Member> members) {
        Set<PublicKey> before = holders;
        holders = members.stream().filter(RendezvousContext.Member::isLasting).map(RendezvousContext.Member::key)
                .collect(Collectors.toSet());
        peers.keySet().retainAll(members.stream().map(RendezvousContext.Member::key).collect(Collectors.toSet()));
        members.forEach(member -> peers.compute(member.key(),
                (key, known) -> withPresentPair(
                        known == null ? new DhtMemory.Partner(key, List.of(), null, false, 0) : known)));
        if (holders.containsAll(before)) {
            return false;
        }
        inbox = SlotSecret.generate(random);
        exposeAll();
        return true;
    }

    private void exposeAll() {
        peers.replaceAll(
                (key, peer) -> new DhtMemory.Partner(key, peer.pairs(), peer.inbox(), true, peer.seenSeconds()));
    }

    private DhtMemory.Partner withPresentPair(DhtMemory.Partner peer) {
        SlotSecret secret = !peer.pairs().isEmpty() && peer.pairs().getLast().own().equals(identity.publicKey())
                ? null
                : SlotSecret.between(identity, peer.key());
        if (secret == null) {
            return peer;
        }
        List<DhtMemory.Pair> pairs = Stream
                .concat(peer.pairs().stream().skip(Math.max(0, peer.pairs().size() + 1 - PAIRS_MAX)),
                        Stream.of(new DhtMemory.Pair(identity.publicKey(), secret)))
                .toList();
        return new DhtMemory.Partner(peer.key(), pairs, peer.inbox(), peer.isExposed(), peer.seenSeconds());
    }

    /** Takes the inbox that a peer names in a session. */
    void told(PublicKey key, @Nullable SlotSecret ofPeer, long wallSeconds) {
        peers.computeIfPresent(key,
                (_, peer) -> new DhtMemory.Partner(key, peer.pairs(), ofPeer, false, peer.seenSeconds()));
        seen(key, wallSeconds);
    }

    /** Takes the inbox in a call, unless it is the one that a former peer may know. */
    void called(PublicKey key, SlotSecret ofPeer) {
        peers.computeIfPresent(key, (_, peer) -> ofPeer.equals(peer.inbox())
                ? peer
                : new DhtMemory.Partner(key, peer.pairs(), ofPeer, false, peer.seenSeconds()));
    }

    void seen(PublicKey key, long wallSeconds) {
        long rounded = wallSeconds / SEEN_SECONDS * SEEN_SECONDS;
        peers.computeIfPresent(key, (_, peer) -> peer.seenSeconds() == rounded
                ? peer
                : new DhtMemory.Partner(key, peer.pairs(), peer.inbox(), peer.isExposed(), rounded));
    }

    /** The peers that were there when this host last had any. */
    Set<PublicKey> lastSeen() {
        long latest = peers.values().stream().mapToLong(DhtMemory.Partner::seenSeconds).max().orElse(0);
        return peers.values().stream().filter(peer -> latest - peer.seenSeconds() <= SEEN_SECONDS)
                .map(DhtMemory.Partner::key).collect(Collectors.toSet());
    }

    /** The inbox of a peer, if it is known and may be used. */
    @Nullable
    SlotSecret inbox(PublicKey key) {
        DhtMemory.Partner peer = peers.get(key);
        return peer == null || peer.isExposed() ? null : peer.inbox();
    }

    /** See {@link DhtMemory.Partner#pairs}. Empty for a peer that is not trusted. */
    List<DhtMemory.Pair> pairs(PublicKey key) {
        DhtMemory.Partner peer = peers.get(key);
        return peer == null ? List.of() : peer.pairs();
    }

    DhtMemory memory(List<InetSocketAddress> nodes, boolean isRefreshed) {
        return new DhtMemory(nodes, isRefreshed, inbox,
                peers.values().stream().filter(peer -> holders.contains(peer.key())).toList());
    }
}
