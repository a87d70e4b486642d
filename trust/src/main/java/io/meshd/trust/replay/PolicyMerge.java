package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.ClosedAccess;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Combines the steps of a log to one policy. What a step has closed stays closed until a step that knows it opens it.
 *
 * <p>A removal takes its ports from all additions that did not know it. If other statements of concurrent steps would
 * give the same access, {@link ClosedAccess} finds them, and they lose too. A loss is final: no further decision brings
 * the statement back, except by adding it again.
 */
public final class PolicyMerge {

    /** With room for the statements about invitations that are gone. */
    static final int STATEMENTS_KEPT_MAX = 4 * Policy.STATEMENTS_MAX;
    /**
     * The statements that are compared for all concurrent removals together, which takes a few seconds. Beyond that, each
     * addition loses against each concurrent removal.
     */
    private static final long COMPARED_MAX = 1_000_000;

    /** A part of a decision that has lost against others. */
    public record Loss(LogEntry entry, Statement statement, List<LogEntry> causes) {}

    private record Removal(Ports ports, LogEntry by) {}

    private record Candidate(Addition addition, Statement statement,
            boolean isUnaware) implements ClosedAccess.Candidate {}

    /** The hosts and devices that a view knows, of those that some statements name. */
    interface Members {
        Parties known(Predicate<LogEntry> view, List<Statement> statements);
    }

    private final Members members;
    private final Map<Object, List<Addition>> additions = new LinkedHashMap<>();
    private final Map<PublicKey, Set<Object>> slotsNaming = new HashMap<>();
    private final List<Loss> losses = new ArrayList<>();
    private long compared;

    /** {@code steps} are in the order of the log. */
    public PolicyMerge(List<PolicyStep> steps, Members members) {
        this.members = members;
        PolicyStep.rounds(steps).forEach(round -> new Round(round).merge());
    }

    Policy policy() {
        return seen(_ -> true);
    }

    List<Loss> losses() {
        return losses;
    }

    private List<Addition> additions(Object slot) {
        return additions.getOrDefault(slot, List.of());
    }

    private Policy seen(Predicate<LogEntry> view) {
        return new Policy(additions.values().stream().flatMap(some -> seen(some, view)).toList());
    }

    /** What a view has in one slot. Of concurrent statements for a device, the last with the earliest end counts. */
    private static Stream<Statement> seen(List<Addition> some, Predicate<LogEntry> view) {
        Statement found = null;
        for (Addition one : some) {
            Ports ports = one.isIn(view) ? one.ports(view) : Ports.NONE;
            if (!ports.isEmpty() && !(found instanceof Statement.Device first
                    && first.endsBefore((Statement.Device) one.statement))) {
                found = one.statement.withPorts(found == null ? ports : ports.or(found.ports()));
            }
        }
        return Stream.ofNullable(found);
    }

    private static Stream<PublicKey> keys(Statement statement) {
        return statement instanceof Statement.Device device ? Stream.of(device.key(), device.home()) : statement.keys();
    }

    /** Steps of which some do not know each other. */
    private final class Round {
        private final List<PolicyStep> steps;
        private final int firstIndex;
        private final Set<Object> changed = new HashSet<>();
        private final List<Addition> made = new ArrayList<>();
        private final Map<Object, List<Removal>> removals = new HashMap<>();
        private final Map<PublicKey, List<LogEntry>> ends = new HashMap<>();
        private final Map<Object, List<Addition>> targets = new HashMap<>();
        /** For each step that opens the mesh, those that keep it closed. */
        private final Map<PolicyStep, List<LogEntry>> openings = new LinkedHashMap<>();

        Round(List<PolicyStep> steps) {
            this.steps = steps;
            this.firstIndex = steps.stream().mapToInt(step -> step.entry().index()).min().orElse(0);
        }

        void merge() {
            steps.forEach(this::apply);
            if (steps.size() > 1) {
                steps.forEach(this::defend);
            }
            changed.forEach(this::settle);
        }

        /** A step with all that it knows. */
        private Predicate<LogEntry> view(PolicyStep step) {
            if (steps.size() == 1) {
                return _ -> true;
            }
            BitSet known = LogEntry.closure(List.of(step.entry()), firstIndex);
            // Admissions and invitations may have arrived before the first step of the round.
            return entry -> known.get(entry.index()) || (entry.index() < firstIndex && step.entry().knows(entry));
        }

