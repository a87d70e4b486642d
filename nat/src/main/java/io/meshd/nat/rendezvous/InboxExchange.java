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

/** Exchanges inbox secrets and lists of DHT nodes with connected peers, by {@link Frame.DhtInbox}. */
final class InboxExchange {

    private static final long SECOND = 1_000_000_000L;

    /**
     * A peer that has confirmed gets the frame again in its first session after this time, to refresh its list of DHT
     * nodes.
     */
    private static final long REFRESH_NANOS = 1_800 * SECOND;

    /** A host passes on DHT nodes only if the DHT has answered it within this time. */
    private static final long NODES_VALID_NANOS = 3 * 3_600 * SECOND;

    private static final int NODES_PER_FAMILY = 12;
    private static final int LATEST_NODES = 4;

    /** An unanswered frame is repeated after this time. */
    private static final long REPEAT_NANOS = 2 * SECOND;
    private static final int SENDS_MAX = 3;
    /**
     * How long to wait before accepting a peer's inbox that a removed host may know. A connected peer learns of a
     * removal within this time, and creates a new inbox. If the peer still names the same inbox afterwards, no new one
     * will come: either the peer created it after the removal, or the host was untrusted only on this host.
     */
    private static final long SUSPECT_DELAY_NANOS = 30 * SECOND;

    private final DhtClient client;
    private final InboxSecrets secrets;
    private final RendezvousContext context;
    private final RandomGenerator random;

    /** When each peer confirmed this host's current inbox and state. */
    private final Map<PublicKey, Long> confirmed = new HashMap<>();

    /** How many more times the frame is sent to each peer that has not confirmed it. */
    private final Map<PublicKey, Integer> sendsLeft = new LinkedHashMap<>();
    /** For each peer that has named a suspect inbox, the time from which that inbox is accepted. */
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

    /** Whether a peer has reported that the DHT does not answer it. */
    boolean isBlocked(PublicKey peer) {
        return blocked.contains(peer);
    }

    /** Must be called when a session with a peer that uses the DHT has begun. */
    void handleHello(long nowNanos, PublicKey peer) {
        Long atNanos = confirmed.get(peer);
        if (atNanos == null || secrets.isExposed(peer) || nowNanos - atNanos >= REFRESH_NANOS) {
            sendsLeft.put(peer, SENDS_MAX);
        }
    }

    /** Schedules a frame for all present peers that use the DHT, because its content has changed. */
    void sendToAll(Collection<RendezvousContext.Member> members) {
        confirmed.clear();
        suspects.clear();
        members.stream().filter(one -> one.isPresent() && one.usesDht())
                .forEach(one -> sendsLeft.put(one.key(), SENDS_MAX));
    }

    /** Must be called about once a second. {@code isBlockedNow} says whether the DHT has long been silent. */
    void update(long nowNanos, Map<PublicKey, RendezvousContext.Member> members, boolean isBlockedNow) {
        Stream.of(confirmed.keySet(), sendsLeft.keySet(), blocked).forEach(keys -> keys.retainAll(members.keySet()));
        suspects.keySet().removeIf(peer -> !members.containsKey(peer) || !members.get(peer).isPresent());
        suspects.forEach((peer, dueNanos) -> {
            if (Deadlines.isDue(dueNanos, nowNanos)) {
                sendsLeft.putIfAbsent(peer, 1);
            }
        });
        boolean hasNodesNow = hasOwnNodes(nowNanos);
        if (isBlocked != isBlockedNow || (hasNodesNow && !hasNodes)) {
            sendToAll(members.values());
        }
        isBlocked = isBlockedNow;
        hasNodes = hasNodesNow;
        if (!sendsLeft.isEmpty() && (repeatNanos == Deadlines.NEVER || Deadlines.isDue(repeatNanos, nowNanos))) {
            repeatNanos = nowNanos + REPEAT_NANOS;
            sendsLeft.keySet().forEach(peer -> send(nowNanos, peer, false));
            sendsLeft.replaceAll((_, times) -> times - 1);
            sendsLeft.values().removeIf(times -> times == 0);
        }
    }

    private void send(long nowNanos, PublicKey peer, boolean isAnswer) {
        context.tell(nowNanos, peer, new Frame.DhtInbox(isAnswer, isBlocked, secrets.ownFor(peer), nodes(nowNanos)));
    }

    /**
     * Returns the DHT nodes for a frame: the latest ones, and a random choice of the others. So a peer that does not
     * use the DHT itself collects many nodes over time.
     */
    private List<InetSocketAddress> nodes(long nowNanos) {
        return client.families().stream().filter(family -> hasUsed(family, nowNanos)).flatMap(family -> {
            List<InetSocketAddress> all = new ArrayList<>(family.nodes().reversed());
            Collections.shuffle(all.subList(Math.min(all.size(), LATEST_NODES), all.size()), random);
            return all.stream().limit(NODES_PER_FAMILY);
        }).toList();
    }

    private boolean hasOwnNodes(long nowNanos) {
        return client.families().stream().anyMatch(family -> hasUsed(family, nowNanos) && family.hasNodes());
    }

    private static boolean hasUsed(DhtFamily family, long nowNanos) {
        return family.isReached() && nowNanos - family.repliedNanos() < NODES_VALID_NANOS;
    }

    void handle(long nowNanos, long wallSeconds, PublicKey peer, Frame.DhtInbox frame) {
        secrets.recordSeen(peer, wallSeconds);
        if (!secrets.isSuspect(peer, frame.inbox())
                || Deadlines.isDue(suspects.computeIfAbsent(peer, _ -> nowNanos + SUSPECT_DELAY_NANOS), nowNanos)) {
            suspects.remove(peer);
            secrets.setPeerInbox(peer, frame.inbox());
        }
        if (frame.isBlocked()) {
            blocked.add(peer);
        } else {
            blocked.remove(peer);
        }
        // A peer's nodes must not displace the nodes that this host has found itself.
        if (frame.inbox() != null && secrets.ownFor(peer) != null && !hasOwnNodes(nowNanos)) {
            client.remember(frame.nodes());
        }
        if (frame.isAnswer()) {
            confirmed.put(peer, nowNanos);
            sendsLeft.remove(peer);
        } else {
            send(nowNanos, peer, true);
        }
    }
}
