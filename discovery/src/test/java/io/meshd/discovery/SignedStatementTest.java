package io.meshd.discovery;

import static io.meshd.discovery.MembershipSimulation.MILLI;
import static io.meshd.discovery.MembershipSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.discovery.MembershipSimulation.Node;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests statements about members that arrive in the wrong order, too late or twice. */
class SignedStatementTest {
    private MembershipSimulation mesh;
    private Node host;
    private Node about;
    private Node teller;

    @BeforeEach
    void aMeshOfFive() {
        mesh = new MembershipSimulation(51, 5, true);
        mesh.settle();
        host = mesh.nodes.get(0);
        about = mesh.nodes.get(1);
        teller = mesh.nodes.get(2);
        mesh.meetAll(teller);
        mesh.run(SECOND);
    }

    private SignedStatement.Alive statement() {
        return host.daemon().statementOf(about);
    }

    private SignedStatement.Accusation accusation(int incarnation) {
        return teller.signatures.accusation(about.key, statement().epoch(), incarnation, teller.key);
    }

    @Test
    void whoIsToldByAPingThatItIsAccusedRefutes() {
        SignedStatement.Alive before = statement();

        teller.send(about, new SwimMessage.Ping(1, teller.daemon().record.epoch(), before.epoch(),
                before.incarnation()));
        mesh.run(3 * SECOND);

        assertThat(statement().incarnation()).isEqualTo(before.incarnation() + 1);
        assertThat(host.stateOf(about)).isEqualTo(MemberState.ALIVE);
    }

    @Test
    void aRefutationEndsTheSuspicionEverywhere() {
        SignedStatement.Accusation accusation = accusation(statement().incarnation());
        mesh.nodes.stream().filter(node -> node != teller && node != about)
                .forEach(node -> teller.send(node, accusation));
        mesh.run(3 * MILLI);
        // The suspicion may have ended by now.
        assertThat(host.told).anyMatch(told -> told.event().toString().contains("to=SUSPECT"));

        mesh.assertSoon(2 * SECOND, mesh::isWhole);
        assertThat(statement().incarnation()).isEqualTo(accusation.incarnation() + 1);
        assertThat(mesh.removals(0)).isEmpty();
    }

    @Test
    void anOldAccusationIsAnsweredWithTheNewerStatement() {
        about.update(2);
        mesh.run(3 * SECOND);
        SignedStatement.Alive newer = statement();
        assertThat(newer.incarnation()).isPositive();
        List<SwimMessage> answers = new ArrayList<>();
        host.tap = (to, frame) -> {
            if (to.equals(teller.key)) {
                answers.addAll(MembershipSimulation.messages(frame));
            }
        };

        teller.send(host, accusation(newer.incarnation() - 1));
        mesh.run(100 * MILLI);

        assertThat(answers).contains(newer);
        assertThat(host.stateOf(about)).isEqualTo(MemberState.ALIVE);
    }

    @Test
    void theSameAccusationTwiceIsOneAccusation() {
        long since = mesh.nowNanos();
        SignedStatement.Accusation accusation = accusation(statement().incarnation());
        mesh.way = (from, to) -> from != about.place && to != about.place;
        for (int i = 0; i < 10; i++) {
            teller.send(host, accusation);
            mesh.run(50 * MILLI);
        }
        mesh.run(SECOND);

        assertThat(host.told.stream().filter(told -> told.atNanos() >= since)
                .filter(told -> told.event().equals(new io.meshd.protocol.Event.MemberChanged(about.key,
                        MemberState.ALIVE, MemberState.SUSPECT))))
                .hasSize(1);
        mesh.heal();
        mesh.run(20 * SECOND);
        assertThat(mesh.removals(since)).isEmpty();
    }

    @Test
    void aGoodbyeThatComesBeforeTheStatementItEndsWins() {
        about.crash();
        long next = statement().epoch() + 1000;
        teller.send(host, new SignedStatement.Left(about.signatures.leave(next)));
        mesh.run(100 * MILLI);
        assertThat(host.stateOf(about)).isEqualTo(MemberState.LEFT);

        teller.send(host, new SignedStatement.MemberRecord(about.record(next, 1)),
                about.signatures.alive(about.key, next, 0, 1));
        mesh.run(5 * SECOND);

        assertThat(host.stateOf(about)).isEqualTo(MemberState.LEFT);
        assertThat(host.epochOf(about)).isEqualTo(next);
    }

