package io.meshd.netio.netlink;

import io.meshd.netio.SocketAddresses;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rule that selects the routing table for a packet (ip-rule(8)), with the fields that default routes over a tunnel
 * need.
 *
 * @param isV6                 whether it is for IPv6 instead of IPv4
 * @param priority             the kernel tries rules with a smaller priority first; -1 lets it choose one before all
 *                             present rules
 * @param mark                 firewall mark of the packets that it matches, if {@code mask} is not 0
 * @param mask                 which bits of the mark are compared; 0 matches every packet
 * @param inverted             whether it matches the packets that do not meet the other conditions
 * @param table                the table to look in
 * @param suppressPrefixLength ignores routes of the table with at most this prefix length: 0 ignores its default route;
 *                             -1 ignores none
 * @param protocol             which program installed it
 * @param action               FR_ACT_*: 1 looks in the table, 2 jumps to {@code target}, 3 does nothing
 * @param source               first address of the range that packets must come from; null matches every packet
 * @param sourceLength         prefix length of {@code source}
 * @param target               priority of the rule to jump to
 * @param destination          first address of the range to which packets must go; null matches every packet. This and
 *                             the next are only in rules that the kernel lists, not in those that this program adds
 * @param destinationLength    prefix length of {@code destination}
 * @param isForSome            whether it has a further condition, such as an interface, a user or a port
 * @param isLocal              whether it matches only packets that this host sends itself
 * @param port                 the one source port that it matches, in rules of this program for UDP; 0 for none
 */
