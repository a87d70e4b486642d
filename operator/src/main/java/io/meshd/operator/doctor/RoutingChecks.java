package io.meshd.operator.doctor;

import io.meshd.control.StatusReport;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.netio.firewall.InspectedPacket;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.netio.system.SysctlCommands;
import io.meshd.trust.GrantLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether packets of the mesh take the intended route, or whether routing rules, default routes or filters of
 * others prevent it.
 */
final class RoutingChecks {
    /** The tables that every host has: local, main, default. */
    private static final Set<Integer> USUAL_TABLES = Set.of(255, Route.MAIN_TABLE, 253);
    private static final int RULES_MAX = 16;
    private static final int STRICT = 1;
    private static final int LOOSE = 2;
    /** The loose filter has the same rule without {@code iif}. */
    private static final Pattern STRICT_FIB = Pattern
            .compile("fib saddr (\\. mark )?\\. iif (oif|check) missing .*drop");
    /** The priority of the rule for the main table, which every host has. */
    private static final int FIRST_RULE = 32_766;
    private static final String FORGOTTEN = ", and the same in the host's network configuration, to keep it after a "
            + "reboot";

    private final ExaminedNode subject;
    private final NetworkView network;
    private final Findings findings;

    RoutingChecks(ExaminedNode subject, NetworkView network, Findings findings) {
        this.subject = subject;
        this.network = network;
        this.findings = findings;
    }

    void run() {
        reversePath();
        rules();
        defaultRoute();
    }

    /**
     * A strict reverse-path filter drops packets that arrive on another interface than the one on which an answer would
     * leave (RFC 3704 section 2.2). With a default route over the mesh, these are all packets, unless answers leave on
     * the interface on which the request arrived. The same holds for the mesh's datagrams beside another VPN.
     */
    private void reversePath() {
        Route way = network.defaultRoute(false);
        Link uplink = way == null ? null : network.link(way.interfaceIndex());
        if (uplink != null && isStrict(uplink)) {
            network.localsBeside(subject.device()).stream()
                    .filter(local -> local.link().equals(uplink) && !local.address().isV6()).findFirst()
                    .ifPresent(local -> wayBack(uplink, local.address()));
        }
        firewalld();
        findings.passUnlessFound(Topic.REVERSE_PATH, "the kernel does not drop packets of the mesh");
    }

    /**
     * With {@code IPv6_rpfilter=strict}, firewalld's default, some kernels find the way back by the host's own default
     * route, and drop all that comes through the exit node. The advice does not reload, which would end runtime rules.
     */
    private void firewalld() {
        if (subject.hasDefaultOverMesh(true) && network.defaultRoute(true) != null
                && STRICT_FIB.matcher(subject.host().firewalldPrerouting()).find()) {
            findings.warn(Topic.REVERSE_PATH,
                    "firewalld's strict reverse-path filter (IPv6_rpfilter) can drop all IPv6 replies that come "
                            + "through the exit node",
                    "set IPv6_rpfilter=loose in /etc/firewalld/firewalld.conf, or =no if this firewalld lacks that "
                            + "value. It applies when firewalld next reloads, which discards rules that are not "
                            + "permanent");
        }
    }

    private void wayBack(Link uplink, IpAddress own) {
        String back = subject.host().outgoingInterface(own.toString());
        Link other = network.link(back);
        String dropped = "the kernel drops packets that arrive on " + uplink.name()
                + ", because the default route leads into ";
        if (back.equals(subject.device()) && subject.hasDefaultOverMesh(false)) {
            findings.fail(Topic.REVERSE_PATH, dropped + "the mesh (rp_filter)",
                    "ip rule add from " + own + " lookup main priority " + beforeMesh() + FORGOTTEN);
        } else if (uplink.equals(network.wayOut(false)) && other != null && other.isTunnel()
                && !back.equals(subject.device()) && !other.equals(uplink)) {
            findings.fail(Topic.REVERSE_PATH, dropped + back + " (rp_filter)",
                    loosen(uplink) + KernelSettings.where(subject.host()));
        }
    }

    private static String loosen(Link uplink) {
        return SysctlCommands.lasting(List.of("net/ipv4/conf/" + uplink.name() + "/rp_filter"), LOOSE);
    }

    /** The larger of the two settings applies (ip-sysctl). */
    private boolean isStrict(Link uplink) {
        return Stream.of("all", uplink.name()).mapToLong(name -> subject.host().number("net/ipv4/conf/" + name
                + "/rp_filter")).max().orElse(0) == STRICT;
    }

    /** Returns a priority before the rules that lead to a default route over the mesh. */
    private int beforeMesh() {
        Link mesh = network.link(subject.device());
        Set<Integer> tables = network.routes().stream().filter(route -> mesh != null && route.isDefault()
                && route.interfaceIndex() == mesh.index()).map(Route::table).collect(Collectors.toSet());
        return network.rules().stream().filter(rule -> !rule.isV6() && tables.contains(rule.table()))
                .min(Comparator.comparingInt(RoutingRule::priority)).map(RoutingChecks::before).orElse(FIRST_RULE - 1);
    }

