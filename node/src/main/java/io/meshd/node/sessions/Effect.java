package io.meshd.node.sessions;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.nat.CandidateKind;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.tunnel.Peer;
import org.jspecify.annotations.Nullable;

/**
 * A request from one part of a node to another. {@code MeshNode} carries it out after the requesting part has returned.
 */
public sealed interface Effect {
    /** Sends a frame, by the path in use when {@code via} is null. */
    record Send(PublicKey peer, @Nullable Endpoint via, Frame frame) implements Effect {}

    /** Requests a session, and tries this endpoint too if there is one. */
    record Connect(PublicKey peer, @Nullable Endpoint at, CandidateKind kind) implements Effect {}

    /** Replaces a working session with a new one. */
    record Renew(PublicKey peer) implements Effect {}

    /** Reports an event to the other parts. */
    record Tell(Event event) implements Effect {}

    // The rest are inputs that the node thread found in packets that it processed itself.

    /** Passes frames to the node itself. They reached this host at {@code arrivedNanos}. */
    record TakeFrames(long arrivedNanos, Peer from, Endpoint via, Bytes packet) implements Effect {}

    /** Passes on a handshake message that the handshake filter has accepted. */
    record TakeHandshake(Bytes datagram, Endpoint from) implements Effect {}

    /** Passes on a message of STUN or of the DHT. */
    record TakePlain(Bytes datagram, Endpoint from) implements Effect {}

    /** Keeps an inner packet until there is a session. */
    record Stage(Peer to, Bytes packet) implements Effect {}

    /** Fragments an inner packet that is too large for its path. */
    record Divide(Peer to, Bytes packet) implements Effect {}
}
