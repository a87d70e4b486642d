package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.AddressVote;
import io.meshd.nat.search.SearchSocketPool;
import io.meshd.protocol.Frame;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.SignalCandidate;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects {@link Rendezvous} with the other parts of its node. Called on the owner thread. */
public interface RendezvousContext {

    /**
     * A trusted node as it is now.
     *
     * @param isPresent whether this host or a third one reaches it
     * @param hasLeft   whether it has said that it stops
     * @param isLasting whether it is neither ephemeral nor on hold, so that it may know this host's inbox
     * @param usesDht   false if its record says that it does not
     * @param isPublic  whether strangers can reach it over IPv4
     * @param isNear    whether it is in this host's local network
     * @param isFar     whether a direct path leads to a public address of it
     * @param isFarV4   whether that is an IPv4 address, so that it sees where this host's NAT is
     * @param isExit    whether it is this host's exit node
     */
    record Member(PublicKey key, boolean isPresent, boolean hasLeft, boolean isLasting, boolean usesDht,
            boolean isPublic, boolean isNear, boolean isFar, boolean isFarV4, boolean isExit) {}

    List<Member> members(long nowNanos);

    /** Whether strangers can reach this host over IPv4. */
    boolean isPublic();

    /** Whether this host offers itself as an exit node. */
    boolean isExit();

    /** Whether a WireGuard device of this host is silent, as it is after the outside address has changed. */
    boolean missesDevice(long nowNanos);

    /** Where this host may be reached, best first. */
    List<SignalCandidate> ownCandidates();

    MappingBehaviour mapping();

    /** The sockets of port searches, with the count of flows that the DHT shares with them. */
    SearchSocketPool searchSockets();

    /**
     * Whether packets wait for a member that has no path, and no peer sees the main port from outside. The paths that
     * searches find use other ports.
     */
    boolean needsOwnEndpoint(long nowNanos);

    /** Takes this host's outside endpoint. {@code isNew} is false if it is only confirmed. */
    void voted(long nowNanos, AddressVote.Majority outside, boolean isNew);

    /** Sends a frame if there is a session with the peer. */
    void tell(long nowNanos, PublicKey peer, Frame.DhtInbox frame);

    /**
     * Tries to reach a peer at these endpoints.
     *
     * @param agreement a random number that both hosts know, if the peer waits there now and has lost this host; else null
     */
    void found(long nowNanos, PublicKey peer, List<InetSocketAddress> endpoints, @Nullable Long agreement);

    /** Sends one handshake to each of these endpoints, which {@link #found} has got before, also from a new port. */
    void tryOnce(long nowNanos, PublicKey peer, List<InetSocketAddress> endpoints);

    /** Opens many ports of this host's hard NAT for a peer. Returns false if that is not possible now. */
    boolean holdPorts(long nowNanos, PublicKey peer, InetSocketAddress there);

    /** Searches for one of the ports that a peer holds open. Returns false if that is not possible now. */
    boolean searchPorts(long nowNanos, PublicKey peer, InetAddress there, long heldNanos);

    /** The statement by which this host gave up a key; null if it is not known. */
    @Nullable
    KeyRenewal renewal(PublicKey former);

    /** Takes a peer's statement that it has a new key. Both signatures are valid. */
    void renewed(KeyRenewal renewal);
}
