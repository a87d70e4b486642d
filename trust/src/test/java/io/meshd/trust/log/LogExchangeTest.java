package io.meshd.trust.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** All members get all decisions, and a change costs each little. {@link LogCost} measures more hosts. */
final class LogExchangeTest {
    private static final long SECOND = LogCost.SECOND;

    @Test
    void changeCostsWhatItChanges() {
        for (LogCost.Cost cost : new LogCost(200).measureEach()) {
            assertThat(cost.share()).as(cost.toString()).isEqualTo(1);
            assertThat(cost.meanBytes()).as(cost.toString()).isLessThan(2_000);
            assertThat(cost.mostBytes()).as(cost.toString()).isLessThan(3_000);
        }
    }

    @Test
    void changePassesHostsThatHaveJustFailed() {
        for (int place = 10; place < 60; place += 10) {
            LogCost mesh = new LogCost(100);
            List<LogCost.Host> off = mesh.hosts.subList(place, place + 3);
            mesh.loses = off::contains;

            assertThat(mesh.measure(new Change.Withdraw()).share()).isEqualTo(0.97);
        }
    }

    @Test
    void hostThatLosesEverythingForMinutesStillGetsAllAndIsAskedEverLess() {
        LogCost mesh = new LogCost(4);
        LogCost.Host slow = mesh.hosts.getLast();
        mesh.loses = slow::equals;
        IntStream.range(0, 300).forEach(i -> mesh.administrator.decide(new Change.Rename(slow.key, "name-" + i)));
        mesh.hosts.getFirst().share();
        mesh.run(300 * SECOND);
        assertThat(slow.bytes).isLessThan(10_000);

        SplittableRandom random = TestSeeds.random(1);
        mesh.loses = _ -> random.nextInt(3) == 0;
        mesh.run(600 * SECOND);

        assertThat(mesh.informed()).isEqualTo(1);
        assertThat(mesh.hosts).allMatch(host -> host.exchange.nextDeadlineNanos() == Deadlines.NEVER);
    }

    /** The founder of a log renews its record at once, and so says hello while the others still save their choice. */
    @Test
    void helloBetweenTheOfferOfALogAndItsAdoptionDoesNotStopTheFetch() {
        LogCost mesh = new LogCost(2);
        LogCost.Host founder = mesh.hosts.getFirst();
        LogCost.Host late = mesh.hosts.getLast();
        late.exchange.share(0, List.of(), late);
        mesh.administrator.decide(new Change.Withdraw());
        founder.share();
        mesh.run(SECOND);

        late.act(() -> late.exchange.handleHello(SECOND, founder.key, founder.exchange.digest(late.key), late));
        // An empty log has no readers.
        late.act(() -> late.exchange.share(SECOND, List.of(new LogExchange.Shared(late.log, Set.of(), false, true)),
                late));
        mesh.run(5 * SECOND);

        assertThat(mesh.informed()).isEqualTo(1);
    }

    @Test
    void pushedDecisionsReachAPeerThatCannotAskForThem() {
        LogCost mesh = new LogCost(2);
        LogCost.Host author = mesh.hosts.getFirst();
        LogCost.Host peer = mesh.hosts.getLast();
        assertThat(mesh.measure(new Change.Withdraw()).share()).isEqualTo(1);
        mesh.loses = author::equals;
        IntStream.range(0, 3).forEach(i -> mesh.administrator.decide(new Change.Rename(peer.key, "name-" + i)));

        author.act(() -> author.exchange.push(peer.key, author));
        mesh.run(SECOND);

        assertThat(peer.log.summary()).isEqualTo(author.log.summary());
        assertThat(peer.log.isPartial()).isFalse();
    }
}
