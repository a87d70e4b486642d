package io.meshd.daemon.report;

import io.meshd.control.HistoryReport.LineState;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.HostAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tells the history what {@code NetworkCheck} and the kernel know of this host's own network. Any thread. */
public final class HostSurroundings implements HistorySampler.Surroundings {
    private static final Path ARP = Path.of("/proc/net/arp");
    private static final int FLAGS_COLUMN = 2;

    private volatile List<Prefix> links = List.of();
    private volatile List<Gateway> gateways = List.of();
    /** A host that never had a router does not miss it. */
    private volatile boolean hadGateway;
    private volatile boolean hasAddress = true;

    /** Sets the host's addresses outside the mesh, and its default routers. */
    public void follow(List<HostAddress> addresses, List<Gateway> routers) {
        links = addresses.stream().map(HostAddress::address)
                .map(local -> Prefix.around(IpAddress.of(local.address()), local.length())).toList();
        hasAddress = !addresses.isEmpty();
        gateways = routers;
        hadGateway = hadGateway || !routers.isEmpty();
    }

    @Override
    public boolean isOnLink(InetAddress address) {
        IpAddress wanted = IpAddress.of(address);
        return address.isLoopbackAddress() || links.stream().anyMatch(link -> link.contains(wanted));
    }

    @Override
    public @Nullable LineState fault() {
        List<Gateway> routers = gateways;
        if (!hasAddress || (hadGateway && routers.isEmpty())) {
            return LineState.NO_NETWORK;
        }
        try {
            // The router in use comes first.
            return !routers.isEmpty()
                    && isUnresolved(routers.getFirst().router(), Files.readAllLines(ARP, StandardCharsets.ISO_8859_1))
                            ? LineState.NO_ROUTER
                            : null;
        } catch (IOException _) {
            return null;
        }
    }

    /** Whether the kernel asks in vain for the hardware address of a router; see proc_net(5). */
    static boolean isUnresolved(InetAddress router, List<String> table) {
        List<String> flags = table.stream().map(line -> line.split("\\s+", -1))
                .filter(columns -> columns.length > FLAGS_COLUMN && columns[0].equals(router.getHostAddress()))
                .map(columns -> columns[FLAGS_COLUMN]).toList();
        return !flags.isEmpty() && flags.stream().allMatch("0x0"::equals);
    }
}
