package io.meshd.trust.log;

import io.meshd.identity.PublicKey;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/** A decision at its place in this host's log. Immutable. */
public final class LogEntry {
    /** The same on all hosts, and a decision comes after all that its author knew. */
    public static final Comparator<LogEntry> ORDER = Comparator.<LogEntry>comparingInt(entry -> entry.depth)
            .thenComparing(entry -> entry.decision.hash().toArray(), Arrays::compareUnsigned);

    private final SignedDecision decision;
    private final Instant received;
    private final List<LogEntry> parents;
    private final int index;
    private final int depth;
    /** All entries before this index are ancestors. Without concurrent decisions, nothing needs to be searched. */
    private final int knownBefore;
    /** Numbers the votes and withdrawals, for which every decision is asked; -1 for other kinds. */
    private final int voteNumber;
    /** The numbers of those among the ancestors and this entry. Most entries share the set with their parent. */
    private final BitSet votes;

    /**
     * Creates the entry that follows {@code index} others.
     *
     * @param knowsAll whether all of them are its ancestors
     */
    LogEntry(SignedDecision decision, Instant received, List<LogEntry> parents, int index, boolean knowsAll,
            int voteNumber) {
        this.decision = decision;
        this.received = received;
        this.parents = List.copyOf(parents);
        this.index = index;
        this.voteNumber = voteNumber;
        int deepest = -1;
        int known = knowsAll ? index : 0;
        for (LogEntry parent : parents) {
            deepest = Math.max(deepest, parent.depth);
            known = Math.max(known, parent.knownBefore);
        }
        this.depth = deepest + 1;
        this.knownBefore = known;
        this.votes = parents.size() == 1 && voteNumber < 0 ? parents.getFirst().votes : new BitSet();
        if (parents.size() != 1 || voteNumber >= 0) {
            parents.forEach(parent -> votes.or(parent.votes));
        }
        if (voteNumber >= 0) {
            votes.set(voteNumber);
        }
    }

    public SignedDecision decision() {
        return decision;
    }

    public PublicKey author() {
        return decision.author();
    }

    public Change change() {
        return decision.change();
    }

    /** When this host got it, by this host's clock. */
    public Instant received() {
        return received;
    }

    /** How many entries this host got before. */
    public int index() {
        return index;
    }

    public List<LogEntry> parents() {
        return parents;
    }

    /** Whether the author knew the other decision. This is what "later" means. */
    public boolean knows(LogEntry other) {
        if (other.index >= index || other.depth >= depth) {
            return false;
        }
        if (other.voteNumber >= 0) {
            return votes.get(other.voteNumber);
        }
        return other.index < knownBefore || closure(List.of(this), other.index).get(other.index);
    }

    /** The indexes of these entries and of their ancestors. Those below {@code from} may be missing. */
    public static BitSet closure(Collection<LogEntry> entries, int from) {
        BitSet found = new BitSet();
        int floor = 0;
        Deque<LogEntry> left = new ArrayDeque<>(entries);
        while (!left.isEmpty()) {
            LogEntry entry = left.pop();
            if (entry.index >= Math.max(from, floor) && !found.get(entry.index)) {
                found.set(entry.index);
                floor = Math.max(floor, entry.knownBefore);
                entry.parents.forEach(left::push);
            }
        }
        found.set(0, floor);
        return found;
    }
}
