package io.meshd.operator.doctor;

import io.meshd.control.StatusReport;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.control.plan.ForwardedTraffic;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.firewall.EarlierClaims;
import io.meshd.netio.firewall.FirewallOpening;
import io.meshd.netio.firewall.Forwarded;
import io.meshd.netio.firewall.InspectedPacket;
import io.meshd.netio.firewall.Obstacles;
import io.meshd.netio.firewall.Passage;
import io.meshd.netio.firewall.Placement;
import io.meshd.netio.firewall.Ruleset;
import io.meshd.netio.firewall.Ruleset.Stop;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the host's packet filter drops packets of the mesh. A rule counts as not matching if it has a
 * condition that cannot be decided for such a packet, such as its sender. Firewalls can do anything; these checks find
 * the usual cases.
 */
final class FirewallChecks {
    private static final String INPUT = "input";
    private static final String OUTPUT = "output";

    private static final String OWN_TABLE = "inet meshd_gateway_";
    private static final int UPLINKS_MAX = 8;
    private static final int BLOCKS_MAX = 8;

    private final ExaminedNode subject;
    private final NetworkView network;
    private final Findings findings;

    /** The rules that may drop some forwarded packets. */
    private List<String> blocks = List.of();

    FirewallChecks(ExaminedNode subject, NetworkView network, Findings findings) {
        this.subject = subject;
        this.network = network;
        this.findings = findings;
    }

    /** An interface on which datagrams of peers may arrive, in one family. */
    private record Uplink(String name, boolean isV6) {}

    void run() {
        Ruleset rules;
        try {
            rules = subject.host().firewall();
        } catch (IOException e) {
            unseen(Topic.FIREWALL, String.valueOf(e.getMessage()));
            unseen(Topic.FORWARD_FILTER, String.valueOf(e.getMessage()));
            return;
        }
        datagrams(rules, subject.port());
        if (subject.port() != 0 && usesKernelPath()) {
            datagrams(rules, subject.port() + 1);
        }
        List<String> devices = devices();
        devices.forEach(device -> overlay(rules, device));
        deviceNames(rules, devices);
        exitNames(rules, devices);
        ownNames(rules, false);
        ownNames(rules, true);
        passedOn(rules, devices);
        measured();
        findings.passUnlessFound(Topic.FIREWALL, "no rule blocks the mesh" + closed(rules, devices));
        findings.passUnlessFound(Topic.FORWARD_FILTER, forwardsNothing(devices)
                ? "not needed: this host owns no network behind it"
                : "no rule blocks " + (blocks.isEmpty()
                        ? "forwarded packets"
                        : "all forwarded packets; some may be dropped by " + String.join(" and ", blocks)));
    }

    private boolean forwardsNothing(List<String> devices) {
        return devices.isEmpty() || (subject.passedOn().isEmpty() && subject.config().gateway().forward().isEmpty());
    }

    private void deviceNames(Ruleset rules, List<String> devices) {
        if (subject.peers().stream().anyMatch(DeviceProfile::asksForNames)) {
            devices.stream().map(device -> DroppedQueries.obstacle(rules, device, subject.host()))
                    .filter(Objects::nonNull)
                    .forEach(found -> findings.fail(Topic.FIREWALL, found.problem(), found.remedy()));
        }
    }

    private void exitNames(Ruleset rules, List<String> devices) {
        if (subject.config().configuredPrefixes().stream().anyMatch(Prefix::isDefaultRoute)) {
            devices.stream().limit(1).map(device -> DroppedQueries.atExit(rules, device, subject.host()))
                    .filter(Objects::nonNull)
                    .forEach(found -> findings.fail(Topic.FIREWALL, found.problem(), found.remedy()));
        }
    }

