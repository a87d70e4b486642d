package io.meshd.node.peers;

import io.meshd.protocol.time.DeadlineMap;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/**
 * Collects the neighbours that the node must update after an event or timeout: those that have changed, and those whose
 * deadline has passed. The cost of an event therefore does not grow with the number of neighbours. Owned by the node
 * thread.
 */
public final class ChangedNeighbours {
    private final SequencedSet<Neighbour> changed = new LinkedHashSet<>();
    private final DeadlineMap<Neighbour> awaited = new DeadlineMap<>();

    /** Notes that something about this neighbour has changed. */
    public void add(Neighbour neighbour) {
        changed.add(neighbour);
    }

    /** Makes the neighbour due at this time, even if nothing else about it changes. */
    void await(Neighbour neighbour, long atNanos) {
        awaited.set(neighbour, atNanos);
    }

    /** Removes a peer that is no longer a neighbour. */
    public void forget(Neighbour neighbour) {
        changed.remove(neighbour);
        awaited.remove(neighbour);
    }

    /** Removes and returns all neighbours that have changed or are due. */
    public List<Neighbour> take(long nowNanos) {
        for (Neighbour due = awaited.takeDue(nowNanos); due != null; due = awaited.takeDue(nowNanos)) {
            changed.add(due);
        }
        if (changed.isEmpty()) {
            return List.of();
        }
        List<Neighbour> taken = new ArrayList<>(changed);
        changed.clear();
        return List.copyOf(taken);
    }

    /** Returns the neighbours that have changed since the last {@link #take}. */
    public List<Neighbour> since() {
        return changed.isEmpty() ? List.of() : List.copyOf(changed);
    }
}
