package io.meshd.operator.doctor;

import io.meshd.config.InterfaceAddress;
import io.meshd.config.SameNetwork;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.system.SysctlCommands;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Checks the host's own networks: overlaps with the mesh, forwarding between both, MTU and the connection table. */
final class NetworkChecks {
    /** The smallest MTU with which IPv6 works (RFC 8200 section 5). */
    private static final int MTU_MIN = 1280;
    /** Outer IPv4 and UDP headers, WireGuard's header and tag, and its padding. */
    private static final int OVERHEAD_V4 = 60;
    /** The same with the IPv6 header. */
    private static final int OVERHEAD_V6 = 80;

    private static final String TABLE_MAX = "net/netfilter/nf_conntrack_max";

    private final ExaminedNode subject;
    private final HostView host;
    private final NetworkView network;
    private final Findings findings;
    private final List<NetworkView.Local> locals;

    NetworkChecks(ExaminedNode subject, NetworkView network, Findings findings) {
        this.subject = subject;
        this.host = subject.host();
        this.network = network;
        this.findings = findings;
        this.locals = network.localsBeside(subject.device());
    }

    void run() {
        for (TrustedPeer peer : subject.peers()) {
            // Prefixes in the mesh's own ranges always take precedence. The ranges are checked below.
            for (Prefix prefix : peer.prefixes().stream().filter(prefix -> !isInRanges(prefix)).toList()) {
                // A laptop at home is in the very network that its gateway claims.
                boolean isReachedThere = subject.addresses().getOrDefault(peer.name(), Set.of()).stream()
                        .anyMatch(prefix::contains);
                locals.stream().filter(local -> !(isReachedThere && local.network().equals(prefix)))
                        .forEach(local -> conflict(prefix, "of " + peer.name(), local, remedy(peer, prefix)));
            }
        }
        Stream.of(subject.config().tun().deriveFrom().v4(), subject.config().tun().deriveFrom().v6())
                .filter(range -> range != null).forEach(range -> locals.forEach(local -> onLink(range, local)));
        findings.passUnlessFound(Topic.LOCAL_NETWORKS, "no prefix of a peer overlaps a network of this host");
        overlayAddress();
        forwarding();
        returnRoute();
        families();
        mtu();
        if (host.isNative()) {
            connectionTable();
        }
    }

    private String remedy(TrustedPeer peer, Prefix prefix) {
        return SameNetwork.remedy(peer, prefix, Stream.concat(locals.stream().map(NetworkView.Local::network),
                subject.peers().stream().flatMap(other -> other.prefixes().stream())).toList());
    }

    /**
     * Checks a range of derived addresses. If two daemons run on this host, one has the range on link, and the other
     * takes that into account.
     */
    private void onLink(Prefix range, NetworkView.Local local) {
        if (isOfAnotherDaemon(local) && local.network().equals(range)) {
            findings.pass(Topic.LOCAL_NETWORKS,
                    local.link().name() + ", which leads to another mesh of this host, has the range " + range
                            + " of tun.derive_from too, so each peer here gets a route of its own");
        } else if (range.overlaps(local.network()) && !isOfAnotherDaemon(local)) {
            String where = local.network() + " on " + local.link().name();
            String remedy = "on all hosts of the mesh, change " + subject.place("tun.derive_from");
            if (range.length() >= local.network().length()) {
                findings.fail(Topic.LOCAL_NETWORKS, range + " of tun.derive_from overlaps " + where
                        + ": packets to that part of the network would go into the mesh", remedy);
            } else {
                findings.warn(Topic.LOCAL_NETWORKS,
                        where + " is in " + range + " of tun.derive_from: if a host there and a peer have the same "
                                + "address, packets go to the peer",
                        "change the network of " + local.link().name() + "; or " + remedy);
            }
        }
    }

    private boolean isInRanges(Prefix prefix) {
        OverlayAddresses ranges = subject.config().tun().deriveFrom();
        return Stream.of(ranges.v4(), ranges.v6())
                .anyMatch(range -> range != null && range.length() <= prefix.length() && range.overlaps(prefix));
    }

