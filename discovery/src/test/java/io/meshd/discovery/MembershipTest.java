package io.meshd.discovery;

import static io.meshd.discovery.MembershipSimulation.MILLI;
import static io.meshd.discovery.MembershipSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.discovery.MembershipSimulation.Node;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Event;
import io.meshd.protocol.MemberState;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests whole meshes on virtual time, with nodes that join, leave, crash and come back. */
class MembershipTest {
    private static MembershipSimulation whole(long seed, int size) {
        MembershipSimulation mesh = new MembershipSimulation(seed, size, size <= 5);
        mesh.settle();
        return mesh;
    }

    @Test
    void fiveNodesFindEachOtherThroughOne() {
        MembershipSimulation mesh = new MembershipSimulation(1, 5, true);
        mesh.startAll(10 * MILLI);

        mesh.assertSoon(2 * SECOND, mesh::isWhole);
    }

    @Test
    void nodesThatStartTogetherFindEachOther() {
        MembershipSimulation mesh = new MembershipSimulation(2, 12, false);
        mesh.nodes.forEach(Node::start);
        for (int i = 1; i < mesh.nodes.size(); i++) {
            mesh.nodes.get(i).connect(mesh.nodes.get(i - 1));
        }

        mesh.assertSoon(2 * SECOND, mesh::isWhole);
    }

    @Test
    void repeatsExactlyFromItsSeed() {
        assertThat(eventful(77)).isEqualTo(eventful(77)).isNotEqualTo(eventful(78));
    }

    private static long eventful(long seed) {
        MembershipSimulation mesh = new MembershipSimulation(seed, 12, false);
        mesh.loss = 0.1;
        mesh.startAll(50 * MILLI);
        mesh.run(10 * SECOND);
        mesh.nodes.get(3).crash();
        mesh.run(10 * SECOND);
        mesh.nodes.get(3).start();
        mesh.nodes.get(5).leave();
        mesh.split(6);
        mesh.run(20 * SECOND);
        mesh.heal();
        mesh.run(10 * SECOND);
        return mesh.trace();
    }

    @Test
    void aLoneNodeIsReadyAtOnce() {
        MembershipSimulation mesh = new MembershipSimulation(3, 1, true);
        mesh.startAll(0);

        mesh.run(60 * SECOND);

        assertThat(mesh.frames).isZero();
        assertThat(mesh.nodes.getFirst().membership().members()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 8})
    void aKilledNodeIsRemovedEverywhereAndComesBack(int size) {
        for (int seed = 0; seed < 3; seed++) {
            MembershipSimulation mesh = whole(seed, size);
            Node victim = mesh.nodes.getLast();
            victim.crash();

            assertThat(mesh.assertSoon(12 * SECOND, () -> mesh.isForgotten(victim))).isGreaterThanOrEqualTo(SECOND);
            mesh.nodes.stream().filter(Node::isUp)
                    .forEach(node -> assertThat(node.stateOf(victim)).isEqualTo(MemberState.DEAD));

            victim.start();
            victim.connect(mesh.nodes.getFirst());
            mesh.assertSoon(3 * SECOND, mesh::isWhole);
        }
    }

    @Test
    void theFirstOpinionOfASilentNodeIsSuspicion() {
        MembershipSimulation mesh = whole(4, 5);
        Node victim = mesh.nodes.get(2);
        victim.crash();
        long since = mesh.nowNanos();
        mesh.assertSoon(12 * SECOND, () -> mesh.isForgotten(victim));

        List<MemberState> course = mesh.nodes.getFirst().told.stream().filter(told -> told.atNanos() >= since)
                .flatMap(told -> told.event() instanceof Event.MemberChanged changed
                        && changed.peer().equals(victim.key) ? List.of(changed.to()).stream() : null)
                .toList();

        assertThat(course).containsExactly(MemberState.SUSPECT, MemberState.DEAD);
    }

