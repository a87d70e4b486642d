package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.daemon.lab.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * No packet of the host bypasses its exit node when the daemon stops, starts or crashes, until the operator opens the
 * way. The property {@code meshd.exit.rounds} repeats all restarts.
 */
@NeedsLab
class ExitClosedIT {
    private static final int ROUNDS = Integer.getInteger("meshd.exit.rounds", 1);
    private static final Duration SOON = Duration.ofSeconds(30);
    /** An exit node does not lead to the lab's own IPv6 addresses, which are private. */
    private static final String WORLD6 = "2001:db8::80";

    @AutoClose
    private final Lab lab = Lab.open();
    private final Router home = lab.router("home", NatKind.NONE, true, Router.V6.OPEN);
    private final MeshdHost a = new MeshdHost(home.host("a"), "");
    private final MeshdHost exit = new MeshdHost(lab.host("exit"), """
            prefixes = ["10.42.0.2/32", "0.0.0.0/0", "::/0"]
            [tun]
            address = "10.42.0.2"
            prefix_len = 32
            """);
    private final LabHost world = lab.host("world");

    @BeforeEach
    void start() {
        world.run("ip", "addr", "add", WORLD6 + "/128", "dev", "eth0", "nodad").orThrow();
        exit.host().run("ip", "route", "add", "::/0", "via", world.address6()).orThrow();
        home.machine().run("ip", "route", "add", WORLD6, "via", world.address6()).orThrow();
        exit.host().run("sh", "-ec", "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1;"
                + " nft 'add table inet out; add chain inet out post { type nat hook postrouting priority 100; };"
                + " add rule inet out post oifname eth0 masquerade'").orThrow();
        a.host().run("sh", "-ec", ("nft 'add table inet seen;"
                + " add chain inet seen post { type filter hook postrouting priority 300; };"
                + " add rule inet seen post oifname eth0 ip daddr %s counter;"
                + " add rule inet seen post oifname eth0 ip6 daddr %s counter'")
                .formatted(world.address(), WORLD6))
                .orThrow();
        exit.trust(a);
        exit.up();
        a.trust(exit, "--prefix", "10.42.0.2/32", "--prefix", "0.0.0.0/0", "--prefix", "::/0", "--seed", exit.seed());
        a.up();
        await(SOON, this::warnings, () -> {
            assertSucceeds(a.ping(world.address()));
            assertSucceeds(a.ping(WORLD6));
        });
        assertThat(beside()).as("from the first start on").isZero();
    }

    private String warnings() {
        return a.json("status").get("warnings").toString();
    }

    /** The number of packets that left for the world beside the exit node. */
    private int beside() {
        return a.host().run("nft", "list", "chain", "inet", "seen", "post").orThrow().out().lines()
                .filter(line -> line.contains("counter"))
                .mapToInt(line -> Integer.parseInt(line.replaceFirst(".*packets ([0-9]+) .*", "$1"))).sum();
    }

    /** Sends from new sockets, from a connected one, by TCP and by ICMP. */
    private void sendAllTheTime() {
        for (String to : List.of(world.address(), WORLD6)) {
            a.host().start("new.log", "bash", "-c",
                    "while sleep 0.03; do echo x >/dev/udp/" + to + "/9; done 2>/dev/null");
            a.host().start("connected.log", "bash", "-c",
                    "exec 3>/dev/udp/" + to + "/9; while sleep 0.03; do echo x >&3; done 2>/dev/null");
            a.host().start("tcp.log", "bash", "-c",
                    "while sleep 0.1; do timeout 1 bash -c 'echo x >/dev/tcp/" + to + "/9'; done 2>/dev/null");
            a.host().start("ping.log", "ping", "-n", "-i", "0.05", to);
        }
    }

    private void terminate() {
        String pid = a.json("status").get("pid").asString();
        a.host().run("kill", pid).orThrow();
        await(SOON, () -> assertThat(a.look("status", Object.class)).isNull());
        await(SOON, () -> assertThat(a.host().home().resolve("run/meshd.pid")).doesNotExist());
    }

