package io.meshd.stack;

/** Why a connection has failed, or a datagram was not delivered. */
public enum SocketFailure {
    /** Nobody listens on the port. */
    REFUSED,
    /** A rule forbids it. */
    PROHIBITED,
    UNREACHABLE,
    RESET,
    TIMED_OUT,
    /** This host has ended it. */
    ABORTED
}
