package io.meshd.nat.relay;

import io.meshd.identity.PublicKey;
import io.meshd.nat.Candidate;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.PathState;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.RelayReason;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Obtains channels to peers through relays, and keeps as many ready for each peer as {@link PeerPaths#relaysWanted}
 * says. Each open channel is a candidate in {@link PeerPaths}, which probes it.
 *
 * <p>It asks the relays with the shortest round-trip times first. A relay that is clearly nearer replaces the farthest
 * one; the margin prevents constant changes. The far end chooses by its own round-trip times. Both ends see the
 * channels that either has opened, and probes over the whole path decide between them.
 *
 * <p>If a relay ends a channel, disappears, or is itself reached through a relay, its candidates are removed. If a
 * relay is only silent, its candidates stay, but do not count as ready.
 *
 * <p>A fallback relay is a member that is not marked as a relay. Only one is asked for a peer, and only while neither a
 * direct path nor a marked relay works.
 */
public final class RelayClient {
    /** Most relays that this node asks for one peer while no channel through them works. */
    static final int ASKED_MAX = 4;
    /** Most channels to one peer, including those that the far end opened. */
    static final int CHANNELS_MAX = 8;
    /**
     * Interval at which a channel is requested again to keep it open. Short enough that one lost request does no harm.
     */
    static final long REFRESH_NANOS = 45_000_000_000L;

    /** An open channel counts as ready without proof for this time. Then a probe must have been answered. */
    private static final long PROOF_NANOS = 3_000_000_000L;
    /**
     * The same for a preferred fallback relay. It reaches the peer, which is probably just busy. Each other member that is
     * asked would first open a session with that peer, and make it busier.
     */
    private static final long PREFERRED_PROOF_NANOS = 7_000_000_000L;
    /** After this many unanswered requests, the next relay is asked as well. */
    private static final int PATIENT_TRIES = 3;
    /** A channel that is no longer wanted is closed after this time. */
    static final long LINGER_NANOS = 20_000_000_000L;
    /** Time for hole punching and marked relays, before a fallback relay learns that two hosts talk. */
    static final long FALLBACK_DELAY_NANOS = 2_000_000_000L;
    /** A member that could not reach the peer may have ended its port search after this time. */
    private static final long FALLBACK_PAUSE_NANOS_MAX = 15_000_000_000L;
    private static final long REVIEW_NANOS = 30_000_000_000L;
    private static final long MARGIN_NANOS = 10_000_000L;
    private static final int MARGIN_DIVISOR = 5;
    /** If a peer is wanted again, relays are asked again at once, but not more often than this. */
    private static final long ASK_AGAIN_NANOS = 1_000_000_000L;
    /** Pause after a relay was full. It may have room soon. */
    private static final long QUOTA_PAUSE_NANOS = 10_000_000_000L;
    /** The same while somebody waits for a session in a crowd. Repeated refusals lengthen it to the usual one. */
    private static final long AWAITED_QUOTA_PAUSE_NANOS = 2_000_000_000L;
    /** Pause after a refusal that only an operator can change. */
    private static final long POLICY_PAUSE_NANOS = 60_000_000_000L;
    /**
     * Most frames accepted from one relay: at once, and for each second after that. Several hostile clients of that
     * relay cannot cause as many.
     */
    private static final int MESSAGE_BURST = 128;
    private static final int MESSAGE_RATE = 64;

    private final PublicKey self;
    private final Paths paths;
    private final Set<PublicKey> permitted = new LinkedHashSet<>();
    private final Set<PublicKey> fallbacks = new LinkedHashSet<>();
    private final Set<PublicKey> preferred = new LinkedHashSet<>();
    private final Map<PublicKey, TokenBucket> limits = new LinkedHashMap<>();
    private final Map<PublicKey, Need> needs = new LinkedHashMap<>();
    private long nextNanos = Deadlines.NEVER;
    private boolean changed;
    private long asked;
    private long opened;
    private long ended;
    private long refused;
    private long ignored;

    private enum RelayState {
        /** A session on a direct path that works. */
        USABLE,
        /** A session whose path does not answer now. */
        DOUBTFUL,
        /** No session on a direct path, or not allowed as a relay. */
        GONE
    }

    /** The channels to one peer, and how many are wanted. */
    private static final class Need {
        final PublicKey peer;
        final Map<PublicKey, ClientChannel> channels = new LinkedHashMap<>();
        int wanted;
        long unwantedNanos;
        long reviewNanos = Deadlines.NEVER;
        /** From when a fallback relay may be asked; {@link Deadlines#NEVER} while none is wanted. */
        long fallbackNanos = Deadlines.NEVER;

        Need(PublicKey peer) {
            this.peer = peer;
        }

        boolean isWanted() {
            return wanted > 0;
        }

        int tries(PublicKey relay) {
            ClientChannel channel = channels.get(relay);
            return channel == null ? 0 : channel.tries;
        }

        /** Whether there is no room for another channel. Refused ones take no room: their relays are asked again. */
        boolean isFull() {
            return channels.values().stream()
                    .filter(clientChannel -> clientChannel.state != ClientChannel.State.REFUSED)
                    .count() >= CHANNELS_MAX;
        }
    }

    /** Starts without relays. */
    public RelayClient(PublicKey self, Paths paths) {
        this.self = self;
        this.paths = paths;
    }

    // Decisions of the node.

    /** Sets whether a peer may relay for this node: it is trusted as a relay, it serves, and policy allows relays. */
    public void permit(PublicKey relay, boolean isPermitted) {
        if (isPermitted) {
            permitted.add(relay);
        } else {
            permitted.remove(relay);
        }
    }

    /** Sets whether a peer that is not permitted as a relay may be a fallback relay. */
    public void permitFallback(PublicKey member, boolean isPermitted) {
        if (isPermitted) {
            fallbacks.add(member);
        } else {
            fallbacks.remove(member);
        }
    }

    /** Sets whether a fallback relay is asked before others, because it probably reaches every peer. */
    public void prefer(PublicKey member, boolean isPreferred) {
        if (isPreferred) {
            preferred.add(member);
        } else {
            preferred.remove(member);
        }
    }

    /** Sets whether a peer needs a fallback relay unless a marked one works. Must be followed by {@link #want}. */
    public void wantFallback(long nowNanos, PublicKey peer, boolean isWanted) {
        Need need = isWanted && !fallbacks.isEmpty() ? needs.computeIfAbsent(peer, Need::new) : needs.get(peer);
        if (need != null) {
            need.fallbackNanos = isWanted
                    ? Deadlines.earlier(need.fallbackNanos, nowNanos + FALLBACK_DELAY_NANOS)
                    : Deadlines.NEVER;
        }
    }

    /** Sets how many relays to keep ready for a peer. {@link #maintain} acts on it. */
    public void want(long nowNanos, PublicKey peer, int count) {
        Need need = needs.get(peer);
        if (need == null && count > 0 && !permitted.isEmpty()) {
            need = new Need(peer);
            needs.put(peer, need);
        }
        if (need == null) {
            return;
        }
        boolean isWanted = count > 0;
        boolean wasWanted = need.isWanted();
        need.wanted = count;
        if (wasWanted != isWanted) {
            need.unwantedNanos = nowNanos;
            need.channels.values().removeIf(
                    clientChannel -> !clientChannel.isOpen()
                            && (isWanted ? isOld(clientChannel, nowNanos) : !isUntrusted(clientChannel)));
        }
    }

    /** Such a refusal is kept until the next attempt, because it explains why the peer counts as dead. */
    private static boolean isUntrusted(ClientChannel clientChannel) {
        return clientChannel.state == ClientChannel.State.REFUSED && clientChannel.reason == RelayReason.UNKNOWN_PEER;
    }

    private static boolean isOld(ClientChannel clientChannel, long nowNanos) {
        return clientChannel.askedNanos == Deadlines.NEVER || nowNanos - clientChannel.askedNanos >= ASK_AGAIN_NANOS;
    }

    /** Forgets a peer that is no longer trusted, both as a relay and as a destination. */
    public void forget(PublicKey peer) {
        permitted.remove(peer);
        fallbacks.remove(peer);
        preferred.remove(peer);
        limits.remove(peer);
        changed |= needs.remove(peer) != null;
    }

    // Messages of relays.

    /**
     * A relay reports which peer a channel leads to.
     *
     * @return whether this opens a new path to that peer
     */
    public boolean handle(long nowNanos, PublicKey relay, Frame.RelayChannel frame, Outbox out) {
        PublicKey peer = frame.peer();
        if (!isWithinRate(nowNanos, relay)) {
            return false;
        }
        Need need = needs.get(peer);
        ClientChannel clientChannel = need == null ? null : need.channels.get(relay);
        boolean isNew = clientChannel == null || clientChannel.state == ClientChannel.State.REFUSED;
        boolean isFull = need != null && isNew && need.isFull();
        boolean isAcceptable = relayState(relay) != RelayState.GONE && !peer.equals(self) && !peer.equals(relay)
                && paths.find(peer) != null && !isFull;
        if (!isAcceptable) {
            ignored++;
            out.send(relay, new Frame.RelayClose(false, frame.channel(), RelayReason.REFUSED, null));
            return false;
        }
        if (need == null) {
            need = new Need(peer);
            needs.put(peer, need);
        }
        if (need.channels.isEmpty()) {
            need.unwantedNanos = nowNanos;
        }
        if (clientChannel == null) {
            clientChannel = new ClientChannel(relay, peer);
            need.channels.put(relay, clientChannel);
        }
        if (clientChannel.isOpen() && clientChannel.channel == frame.channel()) {
            return false;
        }
        clientChannel.opened(nowNanos, frame.channel());
        note(nowNanos, clientChannel, "a relay is ready");
        clientChannel.nextNanos = clientChannel.isKeptHere ? nowNanos + REFRESH_NANOS : Deadlines.NEVER;
        opened++;
        changed = true;
        paths.of(peer).candidate(nowNanos, new Candidate(clientChannel.endpoint, CandidateKind.RELAY), out);
        return true;
    }

    private boolean isWithinRate(long nowNanos, PublicKey relay) {
        boolean is = limits.computeIfAbsent(relay, _ -> new TokenBucket(MESSAGE_BURST, MESSAGE_RATE)).take(nowNanos);
        ignored += is ? 0 : 1;
        return is;
    }

    /** A relay refuses a channel or ends one. */
    public void handle(long nowNanos, PublicKey relay, Frame.RelayClose frame, Outbox out) {
        ClientChannel clientChannel = frame.peer() == null
                ? openChannel(relay, frame.channel())
                : channelOf(relay, frame.peer());
        if (clientChannel == null || !isWithinRate(nowNanos, relay)) {
            return;
        }
        if (clientChannel.isOpen()) {
            ended++;
        } else {
            refused++;
        }
        clientChannel.reason = frame.reason();
        note(nowNanos, clientChannel, (clientChannel.isOpen() ? "a relay stopped: " : "a relay refuses: ")
                + words(clientChannel.reason));
        PeerPaths peerPaths = paths.find(clientChannel.peer);
        boolean isAwaited = peerPaths != null && peerPaths.isAwaitedInCrowd(nowNanos);
        end(nowNanos, clientChannel, pauseNanos(frame.reason(), isAwaited), out);
        if (isFallback(clientChannel) && frame.reason() == RelayReason.UNREACHABLE) {
            clientChannel.nextNanos = Deadlines.earlier(clientChannel.nextNanos, nowNanos + FALLBACK_PAUSE_NANOS_MAX);
        } else if (isAwaited && frame.reason() == RelayReason.QUOTA) {
            clientChannel.nextNanos = Deadlines.earlier(clientChannel.nextNanos, nowNanos + QUOTA_PAUSE_NANOS);
        }
    }

    private void note(long nowNanos, ClientChannel clientChannel, String what) {
        PeerPaths peerPaths = paths.find(clientChannel.peer);
        if (peerPaths != null) {
            peerPaths.note(nowNanos, what, "", clientChannel.relay);
        }
    }

    private static String words(RelayReason reason) {
        return switch (reason) {
            case GONE -> "the connection through it ended";
            case NOT_SERVING -> "it does not relay";
            case UNKNOWN_PEER -> "it does not trust the peer";
            case UNREACHABLE -> "it has no direct path to the peer";
            case QUOTA -> "it already serves as many peers as it may";
            case REFUSED -> "the peer does not trust it as a relay";
            case WHICH -> "the peer does not know the channel";
        };
    }

    private static long pauseNanos(RelayReason reason, boolean isAwaited) {
        return switch (reason) {
            case GONE, UNREACHABLE, WHICH -> 0;
            case QUOTA -> isAwaited ? AWAITED_QUOTA_PAUSE_NANOS : QUOTA_PAUSE_NANOS;
            case NOT_SERVING, UNKNOWN_PEER, REFUSED -> POLICY_PAUSE_NANOS;
        };
    }

    private @Nullable ClientChannel channelOf(PublicKey relay, PublicKey peer) {
        Need need = needs.get(peer);
        return need == null ? null : need.channels.get(relay);
    }

    private @Nullable ClientChannel openChannel(PublicKey relay, int channel) {
        for (Need need : needs.values()) {
            ClientChannel clientChannel = need.channels.get(relay);
            if (clientChannel != null && clientChannel.isOpen() && clientChannel.channel == channel) {
                return clientChannel;
            }
        }
        return null;
    }

    /** Data arrived from a relay on an unknown channel. Asks the relay which peer it belongs to. */
    public void unknown(long nowNanos, PublicKey relay, int channel, Outbox out) {
        if (relayState(relay) != RelayState.GONE && isWithinRate(nowNanos, relay)) {
            out.send(relay, new Frame.RelayClose(false, channel, RelayReason.WHICH, null));
        }
    }

    private void end(long nowNanos, ClientChannel clientChannel, long leastPauseNanos, Outbox out) {
        boolean wasOpen = clientChannel.isOpen();
        clientChannel.refused(nowNanos, leastPauseNanos);
        if (wasOpen) {
            changed = true;
            PeerPaths peerPaths = paths.find(clientChannel.peer);
            if (peerPaths != null) {
                peerPaths.withdraw(nowNanos, clientChannel.endpoint, out);
            }
        }
    }

    // Maintenance.

    /**
     * Opens, refreshes and closes channels after changes of sessions, paths, wanted relays or time. The node must call
     * this after each task.
     */
    public void maintain(long nowNanos, Outbox out) {
        nextNanos = Deadlines.NEVER;
        for (Need need : List.copyOf(needs.values())) {
            closeNeedlessFallbacks(nowNanos, need, out);
            int ready = maintainChannels(nowNanos, need, out);
            if (need.isWanted()) {
                requestFallback(nowNanos, need, out);
                requestMissing(nowNanos, need, ready, out);
                review(nowNanos, need, out);
                need.channels.values().forEach(clientChannel -> updateDeadline(nowNanos, clientChannel));
                nextNanos = Deadlines.earlier(nextNanos, need.reviewNanos);
            } else {
                closeUnwanted(nowNanos, need, out);
                if (need.channels.isEmpty()) {
                    needs.remove(need.peer);
                }
            }
        }
    }

    /** Closes channels that this node requested, that are no longer wanted and that carry no needed session. */
    private void closeUnwanted(long nowNanos, Need need, Outbox out) {
        boolean isOver = nowNanos - need.unwantedNanos >= LINGER_NANOS;
        PeerPaths peerPaths = paths.find(need.peer);
        for (ClientChannel clientChannel : new ArrayList<>(need.channels.values())) {
            if (!clientChannel.isKeptHere || isUntrusted(clientChannel) || peerPaths == null
                    || (clientChannel.endpoint.equals(peerPaths.chosen()) && !peerPaths.isDispensable(nowNanos))) {
                continue;
            }
            // In a mesh that has just outgrown the relay, newcomers wait for the places of idle members.
            if (isOver || peerPaths.isDispensable(nowNanos)) {
                close(nowNanos, need, clientChannel, out);
            } else {
                nextNanos = Deadlines.earlier(nextNanos, need.unwantedNanos + LINGER_NANOS);
            }
        }
    }

    private void close(long nowNanos, Need need, ClientChannel channel, Outbox out) {
        out.send(channel.relay, new Frame.RelayClose(false, channel.channel, RelayReason.GONE, null));
        end(nowNanos, channel, 0, out);
        need.channels.remove(channel.relay);
    }

    private boolean isFallback(ClientChannel channel) {
        return fallbacks.contains(channel.relay);
    }

    /** Probes would choose between relays by their speed, so a marked relay comes first by being the only one left. */
    private void closeNeedlessFallbacks(long nowNanos, Need need, Outbox out) {
        for (ClientChannel channel : List.copyOf(need.channels.values())) {
            if (isFallback(channel) && channel.isOpen() && (hasMarkedPath(need, channel.openedNanos)
                    || (need.fallbackNanos == Deadlines.NEVER && Deadlines.isDue(channel.nextNanos, nowNanos)
                            && !channel.endpoint.equals(paths.of(need.peer).chosen())))) {
                close(nowNanos, need, channel, out);
            }
        }
    }

    /** An older answer proves nothing: an idle node does not notice a failure for which the far end asks a fallback. */
    private boolean hasMarkedPath(Need need, long sinceNanos) {
        return need.channels.values().stream()
                .anyMatch(channel -> !isFallback(channel) && relayState(channel.relay) == RelayState.USABLE
                        && paths.of(need.peer).isProvenSince(channel.endpoint, sinceNanos));
    }

    /**
     * Asks a preferred member whenever its pause allows. The nearest members are in this host's own network and fail as
     * it does, so of the others, those that have refused come last.
     *
     * <p>When the relay of a crowd fails, few members can replace it. Their places are left to packets that wait.
     */
    private void requestFallback(long nowNanos, Need need, Outbox out) {
        if (!Deadlines.isDue(need.fallbackNanos, nowNanos)) {
            nextNanos = Deadlines.earlier(nextNanos, need.fallbackNanos);
        } else if (!paths.of(need.peer).isAnsweredInCrowd() && need.channels.values().stream()
                .noneMatch(channel -> relayState(channel.relay) == RelayState.USABLE && isReady(channel, nowNanos))) {
            askable(nowNanos, need, fallbacks)
                    .min(Comparator.comparing((PublicKey member) -> !preferred.contains(member))
                            .thenComparingInt(need::tries).thenComparingLong(this::rttNanos))
                    .ifPresent(member -> requestChannel(nowNanos, need, member, out));
        }
    }

    /** Removes unusable channels, repeats requests that are due, and returns how many marked relays are ready. */
    private int maintainChannels(long nowNanos, Need need, Outbox out) {
        int ready = 0;
        for (ClientChannel clientChannel : new ArrayList<>(need.channels.values())) {
            RelayState relayState = relayState(clientChannel.relay);
            if (relayState == RelayState.GONE) {
                ended += clientChannel.isOpen() ? 1 : 0;
                note(nowNanos, clientChannel, "a relay is no longer reached directly, or no longer allowed");
                end(nowNanos, clientChannel, 0, out);
                need.channels.remove(clientChannel.relay);
            } else if (clientChannel.state == ClientChannel.State.REFUSED && !need.isWanted()
                    && !isUntrusted(clientChannel)) {
                need.channels.remove(clientChannel.relay);
            } else if (need.isWanted() && relayState == RelayState.USABLE) {
                if (!isIdle(nowNanos, need.peer)) {
                    clientChannel.needed(nowNanos);
                }
                if (clientChannel.isKeptHere && clientChannel.state != ClientChannel.State.REFUSED
                        && Deadlines.isDue(clientChannel.nextNanos, nowNanos)) {
                    ask(nowNanos, clientChannel, out);
                }
                ready += !isFallback(clientChannel) && isReady(clientChannel, nowNanos) ? 1 : 0;
            }
        }
        return ready;
    }

    private void ask(long nowNanos, ClientChannel clientChannel, Outbox out) {
        boolean isRefresh = clientChannel.isOpen();
        int triesBefore = clientChannel.tries;
        clientChannel.asked(nowNanos);
        if (isRefresh) {
            clientChannel.tries = triesBefore;
            clientChannel.nextNanos = nowNanos + REFRESH_NANOS;
        } else {
            note(nowNanos, clientChannel, "asking a relay");
        }
        asked++;
        clientChannel.wasAskedAsIdle = isIdle(nowNanos, clientChannel.peer);
        out.send(clientChannel.relay,
                new Frame.RelayOpen(clientChannel.peer, isFallback(clientChannel), clientChannel.wasAskedAsIdle));
    }

    private boolean isIdle(long nowNanos, PublicKey peer) {
        PeerPaths peerPaths = paths.find(peer);
        return peerPaths != null && peerPaths.isSparing(nowNanos);
    }

    private boolean isReady(ClientChannel clientChannel, long nowNanos) {
        return switch (clientChannel.state) {
            case REFUSED -> false;
            case ASKED -> clientChannel.tries <= PATIENT_TRIES;
            case OPEN -> {
                PathState state = pathState(clientChannel);
                yield state == PathState.ALIVE || state == PathState.UNSOUND
                        || (state == PathState.UNPROVEN && nowNanos - proofDeadlineNanos(clientChannel) < 0);
            }
        };
    }

    private long proofDeadlineNanos(ClientChannel channel) {
        return channel.openedNanos
                + (isFallback(channel) && preferred.contains(channel.relay) ? PREFERRED_PROOF_NANOS : PROOF_NANOS);
    }

    private @Nullable PathState pathState(ClientChannel clientChannel) {
        PeerPaths peerPaths = paths.find(clientChannel.peer);
        return peerPaths == null ? null : peerPaths.state(clientChannel.endpoint);
    }

    /** Updates the next deadline. A request that is due but was not sent waits for something other than time. */
    private void updateDeadline(long nowNanos, ClientChannel clientChannel) {
        if (!Deadlines.isDue(clientChannel.nextNanos, nowNanos)) {
            nextNanos = Deadlines.earlier(nextNanos, clientChannel.nextNanos);
        }
        if (clientChannel.isOpen() && nowNanos - proofDeadlineNanos(clientChannel) < 0) {
            nextNanos = Deadlines.earlier(nextNanos, proofDeadlineNanos(clientChannel));
        }
    }

    private void requestMissing(long nowNanos, Need need, int ready, Outbox out) {
        int missing = need.wanted - ready;
        for (PublicKey relay = nearest(nowNanos, need); missing > 0 && relay != null; missing--) {
            requestChannel(nowNanos, need, relay, out);
            relay = nearest(nowNanos, need);
        }
    }

    private void requestChannel(long nowNanos, Need need, PublicKey relay, Outbox out) {
        ClientChannel clientChannel = need.channels.computeIfAbsent(relay, key -> new ClientChannel(key, need.peer));
        clientChannel.state = ClientChannel.State.ASKED;
        ask(nowNanos, clientChannel, out);
        need.reviewNanos = need.reviewNanos == Deadlines.NEVER ? nowNanos + REVIEW_NANOS : need.reviewNanos;
    }

    /** Returns the nearest usable relay that may be asked now; null if there is none, or if enough were asked. */
    private @Nullable PublicKey nearest(long nowNanos, Need need) {
        return askable(nowNanos, need, permitted).min(Comparator.comparingLong(this::rttNanos)).orElse(null);
    }

    private Stream<PublicKey> askable(long nowNanos, Need need, Set<PublicKey> relays) {
        long asking = need.channels.values().stream().filter(channel -> relays.contains(channel.relay)
                && channel.isKeptHere && channel.state != ClientChannel.State.REFUSED).count();
        return need.isFull() || asking >= ASKED_MAX ? Stream.empty() : relays.stream().filter(relay -> {
            ClientChannel channel = need.channels.get(relay);
            boolean isFree = channel == null
                    || (channel.state == ClientChannel.State.REFUSED && Deadlines.isDue(channel.nextNanos, nowNanos));
            return isFree && !relay.equals(need.peer) && relayState(relay) == RelayState.USABLE;
        });
    }

    /** Replaces the farthest relay in use if another one is clearly nearer. The old channel is no longer refreshed. */
    private void review(long nowNanos, Need need, Outbox out) {
        if (!Deadlines.isDue(need.reviewNanos, nowNanos)) {
            return;
        }
        need.reviewNanos = nowNanos + REVIEW_NANOS;
        PublicKey nearest = nearest(nowNanos, need);
        ClientChannel farthest = null;
        int keptHere = 0;
        for (ClientChannel clientChannel : need.channels.values()) {
            if (clientChannel.isKeptHere && clientChannel.isOpen() && !isFallback(clientChannel)) {
                keptHere++;
                farthest = farthest == null || rttNanos(clientChannel.relay) > rttNanos(farthest.relay)
                        ? clientChannel
                        : farthest;
            }
        }
        if (nearest == null || farthest == null || keptHere < need.wanted) {
            return;
        }
        long far = rttNanos(farthest.relay);
        long margin = far == Deadlines.NEVER ? 0 : Math.max(MARGIN_NANOS, far / MARGIN_DIVISOR);
        if (rttNanos(nearest) < far - margin) {
            farthest.isKeptHere = false;
            farthest.nextNanos = Deadlines.NEVER;
            requestChannel(nowNanos, need, nearest, out);
        }
    }

    private long rttNanos(PublicKey relay) {
        PeerPaths peerPaths = paths.find(relay);
        return peerPaths == null ? Deadlines.NEVER : peerPaths.rttNanos();
    }

    private RelayState relayState(PublicKey relay) {
        PeerPaths peerPaths = permitted.contains(relay) || fallbacks.contains(relay) ? paths.find(relay) : null;
        if (peerPaths == null || !peerPaths.hasSession()) {
            return RelayState.GONE;
        }
        Endpoint chosen = peerPaths.chosen();
        if (chosen instanceof Endpoint.Relayed) {
            return RelayState.GONE;
        }
        return chosen == null || peerPaths.state(chosen) == PathState.DEAD ? RelayState.DOUBTFUL : RelayState.USABLE;
    }

    /** When {@link #maintain} is to be called even if nothing happens, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    // Queries.

    /** Returns the open channels. */
    public List<OpenChannel> channels() {
        List<OpenChannel> open = new ArrayList<>();
        for (Need need : needs.values()) {
            for (ClientChannel clientChannel : need.channels.values()) {
                if (clientChannel.isOpen()) {
                    open.add(new OpenChannel(clientChannel.relay, clientChannel.peer, clientChannel.channel,
                            clientChannel.endpoint));
                }
            }
        }
        return open;
    }

    /** Returns the state of all channels to a peer. */
    public List<ClientChannelView> of(PublicKey peer) {
        Need need = needs.get(peer);
        return need == null
                ? List.of()
                : need.channels.values().stream()
                        .map(clientChannel -> new ClientChannelView(clientChannel.relay, clientChannel.isOpen(),
                                clientChannel.reason))
                        .toList();
    }

    /** Whether {@link #channels} has changed since the last call. */
    public boolean takeChanged() {
        boolean was = changed;
        changed = false;
        return was;
    }

    public RelayClientCounters counters() {
        return new RelayClientCounters(asked, opened, ended, refused, ignored);
    }
}