    @Test
    void twoThatDieTogetherAreRemovedTogether() {
        MembershipSimulation mesh = whole(5, 5);
        mesh.nodes.get(3).crash();
        mesh.nodes.get(4).crash();

        mesh.assertSoon(14 * SECOND,
                () -> mesh.isForgotten(mesh.nodes.get(3)) && mesh.isForgotten(mesh.nodes.get(4)));
    }

    @Test
    void leavingIsKnownAtOnceAndIsNotDying() {
        for (int size : new int[]{2, 3, 5, 12}) {
            MembershipSimulation mesh = whole(6, size);
            Node leaver = mesh.nodes.getLast();
            long since = mesh.nowNanos();
            leaver.leave();

            mesh.assertSoon(2 * SECOND, () -> mesh.nodes.stream()
                    .allMatch(node -> node == leaver || node.stateOf(leaver) == MemberState.LEFT));
            mesh.run(60 * SECOND);
            assertThat(mesh.nodes.stream().filter(node -> node != leaver)).allSatisfy(node -> {
                assertThat(node.stateOf(leaver)).isEqualTo(MemberState.LEFT);
                Event suspected = new Event.MemberChanged(leaver.key, MemberState.ALIVE, MemberState.SUSPECT);
                assertThat(node.hasEmitted(since, suspected::equals)).isFalse();
            });
        }
    }

    @Test
    void leavingEndsWithinThreeSecondsAlsoWithNobodyThere() {
        MembershipSimulation alone = new MembershipSimulation(7, 1, true);
        alone.startAll(0);
        alone.nodes.getFirst().leave();
        alone.run(4 * SECOND);
        assertThat(alone.nodes.getFirst().membership().hasLeft()).isTrue();

        MembershipSimulation cut = whole(7, 5);
        cut.way = (_, _) -> false;
        cut.nodes.getFirst().leave();
        cut.run(4 * SECOND);
        assertThat(cut.nodes.getFirst().membership().hasLeft()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"300, false", "1000, false", "300, true", "1000, true", "30000, true"})
    void aRestartedNodeIsKnownByItsNewRunEverywhere(long pauseMillis, boolean leavesBefore) {
        MembershipSimulation mesh = whole(8, 12);
        Node node = mesh.nodes.get(5);
        if (leavesBefore) {
            node.leave();
            mesh.run(200 * MILLI);
        }
        node.crash();
        mesh.run(pauseMillis * MILLI);
        node.start();
        node.connect(mesh.nodes.getFirst());
        long epoch = node.daemon().record.epoch();

        mesh.assertSoon(2 * SECOND, () -> mesh.nodes.stream()
                .allMatch(other -> other == node || (other.epochOf(node) == epoch && other.considersAlive(node))));
        mesh.run(30 * SECOND);
        assertThat(mesh.isWhole()).isTrue();
    }

    @Test
    void aRunThatBeginsWithAnEarlierEpochIsBelievedOnItsOwnSession() {
        MembershipSimulation mesh = whole(9, 5);
        Node node = mesh.nodes.get(2);
        long before = node.daemon().record.epoch();
        // The clock is set back, then corrected in part. Last, the host returns to a snapshot of its first run.
        for (long epoch : new long[]{before - 1_000_000, before - 500_000, before}) {
            node.crash();
            mesh.run(SECOND);
            node.start(epoch);
            mesh.nodes.stream().filter(other -> other != node).forEach(node::connect);

            mesh.assertSoon(5 * SECOND, () -> mesh.nodes.stream()
                    .allMatch(other -> other == node || (other.epochOf(node) == epoch && other.considersAlive(node))));
            mesh.run(30 * SECOND);
            assertThat(mesh.isWhole()).isTrue();
        }
        assertNoConflict(mesh);
    }

