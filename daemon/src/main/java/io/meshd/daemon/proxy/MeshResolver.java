package io.meshd.daemon.proxy;

import io.meshd.config.ExitGrants;
import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.netio.dns.AddressQuery;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.Upstreams;
import io.meshd.trust.model.DomainName;
import io.meshd.trust.policy.Parties;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Looks names up for a host in user space, and knows which addresses the mesh carries. Thread-safe. */
final class MeshResolver implements MeshSockets.Resolver {

    private static final long LOOK_MILLIS = 50;

    private final NodeQueries node;
    private final StartPeriod start;
    private volatile boolean isCurrent;
    private final Upstreams upstreams;
    private final HostDialer outside = new HostDialer();
    private volatile View view = new View(null, Prefix.DEFAULT_ROUTES, List.of(), null);

    /**
     * The mesh at one moment.
     *
     * @param carried     what never leaves by the host's own network, also while its owner is away
     * @param exitServers those for all other names; null to ask the host's resolver
     * @param now         null before the first snapshot
     */
    record View(@Nullable MeshZone zone, List<Prefix> carried, @Nullable List<InetSocketAddress> exitServers,
            @Nullable Snapshot now) {

        static View of(Snapshot now, @Nullable MeshZone zone) {
            if (now.exits().equals(ExitGrants.NONE)) {
                OverlayAddresses ranges = now.config().tun().deriveFrom();
                return new View(zone,
                        Stream.of(now.overlayRanges().stream(), Stream.ofNullable(ranges.v4()),
                                Stream.ofNullable(ranges.v6()),
                                now.node().grants().stream().flatMap(grant -> grant.prefixes().stream()))
                                .flatMap(Function.identity()).toList(),
                        null, now);
            }
            List<InetSocketAddress> servers = now.trust().peers().stream()
                    .filter(peer -> peer.prefixes().stream().anyMatch(Prefix::isDefaultRoute))
                    .flatMap(peer -> now.addressesOf(peer.tunnelKey()).stream().limit(1))
                    .map(address -> new InetSocketAddress(address.toInetAddress(), DnsServer.EXIT_PORT)).toList();
            return new View(zone, Prefix.DEFAULT_ROUTES, now.config().names().throughExit() ? servers : null, now);
        }
    }

    MeshResolver(MeshSockets sockets, NodeQueries node, StartPeriod start) {
        this.start = start;
        this.node = node;
        this.upstreams = new Upstreams(new NameServerSockets(sockets, this::isInMesh));
    }

    void follow(View now) {
        view = now;
    }

    boolean isInMesh(InetAddress address) {
        IpAddress ip = IpAddress.of(address);
        return view.carried.stream()
                .anyMatch(prefix -> prefix.contains(ip) && !(prefix.isDefaultRoute() && isInClaimedLan(ip)));
    }

    private boolean isInClaimedLan(IpAddress address) {
        Snapshot now = view.now;
        return now != null && now.config().gateway().forward().stream()
                .anyMatch(lan -> Parties.isNetwork(lan) && lan.contains(address));
    }

    @Override
    public List<InetAddress> resolve(String host) throws IOException {
        String name = plain(host);
        awaitNames(name);
        View now = view;
        // A peer can have this name (RFC 6761 section 6.3).
        if (name.equals(PortForward.LOCALHOST)) {
            return List.of(UserspaceConfig.LOOPBACK);
        }
        if (now.zone != null) {
            List<IpAddress> own = now.zone.addresses(name);
            if (now.now != null && (own == null ? !name.contains(".") : own.isEmpty())) {
                requireOutside(name, now.now);
            }
            if (own != null) {
                return own.stream().map(IpAddress::toInetAddress).toList();
            }
            List<InetSocketAddress> servers = now.zone.forwarded().serversOf(name);
            if (!servers.isEmpty()) {
                return ask(name, withoutStrangers(servers));
            }
        }
        if (DomainName.contains(DomainName.DEFAULT, name) && name.contains(".")) {
            return List.of();
        }
        return now.exitServers == null ? outside.lookUp(name) : ask(name, now.exitServers);
    }

    /** Where no gateway carries its network for this host, another machine has the address of a server there. */
    private List<InetSocketAddress> withoutStrangers(List<InetSocketAddress> servers) throws IOException {
        List<InetSocketAddress> own = servers.stream().filter(server -> !isOfStranger(server.getAddress())).toList();
        if (own.isEmpty()) {
            throw new NoRouteToHostException("no gateway of the mesh leads to its name server "
                    + IpAddress.of(servers.getFirst().getAddress()) + ": see `meshd status`");
        }
        return own;
    }

    boolean isOfStranger(InetAddress server) {
        return !isInMesh(server) && !lansWith(server).isEmpty() && !isInSameLan(server);
    }

    private record Lan(PublicKey gateway, Prefix network) {}

