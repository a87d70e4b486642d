package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The domains that have name servers of their own in the mesh.
 *
 * @param servers by domain, the first one to ask first
 * @param outside names that the daemon needs to reach the mesh, so that they must not depend on a server in it
 */
public record ForwardedDomains(Map<String, List<InetSocketAddress>> servers, Set<String> outside) {
    public static final ForwardedDomains NONE = new ForwardedDomains(Map.of(), Set.of());

    public ForwardedDomains {
        servers = Collections.unmodifiableMap(new TreeMap<>(servers));
        outside = Set.copyOf(outside);
    }

    /** The servers of the longest domain that has this name, which is in lower case; empty if there is none. */
    public List<InetSocketAddress> serversOf(String name) {
        for (String domain = name; domain != null; domain = MeshZone.parent(domain)) {
            List<InetSocketAddress> found = servers.get(domain);
            if (found != null) {
                return found;
            }
        }
        return List.of();
    }

    /** Whether one of the servers has this address. */
    public boolean hasServer(IpAddress address) {
        return servers.values().stream().flatMap(List::stream)
                .anyMatch(server -> IpAddress.of(server.getAddress()).equals(address));
    }
}
