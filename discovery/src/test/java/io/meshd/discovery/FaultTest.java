package io.meshd.discovery;

import static io.meshd.discovery.MembershipSimulation.MILLI;
import static io.meshd.discovery.MembershipSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.discovery.MembershipSimulation.Node;
import io.meshd.protocol.MemberState;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests membership with faults of networks and hosts. */
@Tag("slow")
class FaultTest {
    private static MembershipSimulation whole(long seed, int size) {
        MembershipSimulation mesh = new MembershipSimulation(seed, size, false);
        mesh.settle();
        return mesh;
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "3, 1", "5, 2", "12, 6"})
    void aLongSplitHealsWithoutAnySeed(int size, int below) {
        MembershipSimulation mesh = whole(1, size);
        mesh.split(below);
        mesh.run(600 * SECOND);
        for (Node node : mesh.nodes) {
            for (Node other : mesh.nodes) {
                if (node != other) {
                    boolean together = node.place < below == other.place < below;
                    assertThat(node.stateOf(other)).isEqualTo(together ? MemberState.ALIVE : MemberState.DEAD);
                }
            }
        }

        mesh.heal();

        mesh.assertSoon(10 * SECOND, mesh::isWhole);
    }

    @Test
    void shortSplitsAgainAndAgainHeal() {
        MembershipSimulation mesh = whole(2, 6);
        for (int i = 0; i < 8; i++) {
            mesh.split(1 + i % 5);
            mesh.run((3 + 5L * i) * SECOND);
            mesh.heal();
            assertThat(mesh.await(10 * SECOND, mesh::isWhole)).as("split %d", i).isNotNegative();
        }
    }

    @Test
    void aPairWithoutAPathStaysInEachOthersView() {
        MembershipSimulation mesh = whole(3, 8);
        mesh.way = (a, b) -> !(a == 2 && b == 5) && !(a == 5 && b == 2);
        long since = mesh.nowNanos();
        mesh.run(120 * SECOND);
        mesh.nodes.get(5).update(2);
        mesh.run(5 * SECOND);

        assertThat(mesh.removals(since)).isEmpty();
        assertThat(mesh.nodes.get(2).considersAlive(mesh.nodes.get(5))).isTrue();
        assertThat(mesh.nodes.get(2).sequenceOf(mesh.nodes.get(5))).isEqualTo(2);
    }

    @Test
    void helpersThatCannotHelpSaySoAndAnotherIsAsked() {
        // Node 0 cannot reach node 1 itself. Of its eight possible helpers, only node 9 knows node 1.
        MembershipSimulation mesh = new MembershipSimulation(14, 10, false);
        Node asking = mesh.nodes.get(0);
        Node target = mesh.nodes.get(1);
        int[] nacks = {0};
        mesh.nodes.subList(2, 9).forEach(node -> {
            node.trusts.remove(target.key);
            target.trusts.remove(node.key);
            node.tap = (_, frame) -> nacks[0] += (int) MembershipSimulation.messages(frame).stream()
                    .filter(SwimMessage.Nack.class::isInstance).count();
        });
        mesh.startAll(10 * MILLI);
        target.connect(mesh.nodes.get(9));
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
        mesh.run(10 * SECOND);
        mesh.way = (a, b) -> !(a == 0 && b == 1) && !(a == 1 && b == 0);
        long since = mesh.nowNanos();

        mesh.run(120 * SECOND);

        assertThat(nacks[0]).isPositive();
        assertThat(asking.considersAlive(target)).isTrue();
        assertThat(mesh.removals(since)).isEmpty();
    }

    @Test
    void helpersThatGetNoAnswerSaySo() {
        MembershipSimulation mesh = whole(15, 5);
        Node victim = mesh.nodes.get(2);
        int[] nacks = {0};
        mesh.nodes.forEach(
                node -> node.tap = (_, frame) -> nacks[0] += (int) MembershipSimulation.messages(frame).stream()
                        .filter(SwimMessage.Nack.class::isInstance).count());
        mesh.run(20 * SECOND);
        assertThat(nacks[0]).as("while all answer").isZero();

        victim.crash();

        mesh.assertSoon(12 * SECOND, () -> mesh.isForgotten(victim));
        assertThat(nacks[0]).isPositive();
    }

    @Test
    void whoWasDeafWhenItsProbeFailedAccusesAloudWhenItFailsAgain() {
        // Only node 0 trusts node 4, so no other node accuses it.
        MembershipSimulation mesh = new MembershipSimulation(16, 5, false);
        Node accuser = mesh.nodes.get(0);
        Node target = mesh.nodes.get(4);
        mesh.nodes.subList(1, 4).forEach(node -> node.trusts.remove(target.key));
        mesh.startAll(10 * MILLI);
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
        mesh.run(20 * SECOND);
        int[] accusations = {0};
        accuser.tap = (to, frame) -> accusations[0] += (int) MembershipSimulation.messages(frame).stream()
                .filter(message -> message instanceof SignedStatement.Accusation accusation
                        && !to.equals(target.key)
                        && accusation.accuser().equals(accuser.key) && accusation.target().equals(target.key))
                .count();
        int[] acks = {0};
        target.tap = (to, frame) -> acks[0] += (int) MembershipSimulation.messages(frame).stream()
                .filter(message -> to.equals(accuser.key) && message instanceof SwimMessage.Ack).count();
        // It turns deaf before a probe of the target begins, and probes the other three in any order.
        mesh.assertSoon(60 * SECOND, () -> acks[0] > 0);
        mesh.run(10 * MILLI);
        target.crash();
        mesh.way = (_, to) -> to != accuser.place;
        mesh.assertSoon(15 * SECOND, () -> accuser.stateOf(target) == MemberState.SUSPECT);
        mesh.run(SECOND);
        assertThat(accusations[0]).as("while it is deaf").isZero();

        mesh.heal();

        mesh.await(12 * SECOND, () -> accusations[0] > 0);
        assumeTrue(TestSeeds.areUsual() || accuser.stateOf(target) != MemberState.DEAD,
                "removed before the next probe");
        assertThat(accusations[0]).isPositive();
    }

    @Test
    void aPairThatHearsInOneDirectionOnlyHarmsNobody() {
        MembershipSimulation mesh = whole(4, 8);
        mesh.way = (a, b) -> !(a == 2 && b == 5);
        long since = mesh.nowNanos();

        mesh.run(120 * SECOND);

        assertThat(mesh.removals(since)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNodeThatIsDeafOrDumbIsRemovedAndComesBack(boolean deaf) {
        MembershipSimulation mesh = whole(5, 8);
        mesh.way = (a, b) -> (deaf ? b : a) != 3;
        Node node = mesh.nodes.get(3);

        mesh.assertSoon(15 * SECOND, () -> mesh.isForgotten(node));
        long since = mesh.nowNanos();
        mesh.run(60 * SECOND);
        assertThat(mesh.nodes.stream().filter(other -> other != node && other.stateOf(node) != MemberState.DEAD))
                .as("it stays away").isEmpty();

        mesh.heal();
        mesh.assertSoon(10 * SECOND, mesh::isWhole);
        assertThat(mesh.nodes.stream().filter(other -> other != node)
                .filter(other -> mesh.removalsBy(other, since).stream().anyMatch(name -> !name.equals(node.name))))
                .as("nobody healthy is removed by anybody healthy").isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"4, 5", "8, 10", "16, 20"})
    @Tag("long")
    void aSlowHostHasNobodyHealthyRemoved(long blockedSeconds, long periodSeconds) {
        MembershipSimulation mesh = whole(6, 12);
        long since = mesh.nowNanos();
        for (long second = 0; second < 120; second += periodSeconds) {
            mesh.nodes.get(3).block(blockedSeconds * SECOND);
            mesh.nodes.get(8).block(blockedSeconds * SECOND);
            mesh.run(periodSeconds * SECOND);
        }

        assertThat(mesh.removals(since).keySet()).isSubsetOf("node-3", "node-8");
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
    }

    @Test
    @Tag("long")
    void aFlappingLinkCostsLittle() {
        MembershipSimulation mesh = whole(7, 12);
        long since = mesh.nowNanos();
        long frames = mesh.frames;
        for (int i = 0; i < 30; i++) {
            mesh.way = (a, b) -> a != 4 && b != 4;
            mesh.run(5 * SECOND);
            mesh.heal();
            mesh.run(5 * SECOND);
        }

        assertThat((mesh.frames - frames) / 300.0 / 12).isLessThan(12);
        for (Node node : mesh.nodes) {
            if (node.place != 4) {
                assertThat(mesh.removalsBy(node, since)).isSubsetOf("node-4");
                assertThat(mesh.removalsBy(node, since)).as("patience grows").hasSizeLessThan(15);
            }
        }
        mesh.assertSoon(10 * SECOND, mesh::isWhole);
    }

    @Test
    void aLaptopThatSleptIsBackSoonAndAccusesNobodyToDeath() {
        MembershipSimulation mesh = whole(8, 8);
        Node laptop = mesh.nodes.get(6);
        laptop.sleep(120 * SECOND);
        mesh.assertSoon(12 * SECOND, () -> mesh.isForgotten(laptop));
        mesh.run(laptop.pausedUntilNanos - mesh.nowNanos());
        long since = mesh.nowNanos();

        mesh.assertSoon(10 * SECOND, mesh::isWhole);
        mesh.run(30 * SECOND);
        assertThat(mesh.removals(since)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.05, 0.1, 0.2})
    @Tag("long")
    void steadyLossRemovesNobody(double loss) {
        MembershipSimulation mesh = whole(9, 16);
        mesh.loss = loss;
        long since = mesh.nowNanos();

        mesh.run(300 * SECOND);

        assertThat(mesh.removals(since)).isEmpty();
        mesh.loss = 0;
        mesh.assertSoon(15 * SECOND, mesh::isWhole);
    }

    @Test
    void burstsOfLossRemoveNobody() {
        MembershipSimulation mesh = whole(10, 16);
        long since = mesh.nowNanos();
        for (int i = 0; i < 150; i++) {
            // For half a second at a time, one host in four loses nearly all datagrams, each time a different quarter
            // of the hosts.
            int phase = mesh.random.nextInt(4);
            mesh.way = (a, b) -> (a % 4 != phase && b % 4 != phase) || mesh.random.nextInt(5) == 0;
            mesh.run(500 * MILLI);
            mesh.heal();
            mesh.run(1500 * MILLI);
        }

        assertThat(mesh.removals(since)).isEmpty();
        mesh.assertSoon(15 * SECOND, mesh::isWhole);
    }

    @ParameterizedTest
    @CsvSource({"8, 80, 250", "2, 290, 400", "3, 290, 400", "6, 290, 520"})
    void longDelaysAreNoFailure(int size, long delayMinMillis, long delayMaxMillis) {
        MembershipSimulation mesh = new MembershipSimulation(11, size, false);
        mesh.delayMinNanos = delayMinMillis * MILLI;
        mesh.delayMaxNanos = delayMaxMillis * MILLI;
        mesh.startAll(10 * MILLI);
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
        long since = mesh.nowNanos();

        mesh.run(180 * SECOND);

        assertThat(mesh.removals(since)).isEmpty();
    }

    @Test
    void halfAMeshThatDiesAtOnceIsRemoved() {
        MembershipSimulation mesh = whole(12, 20);
        mesh.nodes.stream().filter(node -> node.place % 2 == 1).forEach(Node::crash);
        long since = mesh.nowNanos();

        mesh.assertSoon(30 * SECOND, () -> mesh.nodes.stream()
                .allMatch(node -> node.isUp() || mesh.isForgotten(node)));
        assertThat(mesh.removals(since)).isEmpty();

        mesh.nodes.stream().filter(node -> !node.isUp()).forEach(Node::start);
        mesh.assertSoon(15 * SECOND, mesh::isWhole);
    }

    @Test
    @Tag("long")
    void aBigTableArrivesOverALossyPath() {
        MembershipSimulation mesh = new MembershipSimulation(13, 120, false);
        mesh.nodes.subList(0, 119).forEach(node -> {
            node.start();
            if (node.place > 0) {
                node.connect(mesh.nodes.getFirst());
            }
            mesh.run(10 * MILLI);
        });
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
        mesh.loss = 0.05;
        Node joiner = mesh.nodes.getLast();
        joiner.start();
        joiner.connect(mesh.nodes.get(60));

        mesh.assertSoon(15 * SECOND, () -> mesh.nodes.stream()
                .allMatch(node -> node == joiner || joiner.considersAlive(node)));
    }

    /** With the second seed, a lost digest ended the comparisons. */
    @ParameterizedTest
    @ValueSource(longs = {17, 696_970_678_000_017L})
    void aTableOfAThousandArrivesOverALossyPath(long seed) {
        // Only three nodes run. They have only heard of the others.
        MembershipSimulation mesh = new MembershipSimulation(seed, 1000, false);
        List<Node> running = mesh.nodes.subList(0, 3);
        running.subList(0, 2).forEach(Node::start);
        running.get(1).connect(running.get(0));
        mesh.run(SECOND);
        for (Node ghost : mesh.nodes.subList(3, 1000)) {
            running.get(1).send(running.get(0), new SignedStatement.MemberRecord(ghost.record(1_800_000_000_000L, 1)),
                    ghost.signatures.alive(ghost.key, 1_800_000_000_000L, 0, 1));
        }
        mesh.run(SECOND);
        mesh.loss = 0.05;
        Node joiner = running.get(2);
        joiner.start();
        joiner.connect(running.get(0));

        // Each comparison leaves about a tenth of the gaps, and the waits between them double.
        long tookNanos = mesh.assertSoon(20 * SECOND,
                () -> mesh.nodes.stream().allMatch(node -> node == joiner || joiner.considersAlive(node)));
        SuccessRate.assertMostly(95, () -> assertThat(tookNanos).isLessThan(10 * SECOND));
    }

    @Test
    void aMeshThatIsRestartedAllAtOnceComesTogetherByWhatItsDisksRemember() {
        MembershipSimulation mesh = whole(18, 20);
        mesh.nodes.forEach(Node::crash);
        mesh.run(SECOND);
        mesh.nodes.forEach(Node::start);

        mesh.assertSoon(15 * SECOND, mesh::isWhole);
        mesh.run(30 * SECOND);
        assertThat(mesh.isWhole()).isTrue();
    }

    @Test
    @Tag("long")
    void aMeshThatStartsAtOnceOnOneProcessorSettles() {
        MembershipSimulation mesh = new MembershipSimulation(20, 80, false);
        mesh.processor = new SharedProcessor(mesh);
        mesh.startAll(0);
        for (long at = 5 * SECOND; at < 60 * SECOND; at += 5 * SECOND) {
            mesh.in(at, () -> mesh.nodes.stream().skip(1).forEach(node -> node.connect(mesh.nodes.getFirst())));
        }

        mesh.assertSoon(120 * SECOND, mesh::isWhole);
        mesh.run(60 * SECOND);

        assertThat(mesh.removals(0)).isEmpty();
        assertThat(mesh.nodes).allMatch(node -> node.membership().slowdown() == 1);
    }

    @Test
    void aNodeThatHasSlowedDownStaysAMemberAndNoticesACrash() {
        MembershipSimulation mesh = whole(21, 6);
        Node slow = mesh.nodes.get(2);
        Node victim = mesh.nodes.get(3);
        for (long at = 0; at < 90 * SECOND; at += mesh.random.nextLong(300 * MILLI, 500 * MILLI)) {
            mesh.in(at, () -> slow.block(290 * MILLI));
        }
        mesh.run(30 * SECOND);
        assertThat(slow.membership().slowdown()).isGreaterThan(1);

        victim.crash();

        mesh.assertSoon(15 * SECOND, () -> !mesh.nodes.getFirst().considersAlive(victim));
        mesh.assertSoon(30 * SECOND, () -> mesh.isForgotten(victim));
        assertThat(mesh.removals(0)).isEmpty();
    }

    @Test
    void whoHearsNothingJoinsAsSoonAsItHears() {
        MembershipSimulation mesh = new MembershipSimulation(19, 5, false);
        Node joiner = mesh.nodes.get(4);
        mesh.way = (_, to) -> to != joiner.place;
        mesh.startAll(10 * MILLI);
        mesh.run(30 * SECOND);
        assertThat(mesh.nodes.getFirst().considersAlive(joiner)).isFalse();
        assertThat(mesh.removals(0)).as("the others do not suffer").isEmpty();

        mesh.heal();
        joiner.connect(mesh.nodes.getFirst());

        mesh.assertSoon(3 * SECOND, mesh::isWhole);
    }
}
