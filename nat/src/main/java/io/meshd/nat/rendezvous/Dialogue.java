package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of the calls between this host and one peer, across all slots.
 *
 * <p>Any call of the peer makes this host try a handshake, as a remembered address does. A port search sends far more
 * packets, so it requires a fresh call: one that echoes this host's current nonce.
 */
final class Dialogue {

    private static final long SECOND = 1_000_000_000L;

    /** A nonce of this age is replaced at its next use. At twice this age, its echo no longer makes a call fresh. */
    private static final long NONCE_LIFETIME_NANOS = 120 * SECOND;

    /** How long both hosts try to connect after a call. */
    static final long MEETING_NANOS = 60 * SECOND;

    /**
     * Calls with a lower epoch are ignored for this time after the last call. Then they are accepted, because the peer
     * may have lost its state.
     */
    private static final long LOWER_EPOCH_IGNORED_NANOS = 600 * SECOND;

    /** The most retries of a failed meeting while the peer keeps the same outside endpoint. */
    private static final int RETRIES_MAX = 2;
    /** The interval between single handshakes after a failed meeting. */
    private static final long HANDSHAKE_INTERVAL_NANOS = 40 * SECOND;
    /** Those handshakes stop after this time, because the peer's provider has probably changed its address. */
    private static final long ADDRESS_LIFETIME_NANOS = 86_400 * SECOND;

    private final PublicKey peer;
    private final SlotSecret sending;
    private final SlotSecret receiving;
    private final long epoch;
    private final IntSupplier sequence;
    private final RendezvousContext context;
    private final RandomGenerator random;

    private long nonce;
    private long nonceNanos = Deadlines.NEVER;
    private @Nullable Call ownCall;
    private Bytes sealedCall = Bytes.EMPTY;

    private @Nullable Call peerCall;
    private long peerCallNanos = Deadlines.NEVER;
    private long freshNanos = Deadlines.NEVER;
    private boolean wasFresh;
    private boolean hasTriedEndpoints = true;

    /** When this host began its part of a port search for the current nonces, or {@link Deadlines#NEVER}. */
    private long searchNanos = Deadlines.NEVER;
    /** When this host first read that the peer holds its current set of ports open. */
    private long heldNanos;
    private int retries;
    /** When to send the next handshake; {@link Deadlines#NEVER} unless a meeting has failed. */
    private long nextHandshakeNanos = Deadlines.NEVER;

    Dialogue(PublicKey peer, DhtMemory.Pair pair, long epoch, IntSupplier sequence, RendezvousContext context,
            RandomGenerator random) {
        this.peer = peer;
        this.sending = pair.entrySecret(pair.own());
        this.receiving = pair.entrySecret(peer);
        this.epoch = epoch;
        this.sequence = sequence;
        this.context = context;
        this.random = random;
    }

    /** Renews the nonce if necessary. Must be called when this host begins to call or to answer. */
    void begin(long nowNanos) {
        if (nonceNanos == Deadlines.NEVER || nowNanos - nonceNanos > NONCE_LIFETIME_NANOS) {
            nonce = random.nextLong() | 1;
            nonceNanos = nowNanos;
            searchNanos = Deadlines.NEVER;
        }
    }

    /** Returns this host's sealed call, or an empty list while this host knows no public endpoint of its own. */
    List<Bytes> entries(long nowNanos, @Nullable SlotSecret inbox) {
        List<InetSocketAddress> endpoints = ownEndpoints();
        if (endpoints.stream().noneMatch(at -> AddressScope.of(at) == AddressScope.GLOBAL)) {
            return List.of();
        }
        InetSocketAddress held = peerCall != null && context.mapping().isDependent()
                && isWithin(searchNanos, MEETING_NANOS, nowNanos)
                        ? peerCall.outside()
                        : null;
        Call next = new Call(epoch, ownCall == null ? 0 : ownCall.sequence(), nonce,
                peerCall == null ? 0 : peerCall.nonce(),
                context.mapping(), held, inbox, endpoints);
        if (!next.equals(ownCall)) {
            ownCall = next.withSequence(sequence.getAsInt());
            sealedCall = sending.seal(ownCall.encode(), random);
        }
        return List.of(sealedCall);
    }

