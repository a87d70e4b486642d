package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The access that a change has closed. Finds the statements that would open it again, whatever their words: another
 * rule, a member of a group, the target of a name. An instance is used once.
 *
 * @param <T> a statement with its origin
 */
public final class ClosedAccess<T extends ClosedAccess.Candidate> {

    /** A statement that would be in force after the change. */
    public interface Candidate {
        Statement statement();

        /** Whether it was made in ignorance of the change. Only such a statement can be left out. */
        boolean isUnaware();
    }

    /** A candidate of which nothing else is known. */
    private record Plain(Statement statement, boolean isUnaware) implements Candidate {}

    /**
     * A statement that must lose these ports.
     *
     * @param with the others that it needs to open them
     */
    public record Reopening<T>(T candidate, Ports ports, List<T> with) {}

    /** Some places that a subject means; {@code by} is the membership or name that this needs, or null. */
    private record Way<T extends Candidate>(List<Place> places, @Nullable T by) {
        boolean isUnaware() {
            return by != null && by.isUnaware();
        }

        Stream<T> needs() {
            return by == null ? Stream.empty() : Stream.of(by);
        }
    }

    private final List<T> candidates;
    private final Places places;
    private final List<AccessChange> losses;
    private final Map<Subject, List<Way<T>>> ways = new HashMap<>();

    /**
     * Compares two policies with rules. Expiry is left out, because it can be extended.
     *
     * @param candidates the statements of {@code after}, and the unaware ones
     * @param parties    those whom the author of the change knew
     */
    public ClosedAccess(Policy before, Policy after, List<T> candidates, Parties parties) {
        this.candidates = candidates;
        this.places = new Places(parties, List.of(before, after, new Policy(Stream
                .concat(Stream.of(new Statement.Closed()), candidates.stream().map(Candidate::statement)).toList())));
        this.losses = AccessChange
                .between(new Reach(before, places, Instant.MIN), new Reach(after, places, Instant.MIN),
                        places.allWithNewcomers().stream()
                                .filter(place -> !place.isOtherAddress() && !place.isOwnName()).toList())
                .stream()
                .filter(change -> !change.isGain()).toList();
    }

    /**
     * The parts of some statements that would open what one policy allows and another does not.
     *
     * @param present the statements beside which they would be in force
     */
    public static List<Statement> reopening(List<Statement> added, Policy present, Policy before, Policy after,
            Parties parties) {
        List<Plain> all = Stream.concat(present.statements().stream().map(one -> new Plain(one, false)),
                added.stream().map(one -> new Plain(one, true))).toList();
        return List
                .copyOf(new Policy(new ClosedAccess<>(before, after, all, parties).reopenings((_, _) -> true).stream()
                        .map(one -> one.candidate.statement.withPorts(one.ports)).toList()).statements());
    }

    public boolean isEmpty() {
        return losses.isEmpty();
    }

    /**
     * Finds what must be left out. Where it takes a rule and a membership or name, the rule stays, because others need it.
     *
     * @param mayJoin whether the first candidate can be in force together with the second
     */
    public List<Reopening<T>> reopenings(BiPredicate<T, T> mayJoin) {
        for (T one : losses.isEmpty() ? List.<T>of() : candidates) {
            switch (one.statement()) {
                case Statement.InGroup in ->
                    ways(new Subject.Group(in.group())).add(new Way<>(places.of(in.member()), one));
                case Statement.Name name ->
                    ways(new Subject.Name(name.name())).add(new Way<>(fixed(name.target()), one));
                default -> {}
            }
        }
        List<Reopening<T>> found = new ArrayList<>();
        for (AccessChange loss : losses) {
            Map<Subject, List<Way<T>>> sources = new HashMap<>();
            Map<Subject, List<Way<T>>> destinations = new HashMap<>();
            Set<String> from = Set.copyOf(loss.fromNames());
            Set<String> to = Set.copyOf(loss.toNames());
            for (T one : candidates) {
                rule(one.statement()).filter(rule -> rule.ports().intersects(loss.ports()))
                        .forEach(rule -> check(one, rule.ports().and(loss.ports()),
                                sources.computeIfAbsent(rule.from(), subject -> among(subject, from)),
                                destinations.computeIfAbsent(rule.to(), subject -> among(subject, to)), mayJoin,
                                found));
            }
        }
        return found;
    }

    private static Stream<Statement.Allow> rule(Statement statement) {
        return switch (statement) {
            case Statement.Allow rule -> Stream.of(rule);
            case Statement.Forward _ -> Policy.implied(statement);
            default -> Stream.empty();
        };
    }

    private List<Way<T>> ways(Subject subject) {
        return ways.computeIfAbsent(subject, _ -> new ArrayList<>(List.of(new Way<T>(fixed(subject), null))));
    }

    /** The places that a subject means without any statement. */
    private List<Place> fixed(Subject subject) {
        return switch (subject) {
            case Subject.All _ -> places.allWithNewcomers();
            case Subject.Internet _ -> places.publicOnes();
            case Subject.Host(PublicKey key) -> places.of(key);
            case Subject.Network(Prefix prefix) -> places.within(prefix);
            case Subject.Group(String name) ->
                places.allWithNewcomers().stream().filter(place -> place.party().groups().contains(name)).toList();
            case Subject.Name _ -> List.of();
        };
    }

    /** The ways of a subject to the places with these names. Those that need no unaware statement come first. */
    private List<Way<T>> among(Subject subject, Set<String> names) {
        return ways(subject).stream()
                .map(way -> new Way<T>(way.places.stream().filter(one -> names.contains(one.name())).toList(), way.by))
                .filter(way -> !way.places.isEmpty()).sorted(Comparator.comparing(Way::isUnaware)).toList();
    }

    private void check(T rule, Ports ports, List<Way<T>> from, List<Way<T>> to, BiPredicate<T, T> mayJoin,
            List<Reopening<T>> found) {
        if (rule.isUnaware()) {
            Predicate<Way<T>> isOld = way -> !way.isUnaware() && (way.by == null || mayJoin.test(rule, way.by));
            List<T> with = from.stream().filter(isOld)
                    .flatMap(one -> to.stream().filter(isOld).filter(other -> joins(one, other))
                            .map(other -> Stream.concat(one.needs(), other.needs()).toList()))
                    .findFirst().orElse(null);
            if (with != null) {
                found.add(new Reopening<>(rule, rule.statement() instanceof Statement.Allow ? ports : Ports.ALL, with));
                return;
            }
        }

        for (Way<T> source : from) {
            leaveOut(source, rule, to.stream().filter(other -> joins(source, other)), mayJoin, found);
        }
        for (Way<T> target : to) {
            leaveOut(target, rule, from.stream().filter(other -> !other.isUnaware() && joins(other, target)), mayJoin,
                    found);
        }
    }

    private void leaveOut(Way<T> way, T rule, Stream<Way<T>> others, BiPredicate<T, T> mayJoin,
            List<Reopening<T>> found) {
        T by = way.by;
        if (by != null && by.isUnaware() && mayJoin.test(by, rule)) {
            others.filter(other -> other.by == null || mayJoin.test(by, other.by)).findFirst()
                    .ifPresent(other -> found.add(new Reopening<>(by, Ports.ALL,
                            other.by == null ? List.of(rule) : List.of(rule, other.by))));
        }
    }

    private boolean joins(Way<T> from, Way<T> to) {
        return from.places.stream().anyMatch(source -> to.places.stream().anyMatch(source::canSendTo));
    }
}
