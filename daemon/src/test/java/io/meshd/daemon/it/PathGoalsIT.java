package io.meshd.daemon.it;

import io.meshd.daemon.lab.MachineLoad;
import io.meshd.testing.RealTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.parallel.Isolated;
import static io.meshd.daemon.lab.LabAssertions.assertPath;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import tools.jackson.databind.JsonNode;
import io.meshd.control.PeersReport;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.daemon.lab.Transfer;
import io.meshd.daemon.lab.Waits;
import io.meshd.operator.demo.Flow;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.protocol.PathClass;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Measures how long packets are lost when a path fails or changes, on a flow of 100 packets a second between two hosts
 * behind port-restricted NATs, with two relays.
 *
 * <p>Reports all figures, and asserts the goals. With the property {@code meshd.rounds} it measures more often, as for
 * docs/performance.md.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs("iperf3")
@Tag("nightly")
@Isolated("other tests would widen its limits")
class PathGoalsIT {
    private static final int ROUNDS = Integer.getInteger("meshd.rounds", 1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Pattern BITRATE = Pattern.compile("([0-9.]+) Mbits/sec.*receiver");

    @AutoClose
    private final Lab lab = Lab.open();
    private final Router routerA = lab.router("ra", NatKind.PORT_RESTRICTED);
    private final Router routerB = lab.router("rb", NatKind.PORT_RESTRICTED);
    private final List<MeshdHost> relays = List.of(new MeshdHost(lab.host("relay1"), ""),
            new MeshdHost(lab.host("relay2"), ""));
    private final MeshdHost alpha = new MeshdHost(routerA.host("alpha"), "[nat]\nport_mapping = false\n");
    private final MeshdHost beta = new MeshdHost(routerB.host("beta"), "[nat]\nport_mapping = false\n");
    private String addressA = "";
    private String addressB = "";
    private MachineLoad load = new MachineLoad();

    @BeforeAll
    void start() {
        MeshdHost.trustEachOther(List.of(alpha, beta, relays.get(0), relays.get(1)));
        for (MeshdHost end : List.of(alpha, beta)) {
            relays.forEach(relay -> end.trust(relay, "--relay"));
        }
        relays.get(0).up();
        relays.get(1).up("--seed", relays.get(0).seed());
        for (MeshdHost end : List.of(alpha, beta)) {
            end.up("--seed", relays.get(0).seed(), "--seed", relays.get(1).seed());
        }
        addressA = alpha.overlay(false);
        addressB = beta.overlay(false);
    }

    @BeforeEach
    void watchLoad() {
        load = new MachineLoad();
    }

    /** So that one failure does not fail the tests after it. */
    @AfterEach
    void mendNetwork() {
        routerA.mtu(1_500);
        routerA.impairment().end();
        routerB.impairment().end();
    }

    private Flow flow() {
        return Flow.start(alpha.host().namespace(), addressA, beta.host().namespace(), addressB);
    }

    private void assertStraight() {
        assertPath(alpha, beta, PathClass.DIRECT, PathClass.SIGNALING_THEN_DIRECT);
        assertPath(beta, alpha, PathClass.DIRECT, PathClass.SIGNALING_THEN_DIRECT);
    }

    private void assertRelayed() {
        assertPath(alpha, beta, PathClass.RELAY);
        assertPath(beta, alpha, PathClass.RELAY);
    }

    /** Waits for the state in which a test begins, and a little longer until it is stable. */
    private void ready(String what, Waits.Check path) {
        await(PATIENCE, () -> what + ", but " + alpha.json("sessions"), path);
        idle(2_500);
    }

    private static void idle(long millis) {
        RealTime.pass(Duration.ofMillis(millis));
    }

    /** Waits for a reply first, because the length of a gap is known only when it has ended. */
    private static double gapSeconds(Flow flow, int since) {
        int before = flow.mark();
        await(PATIENCE, "a reply", () -> assertThat(flow.mark()).isGreaterThan(before));
        return flow.since(since).longestGapMs() / 1e3;
    }

    /** Prints a row for the table of build/bench.sh. */
    private static void report(String what, List<Double> values) {
        System.out.printf(Locale.ROOT, "| %s | %.2f | %.2f |%n", what,
                values.stream().sorted().toList().get(values.size() / 2), worst(values));
    }

    private static double worst(List<Double> values) {
        return values.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    }

    @Test
    @Order(1)
    void cutPathIsLeftWithinASecondAndTakenAgainWithinTen() {
        List<Double> gaps = new ArrayList<>();
        List<Double> returns = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            // Begin without history: after each failure of a path, a node waits longer before it uses the path again.
            estrange();
            try (Flow flow = flow()) {
                ready("straight", this::assertStraight);
                int cut = flow.mark();
                routerA.impairment().blockUdp(routerB.address());
                await(PATIENCE, "by relay", () -> assertRelayed());
                idle(2_000);
                gaps.add(gapSeconds(flow, cut));
                long restored = System.nanoTime();
                routerA.impairment().end();
                await(PATIENCE, "straight again", () -> assertStraight());
                returns.add((System.nanoTime() - restored) / 1e9);
            }
        }
        report("path cut: longest gap, s", gaps);
        report("restored: direct again after, s", returns);
        assertThat(worst(gaps)).isLessThanOrEqualTo(1.0 * load.slowdown());
        assertThat(worst(returns)).isLessThanOrEqualTo(10.0 * load.slowdown());
    }

