package io.meshd.daemon.host.gateway;

import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.EarlierClaims;
import io.meshd.netio.system.HostSystem;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what this host forwarded when it was upgraded from a version up to 0.3.0, and which rules it overrode.
 * A network counts until its claim ends, and devices until the last one is removed. One thread at a time.
 */
final class EarlierGateway {
    private static final String DEVICES = "devices";
    private static final String RULES = "rules";
    /** If the first start after the upgrade is at a boot, firewalls may start later than the daemon. */
    private static final int BOOT_SECONDS = 300;

    private final StateFiles state;
    private final HostSystem system;
    private Set<String> claims = Set.of();
    private @Nullable Set<String> rules;
    private boolean isRead;

    EarlierGateway(StateFiles state, HostSystem system) {
        this.state = state;
        this.system = system;
    }

    /** Returns those of the networks and devices that count. */
    EarlierClaims among(List<Prefix> networks, List<Prefix> devices) {
        Set<String> present = Stream.concat(networks.stream().map(Prefix::toString), devices.stream().map(_ -> DEVICES))
                .collect(Collectors.toSet());
        if (!isRead) {
            read(present);
        }
        Set<String> next = claims.stream().filter(present::contains).collect(Collectors.toSet());
        if (!isRead || !next.equals(claims)) {
            claims = next;
            write();
        }
        isRead = true;
        return new EarlierClaims(Stream.concat(networks.stream().filter(network -> next.contains(network.toString())),
                devices.stream().filter(_ -> next.contains(DEVICES))).collect(Collectors.toSet()), rules);
    }

    /** Takes the rules that are overridden now as those of the upgrade, unless these are known. */
    void settle(Set<String> overridden) {
        if (rules == null && !claims.isEmpty() && hasBooted()) {
            rules = overridden;
            write();
        }
    }

    private boolean hasBooted() {
        Duration uptime = system.uptime();
        return uptime == null || uptime.toSeconds() >= BOOT_SECONDS;
    }

    private void read(Set<String> present) {
        String text = state.earlierGateway();
        claims = text == null ? present : text.lines().collect(Collectors.toSet());
        rules = claims.stream().filter(line -> line.startsWith(RULES)).findFirst()
                .map(line -> Stream.of(line.split(" ", -1)).skip(1).collect(Collectors.toSet())).orElse(null);
    }

    private void write() {
        String known = rules == null || claims.isEmpty()
                ? ""
                : RULES + rules.stream().sorted().map(rule -> " " + rule).collect(Collectors.joining()) + "\n";
        state.writeEarlierGateway(
                claims.stream().sorted().map(line -> line + "\n").collect(Collectors.joining()) + known);
    }
}
