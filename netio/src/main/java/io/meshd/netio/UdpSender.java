package io.meshd.netio;

/** Sends datagrams from a {@link UdpPort}. Belongs to one thread; a port can have any number of senders. */
public sealed interface UdpSender permits LinuxUdpSender, JdkUdpSender {
    /** Sends one datagram. */
    default SendOutcome send(UdpTarget target, byte[] datagram, int trafficClass) {
        return send(target, datagram, 0, datagram.length, datagram.length, trafficClass, false);
    }

    /**
     * Sends {@code length} bytes as datagrams of {@code segmentSize} bytes each; the last one may be shorter.
     *
     * @param trafficClass TOS or traffic class byte of the outer header
     * @param dontFragment whether a datagram that is too big for the path is refused or lost instead of fragmented
     */
    SendOutcome send(UdpTarget target, byte[] buffer, int offset, int length, int segmentSize, int trafficClass,
            boolean dontFragment);

    /** Number of system calls so far. */
    long calls();

}
