package io.meshd.netio;

import java.net.InetSocketAddress;

/**
 * Sends datagrams that only open a port of this host's NAT. The next router that runs Linux drops them, and remembers
 * nothing of them.
 *
 * <p>They have the IP option for timestamps (RFC 791 section 3.1), with no room for any, and with a counter of hosts
 * that found no room. The counter allows only for the own routers. Linux checks IP options after it has looked up the
 * connection of a packet, but before it delivers the packet to itself, and remembers only what was forwarded or
 * delivered. Many other routers drop all packets with options. If this host's own one does, the port stays closed.
 *
 * <p>Belongs to one thread.
 */
public final class NatOpener {
    private static final byte TIMESTAMPS = 68;
    private static final int OVERFLOWS_MAX = 15;

    private final NativeMemory content = new NativeMemory(1);
    private final MessageHeader header = new MessageHeader(content);

    /** Makes so many own routers let in what comes from this IPv4 endpoint to the socket. A failure counts as loss. */
    public void send(UdpSocket from, InetSocketAddress towards, int routers) {
        // Type, length, position of the next timestamp, and the hosts without room.
        byte[] option = {TIMESTAMPS, 4, 5, (byte) ((OVERFLOWS_MAX - routers) << 4)};
        UdpTarget target = UdpTarget.of(towards);
        // The JDK cannot send IP options.
        if (!(from instanceof LinuxUdpSocket socket) || target.isV6 || socket.isV6() || !socket.fd().tryAcquire()) {
            return;
        }
        try {
            int addressLength = SocketAddresses.write(header.buffer(), MessageHeader.ADDRESS_AT, false, target.high,
                    target.low, target.port, target.scope);
            int controlLength = ControlMessages.writeOptions(header.buffer(), MessageHeader.CONTROL_AT,
                    option);
            header.beforeSend(addressLength, controlLength, 1);
            int _ = socket.sendmsg(header.address(), false);
        } finally {
            socket.fd().release();
        }
    }
}
