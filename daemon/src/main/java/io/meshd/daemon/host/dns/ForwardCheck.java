package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.EventLog;
import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.protocol.status.WarningCode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Warns of forwarded domains whose queries this host's resolver sends elsewhere. A hosts file cannot forward a domain,
 * so the operator must tell the resolver. Thread-safe; callers never wait for a name server.
 */
final class ForwardCheck {
    private static final long AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** So many domains fit a warning. */
    static final int NAMED_MAX = 8;

    private final EventLog log;
    private Map<String, List<InetSocketAddress>> checked = Map.of();
    private long checkedNanos;
    /** Number of the newest check. Results of others are out of date. */
    private int round;
    private @Nullable String warning;

    ForwardCheck(EventLog log) {
        this.log = log;
    }

    /** Checks the domains of a zone, unless that was done a short time ago; null for none. Must be called regularly. */
    synchronized void look(@Nullable MeshZone zone) {
        if (zone == null || zone.forwarded().servers().isEmpty() || zone.self().addresses().isEmpty()) {
            forget();
            report(++round, null);
            return;
        }
        Map<String, List<InetSocketAddress>> domains = zone.forwarded().servers();
        if (domains.equals(checked) && System.nanoTime() - checkedNanos < AGAIN_NANOS) {
            return;
        }
        checked = domains;
        checkedNanos = System.nanoTime();
        int mine = ++round;
        IpAddress daemon = DnsServer.loopback(zone.self().addresses().getFirst());
        Thread.ofVirtual().name("forward-check").start(() -> {
            List<String> lost = domains.entrySet().stream()
                    .filter(one -> !NameServerCheck.isForwarded(one.getKey(), one.getValue())).map(Map.Entry::getKey)
                    .limit(NAMED_MAX).toList();
            report(mine, lost.isEmpty()
                    ? null
                    : "programs of this host may not find names in " + String.join(", ", lost)
                            + ", because /etc/hosts cannot forward a domain: use systemd-resolved, or a dnsmasq or "
                            + "Pi-hole on this host with the line server=/" + String.join("/", lost) + "/" + daemon);
        });
    }

    /** Makes the next {@link #look} check again. */
    synchronized void forget() {
        checked = Map.of();
    }

    private synchronized void report(int of, @Nullable String text) {
        if (of == round) {
            log.replace(WarningCode.DNS, warning, text);
            warning = text;
        }
    }
}
