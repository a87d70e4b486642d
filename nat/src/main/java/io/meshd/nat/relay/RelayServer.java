package io.meshd.nat.relay;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.RelayHeader;
import io.meshd.protocol.RelayReason;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Manages the channels for which this node is the relay. There is one channel for each unordered pair of peers.
 *
 * <p>The caller passes on only frames that arrived in a session with a trusted peer on a direct path. A channel ends
 * with the session, the direct path or the trust of either end, or when it was idle for a long time. The number of
 * peers, the channels of each peer and its requests a second are limited. Idle peers give up their places to
 * peers with packets.
 */
public final class RelayServer {
    /** Most channels of one peer. A peer that needs more can use another relay. */
    public static final int CHANNELS_OF_PEER_MAX = 64;

    /**
     * Idle time after which a channel ends. Longer than four keepalives of a path through it, and than two refreshes by
     * the end that requested it.
     */
    static final long IDLE_NANOS = 120_000_000_000L;
    /** Most requests end within this time, because the two hosts have found a direct path. */
    private static final long KEPT_OUT_NANOS = 60_000_000_000L;
    /** A peer that still needs a channel asks for it again within this time. */
    private static final long ASKS_AGAIN_NANOS = 90_000_000_000L;
    private static final long SWEEP_NANOS = 10_000_000_000L;
    /** Requests accepted from one peer at once: for all peers of a small mesh, twice. */
    private static final int ASKING_BURST = 64;
    private static final int ASKING_RATE = 8;
    /** If a far end refuses a channel, this relay does not ask it again for the same peer before this time. */
    private static final long REFUSAL_NANOS = 30_000_000_000L;
    /**
     * Most such refusals that are kept for one peer. When there are more, all are dropped, which costs only one more
     * request each.
     */
    private static final int REFUSALS_MAX = 256;

    private final RandomGenerator random;
    private final Map<Integer, ServedChannel> byChannel = new LinkedHashMap<>();
    private final Map<PublicKey, Subscriber> subscribers = new LinkedHashMap<>();
    private final Map<PublicKey, Requester> requesters = new LinkedHashMap<>();
    private boolean serves;
    private boolean servesFallback;
    private boolean heedsMarks = true;
    private int peersMax;
    private boolean changed;
    private long sweepNanos = Deadlines.NEVER;
    private long opened;
    private long refused;
    private long ignored;

    /** The channels of one peer, by the far end. */
    private static final class Subscriber {
        final Map<PublicKey, ServedChannel> channels = new LinkedHashMap<>();
    }

    /** A series of refusals of the same channel. */
    private record Refusals(long firstNanos, long lastNanos) {
        boolean isOver(long nowNanos) {
            return nowNanos - lastNanos > ASKS_AGAIN_NANOS;
        }

        boolean lasts(long nowNanos) {
            return !isOver(nowNanos) && lastNanos - firstNanos >= KEPT_OUT_NANOS;
        }
    }

    /** The request limit of one peer, and which far ends refused its channels and when. */
    private static final class Requester {
        final TokenBucket questions = new TokenBucket(ASKING_BURST, ASKING_RATE);
        final Map<PublicKey, Long> refusedNanos = new LinkedHashMap<>();
        /** The far ends to which the limit on peers has refused a channel. */
        final Map<PublicKey, Refusals> overLimit = new LinkedHashMap<>();

        void noRoomFor(PublicKey far, long nowNanos) {
            overLimit.values().removeIf(refusals -> refusals.isOver(nowNanos));
            if (overLimit.size() < REFUSALS_MAX || overLimit.containsKey(far)) {
                overLimit.merge(far, new Refusals(nowNanos, nowNanos),
                        (earlier, _) -> new Refusals(earlier.firstNanos, nowNanos));
            }
        }

        void refusedBy(PublicKey far, long nowNanos) {
            if (refusedNanos.size() >= REFUSALS_MAX) {
                refusedNanos.clear();
            }
            refusedNanos.put(far, nowNanos);
        }

        boolean isRefusedBy(PublicKey far, long nowNanos) {
            Long at = refusedNanos.get(far);
            return at != null && nowNanos - at < REFUSAL_NANOS;
        }
    }

    /**
     * Starts without service until {@link #serve} is called.
     *
     * @param random source of the channel numbers
     */
    public RelayServer(RandomGenerator random) {
        this.random = random;
    }

    /**
     * Sets whether this node relays, and for how many peers at a time. If the limit becomes lower, peers that are
     * already served stay until their channels end.
     */
    public void serve(boolean isServing, int mostPeers, Outbox out) {
        serves = isServing;
        if (!isServing || mostPeers > peersMax) {
            requesters.values().forEach(requester -> requester.overLimit.clear());
        }
        peersMax = mostPeers;
        if (!serves) {
            List.copyOf(byChannel.values())
                    .forEach(servedChannel -> end(servedChannel, null, RelayReason.NOT_SERVING, out));
        }
    }

