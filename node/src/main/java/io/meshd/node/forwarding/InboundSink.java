package io.meshd.node.forwarding;

import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.Peer;

/** Takes the results of processing datagrams from the network. Each instance belongs to one thread. */
public interface InboundSink {
    /** Returns the array into which the next datagram is decrypted. */
    byte[] room();

    /**
     * Returns the offset in {@link #room} at which the packet begins. There is room for the largest packet after it.
     */
    int at();

    /**
     * Notes an authentic message that has not arrived before. If it contains a packet for the host, {@link #opened}
     * follows.
     *
     * @param session see {@link io.meshd.tunnel.DataPath#session}
     * @param counter see {@link io.meshd.tunnel.DataPath#counter}
     */
    default void received(Peer from, int session, long counter) {}

    /** Takes an IP packet of this length, which is in {@link #room}. */
    void opened(int length);

    /**
     * Takes frames, or a device's answer to a delay probe; the array then belongs to the sink. Returns false when the
     * sink has no room for them.
     */
    boolean frames(Peer from, Endpoint via, byte[] packet);

    /** Returns whether so many handshakes wait for the node thread that senders must prove their addresses. */
    boolean isUnderLoad();

    /** Returns how long the present datagram has waited in the socket; 0 if that is unknown. */
    default long waitedNanos() {
        return 0;
    }

    /** Sends a cookie reply to the present datagram, by the socket that received it. */
    void cookieReply(Endpoint to, byte[] reply);

    /**
     * Takes a handshake message that {@link io.meshd.tunnel.HandshakeFilter} accepted, for the node thread; the array
     * then belongs to the sink. Returns false when the sink has no room for it.
     */
    boolean handshake(byte[] datagram, Endpoint from);

    /** Returns the sink for frames that this node forwards as a relay, or sends back through a relay. */
    OutboundSink onward();

    /**
     * Takes a message of STUN or of the DHT for the node thread; the array then belongs to the sink. Returns false when
     * the sink has no room for it.
     */
    boolean plain(byte[] datagram, Endpoint from);
}
