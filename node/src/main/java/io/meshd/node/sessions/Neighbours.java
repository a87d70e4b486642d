package io.meshd.node.sessions;

import io.meshd.discovery.MemberSnapshot;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.node.HostRoutes;
import io.meshd.node.NeighbourView;
import io.meshd.node.NodeSettings;
import io.meshd.node.PeerGrant;
import io.meshd.node.RouteView;
import io.meshd.node.forwarding.AccessTable;
import io.meshd.node.forwarding.Destinations;
import io.meshd.node.forwarding.DeviceRoutes;
import io.meshd.node.forwarding.Forwarding;
import io.meshd.node.peers.ChangedNeighbours;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.peers.RoutePlan;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.ip.AddressMapping;
import io.meshd.trust.policy.Parties;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.PeerSettings;
import io.meshd.tunnel.Routes;
import io.meshd.tunnel.Tunnel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The trusted peers of a node. Follows every change of trust. Owned by the node thread. */
public final class Neighbours {
    private static final int NAMELESS_CHARACTERS = 8;

    private final Tunnel tunnel;
    private final Paths paths;
    private final RandomGenerator random;
    private final Strangers strangers;
    private final Map<TunnelKey, Neighbour> byTunnelKey = new LinkedHashMap<>();
    private final Map<PublicKey, Neighbour> byKey = new LinkedHashMap<>();
    private final ChangedNeighbours changes = new ChangedNeighbours();
    private int mtuBytes;
    private long visits;

    /** Has the sessions of hosts that are not trusted yet. */
    public interface Strangers {
        /** Hands over the session of a newcomer; null if no newcomer has this key. */
        @Nullable
        Peer adopt(TunnelKey key);

        void forget(TunnelKey key);
    }

    public Neighbours(Tunnel tunnel, Paths paths, RandomGenerator random, int mtuBytes, Strangers strangers) {
        this.tunnel = tunnel;
        this.paths = paths;
        this.random = random;
        this.mtuBytes = mtuBytes;
        paths.mtuBytes(mtuBytes);
        this.strangers = strangers;
    }

    /** Sets the largest inner packet of this node. Padding never exceeds it, and no path carries more. */
    public void mtuBytes(int bytes) {
        mtuBytes = bytes;
        paths.mtuBytes(bytes);
        all().stream().filter(Neighbour::isStock).forEach(neighbour -> neighbour.tunnel.setMtuBytes(bytes));
        allChanged();
    }

    /** Marks all neighbours as changed. */
    public void allChanged() {
        all().forEach(changes::add);
    }

    /** Removes and returns the neighbours that have changed since the last call or are due now. */
    public List<Neighbour> takeChanged(long nowNanos) {
        collectPaths();
        List<Neighbour> changed = changes.take(nowNanos);
        visits += changed.size();
        return changed;
    }

    /** Returns the neighbours that have changed since {@link #takeChanged}. */
    public List<Neighbour> changedSince() {
        collectPaths();
        return changes.since();
    }

    /** Returns how many neighbours the node has examined so far. */
    public long visits() {
        return visits;
    }

    private void collectPaths() {
        for (PeerPaths peerPaths = paths.takeChanged(); peerPaths != null; peerPaths = paths.takeChanged()) {
            Neighbour neighbour = byKey.get(peerPaths.peer());
            if (neighbour != null) {
                changes.add(neighbour);
            }
        }
    }

    /** Returns all neighbours. Use this only for what concerns all of them, not for each event. */
    public Collection<Neighbour> all() {
        visits += byTunnelKey.size();
        return byTunnelKey.values();
    }

    public @Nullable Neighbour of(TunnelKey key) {
        return byTunnelKey.get(key);
    }

    public @Nullable Neighbour of(PublicKey key) {
        return byKey.get(key);
    }