    /**
     * Sets whether this node also relays for peers that have not marked it as a relay. The far end then accepts a channel
     * without a mark, so the requester's word alone must not lift the limit.
     *
     * @param isMarked whether the administrators have marked this node as a relay
     */
    public void serveFallback(boolean isServing, boolean isMarked, Outbox out) {
        servesFallback = isServing;
        heedsMarks = isMarked || !isServing;
        byChannel.values().forEach(channel -> channel.heedMarks(heedsMarks));
        byChannel.values().stream().filter(channel -> channel.isFallback() && !isServing).toList()
                .forEach(channel -> end(channel, null, RelayReason.NOT_SERVING, out));
    }

    /** A peer requests a channel to another, or refreshes the one that it has. */
    public void open(long nowNanos, PublicKey from, Frame.RelayOpen request, RelayReachability relayReachability,
            Outbox out) {
        if (!mayAsk(nowNanos, from)) {
            return;
        }
        PublicKey to = request.peer();
        boolean isWilling = serves && (servesFallback || !request.isFallback());
        ServedChannel known = find(from, to);
        if (known != null && isWilling) {
            known.requested(nowNanos, from, request);
            known.used(nowNanos);
            out.send(from, new Frame.RelayChannel(known.channel(), to));
            return;
        }
        RelayReason refusal = requester(from).isRefusedBy(to, nowNanos)
                ? RelayReason.REFUSED
                : isWilling ? refusal(from, to, relayReachability) : RelayReason.NOT_SERVING;
        while (refusal == RelayReason.QUOTA && !request.isIdle() && dropIdlePeer(nowNanos, from, to, out)) {
            refusal = refusal(from, to, relayReachability);
        }
        if (refusal != null) {
            refused++;
            if (refusal == RelayReason.QUOTA && !request.isFallback() && !request.isIdle() && peersMax > 0
                    && !isFull(from) && !isFull(to)) {
                requester(from).noRoomFor(to, nowNanos);
            }
            out.send(from, new Frame.RelayClose(true, 0, refusal, to));
            return;
        }
        ServedChannel servedChannel = new ServedChannel(freeChannel(), from, to, nowNanos);
        servedChannel.requested(nowNanos, from, request);
        servedChannel.heedMarks(heedsMarks);
        byChannel.put(servedChannel.channel(), servedChannel);
        subscriber(from).channels.put(to, servedChannel);
        subscriber(to).channels.put(from, servedChannel);
        opened++;
        changed = true;
        sweepNanos = sweepNanos == Deadlines.NEVER ? nowNanos + SWEEP_NANOS : sweepNanos;
        // The far end is told first, because the opener may send data as soon as it has its answer.
        out.send(to, new Frame.RelayChannel(servedChannel.channel(), from));
        out.send(from, new Frame.RelayChannel(servedChannel.channel(), to));
    }

    /** Frees the place of a third peer whose channels are all idle, if that helps these two. Says whether it did. */
    private boolean dropIdlePeer(long nowNanos, PublicKey from, PublicKey to, Outbox out) {
        List<ServedChannel> idle = subscribers.entrySet().stream()
                .filter(one -> !one.getKey().equals(from) && !one.getKey().equals(to))
                .map(one -> List.copyOf(one.getValue().channels.values()))
                .filter(channels -> channels.stream().allMatch(channel -> channel.isIdle(nowNanos)))
                .min(Comparator.comparingInt(List::size)).orElse(List.of());
        if (idle.isEmpty() || isFull(from) || isFull(to)) {
            return false;
        }
        idle.forEach(channel -> end(channel, null, RelayReason.GONE, out));
        return true;
    }

    private boolean mayAsk(long nowNanos, PublicKey from) {
        boolean may = requester(from).questions.take(nowNanos);
        ignored += may ? 0 : 1;
        return may;
    }

    private Requester requester(PublicKey from) {
        return requesters.computeIfAbsent(from, _ -> new Requester());
    }

    private @Nullable RelayReason refusal(PublicKey from, PublicKey to, RelayReachability relayReachability) {
        if (from.equals(to) || relayReachability == RelayReachability.STRANGER) {
            return RelayReason.UNKNOWN_PEER;
        }
        if (relayReachability == RelayReachability.AWAY) {
            return RelayReason.UNREACHABLE;
        }
        int newPeers = (subscribers.containsKey(from) ? 0 : 1) + (subscribers.containsKey(to) ? 0 : 1);
        boolean isFull = subscribers.size() + newPeers > peersMax || isFull(from) || isFull(to);
        return isFull ? RelayReason.QUOTA : null;
    }