    @Test
    @Order(2)
    void addressChangeThatTheHostHearsOfCostsHalfASecond() {
        List<Double> gaps = new ArrayList<>();
        try (Flow flow = flow()) {
            for (int round = 0; round < ROUNDS; round++) {
                ready("straight", this::assertStraight);
                int changed = flow.mark();
                alpha.host().renumber();
                idle(4_000);
                gaps.add(gapSeconds(flow, changed));
            }
        }
        report("own address changed: longest gap, s", gaps);
        assertThat(worst(gaps)).isLessThanOrEqualTo(0.5 * load.slowdown());
    }

    @Test
    @Order(3)
    void rebindingOfTheNatCostsOneAndAHalfSeconds() {
        List<Double> gaps = new ArrayList<>();
        List<Double> returns = new ArrayList<>();
        try (Flow flow = flow()) {
            for (int round = 0; round < ROUNDS; round++) {
                ready("straight", this::assertStraight);
                int changed = flow.mark();
                long rebound = System.nanoTime();
                // The router now uses other ports and has forgotten its mappings.
                routerA.nat(round % 2 == 0 ? NatKind.MASQUERADE : NatKind.PORT_RESTRICTED);
                routerA.restart();
                idle(1_500);
                await(PATIENCE, "straight again", () -> assertStraight());
                returns.add((System.nanoTime() - rebound) / 1e9);
                idle(2_000);
                gaps.add(gapSeconds(flow, changed));
            }
        }
        report("NAT rebound: longest gap, s", gaps);
        report("NAT rebound: direct after, s", returns);
        assertThat(worst(gaps)).isLessThanOrEqualTo(1.5 * load.slowdown());
        assertThat(worst(returns)).isLessThanOrEqualTo(10.0 * load.slowdown());
    }

