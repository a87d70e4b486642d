package io.meshd.operator.doctor;

import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.netlink.RoutingRule;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a packet that firewall rules examine, as far as they are known.
 *
 * @param isV6     whether it is an IPv6 packet
 * @param in       the interface on which it arrived; empty if it is from this host
 * @param out      the interface on which it leaves; empty if it is for this host
 * @param protocol "udp", "tcp", or "icmp" for an echo of either family
 * @param dport    destination port; 0 if it may be any
 * @param sport    source port; 0 if it may be any
 * @param isNew    whether it begins a connection; otherwise it belongs to an existing one
 * @param from     source address; null if it may be any
 * @param to       destination address; null if it may be any
 */
record InspectedPacket(boolean isV6, String in, String out, String protocol, int dport, int sport, boolean isNew,
        @Nullable IpAddress from, @Nullable IpAddress to) {
    /** An interface that meets no condition, not even a negated one. */
    static final String UNKNOWN = "?";
    private static final String ICMP = "icmp";
    private static final String ICMP_V6 = "ipv6-icmp";

    /** A packet from any address. */
    InspectedPacket(boolean isV6, String in, String out, String protocol, int dport, int sport, boolean isNew,
            @Nullable IpAddress to) {
        this(isV6, in, out, protocol, dport, sport, isNew, null, to);
    }

    /** A packet from and to any address. */
    InspectedPacket(boolean isV6, String in, String out, String protocol, int dport, int sport, boolean isNew) {
        this(isV6, in, out, protocol, dport, sport, isNew, null);
    }

    @Nullable
    String knownIn() {
        return in.equals(UNKNOWN) ? null : in;
    }

    @Nullable
    String knownOut() {
        return out.equals(UNKNOWN) ? null : out;
    }

    String state() {
        return isNew ? "new" : "established";
    }

    /** Whether the daemon has changed its destination, as for the queries of devices and those for an exit node. */
    boolean isRedirected() {
        return dport == DnsServer.OWN_PORT || (in.isEmpty() && dport == DnsServer.EXIT_PORT);
    }

    /**
     * Whether it surely lacks this mark, by which another VPN knows its own datagrams. Earlier rules often mark packets
     * that arrive, so only those of this host count.
     */
    boolean lacksMark(long mark) {
        return in.isEmpty() && mark != 0 && mark != RoutingRule.OWN_MARK;
    }

    /** The name of the protocol in firewall rules. */
    String transport() {
        return protocol.equals(ICMP) && isV6 ? ICMP_V6 : protocol;
    }

    /** The kernel's type of the destination address: "local" if the packet is for this host, otherwise "unicast". */
    String destinationType() {
        return out.isEmpty() ? "local" : "unicast";
    }

    /** Whether it is an echo request, as {@code ping} sends it, and not a reply. */
    boolean isEchoRequest() {
        return protocol.equals(ICMP) && isNew;
    }

    boolean isEchoReply() {
        return protocol.equals(ICMP) && !isNew;
    }
}
