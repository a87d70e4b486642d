package io.meshd.daemon.host.exit;

import io.meshd.identity.IpAddress;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.system.HostSystem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Where this host's DNS queries would go without the {@link ExitQueryRules}.
 *
 * @param device        name of the mesh's interface
 * @param uplinks       names of the interfaces with a default route, and of network cards. Other interfaces lead to
 *                      containers, virtual machines and other VPNs, whose name servers have names of their own.
 * @param own           this host's addresses on the mesh's interface
 * @param viaUplink     configured name servers that are reached by an uplink
 * @param viaExit       configured name servers that are reached through the exit node
 * @param areSentByHost see {@link HostSystem#areQueriesSentByHost}
 */
record NameServerRoutes(String device, Set<String> uplinks, List<IpAddress> own, List<IpAddress> viaUplink,
        List<IpAddress> viaExit, boolean areSentByHost) {
    static NameServerRoutes read(HostSystem system, List<Link> links, int meshIndex) throws IOException {
        RoutingConfiguration routing = system.routing();
        List<IpAddress> own = routing.addresses().stream().filter(local -> local.interfaceIndex() == meshIndex)
                .map(local -> IpAddress.of(local.address())).toList();
        Set<Integer> uplinks = new HashSet<>();
        routing.routes(RouteFilter.table(Route.MAIN_TABLE)
                .where(route -> route.isDefault() && route.type() == RouteType.UNICAST))
                .forEach(route -> uplinks.add(route.interfaceIndex()));
        links.stream().filter(system::isNetworkCard).map(Link::index).forEach(uplinks::add);
        uplinks.remove(meshIndex);

        List<IpAddress> viaUplink = new ArrayList<>();
        List<IpAddress> viaExit = new ArrayList<>();
        for (InetSocketAddress server : system.nameServers()) {
            IpAddress address = IpAddress.of(server.getAddress());
            if (!server.getAddress().isLoopbackAddress() && !own.contains(address)) {
                int index = interfaceTo(routing, server.getAddress());
                if (uplinks.contains(index) || server.getAddress().isLinkLocalAddress()) {
                    viaUplink.add(address);
                } else if (index == meshIndex) {
                    viaExit.add(address);
                }
            }
        }
        return new NameServerRoutes(
                links.stream().filter(link -> link.index() == meshIndex).map(Link::name).findFirst().orElse(""),
                links.stream().filter(link -> uplinks.contains(link.index())).map(Link::name).filter(Firewall::isPlain)
                        .collect(Collectors.toSet()),
                own, viaUplink, viaExit, system.areQueriesSentByHost());
    }

    /** Returns 0 if there is no route. */
    private static int interfaceTo(RoutingConfiguration routing, InetAddress address) throws IOException {
        try {
            Route route = routing.routeTo(address);
            return route == null ? 0 : route.interfaceIndex();
        } catch (NetlinkException _) {
            return 0;
        }
    }

    /** Of a peer's addresses, the first one of each family in which this host has an address in the mesh. */
    List<IpAddress> reachable(List<IpAddress> addresses) {
        List<IpAddress> found = new ArrayList<>();
        for (IpAddress address : addresses) {
            if (found.stream().noneMatch(other -> other.isV6() == address.isV6()) && own.stream()
                    .anyMatch(other -> other.isV6() == address.isV6() && !other.toInetAddress().isLinkLocalAddress())) {
                found.add(address);
            }
        }
        return found;
    }
}
