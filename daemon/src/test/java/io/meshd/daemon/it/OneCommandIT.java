package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Waits;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import tools.jackson.databind.JsonNode;

/**
 * Eight hosts behind different routers: each change of the mesh takes one command, and reaches all hosts, also one that
 * was off.
 */
@NeedsLab
@Needs({"wg", "wg-quick", "wireguard-go"})
@Tag("nightly")
class OneCommandIT {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final String PRINTER = "192.168.50.30";

    private final Lab lab = Lab.open();
    private final LabHost phone = lab.host("phone");
    private final LabHost printer = lab.host("printer");
    private final LabHost world = lab.host("world");
    private final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    private final MeshdHost beta = behind(NatKind.FULL_CONE, "beta");
    private final MeshdHost office = behind(NatKind.ADDRESS_RESTRICTED, "office");
    private final MeshdHost gate = behind(NatKind.MASQUERADE, "gate");
    private final MeshdHost raspberry = behind(NatKind.PORT_RESTRICTED, "raspberrypi");
    private final MeshdHost laptop = behind(NatKind.SYMMETRIC_SEQUENTIAL, "laptop");
    private final MeshdHost nas = behind(NatKind.SYMMETRIC_RANDOM, "nas");
    private final MeshdHost away = behind(NatKind.UNFILTERED, "away");
    /** How long each change took, for the report. */
    private final TreeMap<String, String> times = new TreeMap<>();

    private MeshdHost behind(NatKind kind, String name) {
        return new MeshdHost(lab.router("of-" + name, kind).host(name), "");
    }

    @AfterEach
    void end() {
        phone.run("wg-quick", "down", DeviceIT.file(phone).toString());
        lab.close();
    }

    private void shows(String what, Waits.Check effect) {
        long begun = System.nanoTime();
        await(LIMIT, () -> what + "\n" + alpha.host().log("state/meshd.log") + away.host().log("state/meshd.log"),
                effect);
        times.put("%02d %s".formatted(times.size(), what), (System.nanoTime() - begun) / 1_000_000 + " ms");
    }

    /** The peer_id of a peer; empty if there is no such peer. */
    private static String key(MeshdHost host, String name) {
        for (JsonNode peer : host.json("peers").get("peers")) {
            if (peer.get("name").asString().equals(name)) {
                return peer.get("peer_id").asString();
            }
        }
        return "";
    }

    private static List<String> peers(MeshdHost host) {
        return host.json("peers").get("peers").findValuesAsString("name");
    }

    private void connectPrinter() {
        office.host().run("ip", "link", "add", "lan0", "type", "veth", "peer", "name", "lan0", "netns",
                printer.namespace()).orThrow();
        office.host().run("sh", "-ec", "ip addr add 192.168.50.2/24 dev lan0; ip link set lan0 up").orThrow();
        printer.run("sh", "-ec", "ip link del eth0; ip addr add " + PRINTER + "/24 dev lan0; ip link set lan0 up")
                .orThrow();
    }

    @Test
    void eachChangeOfTheMeshTakesOneCommand(TestReporter reporter) throws IOException {
        List<MeshdHost> others = List.of(beta, office, gate, raspberry, laptop, nas);
        connectPrinter();
        alpha.up();
        for (MeshdHost host : List.of(beta, office, gate, raspberry, laptop, nas, away)) {
            host.meshd("join", alpha.meshd("invite").orThrow().out().strip()).orThrow();
        }
        String ofNas = nas.overlay(false);
        await(Duration.ofSeconds(30), () -> others.forEach(host -> assertSucceeds(host.ping(ofNas))));
        away.meshd("down").orThrow();

        String configuration = alpha.meshd("peer", "add", "phone").orThrow().out();
        DeviceIT.startWireGuard(phone, configuration);
        String ofPhone = configuration.lines().filter(line -> line.startsWith("Address = ")).findFirst().orElseThrow()
                .replaceAll("^Address = |[/,].*", "");
        shows("peer add phone", () -> others.forEach(host -> {
            assertSucceeds(host.ping(ofPhone));
            assertSucceeds(phone.ping(host.overlay(false)));
        }));

        office.meshd("claim", "192.168.50.0/24").orThrow();
        alpha.meshd("approve", "office").orThrow();
        shows("claim and approve", () -> List.of(alpha, beta, gate, raspberry, laptop, nas)
                .forEach(host -> assertSucceeds(host.ping(PRINTER))));

        gate.meshd("claim", "0.0.0.0/0").orThrow();
        alpha.meshd("approve", "gate").orThrow();
        shows("offer an exit",
                () -> assertThat(laptop.json("exit").get("exits").findValuesAsString("name")).contains("gate"));
        laptop.meshd("exit", "gate").orThrow();
        shows("exit gate", () -> assertWay(laptop, "mesh0"));
        gate.meshd("identity", "renew").orThrow();
        shows("identity renew on an exit", () -> assertWay(laptop, "mesh0"));
        laptop.meshd("exit", "off").orThrow();
        shows("exit off", () -> assertWay(laptop, "eth0"));

        alpha.meshd("admin", "add", "beta").orThrow();
        shows("admin add beta", () -> others.forEach(host -> assertThat(administrators(host)).contains("beta")));

        beta.meshd("rename", "raspberrypi", "attic").orThrow();
        shows("rename raspberrypi attic", () -> List.of(alpha, beta, office, gate, laptop, nas)
                .forEach(host -> assertThat(peers(host)).contains("attic")));

        String key = nas.json("identity", "renew").get("peer_id").asString();
        shows("identity renew", () -> List.of(alpha, beta, office, gate, raspberry, laptop).forEach(host -> {
            assertThat(key(host, "nas")).isEqualTo(key);
            assertSucceeds(host.ping(ofNas));
        }));

        away.up();
        shows("all of that, on a host that was off", () -> {
            assertThat(administrators(away)).contains("beta");
            assertThat(peers(away)).contains("attic");
            assertSucceeds(away.ping(ofPhone));
            assertSucceeds(away.ping(PRINTER));
            assertThat(away.json("exit").get("exits").findValuesAsString("name")).contains("gate");
            assertThat(key(away, "nas")).isEqualTo(key);
            assertSucceeds(away.ping(ofNas));
        });

        away.meshd("down").orThrow();
        alpha.kill9();
        beta.meshd("untrust", "nas").orThrow();
        shows("untrust nas, without the first host", () -> List.of(beta, office, gate, raspberry, laptop)
                .forEach(host -> assertThat(peers(host)).doesNotContain("nas")));
        away.up();
        shows("the same on a host that was off", () -> {
            assertThat(peers(away)).doesNotContain("nas");
            assertSucceeds(away.ping(beta.overlay(false)));
        });

        raspberry.meshd("leave", "--yes").orThrow();
        shows("leave", () -> assertThat(raspberry.json("trust", "list").get("trust")).isEmpty());
        reporter.publishEntry(times);
    }

    private static List<String> administrators(MeshdHost host) {
        return host.json("admin", "list").get("administrators").findValuesAsString("name");
    }

    /** Asserts that a host reaches the internet through this interface. */
    private void assertWay(MeshdHost host, String device) {
        assertSucceeds(host.ping(world.address()));
        assertThat(host.host().run("ip", "route", "get", world.address()).out()).contains(device);
    }
}