    @Test
    void theGoodbyeOfAFormerRunEndsNoLaterOne() {
        SignedStatement.Left former = new SignedStatement.Left(about.signatures.leave(statement().epoch()));
        about.leave();
        mesh.run(5 * SECOND);
        about.start();
        about.connect(host);
        mesh.assertSoon(3 * SECOND, mesh::isWhole);

        mesh.nodes.stream().filter(node -> node != teller && node != about).forEach(node -> {
            teller.send(node, former);
            teller.daemon().send(node.key, former.leave());
        });
        mesh.run(20 * SECOND);

        assertThat(mesh.isWhole()).isTrue();
        assertThat(host.stateOf(about)).isEqualTo(MemberState.ALIVE);
    }

    @Test
    void aGoodbyeIsNotPassedOnForEver() {
        long[] last = {0};
        int[] times = {0};
        mesh.nodes.forEach(node -> node.tap = (_, frame) -> {
            boolean told = frame instanceof Frame.Leave
                    || MembershipSimulation.messages(frame).stream().anyMatch(SignedStatement.Left.class::isInstance);
            if (told) {
                times[0]++;
                last[0] = mesh.nowNanos();
            }
        });
        long since = mesh.nowNanos();
        about.leave();
        mesh.run(120 * SECOND);

        assertThat(times[0]).isBetween(4, 60);
        assertThat(last[0] - since).isLessThan(5 * SECOND);
    }

    @Test
    void aPingForAFormerRunIsAnsweredWithThePresentOne() {
        List<SwimMessage> answers = new ArrayList<>();
        about.tap = (to, frame) -> {
            if (to.equals(teller.key)) {
                answers.addAll(MembershipSimulation.messages(frame));
            }
        };
        SignedStatement.Alive present = statement();

        teller.send(about, new SwimMessage.Ping(77, teller.daemon().record.epoch(), present.epoch() - 1, -1));
        mesh.run(100 * MILLI);

        assertThat(answers).contains(new SwimMessage.Ack(77, true), present);
    }

    @Test
    void aRecordOfAnotherNetworkOrRunChangesNothing() {
        Identity identity = Objects.requireNonNull(about.identity);
        NodeRecord known = recordOf(about);
        NodeRecord foreign = NodeRecord.sign(identity, known.epoch(), 9, "about", "another", 0, 1420, List.of(),
                List.of(about.address));
        NodeRecord former = NodeRecord.sign(identity, known.epoch() - 1, 9, "about", "sim", 0, 1420, List.of(),
                List.of(about.address));

        teller.send(host, new SignedStatement.MemberRecord(foreign), new SignedStatement.MemberRecord(former));
        mesh.run(SECOND);

        assertThat(recordOf(about)).isEqualTo(known);
        assertThat(host.stateOf(about)).isEqualTo(MemberState.ALIVE);
    }

    private NodeRecord recordOf(Node node) {
        MemberSnapshot snapshot = Objects.requireNonNull(host.membership().members().get(node.key));
        return Objects.requireNonNull(snapshot.record());
    }

    @Test
    void nobodyBringsInWhomTheHostDoesNotTrust() {
        Identity stranger = Identity.generate(new SplittableRandom(99));
        PublicKey key = stranger.publicKey();
        Signatures signatures = Signatures.of(stranger);
        NodeRecord record = NodeRecord.sign(stranger, 1_800_000_000_000L, 1, "stranger", "sim", 0, 1420, List.of(),
                List.of(teller.address));
        int before = host.told.size();

        teller.send(host, new SignedStatement.MemberRecord(record), signatures.alive(key, record.epoch(), 0, 1));
        teller.send(host, signatures.accusation(about.key, statement().epoch(), statement().incarnation(), key));
        teller.send(host, new SignedStatement.Left(signatures.leave(record.epoch())));
        mesh.run(5 * SECOND);

        assertThat(host.membership().members()).doesNotContainKey(key);
        assertThat(host.told.subList(before, host.told.size())).as("not even an event").isEmpty();
    }
}
