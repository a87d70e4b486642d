package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Routes do what the commands said. Alpha is the administrator, and office a gateway and an exit node. */
@NeedsLab
class RouteCommandsIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String LAN = "192.168.50.0/24";
    private static final String PRINTER = "192.168.50.30";

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    private final MeshdHost office = new MeshdHost(lab.host("office"), "");
    private final MeshdHost beta = new MeshdHost(lab.host("beta"), "");

    @BeforeEach
    void found() {
        alpha.up();
        join(office, "--name", "office");
        office.meshd("claim", "0.0.0.0/0").orThrow();
    }

    private void join(MeshdHost host, String... options) {
        String invited = alpha.meshd(Stream.concat(Stream.of("invite"), Stream.of(options)).toArray(String[]::new))
                .orThrow().out();
        host.meshd("join", invited.replaceAll("(?s).*?(meshd://\\S+).*", "$1")).orThrow();
    }

    private static String warnings(MeshdHost host) {
        return host.json("status").get("warnings").toString();
    }

    @Test
    void userOfAReplacedExitNodeStaysBlockedAndIsToldTheCommand() {
        await(SOON, () -> assertSucceeds(alpha.meshd("exit", "office")));
        office.meshd("down").orThrow();

        join(beta, "--replace", "office");
        beta.meshd("claim", "0.0.0.0/0").orThrow();

        await(SOON, () -> assertThat(warnings(alpha)).contains("`meshd exit office`"));
        assertThat(alpha.host().run("ip", "route", "get", "11.22.33.44").out()).contains("mesh0");
        await(SOON, () -> assertSucceeds(alpha.meshd("exit", "office")));
        await(SOON, () -> assertThat(warnings(alpha)).doesNotContain("no connection to the internet"));
        assertThat(alpha.json("status").at("/overview/exit_node/available").asBoolean()).isTrue();
    }

    @Test
    @Tag("nightly")
    void exitNodeWithANewKeyStaysInUseBesideAnEphemeralHost() {
        await(SOON, () -> assertSucceeds(alpha.meshd("exit", "office")));
        renewOffice();

        join(beta, "--uses", "2", "--group", "jobs", "--ephemeral");

        await(SOON, () -> assertThat(alpha.meshd("peers").out()).contains("beta (ephemeral)"));
        await(SOON, () -> assertThat(alpha.json("status").at("/overview/exit_node").toString())
                .contains("\"available\":true"));
        assertThat(warnings(alpha)).doesNotContain("no connection to the internet");
    }

    @Test
    @Tag("nightly")
    void decisionsNameALanThatIsWithdrawnAfterItsGatewayGotANewKey() {
        shareLan();
        renewOffice();

        alpha.meshd("approve", "office", "--remove").orThrow();

        assertThat(alpha.meshd("decisions").orThrow().out()).contains("and withdrew " + LAN);
    }

    private void renewOffice() {
        office.meshd("identity", "renew").orThrow();
        String renewed = office.json("status").get("peer_id").asString();
        await(SOON, () -> assertThat(alpha.json("peers").toString()).contains(renewed));
    }

    /** Gives office a LAN with a printer, which the mesh reaches. */
    private void shareLan() {
        LabHost printer = lab.host("printer");
        office.host().run("sh", "-ec", "ip link add lan0 type veth peer name lan0 netns " + printer.namespace()
                + "; ip addr add 192.168.50.2/24 dev lan0; ip link set lan0 up").orThrow();
        printer.run("sh", "-ec", "ip addr add " + PRINTER + "/24 dev lan0; ip link set lan0 up").orThrow();
        join(beta, "--name", "beta");
        office.meshd("claim", LAN).orThrow();
        await(SOON, () -> assertSucceeds(alpha.meshd("approve", "office", "--prefix", LAN)));
        await(SOON, () -> assertSucceeds(beta.ping(PRINTER)));
    }

    @Test
    void adviceForASecondGatewayWorks() {
        join(beta, "--name", "beta");
        office.meshd("claim", LAN).orThrow();
        beta.meshd("claim", LAN).orThrow();
        await(SOON, () -> assertSucceeds(alpha.meshd("approve", "office", "--prefix", LAN)));
        String advice = "trust beta --add --prefix " + LAN + " --metric 10";

        await(SOON, () -> assertThat(alpha.meshd("status").out()).contains(advice + "`"));
        assertThat(alpha.meshd("doctor").out()).contains(advice);
        assertThat(alpha.meshd("approve", "beta").err()).contains(advice);
        assertSucceeds(alpha.meshd(advice.split(" ")));
        await(SOON, () -> assertThat(alpha.json("status").at("/overview/offers")).isEmpty());
    }

    @Test
    void mappingSurvivesAWithdrawalAndANewApproval() {
        shareLan();
        beta.meshd("trust", "office", "--add", "--prefix", LAN, "--as", LAN + "=10.50.1.0/24").orThrow();

        for (MeshdHost deciding : List.of(alpha, beta)) {
            deciding.meshd("approve", "office", "--remove").orThrow();
            await(SOON, () -> assertThat(beta.meshd("routes").out()).doesNotContain("10.50.1.0/24"));
            deciding.meshd("approve", "office", "--prefix", LAN).orThrow();

            await(SOON, () -> assertSucceeds(beta.ping("10.50.1.30")));
        }
    }

    @Test
    void lanThatAMemberHasWithdrawnStaysClosedThroughTheExitNode() {
        shareLan();
        await(SOON, () -> assertSucceeds(beta.meshd("exit", "office")));

        beta.meshd("approve", "office", "--remove").orThrow();
        beta.meshd("down").orThrow();
        beta.up();

        await(SOON, () -> assertThat(beta.json("status").at("/overview/exit_node").toString())
                .contains("\"available\":true"));
        await(SOON, () -> assertSucceeds(beta.meshd("ping", "-c", "1", "office")));
        assertThat(beta.pings(PRINTER)).isFalse();
        beta.host().run("ip", "route", "add", "192.168.0.0/16", "dev", "eth0").orThrow();
        assertThat(beta.host().run("ip", "route", "get", PRINTER).out()).as("the host's own route").contains("eth0");
        beta.meshd("approve", "office").orThrow();
        await(SOON, () -> assertSucceeds(beta.ping(PRINTER)));
    }
}
