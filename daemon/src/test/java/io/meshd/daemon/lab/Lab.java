package io.meshd.daemon.lab;

import io.meshd.operator.demo.Namespaces;
import io.meshd.operator.demo.SystemCommands;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A test network of hosts in network namespaces. They are connected to one switch, the outside network, or are behind
 * {@link Router}s.
 *
 * <p>The switch has its own namespace, so the network of the machine does not change. {@link #close()} ends all
 * programs that were started, and removes all namespaces and files.
 */
public final class Lab implements AutoCloseable {
    /** A range for benchmarks (RFC 2544), which nobody mistakes for public addresses. */
    private static final String NETWORK_V4 = "198.18.0.";
    private static final String NETWORK_V6 = "fdaa:18:";
    /** The range of all addresses of the lab that are valid outside. */
    static final String RANGE_V4 = "198.18.0.0/15";

    private static final int GATEWAY_NUMBER = 254;

    private final Namespaces namespaces = new Namespaces();
    private final Map<String, LabHost> hosts = new LinkedHashMap<>();
    private final Switch outside;
    private final String network6;
    private int routers;

    private Lab(String network4, String network6) {
        this.network6 = network6;
        this.outside = new Switch(namespaces.ofSwitch(), "br0", network4, network6 + ":", GATEWAY_NUMBER, null);
    }

    /** Creates an empty lab with a switch. */
    public static Lab open() {
        return open(NETWORK_V4);
    }

    /**
     * Creates an empty lab with a switch. Its IPv4 addresses begin with {@code network4}: three numbers, each with a
     * dot.
     */
    public static Lab open(String network4) {
        return new Lab(network4, NETWORK_V6);
    }

    /** Creates an empty lab whose outside addresses of both families count as public. */
    public static Lab openPublic() {
        return new Lab("203.0.113.", "2001:db8:");
    }

    /** Disconnects a host, and connects it to the outside network. */
    public void moveOutside(LabHost host) {
        host.plugInto(outside);
    }

    /**
     * Returns the host with this name. A new one is outside, at 198.18.0.N (unless the lab was opened with another
     * network) and fdaa:18::N, where N counts from 1.
     */
    public LabHost host(String name) {
        return host(name, outside);
    }

    LabHost host(String name, Switch network) {
        LabHost known = hosts.get(name);
        if (known != null) {
            return known;
        }
        LabHost host = machine(name);
        host.plugInto(network);
        return host;
    }

    private synchronized LabHost machine(String name) {
        LabHost machine = new LabHost(name, namespaces.add(name), folder().resolve(name));
        hosts.put(name, machine);

        return machine;
    }

    /** Creates a router of this kind in the outside network. Behind it there is no IPv6. */
    public Router router(String name, NatKind kind) {
        return router(name, kind, true, Router.V6.NONE);
    }

    /** Creates a router in the outside network, with or without IPv4 behind it. */
    public Router router(String name, NatKind kind, boolean hasV4, Router.V6 v6) {
        return router(name, outside, kind, hasV4, v6);
    }

    Router router(String name, Switch network, NatKind kind, boolean hasV4, Router.V6 v6) {
        int number = ++routers;
        // Addresses that are valid outside, or private ones.
        String prefix4 = (kind.isRouted() ? "198.19." : "192.168.") + number + ".";
        return new Router(this, machine(name), network, network.nextNumber(), prefix4,
                network6 + Integer.toHexString(number) + "::", kind, hasV4, v6);
    }

    /** Enables forwarding in a namespace. */
    static void allowForwarding(String namespace) {
        setting(namespace, "net.ipv4.ip_forward", 1);
        setting(namespace, "net.ipv6.conf.all.forwarding", 1);
        // A router that forwards a packet on the interface on which it arrived must not tell the sender of a shorter
        // route.
        setting(namespace, "net.ipv4.conf.all.send_redirects", 0);
        setting(namespace, "net.ipv4.conf.default.send_redirects", 0);
        // With br_netfilter, the kernel would apply the router's rules to packets that only pass a switch.
        settingWhereKnown(namespace, "net.bridge.bridge-nf-call-iptables", 0);
        settingWhereKnown(namespace, "net.bridge.bridge-nf-call-ip6tables", 0);
    }

    private static void settingWhereKnown(String namespace, String name, int value) {
        if (Files.exists(Path.of("/proc/sys", name.replace('.', '/')))) {
            setting(namespace, name, value);
        }
    }

    static void setting(String namespace, String name, int value) {
        SystemCommands.run(List.of("ip", "netns", "exec", namespace, "sh", "-c",
                "echo " + value + " > /proc/sys/" + name.replace('.', '/'))).orThrow();
    }

    /** The folder with the files of this lab. */
    public Path folder() {
        return namespaces.folder();
    }

    static SystemCommands.Result ip(String... arguments) {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(arguments));
        return SystemCommands.run(command).orThrow();
    }

    @Override
    public synchronized void close() {
        hosts.values().forEach(LabHost::stop);
        namespaces.close();
    }
}
