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
 * Keeps the secrets of this host's inbox, of its peers' inboxes, and of the pair slots.
 *
 * <p>Whoever knows an inbox's secret can block the inbox, and can run DHT nodes near it to see who uses it. So when a
 * peer is no longer trusted, this host creates a new inbox. It also marks the peers' inboxes as exposed, and does not
 * use one until its owner has named an inbox again.
 */
final class InboxSecrets {

    /**
     * Pair secrets are kept for this many keys of this host. A peer that knows only an older key needs a new
     * invitation.
     */
    private static final int PAIRS_MAX = 4;

    /** The times of sessions are rounded to this, so that the saved state seldom changes. */
    private static final long SEEN_RESOLUTION_SECONDS = 600;

    private final Identity identity;
    private final RandomGenerator random;
    private final Map<PublicKey, DhtMemory.Partner> peers = new LinkedHashMap<>();
    private Set<PublicKey> inboxHolders;
    private SlotSecret inbox;

    InboxSecrets(Identity identity, DhtMemory memory, RandomGenerator random) {
        this.identity = identity;
        this.random = random;
        memory.peers().forEach(peer -> peers.put(peer.key(), peer));
        this.inboxHolders = Set.copyOf(peers.keySet());
        // A former key may have been stolen together with the inbox secrets.
        boolean hasNewKey = memory.peers().stream()
                .anyMatch(
                        peer -> !peer.pairs().isEmpty() && !peer.pairs().getLast().own().equals(identity.publicKey()));
        SlotSecret saved = memory.inbox();
        this.inbox = saved == null || hasNewKey ? SlotSecret.generate(random) : saved;
        if (hasNewKey) {
            exposeAll();
        }
    }

    SlotSecret own() {
        return inbox;
    }

    /** Returns the secret of this host's inbox, or null if this peer must not know it. */
    @Nullable
    SlotSecret ownFor(PublicKey peer) {
        return inboxHolders.contains(peer) ? inbox : null;
    }

    /** Sets the trusted peers. Returns whether this host has created a new inbox. */
    boolean trust(Collection<RendezvousContext.Member> members, List<PublicKey> firstPeers) {
        Set<PublicKey> before = inboxHolders;
        inboxHolders = members.stream().filter(one -> one.isLasting() || firstPeers.contains(one.key()))
                .map(RendezvousContext.Member::key)
                .collect(Collectors.toSet());
        peers.keySet().retainAll(members.stream().map(RendezvousContext.Member::key).collect(Collectors.toSet()));
        members.forEach(member -> peers.compute(member.key(),
                (key, known) -> withCurrentPair(
                        known == null ? new DhtMemory.Partner(key, List.of(), null, false, List.of(), 0) : known)));
        if (inboxHolders.containsAll(before)) {
            return false;
        }
        inbox = SlotSecret.generate(random);
        exposeAll();
        return true;
    }

    private void exposeAll() {
        peers.replaceAll((_, peer) -> peer.exposed());
    }

    private DhtMemory.Partner withCurrentPair(DhtMemory.Partner peer) {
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
    boolean isSuspect(PublicKey key, @Nullable SlotSecret peerInbox) {
        DhtMemory.Partner peer = peers.get(key);
        return peer != null && peerInbox != null && peer.isSuspect(peerInbox);
    }

    boolean isExposed(PublicKey key) {
        DhtMemory.Partner peer = peers.get(key);
        return peer != null && peer.isExposed();
    }

    /** Stores the inbox that a peer has named. */
    void setPeerInbox(PublicKey key, @Nullable SlotSecret peerInbox) {
        peers.computeIfPresent(key, (_, peer) -> peer.withInbox(peerInbox));
    }

    void recordSeen(PublicKey key, long wallSeconds) {
        long rounded = wallSeconds / SEEN_RESOLUTION_SECONDS * SEEN_RESOLUTION_SECONDS;
        DhtMemory.Partner before = peers.get(key);
        if (before != null && before.seenSeconds() > rounded) {
            // The clock was set back. Absent peers must not appear to have been seen after this one.
            peers.replaceAll((_, peer) -> peer.seenAt(Math.min(peer.seenSeconds(), rounded)));
        }
        peers.computeIfPresent(key, (_, peer) -> peer.seenAt(rounded));
    }

    /** The approximate time of the last session with any peer, in seconds since 1970; 0 if there was none. */
    long lastSeenSeconds() {
        return peers.values().stream().mapToLong(DhtMemory.Partner::seenSeconds).max().orElse(0);
    }

    /** Returns the peers that were present when this host last had a session. */
    Set<PublicKey> lastSeenPeers() {
        long latest = lastSeenSeconds();
        return peers.values().stream().filter(peer -> latest - peer.seenSeconds() <= SEEN_RESOLUTION_SECONDS)
                .map(DhtMemory.Partner::key).collect(Collectors.toSet());
    }

    /** Returns the secret of a peer's inbox, or null if it is unknown or exposed. */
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
                peers.values().stream().filter(peer -> inboxHolders.contains(peer.key())).toList());
    }
}
