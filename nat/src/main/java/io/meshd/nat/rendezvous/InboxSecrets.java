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
    boolean trust(Collection<RendezvousContext.Member> members, List<PublicKey> firstPeers) {
        Set<PublicKey> before = holders;
        holders = members.stream().filter(one -> one.isLasting() || firstPeers.contains(one.key()))
                .map(RendezvousContext.Member::key)
                .collect(Collectors.toSet());
        peers.keySet().retainAll(members.stream().map(RendezvousContext.Member::key).collect(Collectors.toSet()));
        members.forEach(member -> peers.compute(member.key(),
                (key, known) -> withPresentPair(
                        known == null ? new DhtMemory.Partner(key, List.of(), null, false, List.of(), 0) : known)));
        if (holders.containsAll(before)) {
            return false;
        }
        inbox = SlotSecret.generate(random);
        exposeAll();
        return true;
    }

    private void exposeAll() {
        peers.replaceAll((_, peer) -> peer.exposed());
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
        return new DhtMemory.Partner(peer.key(), pairs, peer.inbox(), peer.isExposed(), peer.former(),
                peer.seenSeconds());
    }

    /** Whether a host that is no longer trusted may know this inbox of a peer. */
    boolean isSuspect(PublicKey key, @Nullable SlotSecret ofPeer) {
        DhtMemory.Partner peer = peers.get(key);
        return peer != null && ofPeer != null && peer.isSuspect(ofPeer);
    }

    boolean isExposed(PublicKey key) {
        DhtMemory.Partner peer = peers.get(key);
        return peer != null && peer.isExposed();
    }

    /** Takes the inbox that a peer names. */
    void told(PublicKey key, @Nullable SlotSecret ofPeer) {
        peers.computeIfPresent(key, (_, peer) -> peer.withInbox(ofPeer));
    }

    void seen(PublicKey key, long wallSeconds) {
        long rounded = wallSeconds / SEEN_SECONDS * SEEN_SECONDS;
        DhtMemory.Partner before = peers.get(key);
        if (before != null && before.seenSeconds() > rounded) {
            // The clock has gone back. Absent peers must not look like those that were seen last.
            peers.replaceAll((_, peer) -> peer.seenAt(Math.min(peer.seenSeconds(), rounded)));
        }
        peers.computeIfPresent(key, (_, peer) -> peer.seenAt(rounded));
    }

    /** About when this host last had a session with any peer, in seconds since 1970; 0 if never. */
    long lastSeenSeconds() {
        return peers.values().stream().mapToLong(DhtMemory.Partner::seenSeconds).max().orElse(0);
    }

    /** The peers that were there when this host last had any. */
    Set<PublicKey> lastSeen() {
        long latest = lastSeenSeconds();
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
