package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.DAY;
import static io.meshd.node.sim.DhtHomes.HOUR;
import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.nat.dht.MutableItem;
import io.meshd.nat.rendezvous.DhtCheck;
import io.meshd.node.dht.DhtView;
import io.meshd.node.sim.DhtHomes.Gate;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.net.InetAddress;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Hosts behind NATs that have only a hostile DHT. {@code -Dmeshd.runs=N} runs more networks, and the log has
 * the figures.
 */
class MeshDhtTest {
    private static final System.Logger LOG = System.getLogger(MeshDhtTest.class.getName());
    private static final long MEETING_NANOS = 120 * SECOND;
    private static final long DAY_BYTES = 25_000_000;

    private static void run(String name, Consumer<DhtHomes> scenario) {
        Simulation.run("dht-" + name, 1, network -> scenario.accept(new DhtHomes(network)));
    }

    private static void tell(String figure) {
        LOG.log(System.Logger.Level.INFO, figure);
    }

    private static SimulatedHost[] homes(DhtHomes homes, int count) {
        return IntStream.range(0, count).mapToObj(i -> homes.home("home" + i, Gate.EASY)).toArray(SimulatedHost[]::new);
    }

    private static void renumber(SimulatedHost... hosts) {
        Stream.of(hosts).forEach(host -> DhtHomes.router(host).renumber());
    }

    private static void requireMeeting(DhtHomes homes, String what, SimulatedHost from, SimulatedHost to,
            long limitNanos) {
        long tookNanos = homes.timeToReach(from, to);
        tell(what + ": " + tookNanos / SECOND + " s");
        assertThat(tookNanos).as(what + ": they never meet").isLessThan(DhtHomes.PATIENCE_NANOS);
        SuccessRate.assertInTime(what, tookNanos, limitNanos);
    }

    /** A small board is overloaded after its start, and has no route for its programs' packets until it meets the peer. */
    @ParameterizedTest
    @CsvSource({"LINUX, LINUX", "LINUX, EASY", "EASY, LINUX", "EASY, HARD", "HARD, EASY"})
    @Tag("long")
    void overloadedHostMeetsItsPeerAtTheFirstCall(Gate atHome, Gate away) {
        run("overloaded", homes -> {
            SimulatedHost home = homes.home("home", atHome);
            SimulatedHost board = homes.home("board", away);
            homes.settle(home, board);
            board.crash();
            renumber(home, board);
            homes.network.run(5 * MINUTE);
            board.delayTimers(SECOND / 10);
            board.start();
            long begunNanos = homes.network.nowNanos();

            homes.network.await(DhtHomes.PATIENCE_NANOS, "the meeting", homes.network::isWhole);

            assertThat(board.node().inspection().isOverloaded()).isTrue();
            SuccessRate.assertInTime("the meeting", homes.network.nowNanos() - begunNanos, MINUTE);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 7})
    @Tag("long")
    @Tag("nightly")
    void dayWithFiveMembersOffStaysWithinItsBytes(int size) {
        run("idle", homes -> {
            SimulatedHost[] hosts = homes(homes, size);
            homes.settle(hosts);
            Stream.of(hosts).skip(size - 5).forEach(SimulatedHost::crash);
            long before = hosts[0].bytes();
            DhtHomes.router(hosts[0]).countFlows();
            homes.network.run(DAY);

            tell(size - 6 + " peers on: " + (hosts[0].bytes() - before) + " bytes and "
                    + DhtHomes.router(hosts[0]).flowsBegun() + " flows in a day");
            assertThat(hosts[0].bytes() - before).isLessThan(DAY_BYTES);
            renumber(hosts[size - 1]);
            hosts[size - 1].start();
            requireMeeting(homes, "back after a day", hosts[size - 1], hosts[0], MEETING_NANOS);
        });
    }

    @Test
    @Tag("long")
    void laptopThatMovesAllDayKeepsItsBudgetForItsHome() {
        run("moving", homes -> {
            SimulatedHost[] hosts = homes(homes, 7);
            homes.settle(hosts);
            Stream.of(hosts).limit(5).forEach(SimulatedHost::crash);
            homes.network.run(30 * MINUTE);
            long before = hosts[6].bytes();
            for (int move = 0; move < 12; move++) {
                hosts[6].suspend();
                homes.network.run(10 * MINUTE);
                hosts[6].roam(homes.router(Gate.EASY).inside());
                hosts[6].wake();
                hosts[6].reportAddresses();
                requireMeeting(homes, "move " + move, hosts[6], hosts[5], MEETING_NANOS);
                homes.network.run(2 * MINUTE);
            }
            tell("twelve moves: " + (hosts[6].bytes() - before) + " bytes");
        });
    }

    @Test
    @Tag("long")
    void searchesThatSucceedDoNotUseUpTheLimit() {
        run("waking", homes -> {
            SimulatedHost home = homes.home("home", Gate.EASY);
            SimulatedHost laptop = homes.home("laptop", Gate.HARD);
            homes.settle(home, laptop);
            for (int nap = 0; nap < 10; nap++) {
                laptop.suspend();
                homes.network.run(3 * MINUTE);
                DhtHomes.router(laptop).restart();
                laptop.wake();
                requireMeeting(homes, "nap " + nap, laptop, home, MEETING_NANOS);
                homes.network.run(MINUTE);
            }
        });
    }

    @Test
    void whileItIsOffNoPacketAndNoLookupGoesThere() {
        run("off", homes -> {
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts);
            Stream.of(hosts).forEach(host -> host.useDht(null, homes.dht::resolve));
            homes.network.run(SECOND);
            long queries = homes.dht.queries();
            int lookups = homes.dht.lookups();
            hosts[0].crash();
            renumber(hosts);
            hosts[0].start();
            homes.network.run(HOUR);

            assertThat(queries).isPositive().isEqualTo(homes.dht.queries());
            assertThat(homes.dht.lookups()).isEqualTo(lookups);
        });
    }

