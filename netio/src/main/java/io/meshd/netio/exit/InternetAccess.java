package io.meshd.netio.exit;

import io.meshd.netio.host.Container;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.HostNftables;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells whether stopped daemons keep this host's internet access closed, because it must go through an exit node, and
 * opens it.
 */
public final class InternetAccess {
    /** The file in a daemon's state that tells {@code meshd-closed.service} to close the way at boot. */
    public static final String BOOT_FILE = "exit_node";

    /** The command that opens the internet. The host of a container has no meshd. */
    public static final String OPEN = Container.isPresent() && !Container.hasThisOwnNetwork()
            ? "docker run --rm --network host --cap-add NET_ADMIN IMAGE down --open"
            : "meshd down --open";
    /** What the operator must know when a daemon has stopped. */
    public static final String CLOSED = "internet traffic stays blocked, because this host uses an exit node: to open it "
            + "until the next start, run `" + OPEN + "`";
    /** The table of nftables for what the host forwards while it uses an exit node. */
    public static final String FORWARDING_TABLE = "meshd_published";
    /** The one that counts these packets. */
    public static final String COUNTING_TABLE = "meshd_exit_counters";
    /** The one for DNS queries, in each family. */
    public static final String QUERIES_TABLE = "meshd_dns";

    private InternetAccess() {}

    /** Whether the internet is closed and no daemon runs that could open it. False if that cannot be read. */
    public static boolean isClosed() {
        try (Netlink netlink = Netlink.open()) {
            return isClosed(netlink.rules(), DefaultRoutes.ownRoutes(netlink), netlink.links());
        } catch (IOException _) {
            return false;
        }
    }

    /** Does the same for a host with these rules, routes and interfaces. */
    public static boolean isClosed(List<RoutingRule> rules, List<Route> routes, List<Link> links) {
        Set<Integer> running = running(links);
        return rules.stream().anyMatch(DefaultRoutes::isIntoMesh) && routes.stream().filter(DefaultRoutes::isOwn)
                .noneMatch(route -> route.type() == RouteType.UNICAST && running.contains(route.interfaceIndex()));
    }

    private static Set<Integer> running(List<Link> links) {
        return links.stream().filter(link -> !DefaultRoutes.isStopped(link)).map(Link::index)
                .collect(Collectors.toSet());
    }

    /**
     * Removes everything that stopped daemons left to close the way.
     *
     * @return whether the internet is open; false if another daemon still uses an exit node
     */
    public static boolean open() throws IOException {
        try (Netlink netlink = Netlink.open(); HostNftables nftables = new HostNftables()) {
            boolean isOpen = open(netlink);
            if (isOpen) {
                boolean _ = removeTables(new Firewall(nftables));
            }
            return isOpen;
        } catch (NetlinkException e) {
            throw e.isForbidden() ? new IOException("only root can open the internet access", e) : e;
        }
    }

    /** Removes all nftables tables for an exit node, and returns whether they are gone. */
    public static boolean removeTables(Firewall firewall) {
        return firewall.remove("inet " + FORWARDING_TABLE, "inet " + COUNTING_TABLE, "ip " + QUERIES_TABLE,
                "ip6 " + QUERIES_TABLE);
    }

    /** Whether the rules that redirect or reject DNS queries are loaded. */
    public static boolean hasQueryRules() {
        try (HostNftables nftables = new HostNftables()) {
            return nftables.tables().contains(QUERIES_TABLE);
        }
    }

    /** Whether there are tables for an exit node although no daemon uses one. A saved firewall brings them back. */
    public static boolean hasUnusedTables(Nftables nftables, RoutingConfiguration routing) throws IOException {
        return Stream.of(FORWARDING_TABLE, COUNTING_TABLE, QUERIES_TABLE).anyMatch(nftables.tables()::contains)
                && routing.rules().stream().noneMatch(DefaultRoutes::isIntoMesh)
                && DefaultRoutes.ownRoutes(routing).isEmpty();
    }

    static boolean open(RoutingConfiguration netlink) throws IOException {
        List<Link> links = netlink.links();
        Set<Integer> running = running(links);
        List<Route> defaults = DefaultRoutes.ownRoutes(netlink);
        boolean isOpen = defaults.stream().noneMatch(route -> route.type() == RouteType.UNICAST
                && running.contains(route.interfaceIndex()));
        if (isOpen) {
            for (RoutingRule rule : DefaultRoutes.inOrderOfRemoval(netlink.rules())) {
                if (rule.isOwn()) {
                    netlink.deleteRule(rule);
                }
            }
            for (Route route : defaults) {
                netlink.deleteRoute(route);
            }
        }
        for (Link link : links) {
            if (DefaultRoutes.isStopped(link) && (link.name().equals(DefaultRoutes.BOOT_INTERFACE)
                    || defaults.stream().anyMatch(route -> route.interfaceIndex() == link.index()))) {
                netlink.deleteLink(link.index());
            }
        }
        return isOpen;
    }
}
