package io.meshd.daemon.host.dns;

import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.host.Firewall;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Lets the mesh's DNS server answer at port 53 without binding it. Otherwise another name server could not start, such
 * as one in a container, because those want port 53 of all addresses.
 *
 * <p>nftables rules change the port of a query that arrives at the loopback device, and change that of the answer back.
 * They see no packet of another device, need no connection tracking, and filters hardly ever concern this device. A
 * part of {@link MeshNames}.
 */
public final class NamePort {
    private final String table;
    private final Firewall firewall;
    private boolean wasLoaded;

    NamePort(String device, Firewall firewall) {
        this.table = table(device);
        this.firewall = firewall;
    }

    public static String table(String device) {
        return "meshd_names_" + device.replaceAll("[^A-Za-z0-9]", "_");
    }

    /** Redirects queries to these addresses of this host. Returns whether that works. */
    boolean redirect(long nowNanos, List<IpAddress> addresses) {
        List<String> rules = new ArrayList<>();
        for (IpAddress address : addresses) {
            for (String protocol : List.of("udp", "tcp")) {
                String rule = (address.isV6() ? "ip6" : "ip") + " %1$saddr " + address + " " + protocol
                        + " %1$sport %2$d " + protocol + " %1$sport set %3$d";
                rules.add(String.format(Locale.ROOT, rule, "d", DnsServer.PORT, DnsServer.REDIRECTED_PORT));
                rules.add(String.format(Locale.ROOT, rule, "s", DnsServer.REDIRECTED_PORT, DnsServer.PORT));
            }
        }
        boolean isLoaded = firewall.keep(nowNanos, new Firewall.Table("netdev", table,
                Firewall.chain("loopback", "filter hook ingress device \"lo\" priority 0", rules))).isEmpty();
        if (isLoaded && !wasLoaded) {
            // An earlier version leaves this one when it is killed.
            boolean _ = firewall.remove("inet " + table);
        }
        wasLoaded = isLoaded;
        return isLoaded;
    }

    /** Removes the rules, whoever has loaded them, and returns whether they are gone. */
    boolean remove() {
        wasLoaded = false;
        return firewall.remove("netdev " + table, "inet " + table);
    }
}
