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
     * The current state of a trusted peer.
     *
     * @param isPresent whether this host or a third one reaches it
     * @param hasLeft   whether it has announced that it stops
     * @param isLasting whether it is neither ephemeral nor on hold, so that it may know this host's inbox
     * @param usesDht   false if its node record says that it does not use the DHT
     * @param isPublic  whether anybody can reach it over IPv4
     * @param isNear    whether a direct path to a private address of the peer works, as in a local network
     * @param isFar     whether a direct path to a public address of the peer works
     * @param isFarV4   whether such a path uses IPv4, so that the peer sees the outside address of this host's NAT
     * @param isExit    whether it is this host's exit node
     */
    record Member(PublicKey key, boolean isPresent, boolean hasLeft, boolean isLasting, boolean usesDht,
            boolean isPublic, boolean isNear, boolean isFar, boolean isFarV4, boolean isExit) {}

    List<Member> members(long nowNanos);

    /** Whether anybody can reach this host over IPv4. */
    boolean isPublic();

    /** Whether this host offers itself as an exit node. */
    boolean isExit();

    /** Whether a WireGuard device of this host is silent, as it is after the outside address has changed. */
    boolean missesDevice(long nowNanos);

    /** The endpoints at which this host may be reached, best first. */
    List<SignalCandidate> ownCandidates();

    MappingBehaviour mapping();

    /** The sockets of port searches, with the count of NAT flows that searches and the DHT share. */
    SearchSocketPool searchSockets();

    /**
     * Whether packets wait for a member that has no path, while no peer sees this host's main port from outside. Paths
     * that port searches have found do not show that port, because they use other sockets.
     */
    boolean needsOwnEndpoint(long nowNanos);

    /** Reports the outside endpoint on which the DHT nodes agree. {@code isNew} is false if it is only confirmed. */
    void voted(long nowNanos, AddressVote.Majority outside, boolean isNew);

    /** Sends a frame if there is a session with the peer. */
    void tell(long nowNanos, PublicKey peer, Frame.DhtInbox frame);

    /**
     * Tries to reach a peer at these endpoints.
     *
     * @param agreement a random number that both hosts know, if the peer has sent a fresh call and is trying to connect
     *                  too; else null
     */
    void found(long nowNanos, PublicKey peer, List<InetSocketAddress> endpoints, @Nullable Long agreement);

    /**
     * Sends one handshake to each endpoint, and also tries from a new local port. The endpoints were passed to
     * {@link #found} before.
     */
    void tryOnce(long nowNanos, PublicKey peer, List<InetSocketAddress> endpoints);

    /** Opens many ports of this host's hard NAT towards a peer. Returns false if that is not possible now. */
    boolean holdPorts(long nowNanos, PublicKey peer, InetSocketAddress there);

    /** Searches for one of the ports that a peer holds open. Returns false if that is not possible now. */
    boolean searchPorts(long nowNanos, PublicKey peer, InetAddress there, long heldNanos);

    /** The statement by which this host gave up a key; null if it is not known. */
    @Nullable
    KeyRenewal renewal(PublicKey former);

    /** Reports a peer's statement that it has a new key. Both signatures are valid. */
    void renewed(KeyRenewal renewal);
}