    /** Checks routes of other programs in separate tables that are used before the main table. */
    private void rules() {
        for (RoutingRule rule : network.rules()) {
            if (isOthers(rule)) {
                List<Route> routes = network.routes().stream().filter(route -> route.table() == rule.table()
                        && route.type() != RouteType.THROW && !route.isOwn() && !route.isDefault()
                        && isV6(route) == rule.isV6()).toList();
                taken(rule, routes);
            }
        }
        findings.passUnlessFound(Topic.ROUTING_RULES, "no rule of another program diverts packets of the mesh");
    }

    /** Whether another program has added the rule, and it applies to packets of all programs. */
    private static boolean isOthers(RoutingRule rule) {
        return (rule.inverted() || isForAll(rule)) && !rule.isOwn() && !USUAL_TABLES.contains(rule.table())
                && rule.table() != 0;
    }

    private static boolean isForAll(RoutingRule rule) {
        return rule.mask() == 0 && rule.source() == null && !rule.isForSome() && !rule.inverted();
    }

    /** Whether the destinations of a rule include this prefix. An inverted rule counts as one for all destinations. */
    private static boolean includes(RoutingRule rule, Prefix prefix) {
        InetAddress destination = rule.destination();
        return destination == null || rule.inverted() || (rule.destinationLength() <= prefix.length()
                && Prefix.around(IpAddress.of(destination), rule.destinationLength()).overlaps(prefix));
    }

    private void taken(RoutingRule rule, List<Route> routes) {
        List<String> lost = new ArrayList<>();
        List<String> commands = new ArrayList<>();
        for (TrustedPeer peer : subject.peers()) {
            for (Prefix prefix : peer.prefixes()) {
                routes.stream().filter(route -> !prefix.isDefaultRoute()
                        && NetworkView.prefix(route).overlaps(prefix) && includes(rule, prefix)
                        && !isPreceded(rule, prefix)).findFirst().ifPresent(route -> {
                            lost.add(prefix + " of " + peer.name() + " to " + NetworkView.prefix(route)
                                    + device(route));
                            commands.add("ip " + (rule.isV6() ? "-6 " : "") + "rule add to " + prefix
                                    + " lookup main suppress_prefixlength 0 priority " + before(rule));
                        });
            }
        }
        if (!lost.isEmpty()) {
            // For very many prefixes, propose one general rule, because every packet is compared with each rule.
            String all = commands.size() <= RULES_MAX
                    ? String.join(" && ", commands)
                    : commands.getFirst().replaceFirst("to \\S+ ", "");
            findings.fail(Topic.ROUTING_RULES, "routing rule " + rule.priority() + " (table "
                    + Integer.toUnsignedString(rule.table()) + ") diverts packets for " + Phrases.list(lost),
                    all + FORGOTTEN);
        }
    }

    private static int before(RoutingRule rule) {
        return Math.max(1, rule.priority() - 1);
    }

    /**
     * Whether an earlier rule looks for specific routes to this prefix in the main table, which contains those of the
     * mesh.
     */
    private boolean isPreceded(RoutingRule rule, Prefix prefix) {
        return network.rules().stream().anyMatch(other -> other.isV6() == rule.isV6()
                && other.priority() < rule.priority() && isForAll(other) && includes(other, prefix)
                && other.table() == Route.MAIN_TABLE && other.suppressPrefixLength() >= 0);
    }

    private String device(Route route) {
        Link link = network.link(route.interfaceIndex());
        return link == null ? "" : " on " + link.name();
    }

    private void defaultRoute() {
        boolean any = false;
        for (boolean v6 : new boolean[]{false, true}) {
            Route main = network.defaultRoute(v6);
            List<Route> ways = Stream.concat(Stream.ofNullable(main), partsOfDefault(v6)).toList();
            any |= !ways.isEmpty();
            ways.stream().map(way -> network.link(way.interfaceIndex())).filter(Objects::nonNull)
                    .filter(link -> link.isTunnel() && !link.name().equals(subject.device())).findFirst()
                    .ifPresent(link -> findings.warn(Topic.DEFAULT_ROUTE,
                            "the default route leads into " + link.name() + ", so the mesh travels inside that tunnel",
                            "ip route add ADDRESS via ROUTER, for the public address of each peer"));
            captured(v6);
        }
        if (!any) {
            findings.warn(Topic.DEFAULT_ROUTE, "there is none, so only hosts with a more specific route can be "
                    + "reached", "ip route add default via ROUTER, unless all peers are in this network");
            seedsOutside();
        }
        findings.passUnlessFound(Topic.DEFAULT_ROUTE, "it does not lead into a tunnel");
    }