    @Test
    @Order(4)
    void lossOfAFifthMovesTrafficToTheRelayForAsLongAsItLasts() {
        List<Double> moves = new ArrayList<>();
        List<Double> returns = new ArrayList<>();
        List<Double> changes = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            estrange();
            try (Flow flow = flow()) {
                ready("straight", this::assertStraight);
                long before = changes();
                long lossy = System.nanoTime();
                routerA.impairment().lose(20, routerB.address());
                await(PATIENCE, "by relay", () -> assertRelayed());
                moves.add((System.nanoTime() - lossy) / 1e9);
                idle(ROUNDS > 1 && round == 0 ? 60_000 : 10_000);
                changes.add((double) (changes() - before));
                await(PATIENCE, "by relay after a trial", () -> assertRelayed());
                long clean = System.nanoTime();
                routerA.impairment().end();
                await(Duration.ofMinutes(2), "straight again", () -> assertStraight());
                returns.add((System.nanoTime() - clean) / 1e9);
                assertThat(flow.silentMs()).isLessThan(1_000 * load.slowdown());
            }
        }
        report("20 % loss: by relay after, s", moves);
        report("20 % loss: changes of class at both ends meanwhile", changes);
        report("clean again: direct after, s", returns);
        assertThat(worst(moves)).isLessThanOrEqualTo(10.0 * load.slowdown());
        // One change at each end. A lossy path passes a trial by chance once in thirty times, and is then left again.
        assertThat(worst(changes)).isLessThanOrEqualTo(4);
    }

    /** How often the class of the path has changed, summed over both ends. */
    private long changes() {
        long changes = 0;
        for (MeshdHost end : List.of(alpha, beta)) {
            JsonNode counters = end.json("counters");
            changes += counters.get("fallback_transitions").asLong() + counters.get("upgrade_transitions").asLong();
        }
        return changes;
    }

    @Test
    @Order(5)
    void firstContactIsStraightWithinHalfASecond() {
        List<Double> times = new ArrayList<>();
        List<Double> firsts = new ArrayList<>();
        int runs = ROUNDS > 1 ? 20 : 3;
        for (int run = 0; run < runs; run++) {
            estrange();
            long begun = System.nanoTime();
            try (Flow flow = flow()) {
                await(PATIENCE, "contact", () -> assertThat(flow.mark()).isPositive());
                firsts.add(flow.since(0).longestGapMs() / 1e3);
                await(PATIENCE, "straight", () -> assertStraight());
                times.add(Math.max(0, (System.nanoTime() - begun) / 1e9 - firsts.getLast()));
            }
        }
        report("first contact: first reply after, s", firsts);
        report("relay to direct, after the first reply, s", times);
        List<Double> sorted = times.stream().sorted().toList();
        assertThat(sorted.get(sorted.size() / 2)).as(sorted.toString()).isLessThanOrEqualTo(0.5 * load.slowdown());
        assertThat(worst(times)).as(sorted.toString()).isLessThanOrEqualTo(1.5 * load.slowdown());
    }

    /**
     * Makes both hosts and the routers forget everything about the two hosts, so that they connect as for the first
     * time.
     */
    private void estrange() {
        String keyA = alpha.publicKeyLine();
        String keyB = beta.publicKeyLine();
        alpha.meshd("untrust", "beta").orThrow();
        beta.meshd("untrust", "alpha").orThrow();
        idle(1_500);
        routerA.restart();
        routerB.restart();
        beta.meshd("trust", keyA, "--name", "alpha").orThrow();
        alpha.meshd("trust", keyB, "--name", "beta").orThrow();
        await(PATIENCE, () -> assertThat(alpha.look("peers", PeersReport.class)).isNotNull()
                .satisfies(report -> assertThat(report.peers()).hasSize(3)));
    }

    @Test
    @Order(6)
    void largeTransfersCrossNarrowPathsWithoutIcmpDirectlyAndByRelay() throws IOException {
        List<Double> stalls = new ArrayList<>();
        routerA.impairment().hideMtu();
        for (boolean relayed : new boolean[]{false, true}) {
            for (int mtu : new int[]{1_492, 1_400, 1_280}) {
                routerA.mtu(mtu);
                if (relayed) {
                    routerB.impairment().blockUdp(routerA.address());
                }
                await(PATIENCE, "path at " + mtu, () -> {
                    assertSucceeds(alpha.ping(addressB));
                    if (relayed) {
                        assertRelayed();
                    } else {
                        assertStraight();
                    }
                });
                Transfer there = Transfer.run(alpha.host(), beta.host(), addressB, 8_000_000);
                Transfer back = Transfer.run(beta.host(), alpha.host(), addressA, 8_000_000);
                stalls.add(there.longestStallMs() / 1e3);
                stalls.add(back.longestStallMs() / 1e3);
                assertThat(there.isRight() && back.isRight()).as("checksum at " + mtu).isTrue();
            }
        }
        report("narrow path: longest stall, s", stalls);
        assertThat(worst(stalls)).isLessThanOrEqualTo(2.0 * load.slowdown());
    }

    @Test
    @Order(7)
    void endOfTheRelayInUseCostsASecondAndThroughputIsTold() {
        List<Double> gaps = new ArrayList<>();
        beta.host().start("iperf3.log", "iperf3", "-s");
        List<Double> straight = throughput(this::assertStraight);
        routerA.impairment().blockUdp(routerB.address());
        List<Double> byRelay = throughput(this::assertRelayed);
        try (Flow flow = flow()) {
            for (int round = 0; round < ROUNDS; round++) {
                ready("by relay, with another one at hand", () -> {
                    assertRelayed();
                    assertThat(relayCandidates()).isEqualTo(2);
                });
                String name = alpha.pathTo(beta).relay();
                MeshdHost victim = relays.stream().filter(relay -> relay.name().equals(name)).findFirst().orElseThrow();
                int killed = flow.mark();
                victim.kill9();
                idle(3_000);
                gaps.add(gapSeconds(flow, killed));
                victim.up("--seed", relays.get(victim == relays.get(0) ? 1 : 0).seed());
            }
        }
        report("direct, Mbit/s", straight);
        report("by relay, Mbit/s", byRelay);
        report("relay killed: longest gap, s", gaps);
        assertThat(worst(gaps)).isLessThanOrEqualTo(1.0 * load.slowdown());
    }

    private long relayCandidates() {
        return alpha.json("sessions").get("sessions").valueStream()
                .filter(session -> session.get("peer").asString().equals("beta"))
                .flatMap(session -> session.get("candidates").valueStream())
                .filter(candidate -> candidate.get("kind").asString().equals("relay")
                        && !candidate.get("rtt_ms").isNull())
                .count();
    }

    private List<Double> throughput(Waits.Check path) {
        List<Double> rates = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            await(PATIENCE, () -> {
                assertSucceeds(alpha.ping(addressB));
                path.run();
            });
            SystemCommands.Result result = alpha.host().run("iperf3", "-f", "m", "-c", addressB, "-O", "1", "-t", "3");
            Matcher rate = BITRATE.matcher(result.orThrow().out());
            assertThat(rate.find()).as(result.toString()).isTrue();
            rates.add(Double.parseDouble(rate.group(1)));
        }
        return rates;
    }
}