    /** The networks of present and former gateways that have this address. */
    private List<Lan> lansWith(InetAddress address) {
        IpAddress ip = IpAddress.of(address);
        Snapshot now = view.now;
        if (now == null) {
            return List.of();
        }
        return now.map().networks().entrySet().stream()
                .flatMap(gateway -> gateway.getValue().stream().filter(network -> network.contains(ip))
                        .map(network -> new Lan(gateway.getKey(), network)))
                .toList();
    }

    /** Whether the address is behind a gateway, and this host is in that very LAN. */
    boolean isInSameLan(InetAddress address) {
        return isInClaimedLan(IpAddress.of(address))
                || lansWith(address).stream().anyMatch(lan -> node.isInLanOf(lan.gateway, lan.network));
    }

    /** The mesh may have got this name, or its domain, while the host was off. */
    private void awaitNames(String name) throws InterruptedIOException {
        while (!isCurrent && !name.equals(PortForward.LOCALHOST) && isUnknown(name)) {
            boolean hasCaughtUp = start.isOverForNames() || node.hasDecisions();
            try {
                // Also lets the view follow the last decision.
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
            if (hasCaughtUp) {
                isCurrent = true;
            }
        }
    }

    private boolean isUnknown(String name) {
        MeshZone zone = view.zone;
        List<IpAddress> own = zone == null ? null : zone.addresses(name);
        return zone != null && (own == null ? zone.forwarded().serversOf(name).isEmpty() : own.isEmpty());
    }

    /** Keeps a name that belongs to the mesh from leading to another machine that the host's resolver knows by it. */
    private static void requireOutside(String name, Snapshot now) throws IOException {
        if (now.policy().isAwaited()) {
            throw new NoRouteToHostException("this host does not know the names of its mesh yet: see `meshd status`");
        }
        if (now.map().names().contains(name)) {
            throw new NoRouteToHostException(
                    name + " has left the mesh, has another name, or has no access now. For a machine of that "
                            + "name outside the mesh, use its full name or its address");
        }
    }

    /**
     * Keeps a name of the policy, or one that a server in the mesh has answered, from leading to a stranger with the same
     * private address: its gateway may be gone, or this host's network may have the same range.
     */
    void requireCarried(String host, List<InetAddress> found) throws IOException {
        MeshZone zone = view.zone;
        String name = plain(host);
        if (zone == null || (zone.addresses(name) == null
                && zone.forwarded().serversOf(name).stream().noneMatch(server -> isInMesh(server.getAddress())))) {
            return;
        }
        for (InetAddress address : found) {
            if (!isInMesh(address) && AddressScope.of(address) != AddressScope.GLOBAL && !isInSameLan(address)) {
                throw new NoRouteToHostException("no gateway of the mesh leads to its address " + IpAddress.of(address)
                        + ": see `meshd status`. For a machine in this host's own network, use the address");
            }
        }
    }

    /** The short and the full form of a name in the mesh; else only the name. */
    Set<String> spellings(String name) {
        MeshZone zone = view.zone;
        if (zone == null || zone.addresses(name) == null) {
            return Set.of(name);
        }
        String end = "." + zone.domain();
        return Set.of(name, name.endsWith(end) ? name.substring(0, name.length() - end.length()) : name + end);
    }

    /** Whether all that is not in the mesh goes to an exit node, or nowhere. */
    boolean carriesAll() {
        return view.carried.containsAll(Prefix.DEFAULT_ROUTES);
    }

    /** Whether this is a name or an address of the mesh itself, even one that nobody has. */
    boolean isOfMesh(String host) {
        View now = view;
        String name = plain(host);
        IpAddress literal = IpAddress.parse(name).orNull();
        return literal != null
                ? now.carried.stream().anyMatch(prefix -> !prefix.isDefaultRoute() && prefix.contains(literal))
                : DomainName.contains(DomainName.DEFAULT, name) || (now.zone != null
                        && (now.zone.addresses(name) != null || !now.zone.forwarded().serversOf(name).isEmpty()));
    }

    private static String plain(String host) {
        return host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    }

    @Override
    public IOException explained(IOException failure, InetAddress address, int port) {
        Snapshot now = view.now;
        return now == null ? failure : new FailureReasons(now).explained(failure, IpAddress.of(address), port);
    }

    /** IPv4 is enough where it exists: each exit node offers it. */
    private List<InetAddress> ask(String name, List<InetSocketAddress> servers) throws IOException {
        List<InetAddress> found = ask(name, servers, false);
        return found.isEmpty() ? ask(name, servers, true) : found;
    }

    private List<InetAddress> ask(String name, List<InetSocketAddress> servers, boolean isV6) throws IOException {
        try {
            List<InetAddress> found = new AddressQuery(name, isV6).ask(upstreams, servers);
            if (found == null) {
                throw new NoRouteToHostException("the exit node or name server for " + name
                        + " does not answer: see `meshd status`" + (carriesAll() ? " and `meshd exit`" : ""));
            }
            return found;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