    @Test
    void onlyThePeerItselfBringsBackAnEarlierRun() {
        MembershipSimulation mesh = whole(23, 5);
        Node node = mesh.nodes.get(2);
        Node host = mesh.nodes.getFirst();
        long before = node.daemon().record.epoch();
        SignedStatement.Alive first = Objects.requireNonNull(host.membership().statementOf(node.key));
        SignedStatement.MemberRecord record = new SignedStatement.MemberRecord(node.daemon().record);
        for (long epoch : new long[]{before - 1_000_000, before - 2_000_000}) {
            node.crash();
            mesh.run(SECOND);
            node.start(epoch);
            mesh.nodes.stream().filter(other -> other != node).forEach(node::connect);
            mesh.run(5 * SECOND);

            mesh.nodes.get(1).send(host, record, first);
            mesh.run(SECOND);

            assertThat(host.epochOf(node)).isEqualTo(epoch);
            assertThat(host.considersAlive(node)).isTrue();
        }
    }

    private static void assertNoConflict(MembershipSimulation mesh) {
        for (Node node : mesh.nodes) {
            assertThat(node.hasEmitted(0, event -> event instanceof Event.IdentityConflict)).as(node.name).isFalse();
        }
    }

    @Test
    void aHostThatForgetsItsRunsAndTheTimeAtEachBootIsNoClone() {
        MembershipSimulation mesh = whole(21, 5);
        Node node = mesh.nodes.get(2);
        long atBoot = node.daemon().record.epoch() - 3_600_000;
        for (int boot = 0; boot < 6; boot++) {
            node.crash();
            mesh.run(SECOND);
            // Until the clock is synchronised, it shows nearly the same time after each boot, slightly later or
            // earlier.
            node.start(atBoot + (boot % 2 == 0 ? boot : -boot));
            mesh.nodes.stream().filter(other -> other != node).forEach(node::connect);
            mesh.run(8 * SECOND);
        }

        assertNoConflict(mesh);
    }

    @Test
    void aHostThatReturnsToASnapshotIsNoClone() {
        MembershipSimulation mesh = whole(22, 5);
        Node node = mesh.nodes.get(2);
        MembershipSimulation.Daemon saved = node.daemon();
        node.start();
        MembershipSimulation.Daemon later = node.daemon();
        mesh.nodes.subList(0, 2).forEach(other -> mesh.meet(later, other.daemon()));
        mesh.run(5 * SECOND);

        mesh.nodes.subList(0, 2).forEach(other -> mesh.meet(saved, other.daemon()));
        mesh.run(5 * SECOND);

        for (Node other : mesh.nodes.subList(0, 2)) {
            assertThat(other.hasEmitted(0, event -> event instanceof Event.IdentityConflict)).isFalse();
        }
    }

    @Test
    void aNewRecordReachesEverybody() {
        MembershipSimulation mesh = whole(10, 12);
        Node node = mesh.nodes.get(4);
        for (long sequence = 2; sequence < 5; sequence++) {
            node.update(sequence);
            long expected = sequence;

            mesh.assertSoon(2 * SECOND, () -> mesh.nodes.stream()
                    .allMatch(other -> other == node || other.sequenceOf(node) == expected));
        }
        assertThat(mesh.nodes.getFirst().hasEmitted(0, event -> event instanceof Event.RecordLearned learned
                && learned.record().node().equals(node.key) && learned.record().sequence() == 4)).isTrue();
    }