public record RoutingRule(boolean isV6, int priority, int mark, int mask, boolean inverted, int table,
        int suppressPrefixLength, int protocol, int action, @Nullable InetAddress source, int sourceLength,
        int target, @Nullable InetAddress destination, int destinationLength, boolean isForSome, boolean isLocal,
        int port) {
    /**
     * The first priority of this program's rules. They come before the rule for the main table, 32766, and before those
     * that the kernel numbers itself for other programs.
     */
    public static final int OWN_PRIORITY = 31_790;
    private static final int OWN_PRIORITIES = 10;
    /**
     * Firewall mark of this program's own datagrams, which exempts them from a default route over the mesh. Others match
     * single bits of a mark, and would take these datagrams for theirs: Kubernetes 0xc000, mwan3 0x3f00, Cilium 0xf00,
     * Calico and Tailscale the upper half, Amazon's network plugin 0x80.
     */
    public static final int OWN_MARK = 0x6d;
    /** The mark of older versions, which rules of the host's operator can still name. */
    public static final int OLDER_MARK = 0x6d65_7368;

    /**
     * When systemd-networkd starts, it removes the rules of all other programs (ManageForeignRoutingPolicyRules), except
     * those with this protocol.
     */
    private static final int PROTOCOL = Route.KERNEL_PROTOCOL;
    static final int TO_TABLE = 1;
    static final int GO_TO = 2;
    static final int NOP = 3;

    /** A rule for packets from any address that looks in a table. */
    public RoutingRule(boolean isV6, int priority, int mark, int mask, boolean inverted, int table,
            int suppressPrefixLength, int protocol, int action) {
        this(isV6, priority, mark, mask, inverted, table, suppressPrefixLength, protocol, action, null, 0, 0, null, 0,
                false, false, 0);
    }

    /**
     * Packets from a range of source addresses skip all rules before the one with the priority {@code target}.
     *
     * @param isLocal only packets that this host sends itself. As long as such a packet has no source address yet, it
     *                matches 0.0.0.0/32 in IPv4, and no range in IPv6
     */
    public static RoutingRule skip(InetAddress source, int length, boolean isLocal, int target) {
        return new RoutingRule(SocketAddresses.isV6(source), -1, 0, 0, false, 0, -1, PROTOCOL, GO_TO, source, length,
                target, null, 0, false, isLocal, 0);
    }

    /** Packets without this mark use {@code table}: the first rule of wg-quick(8). */
    public static RoutingRule unmarked(boolean isV6, int mark, int table) {
        return new RoutingRule(isV6, -1, mark, -1, true, table, -1, PROTOCOL, TO_TABLE);
    }

    /**
     * Datagrams that this host sends from a UDP port look in {@code table} first. So does {@code rp_filter} for those that
     * arrive at it, but only if some rule with a port is for all interfaces ({@code fib_rule_requires_fldissect}). IPv4
     * therefore gets a second rule, which does nothing.
     */
    public static List<RoutingRule> fromPort(boolean isV6, int port, int table) {
        return (isV6 ? Stream.of(TO_TABLE) : Stream.of(TO_TABLE, NOP))
                .map(action -> new RoutingRule(isV6, -1, 0, 0, false,
                        table, -1, PROTOCOL, action, null, 0, 0, null, 0, true, action == TO_TABLE, port))
                .toList();
    }

    /** All packets use the main table except for its default route: the second rule of wg-quick(8). */
    public static RoutingRule mainWithoutDefault(boolean isV6) {
        return new RoutingRule(isV6, -1, 0, 0, false, Route.MAIN_TABLE, -1, PROTOCOL, TO_TABLE).withoutDefault();
    }

    /** Packets from this source address skip all rules before the one with the priority {@code target}. */
    public static RoutingRule skip(InetAddress source, int target) {
        return skip(source, source.getAddress().length * 8, false, target);
    }

    /** Packets with this mark skip all rules before the one with the priority {@code target}. */
    public static RoutingRule skipMarked(boolean isV6, int mark, int target) {
        return new RoutingRule(isV6, -1, mark, -1, false, 0, -1, PROTOCOL, GO_TO, null, 0, target, null, 0, false,
                false, 0);
    }

    /** A rule without effect, as the target of {@link #skip}. */
    public static RoutingRule landing(boolean isV6) {
        return new RoutingRule(isV6, -1, 0, 0, false, 0, -1, PROTOCOL, NOP);
    }

    /** The same rule, which ignores a default route of its table unless that rejects packets. */
    public RoutingRule withoutDefault() {
        return suppressing(0);
    }

    /** The same rule, which ignores routes with at most this prefix length unless they reject packets. */
    public RoutingRule suppressing(int length) {
        return new RoutingRule(isV6, priority, mark, mask, inverted, table, length, protocol, action, source,
                sourceLength,
                target, destination, destinationLength, isForSome, isLocal, port);
    }

    /** The same rule with another priority. */
    public RoutingRule at(int other) {
        return new RoutingRule(isV6, other, mark, mask, inverted, table, suppressPrefixLength, protocol, action, source,
                sourceLength, target, destination, destinationLength, isForSome, isLocal, port);
    }

    /** The same rule for packets with another mark. */
    public RoutingRule marked(int other) {
        return new RoutingRule(isV6, priority, other, mask, inverted, table, suppressPrefixLength, protocol, action,
                source, sourceLength, target, destination, destinationLength, isForSome, isLocal, port);
    }

    /** Whether this program installed it for an exit node. */
    public boolean isOwn() {
        return isOlder() || (protocol == PROTOCOL && priority >= OWN_PRIORITY
                && priority < OWN_PRIORITY + OWN_PRIORITIES);
    }

    /** Whether an older version of this program installed it. */
    public boolean isOlder() {
        return protocol == Route.OWN_PROTOCOL;
    }

    @Override
    public String toString() {
        return (isV6 ? "-6 " : "-4 ") + (inverted ? "not " : "")
                + (source == null ? "" : "from " + source.getHostAddress() + "/" + sourceLength + " ")
                + (isLocal ? "iif lo " : "")
                + (port == 0 ? "" : "sport " + port + " ")
                + (mask == 0 ? "" : "fwmark 0x" + Integer.toHexString(mark) + " ")
                + switch (action) {
                    case GO_TO -> "goto " + target;
                    case NOP -> "nop";
                    default -> "table " + Integer.toUnsignedString(table);
                }
                + (suppressPrefixLength < 0 ? "" : " suppress_prefixlength " + suppressPrefixLength);
    }
}
