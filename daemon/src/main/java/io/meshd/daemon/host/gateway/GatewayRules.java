package io.meshd.daemon.host.gateway;

import static io.meshd.netio.host.Firewall.chain;
import static io.meshd.netio.host.Firewall.names;
import static io.meshd.netio.host.Firewall.set;

import io.meshd.identity.Prefix;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.KernelForwarding;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The nftables rules of a host that forwards packets between the mesh and other networks. Where the kernel forwards only
 * because of meshd, they drop everything else.
 *
 * @param device     name of the mesh interface, after which the table is named
 * @param mesh       all interfaces of this mesh
 * @param others     the interfaces of other meshes of this process, which have tables of their own
 * @param bridges    interfaces that connect several links; the kernel may show their own traffic to these rules
 * @param networks   the networks to which packets of the mesh go
 * @param devices    addresses of WireGuard devices, which exchange packets with the other peers
 * @param masquerade those among them in which this host appears as the sender
 * @param changed    what the kernel forwards only because of meshd
 */
record GatewayRules(String device, List<String> mesh, List<String> others, List<String> bridges, List<Prefix> networks,
        List<Prefix> devices, List<Prefix> masquerade, KernelForwarding.Changed changed) {
    /** IPv4 and IPv6 multicast, which the kernel forwards by other settings. */
    private static final String MULTICAST_V4 = "224.0.0.0/4";
    private static final String MULTICAST_V6 = "ff00::/8";

    GatewayRules {
        mesh = List.copyOf(mesh);
        others = List.copyOf(others);
        bridges = List.copyOf(bridges);
        networks = List.copyOf(networks);
        devices = List.copyOf(devices);
        masquerade = List.copyOf(masquerade);
    }

    static String name(String device) {
        return "meshd_gateway_" + device;
    }

    Firewall.Table table() {
        List<String> forwarded = new ArrayList<>();
        List<String> sent = new ArrayList<>();
        for (boolean isV6 : new boolean[]{false, true}) {
            passages(isV6, forwarded);
            translations(isV6, sent);
        }
        restrictions(forwarded);
        return new Firewall.Table("inet", name(device), chain("forwarded", "filter hook forward priority 0", forwarded)
                + chain("sent", "nat hook postrouting priority 100", sent) + (devices.isEmpty() ? "" : redirects()));
    }

    /** The kernel would tell devices to send to the other peers directly, because all are behind one interface. */
    private String redirects() {
        return chain("redirects", "filter hook output priority 0",
                List.of("oifname " + names(mesh) + " icmp type redirect drop"));
    }

    private static List<Prefix> of(boolean isV6, List<Prefix> prefixes, Predicate<Prefix> wanted) {
        return prefixes.stream().filter(prefix -> prefix.address().isV6() == isV6).filter(wanted).toList();
    }

    /** The condition for packets from the mesh to another network. */
    private String outward() {
        return "iifname " + names(mesh) + " oifname != " + names(mesh) + " ";
    }

    private void passages(boolean isV6, List<String> rules) {
        String ip = isV6 ? "ip6" : "ip";
        String inward = "iifname != " + names(mesh) + " oifname " + names(mesh) + " ";
        List<Prefix> single = of(isV6, networks, prefix -> !prefix.isDefaultRoute());
        if (!single.isEmpty()) {
            rules.add(outward() + ip + " daddr " + set(single) + " accept");
            rules.add(inward + ip + " saddr " + set(single) + " accept");
        }
        List<Prefix> served = of(isV6, devices, _ -> true);
        if (!served.isEmpty()) {
            String within = "iifname " + names(mesh) + " oifname " + names(mesh) + " ";
            rules.add(within + ip + " daddr " + set(served) + " accept");
            rules.add(within + ip + " saddr " + set(served) + " accept");
        }
        if (!of(isV6, networks, Prefix::isDefaultRoute).isEmpty()) {
            rules.add(outward() + family(isV6) + " accept");
            rules.add(inward + family(isV6) + " ct state established,related accept");
        }
    }

    private static String family(boolean isV6) {
        return "meta nfproto " + (isV6 ? "ipv6" : "ipv4");
    }

    private void translations(boolean isV6, List<String> rules) {
        String ip = isV6 ? "ip6" : "ip";
        List<Prefix> routed = of(isV6, networks, prefix -> !prefix.isDefaultRoute() && !masquerade.contains(prefix));
        List<Prefix> single = of(isV6, masquerade, prefix -> !prefix.isDefaultRoute());
        if (!routed.isEmpty()) {
            rules.add(outward() + ip + " daddr " + set(routed) + " accept");
        }
        if (!single.isEmpty()) {
            rules.add(outward() + ip + " daddr " + set(single) + " masquerade");
        }
        if (!of(isV6, masquerade, Prefix::isDefaultRoute).isEmpty()) {
            rules.add(outward() + family(isV6) + " masquerade");
        }
    }

    /** Drops what the host did not forward before. */
    private void restrictions(List<String> rules) {
        restrict(changed.devices(), "ip daddr != " + MULTICAST_V4, rules);
        restrict(changed.devices6(), "ip6 daddr != " + MULTICAST_V6, rules);
        if (changed.v6()) {
            if (!others.isEmpty()) {
                rules.add("iifname " + names(others) + " accept");
                rules.add("oifname " + names(others) + " accept");
            }
            bridges.forEach(bridge -> rules.add("iifname " + names(List.of(bridge)) + " oifname "
                    + names(List.of(bridge)) + " accept"));
            rules.add("ip6 daddr != " + MULTICAST_V6 + " drop");
        }
    }

    private void restrict(Set<String> interfaces, String family, List<String> rules) {
        for (String from : new TreeSet<>(interfaces)) {
            List<String> free = new ArrayList<>(others);
            if (bridges.contains(from)) {
                free.add(from);
            }
            rules.add("iifname " + names(List.of(from)) + (free.isEmpty() ? "" : " oifname != " + names(free)) + " "
                    + family + " drop");
        }
    }
}
