package io.meshd.operator.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The network of {@code docs/examples/multi-host}. The host relay has a public address, and alpha is behind a router
 * that maps its port. The hosts beta and gamma are each behind a NAT that admits only answers. No UDP passes between
 * the routers of gamma and alpha.
 */
final class DemoNetwork {
    /** No router maps a port at an address that is reserved for documentation. */
    private static final String OUTSIDE = "11.22.33.";
    /** The address of relay in the examples, which is replaced. */
    private static final String RELAY_ADDRESS = "198.51.100.10";
    private static final int PORT = 51_821;

    final DemoHost relay;
    final DemoHost alpha;
    final DemoHost beta;
    final DemoHost gamma;
    /** Those of alpha, beta and gamma. */
    final List<DemoHost> routers = new ArrayList<>();
    /** Whether alpha's router runs miniupnpd; otherwise it has a fixed port forwarding. */
    final boolean mapsByItself;
    private final Namespaces namespaces;

    /** Builds the network, without setting anything up on the hosts. */
    DemoNetwork(Namespaces namespaces) {
        this.namespaces = namespaces;
        SystemCommands.run(List.of("ip", "-n", namespaces.ofSwitch(), "link", "add", "br0", "up", "type", "bridge"))
                .orThrow();
        relay = outside("relay", 1);
        mapsByItself = relay.run("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin command -v miniupnpd").status() == 0;
        alpha = behindRouter("alpha", PORT);
        beta = behindRouter("beta", 40_002);
        gamma = behindRouter("gamma", 40_003);
        blockUdp(routers.get(2), routers.get(0));
        if (mapsByItself) {
            startMiniupnpd(routers.get(0));
        } else {
            routers.get(0).nft("add rule inet home premapped iifname wan udp dport %d dnat ip to %s".formatted(PORT,
                    alpha.address()));
        }
    }

    private DemoHost outside(String name, int number) {
        DemoHost host = DemoHost.create(namespaces, name, OUTSIDE + number);
        host.shell("""
                ip link add wan type veth peer name p%1$d netns %2$s
                ip -n %2$s link set p%1$d master br0 up
                ip addr add %3$s/24 dev wan
                ip link set wan up""".formatted(number, namespaces.ofSwitch(), host.address()));
        return host;
    }

    /** Creates a host and its router, which shows the daemon's port as {@code outerPort} to all destinations. */
    private DemoHost behindRouter(String name, int outerPort) {
        int number = routers.size() + 1;
        DemoHost router = outside("r" + name.charAt(0), number + 1);
        routers.add(router);
        DemoHost host = DemoHost.create(namespaces, name, "192.168." + number + ".2");
        router.shell("""
                echo 1 > /proc/sys/net/ipv4/ip_forward
                ip link add lan type veth peer name eth0 netns %1$s
                ip addr add 192.168.%2$d.1/24 dev lan
                ip link set lan up
                ip route add default via %3$s254
                ip -n %1$s addr add %4$s/24 dev eth0
                ip -n %1$s link set eth0 up
                ip -n %1$s route add default via 192.168.%2$d.1""".formatted(host.namespace(), number, OUTSIDE,
                host.address()));
        router.nft("""
                table inet home {
                  chain mapped { }
                  chain premapped { }
                  chain postmapped { }
                  chain blocked { }
                  chain inward { type nat hook prerouting priority -100; jump premapped; }
                  chain outward { type nat hook postrouting priority 100; jump postmapped
                    oifname wan udp sport %d snat ip to %s:%d
                    oifname wan masquerade; }
                  chain pass { type filter hook forward priority 0; jump blocked; ct status dnat accept
                    iifname wan ct state new drop; }
                  chain own { type filter hook input priority 0; iifname wan ct state new drop; }
                }
                """.formatted(PORT, router.address(), outerPort));
        return host;
    }

    private static void startMiniupnpd(DemoHost router) {
        router.start("miniupnpd -d -P " + router.write("pid", "") + " -f " + router.write("miniupnpd.conf", """
                ext_ifname=wan
                listening_ip=lan
                enable_natpmp=yes
                enable_upnp=yes
                secure_mode=yes
                upnp_table_name=home
                upnp_nat_table_name=home
                upnp_forward_chain=mapped
                upnp_nat_chain=premapped
                upnp_nat_postrouting_chain=postmapped
                uuid=4d534844-0000-4000-8000-000000000001
                """));
    }

    private static void blockUdp(DemoHost router, DemoHost other) {
        router.nft("""
                add rule inet home blocked ip saddr %1$s meta l4proto udp drop
                add rule inet home blocked ip daddr %1$s meta l4proto udp drop
                """.formatted(other.address()));
    }

    /** Drops UDP between the routers of alpha and beta, without ICMP errors. */
    void cutDirectPath() {
        blockUdp(routers.get(0), routers.get(1));
    }

    void restoreDirectPath() {
        routers.get(0).nft("flush chain inet home blocked");
    }

    /** All four hosts, relay last. */
    List<DemoHost> hosts() {
        return List.of(alpha, beta, gamma, relay);
    }

    /** The address and port at which alpha's router forwards to alpha. */
    String mappedEndpoint() {
        return routers.get(0).address() + ":" + PORT;
    }

    /** Installs the example's configuration and an identity on each host, and makes all hosts trust each other. */
    void enrol() {
        Map<DemoHost, String> keys = new ConcurrentHashMap<>();
        DemoHost.together(hosts(), host -> {
            String _ = host.write("meshd.toml", example(host.name()).replace(RELAY_ADDRESS, relay.address()));
            host.meshd("identity", "init").orThrow();
            keys.put(host, host.meshd("export").orThrow().out().strip());
        });
        DemoHost.together(hosts(), host -> keys.forEach((other, key) -> {
            if (!other.equals(host)) {
                host.meshd(trust(key, other)).orThrow();
            }
        }));
    }

    private String[] trust(String key, DemoHost other) {
        List<String> words = new ArrayList<>(List.of("trust", key, "--prefix", other.prefix()));
        if (other.equals(relay)) {
            words.add("--relay");
        }
        if (other.equals(alpha) && !mapsByItself) {
            words.addAll(List.of("--seed", mappedEndpoint()));
        }
        return words.toArray(String[]::new);
    }

    private static String example(String host) {
        try (InputStream file = DemoNetwork.class.getResourceAsStream("/examples/multi-host/" + host + "/meshd.toml")) {
            return new String(Objects.requireNonNull(file, "the build has no example").readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the daemons: first that of relay, then the others in parallel. */
    void up(Consumer<DemoHost> isUp) {
        Stream.of(List.of(relay), List.of(alpha, beta, gamma)).forEach(some -> DemoHost.together(some, host -> {
            host.up();
            isUp.accept(host);
        }));
    }
}