    /**
     * Returns at most one endpoint of each kind: outside IPv4, other public IPv4, public IPv6 and private IPv4. The
     * outside port of a hard NAT is useless to the peer, so the local port replaces it.
     */
    private List<InetSocketAddress> ownEndpoints() {
        List<SignalCandidate> all = context.ownCandidates();
        Optional<InetSocketAddress> local = first(all, one -> one.kind() == SignalCandidate.Kind.LOCAL
                && AddressScope.of(one.address()) == AddressScope.PRIVATE
                && one.address().getAddress() instanceof Inet4Address);
        return Stream.of(
                first(all, one -> one.kind() == SignalCandidate.Kind.REFLEXIVE && Call.isPublicV4(one.address()))
                        .map(at -> context.mapping().isDependent()
                                ? new InetSocketAddress(at.getAddress(), local.orElse(at).getPort())
                                : at),
                first(all, one -> one.kind() != SignalCandidate.Kind.REFLEXIVE && Call.isPublicV4(one.address())),
                first(all,
                        one -> one.address().getAddress() instanceof Inet6Address
                                && AddressScope.of(one.address()) == AddressScope.GLOBAL),
                local).flatMap(Optional::stream).distinct().toList();
    }

    private static Optional<InetSocketAddress> first(List<SignalCandidate> all, Predicate<SignalCandidate> which) {
        return all.stream().filter(which).map(SignalCandidate::address).findFirst();
    }

    /** Whether the peer's last call is fresh, so that both hosts are trying to connect. */
    boolean isAnswered() {
        return freshNanos != Deadlines.NEVER;
    }

    /** Whether the peer's last call is so recent that the peer may still be trying to reach this host. */
    boolean isMeeting(long nowNanos) {
        return isWithin(peerCallNanos, MEETING_NANOS, nowNanos);
    }

    boolean isOwn(Bytes sealed) {
        return sending.open(sealed) != null;
    }

    /** Decrypts an entry. Returns null unless the peer has written it. */
    byte @Nullable [] open(Bytes sealed) {
        return receiving.open(sealed);
    }

    /** Stores a call of the peer if it is newer than the last one, and returns whether it is. */
    boolean accept(long nowNanos, Call call) {
        Call last = peerCall;
        if (last != null && (call.epoch() == last.epoch()
                ? call.sequence() <= last.sequence()
                : call.epoch() < last.epoch() && isWithin(peerCallNanos, LOWER_EPOCH_IGNORED_NANOS, nowNanos))) {
            return false;
        }
        if (last == null || call.nonce() != last.nonce() || !Objects.equals(call.outside(), last.outside())
                || !Objects.equals(call.held(), last.held())) {
            searchNanos = Deadlines.NEVER;
        }
        if (last == null || call.nonce() != last.nonce() || call.echo() != last.echo()
                || !Objects.equals(call.held(), last.held())) {
            heldNanos = nowNanos;
        }
        if (last != null && !Objects.equals(call.outside(), last.outside())) {
            retries = 0;
        }
        peerCall = call;
        peerCallNanos = nowNanos;
        freshNanos = call.echo() == nonce && isWithin(nonceNanos, 2 * NONCE_LIFETIME_NANOS, nowNanos)
                ? nowNanos
                : Deadlines.NEVER;
        wasFresh = freshNanos != Deadlines.NEVER;
        hasTriedEndpoints = false;
        return true;
    }

