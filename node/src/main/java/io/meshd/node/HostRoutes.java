package io.meshd.node;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.util.Map;
import java.util.Set;

/**
 * Where this host's kernel sends packets, apart from its default route.
 *
 * @param prefixes by the longest prefix; all other packets go to the internet
 * @param refused  own addresses in the mesh that the kernel lacks, because IPv6 is off. It would drop their packets silently
 */
public record HostRoutes(Map<Prefix, Network> prefixes, Set<IpAddress> refused) {
    public HostRoutes {
        prefixes = Map.copyOf(prefixes);
        refused = Set.copyOf(refused);
    }

    public HostRoutes(Map<Prefix, Network> prefixes) {
        this(prefixes, Set.of());
    }

    /** What a route leads to. */
    public enum Network {
        /** This mesh, or nowhere: the kernel refuses the packets. */
        MESH,
        /** Another network of the host: a LAN, containers, a VPN or another mesh. Also the host's addresses in them. */
        OTHER,
        /** The internet, which also has the host's own public addresses. */
        INTERNET
    }
}
