package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests port rules, and networks that exist at two sites, with real programs. */
@NeedsLab
@Needs({"curl", "nginx"})
class TrafficIT {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final String HOME = "192.168.1.0/24";
    private static final int REQUESTS = 5_000;

    private final Lab lab = Lab.open();
    private final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    private final MeshdHost beta = new MeshdHost(lab.host("beta"), "");

    @AfterEach
    void end() {
        lab.close();
    }

    private static SystemCommands.Result get(MeshdHost from, String address, int port) {
        return from.host().run("curl", "-sS", "-m", "10", "http://" + address + ":" + port + "/");
    }

    private static boolean reaches(MeshdHost from, MeshdHost to, int port) {
        return get(from, to.overlay(false), port).out().equals(to.name());
    }

    /**
     * The connection must be refused at once, as on a closed port: a client that had to wait would reach curl's time
     * limit.
     */
    private static void requireRefused(MeshdHost from, MeshdHost to, int port) {
        SystemCommands.Result result = get(from, to.overlay(false), port);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("Failed to connect").doesNotContain("timed out");
    }

    private Instant established() {
        return Instant.parse(alpha.json("sessions").get("sessions").get(0).get("established_at").asString());
    }

    @Test
    void peerReachesThePortsOfItsRulesAndIsToldOfTheOthers() throws IOException {
        MeshdHost.trustEachOther(List.of(alpha, beta));
        alpha.up();
        beta.up("--seed", alpha.seed());
        for (MeshdHost host : List.of(alpha, beta)) {
            WebServer.start(host.host(), host.name(), 22, 8080);
        }
        await(SOON, () -> {
            assertThat(get(beta, alpha.overlay(false), 8080).out()).isEqualTo("alpha");
            assertThat(get(alpha, beta.overlay(false), 8080).out()).isEqualTo("beta");
        });
        Instant established = established();

        alpha.meshd("service", "allow", "--peer", "beta", "tcp", "22").orThrow();
        assertThat(reaches(beta, alpha, 8080)).as("one more port is no restriction").isTrue();
        alpha.meshd("service", "deny", "--peer", "beta", "all").orThrow();
        alpha.meshd("service", "allow", "--peer", "beta", "tcp/22").orThrow();

        await(SOON, () -> assertThat(get(beta, alpha.overlay(false), 8080).out()).isNotEqualTo("alpha"));
        assertThat(reaches(beta, alpha, 22)).isTrue();
        requireRefused(beta, alpha, 8080);
        SystemCommands.Result ping = beta.host().run("ping", "-c", "1", "-W", "5", alpha.overlay(false));
        assertThat(ping.out()).contains("Packet filtered");
        assertThat(reaches(alpha, beta, 8080)).as("what alpha begins is answered").isTrue();
        assertThat(alpha.pings(beta.overlay(false))).isTrue();
        assertThat(Duration.between(established, established()).abs()).isLessThan(Duration.ofSeconds(1));
        assertThat(alpha.meshd("why", "beta").orThrow().out()).contains("beta may connect to: tcp/22", "tcp/8080",
                "icmp");
        assertThat(alpha.json("counters").get("drops").get("not_accepted").asLong()).isPositive();
        assertThat(alpha.meshd("service", "show", "beta").orThrow().out()).containsPattern("tcp/8080 +deny");

        alpha.meshd("service", "reset").orThrow();
        alpha.meshd("service", "default", "deny").orThrow();
        requireRefused(beta, alpha, 22);
        alpha.meshd("service", "default", "allow").orThrow();
        assertThat(reaches(beta, alpha, 8080)).isTrue();
    }

    /** Adds the network 192.168.1.0/24, which many homes use. */
    private static void joinLan(LabHost host) {
        host.run("ip", "link", "add", "lan0", "type", "veth", "peer", "name", "lan1").orThrow();
        host.run("ip", "address", "add", "192.168.1.20/24", "dev", "lan0").orThrow();
        host.run("ip", "link", "set", "lan0", "up").orThrow();
        host.run("ip", "link", "set", "lan1", "up").orThrow();
    }

    /** Adds a network behind a host, with one machine that serves its name. */
    private static void site(MeshdHost gateway, String address) throws IOException {
        LabHost host = gateway.host();
        joinLan(host);
        gateway.configure("prefixes = [\"" + address + "\", \"" + HOME + "\"]");
        WebServer.start(host, gateway.name(), 80);
    }

    private static void requireAllFrom(MeshdHost asker, String address, String name) {
        String answers = asker.host().run(Duration.ofMinutes(5), "curl", "-sS", "-m", "240",
                "http://" + address + "/?[1-" + REQUESTS + "]").orThrow().out();
        assertThat(answers).isEqualTo(name.repeat(REQUESTS));
    }

    @Test
    void hostReachesTwoSitesWithTheNetworkThatItIsInItself() throws IOException {
        MeshdHost gamma = new MeshdHost(lab.host("gamma"), "");
        site(beta, "10.42.1.1/32");
        site(gamma, "10.42.2.1/32");
        LabHost own = alpha.host();
        joinLan(own);
        WebServer.start(own, "alpha", 80);
        alpha.trust(beta, "--prefix", "10.42.1.1/32", "--prefix", HOME);
        beta.trust(alpha);
        gamma.trust(alpha);
        alpha.up();
        beta.up("--seed", alpha.seed());
        gamma.up("--seed", alpha.seed());

        await(SOON, () -> assertThat(alpha.json("status").get("warnings").toString())
                .contains("meshd trust beta --add --as 192.168.1.0/24=10.50.1.0/24"));
        assertThat(get(alpha, "192.168.1.20", 80).out()).isEqualTo("alpha");
        alpha.meshd("trust", "beta", "--add", "--as", "192.168.1.0/24=10.50.1.0/24").orThrow();
        alpha.trust(gamma, "--prefix", "10.42.2.1/32", "--prefix", HOME, "--as", "10.50.2.0/24");

        await(SOON, () -> {
            assertThat(get(alpha, "10.50.1.20", 80).out()).isEqualTo("beta");
            assertThat(get(alpha, "10.50.2.20", 80).out()).isEqualTo("gamma");
        });
        requireAllFrom(alpha, "10.50.1.20", "beta");
        requireAllFrom(alpha, "10.50.2.20", "gamma");
        assertThat(get(alpha, "192.168.1.20", 80).out()).isEqualTo("alpha");
        SystemCommands.Result closed = get(alpha, "10.50.1.20", 81);
        assertThat(closed.err()).contains("Failed to connect").doesNotContain("timed out");
        assertThat(alpha.host().run("ping", "-c", "2", "-W", "5", "10.50.2.20").orThrow().out())
                .contains("from 10.50.2.20");
        await(SOON, () -> assertThat(alpha.json("status").get("warnings").toString()).doesNotContain(HOME));
    }
}
