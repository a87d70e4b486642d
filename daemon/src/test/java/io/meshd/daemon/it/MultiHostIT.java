package io.meshd.daemon.it;

import io.meshd.daemon.lab.MachineLoad;
import static io.meshd.daemon.lab.LabAssertions.assertPath;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;

import tools.jackson.databind.JsonNode;
import io.meshd.control.PeersReport;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.MultiHost;
import io.meshd.daemon.lab.Walkthrough;
import io.meshd.operator.demo.Flow;
import io.meshd.operator.docs.NotTyped;
import io.meshd.operator.docs.Page;
import io.meshd.protocol.PathClass;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Sets up the four hosts of {@code docs/examples/multi-host}, as {@code meshd demo} does, and checks the paths between
 * them. Then types the commands of the page about troubleshooting.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MultiHostIT {
    private static final Page TROUBLESHOOTING = Page.of("docs/troubleshooting.md");
    private static final Duration SETTLED_WITHIN = Duration.ofSeconds(20);
    /** The goal; docs/performance.md has measured values. */
    private static final int GAP_MS_MAX = 1_000;

    @AutoClose
    private final Lab lab = Lab.open(MultiHost.OUTSIDE);
    private final MultiHost network = new MultiHost(lab);
    private final MeshdHost alpha = network.alpha();
    private final MeshdHost beta = network.beta();
    private final MeshdHost gamma = network.gamma();
    private final Walkthrough typed = new Walkthrough(lab);

    @BeforeAll
    void start() {
        network.enrol();
        network.up(_ -> {});
    }

    private static void assertPaths(MeshdHost one, MeshdHost other, PathClass pathClass) {
        assertPath(one, other, pathClass);
        assertPath(other, one, pathClass);
    }

    /** Waits until a pair has a path of this class while it sends packets. Idle pairs may take longer. */
    private static void awaitPaths(MeshdHost one, MeshdHost other, PathClass pathClass) {
        await(SETTLED_WITHIN, () -> {
            assertSucceeds(one.ping(MultiHost.address(other)));
            assertPaths(one, other, pathClass);
        });
    }

    private Set<String> routes() {
        Set<String> routes = new TreeSet<>();
        for (MeshdHost host : network.hosts()) {
            for (JsonNode route : host.json("routes").get("routes")) {
                routes.add(
                        host.name() + ": " + route.get("prefix").asString() + " " + route.get("peer").asString() + " "
                                + route.get("installed").asBoolean());
            }
        }
        return routes;
    }

    @Test
    @Order(1)
    void everyPairHasTheBestPathThatItsRoutersAllow() {
        awaitPaths(alpha, beta, PathClass.DIRECT);
        // If a host receives the other one's packet before the signal that caused it, it may report a direct path
        // without signalling.
        await(SETTLED_WITHIN, "gamma and beta", () -> {
            assertSucceeds(gamma.ping(MultiHost.address(beta)));
            assertPath(gamma, beta, PathClass.DIRECT, PathClass.SIGNALING_THEN_DIRECT);
            assertPath(beta, gamma, PathClass.DIRECT, PathClass.SIGNALING_THEN_DIRECT);
            assertThat(List.of(gamma.pathTo(beta), beta.pathTo(gamma))).map(PeersReport.Path::pathClass)
                    .contains(PathClass.SIGNALING_THEN_DIRECT);
        });
        awaitPaths(gamma, alpha, PathClass.RELAY);
        assertThat(alpha.pathTo(gamma).relay()).isEqualTo("relay");
        await(SETTLED_WITHIN, "a peer has tried the mapped port",
                () -> assertThatObject(alpha.json("status").get("nat"))
                        .matches(json -> json.get("port_mapped").asBoolean(), "port_mapped"));
        assertThat(alpha.json("status").get("public_endpoints").toString()).contains(network.mappedEndpoint());
        for (MeshdHost from : network.hosts()) {
            for (MeshdHost to : network.hosts()) {
                assertThat(from == to || from.pings(MultiHost.address(to))).as(from.name() + " > " + to.name())
                        .isTrue();
            }
        }
    }

    @Test
    @Order(2)
    void everyHostKnowsAndRoutesThePrefixesOfTheOthers() {
        for (MeshdHost from : network.hosts()) {
            List<String> known = routes().stream().filter(route -> route.startsWith(from.name() + ": 10.42.")).toList();
            assertThat(known).hasSize(3).allMatch(route -> route.endsWith(" true"));
        }
    }

    /** The length of a gap is known only when it has ended. */
    private static void awaitReplies(Flow flow) {
        int before = flow.mark();
        await(SETTLED_WITHIN, () -> assertThat(flow.mark()).isGreaterThan(before + Flow.PER_SECOND));
    }

    @Test
    @Order(3)
    void cutDirectPathFallsBackToTheRelayAndReturnsWithoutAnyChangeOfPrefixes() {
        Set<String> before = routes();
        JsonNode counted = alpha.json("counters");
        try (Flow flow = Flow.start(alpha.host().namespace(), MultiHost.address(alpha), beta.host().namespace(),
                MultiHost.address(beta))) {
            await(SETTLED_WITHIN, "flows", () -> assertThat(flow.mark()).isGreaterThan(3 * Flow.PER_SECOND));

            MachineLoad load = new MachineLoad();
            int cut = flow.mark();
            network.cutDirectPath();
            await(SETTLED_WITHIN, "by relay", () -> assertPaths(alpha, beta, PathClass.RELAY));
            awaitReplies(flow);
            assertThat(flow.since(cut).longestGapMs()).as(() -> flow.since(cut).toString())
                    .isLessThan(GAP_MS_MAX * load.slowdown());
            assertThat(routes()).isEqualTo(before);

            int restored = flow.mark();
            network.restoreDirectPath();
            await(SETTLED_WITHIN, "direct again", () -> assertPaths(alpha, beta, PathClass.DIRECT));
            awaitReplies(flow);
            assertThat(flow.since(restored).longestGapMs()).as(() -> flow.since(restored).toString())
                    .isLessThan(GAP_MS_MAX * load.slowdown());
        }
        assertThat(routes()).isEqualTo(before);
        JsonNode now = alpha.json("counters");
        for (String counter : List.of("fallback_transitions", "upgrade_transitions", "relay_usage")) {
            assertThat(now.get(counter).asLong()).as(counter).isGreaterThan(counted.get(counter).asLong());
        }
    }

    @Test
    @Order(4)
    void whatShowsASymptomCanBeTypedInThisNetwork() {
        assertThat(typed.once().amongFaults().follow(TROUBLESHOOTING)).isGreaterThan(20);
    }

    @Test
    @Order(5)
    void nothingStaysAfterDown() {
        for (MeshdHost host : network.hosts()) {
            host.meshd("down").orThrow();
            assertThat(host.meshd("status").status()).isEqualTo(1);
            assertThat(host.host().run("ip", "link", "show", "mesh0").status()).isNotZero();
        }
        assertThat(TROUBLESHOOTING.commands().stream()
                .filter(command -> !NotTyped.names(command) && !typed.hasTyped(command)))
                .as("commands that were not typed").isEmpty();
    }
}
