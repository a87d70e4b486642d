package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.DeviceQueries;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.identity.Prefix;
import io.meshd.netio.dns.MeshZone;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What this host answers by DNS, and to whom.
 *
 * @param zone    the names of the mesh; null if the configuration disables them
 * @param devices the WireGuard devices that ask this host
 * @param exit    the addresses at which peers ask this host as their exit node; none if it is none
 * @param peers   the addresses of trusted peers
 * @param members the addresses of the mesh's members
 */
public record DnsSettings(@Nullable MeshZone zone, NameService devices, List<IpAddress> exit, Set<IpAddress> peers,
        Set<IpAddress> members) {
    static final DnsSettings NONE = new DnsSettings(null, NameService.NONE, List.of(), Set.of(), Set.of());

    /** {@code own} are this host's addresses, without those that the host refuses. */
    public static DnsSettings of(Snapshot now, List<Overlay> own) {
        boolean isExitNode = now.node().settings().prefixes().stream().anyMatch(Prefix::isDefaultRoute);
        return new DnsSettings(MeshZones.of(now, own), DeviceQueries.service(now.config(), own, now.trust().peers()),
                isExitNode ? own.stream().map(Overlay::address).toList() : List.of(),
                now.trust().peers().stream().flatMap(peer -> now.addressesOf(peer.tunnelKey()).stream())
                        .collect(Collectors.toUnmodifiableSet()),
                now.parties().members().stream().flatMap(member -> member.addresses().stream()).map(Prefix::address)
                        .collect(Collectors.toUnmodifiableSet()));
    }
}