    /** With an exit node, the daemon redirects the queries for a name server in the host's LAN. */
    private void ownNames(Ruleset rules, boolean isV6) {
        Route way = network.defaultRoute(isV6);
        IpAddress exit = inMesh(isV6);
        if (way == null || exit == null || !subject.config().names().throughExit()
                || network.rules().stream().noneMatch(rule -> rule.isOwn() && rule.table() == DefaultRoutes.TABLE)) {
            return;
        }
        List<IpAddress> servers = subject.host().nameServers();
        List<NetworkView.Local> lans = network.localsBeside(subject.device()).stream()
                .filter(local -> local.link().index() == way.interfaceIndex() && local.address().isV6() == isV6)
                .toList();
        DroppedQueries found = lans.isEmpty()
                ? null
                : DroppedQueries.toExit(rules, lans.getFirst().link().name(), exit, subject.host());
        if (found == null) {
            return;
        }
        if (lans.stream().anyMatch(lan -> servers.stream().anyMatch(lan.network()::contains))) {
            findings.fail(Topic.FIREWALL, found.problem(), found.remedy());
        } else if (!isV6 && servers.stream().anyMatch(server -> server.toInetAddress().isLoopbackAddress())) {
            findings.warn(Topic.FIREWALL, "if this host's resolver asks a name server in the LAN, " + found.problem(),
                    found.remedy());
        }
    }

    /** The daemon counts forwarded packets, and so also finds rules that these checks do not understand. */
    private void measured() {
        StatusReport running = subject.running();
        for (Warning warning : running == null ? List.<Warning>of() : running.warningDetails()) {
            if (warning.kind() == Warning.Kind.FORWARD_DROPPED && !findings.hasFound(Topic.FORWARD_FILTER)) {
                findings.fail(Topic.FORWARD_FILTER, warning.problem(), String.valueOf(warning.advice()));
            }
        }
    }

    /** Says if the firewall accepts pings from peers, but only some services. The operator may want it so. */
    private String closed(Ruleset rules, List<String> devices) {
        return devices.stream().flatMap(device -> stops(rules, INPUT, families(device),
                family -> new InspectedPacket(family.isV6, device, "", "tcp", 0, 0, true)).stream()).findFirst()
                .map(stop -> ", but " + stop.where() + " drops connections of peers to services that no rule accepts")
                .orElse("");
    }

    private void unseen(Topic topic, String what) {
        if (subject.host().isRoot()) {
            findings.unseen(topic, what, "nft list ruleset, which needs the package nftables, in a "
                    + "container on its host: the rules must accept meshd's UDP port and interface");
        } else {
            findings.unseen(topic, what);
        }
    }

    /** The kernel's WireGuard has a UDP port of its own. */
    private boolean usesKernelPath() {
        return subject.running() == null
                ? subject.hasInterface() && subject.config().tunnel().kernel()
                : network.link(KernelWireGuard.nameBeside(subject.device())) != null;
    }

    /** The interfaces with packets of the mesh. Firewall rules for one do not apply to the other. */
    private List<String> devices() {
        if (!subject.hasInterface()) {
            return List.of();
        }
        String device = subject.device();
        return usesKernelPath() ? List.of(device, KernelWireGuard.nameBeside(device)) : List.of(device);
    }

    private void datagrams(Ruleset rules, int port) {
        List<Uplink> uplinks = uplinks();
        List<Stop> answers = stops(rules, INPUT, uplinks,
                uplink -> new InspectedPacket(uplink.isV6, uplink.name, "", "udp", port, 0, false));
        List<Stop> calls = stops(rules, INPUT, uplinks,
                uplink -> new InspectedPacket(uplink.isV6, uplink.name, "", "udp", port, 0, true));
        List<Stop> outward = stops(rules, OUTPUT, uplinks,
                uplink -> new InspectedPacket(uplink.isV6, "", uplink.name, "udp", 0, port, true));
        if (!answers.isEmpty()) {
            findings.fail(Topic.FIREWALL, "packets to UDP port " + port + " are dropped by "
                    + answers.getFirst().where(), remedy(FirewallOpening.port(port), Stop.merged(answers, calls)));
            findings.lastIs(Findings.Role.PORT_CLOSED);
        } else if (!calls.isEmpty()) {
            findings.warn(Topic.FIREWALL,
                    "new connections to UDP port " + port + " are dropped by " + calls.getFirst().where()
                            + ": peers cannot contact this host first",
                    remedy(FirewallOpening.port(port), calls));
            findings.lastIs(Findings.Role.CALLS_DROPPED);
        }
        if (!outward.isEmpty()) {
            findings.fail(Topic.FIREWALL, "packets from UDP port " + port + " are dropped by "
                    + outward.getFirst().where(), remedy(FirewallOpening.portOutward(port), outward));
            findings.lastIs(Findings.Role.PORT_CLOSED);
        }
    }