    /** Whether this is a neighbour that has neither failed nor stopped. */
    public boolean isPresent(PublicKey key) {
        Neighbour neighbour = of(key);
        return neighbour != null && neighbour.isPresent();
    }

    /** Returns the local name of a peer, or the beginning of its key if it is no longer a neighbour. */
    public String name(PublicKey key) {
        Neighbour neighbour = of(key);
        return neighbour == null ? key.peerId().substring(0, NAMELESS_CHARACTERS) : neighbour.name();
    }

    /** Returns what is known of all neighbours, in the order of trust. {@code members} is what membership knows. */
    public Collection<NeighbourView> views(long nowNanos, Map<PublicKey, MemberSnapshot> members) {
        return all().stream().map(one -> one.view(nowNanos, one.key() == null ? null : members.get(one.key())))
                .toList();
    }

    /** Returns the keys of the neighbours that are nodes, not stock devices. */
    public SortedSet<PublicKey> keys() {
        return new TreeSet<>(byKey.keySet());
    }

    /** Makes exactly these peers the neighbours. Those that were neighbours before keep their sessions. */
    public void grant(long nowNanos, List<PeerGrant> grants, Outbox outbox) {
        Map<TunnelKey, PeerGrant> granted = new LinkedHashMap<>();
        grants.forEach(grant -> granted.put(grant.tunnelKey(), grant));
        for (Neighbour neighbour : List.copyOf(all())) {
            PeerGrant grant = granted.get(neighbour.tunnel.key());
            if (grant == null || !Objects.equals(grant.key(), neighbour.key())) {
                remove(nowNanos, neighbour, outbox);
            }
        }
        for (PeerGrant grant : grants) {
            Neighbour known = byTunnelKey.get(grant.tunnelKey());
            if (known == null) {
                add(nowNanos, grant);
            } else {
                regrant(nowNanos, known, grant, outbox);
            }
        }
    }

    private void add(long nowNanos, PeerGrant grant) {
        Peer peer = peer(nowNanos, grant);
        peer.setMtuBytes(mtuBytes);
        Neighbour neighbour = new Neighbour(grant, peer, grant.key() == null ? null : paths.of(grant.key()),
                random.nextInt(), changes);
        byTunnelKey.put(grant.tunnelKey(), neighbour);
        if (grant.key() != null) {
            byKey.put(grant.key(), neighbour);
        }
    }

    /**
     * A newcomer keeps its session, unless its trust entry demands more than that session has, such as a preshared key.
     */
    private Peer peer(long nowNanos, PeerGrant grant) {
        if (grant.isStock() || grant.presharedKey() != null) {
            strangers.forget(grant.tunnelKey());
        }
        Peer arrived = strangers.adopt(grant.tunnelKey());
        if (arrived == null) {
            return tunnel.add(nowNanos, settings(grant));
        }
        tunnel.update(nowNanos, arrived, settings(grant));
        return arrived;
    }

    private void regrant(long nowNanos, Neighbour neighbour, PeerGrant grant, Outbox outbox) {
        boolean isFound = neighbour.tunnel.endpoint() == null && grant.endpoint() != null;
        neighbour.regrant(grant);
        // {@code update} applies only settings that have changed. A device that has roamed therefore keeps its endpoint
        // until another one is configured.
        tunnel.update(nowNanos, neighbour.tunnel, settings(grant));
        if (isFound && grant.keepaliveSeconds() > 0) {
            // The device's name has just been resolved. Without this call, the handshake would wait for the next
            // keepalive.
            tunnel.connect(nowNanos, neighbour.tunnel, outbox);
        }
    }

    private void remove(long nowNanos, Neighbour neighbour, Outbox outbox) {
        byTunnelKey.remove(neighbour.tunnel.key());
        tunnel.remove(neighbour.tunnel);
        changes.forget(neighbour);
        if (neighbour.key() != null) {
            byKey.remove(neighbour.key());
            paths.remove(nowNanos, neighbour.key(), outbox);
        }
    }

