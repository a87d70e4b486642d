package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.WarningSet;
import io.meshd.daemon.host.gateway.GatewayPlan;
import io.meshd.identity.Prefix;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.DropMeter;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.host.Sysctls;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps working what this host forwards for containers and for hosts behind it, while it uses an exit node.
 *
 * <p>Their packets to the internet go through the exit node, which accepts only this host's address. The host's own
 * rule for NAT usually names its uplink, and no longer applies. Replies of services that this host publishes by
 * destination NAT must leave by the interface on which the request came. They have addresses that are not the host's,
 * so only connection tracking can tell them from packets for the exit node. A part of {@link ExitFirewall}.
 */
final class ExitForwarding {
    /** An exit node refuses these, and peers have addresses there. */
    private static final List<Prefix> PRIVATE = Prefix
            .parseList("10.0.0.0/8,100.64.0.0/10,172.16.0.0/12,192.168.0.0/16,fc00::/7").orThrow();

    private final Sysctls settings;
    private final Nftables nftables;
    private final Firewall firewall;
    private final WarningSet warnings;
    private final DropMeter meter = new DropMeter();

    ExitForwarding(Sysctls settings, Nftables nftables, Firewall firewall, WarningSet warnings) {
        this.settings = settings;
        this.nftables = nftables;
        this.firewall = firewall;
        this.warnings = warnings;
    }

    /**
     * Loads the rules if the host forwards packets. Must be called regularly.
     *
     * @param peers the prefixes of peers, to which hosts behind this one get no access by these rules
     */
    void keep(long nowNanos, String device, List<Prefix> peers) throws IOException {
        if (!Firewall.isPlain(device)
                || (settings.read("ipv4/ip_forward") <= 0 && settings.read("ipv6/conf/all/forwarding") <= 0)) {
            return;
        }
        List<String> toInternet = toInternet(device, peers);
        // A host without nft neither publishes nor masquerades by nftables.
        if (firewall
                .keep(nowNanos, new Firewall.Table("inet", InternetAccess.FORWARDING_TABLE, rules(device, toInternet)))
                .isEmpty()
                && firewall.keep(nowNanos, DropMeter.table(InternetAccess.COUNTING_TABLE,
                        toInternet.stream().map(kind -> new DropMeter.Kind(null, kind)).toList())).isEmpty()) {
            measure(nowNanos, device);
        }
    }

    private void measure(long nowNanos, String device) throws IOException {
        meter.sample(nowNanos, nftables.counters(InternetAccess.COUNTING_TABLE), nftables.generation());
        warn(meter.isDropped(0) || meter.isDropped(1)
                ? "hosts behind this one do not reach the internet, because a firewall here does not forward their "
                        + "packets to " + device + ": let them pass, or run `meshd exit off`"
                : null);
    }

    private void warn(@Nullable String text) {
        warnings.set(ExitForwarding.class, WarningCode.EXIT_NODE, text);
    }

    /** The conditions for forwarded packets to the exit node, one for each family. */
    static List<String> toInternet(String device, List<Prefix> peers) {
        List<Prefix> others = GatewayPlan.joined(
                Stream.concat(PRIVATE.stream(), peers.stream().filter(prefix -> !prefix.isDefaultRoute())).toList());
        return Stream.of(false, true).map(isV6 -> "iif != 0 iifname != \"%1$s\" oifname \"%1$s\" %2$s daddr != %3$s"
                .formatted(device, isV6 ? "ip6" : "ip",
                        Firewall.set(others.stream().filter(prefix -> prefix.address().isV6() == isV6).toList())))
                .toList();
    }

    /** Destination NAT has priority -100, and source NAT of other programs comes first. */
    private static String rules(String device, List<String> toInternet) {
        String mark = "0x" + Integer.toHexString(RoutingRule.OWN_MARK);
        return Firewall.chain("answers", "filter hook prerouting priority -90", List.of(
                "ct direction original ct status dnat iifname != \"" + device + "\" ct mark 0 ct mark set " + mark,
                "ct direction reply ct mark " + mark + " meta mark set " + mark))
                + Firewall.chain("source", "nat hook postrouting priority 110",
                        toInternet.stream().map(kind -> kind + " masquerade").toList());
    }

    /** Forgets the counters, because the rules are about to be removed. */
    void reset() {
        meter.reset();
        warn(null);
    }
}
