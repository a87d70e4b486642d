package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MappingRouter;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.testing.Needs;
import io.meshd.testing.RealTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests port mapping with a router that runs miniupnpd, an independent implementation. */
@NeedsLab
@Needs("miniupnpd")
class PortMappingIT {
    private static final int PORT = 51_821;
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final String ALL = "enable_natpmp=yes\nenable_upnp=yes\n";

    @AutoClose
    private final Lab lab = Lab.open();

    private MeshdHost behind(MappingRouter router, String config) {
        LabHost inner = lab.host("inside");
        router.adopt(inner);
        return new MeshdHost(inner, config);
    }

    private MeshdHost outside(String name, int number) {
        LabHost outer = lab.host(name);
        MappingRouter.join(outer, number);
        return new MeshdHost(outer, "");
    }

    private static long malformed(MeshdHost node) {
        return node.json("counters").get("drops").get("malformed").asLong();
    }

    private static boolean isPortMapped(MeshdHost node) {
        return node.json("status").get("nat").get("port_mapped").asBoolean();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PCP", "NAT-PMP", "UPnP-IGD"})
    void eachProtocolMapsThePortLetsStrangersInAndIsUndoneAtTheEnd(String protocol) {
        boolean upnp = protocol.equals("UPnP-IGD");
        MappingRouter router = new MappingRouter(lab, "router",
                "enable_natpmp=" + (upnp ? "no" : "yes") + "\nenable_upnp=" + (upnp ? "yes" : "no") + "\n");
        MeshdHost node = behind(router, "");
        if (protocol.equals("NAT-PMP")) {
            router.forgetPcp();
        }
        LabHost stranger = lab.host("stranger");
        MappingRouter.join(stranger, 66);
        router.start();
        node.up();

        router.awaitForwards(PORT, true, SOON);
        await(SOON, () -> assertThat(node.host().log("state/meshd.log")).contains("by " + protocol));
        long before = malformed(node);
        stranger.run("bash", "-c", "echo hello > /dev/udp/" + router.address() + "/" + PORT).orThrow();
        await(SOON, () -> assertThat(malformed(node)).isGreaterThan(before));
        assertThat(isPortMapped(node)).as("no peer has confirmed it").isFalse();

        node.meshd("down").orThrow();
        assertThat(router.forwards(PORT)).as(router.host().log("miniupnpd.log")).isFalse();
    }

    @Test
    @Tag("story")
    void peerOutsideOpensASessionToTheMappedPortAndConfirmsIt() {
        MappingRouter router = new MappingRouter(lab, "router", ALL);
        MeshdHost node = behind(router, "");
        MeshdHost peer = outside("peer", 9);
        MeshdHost.trustEachOther(List.of(node, peer));
        router.start();
        node.up();
        router.awaitForwards(PORT, true, SOON);

        peer.up("--seed", router.address() + ":" + PORT);

        String overlay = node.overlay(false);
        await(SOON, () -> assertSucceeds(peer.ping(overlay)));
        await(SOON, () -> node.host().log("state/meshd.log"),
                () -> assertThat(node.json("status").get("nat").toString()).contains("\"port_mapped\":true"));
        assertThat(texts(node.json("status").get("public_endpoints"))).contains(router.address() + ":" + PORT);
        JsonNode path = peer.json("peers").get("peers").get(0).get("path");
        assertThat(path.get("endpoint").asString()).isEqualTo(router.address() + ":" + PORT);
    }

    @Test
    @Tag("nightly")
    void peerOfAFurtherNetworkConfirmsThePortThere() {
        MappingRouter router = new MappingRouter(lab, "router", ALL);
        MeshdHost node = behind(router, "");
        MeshdHost peer = outside("peer", 9);
        router.start();
        node.up();
        peer.up();
        router.awaitForwards(PORT, true, SOON);

        node.meshd("join", peer.meshd("invite").orThrow().out().strip(), "--network=office").orThrow();

        await(Duration.ofSeconds(20), () -> node.host().log("state/meshd.log"),
                () -> assertThat(node.json("status").at("/networks/0/nat").toString())
                        .contains("\"port_mapped\":true"));
    }

    private static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(element -> texts.add(element.asString()));
        return texts;
    }

    @Test
    @Tag("nightly")
    void mappingThatCarriesNothingIsNotConfirmedUntilItDoes() {
        MappingRouter router = new MappingRouter(lab, "router", ALL);
        MeshdHost peer = outside("peer", 9);
        MeshdHost node = behind(router, "");
        MeshdHost.trustEachOther(List.of(node, peer));
        router.breakMappings();
        router.start();
        peer.up();
        node.up("--seed", "11.22.33.9:" + PORT);
        String overlay = node.overlay(false);
        await(SOON, "the hole that the node punched", () -> assertSucceeds(peer.ping(overlay)));
        router.awaitForwards(PORT, true, SOON);

        await(Duration.ofSeconds(20),
                () -> assertThat(node.host().log("state/meshd.log")).contains("no peer can reach"));
        assertThat(isPortMapped(node)).isFalse();

        router.mendMappings();
        await(Duration.ofSeconds(90),
                () -> assertThat(node.json("status").get("nat").toString()).contains("\"port_mapped\":true"));
    }

    @Test
    void powerCutOfTheRouterIsMendedWithinSeconds() {
        MappingRouter router = new MappingRouter(lab, "router", ALL);
        MeshdHost node = behind(router, "");
        router.start();
        node.up();
        router.awaitForwards(PORT, true, SOON);
        // Directly after the router's start, its epoch does not show whether it has restarted.
        RealTime.pass(Duration.ofSeconds(6));

        router.cutPower();
        assertThat(router.forwards(PORT)).isFalse();
        router.start();

        assertWithin(SOON, () -> assertThat(router.forwards(PORT)).as("the port is mapped again").isTrue());
    }

    @Test
    @Tag("nightly")
    void reloadSwitchesMappingOffAndOn() {
        MappingRouter router = new MappingRouter(lab, "router", ALL);
        MeshdHost node = behind(router, "");
        router.start();
        node.up();
        router.awaitForwards(PORT, true, SOON);

        node.configure("[nat]\nport_mapping = false\n");
        node.meshd("reload").orThrow();
        router.awaitForwards(PORT, false, SOON);
        node.configure("[nat]\nport_mapping = true\n");
        node.meshd("reload").orThrow();
        router.awaitForwards(PORT, true, SOON);
    }
}
