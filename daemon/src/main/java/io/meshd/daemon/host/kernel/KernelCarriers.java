package io.meshd.daemon.host.kernel;

import io.meshd.identity.Prefix;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.KernelPeer;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers the kernel's own WireGuard carries: those on a direct path whose kernel has answered this host's
 * kernel there, as long as it answers. Does no I/O: the caller passes in time and traffic, and applies the result. One
 * thread.
 *
 * <p>The kernel leaves packets unanswered for up to 10 s, which is too long to tell a flow in one direction from a
 * failure. So this program makes it answer earlier.
 */
final class KernelCarriers {
    private static final long SECOND = 1_000_000_000L;
    private static final long MILLISECOND = 1_000_000L;
    /** The interval of keepalives until the peer's kernel has answered for the first time. */
    private static final int PROVING_KEEPALIVE_SECONDS = 1;
    /** Often enough to keep the bindings of NATs open. */
    private static final int KEEPALIVE_SECONDS = 25;
    /** How long a meshd peer may be silent while packets are sent to it, besides the time of a round trip. */
    static final long SILENCE_NANOS = 600 * MILLISECOND;
    /** A WireGuard device answers when its kernel does: after KEEPALIVE_TIMEOUT of the WireGuard paper, and a bit. */
    static final long STOCK_SILENCE_NANOS = 12 * SECOND;
    /** REJECT_AFTER_TIME and a keepalive: by then the kernel has a new session if the peer is still there. */
    private static final long GONE_NANOS = 240 * SECOND;
    private static final long ANSWER_EVERY_NANOS = 200 * MILLISECOND;
    /** How long a peer may be silent on a path that the node doubts: a bit more than between two answers. */
    private static final long DOUBTED_SILENCE_NANOS = 350 * MILLISECOND;
    /**
     * How long the daemon carries the packets after a failure. The time doubles with each failure, up to the maximum.
     */
    private static final long BACKOFF_NANOS_MIN = SECOND;
    private static final long BACKOFF_NANOS_MAX = 64 * SECOND;
    /** The two sides may begin to use the kernel's path this far apart. */
    private static final long BEGIN_NANOS = 2 * SECOND;
    /** How long a peer counts as busy after its last packet. */
    private static final long BUSY_NANOS = 3 * SECOND;
    /**
     * More bytes than this count as a packet, fewer as keepalives. A keepalive has 32 bytes, a handshake message 148.
     */
    private static final long PACKET_BYTES = 80;

    private final Map<TunnelKey, Carrier> carriers = new HashMap<>();

    /**
     * A peer whose packets the kernel may carry.
     *
     * @param endpoint     where its kernel listens; null while the node has no direct path to it
     * @param isDoubted    whether the node has lost a probe on that path
     * @param silenceNanos how long it may be silent while packets are sent to it
     * @param packets      how many of its packets have come through this program
     * @param prefixes     prefixes whose packets are sent to it now
     */
    record Candidate(TunnelKey key, @Nullable PresharedKey presharedKey, @Nullable InetSocketAddress endpoint,
            boolean isDoubted, long silenceNanos, long packets, List<Prefix> prefixes) {
        Candidate {
            prefixes = List.copyOf(prefixes);
        }
    }

    /**
     * The changes to apply.
     *
     * @param changed  peers that the kernel must add or change
     * @param removed  peers that the kernel must remove
     * @param answered peers to which the kernel must send a keepalive now
     * @param carried  all peers whose packets go to the kernel from now on
     * @param flows    peers whose packets the kernel has carried since the last update, and in which direction
     */
    record Changes(List<KernelPeer> changed, List<TunnelKey> removed, List<KernelPeer> answered, Set<TunnelKey> carried,
            List<Flow> flows) {}

    /** Packets that the kernel carried. */
    record Flow(TunnelKey peer, boolean sent, boolean received) {}

