package io.meshd.daemon.proxy;

import io.meshd.control.plan.Devices;
import io.meshd.daemon.core.DeviceQueries;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.identity.Prefix;
import io.meshd.stack.FourTuple;
import io.meshd.stack.Transit;
import io.meshd.trust.policy.Parties;
import io.meshd.tunnel.Routes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The routing table of a host in user space: its claimed LANs, its devices, and the other peers. Immutable. */
public final class GatewayRoutes implements Transit {
    static final GatewayRoutes NONE = new GatewayRoutes(List.of(), Map.of(), NameService.NONE, null);
    /** This host itself, its links with a cloud's metadata service, and groups. Java takes ::ffff:0:0/96 for IPv4. */
    private static final List<Prefix> FORBIDDEN = Prefix
            .parseList("0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,224.0.0.0/3,::/64,fe80::/10,ff00::/8").orThrow();

    private final List<IpAddress> own;
    private final Map<Prefix, Way> ways;
    private final Routes<Way> table;
    private final NameService names;
    private final @Nullable IpAddress appNameServer;

    enum Way {
        LAN,
        /** A WireGuard device that exchanges packets with the other peers. */
        DEVICE,
        PEER
    }

    GatewayRoutes(List<IpAddress> own, Map<Prefix, Way> ways, NameService names, @Nullable IpAddress appNameServer) {
        this.own = List.copyOf(own);
        this.ways = Map.copyOf(ways);
        this.table = Routes
                .of(ways.entrySet().stream().map(way -> new Routes.Route<>(way.getKey(), way.getValue())).toList());
        this.names = names;
        this.appNameServer = appNameServer;
    }

    /** {@code appNameServer} is where this host's own programs ask through the WireGuard app; null without it. */
    public static GatewayRoutes of(Snapshot now, @Nullable IpAddress appNameServer) {
        Map<Prefix, Way> ways = new HashMap<>();
        now.node().grants().forEach(grant -> grant.prefixes().forEach(prefix -> ways.put(prefix, Way.PEER)));
        now.trust().peers().stream().filter(Devices::isForwarded)
                .forEach(device -> device.prefixes().forEach(prefix -> ways.put(prefix, Way.DEVICE)));
        now.config().gateway().forward().stream().filter(Parties::isNetwork)
                .flatMap(lan -> lan.without(now.node().withdrawn()).stream()).forEach(lan -> ways.put(lan, Way.LAN));
        ways.keySet().removeIf(Prefix::isDefaultRoute);
        return new GatewayRoutes(now.node().settings().addresses(), ways,
                DeviceQueries.service(now.config(), now.overlays(), now.trust().peers()), appNameServer);
    }

    /** Whether any connection or datagram can end in the gateway. */
    boolean terminatesAny() {
        return ways.containsValue(Way.LAN) || !names.devices().isEmpty() || appNameServer != null;
    }

    /** The prefixes of peers for which the node must accept packets, because they may come from or go to a device. */
    public Set<Prefix> forwarded() {
        return ways.containsValue(Way.DEVICE)
                ? ways.keySet().stream().filter(prefix -> ways.get(prefix) != Way.LAN).collect(Collectors.toSet())
                : Set.of();
    }

    @Override
    public boolean terminates(IpAddress destination) {
        return table.owner(destination) == Way.LAN || destination.equals(appNameServer);
    }

    @Override
    public boolean serves(IpAddress client) {
        return isOfPeer(client) || isOwn(client);
    }

    @Override
    public boolean intercepts(FourTuple tuple) {
        return tuple.localPort() == NameService.PORT && names.has(tuple.remote(), tuple.local());
    }

    @Override
    public boolean forwards(IpAddress source, IpAddress destination) {
        return table.owner(destination) == Way.DEVICE || (table.owner(source) == Way.DEVICE && isOfPeer(destination));
    }

    boolean isOfPeer(IpAddress address) {
        Way way = table.owner(address);
        return way != null && way != Way.LAN;
    }

    boolean isOwn(IpAddress address) {
        return own.contains(address);
    }

    boolean asksForAllNames(IpAddress address) {
        return names.devices().contains(address);
    }

    boolean isDnsQuery(FourTuple tuple) {
        return intercepts(tuple)
                || (tuple.localPort() == NameService.PORT && tuple.local().equals(appNameServer)
                        && isOwn(tuple.remote()));
    }

    boolean isInLan(IpAddress address) {
        return table.owner(address) == Way.LAN && FORBIDDEN.stream().noneMatch(range -> range.contains(address));
    }
}
