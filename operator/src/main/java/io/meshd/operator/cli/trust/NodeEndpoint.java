package io.meshd.operator.cli.trust;

import io.meshd.config.InterfaceAddress;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.ControlRequest;
import io.meshd.operator.control.DhtReport;
import io.meshd.operator.control.NetcheckReport;
import io.meshd.operator.plan.ComparedSetup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint at which WireGuard devices can reach this node.
 *
 * @param hostPort            HOST:PORT
 * @param reachabilityWarning why a device in another network may not reach it, and what helps; null if it can
 */
record NodeEndpoint(String hostPort, @Nullable String reachabilityWarning) {
    /** Addresses that are valid only inside one network: RFC 1918, RFC 6598, RFC 4193. */
    private static final List<Prefix> INSIDE = Stream
            .of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
                    "fc00::/7")
            .map(text -> Prefix.parse(text).orThrow()).toList();

    /** Whether a device that the node has not contacted can reach it; the best is first. */
    private enum Reach {
        OPEN, MAPPED, UNKNOWN, CLOSED
    }

    private record Seen(String hostPort, IpAddress address, boolean isLocal, Reach reach,
            NetcheckReport.Family family) {}

    /**
     * Finds the endpoint that the running daemon knows, else one of this host's own addresses; null if there is none.
     *
     * @param option the option by which the operator can give another endpoint
     */
    static @Nullable NodeEndpoint find(Invocation invocation, ComparedSetup node, String option)
            throws CommandException {
        int port = node.config().node().listenPort();
        try {
            port = invocation.daemon().report("status").path("listen_port").asInt(port);
            NodeEndpoint seen = seen(invocation.daemon().ask(ControlRequest.Simple.NETCHECK, NetcheckReport.class),
                    port,
                    option);
            if (seen != null) {
                return seen;
            }
        } catch (IOException | ControlException _) {
            // The daemon does not run, so use the configured port.
        }
        IpAddress own = port == 0 ? null : ownAddress(node);
        if (own == null) {
            return null;
        }
        String hostPort = text(own, port);
        return new NodeEndpoint(hostPort,
                "the address of this host on the internet is unknown, so the endpoint is its local address "
                        + hostPort + ": for a device in another network, give a reachable one with --" + option
                        + " HOST:PORT");
    }

    /** Returns the endpoint seen by other hosts that a device can reach best; null if no host has seen one. */
    static @Nullable NodeEndpoint seen(NetcheckReport report, int port, String option) {
        Seen best = report.publicEndpoints().stream().flatMap(one -> seen(report, one).stream())
                .min(Comparator.comparing(Seen::reach).thenComparing(one -> one.address.isV6())).orElse(null);
        return best == null
                ? null
                : new NodeEndpoint(best.hostPort, withDht(reachabilityWarning(best, port, option), report.dht()));
    }

    private static @Nullable String withDht(@Nullable String warning, @Nullable DhtReport dht) {
        return warning == null || dht == null || dht.state() == DhtReport.State.OFF
                ? warning
                : warning + ". A WireGuard device cannot use the DHT: it needs a host that it can reach";
    }

    private static Optional<Seen> seen(NetcheckReport report, NetcheckReport.PublicEndpoint one) {
        HostPort hostPort = HostPort.parse(one.endpoint()).orNull();
        IpAddress address = hostPort == null ? null : hostPort.address();
        if (address == null || INSIDE.stream().anyMatch(range -> range.contains(address))) {
            return Optional.empty();
        }
        NetcheckReport.Family family = report.families().get(address.isV6() ? 1 : 0);
        boolean isLocal = one.kind().equals("local");
        return Optional.of(new Seen(one.endpoint(), address, isLocal, reach(report, one, isLocal, family), family));
    }

    private static Reach reach(NetcheckReport report, NetcheckReport.PublicEndpoint one, boolean isLocal,
            NetcheckReport.Family family) {
        for (NetcheckReport.Mapping mapping : report.portMapping().mappings()) {
            if (mapping.external().equals(one.endpoint())) {
                return mapping.confirmed() ? Reach.OPEN : Reach.MAPPED;
            }
        }
        String filtering = family.nat().filtering();
        if (filtering.equals("endpoint_independent")) {
            return Reach.OPEN;
        }
        if (!filtering.equals("unknown")) {
            return Reach.CLOSED;
        }
        // A host with a public IPv4 address of its own is taken for a server, which is reachable. Home routers filter
        // incoming packets for IPv6 addresses, too.
        return isLocal && family.family().equals("ipv4") ? Reach.OPEN : Reach.UNKNOWN;
    }

    private static @Nullable String reachabilityWarning(Seen seen, int port, String option) {
        if (seen.reach == Reach.OPEN || seen.reach == Reach.MAPPED) {
            return null;
        }
        String what = seen.isLocal ? "the firewall" : "the router";
        String why = seen.reach == Reach.CLOSED
                ? what + " accepts packets only from addresses that this host has contacted, so the device gets no "
                        + "answer from "
                        + seen.hostPort
                : what + " may block packets from the device to " + seen.hostPort;
        String source = seen.family.source() == null ? "this host" : seen.family.source();
        return why + (seen.isLocal
                ? ": let it accept UDP port " + port + " to this host"
                : ": let it forward UDP port " + port + " to " + source + ", and give --" + option + " "
                        + text(seen.address, port))
                + ", or add the device on a host that it can reach";
    }

    private static String text(IpAddress address, int port) {
        return (address.isV6() ? "[" + address + "]" : address.toString()) + ":" + port;
    }

    /** Prefers IPv4, because more networks have it. */
    private static @Nullable IpAddress ownAddress(ComparedSetup node) {
        List<IpAddress> found = new ArrayList<>();
        try {
            for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
                if (device.isUp() && !device.isLoopback() && !device.isPointToPoint()) {
                    device.inetAddresses().filter(address -> isOutside(node, address)).map(IpAddress::of)
                            .forEach(found::add);
                }
            }
        } catch (SocketException _) {
            return null;
        }
        return found.stream().min(Comparator.comparing(IpAddress::isV6)).orElse(null);
    }

    private static boolean isOutside(ComparedSetup node, InetAddress address) {
        return !address.isLinkLocalAddress() && node.config().interfaceAddresses(node.key()).stream()
                .map(InterfaceAddress::network).noneMatch(range -> range.contains(IpAddress.of(address)));
    }
}