    private boolean isOfAnotherDaemon(NetworkView.Local local) {
        OverlayAddresses ranges = subject.config().tun().deriveFrom();
        return local.link().isPointToPoint()
                && (local.network().equals(ranges.v4()) || local.network().equals(ranges.v6()));
    }

    private void conflict(Prefix prefix, String whose, NetworkView.Local local, String remedy) {
        if (prefix.isDefaultRoute() || !prefix.overlaps(local.network()) || isOfAnotherDaemon(local)) {
            return;
        }
        String message = prefix + " " + whose + " overlaps " + local.network() + " on " + local.link().name();
        // The longer prefix takes precedence: one within a local network takes that part of it. If both are equal, the
        // host's own route is used.
        if (prefix.length() > local.network().length()) {
            findings.fail(Topic.LOCAL_NETWORKS,
                    message + ": packets to that part of the network would go into the mesh", remedy);
        } else {
            findings.warn(Topic.LOCAL_NETWORKS, message
                    + ": the local network stays reachable, the peer's does not",
                    "nothing, if both are the same network; otherwise " + remedy);
        }
    }

    private void overlayAddress() {
        if (subject.key() != null) {
            for (InterfaceAddress own : subject.config().interfaceAddresses(subject.key())) {
                locals.stream().filter(local -> local.address().equals(own.address())).forEach(
                        local -> findings.fail(Topic.OVERLAY_ADDRESS, own.address() + " is this host's address in "
                                + "the mesh, but " + local.link().name() + " has it too",
                                "choose another in " + subject.place("tun.address")));
            }
        }
        findings.passUnlessFound(Topic.OVERLAY_ADDRESS, "no other interface has this host's addresses in the mesh");
    }

    /**
     * Checks forwarding for hosts behind this one, and for WireGuard devices, whose packets to other members this host
     * forwards.
     */
    private void forwarding() {
        List<Prefix> wanted = subject.passedOn();
        List<Prefix> off = wanted.stream().filter(prefix -> !subject.isKeptByDaemon(prefix)
                && KernelSettings.isForwardingOff(host, prefix.address().isV6())).toList();
        List<Prefix> networks = off.stream().filter(prefix -> !subject.isOfDevice(prefix)).toList();
        if (!networks.isEmpty()) {
            findings.warn(Topic.FORWARDING, "off, so peers reach no other host in " + Phrases.list(networks),
                    ExaminedNode.claim(networks) + ", if there are other hosts");
        } else if (!off.isEmpty()) {
            boolean v4 = off.stream().anyMatch(prefix -> !prefix.address().isV6());
            boolean v6 = off.stream().anyMatch(prefix -> prefix.address().isV6());
            findings.warn(Topic.FORWARDING, "off, so " + Phrases.list(off) + " reaches no other host",
                    KernelSettings.forward(host, v4, v6) + ", if it is to reach others");
        }
        findings.passUnlessFound(Topic.FORWARDING, wanted.isEmpty()
                ? "not needed: this host owns no network behind it"
                : "on for " + Phrases.list(wanted));
    }

    private void returnRoute() {
        for (Prefix prefix : subject.widePrefixes()) {
            List<NetworkView.Local> lans = locals.stream().filter(local -> local.network().overlaps(prefix)).toList();
            boolean isOwnNetwork = subject.config().tun().addresses().stream()
                    .anyMatch(address -> address.network().equals(prefix));
            if (subject.config().gateway().masquerade().contains(prefix)) {
                findings.pass(Topic.RETURN_ROUTE,
                        "hosts in " + prefix + " need none, because they answer to this host");
            } else if (!lans.isEmpty()) {
                membersIn(prefix);
                findings.pass(Topic.RETURN_ROUTE, "hosts in " + prefix + " can answer if this host is their router, "
                        + "or after this command there: ip route add " + meshRange(prefix) + " via "
                        + lans.getFirst().address());
            } else if (network.routes().stream().anyMatch(route -> leadsInto(route, prefix))) {
                findings.pass(Topic.RETURN_ROUTE, "there is a route to " + prefix);
            } else if (!isOwnNetwork) {
                findings.warn(Topic.RETURN_ROUTE, "this host owns " + prefix + ", but has no address in it and no "
                        + "route to it, so nothing there can be reached",
                        "ip route add " + prefix
                                + " via ROUTER, or change " + subject.place("node.prefixes"));
            }
        }
        findings.passUnlessFound(Topic.RETURN_ROUTE, "not needed: this host owns no network behind it");
    }

