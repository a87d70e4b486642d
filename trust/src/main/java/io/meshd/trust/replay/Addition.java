package io.meshd.trust.replay;

import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A statement as one decision has added it, with the ports that others have taken from it. A <i>view</i> tells which
 * decisions somebody knows, so that the policy can be computed as that one saw it.
 */
final class Addition {

    /** Further cuts of a statement that has no ports left change only what others may have seen. */
    private static final int CUTS_MAX = 64;

    /**
     * Takes ports away in each view that has all {@code causes}.
     *
     * @param unless null, or decisions of which each cancels the cut
     */
    private record Cut(Ports ports, List<LogEntry> causes, @Nullable List<LogEntry> unless) {}

    final Statement statement;
    /** Null if all further decisions know it. */
    final @Nullable LogEntry by;
    private final List<Cut> cuts = new ArrayList<>();

    Addition(Statement statement, @Nullable LogEntry by) {
        this.statement = statement;
        this.by = by;
    }

    boolean isIn(Predicate<LogEntry> view) {
        return by == null || view.test(by);
    }

    /** The ports that the decisions of a view leave. */
    Ports ports(Predicate<LogEntry> view) {
        return left(cut -> cut.causes.stream().allMatch(view)
                && (cut.unless == null || cut.unless.stream().noneMatch(view)));
    }

    private Ports left(Predicate<Cut> applies) {
        Ports left = statement.ports();
        for (int i = 0; i < cuts.size() && !left.isEmpty(); i++) {
            left = applies.test(cuts.get(i)) ? left.minus(cuts.get(i).ports) : left;
        }
        return left;
    }

    /**
     * Takes ports away, and returns those that it still had in the view of the first cause.
     *
     * @param unless may get further entries later
     */
    Ports cut(Ports ports, List<LogEntry> causes, @Nullable List<LogEntry> unless, Predicate<LogEntry> view) {
        Ports taken = ports.and(left(cut -> cut.unless == null && cut.causes.stream().allMatch(view)));
        if (!taken.isEmpty() && (cuts.size() < CUTS_MAX || !left(cut -> cut.unless == null).isEmpty())) {
            cuts.add(new Cut(taken, causes, unless));
        }
        return taken;
    }
}
