package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.assertStays;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.protocol.PathClass;
import io.meshd.testing.Needs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts behind real routers find direct paths to each other, or use a relay where none is possible. */
@NeedsLab
@Needs("iperf3")
class NatIT {
    private static final Duration FORMATION = Duration.ofSeconds(20);

    @AutoClose
    private final Lab lab = Lab.open();

    private record Pair(MeshdHost alpha, MeshdHost beta) {}

    /** Two hosts behind routers of these kinds, and a third host that both can reach. */
    private Pair start(NatKind ofAlpha, NatKind ofBeta, boolean isRelay) {
        Router routerA = lab.router("ra", ofAlpha);
        Router routerB = lab.router("rb", ofBeta);
        MeshdHost common = new MeshdHost(lab.host("common"), isRelay ? "" : "[relay]\nserve = false\n");
        MeshdHost alpha = new MeshdHost(routerA.host("alpha"), "");
        MeshdHost beta = new MeshdHost(routerB.host("beta"), "");
        MeshdHost.trustEachOther(List.of(common, alpha, beta));
        if (isRelay) {
            alpha.trust(common, "--relay");
            beta.trust(common, "--relay");
        }
        common.up();
        alpha.up("--seed", common.seed());
        beta.up("--seed", common.seed());
        return new Pair(alpha, beta);
    }

    @Test
    @Tag("story")
    void coneNatsArePunchedThroughACommonPeerThatIsNoRelay() {
        Pair pair = start(NatKind.PORT_RESTRICTED, NatKind.PORT_RESTRICTED, false);
        MeshdHost alpha = pair.alpha();
        MeshdHost beta = pair.beta();
        String overlay = beta.overlay(false);

        await(FORMATION, "ping", () -> assertSucceeds(alpha.ping(overlay)));
        assertThat(beta.pings(alpha.overlay(false))).as("and back").isTrue();

        assertThat(alpha.pathTo(beta).pathClass()).isEqualTo(PathClass.SIGNALING_THEN_DIRECT);
        assertThat(beta.pathTo(alpha).pathClass()).isEqualTo(PathClass.SIGNALING_THEN_DIRECT);
    }

    @Test
    void symmetricNatsWithRandomPortsTalkThroughARelay() {
        Pair pair = start(NatKind.SYMMETRIC_RANDOM, NatKind.SYMMETRIC_RANDOM, true);
        MeshdHost alpha = pair.alpha();
        MeshdHost beta = pair.beta();
        String overlay = beta.overlay(false);

        await(FORMATION, "ping", () -> assertSucceeds(alpha.ping(overlay)));

        assertThat(alpha.pathTo(beta).pathClass()).isEqualTo(PathClass.RELAY);
    }

    /** The router forwards the first packets without translation, and continues so for as long as more of them come. */
    @Test
    void hostThatIsFasterThanItsRouterConnectsSoonAfterTheRouterIsReady() {
        Router home = lab.router("home", NatKind.PORT_RESTRICTED);
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(home.host("beta"), "");
        MeshdHost.trustEachOther(List.of(alpha, beta));
        home.machine().run("nft", "delete table ip lab_nat; add table ip early;"
                + " add chain ip early pass { type filter hook forward priority 0; };"
                + " add rule ip early pass ct state established accept").orThrow();
        alpha.up();
        beta.up("--seed", alpha.seed());
        String overlay = alpha.overlay(false);
        assertStays(Duration.ofSeconds(2), () -> assertFails(beta.ping(overlay)));

        home.nat(NatKind.PORT_RESTRICTED);
        await(Duration.ofSeconds(10), "ping", () -> assertSucceeds(beta.ping(overlay)));
    }

    @Test
    void narrowPathWithoutIcmpCarriesALargeTransfer() {
        Router narrow = lab.router("narrow", NatKind.PORT_RESTRICTED);
        MeshdHost alpha = new MeshdHost(narrow.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        MeshdHost.trustEachOther(List.of(alpha, beta));
        narrow.mtu(1_280);
        narrow.impairment().hideMtu();
        beta.up();
        alpha.up("--seed", beta.seed());
        String overlay = beta.overlay(false);
        await(FORMATION, () -> assertSucceeds(alpha.ping(overlay)));
        beta.host().start("iperf3.log", "iperf3", "-s");
        await(Duration.ofSeconds(5), () -> assertThat(beta.host().run("ss", "-tln").out()).contains(":5201"));

        for (List<String> direction : List.of(List.<String>of(), List.of("-R"))) {
            List<String> words = new ArrayList<>(List.of("iperf3", "-c", overlay, "-n", "8M"));
            words.addAll(direction);
            SystemCommands.Result result = alpha.host().run(Duration.ofSeconds(60), words.toArray(String[]::new));

            assertThat(result.status()).as(result.toString()).isZero();
        }
        // Packets larger than the path allows must arrive too.
        assertThat(alpha.host().run("ping", "-n", "-c", "3", "-W", "2", "-M", "dont", "-s", "4000", overlay).status())
                .isZero();
    }
}
