package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A host in two networks that derive addresses from the same ranges, with one daemon and one port. */
@NeedsLab
@Tag("nightly")
class NetworksIT {
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final String OFFICE = "--network=office";

    @AutoClose
    private final Lab lab = Lab.open();

    private MeshdHost running(String name) {
        MeshdHost host = new MeshdHost(lab.host(name), "");
        host.up();
        return host;
    }

    private static String invite(MeshdHost inviter, String... options) {
        return inviter.meshd(options).orThrow().out().strip();
    }

    @Test
    void oneDaemonServesTwoNetworksThatDoNotTouchEachOther() {
        MeshdHost alpha = MeshdHost.onBareHost(lab.host("alpha"));
        MeshdHost nas = running("nas");
        MeshdHost desk = running("desk");
        alpha.meshd("join", invite(nas, "invite")).orThrow();
        String inNas = nas.overlay(false);
        String inDesk = desk.overlay(false);

        String joined = alpha.meshd("join", invite(desk, "invite"), OFFICE).orThrow().out();

        assertThat(joined).contains("desk has answered");
        JsonNode status = alpha.json("status");
        Schemas.requireValid("status", status.toString());
        Schemas.requireValid("log", alpha.json("log").toString());
        JsonNode office = status.get("networks").get(0);
        assertThat(office.get("network").asString()).isEqualTo("office");
        assertThat(office.get("interface").asString()).isEqualTo("mesh-office");
        assertThat(office.get("domain").asString()).isEqualTo("office.mesh");
        assertThat(office.get("listen_port")).isEqualTo(status.get("listen_port"));
        assertThat(office.get("pid")).isEqualTo(status.get("pid"));
        assertThat(office.get("peer_id")).isNotEqualTo(status.get("peer_id"));
        assertThat(alpha.meshd("status").orThrow().out()).contains("NETWORK office");
        await(SOON, () -> log(alpha), () -> {
            assertSucceeds(alpha.ping(inNas));
            assertSucceeds(alpha.ping(inDesk));
        });
        // A host that has just joined accepts nothing until it has the decisions.
        String inOffice = office.get("addresses").get(0).asString().replaceFirst("/.*", "");
        await(SOON, () -> log(alpha), () -> assertSucceeds(desk.ping(inOffice)));
        assertThat(nas.pings(inDesk)).as("alpha is no router").isFalse();

        alpha.meshd("expose", "8080", OFFICE).orThrow();
        assertThat(alpha.meshd("expose", "--https", "alpha", "8080").err()).contains("to another mesh", "forge");

        // Changes in one network must not affect the other.
        Process pings = alpha.host().start("pings.log", "ping", "-n", "-i", "0.2", "-W", "1", inNas);
        assertThat(alpha.meshd("peers", OFFICE).orThrow().out()).contains("desk").doesNotContain("nas");
        assertThat(alpha.meshd("untrust", "desk", OFFICE).orThrow().out()).isNotEmpty();
        await(SOON, () -> assertFails(alpha.ping(inDesk)));
        alpha.meshd("trust", desk.publicKeyLine(), "--name", "desk", "--seed", desk.seed(), OFFICE).orThrow();
        await(SOON, () -> log(alpha), () -> assertSucceeds(alpha.ping(inDesk)));
        assertThat(alpha.meshd("reload", OFFICE).orThrow().out()).isNotEmpty();
        assertThat(alpha.meshd("down", OFFICE).orThrow().out()).contains("stopped");
        assertThat(alpha.meshd("down", OFFICE).err()).contains("the network office is not running");
        assertThat(alpha.json("status").get("networks")).isEmpty();
        assertThat(alpha.host().run("ip", "link", "show", "mesh-office").status()).isNotZero();
        assertThat(desk.json("peers").get("peers").get(0).get("state").asString()).isEqualTo("left");
        assertThat(alpha.meshd("up", OFFICE).orThrow().out()).contains("mesh-office");
        await(SOON, () -> log(alpha), () -> assertSucceeds(alpha.ping(inDesk)));
        // Ping's own summary would count the request that is under way at its end as lost.
        int before = answeredPings(alpha).size();
        await(SOON, () -> assertThat(answeredPings(alpha)).hasSizeGreaterThan(before + 1));
        pings.destroy();
        List<Integer> answered = answeredPings(alpha);
        assertThat(answered).as(log(alpha)).isEqualTo(IntStream.rangeClosed(1, answered.size()).boxed().toList());

        // Both networks start again with the daemon.
        alpha.kill9();
        alpha.meshd("up", "--detach").orThrow();
        alpha.host().run("ip", "link", "show", "mesh-office").orThrow();
        await(SOON, () -> log(alpha), () -> {
            assertSucceeds(alpha.ping(inNas));
            assertSucceeds(alpha.ping(inDesk));
        });
        alpha.meshd("down").orThrow();
        assertThat(alpha.host().run("ip", "-o", "link").out()).doesNotContain("mesh");
    }

    @Test
    void aNetworkThatCannotRunCostsTheOthersNothing() throws IOException {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        Path config = Files.createDirectories(alpha.host().home().resolve("networks/lab")).resolve("meshd.toml");
        Files.writeString(config, "[tun]\nmtu = 7\n");

        assertThat(alpha.meshd("up", "--detach").orThrow().err()).contains("network lab is not ready");

        await(SOON, () -> log(alpha),
                () -> assertThat(alpha.json("status").get("warnings").toString()).contains("network lab does not"));
        SystemCommands.Result refused = alpha.meshd("up", "--network", "lab");
        assertThat(refused.status()).isEqualTo(2);
        assertThat(refused.err()).contains("tun.mtu").contains("meshd.toml:2");
        assertThat(alpha.meshd("up", "--network", "nowhere").err()).contains("meshd join");

        Files.writeString(config, "[tun]\nmtu = 1300\n");
        assertThat(alpha.meshd("up", "--network", "lab").orThrow().out()).contains("mesh-lab");
        assertThat(alpha.warnings()).isEmpty();
        alpha.meshd("expose", "--https", "wiki", "8080", "--network", "lab").orThrow();
        assertThat(alpha.meshd("status").out())
                .contains("`meshd --home " + alpha.host().home() + " --network lab invite`");
    }

    @Test
    @Tag("story")
    void signalReloadsEachNetworkAndTheLogNamesIt() throws IOException {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        Path config = Files.createDirectories(alpha.host().home().resolve("networks/lab")).resolve("meshd.toml");
        Files.writeString(config, "");
        alpha.up();
        alpha.meshd("up", "--network", "lab").orThrow();

        Files.writeString(config, "[tun]\nmtu = 7\n");
        alpha.host().run("kill", "-HUP", alpha.json("status").get("pid").asString()).orThrow();

        await(SOON, () -> assertThat(log(alpha)).contains("lab: not reloaded: "));
    }

    private static List<Integer> answeredPings(MeshdHost host) {
        return Pattern.compile("bytes from .* icmp_seq=(\\d+) ").matcher(host.host().log("pings.log")).results()
                .map(answer -> Integer.valueOf(answer.group(1))).sorted().toList();
    }

    private static String log(MeshdHost host) {
        return host.host().log("state/meshd.log");
    }
}
