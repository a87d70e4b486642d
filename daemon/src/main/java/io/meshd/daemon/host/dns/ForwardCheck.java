package io.meshd.daemon.host.dns;

import io.meshd.daemon.core.HostMachine;
import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Warns of forwarded domains whose queries this host's resolver sends elsewhere. A hosts file cannot forward a domain,
 * so the operator must configure the resolver. A step waits for name servers, which can take seconds.
 */
final class ForwardCheck implements HostMachine {
    /** So many domains fit into a warning. */
    static final int NAMED_MAX = 8;

    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final BiPredicate<String, List<InetSocketAddress>> isForwarded;
    private @Nullable Wanted wanted;
    private @Nullable String problem;

    /**
     * What the resolver should do.
     *
     * @param domains with their name servers
     * @param daemon  the loopback address at which the daemon answers for them
     */
    record Wanted(Map<String, List<InetSocketAddress>> domains, IpAddress daemon) {
        /** Null if there is nothing to check. */
        static @Nullable Wanted of(@Nullable MeshZone zone) {
            return zone == null || zone.forwarded().servers().isEmpty() || zone.self().addresses().isEmpty()
                    ? null
                    : new Wanted(zone.forwarded().servers(), DnsServer.loopback(zone.self().addresses().getFirst()));
        }
    }

    /** {@code isForwarded} tests a domain, as {@link NameServerCheck#isForwarded} does. */
    ForwardCheck(BiPredicate<String, List<InetSocketAddress>> isForwarded) {
        this.isForwarded = isForwarded;
    }

    void want(@Nullable Wanted next) {
        wanted = next;
    }

    @Override
    public Result step(long nowNanos) {
        problem = wanted == null ? null : problem(wanted);
        return Result.DONE;
    }

    private @Nullable String problem(Wanted checked) {
        List<String> missing = checked.domains.entrySet().stream()
                .filter(domain -> !isForwarded.test(domain.getKey(), domain.getValue())).map(Map.Entry::getKey)
                .limit(NAMED_MAX).toList();
        return missing.isEmpty()
                ? null
                : "programs of this host may not find names in " + String.join(", ", missing)
                        + ", because /etc/hosts cannot forward a domain: use systemd-resolved, or a dnsmasq or "
                        + "Pi-hole on this host with the line server=/" + String.join("/", missing) + "/"
                        + checked.daemon;
    }

    @Override
    public long nextDeadlineNanos(long nowNanos) {
        return wanted == null ? Deadlines.NEVER : nowNanos + INTERVAL_NANOS;
    }

    @Override
    public List<Warning> warnings() {
        return problem == null ? List.of() : List.of(Warning.of(WarningCode.DNS, problem));
    }
}
