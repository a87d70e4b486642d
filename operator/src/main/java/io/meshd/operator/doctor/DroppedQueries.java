package io.meshd.operator.doctor;

import io.meshd.netio.dns.DnsServer;
import io.meshd.operator.doctor.Ruleset.Stop;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Says that the host's firewall drops the DNS queries of WireGuard devices, which then find no name at all. */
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
        Map<FirewallOpening, List<Stop>> stopped = new LinkedHashMap<>();
        for (String protocol : List.of("udp", "tcp")) {
            List<Stop> stops = rules.stops("input",
                    new InspectedPacket(false, device, "", protocol, DnsServer.OWN_PORT, 0, true));
            if (!stops.isEmpty()) {
                stopped.put(FirewallOpening.service(device, protocol, DnsServer.OWN_PORT), stops);
            }
        }
        return stopped.isEmpty()
                ? null
                : new DroppedQueries("devices find no names, because their queries to port " + DnsServer.OWN_PORT
                        + " are dropped by " + stopped.values().iterator().next().getFirst().where(),
                        FirewallOpening.remedy(stopped, host::exists));
    }
}