    /** Shows that the missing route matters. {@link SeedChecks} knows only the seeds that the operator has written. */
    private void seedsOutside() {
        StatusReport running = subject.running();
        for (StatusReport.Seed seed : running == null ? List.<StatusReport.Seed>of() : running.seeds()) {
            HostPort place = HostPort.parse(seed.address()).orNull();
            IpAddress address = place == null ? null : place.address();
            if (place != null && address != null && !findings.hasFault(Topic.SEED_ADDRESSES)
                    && !GrantLimits.isNearPrivate(Prefix.host(address))) {
                String fault = subject.host().routeFault(new InetSocketAddress(address.toInetAddress(), place.port()));
                if (!fault.isEmpty()) {
                    findings.warn(Topic.SEED_ADDRESSES, "cannot send to " + place + ": " + fault,
                            "ip route get " + address);
                }
            }
        }
    }

    private Stream<Route> partsOfDefault(boolean v6) {
        return network.routes().stream().filter(route -> route.isPartOfDefault() && route.table() == Route.MAIN_TABLE
                && route.type() == RouteType.UNICAST && isV6(route) == v6);
    }

    /**
     * Checks whether another VPN has taken the default route. wg-quick and others use a rule for packets without their
     * mark, and a default route in their own table. A rule with {@code protocol static} is the operator's choice.
     */
    private void captured(boolean v6) {
        Prefix all = new Prefix(new IpAddress(v6, 0, 0), 0);
        for (RoutingRule rule : network.rules()) {
            if (!isOthers(rule) || rule.isV6() != v6 || !includes(rule, all) || excepted(rule)) {
                continue;
            }
            for (Route route : network.routes()) {
                Link link = network.link(route.interfaceIndex());
                if (route.table() == rule.table() && route.isDefault() && isV6(route) == v6
                        && route.type() == RouteType.UNICAST && link != null && link.isTunnel()
                        && !link.name().equals(subject.device())) {
                    if (rule.protocol() == Route.STATIC_PROTOCOL) {
                        findings.pass(Topic.DEFAULT_ROUTE, "the mesh travels inside " + link.name()
                                + ", as the static rule " + rule.priority() + " says");
                        continue;
                    }
                    if (isShut(v6)) {
                        findings.pass(Topic.DEFAULT_ROUTE, "the mesh travels inside " + link.name()
                                + ", and a firewall lets nothing leave beside it");
                        continue;
                    }
                    findings.warn(Topic.DEFAULT_ROUTE, link.name() + " has taken the default route (rule "
                            + rule.priority()
                            + "), so the mesh travels inside that tunnel. Before you change that, "
                            + "let the mesh's UDP port pass that VPN's kill switch, if it has one",
                            exception(rule) + FORGOTTEN + forWgQuick(rule));
                }
            }
        }
    }

    /** The commands that let meshd's datagrams pass beside the VPN that has this rule, and their answers arrive. */
    private String exception(RoutingRule rule) {
        Route main = network.defaultRoute(false);
        Link uplink = main == null || rule.isV6() ? null : network.link(main.interfaceIndex());
        return (uplink != null && isStrict(uplink) ? loosen(uplink) + " && " : "") + ownDatagrams(rule, "add")
                + " priority " + before(rule);
    }

    /** wg-quick gives its mark and its table the same number. A rule without a priority comes before all others. */
    private static String forWgQuick(RoutingRule rule) {
        return rule.inverted() && rule.mark() == rule.table()
                ? ". wg-quick puts its rule first at each start, so its configuration needs `PostUp = "
                        + ownDatagrams(rule, "add") + "` and `PreDown = " + ownDatagrams(rule, "del") + " || true`"
                : "";
    }

    private static String ownDatagrams(RoutingRule rule, String verb) {
        return "ip " + (rule.isV6() ? "-6 " : "") + "rule " + verb + " fwmark 0x"
                + Integer.toHexString(RoutingRule.OWN_MARK) + " lookup main";
    }

    /** Whether the firewall drops datagrams beside another VPN, as the kill switches of many do. */
    private boolean isShut(boolean v6) {
        Route main = network.defaultRoute(v6);
        Link link = main == null ? null : network.link(main.interfaceIndex());
        try {
            return link != null && !subject.host().firewall()
                    .stops("output", new InspectedPacket(v6, "", link.name(), "udp", 0, subject.port(), true))
                    .isEmpty();
        } catch (IOException _) {
            return false;
        }
    }

    /** Whether an earlier rule exempts meshd's own datagrams. */
    private boolean excepted(RoutingRule rule) {
        return network.rules().stream().anyMatch(other -> other.isV6() == rule.isV6()
                && other.priority() < rule.priority() && other.mask() != 0 && !other.inverted()
                && other.mark() == RoutingRule.OWN_MARK && other.table() == Route.MAIN_TABLE);
    }

    private static boolean isV6(Route route) {
        return IpAddress.of(route.destination()).isV6();
    }
}
