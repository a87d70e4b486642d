package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.DhtSwarm;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.NodeFailure;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Homes behind routers that map no port, with no other host than the nodes of libtorrent. */
@NeedsLab
@Needs({"conntrack", "python3-libtorrent"})
class DhtIT {
    private static final System.Logger LOG = System.getLogger(DhtIT.class.getName());
    private static final Duration JOINING = Duration.ofMinutes(3);
    private static final Duration MEETING = Duration.ofMinutes(2);

    @AutoClose
    private final Lab lab = Lab.open("203.0.113.");
    private final DhtSwarm swarm = new DhtSwarm(lab.host("dht"));
    private final Map<MeshdHost, Router> routers = new HashMap<>();

    private MeshdHost home(String name, NatKind kind) throws IOException {
        Router router = lab.router("r" + name, kind);
        MeshdHost host = new MeshdHost(swarm.knownTo(router.host(name)), "");
        routers.put(host, router);
        return host;
    }

    private static SystemCommands.Result type(MeshdHost host, String line) {
        return host.host().run(JOINING, host.command(line.split(" ", -1)).toArray(String[]::new));
    }

    private static void timed(String what, Runnable step) {
        long begun = System.nanoTime();
        step.run();
        LOG.log(System.Logger.Level.INFO, "{0}: {1} s", what, Duration.ofNanos(System.nanoTime() - begun).toSeconds());
    }

    private void join(MeshdHost inviter, MeshdHost newcomer, String options) {
        inviter.up();
        String token = type(inviter, "invite --dht").orThrow().out().strip();
        swarm.killBootstrapNode();
        timed("join", () -> type(newcomer, "join " + token + options).orThrow());
    }

    private static void awaitMeeting(String what, MeshdHost from, MeshdHost to) {
        timed(what, () -> await(MEETING, () -> type(from, "why " + to.name()).out() + type(to, "status").out(),
                () -> assertThat(from.echo(to)).isNotNull()));
    }

    private void renumber(MeshdHost... hosts) {
        Stream.of(hosts).map(routers::get).forEach(Router::renumber);
    }

    @Test
    void twoHomesJoinWithoutAServer() throws IOException {
        MeshdHost alpha = home("alpha", NatKind.PORT_RESTRICTED);
        MeshdHost beta = home("beta", NatKind.PORT_RESTRICTED);
        alpha.up();

        String token = type(alpha, "invite --dht").orThrow().out().strip();
        swarm.killBootstrapNode();
        SystemCommands.Result joined = type(beta, "join " + token).orThrow();

        ShownOutput.assertPrinted("two-homes", "invite --dht", token);
        ShownOutput.assertPrinted("two-homes", "join meshd://B", joined.out() + joined.err());

        assertSucceeds(beta.ping(alpha.overlay(false)));
    }

