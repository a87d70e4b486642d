package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Coturn;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.testing.Needs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A node asks coturn for its external address, through the kernel's NAT, and reports the result correctly. */
@NeedsLab
@Needs("turnserver")
@Tag("nightly")
class StunIT {
    /** The test of the filtering behaviour takes 3.5 s, then the mapping is tested. */
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    @AutoClose
    private final Lab lab = Lab.open();
    private Coturn server;

    @BeforeEach
    void start() {
        server = Coturn.on(lab.host("server"));
    }

    private String stunConfig() {
        return """
                [nat]
                stun_servers = ["%s"]
                """.formatted(server.place());
    }

    /** A host behind a router that translates its address as {@code how} says. */
    private LabHost behindRouter(String how) {
        LabHost router = lab.host("router");
        LabHost inside = lab.host("inside");
        inside.run("ip", "link", "del", "eth0").orThrow();
        inside.run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "lan0", "netns", router.namespace())
                .orThrow();
        inside.run("ip", "addr", "add", "192.168.1.2/24", "dev", "eth0").orThrow();
        inside.run("ip", "link", "set", "eth0", "up").orThrow();
        router.run("ip", "addr", "add", "192.168.1.1/24", "dev", "lan0").orThrow();
        router.run("ip", "link", "set", "lan0", "up").orThrow();
        inside.run("ip", "route", "add", "default", "via", "192.168.1.1").orThrow();
        router.run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
        router.run("nft", "add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; };"
                + " add rule ip nat out oifname \"eth0\" " + how).orThrow();
        return inside;
    }

    private static String mapping(MeshdHost node) {
        return node.json("status").get("nat").get("mapping").asString();
    }

    private static List<String> publicEndpoints(MeshdHost node) {
        List<String> endpoints = new ArrayList<>();
        for (JsonNode endpoint : node.json("status").get("public_endpoints")) {
            endpoints.add(endpoint.asString());
        }
        return endpoints;
    }

    @Test
    void independentMappingIsFoundOnceServersAreConfigured() {
        LabHost inside = behindRouter("masquerade");
        MeshdHost node = new MeshdHost(inside, "");
        node.up();
        assertThat(mapping(node)).isEqualTo("unknown");
        assertThat(publicEndpoints(node)).isEmpty();

        node.configure(stunConfig());
        assertThat(node.meshd("reload").orThrow().out()).contains("nat.stun_servers");

        await(PATIENCE, () -> node.json("snapshot").toString(),
                () -> assertThat(mapping(node)).isEqualTo("endpoint_independent"));
        assertThat(publicEndpoints(node)).containsExactly(lab.host("router").address() + ":51821");
        assertThat(node.json("counters").get("stun").get("heard").asInt()).isGreaterThanOrEqualTo(2);
        assertThat(node.meshd("peer", "add", "phone", "--wireguard", "new").orThrow().err())
                .as("nothing is forwarded").contains("forward UDP port 51821 to 192.168.1.2",
                        "no answer from " + lab.host("router").address() + ":51821");
    }

    @Test
    void randomPortsAreADependentMapping() {
        LabHost inside = behindRouter("masquerade random,fully-random");
        MeshdHost node = new MeshdHost(inside, stunConfig());
        node.up();

        await(PATIENCE, () -> node.json("snapshot").toString(),
                () -> assertThat(mapping(node)).isEqualTo("address_and_port_dependent"));
        String router = lab.host("router").address() + ":";
        assertThat(publicEndpoints(node)).hasSizeGreaterThan(1).allMatch(endpoint -> endpoint.startsWith(router));
    }

    @Test
    void withoutNatTheServerSeesTheHostsOwnAddress() {
        MeshdHost node = new MeshdHost(lab.host("open"), stunConfig());
        node.up();

        await(PATIENCE, () -> node.json("snapshot").toString(), () -> assertThat(mapping(node)).isEqualTo("none"));
        assertThat(publicEndpoints(node)).containsExactly(node.host().address() + ":51821");
        assertThat(node.json("status").get("nat").get("port_mapped").asBoolean()).isFalse();
    }
}
