package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** One command on each side sends a host's internet traffic through a peer, until one command ends it. */
@NeedsLab
class ExitChoiceIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    @AutoClose
    private final Lab lab = Lab.open();
    private final Router home = lab.router("home", NatKind.NONE, true, Router.V6.OPEN);
    private final MeshdHost a = new MeshdHost(home.host("a"), "");
    private final MeshdHost gate = new MeshdHost(lab.host("gate"), "");
    private final LabHost world = lab.host("world");

    private void assertThroughGate() {
        assertSucceeds(a.ping(world.address()));
        assertThat(a.host().run("ip", "route", "get", world.address()).out()).contains("mesh0");
    }

    private JsonNode exit() {
        return a.json("exit").get("exits").get(0);
    }

    private void assertRouteOfTheNetworkIsAWarning() {
        assertThat(a.json("status").get("warnings").toString()).doesNotContain("bypass the exit node");
        String router = a.host().run("ip", "route", "show", "default").out().replaceAll("(?s).* via (\\S+).*", "$1");

        a.host().run("ip", "route", "add", "11.22.33.0/24", "via", router, "proto", "dhcp").orThrow();

        await(SOON, () -> assertThat(a.json("status").get("warnings").toString()).contains("11.22.33.0/24 bypass"));
        assertThat(a.meshd("doctor").out()).contains("11.22.33.0/24");
        a.host().run("ip", "route", "del", "11.22.33.0/24").orThrow();
        await(SOON, () -> assertThat(a.json("status").get("warnings").toString()).doesNotContain("11.22.33.0/24"));

        a.host().run("ip", "route", "add", "11.22.33.0/24", "via", router, "proto", "static").orThrow();
        a.host().run("sh", "-c", "ip route add 11.22.44.0/24 $(ip route show default | grep -o 'dev [^ ]*')").orThrow();

        await(SOON, () -> assertThat(a.json("status").get("warnings").toString())
                .contains("packets to 11.22.44.0/24 bypass"));

        // As wg-quick does it.
        a.host().run("ip", "rule", "add", "not", "fwmark", "51822", "table", "51820").orThrow();
        a.host().run("ip", "route", "add", "default", "via", router, "table", "51820").orThrow();

        await(SOON, () -> assertThat(a.json("status").get("warnings").toString())
                .contains("packets to 0.0.0.0/0 bypass the exit node", "(table 51820)", "11.22.44.0/24 bypass"));
        a.host().run("ip", "route", "flush", "root", "11.22.0.0/16").orThrow();
        await(SOON, () -> assertThat(a.host().run("ip", "route", "get", "11.22.33.44", "mark", "51822").out())
                .as("the other VPN's datagrams").contains("via " + router));
        a.host().run("ip", "rule", "del", "table", "51820").orThrow();
        a.host().run("ip", "rule", "add", "to", "11.22.55.0/24", "table", "51820", "protocol", "static").orThrow();
        await(SOON,
                () -> assertThat(a.json("status").get("warnings").toString()).doesNotContain("bypass the exit node"));
        await(SOON, () -> assertThat(a.host().run("ip", "rule").out()).doesNotContain("fwmark 0xca6e"));
        a.host().run("ip", "rule", "del", "table", "51820").orThrow();
    }

    private void assertSettingEndsTheBypassOfWgQuicksMark() throws IOException {
        Supplier<String> way = () -> a.host().run("ip", "route", "get", "11.22.33.44", "mark", "51820").out();
        assertThat(way.get()).contains("eth0");

        Path file = a.host().home().resolve("meshd.toml");
        Files.writeString(file, Files.readString(file).replace("[gateway]\n", "[gateway]\nwg_quick_bypass = false\n"));
        a.meshd("reload").orThrow();

        await(SOON, () -> assertThat(way.get()).contains("mesh0"));
        a.host().run("ip", "rule", "add", "not", "fwmark", "51820", "table", "51820").orThrow();
        await(SOON, "while wg-quick runs", () -> assertThat(way.get()).contains("eth0"));
        a.host().run("ip", "rule", "del", "table", "51820").orThrow();
        await(SOON, () -> assertThat(way.get()).contains("mesh0"));
    }

    @Test
    @Tag("nightly")
    void hostJoinsAgainBehindItsKillSwitchAndDownEndsItsNames() {
        a.host().makeOrdinary();
        gate.up();
        a.meshd("join", LabMesh.invite(gate, "a")).orThrow();
        gate.meshd("claim", "0.0.0.0/0").orThrow();
        await(SOON, () -> assertSucceeds(a.meshd("exit", "gate")));
        await(SOON, this::assertThroughGate);
        gate.meshd("untrust", "a").orThrow();
        await(SOON, () -> assertFails(a.ping(world.address())));

        a.meshd("join", "--yes", LabMesh.invite(gate, "a")).orThrow();

        await(SOON, this::assertThroughGate);
        await(SOON, () -> assertThat(a.host().run("cat", "/etc/hosts").out()).contains("gate.mesh"));
        a.kill9();
        a.meshd("down").orThrow();
        assertThat(a.host().run("cat", "/etc/hosts").out()).doesNotContain(".mesh");
        assertThat(a.pings(world.address())).as("the kill switch stays").isFalse();
    }

    @Test
    void choiceSurvivesRestartAndRenameAndEnds() throws IOException {
        gate.trust(a);
        a.trust(gate, "--seed", gate.seed());
        gate.up();
        a.up();
        await(SOON, () -> assertSucceeds(a.meshd("ping", "-c", "1", "gate")));
        assertThat(a.meshd("exit", "gate").status()).as("before gate offers the internet").isEqualTo(1);

        assertThat(gate.meshd("claim", "0.0.0.0/0").orThrow().err()).isEmpty();
        await(SOON, () -> assertThat(a.json("exit").get("exits")).hasSize(1));
        Path file = a.host().home().resolve("authorized_keys/gate.pub");
        String before = Files.readString(file);
        a.meshd("exit", "gate").orThrow();

        await(SOON, () -> a.json("status").get("warnings").toString(), () -> assertThroughGate());
        assertThat(exit().get("used").asBoolean() && exit().get("available").asBoolean()).isTrue();
        assertThat(exit().get("rtt_ms").isNumber()).isTrue();
        assertThat(Files.readString(file)).isEqualTo(before);
        assertThat(a.meshd("doctor").out()).containsPattern("PASS +routes");
        String second = a.host().secondAddress();
        await(SOON, () -> assertThat(a.host().run("ip", "rule").out()).contains(second));
        assertThat(a.meshd("log").orThrow().out()).doesNotContain("no longer trusted", "another program");

        assertRouteOfTheNetworkIsAWarning();
        assertSettingEndsTheBypassOfWgQuicksMark();

        a.meshd("trust", gate.publicKeyLine(), "--name", "way", "--add").orThrow();
        await(SOON, () -> {
            assertThat(exit().get("name").asString()).isEqualTo("way");
            assertThroughGate();
        });
        a.meshd("down").orThrow();
        assertThat(a.pings(world.address())).as("nothing bypasses gate").isFalse();
        a.up();
        await(SOON, "after a restart", () -> assertThroughGate());
        a.meshd("untrust", "way").orThrow();
        await(SOON, () -> assertThat(a.json("status").get("warnings").toString()).contains("meshd exit off"));
        assertThat(a.pings(world.address())).as("gate is no longer trusted").isFalse();

        a.meshd("exit", "off").orThrow();

        await(SOON, "by its own connection", () -> assertSucceeds(a.ping(world.address())));
        assertThat(a.host().run("ip", "route", "get", world.address()).out()).doesNotContain("mesh0");
    }
}
