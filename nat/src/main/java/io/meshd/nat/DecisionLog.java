package io.meshd.nat;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;

/** The last decisions about one peer's path. Repetitions of a decision share one entry. */
final class DecisionLog {
    /** A bad hour brings some dozens of decisions; older ones explain nothing about the present. */
    static final int DECISIONS_MAX = 64;
    /**
     * Decisions in a row without any path: more than one attempt to connect has. Attempts are repeated for as long as a peer
     * is absent, and would otherwise displace how its path was lost.
     */
    static final int WITHOUT_PATH_MAX = 24;

    private final ArrayDeque<Decision> decisions = new ArrayDeque<>();

    void add(Decision decision) {
        Decision last = decisions.peekLast();
        if (last != null && decision.repeats(last)) {
            decisions.removeLast();
            decisions.addLast(new Decision(decision.atNanos(), decision.from(), decision.to(), decision.reason(),
                    decision.figures(), decision.helper(), last.times() + 1));
            return;
        }
        decisions.addLast(decision);
        removeOldAttempt();
        if (decisions.size() > DECISIONS_MAX) {
            decisions.removeFirst();
        }
    }

    private void removeOldAttempt() {
        int inARow = 0;
        for (Iterator<Decision> older = decisions.descendingIterator(); older.hasNext();) {
            Decision decision = older.next();
            if (decision.from() != null || decision.to() != null) {
                return;
            }
            if (++inARow > WITHOUT_PATH_MAX) {
                older.remove();
            }
        }
    }

    /** Returns the decisions, the newest last. */
    List<Decision> snapshot() {
        return List.copyOf(decisions);
    }
}
