package io.meshd.node.sim;

import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.nat.AddressScope;
import io.meshd.node.HostRoutes;
import io.meshd.protocol.ip.IcmpQuote;
import io.meshd.protocol.ip.IpPacket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Checks that a simulated host gets only packets that its peers may send it: to its own addresses in the mesh, to what
 * it claims and to its peers. An ICMP error must be about a packet from its receiver to its sender.
 */
final class DeliveryCheck {
    private static final List<Prefix> MESH = List.of(Objects.requireNonNull(OverlayAddresses.DEFAULT.v4()),
            Objects.requireNonNull(OverlayAddresses.DEFAULT.v6()));

    private final SimulatedHost host;
    private List<Prefix> others = List.of();
    private final Set<IpAddress> destinations = new LinkedHashSet<>();

    DeliveryCheck(SimulatedHost host) {
        this.host = host;
    }

    /** Sets the host's other networks. */
    void others(List<Prefix> networks) {
        others = List.copyOf(networks);
    }

    /** Returns what the node is told of the host's routes. */
    HostRoutes routes() {
        Map<Prefix, HostRoutes.Network> routes = new HashMap<>();
        MESH.forEach(range -> routes.put(range, HostRoutes.Network.MESH));
        others.forEach(network -> routes.put(network, HostRoutes.Network.OTHER));
        return new HostRoutes(routes);
    }

    void delivered(byte[] packet) {
        IpAddress to = IpPacket.destination(packet, 0);
        int quote = IcmpQuote.find(packet, 0, packet.length);
        Invariants.require(quote != IcmpQuote.FORBIDDEN, host + " was told something by a router that is none");
        if (quote != IcmpQuote.NONE) {
            IpAddress about = IpPacket.destination(packet, quote);
            IpAddress from = IpPacket.source(packet, 0);
            Invariants.require(IpPacket.source(packet, quote).equals(to)
                    && (about.equals(from) || Objects.equals(host.ownerKey(about), host.ownerKey(from))),
                    host + " was told by " + from + " about packets to " + about);
            return;
        }
        destinations.add(to);
        Invariants.require(mayReach(to), host + " was given a packet for " + to);
    }

    private boolean mayReach(IpAddress to) {
        List<Prefix> claims = new ArrayList<>(host.settings().prefixes());
        boolean isPublic = claims.removeIf(Prefix::isDefaultRoute)
                && AddressScope.of(to.toInetAddress()) == AddressScope.GLOBAL;
        boolean isPeers = host.ownerKey(to) != null && contains(MESH, to);
        return host.settings().addresses().contains(to) || contains(claims, to)
                || ((isPublic || isPeers) && !contains(others, to));
    }

    private static boolean contains(List<Prefix> prefixes, IpAddress address) {
        return prefixes.stream().anyMatch(prefix -> prefix.contains(address));
    }

    /** Returns all addresses to which the host was given packets, except ICMP errors. */
    Set<IpAddress> destinations() {
        return destinations;
    }
}
