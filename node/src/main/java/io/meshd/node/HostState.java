package io.meshd.node;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.protocol.services.Advertisement;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the node needs to know about its host.
 *
 * @param endpoints    the host's addresses outside the mesh, with the port, best first
 * @param routes       where the kernel sends packets. While this is null, peers reach only what the node owns or claims
 * @param lostNetworks the claimed networks to which the host has no way. The record omits them, so that peers use another
 *                     owner
 * @param mapped       the ports that routers map to the node. They are announced at once, and confirmed by a peer's knock
 * @param services     what the record says about the host's services
 */
public record HostState(List<InetSocketAddress> endpoints, @Nullable HostRoutes routes, Set<Prefix> lostNetworks,
        List<MappedPort> mapped, Lan lan, Kernel kernel, Advertisement services) {
    public static final HostState NONE = new HostState(List.of(), null, Set.of(), List.of(), new Lan(List.of(), 0),
            new Kernel(0, null, Set.of()), Advertisement.NONE);

    public HostState {
        endpoints = List.copyOf(endpoints);
        lostNetworks = Set.copyOf(lostNetworks);
        mapped = List.copyOf(mapped);
    }

    /** The links on which the node can send beacons, and the UDP port at which it takes handshakes. */
    public record Lan(List<LanLink> links, int port) {
        public Lan {
            links = List.copyOf(links);
        }
    }

    /**
     * The kernel's own WireGuard.
     *
     * @param port    0 if it does not listen
     * @param mapped  the address and port that a router maps to that port; null if none does
     * @param carried the peers whose packets it carries
     */
    public record Kernel(int port, @Nullable InetSocketAddress mapped, Set<TunnelKey> carried) {
        public Kernel {
            carried = Set.copyOf(carried);
        }
    }

    public HostState withEndpoints(List<InetSocketAddress> now) {
        return new HostState(now, routes, lostNetworks, mapped, lan, kernel, services);
    }

    public HostState withRoutes(HostRoutes now) {
        return new HostState(endpoints, now, lostNetworks, mapped, lan, kernel, services);
    }

    public HostState withLostNetworks(Set<Prefix> now) {
        return new HostState(endpoints, routes, now, mapped, lan, kernel, services);
    }

    public HostState withMapped(List<MappedPort> now) {
        return new HostState(endpoints, routes, lostNetworks, now, lan, kernel, services);
    }

    public HostState withLan(Lan now) {
        return new HostState(endpoints, routes, lostNetworks, mapped, now, kernel, services);
    }

    public HostState withKernel(Kernel now) {
        return new HostState(endpoints, routes, lostNetworks, mapped, lan, now, services);
    }

    public HostState withServices(Advertisement now) {
        return new HostState(endpoints, routes, lostNetworks, mapped, lan, kernel, now);
    }
}
