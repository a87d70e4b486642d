package io.meshd.nat;

import java.util.Locale;

/**
 * How this node learned an endpoint of a peer.
 *
 * <p>The order is that in which candidates are kept when room is short, and tried while nothing else is known of them.
 */
public enum CandidateKind {
    /** The operator configured it. */
    CONFIGURED,
    /** A seed's address, from any of the sources of seeds. */
    SEED,
    /** Local discovery found it. */
    LAN,
    /** The peer reports it as an address of one of its interfaces. */
    LOCAL,
    /** The peer's router maps this port, and another peer has confirmed it. */
    PORT_MAPPED,
    /** A third party saw the peer there: another peer, or a STUN server. */
    REFLEXIVE,
    /** The peer has named it in the DHT. */
    DHT,
    /** An authenticated packet that passed the replay window came from there. */
    OBSERVED,
    /** It worked in an earlier run of this daemon. */
    REMEMBERED,
    /** The peer's signed record names it. */
    RECORD,
    /** A TCP connection to the peer, used because UDP does not reach it. */
    TCP,
    /** A relay carries the packets. */
    RELAY;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Returns the name in lower case, as operators see it. */
    public String label() {
        return label;
    }

    /** Whether others reported the address, so that this host has neither seen nor configured it itself. */
    boolean isHearsay() {
        return switch (this) {
            case LOCAL, PORT_MAPPED, REFLEXIVE, DHT, RECORD -> true;
            case CONFIGURED, SEED, LAN, OBSERVED, REMEMBERED, TCP, RELAY -> false;
        };
    }
}
