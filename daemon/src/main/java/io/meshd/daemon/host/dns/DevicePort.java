package io.meshd.daemon.host.dns;

import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.Nftables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Redirects the queries of WireGuard devices from port 53 to the mesh's DNS server. Other peers still reach the program
 * that has port 53. The translation comes after {@code KernelPolicy}, and before that of Docker, which would take the
 * queries to a container. A part of {@link MeshNames}.
 */
public final class DevicePort {
    static final String NO_NAMES = "devices of this host find no names, because ";
    /** More queries than can be between the two counters at one moment. */
    private static final int DROPPED_MIN = 3;

    private final String device;
    private final String table;
    private final Nftables nftables;
    private final Firewall firewall;
    /** The counters when a query had last passed the host's firewall. */
    private long arrived;
    private long passed;

    DevicePort(String device, Nftables nftables, Firewall firewall) {
        this.device = device;
        this.table = table(device);
        this.nftables = nftables;
        this.firewall = firewall;
    }

    public static String table(String device) {
        return "meshd_devices_" + device.replaceAll("[^A-Za-z0-9]", "_");
    }

    /** Must be called regularly. Returns the warning; null if there is none. */
    @Nullable
    String redirect(long nowNanos, NameService service) {
        String problem = firewall.keep(nowNanos, rules(service));
        if (!problem.isEmpty()) {
            return NO_NAMES + "their queries cannot be redirected (" + problem + "): install nftables";
        }
        return areDropped()
                ? NO_NAMES + "its firewall drops their queries: let it accept UDP and TCP port " + DnsServer.OWN_PORT
                        + " from the mesh, as with `ufw allow in on " + device + " to any port " + DnsServer.OWN_PORT
                        + "`"
                : null;
    }

    private Firewall.Table rules(NameService service) {
        List<String> rules = new ArrayList<>();
        for (IpAddress own : service.addresses()) {
            List<IpAddress> devices = service.devices().stream().filter(one -> one.isV6() == own.isV6()).sorted()
                    .toList();
            String ip = own.isV6() ? "ip6" : "ip";
            for (String protocol : devices.isEmpty() ? List.<String>of() : List.of("udp", "tcp")) {
                rules.add(
                        ip + " saddr " + Firewall.set(devices) + " " + ip + " daddr " + own + " " + protocol + " dport "
                                + DnsServer.PORT + " dnat " + ip + " to " + (own.isV6() ? "[" + own + "]" : own) + ":"
                                + DnsServer.OWN_PORT);
            }
        }
        String count = "udp dport " + DnsServer.OWN_PORT + " ct status dnat counter name ";
        return new Firewall.Table("inet", table, "counter arrived {}\ncounter passed {}\n"
                + Firewall.chain("queries", "nat hook prerouting priority -110", rules)
                + Firewall.chain("early", "filter hook input priority -1000", List.of(count + "arrived"))
                + Firewall.chain("late", "filter hook input priority 1000", List.of(count + "passed")));
    }

    private boolean areDropped() {
        try {
            Map<String, Long> counters = nftables.counters(table);
            long arrivedNow = counters.getOrDefault("arrived", 0L);
            long passedNow = counters.getOrDefault("passed", 0L);
            if (passedNow != passed) {
                arrived = arrivedNow;
                passed = passedNow;
            }
            return arrivedNow - arrived >= DROPPED_MIN;
        } catch (IOException _) {
            return false;
        }
    }

    /** Removes the rules, whoever has loaded them, and returns whether they are gone. */
    boolean remove() {
        return firewall.remove("inet " + table);
    }
}
