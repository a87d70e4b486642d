package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.it.LabHome.attempt;
import static io.meshd.daemon.it.LabHome.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NodeFailure;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.testing.Needs;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The nodes of all hosts fail and are replaced, while the features that give them state are in use. */
@NeedsLab
@Needs({"curl", "python3", "wg", "wireguard-go"})
@Tag("nightly")
class NodeFailureIT {
    @AutoClose
    private final LabHome home = new LabHome();
    private final MeshdHost alpha = home.alpha;
    private final MeshdHost nas = home.nas;
    private final MeshdHost laptop = home.laptop;

    @Test
    void eachFeatureGoesOnWorking() throws Exception {
        home.start();
        nas.host().start("service.log", "python3", "-c", LabHome.service(), "3000");
        type(laptop, "touch mesh.crt");
        type(nas, "meshd expose --https nas 3000; meshd cert --root >" + laptop.host().home() + "/user/mesh.crt");
        LabHost world = home.lab.host("world");
        world.run("ip", "address", "add", "203.0.113.80/32", "dev", "lo").orThrow();
        type(laptop, "ip route replace default via " + world.address() + "; meshd claim 0.0.0.0/0");
        type(alpha, "meshd allow laptop nas tcp/443 --yes; meshd allow nas internet icmp --yes");
        type(nas, "meshd exit laptop");
        LabHost phone = home.lab.host("phone");
        StockWireGuard.importing(phone,
                type(alpha, "meshd peer add phone --node-endpoint " + home.router.address() + ":51821"));
        type(alpha, "meshd allow phone nas icmp --yes");
        String single = home.invitation("guest");
        String reusable = type(alpha, "meshd invite --uses 2 --endpoint " + home.router.address() + ":51821");
        awaitServices(phone);

        for (MeshdHost host : List.of(alpha, nas, laptop)) {
            NodeFailure.cause(host);
        }

        awaitServices(phone);
        new MeshdHost(home.lab.host("worker"), "").meshd("join", reusable).orThrow();
        MeshdHost guest = new MeshdHost(home.lab.host("guest"), "");
        guest.meshd("join", single, "--userspace").orThrow();
        NodeFailure.cause(guest);
        await(SOON, () -> assertThat(guest.echo(nas)).isNotNull());
        type(alpha, "meshd untrust guest");
        await(SOON, () -> assertThat(nas.stateOf(guest)).isEqualTo("absent"));

        nas.host().start("card.log", "python3", "-uc", WakeIT.CARD);
        nas.kill9();
        await(SOON, () -> assertThat(attempt(laptop, "meshd wake nas --wait 3").err()).contains("sent by alpha"));
        assertThat(nas.host().log("card.log")).contains("woken");
    }

    /** A WireGuard device, HTTPS by a DNS name, an exit node, and the policy. */
    private void awaitServices(LabHost phone) {
        await(SOON.multipliedBy(2),
                () -> assertThat(phone.run("ping", "-c1", "-W1", nas.overlay(false)).status()).isZero());
        await(SOON, () -> assertThat(attempt(laptop, LabHome.CURL + "-m 5 https://nas.mesh").out())
                .contains("hello laptop"));
        await(SOON, () -> assertThat(nas.ping("203.0.113.80").status()).isZero());
        assertThat(laptop.pings(nas.overlay(false))).isFalse();
    }
}
