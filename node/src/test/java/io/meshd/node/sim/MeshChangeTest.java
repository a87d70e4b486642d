package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.PathClass;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures how long a flow of 100 packets a second is interrupted when the network changes. Round trips take 40 ms. */
class MeshChangeTest {
    private static final int SEEDS = 8;
    private static final LinkConditions WEATHER = LinkConditions.CLEAN.withDelay(20 * MILLI, 4 * MILLI);

    /** Two hosts in separate home networks behind NATs of one kind, and a relay on the internet. */
    private record Homes(SimulatedHost relay, SimulatedHost alpha, SimulatedHost beta, NatBox alphasBox) {
        static Homes make(SimulatedNetwork network, NatBoxBehaviour behaviour) {
            network.conditions(WEATHER);
            SimulatedHost relay = network.host("relay");
            NatBox box = network.nat("alphas", behaviour);
            SimulatedHost alpha = network.host("alpha", box.inside());
            SimulatedHost beta = network.host("beta", network.nat("betas", behaviour).inside());
            network.trustAll();
            RelayedMesh.serve(relay, alpha, beta);
            relay.start();
            network.run(SECOND);
            alpha.start();
            beta.start();
            return new Homes(relay, alpha, beta, box);
        }
    }

    private static long gapNanos(SimulatedNetwork network, Homes homes, Runnable change) {
        network.run(20 * SECOND);
        SimulatedFlow flow = SimulatedFlow.between(network, homes.alpha, homes.beta, 15 * SECOND);
        network.run(8 * SECOND + network.random.nextLong(SECOND));
        assertThat(homes.alpha.view(homes.beta).pathClass()).isEqualTo(PathClass.SIGNALING_THEN_DIRECT);
        change.run();
        network.run(8 * SECOND);
        return flow.longestGapNanos();
    }

    private static List<Long> gaps(String name, BiConsumer<SimulatedNetwork, Homes> change) {
        List<Long> gaps = new ArrayList<>();
        Simulation.run(name, SEEDS, network -> {
            Homes homes = Homes.make(network, NatBoxBehaviour.PORT_RESTRICTED);
            gaps.add(gapNanos(network, homes, () -> change.accept(network, homes)) / MILLI);
        });
        Collections.sort(gaps);
        return gaps;
    }

    @Test
    @Tag("long")
    void addressChangesAndTheKernelTells() {
        List<Long> gaps = gaps("change-told", (network, homes) -> {
            homes.alpha.roam(network.nat("cafe", NatBoxBehaviour.PORT_RESTRICTED).inside());
            homes.alpha.reportAddresses();
        });
        assertThat(gaps).as("ms: " + gaps).allMatch(gap -> gap <= 500);
    }

    @Test
    @Tag("long")
    void addressChangesAndNobodyTells() {
        List<Long> gaps = gaps("change-untold",
                (network, homes) -> homes.alpha.roam(network.nat("cafe", NatBoxBehaviour.PORT_RESTRICTED).inside()));
        assertThat(gaps).as("ms: " + gaps).allMatch(gap -> gap <= 1_500);
    }

    @Test
    @Tag("long")
    void routerForgetsAllMappings() {
        List<Long> gaps = gaps("rebinding", (network, homes) -> homes.alphasBox.restart());
        assertThat(gaps).as("ms: " + gaps).allMatch(gap -> gap <= 1_500);
    }

    /** A path that fails in one direction is just as useless, but harder to detect. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void directPathIsCutSilently(boolean isOneWay) {
        List<Long> gaps = gaps("cut", (network, homes) -> {
            network.cutOneWay(homes.alpha, homes.beta);
            if (!isOneWay) {
                network.cutOneWay(homes.beta, homes.alpha);
            }
        });
        assertThat(gaps).as("ms: " + gaps).allMatch(gap -> gap <= 1_000);
    }

    /** Measures the time from the first packet, which goes through the relay, to a direct path. */
    @Test
    @Tag("long")
    void hostsBehindConesMeetDirectlySoonAfterTheirFirstPacket() {
        List<Long> times = new ArrayList<>();
        Simulation.run("first-contact", 4 * SEEDS, network -> {
            Homes homes = Homes.make(network, NatBoxBehaviour.PORT_RESTRICTED);
            network.await(5 * SECOND, "a route", () -> homes.alpha.hasRoute(homes.beta));
            SentPacket first = homes.alpha.send(homes.beta);
            long fromNanos = network.nowNanos();
            SimulatedFlow.between(network, homes.alpha, homes.beta, 5 * SECOND);
            network.await(5 * SECOND, "the first packet", first::hasArrived);
            network.await(5 * SECOND, "a direct path", () -> isDirect(homes.alpha, homes.beta)
                    && isDirect(homes.beta, homes.alpha));
            times.add((network.nowNanos() - fromNanos) / MILLI);
        });
        Collections.sort(times);
        assertThat(times.get(times.size() / 2)).as("median of " + times).isLessThanOrEqualTo(500);
        assertThat(times.get(times.size() * 99 / 100)).as("99 % of " + times).isLessThanOrEqualTo(1_500);
    }

    private static boolean isDirect(SimulatedHost from, SimulatedHost to) {
        PathClass now = from.view(to).pathClass();
        return now == PathClass.DIRECT || now == PathClass.SIGNALING_THEN_DIRECT;
    }

    /** Keys younger than three minutes are kept. The host has another address, but the kernel has not reported it. */
    @ParameterizedTest
    @ValueSource(ints = {60, 600})
    @Tag("long")
    void hostThatWakesElsewhereTalksAtOnce(int seconds) {
        List<Long> times = new ArrayList<>();
        Simulation.run("wakes", SEEDS, network -> {
            Homes homes = Homes.make(network, NatBoxBehaviour.PORT_RESTRICTED);
            network.run(20 * SECOND);
            homes.alpha.send(homes.beta);
            network.run(5 * SECOND);
            homes.alpha.suspend();
            network.run(seconds * SECOND);
            homes.alpha.roam(network.nat("cafe", NatBoxBehaviour.PORT_RESTRICTED).inside());
            homes.alpha.wake();
            long wokenNanos = network.nowNanos();
            List<SentPacket> sentPackets = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                network.in(i * 10L * MILLI, () -> sentPackets.add(homes.alpha.send(homes.beta)));
            }
            network.await(5 * SECOND, "a packet", () -> sentPackets.stream().anyMatch(SentPacket::hasArrived));
            times.add((network.nowNanos() - wokenNanos) / MILLI);
        });
        Collections.sort(times);
        assertThat(times).as("ms: " + times).allMatch(time -> time <= 1_500);
    }
}
