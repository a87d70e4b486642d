package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.PeersReport;
import io.meshd.daemon.report.ReportBuilder;
import io.meshd.daemon.report.StatusWarnings;
import io.meshd.daemon.report.WhyReportBuilder;
import io.meshd.identity.PublicKey;
import io.meshd.node.RelaySettings;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.testing.TestSeeds;
import java.time.Instant;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the daemon's reports say about idle peers in an {@link Office}, and about peers with traffic. */
@Tag("long")
final class OfficeWarningsTest {
    private static final long MINUTE = 60 * SECOND;

    private static ReportBuilder reports(SimulatedHost host) {
        return new ReportBuilder(PublicKey::peerId, _ -> false, _ -> false,
                new ReportBuilder.Moments(host.clockNanos(), Instant.EPOCH));
    }

    private static List<String> warnings(SimulatedHost host) {
        return StatusWarnings
                .of(host.node(), reports(host), host.node().neighbours(host.clockNanos()), List.of(), List.of())
                .stream().map(Warning::text).toList();
    }

    /** The warnings of {@code status}, and the explanations from which {@code peers} and {@code doctor} make theirs. */
    private static List<String> complaints(SimulatedHost host) {
        WhyReportBuilder why = new WhyReportBuilder(host.node(), reports(host));
        PeersReport report = reports(host).peers(host.node().neighbours(host.clockNanos()), why::whyNot, why::isIdle);
        return Stream.concat(warnings(host).stream(), report.peers().stream().filter(peer -> peer.why() != null)
                .map(peer -> peer.name() + ": " + peer.why())).toList();
    }

    private static boolean isRelayed(SimulatedHost from, SimulatedHost to) {
        return from.view(to).pathClass() == PathClass.RELAY;
    }

    @Test
    void idleHostsOnABusyMachineHaveNoWarnings() {
        Simulation.run("office-idle", 1, network -> {
            Office office = new Office(network, 48, _ -> Office.CONE);
            SimulatedProcessor processor = new SimulatedProcessor(network, 2);
            network.hosts().forEach(host -> host.runIn(node -> new SimulatedDaemon(network, host, node, processor)));
            office.fill();
            network.run(MINUTE);

            for (int i = 0; i < 8; i++) {
                network.run(20 * SECOND);
                assertThat(network.hosts()).flatMap(OfficeWarningsTest::complaints).isEmpty();
            }
            // The alert rules use these counters.
            assertThat(office.members).map(host -> host.node().counters())
                    .allMatch(counters -> counters.sessionFailures() + counters.fallbackTransitions() == 0);
        });
    }

    @Test
    void anIdlePeerStaysOnTheRelayWithoutAWarningUntilItHasTraffic() {
        Simulation.run("office-traffic", 1, network -> {
            Office office = new Office(network, 20, _ -> Office.CONE);
            SimulatedHost from = office.members.getFirst();
            List<SimulatedHost> far = office.members.subList(4, 7);
            far.forEach(to -> network.cut(from, to));
            office.fill();
            network.run(2 * MINUTE);
            far.forEach(to -> assertThat(isRelayed(from, to)).isTrue());
            assertThat(complaints(from)).isEmpty();
            assertThat(
                    new WhyReportBuilder(from.node(), reports(from)).why(from.view(far.getFirst())).verdict().cause())
                    .isEqualTo("idle");

            becomesDirect(network, from, far.get(0), SimulatedHost::send);
            becomesDirect(network, from, far.get(1), SimulatedHost::ping);

            for (int second = 0; second < 65; second++) {
                assertThat(warnings(from)).as("after %d s", second).hasSizeLessThanOrEqualTo(second < 60 ? 0 : 1);
                from.send(far.getLast());
                network.run(SECOND);
            }
            assertThat(warnings(from)).singleElement().asString()
                    .startsWith(far.getLast().name + " is reached only by the relay");
            network.run(3 * MINUTE + SECOND);
            assertThat(complaints(from)).isEmpty();
        });
    }

    /** {@code join} pings the inviter. */
    @Test
    void aSinglePingOfANewcomerThroughTheRelayCausesNoWarning() {
        Simulation.run("office-newcomer", 1, network -> {
            Office office = new Office(network, 8, _ -> Office.CONE);
            SimulatedHost newcomer = office.members.getLast();
            network.cut(newcomer, office.administrator);
            office.fill();
            newcomer.ping(office.administrator);

            for (int i = 0; i < 12; i++) {
                network.run(10 * SECOND);
                assertThat(warnings(newcomer)).isEmpty();
            }
            assertThat(isRelayed(newcomer, office.administrator)).isTrue();
        });
    }

    /** {@code join} opens sessions with the members that the newcomer may reach. */
    @Test
    void aSessionThatNoProgramNeedsMayFailWithoutAComplaint() {
        Simulation.run("office-unneeded", 1, network -> {
            Office office = new Office(network, 20, _ -> Office.CONE);
            SimulatedHost from = office.members.getFirst();
            SimulatedHost far = office.members.getLast();
            network.cut(from, far);
            network.hosts().forEach(host -> {
                host.relaying(new RelaySettings(true, true, 0, 0, null, null, 0, host == office.relay));
                host.offerFallback(false);
            });
            office.fill();
            from.connect(far);

            for (int i = 0; i < 6; i++) {
                network.run(10 * SECOND);
                assertThat(complaints(from)).isEmpty();
            }
            for (int second = 0; second < 30; second++) {
                from.send(far);
                network.run(SECOND);
            }
            assertThat(complaints(from)).anyMatch(complaint -> complaint.startsWith(far.name + ": "));
        });
    }

