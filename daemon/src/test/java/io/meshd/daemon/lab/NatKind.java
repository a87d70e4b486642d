package io.meshd.daemon.lab;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * How a {@link Router} translates and filters IPv4 datagrams. The names are those of RFC 3489; RFC 4787 describes the
 * behaviours more exactly.
 *
 * <p>Linux has no setting for this. Its source NAT chooses an outer port for each connection and admits only packets of
 * known connections, so its filtering is always address- and port-dependent. For endpoint-independent mappings, the
 * rules compute the outer port from the inner endpoint. For weaker filtering, they record the outer ports of outgoing
 * packets in a map, and use it to translate new connections from outside.
 */
public enum NatKind {
    /** No translation and no filtering. The addresses inside are valid outside. */
    NONE,
    /** No translation. Only answers are admitted. */
    FIREWALL,
    /** One mapping for each inner endpoint. Everybody can send to it. */
    FULL_CONE,
    /** One mapping for each inner endpoint. Only addresses to which it has sent can send to it. */
    ADDRESS_RESTRICTED,
    /** One mapping for each inner endpoint. Only addresses and ports to which it has sent can send to it. */
    PORT_RESTRICTED,
    /**
     * Like {@link #PORT_RESTRICTED}, but the outer port is the inner one. This is how {@code masquerade} works while no
     * two ports collide.
     */
    MASQUERADE,
    /**
     * Like {@link #MASQUERADE}, but the router takes packets for itself that nobody inside asked for, and remembers them.
     * Hosts inside then get another port for the sender of these.
     */
    UNFILTERED,
    /** One mapping for each pair of inner endpoint and destination. Each gets the port after the last one. */
    SYMMETRIC_SEQUENTIAL,
    /** One mapping for each pair of inner endpoint and destination. Each gets a random port. */
    SYMMETRIC_RANDOM;

    private static final int FIRST_PORT = 40_000;
    private static final int SEQUENCE = 2_048;
    private static final int HASHES = 16_384;

    /** Whether addresses inside are valid outside. */
    boolean isRouted() {
        return this == NONE || this == FIREWALL;
    }

    /**
     * Returns the nftables rules for a router. Their table {@code lab_nat} replaces the previous one.
     *
     * @param wan      the router's address outside
     * @param forwards rules for ports that the owner of the router has forwarded
     */
    String rules(String wan, boolean hairpin, int timeoutSeconds, List<String> forwards) {
        List<String> inward = new ArrayList<>(forwards);
        // Neighbours still send packets for a former address to this router.
        inward.add("iifname wan ip daddr != " + wan + " accept");
        inward.add(fromOutside());
        List<String> outward = new ArrayList<>(List.of(translation(wan)));
        if (hairpin) {
            // Treat the packet as if it came from outside (RFC 4787, REQ-9).
            inward.add("iifname lan0 ip daddr " + wan + " meta l4proto udp dnat ip to udp dport map @back");
            outward.add(
                    "oifname lan0 ct status dnat ip saddr != " + wan + " meta l4proto udp snat ip to " + wan + port());
        }
        String pass = this == NONE ? "" : """
                iifname wan ct state established,related accept
                iifname wan ct status dnat accept
                iifname wan drop""";
        return """
                table ip lab_nat
                delete table ip lab_nat
                table ip lab_nat {
                    map back {
                        type inet_service : ipv4_addr . inet_service; flags dynamic,timeout; size 65535; timeout %1$ds;
                    }
                    set talked {
                        type inet_service . ipv4_addr; flags dynamic,timeout; size 65535; timeout %1$ds;
                    }
                    chain learn {
                        type filter hook postrouting priority 110; policy accept;
                        oifname != wan accept
                        meta l4proto != udp accept
                        ct direction original update @back { udp sport : ct original ip saddr . ct original proto-src }
                        ct direction reply update @back { udp sport : ct reply ip saddr . ct reply proto-src }
                        update @talked { udp sport . ip daddr }
                    }
                    chain inward {
                        type nat hook prerouting priority -100; policy accept;
                        %2$s
                    }
                    chain outward {
                        type nat hook postrouting priority 100; policy accept;
                        %3$s
                    }
                    chain pass {
                        type filter hook forward priority 0; policy accept;
                        %4$s
                    }
                    chain own {
                        type filter hook input priority 0; policy accept;
                        %5$s
                    }
                }
                """.formatted(timeoutSeconds, String.join("\n", inward), String.join("\n", outward), pass,
                this == UNFILTERED ? "" : "iifname wan meta l4proto udp ct state new drop");
    }

    private String fromOutside() {
        return switch (this) {
            case FULL_CONE -> "iifname wan meta l4proto udp dnat ip to udp dport map @back";
            case ADDRESS_RESTRICTED ->
                "iifname wan udp dport . ip saddr @talked dnat ip to udp dport map @back";
            case NONE, FIREWALL, PORT_RESTRICTED, MASQUERADE, UNFILTERED, SYMMETRIC_SEQUENTIAL,
                    SYMMETRIC_RANDOM ->
                "";
        };
    }

    private String translation(String wanAddress) {
        return switch (this) {
            case NONE, FIREWALL -> "";
            case MASQUERADE, UNFILTERED -> "oifname wan masquerade";
            case SYMMETRIC_RANDOM -> "oifname wan masquerade fully-random";
            case FULL_CONE, ADDRESS_RESTRICTED, PORT_RESTRICTED, SYMMETRIC_SEQUENTIAL ->
                "oifname wan meta l4proto udp snat ip to " + wanAddress + port() + "\n"
                        + "oifname wan masquerade";
        };
    }

    /** The outer port, in the form that follows an address in a rule. */
    private String port() {
        return switch (this) {
            case FULL_CONE, ADDRESS_RESTRICTED, PORT_RESTRICTED ->
                portByNumber("jhash ip saddr . udp sport mod " + HASHES + " seed 0x5eed", HASHES);
            case SYMMETRIC_SEQUENTIAL -> portByNumber("numgen inc mod " + SEQUENCE, SEQUENCE);
            case NONE, FIREWALL, MASQUERADE, UNFILTERED, SYMMETRIC_RANDOM -> "";
        };
    }

    /** A map, because nftables 1.1 refuses a number of 32 bits as a port, and earlier versions swap its bytes. */
    private static String portByNumber(String expression, int count) {
        return IntStream.range(0, count).mapToObj(i -> i + " : " + (FIRST_PORT + i))
                .collect(Collectors.joining(", ", ": " + expression + " map { ", " }"));
    }
}
