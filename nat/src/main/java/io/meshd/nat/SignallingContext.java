package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.SignalCandidate;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells {@code Signalling} about the node's other parts. Called on the owner thread; answers describe the present
 * state.
 */
public interface SignallingContext {
    /** Whether packets wait for a session with a peer, or flow to it. */
    boolean isWanted(PublicKey peer);

    /** Whether a peer is known to run. */
    default boolean isPresent(PublicKey peer) {
        return true;
    }

    /** Whether there is a session with a peer. */
    boolean hasSession(PublicKey peer);

    /** Replaces the session with a peer by a handshake, if no path works and nothing arrives in it. */
    void replaceSilentSession(PublicKey peer, Outbox out);

    /** Returns the peers that can pass on a signal for a peer: others with a session that works, best first. */
    List<PublicKey> messengers(PublicKey to);

    /**
     * Returns those {@link #messengers} that share the public address at which a peer was last reached, if this node is a
     * standby relay. After a restart without the marked relay, a host behind a hard NAT has sessions only with them.
     */
    default List<PublicKey> messengersBehindSameNat(PublicKey to) {
        return List.of();
    }

    /**
     * Returns a peer that can take a signal further, and whose key is nearer to the receiver's than this node's; null if
     * there is none. It is not the signal's author.
     */
    default @Nullable PublicKey nextMessenger(Frame.Signal signal) {
        return null;
    }

    /** Returns the endpoints at which this node may be reached, best first: at most 16. */
    List<SignalCandidate> ownCandidates();

    /** Whether nodes of the DHT tell this node its public address. They notice a new one sooner than a neighbour. */
    default boolean usesDht() {
        return false;
    }

    /** Takes the public address of a peer in the same private network for that of this node. Says whether it is news. */
    default boolean learnNatAddress(InetAddress address) {
        return false;
    }

    /** Returns how the NAT of this node maps ports. */
    MappingBehaviour mapping();

    /** Returns what identifies the present network: this node's own addresses, and those at which others see it. */
    Set<InetAddress> network();

    /** Returns the difference from one port of this node's NAT to the next; 0 if the ports have no known order. */
    int portStep();

    /** Whether this relay is only a member that relays as a last resort, and so is no reason to do without a search. */
    boolean isFallbackRelay(PublicKey relay);

    /** Whether a third host lacks a relay, which a direct path to this peer could give it. Relays use no other relays. */
    boolean isNeededForRelaying(PublicKey peer);

    /** Whether this node is a standby relay, or would be one in a crowd. */
    default boolean offersStandby() {
        return false;
    }

    /** The same for a peer. */
    default boolean offersStandby(PublicKey peer) {
        return false;
    }

    /** Whether this node keeps a session with each member of a crowd, and would relay for them as a last resort. */
    default boolean isStandbyRelay() {
        return false;
    }
}
