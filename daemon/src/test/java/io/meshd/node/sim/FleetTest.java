package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.control.ControlException;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.guests.JoinClient;
import io.meshd.protocol.Contact;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.AdministratorCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.ephemeral.Ticket;
import io.meshd.trust.ephemeral.Tickets;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.TheftReview;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reusable invitations and ephemeral hosts, with whole nodes and real trust files, in virtual time. */
@Tag("slow")
@Isolated("measures memory")
class FleetTest {
    private final SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
    @AutoClose
    private final SimulatedFleet mesh = new SimulatedFleet(network);
    private final SimulatedHost alpha = mesh.alpha;
    private final SimulatedHost beta = mesh.beta;
    private final SimulatedHost gamma = mesh.gamma;

    FleetTest() throws ControlException {}

    private void assertAllTrust(String... names) {
        mesh.members
                .forEach(member -> assertThat(mesh.newcomers(member)).as(member.name).containsExactlyInAnyOrder(names));
    }

    private Set<String> groups(SimulatedHost member, String name) {
        Snapshot now = mesh.disk(member).snapshot();
        return now.policy().policy().groupsOf(now.parties().member(name));
    }

    @ParameterizedTest
    @ValueSource(ints = {21, 100})
    void twentyUsesAdmitTwentyOfThoseThatCallTwoAdministratorsAtOnce(int count) throws ControlException {
        InvitationToken token = mesh.invite(alpha, 20, false);
        List<String> answers = mesh.answers(IntStream.range(0, count)
                .mapToObj(i -> mesh.call(token, i % 2 == 0 ? alpha : beta, mesh.newcomer(), 0.1)).toList());
        String[] names = answers.stream().filter(answer -> !answer.equals("USED")).toArray(String[]::new);
        assertThat(names).hasSize(20).doesNotHaveDuplicates();
        assertAllTrust(names);
        assertThat(groups(gamma, "newcomer-20")).containsExactly("fleet");
    }

    @Test
    void aNewcomerKeepsItsSessionAndItsAdministratorWhileThatIsSlow() throws ControlException {
        InvitationToken token = mesh.invite(alpha, 2, false);
        alpha.doorman((guest, join) -> network.in(20 * SECOND, () -> alpha.turn(
                node -> node.answer(alpha.clockNanos(), guest, join, new Frame.Welcome("late", List.of(), false)))));
        Set<InetSocketAddress> again = new HashSet<>();
        JoinClient call = mesh.call(token, beta, mesh.newcomer(), 0);
        network.run(SECOND);
        network.wiretap(datagram -> {
            if (DatagramKind.of(datagram.payload().toArray(), 0,
                    datagram.payload().length()) == DatagramKind.INITIATION) {
                again.add(datagram.from());
            }
        });
        assertThat(mesh.answers(List.of(call))).containsExactly("late");
        assertThat(again).isEmpty();
    }

    @Test
    void anAuthorThatStallsIsNotPassedOver() throws ControlException {
        InvitationToken token = mesh.invite(alpha, 2, false);
        mesh.join(token, beta, mesh.newcomer());
        alpha.pause(15 * SECOND);
        assertThat(mesh.answers(Stream.of(alpha, beta).map(one -> mesh.call(token, one, mesh.newcomer(), 0)).toList()))
                .containsExactlyInAnyOrder("newcomer-2", "USED");
    }

    @Test
    void anotherAdministratorAdmitsWhenTheAuthorHasJustFailed() throws ControlException {
        InvitationToken token = mesh.invite(alpha, 2, false);
        assertThat(token.contacts()).extracting(Contact::name).containsExactly("beta", "gamma");
        Identity first = mesh.newcomer();
        mesh.join(token, alpha, first);
        alpha.crash();

        JoinClient second = mesh.call(token, gamma, mesh.newcomer(), 0);
        assertThat(mesh.answers(List.of(second))).containsExactly("newcomer-2");
        assertThat(second.inviter()).isEqualTo(beta.key);
        assertThat(mesh.join(token, beta, mesh.newcomer())).isEqualTo("USED");
        assertThat(mesh.join(token, beta, first)).as("a repeated request").isEqualTo("newcomer");

        mesh.start(alpha);
        network.run(5 * SECOND);
        assertThat(mesh.join(token, alpha, mesh.newcomer())).isEqualTo("USED");
        assertAllTrust("newcomer", "newcomer-2");
    }