    private boolean isFull(PublicKey end) {
        Subscriber subscriber = subscribers.get(end);
        return subscriber != null && subscriber.channels.size() >= CHANNELS_OF_PEER_MAX;
    }

    private Subscriber subscriber(PublicKey end) {
        return subscribers.computeIfAbsent(end, _ -> new Subscriber());
    }

    private @Nullable ServedChannel find(PublicKey from, PublicKey to) {
        Subscriber subscriber = subscribers.get(from);
        return subscriber == null ? null : subscriber.channels.get(to);
    }

    /** Returns a random unused number, so that it reveals nothing about how many channels there are. */
    private int freeChannel() {
        int channel = random.nextInt(1, RelayHeader.CHANNEL_MAX);
        while (byChannel.containsKey(channel)) {
            channel = random.nextInt(1, RelayHeader.CHANNEL_MAX);
        }
        return channel;
    }

    /** A peer closes a channel, or asks which peer a channel leads to. */
    public void closed(long nowNanos, PublicKey from, Frame.RelayClose close, Outbox out) {
        ServedChannel servedChannel = byChannel.get(close.channel());
        if (servedChannel == null || !servedChannel.joins(from)) {
            unknown(nowNanos, from, close.channel(), out);
        } else if (close.reason() != RelayReason.WHICH) {
            if (close.reason() == RelayReason.REFUSED) {
                requester(servedChannel.other(from)).refusedBy(from, nowNanos);
            }
            end(servedChannel, from, close.reason(), out);
        } else if (mayAsk(nowNanos, from)) {
            out.send(from, new Frame.RelayChannel(servedChannel.channel(), servedChannel.other(from)));
        }
    }

    /** A peer used a channel that is not its own: an old one, or a guess. */
    public void unknown(long nowNanos, PublicKey from, int channel, Outbox out) {
        if (channel > 0 && mayAsk(nowNanos, from)) {
            out.send(from, new Frame.RelayClose(true, channel, RelayReason.GONE, null));
        }
    }

    /** Ends the channels of a peer that no longer has a session on a direct path. */
    public void lost(PublicKey peer, Outbox out) {
        Subscriber subscriber = subscribers.get(peer);
        if (subscriber != null) {
            List.copyOf(subscriber.channels.values())
                    .forEach(servedChannel -> end(servedChannel, peer, RelayReason.GONE, out));
        }
    }

    /** Forgets a peer that is no longer trusted. */
    public void forget(PublicKey peer, Outbox out) {
        lost(peer, out);
        requesters.remove(peer);
        requesters.values().forEach(requester -> requester.refusedNanos.remove(peer));
    }

    /** Ends a channel and tells both ends, except {@code knowing}, which already knows. */
    private void end(ServedChannel servedChannel, @Nullable PublicKey knowing, RelayReason reason, Outbox out) {
        byChannel.remove(servedChannel.channel());
        for (PublicKey end : List.of(servedChannel.first(), servedChannel.second())) {
            Subscriber subscriber = subscribers.get(end);
            if (subscriber != null) {
                subscriber.channels.remove(servedChannel.other(end));
                if (subscriber.channels.isEmpty()) {
                    subscribers.remove(end);
                }
            }
            if (knowing == null || !end.equals(knowing)) {
                out.send(end, new Frame.RelayClose(true, servedChannel.channel(), reason, null));
            }
        }
        changed = true;
    }

    /** Ends channels that were idle for {@link #IDLE_NANOS}. */
    public void handleTimeout(long nowNanos, Outbox out) {
        if (!Deadlines.isDue(sweepNanos, nowNanos)) {
            return;
        }
        for (ServedChannel servedChannel : new ArrayList<>(byChannel.values())) {
            if (nowNanos - servedChannel.usedNanos() >= IDLE_NANOS) {
                end(servedChannel, null, RelayReason.GONE, out);
            }
        }
        sweepNanos = byChannel.isEmpty() ? Deadlines.NEVER : nowNanos + SWEEP_NANOS;
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return sweepNanos;
    }

    public Collection<ServedChannel> channels() {
        return Collections.unmodifiableCollection(byChannel.values());
    }

    /** The peers that have marked this relay and that its limit on peers keeps out for long. */
    public List<PublicKey> keptOut(long nowNanos) {
        return requesters.entrySet().stream()
                .filter(one -> one.getValue().overLimit.values().stream()
                        .anyMatch(refusals -> refusals.lasts(nowNanos)))
                .map(Map.Entry::getKey).toList();
    }

    /** Returns how many peers are served now. */
    public int peersServed() {
        return subscribers.size();
    }

    /** Whether {@link #channels} has changed since the last call. */
    public boolean takeChanged() {
        boolean was = changed;
        changed = false;
        return was;
    }

    public RelayServerCounters counters() {
        return new RelayServerCounters(opened, refused, ignored);
    }
}