    @Test
    void refusesAnOwnRecordOfAnotherRunOrWithoutProgress() {
        MembershipSimulation mesh = new MembershipSimulation(11, 1, true);
        mesh.startAll(0);
        Node node = mesh.nodes.getFirst();
        Membership membership = node.membership();

        assertThatThrownBy(() -> membership.updateOwnRecord(0, node.record(1, 9), node.daemon()))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> membership.updateOwnRecord(0, node.daemon().record, node.daemon()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aRevokedKeyIsGoneAtOnceAndStaysOut() {
        MembershipSimulation mesh = whole(13, 12);
        Node revoked = mesh.nodes.get(7);
        Node knowing = mesh.nodes.getFirst();
        SortedSet<PublicKey> rest = new TreeSet<>(knowing.trusts);
        rest.remove(revoked.key);

        knowing.trust(rest);

        assertThat(knowing.stateOf(revoked)).isEqualTo(MemberState.UNKNOWN);
        assertThat(knowing.membership().members()).doesNotContainKey(revoked.key);
        knowing.tap = (to, _) -> assertThat(to).isNotEqualTo(revoked.key);
        long since = mesh.nowNanos();
        mesh.run(60 * SECOND);
        assertThat(knowing.stateOf(revoked)).isEqualTo(MemberState.UNKNOWN);
        assertThat(mesh.nodes.get(1).stateOf(revoked)).as("others still trust it").isEqualTo(MemberState.ALIVE);
        assertThat(mesh.removals(since)).isEmpty();
    }

    @Test
    void aKeyThatIsTrustedLaterJoins() {
        MembershipSimulation mesh = whole(14, 5);
        Node late = mesh.nodes.get(4);
        Node host = mesh.nodes.getFirst();
        SortedSet<PublicKey> all = host.trusts;
        SortedSet<PublicKey> rest = new TreeSet<>(all);
        rest.remove(late.key);
        host.trust(rest);
        mesh.run(10 * SECOND);

        host.trust(new TreeSet<>(all));

        mesh.assertSoon(20 * SECOND, mesh::isWhole);
    }

    /** A newcomer has a session with its inviter before it has the decisions that admit the other members. */
    @Test
    void aNodeThatGetsManyKeysLearnsOfTheirMembersAtOnce() {
        MembershipSimulation mesh = new MembershipSimulation(16, 8, false);
        Node newcomer = mesh.nodes.getLast();
        SortedSet<PublicKey> all = newcomer.trusts;
        newcomer.trusts = new TreeSet<>(List.of(mesh.nodes.getFirst().key));
        mesh.startAll(10 * MILLI);
        mesh.run(7 * SECOND);

        newcomer.trust(new TreeSet<>(all));

        mesh.assertSoon(SECOND / 5, () -> newcomer.membership().members().values().stream()
                .allMatch(member -> member.state() == MemberState.ALIVE));
    }

    @Test
    void partialTrustSuspectsNobody() {
        MembershipSimulation mesh = new MembershipSimulation(15, 8, false);
        // Each node trusts its neighbours in a ring, two to each side, and node 0 trusts and is trusted by all.
        for (Node node : mesh.nodes) {
            node.trusts = new TreeSet<>();
            for (Node other : mesh.nodes) {
                int distance = Math.floorMod(node.place - other.place, 8);
                boolean near = distance <= 2 || distance >= 6;
                if (node != other && (near || node.place == 0 || other.place == 0)) {
                    node.trusts.add(other.key);
                }
            }
        }
        mesh.startAll(10 * MILLI);
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
        long since = mesh.nowNanos();
        mesh.loss = 0.1;

        mesh.run(120 * SECOND);

        assertThat(mesh.removals(since)).isEmpty();
        for (Node node : mesh.nodes) {
            assertThat(node.membership().members().keySet()).isEqualTo(node.trusts);
        }
        mesh.loss = 0;
        mesh.nodes.get(3).crash();
        mesh.assertSoon(15 * SECOND, () -> mesh.isForgotten(mesh.nodes.get(3)));
    }

    @Test
    void twoDaemonsWithOneKeyRaiseAnAlarm() {
        MembershipSimulation mesh = whole(16, 5);
        Node node = mesh.nodes.get(3);
        MembershipSimulation.Daemon first = node.daemon();
        mesh.run(70 * SECOND);
        node.start();
        MembershipSimulation.Daemon second = node.daemon();
        for (int i = 0; i < 4; i++) {
            mesh.nodes.subList(0, 3).forEach(other -> mesh.meet(first, other.daemon()));
            mesh.run(2 * SECOND);
            mesh.nodes.subList(0, 3).forEach(other -> mesh.meet(second, other.daemon()));
            mesh.run(2 * SECOND);
        }

        assertThat(mesh.nodes.getFirst().hasEmitted(0, event -> event instanceof Event.IdentityConflict conflict
                && conflict.node().equals(node.key))).as("told by a third").isTrue();
        assertThat(node.hasEmitted(0, event -> event instanceof Event.IdentityConflict)).as("told by itself").isTrue();
    }

    @Test
    void aNodeOfAnotherNetworkIsNoMember() {
        MembershipSimulation mesh = new MembershipSimulation(17, 3, true);
        Node foreign = mesh.nodes.get(2);
        foreign.network = "other";
        mesh.startAll(10 * MILLI);
        foreign.connect(mesh.nodes.get(1));
        mesh.run(30 * SECOND);

        assertThat(mesh.nodes.get(0).stateOf(mesh.nodes.get(1))).isEqualTo(MemberState.ALIVE);
        assertThat(mesh.nodes.get(0).stateOf(foreign)).isEqualTo(MemberState.UNKNOWN);
        assertThat(mesh.nodes.get(1).stateOf(foreign)).isEqualTo(MemberState.UNKNOWN);
    }

    @Test
    void theSteadyStateIsCheapAndEveryFrameFitsAPath() {
        MembershipSimulation mesh = new MembershipSimulation(18, 50, false);
        mesh.nodes.forEach(node -> node.tap = (_, frame) -> {
            if (frame instanceof io.meshd.protocol.Frame.Membership membership) {
                assertThat(membership.body().length()).isLessThanOrEqualTo(MembershipSender.BODY_BYTES);
            }
        });
        mesh.startAll(10 * MILLI);
        mesh.assertSoon(10 * SECOND, mesh::isWhole);
        mesh.run(30 * SECOND);
        long frames = mesh.frames;
        long bytes = mesh.bytes;

        mesh.run(50 * SECOND);

        assertThat((mesh.frames - frames) / 50.0 / 50).isBetween(1.7, 2.2);
        assertThat((mesh.bytes - bytes) / 50.0 / 50).isLessThan(100);
    }

    /** In a small mesh, nodes hear each other often enough without pings. */
    @Test
    void aFewIdleNodesSayLittleAndSleep() {
        MembershipSimulation mesh = whole(21, 5);
        mesh.run(30 * SECOND);
        long frames = mesh.frames;
        long wakes = mesh.wakes;

        mesh.run(100 * SECOND);

        assertThat((mesh.frames - frames) / 100.0 / 5).isBetween(0.4, 0.9);
        assertThat((mesh.wakes - wakes) / 100.0 / 5).isLessThan(4);
        assertThat(mesh.removals(0)).isEmpty();
    }

    /** With the second seed, the news left out the member that all others had met first. */
    @ParameterizedTest
    @ValueSource(longs = {19, 43_983_491_000_019L})
    @Tag("slow")
    void oneJoinIsKnownSoonAndCostsLittle(long seed) {
        MembershipSimulation mesh = new MembershipSimulation(seed, 60, false);
        Node joiner = mesh.nodes.getLast();
        mesh.nodes.subList(0, 59).forEach(node -> {
            node.start();
            if (node.place > 0) {
                node.connect(mesh.nodes.getFirst());
            }
            mesh.run(10 * MILLI);
        });
        mesh.assertSoon(20 * SECOND, mesh::isWhole);
        mesh.run(20 * SECOND);
        long frames = mesh.frames;
        joiner.start();
        joiner.connect(mesh.nodes.get(30));

        mesh.assertSoon(3 * SECOND / 2, mesh::isWhole);
        mesh.run(5 * SECOND);
        assertThat((mesh.frames - frames) / 60.0).isLessThan(20 + 6.5 * 2.2);
    }
}
