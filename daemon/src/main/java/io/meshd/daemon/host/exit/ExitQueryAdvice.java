package io.meshd.daemon.host.exit;

import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.NameServerCheck;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells the operator when DNS queries bypass the exit node, or why names are not found, and what to do.
 *
 * @param name     of the exit node
 * @param isWanted whether the configuration sends queries through the exit node
 * @param exit     what the exit node does with queries
 * @param problem  why the rules that redirect queries cannot be loaded; empty if they can
 * @param viaUplink   configured name servers that are reached by an uplink
 * @param viaExit  configured name servers that are reached through the exit node
 * @param silent  those of them that do not answer
 */
record ExitQueryAdvice(String name, boolean isWanted, Exit exit, String problem, List<IpAddress> viaUplink,
        List<IpAddress> viaExit, List<IpAddress> silent) {
    private static final String PUBLIC = "use a public name server such as 9.9.9.9, which is reached through it";

    /** What an exit node does with queries of its peers. */
    enum Exit {
        UNKNOWN,
        ANSWERS,
        /** It has answered before, but not now. */
        LOST,
        /** Its own name servers do not answer. */
        FAILS,
        /** It is a WireGuard device, or runs a version that does not forward queries. */
        CLOSED,
        SILENT;

        static Exit of(NameServerCheck.Result result) {
            return switch (result) {
                case ANSWERS -> ANSWERS;
                case FAILS -> FAILS;
                case CLOSED -> CLOSED;
                case SILENT -> SILENT;
            };
        }

        /** Returns the state after a check with this result. */
        Exit then(Exit found) {
            return found == UNKNOWN ? this : found != ANSWERS && (this == ANSWERS || this == LOST) ? LOST : found;
        }

        /** Whether queries are to go there. They also wait for an exit node that may come back. */
        boolean mayForward() {
            return this == UNKNOWN || this == ANSWERS || this == LOST;
        }
    }

    /** The warning; null if there is nothing to say. */
    @Nullable
    String text() {
        if (!isWanted) {
            return silent.isEmpty() ? null : notFound() + ": " + PUBLIC;
        }
        if (problem.isEmpty() && exit.mayForward()) {
            if (hasOnlyLinkLocal()) {
                return "names are not found, because queries to the link-local address " + list(viaUplink)
                        + " cannot go through the exit node " + name
                        + ": add the router's IPv4 address as name server, or "
                        + PUBLIC;
            }
            return exit != Exit.LOST
                    ? null
                    : "names are not found, because the exit node " + name
                            + " does not answer DNS queries any more: run "
                            + "`meshd doctor` there, and check its name servers";
        }
        if (!silent.isEmpty()) {
            return notFound() + ": " + fix() + ", or " + PUBLIC;
        }
        return viaUplink.isEmpty()
                ? null
                : "DNS queries to " + list(viaUplink) + " leave beside the exit node " + name + ", " + reason() + ": "
                        + fix() + ", or " + PUBLIC + ". To ask these servers on purpose, set names.through_exit = "
                        + "false";
    }

    /** The warning for a container whose queries no rule in it can redirect. */
    static String fromHost(String name) {
        return "DNS queries leave beside the exit node " + name
                + ", because Docker sends them from the host: create this "
                + "container with `--dns 9.9.9.9`, or in Compose with `dns: [9.9.9.9]`. To use the host's name servers on "
                + "purpose, set names.through_exit = false";
    }

    /** Programs bind their sockets to an interface for such a server, so {@link ExitQueryRules} rejects the queries. */
    private boolean hasOnlyLinkLocal() {
        return viaExit.isEmpty() && !viaUplink.isEmpty()
                && viaUplink.stream().allMatch(server -> server.isV6() && server.toInetAddress().isLinkLocalAddress());
    }

    private String notFound() {
        return "names are not found, because " + list(silent) + " does not answer queries that come through the exit "
                + "node " + name;
    }

    private static String list(List<IpAddress> servers) {
        return servers.stream().map(IpAddress::toString).collect(Collectors.joining(" and "));
    }

    private String reason() {
        if (!problem.isEmpty()) {
            return "because this host cannot redirect them (" + problem + ")";
        }
        return exit == Exit.FAILS
                ? "because the name servers of " + name + " do not answer"
                : "which does not answer them";
    }

    private String fix() {
        if (!problem.isEmpty()) {
            return "install nftables";
        }
        return switch (exit) {
            case FAILS -> "correct /etc/resolv.conf on " + name;
            case SILENT -> "update meshd on " + name + ", and let its firewall accept UDP and TCP port "
                    + DnsServer.EXIT_PORT + " from the mesh";
            default -> "update meshd on " + name;
        };
    }
}
