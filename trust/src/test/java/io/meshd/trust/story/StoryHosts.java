package io.meshd.trust.story;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** The hosts on which a story is played: simulated ones or real daemons. At first all run, and trust nobody. */
public interface StoryHosts {
    /**
     * A valid trust entry.
     *
     * @param key        how often the host had renewed its key when it got this one
     * @param isApproved whether it has its {@link Step#prefix}
     */
    record Trusted(int key, String name, boolean isApproved) {}

    /** A signed decision, by whichever key of its author. */
    record Decision(long log, String id, int author) {}

    /**
     * What a daemon knows.
     *
     * @param key            how often its host had renewed its key when it got the present one
     * @param decisions      of all logs that it follows
     * @param administrators of its mesh
     */
    record Knowledge(int key, Set<Decision> decisions, Set<Integer> administrators) {}

    /** Types a command or lets something happen. */
    Step.Answer play(Step step);

    /**
     * Waits until the decisions have spread.
     *
     * @param isAsExpected for hosts that cannot tell when that is; they wait for it, up to a time limit
     */
    void settle(BooleanSupplier isAsExpected);

    /** The hosts with which a running host exchanges packets if they agree. Hosts on hold are not among them. */
    Map<Integer, Trusted> trusted(int host);

    /** The hosts about which a running host has one of the {@link Step#STATEMENTS}; empty if that is not observed. */
    default Optional<Set<Integer>> ruled(int host, int statement) {
        return Optional.empty();
    }

    /** Empty if the host is stopped or has an earlier version, or if that is not observed. */
    default Optional<Knowledge> knowledge(int host) {
        return Optional.empty();
    }
}