    @Test
    @Tag("nightly")
    void nodesThatReplaceFailedOnesUseTheDht() throws Exception {
        MeshdHost alpha = home("alpha", NatKind.PORT_RESTRICTED);
        MeshdHost beta = home("beta", NatKind.PORT_RESTRICTED);
        alpha.up();
        String token = type(alpha, "invite --dht").orThrow().out().strip();
        NodeFailure.cause(alpha);
        type(beta, "join " + token).orThrow();
        NodeFailure.cause(beta);
        renumber(alpha, beta);
        awaitMeeting("two failures", beta, alpha);
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"PORT_RESTRICTED, PORT_RESTRICTED", "SYMMETRIC_RANDOM, PORT_RESTRICTED", "UNFILTERED, UNFILTERED",
            "PORT_RESTRICTED, UNFILTERED"})
    void twoHomesJoinAndFindEachOtherAgain(NatKind first, NatKind second) throws IOException {
        MeshdHost alpha = home("alpha", first);
        MeshdHost beta = home("beta", second);
        join(alpha, beta, "");
        assertSucceeds(beta.ping(alpha.overlay(false)));

        renumber(alpha);
        awaitMeeting("one new address", beta, alpha);
        renumber(alpha, beta);
        awaitMeeting("two new addresses", beta, alpha);
        List.of(alpha, beta).forEach(MeshdHost::kill9);
        renumber(alpha, beta);
        List.of(alpha, beta).forEach(MeshdHost::up);
        awaitMeeting("a power cut", beta, alpha);
        assertSucceeds(beta.ping(alpha.overlay(false)));
    }

    @Test
    @Tag("nightly")
    void linuxRouterMeetsADoubleNatAgainAndAgain() throws IOException {
        MeshdHost alpha = home("alpha", NatKind.UNFILTERED);
        Router outer = lab.router("outer", NatKind.PORT_RESTRICTED);
        MeshdHost beta = new MeshdHost(swarm.knownTo(outer.router("inner", NatKind.MASQUERADE).host("beta")), "");
        join(alpha, beta, "");

        for (int night = 0; night < 5; night++) {
            outer.renumber();
            awaitMeeting("a new address of a double NAT", alpha, beta);
        }
    }

    @Test
    @Tag("nightly")
    void laptopInUserSpaceReturnsFromAHotelWithABackupOlderThanItsAdministratorsKey() throws IOException {
        MeshdHost alpha = home("alpha", NatKind.PORT_RESTRICTED);
        MeshdHost laptop = home("laptop", NatKind.PORT_RESTRICTED);
        join(alpha, laptop, " --userspace");
        assertThat(type(alpha, "netcheck").out()).contains("and read back", routers.get(alpha).address());
        assertThat(type(alpha, "peer add phone").err()).contains("cannot use the DHT");

        String home = laptop.host().home().toString();
        String backup = lab.folder().resolve("backup").toString();
        type(laptop, "down").orThrow();
        laptop.host().run("cp", "-a", home, backup).orThrow();
        laptop.up();
        awaitMeeting("a restart", laptop, alpha);
        assertThat(type(alpha, "identity renew").orThrow().out()).contains("new key");
        awaitMeeting("a restart of the other", laptop, alpha);
        type(laptop, "down").orThrow();
        laptop.host().run("sh", "-ec", "rm -r $0; mv $1 $0", home, backup).orThrow();
        laptop.host().moveTo(lab.router("hotel", NatKind.PORT_RESTRICTED));
        renumber(alpha);
        laptop.up();
        awaitMeeting("a new key", laptop, alpha);

        type(alpha, "dht off").orThrow();
        await(MEETING, () -> assertThat(laptop.json("status").at("/nat/dht/state").asString()).isEqualTo("off"));
    }

    @Test
    @Tag("nightly")
    void memberRelaysBetweenANewcomerAndItsInviterUntilThatIsTurnedOffOrItIsRemoved() throws IOException {
        MeshdHost alpha = home("alpha", NatKind.SYMMETRIC_RANDOM);
        MeshdHost beta = home("beta", NatKind.PORT_RESTRICTED);
        MeshdHost gamma = home("gamma", NatKind.SYMMETRIC_RANDOM);
        join(alpha, beta, "");

        type(gamma, "join " + type(alpha, "invite --dht").orThrow().out().strip()).orThrow();

        await(MEETING, () -> assertSucceeds(gamma.ping(alpha.overlay(false))));
        assertThat(type(beta, "status").out()).containsPattern("relay for +\\w+ and \\w+ \\(as fallback\\)");
        assertFails(type(beta, "fallback-relays off"));
        type(alpha, "fallback-relays off").orThrow();
        await(MEETING, () -> assertFails(gamma.ping(alpha.overlay(false))));
        type(alpha, "fallback-relays on").orThrow();
        awaitMeeting("fallback relays again", gamma, alpha);

        assertThat(type(alpha, "untrust beta").orThrow().err()).contains("beta was the relay to gamma");
        await(Duration.ofSeconds(10), () -> assertThat(gamma.stateOf(beta)).isEqualTo("absent"));

    }

    @Test
    @Tag("nightly")
    void hostOfTheEarlierVersionIsFoundAndThenSaidToBeOffline() throws IOException {
        assumeTrue(ReleasedMeshd.Version.CERTIFICATES.isThere(), ReleasedMeshd.MISSING);
        MeshdHost alpha = home("alpha", NatKind.PORT_RESTRICTED);
        MeshdHost beta = home("beta", NatKind.PORT_RESTRICTED);
        ReleasedMeshd earlier = new ReleasedMeshd(ReleasedMeshd.Version.CERTIFICATES, beta.host());
        join(alpha, beta, "");
        type(beta, "down").orThrow();
        renumber(alpha, beta);

        earlier.meshd("up", "--detach");

        awaitMeeting("an earlier version", alpha, beta);
        renumber(alpha, beta);
        awaitMeeting("its new address", alpha, beta);
        earlier.meshd("down");
        type(alpha, "down").orThrow();
        alpha.up();
        await(MEETING, () -> assertThat(type(alpha, "why beta").out().replaceAll("\\s+", " "))
                .contains("probably offline").doesNotContain("firewall"));
        assertThat(type(alpha, "doctor").out()).doesNotContain("--seed", "beta can relay", "meshd trust");
    }

    @Test
    @Tag("nightly")
    void twoHardNatsAreToldThatTheyNeedARelay() throws IOException {
        MeshdHost alpha = home("alpha", NatKind.SYMMETRIC_RANDOM);
        MeshdHost beta = home("beta", NatKind.SYMMETRIC_RANDOM);
        alpha.up();
        assertThat(type(alpha, "invite").err()).contains("--dht", "firewall will see BitTorrent");

        SystemCommands.Result joined = type(beta, "join " + type(alpha, "invite --dht").orThrow().out().strip());

        assertFails(joined);
        assertThat(joined.err()).contains("Both NATs", "relay");
    }
}