    private static final class Carrier {
        private @Nullable KernelPeer known;
        private boolean isProven;
        private long provenNanos;
        private long heardNanos;
        private long packets;
        private long received;
        private long sent;
        private long busyUntilNanos;
        /** Number of updates in which something was received since the kernel last sent anything. */
        private int heard;
        private boolean hasAnswered;
        private long answeredNanos;
        /** Whether the peer still sends to the former port of this host's kernel. */
        private boolean isAtFormerPort;
        /**
         * Since when packets have been sent and nothing received; only valid while that is so. Keepalives get no
         * answer.
         */
        private long unansweredNanos;
        private boolean isUnanswered;
        /** How long the daemon carries the packets after the last failure, and until when; 0 if there was none. */
        private long backoffNanos;
        private long backoffUntilNanos;

        /** Whether the daemon carries the peer's packets for now, even if the peer's kernel answers. */
        private boolean isBackingOff(long nowNanos) {
            return backoffNanos != 0 && nowNanos - backoffUntilNanos < 0;
        }

        private void fail(long nowNanos) {
            // After a long time without a failure, the pause starts at the minimum again.
            boolean isOld = backoffNanos == 0 || nowNanos - backoffUntilNanos > BACKOFF_NANOS_MAX;
            backoffNanos = isOld ? BACKOFF_NANOS_MIN : Math.min(2 * backoffNanos, BACKOFF_NANOS_MAX);
            backoffUntilNanos = nowNanos + backoffNanos;
            isProven = false;
            isUnanswered = false;
        }
    }

    /** Evaluates the present candidates and traffic, and returns the changes. */
    Changes update(long nowNanos, List<Candidate> candidates, List<KernelPeer.Traffic> traffic) {
        Map<TunnelKey, KernelPeer.Traffic> counted = new HashMap<>();
        traffic.forEach(one -> counted.put(one.key(), one));
        Map<TunnelKey, Candidate> wanted = new LinkedHashMap<>();
        candidates.forEach(candidate -> wanted.put(candidate.key(), candidate));
        // All peers that the kernel has, also from before a failure of the caller.
        List<TunnelKey> removed = counted.keySet().stream().filter(key -> !wanted.containsKey(key)).toList();
        carriers.keySet().retainAll(wanted.keySet());
        List<KernelPeer> changed = new ArrayList<>();
        List<KernelPeer> answered = new ArrayList<>();
        Set<TunnelKey> carried = new LinkedHashSet<>();
        List<Flow> flows = new ArrayList<>();
        for (Candidate candidate : wanted.values()) {
            Carrier carrier = carriers.computeIfAbsent(candidate.key(), _ -> new Carrier());
            KernelPeer.Traffic counters = counted.get(candidate.key());
            boolean owesKeepalive = carrier.isAtFormerPort;
            if (counters != null) {
                long in = counters.rxBytes() - carrier.received;
                long out = counters.txBytes() - carrier.sent;
                carrier.received = counters.rxBytes();
                carrier.sent = counters.txBytes();
                evaluate(nowNanos, carrier, in, out, candidate.silenceNanos());
                carrier.heard = out > 0 ? 0 : carrier.heard + (in > 0 ? 1 : 0);
                // A peer that sends one keepalive after the other waits for an answer, which needs no answer itself.
                owesKeepalive |= out == 0 && (in > PACKET_BYTES || (in > 0 && carrier.heard > 1));
                if (carrier.isProven && (in > PACKET_BYTES || out > PACKET_BYTES)) {
                    flows.add(new Flow(candidate.key(), out > PACKET_BYTES, in > 0));
                }
            }
            boolean isFailing = candidate.isDoubted() && nowNanos - carrier.heardNanos >= DOUBTED_SILENCE_NANOS;
            // The peer has left the kernel's path and would not receive packets there.
            boolean hasPeerLeftKernel = candidate.packets() != carrier.packets
                    && nowNanos - carrier.provenNanos >= BEGIN_NANOS;
            if (carrier.isProven && (isFailing || hasPeerLeftKernel)) {
                carrier.fail(nowNanos);
            }
            carrier.packets = candidate.packets();
            // During the backoff the kernel is silent. Otherwise the peer would return to it alone, fail and back off
            // in turn, and the two might never meet there again.
            InetSocketAddress endpoint = carrier.isBackingOff(nowNanos) ? null : candidate.endpoint();
            KernelPeer peer = peer(carrier, candidate, endpoint);
            if (!peer.equals(carrier.known)) {
                boolean hasNewEndpoint = carrier.known == null
                        || !Objects.equals(peer.endpoint(), carrier.known.endpoint());
                // After a failure, the peer may have another address than the kernel believes.
                boolean isUnproven = peer.keepaliveSeconds() == PROVING_KEEPALIVE_SECONDS;
                changed.add(hasNewEndpoint || isUnproven ? peer : peer.whereItIs());
                carrier.known = peer;
                carrier.isAtFormerPort = false;
            } else if (owesKeepalive && endpoint != null
                    && (!carrier.hasAnswered || nowNanos - carrier.answeredNanos >= ANSWER_EVERY_NANOS)) {
                carrier.hasAnswered = true;
                carrier.answeredNanos = nowNanos;
                carrier.isAtFormerPort = false;
                answered.add(peer);
            }
            if (carrier.isProven) {
                carried.add(candidate.key());
            }
        }
        return new Changes(changed, removed, answered, carried, flows);
    }