    private static PeerSettings settings(PeerGrant grant) {
        List<Endpoint> endpoints = grant.endpoint() == null
                ? List.of()
                : List.of(new Endpoint.Direct(grant.endpoint()));
        return new PeerSettings(grant.tunnelKey(), grant.presharedKey(), grant.isStock(), grant.keepaliveSeconds(),
                endpoints);
    }

    /**
     * Builds the tables for the reader threads.
     *
     * @param settings those of this node. No peer may send from its addresses, whatever prefixes the peer has.
     * @param routes   the routes of this host; null while they are not known
     * @param before   the destinations in the last tables
     */
    public Forwarding forwarding(List<RouteView> plan, NodeSettings settings, List<Prefix> withdrawn,
            @Nullable HostRoutes routes, Destinations before,
            @Nullable AccessTable access, DeviceRoutes ofDevices) {
        List<Routes.Route<Neighbour>> owners = new ArrayList<>();
        List<Routes.Route<Neighbour>> reachable = new ArrayList<>();
        if (routes != null) {
            // An unassigned address of the mesh is not on the internet, so it must not go to an exit node.
            routes.prefixes().forEach((prefix, network) -> {
                if (network == HostRoutes.Network.MESH && !prefix.isDefaultRoute()) {
                    reachable.add(new Routes.Route<>(prefix, null));
                }
            });
        }
        // An exit node forwards to the LANs that it claims, so its default route would still reach a withdrawn LAN.
        // Such a LAN is therefore unreachable unless it is granted to another gateway.
        all().stream().flatMap(neighbour -> RoutePlan.closed(neighbour).stream())
                .filter(network -> plan.stream().noneMatch(view -> view.active() && !view.prefix().isDefaultRoute()
                        && Parties.contains(view.prefix(), network)))
                .distinct().forEach(network -> reachable.add(new Routes.Route<>(network, null)));
        Map<Prefix, List<Neighbour>> sharers = new LinkedHashMap<>();
        for (RouteView view : plan) {
            Neighbour owner = byTunnelKey.get(view.owner());
            if (owner != null) {
                owners.add(new Routes.Route<>(view.prefix(), owner));
                sharers.computeIfAbsent(view.prefix(), _ -> new ArrayList<>()).add(owner);
                if (view.active()) {
                    reachable.add(new Routes.Route<>(view.prefix(), owner));
                }
            }
        }
        Map<Peer, AddressMapping> mappings = new HashMap<>();
        for (Neighbour neighbour : byTunnelKey.values()) {
            AddressMapping mapping = neighbour.mapping;
            if (mapping != null) {
                mappings.put(neighbour.tunnel, mapping);
            }
        }
        List<Prefix> served = settings.prefixes().stream()
                .flatMap(claim -> Parties.isNetwork(claim) ? claim.without(withdrawn).stream() : Stream.of(claim))
                .toList();
        // A device may be a router, whose network this host claims for it.
        List<Prefix> ofPeers = sharers.entrySet().stream().flatMap(one -> Parties.isNetwork(one.getKey())
                && one.getValue().getFirst().isStock()
                        ? one.getKey().without(withdrawn).stream()
                        : Stream.of(one.getKey()))
                .toList();
        Stream<Routes.Route<Neighbour>> ownRoutes = settings.addresses().stream()
                .map(address -> new Routes.Route<>(Prefix.host(address), null));
        return new Forwarding(Routes.of(Stream.concat(owners.stream(), ownRoutes).toList()), Routes.of(reachable),
                sharers.size() == owners.size()
                        ? null
                        : Routes.of(sharers.entrySet().stream()
                                .map(entry -> new Routes.Route<>(entry.getKey(), List.copyOf(entry.getValue())))
                                .toList()),
                Map.copyOf(mappings),
                before.updated(settings.addresses(), served, ofPeers, routes), access, ofDevices);
    }
}