    @Test
    void clocksMayBeADayApart() {
        run("clocks", homes -> {
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts[0]);
            hosts[1].setWallClockBack(DAY);
            assertThat(homes.timeToJoin(homes.invite(false), List.of(hosts[1]))).isLessThan(3 * MINUTE);
            homes.network.run(5 * MINUTE);
            renumber(hosts);
            requireMeeting(homes, "a day apart", hosts[1], hosts[0], MEETING_NANOS);
        });
    }

    @Test
    void removedHostFindsNoSlotOfTheOthers() {
        run("removed", homes -> {
            SimulatedHost[] hosts = homes(homes, 3);
            homes.settle(hosts);
            hosts[0].untrust(hosts[2]);
            hosts[1].untrust(hosts[2]);
            homes.network.run(MINUTE);
            renumber(hosts);
            requireMeeting(homes, "beside a removed host", hosts[1], hosts[0], MEETING_NANOS);
            homes.network.run(HOUR);

            Set<InetAddress> members = Set.of(DhtHomes.router(hosts[0]).address(), DhtHomes.router(hosts[1]).address());
            assertThat(homes.dht.written().stream().map(item -> homes.dht.visitors(MutableItem.target(item.key())))
                    .filter(visitors -> visitors.contains(DhtHomes.router(hosts[2]).address()))).isNotEmpty()
                    .allMatch(visitors -> Collections.disjoint(visitors, members));
        });
    }

    @Test
    @Tag("long")
    void memberThatMissedARemovalComesBack() {
        run("missed", homes -> {
            SimulatedHost[] hosts = homes(homes, 3);
            homes.settle(hosts);
            hosts[1].crash();
            hosts[2].crash();
            hosts[0].untrust(hosts[2]);
            homes.network.run(5 * HOUR + homes.network.random.nextLong(HOUR));
            renumber(hosts[1]);
            hosts[1].start();
            assertThat(homes.network.await(70 * MINUTE, "its return", () -> hosts[1].hasSession(hosts[0])) / SECOND)
                    .satisfies(seconds -> tell("after a missed removal: " + seconds + " s"));
        });
    }

    @Test
    @Tag("long")
    void tenHostsJoinAtOnce() {
        run("fleet", homes -> {
            List<SimulatedHost> hosts = List.of(homes(homes, 11));
            homes.settle(hosts.getFirst());
            long tookNanos = homes.timeToJoin(homes.invite(true), hosts.subList(1, 11));
            tell("ten hosts: " + tookNanos / SECOND + " s");
            assertThat(tookNanos).isLessThan(5 * MINUTE);
        });
    }

    @Test
    @Tag("long")
    void oldInvitationNeedsBootstrapNodesOnlyIfItsOwnAreGone() {
        Simulation.run("dht-old", TestSeeds.of(1, 47174538), network -> {
            DhtHomes homes = new DhtHomes(network);
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts[0]);
            InvitationToken token = homes.invite(false);
            homes.network.run(5 * HOUR);
            long left = token.dht().nodes().stream().filter(homes.dht::answersHonestly).count();
            if (left > 0) {
                homes.dht.killBootstrapNodes();
            }
            long tookNanos = homes.timeToJoin(token, List.of(hosts[1]));
            tell("an invitation of five hours with " + left + " nodes left: " + tookNanos / SECOND + " s");
            assertThat(tookNanos).isLessThan(3 * MINUTE);
            homes.network.run(HOUR);
            assertThat(homes.admissions()).as("a request that the DHT shows again is not taken again").isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void twentyHostsBehindOneNatAreGoodGuests() {
        Simulation.run("dht-office", TestSeeds.of(1, 490026433), network -> {
            DhtHomes homes = new DhtHomes(network);
            NatBox office = homes.router(Gate.EASY);
            SimulatedHost laptop = homes.home("laptop", Gate.EASY);
            List<SimulatedHost> desks = homes.lan("desk", 20, office);
            homes.settle(Stream.concat(desks.stream(), Stream.of(laptop)).toArray(SimulatedHost[]::new));
            desks.forEach(SimulatedHost::crash);
            office.renumber();
            office.countFlows();
            desks.forEach(SimulatedHost::start);
            requireMeeting(homes, "an office after a power cut", laptop, desks.getLast(), MEETING_NANOS);
            homes.network.run(2 * MINUTE);

            tell("twenty hosts: " + homes.dht.mostInAWindow() + " packets to a node in 10 s, " + office.flowsBegun()
                    + " flows");
            assertThat(desks).filteredOn(desk -> Objects.requireNonNull(desk.node().inspection().dht(desk.clockNanos()))
                    .state() != DhtView.State.STANDBY).hasSize(2);
            assertThat(homes.dht.mostInAWindow()).as("libtorrent's limit").isLessThan(50);
            assertThat(homes.dht.mostToAStranger()).isLessThan(200);
            // The hosts do not know of each other yet, so chance decides how many ask the same node.
            SuccessRate.assertMostly(90, () -> assertThat(homes.dht.mostInAWindow()).isLessThanOrEqualTo(25));
        });
    }

    @Test
    void besideAPublicMemberOnlyTwoHostsUseItAndAllOutliveThatMember() {
        run("public", homes -> {
            SimulatedHost[] hosts = homes(homes, 3);
            SimulatedHost server = homes.network.host("server");
            Stream.of(hosts).forEach(host -> host.seed(server));
            homes.settle(hosts[0], server, hosts[1], hosts[2]);
            long before = homes.dht.queries(DhtHomes.router(hosts[2]).address());
            homes.network.run(20 * MINUTE);
            assertThat(homes.dht.queries(DhtHomes.router(hosts[2]).address())).isEqualTo(before);

            server.crash();
            hosts[0].crash();
            homes.network.run(5 * MINUTE);
            renumber(hosts);
            requireMeeting(homes, "without the public member", hosts[2], hosts[1], MEETING_NANOS);
        });
    }

    @Test
    void hostsWithOnlyIpv6MeetInItsOwnDht() {
        run("v6", homes -> {
            SimulatedHost alpha = homes.network.v6Host("alpha");
            SimulatedHost beta = homes.network.v6Host("beta");
            homes.admit(alpha, beta);
            alpha.start();
            beta.start();
            requireMeeting(homes, "IPv6", beta, alpha, MEETING_NANOS);
        });
    }

    @Test
    void pathThatBreaksAtAMeetingIsFoundAgain() {
        run("train", homes -> {
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts);
            for (int millis = 0; millis < 400; millis += 50) {
                renumber(hosts);
                homes.network.run(SECOND);
                long begunNanos = homes.network.nowNanos();
                while (!hosts[1].reaches(hosts[0], 100 * MILLI)
                        && homes.network.nowNanos() - begunNanos < MEETING_NANOS) {
                    homes.network.run(MILLI);
                }
                assertThat(homes.network.nowNanos() - begunNanos).as("after %d ms", millis).isLessThan(MEETING_NANOS);
                homes.network.run(millis * MILLI / 4);
            }
        });
    }

    @Test
    void hostsMeetAfterAnOutage() {
        run("outage", homes -> {
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts);
            DhtHomes.router(hosts[1]).refuseUdp(true);
            homes.network.run(HOUR + homes.network.random.nextLong(10 * MINUTE));
            DhtHomes.router(hosts[1]).refuseUdp(false);
            renumber(hosts[1]);
            requireMeeting(homes, "after an outage", hosts[1], hosts[0], MEETING_NANOS);
        });
    }

    @Test
    @Tag("long")
    void checkReadsBackWhatFewNodesHaveTaken() {
        run("few-copies", homes -> {
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts);
            homes.dht.limitCopies(3);

            hosts[0].turn(node -> node.checkDht(hosts[0].clockNanos()));
            homes.network.run(DhtCheck.TIME_MAX_NANOS + SECOND);

            DhtCheck.Checked checked = hosts[0].node().inspection().dht(hosts[0].clockNanos()).checked();
            // Liars may have the few copies.
            SuccessRate.assertMostly(90, () -> assertThat(checked.isReadBack()).isTrue());
        });
    }

    @Test
    @Tag("long")
    void homeLearnsItsNewAddressAlthoughNodesOfItsInboxLie() {
        run("split-vote", homes -> {
            SimulatedHost[] hosts = homes(homes, 2);
            homes.settle(hosts);
            hosts[1].crash();
            homes.network.run(20 * MINUTE);
            Set<InetAddress> polled = new LinkedHashSet<>();
            homes.network.wiretap(datagram -> polled.add(datagram.to().getAddress()));
            homes.network.run(MINUTE);
            polled.stream().filter(node -> DhtLayout.V4.node(node) >= 0).limit(4).forEach(homes.dht::misreport);
            renumber(hosts);
            homes.network.run(10 * MINUTE);
            hosts[1].start();
            requireMeeting(homes, "with a split vote", hosts[1], hosts[0], MEETING_NANOS);
        });
    }
}