    private static List<Stop> stops(Ruleset rules, String hook, List<Uplink> uplinks,
            Function<Uplink, InspectedPacket> packet) {
        return uplinks.stream().flatMap(uplink -> rules.stops(hook, packet.apply(uplink)).stream()).toList();
    }

    private String remedy(FirewallOpening opening, List<Stop> stops) {
        return FirewallOpening.remedy(Map.of(opening, stops), subject.host()::bootFile);
    }

    /**
     * The interfaces with a default route; if there is none, all. No peers are reached through networks of containers
     * and virtual machines.
     */
    private List<Uplink> uplinks() {
        List<Uplink> tunnels = Stream.of(false, true).flatMap(isV6 -> {
            Link out = network.wayOut(isV6);
            return out != null && out.isTunnel() && !out.name().equals(subject.device())
                    ? Stream.of(new Uplink(out.name(), isV6))
                    : Stream.of();
        }).toList();
        if (!tunnels.isEmpty()) {
            return tunnels;
        }
        List<Uplink> ways = network.routes().stream().filter(route -> route.isDefault()
                && route.table() == Route.MAIN_TABLE && !route.isOwn()).flatMap(route -> {
                    Link link = network.link(route.interfaceIndex());
                    return link == null || link.name().equals(subject.device())
                            ? Stream.of()
                            : Stream.of(new Uplink(link.name(),
                                    IpAddress.of(route.destination()).isV6()));
                }).distinct().limit(UPLINKS_MAX).toList();
        return ways.isEmpty()
                ? network.localsBeside(subject.device()).stream()
                        .map(local -> new Uplink(local.link().name(), local.address().isV6())).distinct()
                        .limit(UPLINKS_MAX).toList()
                : ways;
    }

    /** An address of the mesh; null if the range is not known. */
    private @Nullable IpAddress inMesh(boolean isV6) {
        OverlayAddresses ranges = subject.config().tun().deriveFrom();
        Prefix range = isV6 ? ranges.v6() : ranges.v4();
        return range == null ? null : range.address();
    }

    private void overlay(Ruleset rules, String device) {
        List<Uplink> both = families(device);
        List<Stop> outward = stops(rules, OUTPUT, both,
                family -> new InspectedPacket(family.isV6, "", device, "icmp", 0, 0, true, inMesh(family.isV6)));
        if (!outward.isEmpty()) {
            findings.fail(Topic.FIREWALL, "packets of this host to the mesh are dropped by "
                    + outward.getFirst().where(), remedy(FirewallOpening.to(device), outward));
        }
        List<Stop> answers = stops(rules, INPUT, both,
                family -> new InspectedPacket(family.isV6, device, "", "icmp", 0, 0, false));
        List<Stop> calls = stops(rules, INPUT, both,
                family -> new InspectedPacket(family.isV6, device, "", "icmp", 0, 0, true));
        if (!answers.isEmpty()) {
            findings.fail(Topic.FIREWALL, "packets from " + device + " are dropped by "
                    + answers.getFirst().where(), remedy(FirewallOpening.from(device), Stop.merged(answers, calls)));
        } else if (!calls.isEmpty()) {
            findings.warn(Topic.FIREWALL,
                    "new connections from " + device + " are dropped by " + calls.getFirst().where()
                            + ": peers cannot use services of this host",
                    remedy(FirewallOpening.from(device), calls));
        }
    }

    /** An interface of the mesh, once for each family that the host has. */
    private List<Uplink> families(String device) {
        return subject.host().hasIpv6()
                ? List.of(new Uplink(device, false), new Uplink(device, true))
                : List.of(new Uplink(device, false));
    }

