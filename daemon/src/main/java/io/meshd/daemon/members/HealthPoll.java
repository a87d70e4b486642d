package io.meshd.daemon.members;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Health;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One round of questions to the members: whom to ask when, and what they have answered. Reads no clock. */
final class HealthPoll {

    static final long AGAIN_NANOS = 1_000_000_000L;
    /** With the last one unanswered, a list still takes under five seconds. */
    static final int TRIES = 4;
    /** Each question may need a handshake, so a large mesh is asked at 200 members a second. */
    private static final long SPACING_NANOS = 5_000_000L;
    private static final int AT_ONCE = 50;

    /**
     * An answer.
     *
     * @param aheadSeconds by how much the member's clock is ahead
     */
    record Answer(Health health, long aheadSeconds) {}

    private record Question(long dueNanos, int tries) {}

    final int id;
    private final Map<PublicKey, Question> open = new LinkedHashMap<>();
    private final Map<PublicKey, Answer> answers = new HashMap<>();

    HealthPoll(long nowNanos, int id, List<PublicKey> members) {
        this.id = id;
        for (PublicKey member : members) {
            open.put(member, new Question(nowNanos + (open.size() - open.size() % AT_ONCE) * SPACING_NANOS, 0));
        }
    }

    /** Returns the members to ask now, and gives up those that have had their time. */
    List<PublicKey> due(long nowNanos) {
        open.values().removeIf(question -> question.tries == TRIES && Deadlines.isDue(question.dueNanos, nowNanos));
        List<PublicKey> due = new ArrayList<>();
        open.replaceAll((member, question) -> {
            if (!Deadlines.isDue(question.dueNanos, nowNanos)) {
                return question;
            }
            due.add(member);
            return new Question(nowNanos + AGAIN_NANOS, question.tries + 1);
        });
        return due;
    }

    /** Takes the first answer of a member to this round, and ignores all else. */
    void answered(PublicKey member, int toId, Health health, long ownSeconds) {
        if (toId == id && open.remove(member) != null) {
            answers.put(member, new Answer(health, health.seconds() - ownSeconds));
        }
    }

    /** When {@link #due} must be called; {@link Deadlines#NEVER} once the round is over. */
    long nextDeadlineNanos() {
        return open.values().stream().mapToLong(Question::dueNanos).reduce(Deadlines.NEVER, Deadlines::earlier);
    }

    Map<PublicKey, Answer> answers() {
        return Map.copyOf(answers);
    }
}
