package io.meshd.daemon.lab;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Needs;
import java.time.Duration;

/**
 * A home router with miniupnpd: a network inside, one address outside, and a firewall that accepts only answers and
 * mapped ports.
 *
 * <p>miniupnpd needs an outside address that it considers public. Addresses for documentation and benchmarks do not
 * count as public, so the router uses others, which exist only on the lab's switch.
 */
@Needs("miniupnpd")
public final class MappingRouter {
    private static final String OUTSIDE = "11.22.33.";
    private static final String INSIDE = "192.168.77.";
    private static final String RULES = """
            table inet home {
              chain forward {
                type filter hook forward priority 0; policy drop;
                ct state established,related accept
                iifname "lan0" accept
                jump mapped
              }
              chain postrouting {
                oifname "eth0" masquerade
              }
            }
            table inet moods {
              chain in { type filter hook input priority -10; }
              chain out { type filter hook forward priority -10; }
            }
            """;

    private final LabHost host;
    private final Miniupnpd mapper;

    /**
     * Starts a router with this name. {@code protocols} are lines of miniupnpd's configuration that choose the
     * protocols.
     */
    public MappingRouter(Lab lab, String name, String protocols) {
        host = lab.host(name);
        // miniupnpd maps ports at the first address of the interface.
        host.run("ip", "-4", "addr", "flush", "dev", "eth0").orThrow();
        host.run("ip", "addr", "add", outside(), "dev", "eth0").orThrow();
        mapper = new Miniupnpd(host, "eth0", INSIDE + "0/24", protocols);
        host.nft(RULES);
        host.run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
    }

    public LabHost host() {
        return host;
    }

    /** Its outside address. */
    public String address() {
        return OUTSIDE + "1";
    }

    private String outside() {
        return address() + "/24";
    }

    /** Disconnects a host from the switch and connects it behind this router. */
    public void adopt(LabHost inner) {
        inner.run("ip", "link", "del", "eth0").orThrow();
        host.run("ip", "link", "add", "lan0", "type", "veth", "peer", "name", "eth0", "netns", inner.namespace())
                .orThrow();
        host.run("ip", "addr", "add", INSIDE + "1/24", "dev", "lan0").orThrow();
        host.run("ip", "link", "set", "lan0", "up").orThrow();
        inner.run("ip", "addr", "add", INSIDE + "2/24", "dev", "eth0").orThrow();
        inner.run("ip", "link", "set", "eth0", "up").orThrow();
        inner.run("ip", "route", "add", "default", "via", INSIDE + "1").orThrow();
    }

    /** Gives a host on the switch an address in the router's outside network. */
    public static void join(LabHost outer, int number) {
        outer.run("ip", "addr", "add", OUTSIDE + number + "/24", "dev", "eth0").orThrow();
    }

    /** Starts miniupnpd. */
    public void start() {
        mapper.start();
    }

    /** Stops miniupnpd and deletes all mappings, as a power cut does. */
    public void cutPower() {
        mapper.cutPower();
    }

    /** Silently drops requests of PCP clients, as routers do that support only NAT-PMP. */
    public void forgetPcp() {
        host.run("nft", "add", "rule", "inet", "moods", "in", "udp", "dport", "5351", "@th,64,8", "2", "drop")
                .orThrow();
    }

    /** Drops packets of strangers to mapped ports, although the router still lists the mappings. */
    public void breakMappings() {
        host.run("nft", "add", "rule", "inet", "moods", "out", "iifname", "eth0", "ct", "state", "new", "drop")
                .orThrow();
    }

    /** Accepts packets to mapped ports again. */
    public void mendMappings() {
        host.run("nft", "flush", "chain", "inet", "moods", "out").orThrow();
    }

    /** Whether it forwards this outside port. */
    public boolean forwards(int port) {
        return mapper.forwards(port);
    }

    /** Waits until the router forwards the port, or no longer does. */
    public void awaitForwards(int port, boolean expected, Duration patience) {
        await(patience, () -> host().log("miniupnpd.log"),
                () -> assertThat(forwards(port)).as("the router forwards port %d", port).isEqualTo(expected));
    }
}
