package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.testing.Needs;
import io.meshd.testing.RealTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** When another VPN connects the same hosts, meshd must use the path outside of it. */
@NeedsLab
@Needs({"wg", "wireguard-go"})
@Tag("nightly")
class OtherTunnelIT {
    private static final String INSIDE = "10.77.0.";

    @AutoClose
    private final Lab lab = Lab.open();

    /** The provider accepts only packets with the address that it gave. The peer is outside. */
    @Test
    void tunnelThatTakesAllTrafficInterruptsNothing() {
        LabHost provider = lab.host("provider");
        provider.run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
        provider.run("nft", "add table ip n; add chain ip n s { type nat hook postrouting priority 100; };"
                + " add rule ip n s oifname eth0 masquerade").orThrow();
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        Router home = lab.router("home", NatKind.PORT_RESTRICTED);
        MeshdHost beta = new MeshdHost(home.host("beta"), "");
        StockWireGuard there = new StockWireGuard(provider, List.of(INSIDE + "1/24"), 4_500);
        StockWireGuard here = new StockWireGuard(beta.host(), List.of(INSIDE + "2/32"), 4_500);
        there.peer(here.publicKey(), INSIDE + "2/32");
        MeshdHost.trustEachOther(List.of(alpha, beta));
        alpha.up();
        beta.up("--seed", alpha.seed());
        String overlay = alpha.overlay(false);
        await(Duration.ofSeconds(10), () -> assertSucceeds(beta.ping(overlay)));

        String router = beta.host().run("ip", "route", "show", "default").out().split(" ", -1)[2];
        beta.host().run("ip", "route", "add", provider.address(), "via", router).orThrow();
        here.peer(there.publicKey(), "0.0.0.0/1,128.0.0.0/1", "endpoint", provider.address() + ":4500");

        RealTime.pass(Duration.ofSeconds(1));
        assertThat(beta.host().run("ping", "-n", "-q", "-c", "50", "-i", "0.1", "-W", "1", overlay).out())
                .contains(" 0% packet loss");
        assertThat(Long.parseLong(here.show("transfer").split("\t", -1)[1])).as("bytes in the other tunnel")
                .isGreaterThan(5_000);
    }

    @Test
    void addressesOfAnotherTunnelAreNotTold() {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        StockWireGuard there = new StockWireGuard(alpha.host(), List.of(INSIDE + "1/24"), 4_500);
        StockWireGuard here = new StockWireGuard(beta.host(), List.of(INSIDE + "2/24"), 4_500);
        there.peer(here.publicKey(), INSIDE + "2/32", "endpoint", beta.host().address() + ":4500");
        here.peer(there.publicKey(), INSIDE + "1/32", "endpoint", alpha.host().address() + ":4500");
        await(Duration.ofSeconds(5), "the other tunnel", () -> assertSucceeds(alpha.ping(INSIDE + "2")));
        MeshdHost.trustEachOther(List.of(alpha, beta));

        alpha.up();
        beta.up("--seed", alpha.seed());

        await(Duration.ofSeconds(10), () -> assertSucceeds(alpha.ping(beta.overlay(false))));
        for (MeshdHost host : List.of(alpha, beta)) {
            JsonNode session = host.json("sessions").get("sessions").get(0);
            assertThat(session.get("endpoint").asString()).doesNotStartWith(INSIDE);
            assertThat(session.get("candidates").findValuesAsString("endpoint")).isNotEmpty()
                    .noneMatch(endpoint -> endpoint.startsWith(INSIDE));
            assertThat(host.json("netcheck").get("families").get(0).get("addresses").toString())
                    .contains(host.host().address()).doesNotContain(INSIDE);
        }
    }
}
