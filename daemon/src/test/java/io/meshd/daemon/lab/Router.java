package io.meshd.daemon.lab;

import java.util.ArrayList;
import java.util.List;

/**
 * A router in its own namespace, between a switch of its own and a larger network. This is the outside network or that
 * behind another router, which makes two levels of NAT.
 *
 * <p>Its behaviour can be changed at any time. Connections that it already tracks keep the old behaviour until
 * {@link #restart}.
 */
public final class Router {
    /** How the router treats IPv6, which it never translates. */
    public enum V6 {
        /** There is no IPv6 behind the router. */
        NONE,
        /** Only answers are admitted. */
        FIREWALL,
        /** All packets pass. */
        OPEN
    }

    private static final int GATEWAY_NUMBER = 1;
    private static final int TIMEOUT_SECONDS = 120;

    private final Lab lab;
    private final LabHost machine;
    private final Switch outside;
    private int number;
    private final Switch inside;
    private final NetworkImpairment impairment;
    private final List<String> forwards = new ArrayList<>();
    private final boolean hasV4;
    private final V6 v6;
    private NatKind kind;
    private boolean hairpin;
    private int timeoutSeconds = TIMEOUT_SECONDS;

    Router(Lab lab, LabHost machine, Switch outside, int number, String prefix4, String prefix6, NatKind kind,
            boolean hasV4, V6 v6) {
        this.lab = lab;
        this.machine = machine;
        this.outside = outside;
        this.number = number;
        this.kind = kind;
        this.hasV4 = hasV4;
        this.v6 = v6;
        this.inside = new Switch(machine.namespace(), "lan0", prefix4, prefix6, GATEWAY_NUMBER, this);
        this.impairment = new NetworkImpairment("wan", true, machine::nft);
        outside.plug(machine.namespace(), "wan", number);
        machine.routeOut(outside);
        if (kind.isRouted()) {
            outside.announce(inside.range4(), address());
        }
        if (v6 != V6.NONE) {
            outside.announce(inside.range6(), address6());
        }
        translate();
        machine.nft("""
                table ip6 lab_v6 {
                    chain pass {
                        type filter hook forward priority 0; policy accept;
                        %s
                    }
                }
                """.formatted(switch (v6) {
            case NONE -> "drop";
            case FIREWALL -> "iifname \"wan\" ct state established,related accept\niifname \"wan\" drop";
            case OPEN -> "";
        }));
    }

    void announce(String range) {
        outside.announce(range, range.contains(":") ? address6() : address());
    }

    boolean hasV4() {
        return hasV4;
    }

    boolean hasV6() {
        return v6 != V6.NONE;
    }

    /** Creates a host behind this router, with a default route through it. */
    public LabHost host(String name) {
        return lab.host(name, inside);
    }

    /** Creates a router behind this one. */
    public Router router(String name, NatKind newKind) {
        return lab.router(name, inside, newKind, true, V6.NONE);
    }

    /** The router as a host, to run programs on it. */
    public LabHost machine() {
        return machine;
    }

    Switch inside() {
        return inside;
    }

    /** Its IPv4 address on the outer side. */
    public String address() {
        return outside.v4(number);
    }

    /** Its IPv6 address on the outer side. */
    public String address6() {
        return outside.v6(number);
    }

    /** The IPv6 range behind the router. */
    public String range6() {
        return inside.range6();
    }

    /** Changes the NAT behaviour for new connections. */
    public void nat(NatKind newKind) {
        if (newKind.isRouted() != kind.isRouted()) {
            throw new IllegalArgumentException("the addresses inside are made for " + kind);
        }
        kind = newKind;
        translate();
    }

    /** Sets whether datagrams from inside to an outer endpoint of the router itself are sent back inside. */
    public void hairpin(boolean turnsAround) {
        hairpin = turnsAround;
        translate();
    }

    /** Forwards a UDP port of the outer address to a host, as the router's owner would configure it. */
    public void forward(int outerPort, LabHost to, int port) {
        forwards.removeIf(rule -> rule.contains(" dport " + outerPort + " "));
        forwards.add("iifname wan udp dport " + outerPort + " dnat ip to " + to.address() + ":" + port);
        translate();
    }

    /** Configures miniupnpd on the router. The lines for its configuration enable the protocols. */
    public Miniupnpd miniupnpd(String protocols) {
        return new Miniupnpd(machine, "wan", inside.range4(), protocols);
    }

    /** Sets after how many seconds the router forgets UDP connections without and with answers. */
    public void timeouts(int unansweredSeconds, int answeredSeconds) {
        machine.setting("net.netfilter.nf_conntrack_udp_timeout", unansweredSeconds);
        machine.setting("net.netfilter.nf_conntrack_udp_timeout_stream", answeredSeconds);
        timeoutSeconds = answeredSeconds;
        translate();
    }

    /** Limits the size of packets in both directions. The sender of a larger one gets an ICMP error. */
    public void mtu(int bytes) {
        String most = Integer.toString(bytes);
        route("default", "via", outside.gateway4(), "mtu", "lock", most);
        route(outside.range4(), "dev", "wan", "proto", "kernel", "scope", "link", "src", address(), "mtu", "lock",
                most);
        route(inside.range4(), "dev", "lan0", "proto", "kernel", "scope", "link", "src", inside.gateway4(), "mtu",
                "lock",
                most);
        if (outside.hasV6()) {
            route("default", "via", outside.gateway6(), "mtu", "lock", most);
            route(outside.range6(), "dev", "wan", "proto", "kernel", "metric", "256", "mtu", "lock", most);
            route(inside.range6(), "dev", "lan0", "proto", "kernel", "metric", "256", "mtu", "lock", most);
        }
    }

    private void route(String... words) {
        List<String> command = new ArrayList<>(List.of("ip", "route", "replace"));
        command.addAll(List.of(words));
        machine.run(command.toArray(String[]::new)).orThrow();
    }

    /** Disturbs the traffic between inside and outside. */
    public NetworkImpairment impairment() {
        return impairment;
    }

    /** Forgets all connections, as after a power failure. */
    public void restart() {
        machine.run("conntrack", "-F").orThrow();
        translate();
    }

    /** Restarts with another outer IPv4 address, as many home routers do each night. */
    public void renumber() {
        String before = address();
        number = outside.nextNumber();
        machine.run("sh", "-ec", "ip addr del %s/24 dev wan; ip addr add %s/24 dev wan; ip route replace %s via %s"
                .formatted(before, address(), outside.isOutside() ? Lab.RANGE_V4 : "default", outside.gateway4()))
                .orThrow();
        translate();
        restart();
    }

    private void translate() {
        machine.nft(kind.rules(address(), hairpin, timeoutSeconds, forwards));
    }
}
