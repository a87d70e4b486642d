package io.meshd.protocol;

import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Where datagrams for a peer are sent: an address, or a relay that forwards them. */
public sealed interface Endpoint {
    /** The number of the main UDP socket, which is always open. */
    int ONE_PORT = 0;

    /**
     * An address that datagrams reach directly: over UDP, or over a TCP connection where networks block UDP.
     *
     * @param address a resolved address and port
     * @param socket  the local socket that sends them: {@link #ONE_PORT}, the number of an extra socket, or a negative
     *                number for a TCP connection
     */
    record Direct(InetSocketAddress address, int socket) implements Endpoint {
        public Direct {
            if (address.isUnresolved()) {
                throw new IllegalArgumentException("unresolved endpoint " + address);
            }
        }

        /** An address that the main UDP socket sends to. */
        public Direct(InetSocketAddress address) {
            this(address, ONE_PORT);
        }

        /** Whether datagrams go through the main UDP socket. Only then is the address alone of use to others. */
        public boolean isByOnePort() {
            return socket == ONE_PORT;
        }

        /** Whether this is a TCP connection, which carries datagrams when UDP is blocked. */
        public boolean isByStream() {
            return socket < ONE_PORT;
        }

        /**
         * Whether a datagram can be sent there: the port must not be 0, which means that the sender wants no answer
         * (RFC 768), and the address must be that of one host. Allocates nothing, because this is checked for each
         * datagram that arrives.
         */
        public boolean isSendable() {
            InetAddress host = address.getAddress();
            return address.getPort() != 0 && !host.isAnyLocalAddress() && !host.isMulticastAddress()
                    && !host.equals(WireFormat.BROADCAST);
        }

        // A record's own two methods go through method handles, which are slow until C2 has compiled their callers.
        // These are called for each packet.
        @Override
        public boolean equals(@Nullable Object other) {
            return other == this
                    || (other instanceof Direct direct && socket == direct.socket && address.equals(direct.address));
        }

        @Override
        public int hashCode() {
            return 31 * address.hashCode() + socket;
        }

        /** Only the address, which operators know and compare. */
        @Override
        public String toString() {
            IpAddress host = IpAddress.of(address.getAddress());
            return (host.isV6() ? "[" + host + "]" : host.toString()) + ":" + address.getPort();
        }
    }

    /**
     * A peer that a relay forwards datagrams to. They travel inside the session with the relay.
     *
     * @param relay the peer that forwards
     * @param peer  the peer at the far end
     */
    record Relayed(PublicKey relay, PublicKey peer) implements Endpoint {
        @Override
        public String toString() {
            return "via " + relay.peerId().substring(0, 8);
        }
    }
}