    /**
     * Tries to connect to the absent peer at the endpoints of its last call. Returns true if the meeting has failed and
     * the peer should be called again.
     */
    boolean tryToConnect(long nowNanos) {
        Call call = peerCall;
        if (call == null) {
            return false;
        }
        boolean isFresh = freshNanos != Deadlines.NEVER;
        if (!isMeeting(nowNanos)) {
            freshNanos = Deadlines.NEVER;
            if (isFresh) {
                nextHandshakeNanos = nowNanos + HANDSHAKE_INTERVAL_NANOS;
            } else if (Deadlines.isDue(nextHandshakeNanos, nowNanos)
                    && isWithin(peerCallNanos, ADDRESS_LIFETIME_NANOS, nowNanos)) {
                // Neither host is notified when somebody forwards a port or opens a firewall, so keep trying.
                nextHandshakeNanos = nowNanos + HANDSHAKE_INTERVAL_NANOS;
                context.tryOnce(nowNanos, peer, usableEndpoints(call));
            }
            if (!isFresh || (call.mapping().isDependent() && context.mapping().isDependent())
                    || retries++ >= RETRIES_MAX) {
                return false;
            }
            nonceNanos = Deadlines.NEVER;
            return true;
        }
        if (!hasTriedEndpoints) {
            hasTriedEndpoints = true;
            context.found(nowNanos, peer, usableEndpoints(call), isFresh ? call.nonce() ^ call.echo() : null);
        }
        InetSocketAddress peerOutside = call.outside();
        if (isFresh && peerOutside != null && searchNanos == Deadlines.NEVER && !isBehindSameNat(call)
                && beginSearch(nowNanos, call, peerOutside)) {
            searchNanos = nowNanos;
        }
        return false;
    }

    private boolean beginSearch(long nowNanos, Call call, InetSocketAddress peerOutside) {
        return context.mapping().isDependent()
                ? !call.mapping().isDependent() && context.holdPorts(nowNanos, peer, peerOutside)
                : ownEndpoints().stream().anyMatch(at -> at.equals(call.held()))
                        && context.searchPorts(nowNanos, peer, peerOutside.getAddress(), heldNanos);
    }

    /** Returns the peer's endpoints to try. A private address is useful only behind the same NAT. */
    private List<InetSocketAddress> usableEndpoints(Call call) {
        return Stream.concat(call.endpoints().stream().filter(at -> AddressScope.of(at) == AddressScope.GLOBAL
                || (AddressScope.of(at) == AddressScope.PRIVATE && isBehindSameNat(call))), forwardedEndpoint(call))
                .distinct()
                .toList();
    }

    /**
     * Returns the peer's outside address with its local port, in case its router forwards that port. A host behind a
     * hard NAT may reach no other port. The call's outside port may differ, because the peer's router can give outgoing
     * flows another one.
     */
    private Stream<InetSocketAddress> forwardedEndpoint(Call call) {
        InetSocketAddress peerOutside = call.outside();
        return peerOutside == null || !context.mapping().isDependent()
                ? Stream.empty()
                : call.endpoints().stream().filter(at -> AddressScope.of(at) == AddressScope.PRIVATE).limit(1)
                        .map(local -> new InetSocketAddress(peerOutside.getAddress(), local.getPort()));
    }

    private boolean isBehindSameNat(Call call) {
        InetSocketAddress peerOutside = call.outside();
        return peerOutside != null && context.ownCandidates().stream()
                .anyMatch(one -> one.address().getAddress().equals(peerOutside.getAddress()));
    }

    CallView view(boolean isCalling, boolean knowsInbox) {
        return peerCall == null
                ? new CallView(isCalling, knowsInbox, Deadlines.NEVER, false, MappingBehaviour.UNKNOWN, List.of())
                : new CallView(isCalling, knowsInbox, peerCallNanos, wasFresh, peerCall.mapping(),
                        peerCall.endpoints().stream().filter(at -> AddressScope.of(at) == AddressScope.GLOBAL)
                                .toList());
    }

    /** Resets the state after the peer was reached, so that the next meeting begins with a new nonce. */
    void reset() {
        nextHandshakeNanos = Deadlines.NEVER;
        nonceNanos = Deadlines.NEVER;
        freshNanos = Deadlines.NEVER;
        hasTriedEndpoints = true;
        retries = 0;
    }

    private static boolean isWithin(long atNanos, long nanos, long nowNanos) {
        return atNanos != Deadlines.NEVER && nowNanos - atNanos < nanos;
    }
}
