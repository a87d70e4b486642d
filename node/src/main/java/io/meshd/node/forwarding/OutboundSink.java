package io.meshd.node.forwarding;

import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.Peer;
import org.jspecify.annotations.Nullable;

/** Takes the results of processing inner packets from the host. Each instance belongs to one thread. */
public interface OutboundSink {
    /** Returns the array into which the next datagram is encrypted. */
    byte[] room();

    /**
     * Returns the offset in {@link #room} at which the datagram begins. There is room for the largest datagram after
     * it.
     */
    int at();

    /**
     * Takes an encrypted datagram, which is in {@link #room}.
     *
     * @param standby      a second endpoint that gets a copy of the same bytes, or null
     * @param trafficClass the outer TOS byte
     */
    void sealed(Endpoint to, @Nullable Endpoint standby, int length, int trafficClass);

    /** Takes a packet that must wait for a session; the array belongs to the sink. */
    void stage(Peer to, byte[] packet);

    /** Takes a packet that is too large for its path and must be fragmented; the array belongs to the sink. */
    void divide(Peer to, byte[] packet);

    /** Takes an ICMP error for the host; the array belongs to the sink. */
    void answer(byte[] packet);
}
