package io.meshd.daemon.host.kernel;

import io.meshd.identity.Prefix;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.trust.policy.Ports;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The policy of the mesh as nftables rules, for the packets that the kernel's WireGuard decrypts. Connection tracking
 * tells answers from flows that a peer has begun. Each packet of such a flow is checked, so that a change ends it.
 */
final class KernelPolicy {

    private KernelPolicy() {}

    /**
     * Returns further chains for a table. They come after connection tracking, and before NAT changes a destination.
     * Tracking may take the answers in an older TCP connection for its beginning, so segments from a usual port of
     * services to one of clients pass.
     *
     * @param received number of the kernel's WireGuard interface
     */
    static String text(String table, int received, OffloadPolicy policy) {
        List<String> lines = new ArrayList<>();
        for (boolean isV6 : List.of(false, true)) {
            String family = isV6 ? "ip6" : "ip";
            String own = set(policy.own(), isV6);
            lines.add(own.isEmpty()
                    ? "meta nfproto ipv" + (isV6 ? 6 : 4) + " accept"
                    : family + " daddr != " + own + " accept");
            String exempt = set(policy.exempt(), isV6);
            if (!exempt.isEmpty()) {
                lines.add(family + " saddr " + exempt + " accept");
            }
            for (OffloadPolicy.Rule rule : policy.rules()) {
                String from = set(rule.from(), isV6);
                String to = set(rule.to(), isV6);
                if (!from.isEmpty() && !to.isEmpty()) {
                    rule.ports().words().forEach(word -> lines
                            .add(family + " saddr " + from + " " + family + " daddr " + to + match(word) + " accept"));
                }
            }
        }
        return """
                table inet %s {
                    chain tracked {
                        type filter hook prerouting priority -150; policy accept;
                        iif %d goto by_policy
                    }
                    chain by_policy {
                        ct direction reply accept
                        ct state related accept
                %s
                        tcp flags & rst != 0 accept
                        tcp flags & (syn | ack) != syn tcp sport < 32768 tcp dport >= 32768 accept
                        ct state invalid drop
                        meta l4proto tcp reject with tcp reset
                        reject
                    }
                }
                """.formatted(table, received,
                lines.stream().map(line -> " ".repeat(8) + line).collect(Collectors.joining("\n")));
    }

    /** Empty if the family has none of the prefixes. */
    private static String set(List<Prefix> prefixes, boolean isV6) {
        List<String> mine = prefixes.stream().filter(prefix -> prefix.address().isV6() == isV6).map(Prefix::toString)
                .toList();
        return mine.isEmpty() ? "" : "{ " + String.join(", ", mine) + " }";
    }

    /** The match for one of {@link Ports#words}. */
    private static String match(String word) {
        return switch (word) {
            case "all" -> "";
            case "tcp", "udp" -> " meta l4proto " + word;
            case "icmp" -> " meta l4proto { 1, 58 }";
            case "other" -> " meta l4proto != { 1, 6, 17, 58 }";
            default -> " " + word.replace("/", " dport ");
        };
    }
}
