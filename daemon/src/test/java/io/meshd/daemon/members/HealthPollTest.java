package io.meshd.daemon.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Health;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class HealthPollTest {

    private static final long SECOND = 1_000_000_000L;
    private static final Health WELL = new Health(Health.Outcome.TOLD, 1_000, List.of(), List.of());

    private final SplittableRandom random = new SplittableRandom(1);

    private List<PublicKey> keys(int count) {
        return Stream.generate(() -> Identity.generate(random).publicKey()).limit(count).toList();
    }

    @Test
    void aSilentMemberIsAskedAgainAndGivenUpWithinFiveSeconds() {
        List<PublicKey> members = keys(50);
        HealthPoll poll = new HealthPoll(0, 7, members);
        assertThat(poll.due(0)).isEqualTo(members);
        members.stream().skip(1).forEach(member -> poll.answered(member, 7, WELL, 990));

        List<PublicKey> again = new ArrayList<>();
        long now = 0;
        while (poll.nextDeadlineNanos() != Deadlines.NEVER) {
            now = poll.nextDeadlineNanos();
            again.addAll(poll.due(now));
        }

        assertThat(again).hasSize(HealthPoll.TRIES - 1).containsOnly(members.getFirst());
        assertThat(now).isLessThan(5 * SECOND);
        assertThat(poll.answers()).hasSize(49).containsEntry(members.getLast(), new HealthPoll.Answer(WELL, 10));
    }

    @Test
    void onlyTheFirstAnswerOfAnAskedMemberToThisRoundCounts() {
        List<PublicKey> all = keys(3);
        HealthPoll poll = new HealthPoll(0, 7, all.subList(0, 2));

        poll.answered(all.get(0), 7, WELL, 1_000);
        poll.answered(all.get(0), 7, Health.untold(Health.Outcome.REFUSED), 1_000);
        poll.answered(all.get(1), 8, WELL, 1_000);
        poll.answered(all.get(2), 7, WELL, 1_000);

        assertThat(poll.answers()).containsOnlyKeys(all.getFirst()).containsValue(new HealthPoll.Answer(WELL, 0));
    }

    @Test
    void aLargeMeshIsAskedInBatches() {
        HealthPoll poll = new HealthPoll(0, 7, keys(500));
        long now = 0;
        while (poll.nextDeadlineNanos() != Deadlines.NEVER) {
            now = poll.nextDeadlineNanos();
            List<PublicKey> due = poll.due(now);
            assertThat(due).hasSizeBetween(1, 50);
            due.forEach(member -> poll.answered(member, 7, WELL, 0));
        }

        assertThat(poll.answers()).hasSize(500);
        assertThat(now).isLessThan(3 * SECOND);
    }
}