    private static void evaluate(long nowNanos, Carrier carrier, long in, long out, long silenceNanos) {
        if (in > PACKET_BYTES || out > PACKET_BYTES) {
            carrier.busyUntilNanos = nowNanos + BUSY_NANOS;
        }
        if (in > 0) {
            // Whatever it was, the peer's kernel encrypted it for this host's kernel.
            if (!carrier.isProven && !carrier.isBackingOff(nowNanos)) {
                carrier.isProven = true;
                carrier.provenNanos = nowNanos;
            }
            carrier.isUnanswered = false;
            carrier.heardNanos = nowNanos;
        } else if (carrier.isProven && nowNanos - carrier.heardNanos >= GONE_NANOS) {
            carrier.isProven = false;
        } else if (out > PACKET_BYTES && !carrier.isUnanswered) {
            carrier.isUnanswered = true;
            carrier.unansweredNanos = nowNanos;
        } else if (carrier.isProven && carrier.isUnanswered && nowNanos - carrier.unansweredNanos >= silenceNanos) {
            carrier.fail(nowNanos);
        }
    }

    private static KernelPeer peer(Carrier carrier, Candidate candidate, @Nullable InetSocketAddress endpoint) {
        KernelPeer known = carrier.known;
        if (endpoint == null) {
            // The kernel's path must be proven again before its next use.
            carrier.isProven = false;
            carrier.isUnanswered = false;
            return new KernelPeer(candidate.key(), candidate.presharedKey(), known == null ? null : known.endpoint(), 0,
                    candidate.prefixes());
        }
        if (known == null || !endpoint.equals(known.endpoint()) || known.keepaliveSeconds() == 0) {
            carrier.isProven = false;
        }
        return new KernelPeer(candidate.key(), candidate.presharedKey(), endpoint,
                carrier.isProven ? KEEPALIVE_SECONDS : PROVING_KEEPALIVE_SECONDS, candidate.prefixes());
    }

    /**
     * Must be called when this host's kernel has another port. WireGuard sends to the address from which it last
     * received something, so each peer gets a keepalive.
     */
    void portChanged() {
        carriers.values().forEach(carrier -> carrier.isAtFormerPort = true);
    }

    /** Whether a peer has exchanged packets or handshakes recently, so that the next update is due soon. */
    boolean isBusy(long nowNanos) {
        return carriers.values().stream().anyMatch(one -> nowNanos - one.busyUntilNanos < 0);
    }
}