    @Test
    void nothingLeavesBesideTheExitNodeWhileTheDaemonRestarts() throws IOException {
        a.host().run("sysctl", "-qw", "net.ipv4.conf.all.ignore_routes_with_linkdown=1",
                "net.ipv6.conf.all.ignore_routes_with_linkdown=1").orThrow();
        sendAllTheTime();
        for (int round = 0; round < ROUNDS; round++) {
            assertThat(a.meshd("down").orThrow().out()).contains("down --open`");
            String second = round == 0 ? a.host().secondAddress() : "";
            a.up();
            assertThat(beside()).as("down and up").isZero();

            terminate();
            if (round == 0) {
                a.host().run("ip", "addr", "del", second + "/24", "dev", "eth0").orThrow();
            }
            a.up();
            assertThat(beside()).as("SIGTERM").isZero();

            exit.meshd("down").orThrow();
            a.meshd("down").orThrow();
            a.up();
            await(SOON, () -> assertThat(warnings()).contains("no connection to the internet"));
            assertThat(beside()).as("the exit node is away").isZero();
            exit.up();

            a.meshd("down").orThrow();
            Path configuration = a.host().home().resolve("meshd.toml");
            String valid = Files.readString(configuration);
            Files.writeString(configuration, "nonsense");
            assertThat(a.meshd("up", "--detach").status()).isNotZero();
            assertThat(beside()).as("an invalid configuration").isZero();
            Files.writeString(configuration, valid);
            a.up();

            a.kill9();
            a.up();
            await(SOON, this::warnings, () -> {
                assertSucceeds(a.ping(world.address()));
                assertSucceeds(a.ping(WORLD6));
            });
            assertThat(beside()).as("a crash").isZero();
        }
    }

    /** IPv6 looks up a missing route twice. If it returned in between, the packet would bypass the mesh. */
    @Test
    void theRouteOfIpv6StaysInUseWithoutADaemon() {
        a.host().run("sysctl", "-qw", "net.ipv6.conf.all.ignore_routes_with_linkdown=1").orThrow();
        Waits.Check leadsIntoMesh = () -> assertThat(a.host().run("ip", "route", "get", WORLD6).out())
                .contains("dev mesh0");

        a.meshd("down").orThrow();
        Waits.assertStays(Duration.ofSeconds(2), leadsIntoMesh);

        a.host().run("sysctl", "-qw", "net.ipv6.conf.all.ignore_routes_with_linkdown=1").orThrow();
        a.up();
        a.kill9();
        Waits.assertStays(Duration.ofSeconds(2), leadsIntoMesh);
    }

    @Test
    void exitOffWithoutADaemonTakesEffectAtTheNextStart() {
        a.meshd("down").orThrow();

        assertThat(a.meshd("exit", "off").orThrow().out()).contains("once the daemon starts", "down --open`");
        assertThat(a.pings(world.address())).isFalse();

        a.up();
        await(SOON, this::warnings, () -> assertSucceeds(a.ping(world.address())));
        assertThat(beside()).isPositive();
    }

    @Test
    void onlyTheOperatorOpensTheWay() throws IOException {
        a.meshd("down").orThrow();
        assertThat(a.pings(world.address())).isFalse();
        assertThat(a.pings(WORLD6)).isFalse();
        String later = a.host().secondAddress();
        assertThat(world.ping(later).status()).as("an answer").isZero();
        assertThat(a.meshd("status").err()).contains("down --open`");

        Files.writeString(a.host().home().resolve("meshd.toml"), "nonsense");
        a.meshd("down", "--open").orThrow();

        assertThat(a.pings(world.address())).isTrue();
        assertThat(a.pings(WORLD6)).isTrue();
        assertThat(a.host().run("sh", "-c", "ip rule; ip -6 rule; ip link; nft list tables").out())
                .doesNotContain("317", "mesh0", "meshd");

        a.configure("");
        a.up();
        await(SOON, () -> assertSucceeds(a.ping(world.address())));
        a.meshd("down").orThrow();
        a.meshd("untrust", "exit").orThrow();
        a.up();
        await(SOON, this::warnings, () -> {
            assertSucceeds(a.ping(world.address()));
            assertSucceeds(a.ping(WORLD6));
        });
        assertThat(beside()).isPositive();
    }
}
