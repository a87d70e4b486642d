package io.meshd.daemon.host.exit;

import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.RoutingRule;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Rules of nftables that send DNS queries of this host and its containers to the exit node, whatever program asks.
 *
 * <p>They concern queries that would leave by an interface to other networks, and those to servers that do not answer
 * through the exit node. Queries that cannot go to the exit node are rejected. Destination NAT of other programs, such
 * as that of Docker and Kubernetes, comes first and stays.
 *
 * @param device  name of the mesh's interface
 * @param uplinks names of the interfaces to other networks
 * @param exits   the exit node's addresses in the mesh, at most one for each family
 * @param silent  name servers that do not answer through the exit node
 * @param known   if not empty, queries that would leave by any other interface are rejected too
 */
record ExitQueryRules(String device, Set<String> uplinks, List<IpAddress> exits, Set<IpAddress> silent,
        Set<String> known) {
    /** UDP to this port of a silent server goes to its port 53, so that {@link ExitProbe} notices when it answers again. */
    static final int PROBE_PORT = 21852;

    ExitQueryRules {
        uplinks = Set.copyOf(uplinks);
        exits = List.copyOf(exits);
        silent = Set.copyOf(silent);
        known = Set.copyOf(known);
    }

    ExitQueryRules(String device, Set<String> uplinks, List<IpAddress> exits, Set<IpAddress> silent) {
        this(device, uplinks, exits, silent, Set.of());
    }

    /** The rules for the time without a daemon, when nobody can tell whether a new interface is an uplink. */
    ExitQueryRules closedExcept(Set<String> interfaces) {
        return new ExitQueryRules(device, uplinks, exits, silent, interfaces);
    }

    private static String family(boolean isV6) {
        return isV6 ? "ip6" : "ip";
    }

    /** The rules of a family. */
    Firewall.Table table(boolean isV6) {
        String byUplink = "oifname " + Firewall.names(new TreeSet<>(uplinks));
        IpAddress exit = exits.stream().filter(address -> address.isV6() == isV6).findFirst().orElse(null);
        List<String> silentServers = silent.stream().filter(server -> server.isV6() == isV6).map(IpAddress::toString)
                .sorted()
                .toList();
        String toSilent = silentServers.isEmpty() ? "" : family(isV6) + " daddr " + Firewall.set(silentServers);
        String probe = toSilent.isEmpty() ? "" : toSilent + " udp dport " + PROBE_PORT + " dnat to :53";
        // An interface-bound socket, which a link-local server needs, cannot send into the mesh.
        String bound = isV6 ? "ip6 daddr fe80::/10 accept" : "";
        String ofDaemon = "meta mark 0x" + Integer.toHexString(RoutingRule.OWN_MARK) + " accept";
        // Peers may ask a name server in a network that this host claims.
        String ofPeers = "iifname " + Firewall.names(List.of(device, KernelWireGuard.nameBeside(device))) + " accept";
        // Queries with destination NAT go to containers.
        String byUnknown = known.isEmpty()
                ? ""
                : "\nct status dnat accept\n" + reject("oifname != " + Firewall.names(new TreeSet<>(known)));
        return new Firewall.Table(family(isV6), InternetAccess.QUERIES_TABLE,
                Firewall.chain("own", "nat hook output priority -90",
                        List.of(ofDaemon, bound, probe, redirect(byUplink, exit), redirect(toSilent, exit)))
                        + Firewall.chain("passed", "nat hook prerouting priority -90",
                                List.of(ofPeers, "fib daddr type local accept",
                                        redirect("fib daddr . mark " + byUplink, exit), redirect(toSilent, exit)))
                        + Firewall.chain("source", "nat hook postrouting priority 90", List.of(source(byUplink, exit)))
                        + Firewall.chain("closed_own", "filter hook output priority 10",
                                List.of(ofDaemon, reject(byUplink) + byUnknown))
                        + Firewall.chain("closed_passed", "filter hook forward priority 10",
                                List.of(ofPeers, reject(byUplink) + byUnknown)));
    }

    private static String redirect(String matching, @Nullable IpAddress exit) {
        if (matching.isEmpty() || exit == null) {
            return "";
        }
        String to = " dport 53 dnat to " + (exit.isV6() ? "[" + exit + "]" : exit) + ":" + DnsServer.EXIT_PORT + "\n";
        return matching + " udp" + to + matching + " tcp" + to;
    }

    /** The exit node accepts only packets with this host's address in the mesh. */
    private static String source(String byUplink, @Nullable IpAddress exit) {
        if (exit == null) {
            return "";
        }
        String redirected = "ct status dnat " + family(exit.isV6()) + " daddr " + exit;
        return redirected + " " + byUplink + " drop\n" + redirected + " masquerade";
    }

    /** Also ends connections that began before these rules were loaded. */
    private static String reject(String matching) {
        return matching + " udp dport 53 reject\n" + matching + " tcp dport 53 reject with tcp reset";
    }
}
