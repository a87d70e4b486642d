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
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands name the router's port forward where it is missing, and never where it is in use. */
@NeedsLab
@Tag("nightly")
@Needs({"wg", "wireguard-go"})
class PortForwardIT {

    private static final Duration SOON = Duration.ofSeconds(45);
    private static final int PORT = 51_821;

    @AutoClose
    private final Lab lab = Lab.openPublic();

    private static MeshdHost on(LabHost host) {
        return new MeshdHost(host, "");
    }

    private static String forwardTo(MeshdHost host) {
        return "forward UDP port " + PORT + " to " + host.host().address();
    }

    @Test
    void afterAMoveToANewMachineAllAdviceLeadsToTheRouter() {
        Router home = lab.router("home", NatKind.PORT_RESTRICTED);
        MeshdHost alpha = on(home.host("alpha"));
        MeshdHost beta = on(lab.router("far", NatKind.PORT_RESTRICTED).host("beta"));
        MeshdHost nova = MeshdHost.onBareHost(home.host("nova"));
        String outside = home.address() + ":" + PORT;
        alpha.up();
        assertThat(alpha.meshd("invite").err()).contains(forwardTo(alpha), "--dht");
        String token = LabMesh.invite(alpha, "beta", "--endpoint", outside);
        assertThat(beta.meshd("join", token).err()).contains("behind a router", "--dht");
        home.forward(PORT, alpha.host(), PORT);
        beta.meshd("join", token).orThrow();
        assertThat(alpha.meshd("invite", "--endpoint", outside).err()).doesNotContain("forward");
        String backup = lab.folder().resolve("backup").toString();
        await(SOON, () -> assertThat(alpha.host().home().resolve("state/known_peers.json")).content()
                .contains(alpha.pathTo(beta).endpoint()));
        alpha.meshd("backup", backup).orThrow();
        alpha.meshd("down").orThrow();

        assertThat(nova.meshd("restore", backup).orThrow().err()).contains(forwardTo(nova));

        assertThat(nova.meshd("why", "beta").out()).contains(forwardTo(nova));
        assertThat(beta.meshd("why", "alpha").out()).contains("its router must forward UDP port " + PORT);
        assertThat(nova.meshd("doctor").out()).contains(forwardTo(nova)).doesNotContain("does not trust", "blocked");
        home.forward(PORT, nova.host(), PORT);
        home.restart();
        await(SOON, () -> assertSucceeds(nova.ping(beta.overlay(false))));
        assertThat(nova.meshd("doctor").out()).doesNotContain("forward UDP");
    }

    @Test
    void membersThatRestartWithoutTheForwardBlameNeitherTrustNorTheirFirewall() throws IOException {
        Router home = lab.router("home", NatKind.PORT_RESTRICTED);
        MeshdHost alpha = on(home.host("alpha"));
        MeshdHost beta = on(lab.router("far", NatKind.PORT_RESTRICTED).host("beta"));
        MeshdHost gamma = on(lab.router("farther", NatKind.PORT_RESTRICTED).host("gamma"));
        String outside = home.address() + ":" + PORT;
        home.forward(PORT, alpha.host(), PORT);
        alpha.up();
        beta.meshd("join", LabMesh.invite(alpha, "beta", "--endpoint", outside)).orThrow();
        gamma.meshd("join", LabMesh.invite(alpha, "gamma", "--endpoint", outside)).orThrow();
        await(SOON, () -> assertThat(beta.meshd("why", "gamma").out()).contains("reached directly"));

        alpha.kill9();
        beta.meshd("down").orThrow();
        beta.meshd("up", "--detach").orThrow();

        await(SOON, () -> {
            assertSucceeds(beta.ping(gamma.overlay(false)));
            assertThat(beta.meshd("why", "alpha").out()).contains("its router must forward UDP port " + PORT);
            assertThat(beta.check("seeds").get("result").asString()).isEqualTo("warn");
        });
        assertThat(beta.check("one-sided-trust").get("result").asString()).isEqualTo("pass");
    }

    @Test
    void aForwardThatAPhoneUsesIsNotAdvisedAndASecondPhoneWithItsKeyIsNoticed() throws IOException {
        Router home = lab.router("home", NatKind.SYMMETRIC_RANDOM);
        MeshdHost alpha = on(home.host("alpha"));
        MeshdHost beta = on(lab.host("beta"));
        beta.up();
        on(lab.host("gamma")).meshd("join", LabMesh.invite(beta, "gamma")).orThrow();
        alpha.meshd("join", LabMesh.invite(beta, "alpha")).orThrow();
        await(SOON, () -> assertThat(alpha.check("nat").path("remedy").asString()).contains(forwardTo(alpha)));
        home.forward(PORT, alpha.host(), PORT);
        String file = alpha.json("peer", "add", "phone", "--node-endpoint", home.address() + ":" + PORT).get("config")
                .asString();

        connect(lab.host("phone"), file, alpha);

        await(SOON, () -> assertThat(alpha.meshd("doctor").out()).doesNotContain("forward UDP"));
        assertThat(alpha.meshd("peer", "add", "tablet").orThrow().err()).doesNotContain("forward UDP", "forwards UDP");
        assertThat(alpha.check("cloned-key").get("result").asString()).isEqualTo("pass");

        alpha.host().renumber();
        await(SOON, () -> assertThat(alpha.meshd("status").out()).contains("its former address", forwardTo(alpha)));
        home.forward(PORT, alpha.host(), PORT);
        home.restart();
        await(SOON, () -> assertThat(alpha.meshd("status").out()).doesNotContain("its former address"));

        connect(lab.host("copy"), file, alpha);

        await(SOON.multipliedBy(2), () -> assertThat(alpha.meshd("status").out())
                .contains("two devices seem to use the key of phone"));
        assertThat(alpha.meshd("why", "phone").out()).contains("two devices");
        assertThat(alpha.check("cloned-key").get("result").asString()).isEqualTo("fail");
    }

    private static void connect(LabHost phone, String configuration, MeshdHost to) {
        StockWireGuard.importing(phone, configuration);
        phone.start("ping.log", "ping", "-q", "-i", "0.2", to.overlay(false));
    }
}