    /** A member sends its answers to peers into its own tunnel, where its address in the LAN is not granted to it. */
    private void membersIn(Prefix routed) {
        new TreeMap<>(subject.addresses()).forEach((name, addresses) -> {
            for (IpAddress address : addresses.stream().filter(routed::contains).toList()) {
                findings.warn(Topic.RETURN_ROUTE, name + " is a member, so peers do not reach its address " + address
                        + " while " + routed + " has --no-masquerade",
                        "nothing, if they use its address in the mesh; otherwise meshd claim " + routed);
            }
        });
    }

    private boolean leadsInto(Route route, Prefix prefix) {
        Link link = network.link(route.interfaceIndex());
        return route.type() == RouteType.UNICAST && !route.isDefault() && !route.isOwn()
                && link != null && !link.name().equals(subject.device())
                && NetworkView.prefix(route).overlaps(prefix);
    }

    /** The range with the addresses of most peers. */
    private String meshRange(Prefix like) {
        Prefix range = like.address().isV6()
                ? subject.config().tun().deriveFrom().v6()
                : subject.config().tun().deriveFrom().v4();
        return range == null ? "NETWORK-OF-THE-MESH" : range.toString();
    }

    /** Only reports whether the host has IPv6. If it has none, the operator wants it so. */
    private void families() {
        findings.pass(Topic.IPV6, host.hasIpv6()
                ? "this host has IPv6"
                : "this host has none; the mesh works with IPv4");
    }

    private void mtu() {
        int wanted = subject.config().tun().mtu();
        Link own = network.link(subject.device());
        if (subject.running() != null && own != null && own.mtu() != wanted) {
            findings.warn(Topic.MTU, own.name() + " has " + own.mtu() + ", not " + wanted + " as configured",
                    "ip link set " + own.name() + " mtu " + wanted);
        }
        boolean isOnlyV6 = network.defaultRoute(false) == null;
        int overhead = isOnlyV6 ? OVERHEAD_V6 : OVERHEAD_V4;
        Route way = network.defaultRoute(isOnlyV6);
        Link uplink = way == null ? null : network.link(way.interfaceIndex());
        if (uplink != null && uplink.mtu() < MTU_MIN + overhead) {
            findings.warn(Topic.MTU, uplink.name() + ", the interface to the internet, has only " + uplink.mtu()
                    + ": large packets of the mesh are sent in fragments",
                    "ip -details link show " + uplink.name() + ", which shows the setting; nothing, if the provider "
                            + "allows no more");
        } else if (uplink != null && uplink.mtu() < wanted + overhead) {
            findings.warn(Topic.MTU,
                    uplink.name() + ", the interface to the internet, has " + uplink.mtu() + ": meshd measures the "
                            + "limit of each path only after the first large packets",
                    "set " + subject.place("tun.mtu") + " to " + (uplink.mtu() - overhead));
        }
        findings.passUnlessFound(Topic.MTU, uplink == null
                ? wanted + " in the mesh"
                : wanted + " in the mesh fits " + uplink.mtu() + " of " + uplink.name());
    }

    private void connectionTable() {
        long used = host.number("net/netfilter/nf_conntrack_count");
        long room = host.number(TABLE_MAX);
        if (used < 0 || room < 0) {
            findings.pass(Topic.CONNECTION_TABLE, "the kernel does not track connections");
            return;
        }
        // The setting exists only after the module is loaded, which is later at boot unless the module is listed
        // (sysctl.d(5)). A full table drops the first packet of every new connection.
        if (room > 0 && used * 10 >= room * 9) {
            findings.warn(Topic.CONNECTION_TABLE,
                    used + " of " + room + " entries are used: when the table is full, new connections are dropped",
                    SysctlCommands.lasting(List.of(TABLE_MAX), room * 2)
                            + " && echo nf_conntrack | tee -a /etc/modules-load.d/meshd.conf"
                            + KernelSettings.where(host));
        } else {
            findings.pass(Topic.CONNECTION_TABLE, used + " of " + room + " entries are used");
        }
    }
}