    /** Checks the packets that this host forwards between the mesh and its own networks, and for WireGuard devices. */
    private void passedOn(Ruleset rules, List<String> devices) {
        List<Prefix> prefixes = devices.isEmpty() ? List.of() : subject.passedOn();
        if (prefixes.isEmpty()) {
            return;
        }
        List<Passage> passages = prefixes.stream().flatMap(prefix -> passages(devices, prefix)).toList();
        List<Prefix> peers = ForwardedTraffic.peers(subject.config(), subject.peers());
        Set<String> tables = ForwardedTraffic.tables(subject.config().gateway());
        List<Passage> kept = passages.stream().filter(passage -> subject.isKeptByDaemon(passage.network())).toList();
        // The daemon adds its exceptions when it starts. Only it knows whether it is a gateway from before the upgrade.
        Obstacles obstacles = subject.running() != null
                ? new Obstacles(rules, new Forwarded(passages, peers, tables, EarlierClaims.NONE))
                : new Placement(rules, "meshd-" + subject.device(),
                        new Forwarded(kept, peers, tables, new EarlierClaims(Set.copyOf(prefixes), null))).obstacles();
        Map<Passage, List<Stop>> stopped = new LinkedHashMap<>(obstacles.closing(passages));
        // The daemon's own table drops a device that has ended, and `status` says so.
        stopped.replaceAll((passage, stops) -> stops.stream()
                .filter(stop -> !(subject.isOfDevice(passage.network()) && stop.where().contains(OWN_TABLE))).toList());
        stopped.values().removeIf(List::isEmpty);
        // Hosts of a LAN need not begin connections.
        if (stopped.keySet().stream().allMatch(passage -> passage.kind() == Passage.Kind.INWARD)) {
            blocks = passages.stream().flatMap(passage -> obstacles.possible(passage).stream()).map(Stop::where)
                    .filter(where -> !where.contains(OWN_TABLE)).distinct().limit(BLOCKS_MAX).toList();
            return;
        }
        Passage first = stopped.keySet().stream().filter(passage -> passage.kind() != Passage.Kind.INWARD).findFirst()
                .orElseThrow();
        List<Prefix> unkept = stopped.keySet().stream().map(Passage::network)
                .filter(prefix -> !subject.isOfDevice(prefix) && !subject.isKeptByDaemon(prefix)).distinct().toList();
        if (subject.running() != null) {
            // The same rules usually stop the users of an exit node, and the remedy should be needed only once.
            stopped.putAll(obstacles.closing(toInternet(devices)));
        }
        findings.fail(Topic.FORWARD_FILTER,
                "forwarded packets from " + first.in() + " to " + first.out() + " are dropped by "
                        + Obstacles.where(stopped),
                unkept.isEmpty()
                        ? obstacles.advice(stopped, subject.host()::bootFile).replaceFirst("^run as root: ", "")
                        : claim(unkept));
    }

    /** A host that forwards already has routes back to the mesh, or masquerades itself. */
    private String claim(List<Prefix> networks) {
        boolean isOff = networks.stream()
                .anyMatch(prefix -> KernelSettings.isForwardingOff(subject.host(), prefix.address().isV6()));
        return ExaminedNode.claim(networks) + (isOff ? "" : " --no-masquerade");
    }

    private List<Passage> toInternet(List<String> devices) {
        List<Passage> passages = new ArrayList<>();
        for (Prefix claimed : subject.config().gateway().forward()) {
            Link out = claimed.isDefaultRoute() ? network.wayOut(claimed.address().isV6()) : null;
            if (out != null) {
                devices.forEach(device -> passages.addAll(Passage.all(claimed, device, out.name())));
            }
        }
        return passages;
    }

    private Stream<Passage> passages(List<String> devices, Prefix prefix) {
        Stream<String> lans = network.localsBeside(subject.device()).stream()
                .filter(local -> prefix.overlaps(local.network())).map(local -> local.link().name()).distinct();
        return Stream.concat(subject.isOfDevice(prefix) ? devices.stream() : Stream.empty(), lans)
                .flatMap(way -> devices.stream().flatMap(device -> Passage.all(prefix, device, way).stream()));
    }
}