    @Test
    void theNatsAreNotBlamedWhenARelayedPeerGoesOffline() {
        Simulation.run("office-offline", 1, network -> {
            Office office = new Office(network, 10, _ -> NatBoxBehaviour.SYMMETRIC_RANDOM).fill();
            network.run(MINUTE);
            SimulatedHost from = office.members.get(3);
            SimulatedHost laptop = office.members.getFirst();

            laptop.crash();
            for (int second = 0; second < 45; second++) {
                from.send(laptop);
                network.run(SECOND);
            }

            assertThat(from.hasSession(laptop)).isTrue();
            assertThat(complaints(from)).singleElement().asString().contains("probably offline").doesNotContain("NAT");
        });
    }

    @Test
    void aPairWithoutAPathIsToldThatTheMarkedRelayIsLost() {
        Simulation.run("office-lost-relay", 1, network -> {
            Office office = new Office(network, 10, _ -> NatBoxBehaviour.SYMMETRIC_RANDOM).fill();
            network.run(MINUTE);
            SimulatedHost from = office.members.get(3);

            office.relay.crash();
            for (int second = 0; second < 30; second++) {
                from.send(office.administrator);
                network.run(SECOND);
            }

            assertThat(complaints(from)).filteredOn(one -> one.startsWith("pc0: ")).singleElement().asString()
                    .contains("No marked relay is reached (relay).");
        });
    }

    @Test
    @Tag("nightly")
    void aPairThatHasFallenSilentDoesNotComplainWhenItsRelayFails() {
        Simulation.run("office-silent-pair", TestSeeds.of(1, 776873085), network -> {
            Office office = new Office(network, 21, site -> site == 1 || site == 2
                    ? NatBoxBehaviour.SYMMETRIC_RANDOM
                    : Office.CONE).fill();
            network.run(2 * MINUTE);
            SimulatedHost one = office.members.get(3);
            SimulatedHost other = office.members.get(7);
            one.send(other);
            network.run(SECOND);
            other.send(one);
            network.run(30 * SECOND);

            office.relay.crash();

            network.await(MINUTE, "the end of the path", () -> !isRelayed(one, other) && !isRelayed(other, one));
            for (int i = 0; i < 24; i++) {
                assertThat(complaints(one)).as("after %d s", 5 * i).noneMatch(text -> text.startsWith(other.name));
                assertThat(complaints(other)).as("after %d s", 5 * i).noneMatch(text -> text.startsWith(one.name));
                network.run(5 * SECOND);
            }
        });
    }

    @Test
    @Tag("nightly")
    void aFirstPacketGetsAPlaceOnARelayThatIdlePeersFill() {
        Simulation.run("office-full-relay", 1, network -> {
            Office office = new Office(network, 21, _ -> NatBoxBehaviour.SYMMETRIC_RANDOM);
            office.relay.relaying(new RelaySettings(true, true, 8, 0, null, null, 0, true));
            office.fill();
            network.run(6 * MINUTE);

            assertThat(office.connectNanos(office.unconnected().subList(0, 4), 30 * SECOND))
                    .allMatch(nanos -> nanos < SECOND);
        });
    }

    /** Idle members give up their places on the relay when the mesh outgrows them. */
    @Test
    @Tag("nightly")
    void anOfficeThatOutgrowsItsRelayHasNoComplaintsAndServesNewcomers() {
        Simulation.run("office-growth", 1, network -> {
            Office office = new Office(network, 36, site -> site == 0 ? Office.CONE : NatBoxBehaviour.SYMMETRIC_RANDOM);
            office.found();
            office.members.subList(0, 12).forEach(office::join);
            network.run(10 * SECOND);
            SimulatedHost early = office.members.get(11);
            office.members.subList(0, 11).forEach(early::connect);
            office.members.subList(12, 31).forEach(office::join);
            network.run(MINUTE);

            for (SimulatedHost newcomer : office.members.subList(31, 34)) {
                office.join(newcomer);
                newcomer.connect(office.administrator);
                network.await(5 * SECOND, "a session with the inviter",
                        () -> newcomer.hasSession(office.administrator));
            }
            for (int i = 0; i < 12; i++) {
                network.run(5 * SECOND);
                assertThat(complaints(early)).isEmpty();
            }
        });
    }

    private static void becomesDirect(SimulatedNetwork network, SimulatedHost from, SimulatedHost to,
            BiConsumer<SimulatedHost, SimulatedHost> traffic) {
        network.mend(from, to);
        for (int second = 0; second < 4; second++) {
            traffic.accept(from, to);
            network.run(SECOND);
            assertThat(complaints(from)).isEmpty();
        }
        assertThat(from.view(to).pathClass()).isIn(PathClass.DIRECT, PathClass.SIGNALING_THEN_DIRECT);
    }
}
