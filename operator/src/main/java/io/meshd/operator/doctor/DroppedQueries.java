package io.meshd.operator.doctor;

import io.meshd.netio.dns.DnsServer;
import io.meshd.operator.doctor.Ruleset.Stop;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says that the host's firewall drops the DNS queries of devices or of an exit node's peers, which then find no name. */
public record DroppedQueries(String problem, String remedy) {

    /** For the interface of this mesh. Null if they pass, or if the rules cannot be read. */
    public static @Nullable DroppedQueries obstacle(String device) {
        HostView host = new HostView();
        try {
            return obstacle(host.firewall(), device, host);
        } catch (IOException _) {
            return null;
        }
    }

    static @Nullable DroppedQueries obstacle(Ruleset rules, String device, HostView host) {
        return obstacle(rules, device, host, "devices", DnsServer.OWN_PORT);
    }

    static @Nullable DroppedQueries atExit(Ruleset rules, String device, HostView host) {
        return obstacle(rules, device, host, "peers that use this exit node", DnsServer.EXIT_PORT);
    }

    private static @Nullable DroppedQueries obstacle(Ruleset rules, String device, HostView host, String who,
            int port) {
        Map<FirewallOpening, List<Stop>> stopped = new LinkedHashMap<>();
        for (String protocol : List.of("udp", "tcp")) {
            List<Stop> stops = (host.hasIpv6() ? Stream.of(false, true) : Stream.of(false)).flatMap(isV6 -> rules
                    .stops("input", new InspectedPacket(isV6, device, "", protocol, port, 0, true)).stream()).toList();
            if (!stops.isEmpty()) {
                stopped.put(FirewallOpening.service(device, protocol, port), stops);
            }
        }
        return stopped.isEmpty()
                ? null
                : new DroppedQueries(who + " find no names, because their queries to port " + port + " are dropped by "
                        + stopped.values().iterator().next().getFirst().where(),
                        FirewallOpening.remedy(stopped, host::bootFile));
    }
}
