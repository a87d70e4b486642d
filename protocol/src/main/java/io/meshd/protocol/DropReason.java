package io.meshd.protocol;

/** Why input was dropped. Each constant is a counter; no dropped packet causes a log line. */
public enum DropReason {
    /** An inner packet to an address that no reachable peer owns. */
    UNKNOWN_ROUTE,
    /** A handshake or frame from a key that is not trusted. */
    UNAUTHORIZED_PEER,
    /** An inner packet from an address that the sending peer does not own. */
    UNAUTHORIZED_SOURCE,
    /** An inner packet to an address that this host neither has in this mesh nor claims, nor knows of a peer. */
    UNAUTHORIZED_DESTINATION,
    /**
     * An ICMP error about a packet that did not go from its receiver to the sending peer, or an ICMP message by which
     * only routers speak.
     */
    UNRELATED_ICMP,
    /** An inner packet that begins a connection or flow which the sending peer may not begin with this host. */
    NOT_ACCEPTED,
    /** Data for a receiver index without a live session, or data to send when no session can be expected. */
    NO_SESSION,
    /** A counter or timestamp that was used before. */
    REPLAY,
    /** A second copy of a datagram that was sent over two paths. */
    DUPLICATE,
    /** Bytes that are not a valid message, or that have a wrong authentication tag. */
    MALFORMED,
    /** A handshake message with a wrong {@code mac1}. */
    BAD_MAC,
    /** More handshakes than one source may send. */
    RATE_LIMITED,
    /** A bounded queue or table was full. */
    OVERFLOW,
    /** An inner packet that is larger than the path carries. The sender is told to send smaller ones. */
    TOO_BIG,
    /** A frame of a type that this version does not know. */
    UNKNOWN_FRAME,
    /** A packet that waited too long in the send queue of a full line. Its loss tells the sender to slow down. */
    SEND_QUEUE
}