    @Test
    void eachSideOfAPartitionGivesOutTheRemainingUsesAndAdministratorsAreWarned() throws ControlException {
        InvitationToken token = mesh.invite(alpha, 2, false);
        mesh.join(token, alpha, mesh.newcomer());
        network.partition(List.of(beta));
        for (SimulatedHost side : List.of(alpha, beta)) {
            assertThat(mesh.join(token, side, mesh.newcomer())).isEqualTo("newcomer-2");
            assertThat(mesh.join(token, side, mesh.newcomer())).isEqualTo("USED");
        }
        network.mendAll();
        network.run(90 * SECOND);
        assertThat(mesh.newcomers(gamma)).hasSize(3).doesNotHaveDuplicates();
        assertThat(mesh.disk(alpha).warnings()).singleElement().asString().contains("3 hosts instead of 2");

        mesh.cancel(beta, token, false);
        assertThat(mesh.disk(alpha).warnings()).isEmpty();
        assertThat(mesh.newcomers(gamma)).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancellingRemovesAlsoTheHostsOfTheOtherSideOfAPartition(boolean isEphemeral) throws ControlException {
        InvitationToken token = mesh.invite(alpha, 0, isEphemeral);
        Identity first = mesh.newcomer();
        mesh.join(token, alpha, first);
        network.partition(List.of(beta));
        mesh.cancel(beta, token, true);
        assertThat(mesh.join(token, alpha, mesh.newcomer())).isEqualTo("newcomer-2");
        network.mendAll();
        network.run(60 * SECOND);
        assertAllTrust();
        assertThat(mesh.join(token, alpha, mesh.newcomer())).isEqualTo("CANCELLED");
        assertThat(mesh.join(token, alpha, first)).isIn("CANCELLED", "REVOKED");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRemovedHostDoesNotReturnByItsInvitation(boolean isEphemeral) throws ControlException {
        InvitationToken token = mesh.invite(alpha, 0, isEphemeral);
        Identity host = mesh.newcomer();
        mesh.join(token, alpha, host);
        assertAllTrust("newcomer");
        mesh.decide(beta, (keeper, local) -> new HostCommands(keeper, local).remove(host.publicKey()));
        assertThat(mesh.join(token, alpha, host)).isEqualTo("REVOKED");
        assertThat(mesh.join(token, alpha, token.guest())).as("the key in the token").isEqualTo("ALTERED");
        assertAllTrust();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aThiefKeepsNoHostThatAnHonestAdministratorAdmittedByItsInvitation(boolean isEphemeral)
            throws ControlException {
        // The clocks of simulated nodes are up to a minute wrong.
        network.run(61 * SECOND);
        Instant since = mesh.decide(beta, (_, local) -> local.now());
        network.run(61 * SECOND);
        InvitationToken token = mesh.invite(alpha, 0, isEphemeral);
        alpha.crash();
        mesh.join(token, beta, mesh.newcomer());
        assertThat(mesh.newcomers(gamma)).hasSize(1);
        mesh.decide(beta, (keeper, local) -> {
            new AdministratorCommands(keeper, local, mesh.recovery).endStolen(alpha.key, since,
                    TheftReview.Choice.NONE);
            return true;
        });
        assertThat(gamma.grants()).containsOnlyKeys(beta.key);
    }

    @Test
    void aMemberCanNeitherInviteManyNorSignATicket() throws ControlException {
        assertThatThrownBy(() -> mesh.invite(gamma, 5, false)).hasMessageContaining("only an administrator");
        PublicKey ephemeral = mesh.invite(alpha, 0, true).invitation().guest();
        PublicKey lasting = mesh.invite(alpha, 0, false).invitation().guest();
        Facts facts = Facts.unknown(mesh.newcomer().publicKey());
        Tickets tickets = mesh.decide(beta, (keeper, _) -> keeper.ephemeral().tickets());
        assertThat(List.of(Ticket.sign(gamma.identity, ephemeral, 1, facts),
                Ticket.sign(alpha.identity, lasting, 1, facts),
                Ticket.sign(alpha.identity, ephemeral, 1, Facts.unknown(gamma.key)),
                Ticket.sign(alpha.identity, ephemeral, 1,
                        new Facts(facts.key(), "x", Prefix.DEFAULT_ROUTES, false, null))))
                .noneMatch(ticket -> tickets.add(ticket, 0));
        assertThat(tickets.add(Ticket.sign(alpha.identity, ephemeral, 1, facts), 0)).isTrue();
    }

    @Test
    void anEphemeralHostStaysWithoutAdministratorsAndVanishesMinutesAfterItsEnd() throws ControlException {
        SimulatedHost job = mesh.jobs(mesh.invite(alpha, 0, true), 1).getFirst();
        assertThat(groups(gamma, "newcomer")).containsExactly("fleet");
        mesh.members.forEach(SimulatedHost::crash);
        mesh.start(gamma);
        network.run(1_200 * SECOND);
        assertThat(job.reaches(gamma, SECOND)).isTrue();

        job.crash();
        network.run(280 * SECOND);
        assertThat(mesh.newcomers(gamma)).hasSize(1);
        network.run(100 * SECOND);
        assertThat(mesh.newcomers(gamma)).isEmpty();

        mesh.start(alpha);
        network.run(30 * SECOND);
        assertThat(mesh.newcomers(gamma)).as("after a member with the old ticket is back").isEmpty();
    }

    @Test
    void aMemberThatWasOffLearnsTheEphemeralHosts() throws ControlException {
        network.run(60 * SECOND);
        gamma.crash();
        mesh.jobs(mesh.invite(alpha, 0, true), 3);
        network.run(200 * SECOND);
        mesh.start(gamma);
        network.run(5 * SECOND);
        assertAllTrust("newcomer", "newcomer-2", "newcomer-3");
    }

    @Test
    void aSuccessorTakesNameAndUseOfAHostThatHasStopped() throws ControlException {
        InvitationToken token = mesh.invite(alpha, 1, true);
        SimulatedHost first = mesh.jobs(token, 1).getFirst();
        assertThat(mesh.join(token, beta, mesh.newcomer())).isEqualTo("USED");
        first.leave();
        network.run(2 * SECOND);
        SimulatedHost second = mesh.jobs(token, 1).getFirst();
        assertAllTrust("newcomer");
        assertThat(gamma.grants()).containsKey(second.key).doesNotContainKey(first.key);
    }

    /** {@code -Dmeshd.ephemeral.hosts=5000} takes some minutes. */
    @Test
    @Tag("long")
    @Tag("nightly")
    void ephemeralHostsLeaveMemoryAndDiskAsBefore() throws ControlException {
        long few = memoryAfter(mesh, 20);
        try (SimulatedFleet other = new SimulatedFleet(new SimulatedNetwork(2))) {
            long many = memoryAfter(other, Integer.getInteger("meshd.ephemeral.hosts", 300));
            System.out.println(
                    "FleetTest: three members hold " + few + " bytes after few hosts, " + many + " after many");
            assertThat(many).isLessThan(few + (96 << 10));
        }
    }

    private static long memoryAfter(SimulatedFleet fleet, int hosts) throws ControlException {
        InvitationToken token = fleet.invite(fleet.alpha, 0, true);
        List<Long> before = fleet.members.stream().map(member -> fleet.disk(member).bytes()).toList();
        for (int i = 0; i < hosts; i += 10) {
            List<SimulatedHost> jobs = fleet.jobs(token, 10);
            jobs.subList(0, 5).forEach(SimulatedHost::leave);
            fleet.network.run(SECOND);
            jobs.forEach(fleet.network::remove);
            fleet.network.run(40 * SECOND);
        }
        fleet.network.run(600 * SECOND);
        assertThat(fleet.members.stream().map(member -> fleet.disk(member).bytes())).isEqualTo(before);
        fleet.members.forEach(member -> assertThat(member.node().knownPeers()).hasSize(2));
        return MemoryUse.held(fleet.network, fleet::end);
    }
}