        private void apply(PolicyStep step) {
            LogEntry entry = step.entry();
            Predicate<LogEntry> view = view(step);
            if (step.opensMesh()) {
                openings.put(step, new ArrayList<>());
            }
            for (Statement gone : step.removed()) {
                remove(gone, step, view);
            }
            for (PublicKey key : step.ended()) {
                ends.computeIfAbsent(key, _ -> new ArrayList<>()).add(entry);
                slotsNaming.getOrDefault(key, Set.of()).stream().flatMap(slot -> additions(slot).stream())
                        .filter(one -> keys(one.statement).anyMatch(key::equals))
                        .forEach(one -> cut(one, Ports.ALL, List.of(entry), view));
            }
            step.added().forEach(statement -> add(statement, entry, view));
            for (Statement.Device wanted : step.limiting()) {
                seen(additions(wanted.key()), view).map(Statement.Device.class::cast).filter(wanted::endsBefore)
                        .toList()
                        .forEach(device -> add(device.until(wanted.expires()), entry, view));
            }
        }

        private void remove(Statement gone, PolicyStep step, Predicate<LogEntry> view) {
            List<LogEntry> by = List.of(step.entry());
            if (step.opensMesh() && (gone instanceof Statement.Closed || gone instanceof Statement.Allow)) {
                // These close nothing. The rules stay if the mesh does not open.
                changed.add(gone.slot());
                additions(gone.slot()).stream().filter(one -> one.isIn(view)).forEach(one -> one.cut(gone.ports(), by,
                        gone instanceof Statement.Allow ? openings.get(step) : null, view));
                return;
            }
            removals.computeIfAbsent(gone.slot(), _ -> new ArrayList<>()).add(new Removal(gone.ports(), step.entry()));
            additions(gone.slot()).forEach(one -> cut(one, gone.ports(), by, view));
        }

        private void add(Statement statement, LogEntry entry, Predicate<LogEntry> view) {
            Object slot = statement.slot();
            if (additions.size() >= STATEMENTS_KEPT_MAX && !additions.containsKey(slot) && statement.givesAccess()) {
                return;
            }
            if (statement instanceof Statement.Device) {
                additions(slot).stream().filter(one -> one.isIn(view))
                        .forEach(one -> cut(one, Ports.ALL, List.of(entry), view));
            }
            Addition addition = new Addition(statement, entry);
            additions.computeIfAbsent(slot, _ -> new ArrayList<>()).add(addition);
            keys(statement).forEach(key -> slotsNaming.computeIfAbsent(key, _ -> new LinkedHashSet<>()).add(slot));
            changed.add(slot);
            made.add(addition);
            Stream.concat(removals.getOrDefault(slot, List.of()).stream(), keys(statement)
                    .flatMap(key -> ends.getOrDefault(key, List.of()).stream()).map(by -> new Removal(Ports.ALL, by)))
                    .filter(removal -> !view.test(removal.by))
                    .forEach(removal -> cut(addition, removal.ports, List.of(removal.by), _ -> false));
            Object word = switch (statement) {
                case Statement.Name name -> new Subject.Name(name.name());
                case Statement.Forward forward -> forward.domain();
                default -> null;
            };
            if (word != null) {
                // Of two moves of one name, the last counts.
                List<Addition> others = targets.computeIfAbsent(word, _ -> new ArrayList<>());
                others.stream().filter(one -> !one.isIn(view))
                        .forEach(one -> cut(one, Ports.ALL, List.of(entry), view));
                others.add(addition);
            }
        }

        /** {@code view} is that of the first cause. */
        private void cut(Addition addition, Ports ports, List<LogEntry> causes, Predicate<LogEntry> view) {
            changed.add(addition.statement.slot());
            Ports taken = addition.cut(ports, causes, null, view);
            if (addition.by != null && !taken.isEmpty() && !addition.isIn(view)) {
                lose(addition.by, addition.statement.withPorts(taken), causes);
            }
        }

        private void lose(LogEntry entry, Statement statement, List<LogEntry> causes) {
            if (losses.size() < STATEMENTS_KEPT_MAX) {
                losses.add(new Loss(entry, statement, causes));
            }
        }

        /** Keeps closed what a step has closed. The steps that it knows have been defended. */
        private void defend(PolicyStep step) {
            boolean removesAccess = !step.opensMesh() && step.removed().stream().anyMatch(Statement::givesAccess);
            if (!removesAccess && (openings.isEmpty() || !step.closesMesh())) {
                return;
            }
            LogEntry entry = step.entry();
            Predicate<LogEntry> view = view(step);
            List<PolicyStep> rivals = openings.keySet().stream()
                    .filter(one -> !view.test(one.entry()) && !one.entry().knows(entry)).toList();
            if (step.closesMesh()) {
                closeAgain(step, view);
            }
            boolean hasClosed = removesAccess && cutReopenings(entry, view, !rivals.isEmpty());
            for (PolicyStep opening : hasClosed || step.closesMesh() ? rivals : List.<PolicyStep>of()) {
                add(PolicyStep.CLOSED, entry, view);
                lose(opening.entry(), PolicyStep.CLOSED, List.of(entry));
                // After an upgrade, no rule may return that version 0.2.0 has dropped.
                if (!(opening.isByRanges() && step.closesMesh())) {
                    Objects.requireNonNull(openings.get(opening)).add(entry);
                }
            }
        }

