package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtFamily;
import io.meshd.protocol.Frame;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** Tells peers in their sessions where this host's inbox is, and some nodes of the DHT, and takes the same from them. */
final class InboxExchange {

    private static final long SECOND = 1_000_000_000L;

    /** A peer that has answered is told again with its first session after this time, so that its nodes stay fresh. */
    private static final long AGAIN_NANOS = 1_800 * SECOND;

    /** A host passes nodes on only if it has used the DHT itself within this time. */
    private static final long USED_NANOS = 3 * 3_600 * SECOND;

    private static final int NODES_OF_FAMILY = 12;
    private static final int LATEST_NODES = 4;

    /** An exchange that was not answered is repeated after this time. */
    private static final long REPEAT_NANOS = 2 * SECOND;
    private static final int TIMES_MAX = 3;
    /**
     * A connected peer learns of a removal within this time, and takes a new inbox. If it keeps its inbox, that is newer
     * than the removal, or only this host's operator has ended the trust.
     */
    private static final long SUSPECT_NANOS = 30 * SECOND;

    private final DhtClient client;
    private final InboxSecrets secrets;
    private final RendezvousContext context;
    private final RandomGenerator random;

    /** When each peer confirmed what this host has to say now. */
    private final Map<PublicKey, Long> confirmed = new HashMap<>();

    /** How often each peer is still told. */
    private final Map<PublicKey, Integer> waiting = new LinkedHashMap<>();
    /** From when each peer is believed if it names a suspect inbox once more. */
    private final Map<PublicKey, Long> suspects = new LinkedHashMap<>();
    private final Set<PublicKey> blocked = new HashSet<>();
    private long repeatNanos = Deadlines.NEVER;
    private boolean isBlocked;
    private boolean hasNodes;

    InboxExchange(DhtClient client, InboxSecrets secrets, RendezvousContext context, RandomGenerator random) {
        this.client = client;
        this.secrets = secrets;
        this.context = context;
        this.random = random;
    }

    /** Whether a peer has said that the DHT does not answer it. */
    boolean isBlocked(PublicKey peer) {
        return blocked.contains(peer);
    }

    /** A session with a peer that uses the DHT has begun. */
    void greet(long nowNanos, PublicKey peer) {
        Long atNanos = confirmed.get(peer);
        if (atNanos == null || secrets.isExposed(peer) || nowNanos - atNanos >= AGAIN_NANOS) {
            waiting.put(peer, TIMES_MAX);
        }
    }

    /** Tells all peers, because there is news. */
    void tellAll(Collection<RendezvousContext.Member> members) {
        confirmed.clear();
        suspects.clear();
        members.stream().filter(one -> one.isPresent() && one.usesDht())
                .forEach(one -> waiting.put(one.key(), TIMES_MAX));
    }

    /** Must be called about once a second. {@code isBlockedNow} says whether the DHT has long been silent. */
    void update(long nowNanos, Map<PublicKey, RendezvousContext.Member> members, boolean isBlockedNow) {
        Stream.of(confirmed.keySet(), waiting.keySet(), blocked).forEach(keys -> keys.retainAll(members.keySet()));
        suspects.keySet().removeIf(peer -> !members.containsKey(peer) || !members.get(peer).isPresent());
        suspects.forEach((peer, dueNanos) -> {
            if (Deadlines.isDue(dueNanos, nowNanos)) {
                waiting.putIfAbsent(peer, 1);
            }
        });
        boolean hasNodesNow = hasOwnNodes(nowNanos);
        if (isBlocked != isBlockedNow || (hasNodesNow && !hasNodes)) {
            tellAll(members.values());
        }
        isBlocked = isBlockedNow;
        hasNodes = hasNodesNow;
        if (!waiting.isEmpty() && (repeatNanos == Deadlines.NEVER || Deadlines.isDue(repeatNanos, nowNanos))) {
            repeatNanos = nowNanos + REPEAT_NANOS;
            waiting.keySet().forEach(peer -> tell(nowNanos, peer, false));
            waiting.replaceAll((_, times) -> times - 1);
            waiting.values().removeIf(times -> times == 0);
        }
    }

    private void tell(long nowNanos, PublicKey peer, boolean isAnswer) {
        context.tell(nowNanos, peer, new Frame.DhtInbox(isAnswer, isBlocked, secrets.ownFor(peer), nodes(nowNanos)));
    }

    /** The latest nodes, and other ones each time, so that a peer that does not use the DHT itself collects many. */
    private List<InetSocketAddress> nodes(long nowNanos) {
        return client.families().stream().filter(family -> hasUsed(family, nowNanos)).flatMap(family -> {
            List<InetSocketAddress> all = new ArrayList<>(family.nodes().reversed());
            Collections.shuffle(all.subList(Math.min(all.size(), LATEST_NODES), all.size()), random);
            return all.stream().limit(NODES_OF_FAMILY);
        }).toList();
    }

    private boolean hasOwnNodes(long nowNanos) {
        return client.families().stream().anyMatch(family -> hasUsed(family, nowNanos) && family.hasNodes());
    }

    private static boolean hasUsed(DhtFamily family, long nowNanos) {
        return family.isReached() && nowNanos - family.repliedNanos() < USED_NANOS;
    }

    void handle(long nowNanos, long wallSeconds, PublicKey peer, Frame.DhtInbox frame) {
        secrets.seen(peer, wallSeconds);
        if (!secrets.isSuspect(peer, frame.inbox())
                || Deadlines.isDue(suspects.computeIfAbsent(peer, _ -> nowNanos + SUSPECT_NANOS), nowNanos)) {
            suspects.remove(peer);
            secrets.told(peer, frame.inbox());
        }
        if (frame.isBlocked()) {
            blocked.add(peer);
        } else {
            blocked.remove(peer);
        }
        // A peer must not displace the nodes that this host has found itself.
        if (frame.inbox() != null && secrets.ownFor(peer) != null && !hasOwnNodes(nowNanos)) {
            client.remember(frame.nodes());
        }
        if (frame.isAnswer()) {
            confirmed.put(peer, nowNanos);
            waiting.remove(peer);
        } else {
            tell(nowNanos, peer, true);
        }
    }
}