        /** Who closes a mesh that seems open expects its former rules to be gone, whatever becomes of the opening. */
        private void closeAgain(PolicyStep step, Predicate<LogEntry> view) {
            openings.forEach((opening, against) -> {
                if (view.test(opening.entry()) && against.stream().noneMatch(view)) {
                    opening.removed().stream().filter(Statement.Allow.class::isInstance)
                            .forEach(rule -> additions(rule.slot()).stream()
                                    .filter(one -> one.isIn(opening.entry()::knows))
                                    .forEach(one -> cut(one, rule.ports(), List.of(step.entry()), view)));
                }
            });
        }

        /** Returns whether the step has closed any access, if {@code isAsked} or if anything could open it. */
        private boolean cutReopenings(LogEntry entry, Predicate<LogEntry> view, boolean isAsked) {
            List<Candidate> unaware = made.stream()
                    .filter(one -> one.statement.givesAccess() && one.by != null && !view.test(one.by)
                            && !one.by.knows(entry))
                    .flatMap(one -> candidate(one, view, true)).toList();
            if (unaware.isEmpty() && !isAsked) {
                return false;
            }
            compared += additions.size() + made.size();
            if (compared > COMPARED_MAX) {
                unaware.forEach(one -> cut(one.addition, Ports.ALL, List.of(entry), view));
                return true;
            }
            Policy before = seen(view.and(other -> !other.equals(entry)));
            if (!before.isClosed()) {
                return false;
            }
            // A later step knows what was closed, but not what its own additions open together with the unaware ones.
            Stream<Addition> aware = Stream.concat(
                    additions.values().stream().flatMap(List::stream).filter(one -> one.isIn(view)),
                    made.stream().filter(one -> one.by != null && one.by.knows(entry) && !one.isIn(view)));
            List<Candidate> all = Stream.concat(aware.flatMap(one -> candidate(one, view, false)), unaware.stream())
                    .toList();

            ClosedAccess<Candidate> closed = new ClosedAccess<>(before, seen(view), all, members.known(view,
                    Stream.concat(before.statements().stream(), all.stream().map(Candidate::statement)).toList()));
            for (ClosedAccess.Reopening<Candidate> one : closed.reopenings(this::mayJoin)) {
                cut(one.candidate().addition, one.ports(), Stream.concat(Stream.of(entry),
                        one.with().stream().filter(other -> !other.addition.isIn(view))
                                .map(other -> Objects.requireNonNull(other.addition.by)))
                        .toList(), view);
            }
            return !closed.isEmpty();
        }

        private static Stream<Candidate> candidate(Addition addition, Predicate<LogEntry> view, boolean isUnaware) {
            Ports ports = addition.ports(view);
            return ports.isEmpty()
                    ? Stream.empty()
                    : Stream.of(new Candidate(addition, addition.statement.withPorts(ports), isUnaware));
        }

        /** Not if the author of the first had seen the end of the second. */
        private boolean mayJoin(Candidate one, Candidate other) {
            LogEntry by = Objects.requireNonNull(one.addition.by);
            return !other.addition.ports(entry -> entry.equals(by) || by.knows(entry)).isEmpty();
        }

        /** Replaces the additions of a slot by what is left of them. */
        private void settle(Object slot) {
            List<Addition> all = additions(slot);
            Statement left = seen(all, _ -> true).findAny().orElse(null);
            if (left == null) {
                all.stream().flatMap(one -> keys(one.statement))
                        .forEach(key -> Objects.requireNonNull(slotsNaming.get(key)).remove(slot));
                additions.remove(slot);
                return;
            }
            List<Addition> rivals = left instanceof Statement.Device
                    ? all.stream().filter(one -> one.by != null && !one.ports(_ -> true).isEmpty()).toList()
                    : List.of();
            rivals.stream().filter(one -> !one.statement.equals(left))
                    .forEach(one -> lose(Objects.requireNonNull(one.by),
                            one.statement, rivals.stream().map(other -> Objects.requireNonNull(other.by)).toList()));
            additions.put(slot, new ArrayList<>(List.of(new Addition(left, null))));
        }
    }
}
