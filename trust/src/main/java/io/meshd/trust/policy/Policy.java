package io.meshd.trust.policy;

import io.meshd.identity.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The statements that are in force in a mesh, in the order in which they were made. Immutable. */
public final class Policy {

    /** Limits the memory and time that an administrator can cost the members. */
    public static final int STATEMENTS_MAX = 16_384;
    public static final Policy NONE = new Policy(List.of());

    private final Set<Statement> statements;
    private final Set<String> groups = new TreeSet<>();
    private final Map<PublicKey, Set<String>> groupsOf = new HashMap<>();
    private final Map<String, List<Subject>> names = new TreeMap<>();

    public Policy(Collection<? extends Statement> all) {
        Map<Object, Statement> bySlot = new LinkedHashMap<>();
        all.forEach(statement -> bySlot.put(statement.slot(), statement));
        this.statements = Collections.unmodifiableSet(new LinkedHashSet<>(bySlot.values()));
        statements.stream().flatMap(Statement::subjects).filter(Subject.Group.class::isInstance)
                .forEach(group -> groups.add(((Subject.Group) group).name()));
        all(Statement.InGroup.class)
                .forEach(in -> groupsOf.computeIfAbsent(in.member(), _ -> new TreeSet<>()).add(in.group()));
        all(Statement.Name.class)
                .forEach(name -> names.computeIfAbsent(name.name(), _ -> new ArrayList<>()).add(name.target()));
    }

    public Set<Statement> statements() {
        return statements;
    }

    public <T extends Statement> List<T> all(Class<T> kind) {
        return statements.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /** Whether only what a rule allows may pass. */
    public boolean isClosed() {
        return statements.contains(new Statement.Closed());
    }

    public Set<String> groups() {
        return Collections.unmodifiableSet(groups);
    }

    /** The groups of a host or device, in order. */
    public Set<String> groupsOf(Party party) {
        Set<String> all = new TreeSet<>(party.groups());
        all.addAll(groupsOf.getOrDefault(party.key(), Set.of()));
        return all;
    }

    /** The names, in order, each with the hosts and addresses that it stands for. */
    public Map<String, List<Subject>> names() {
        return Collections.unmodifiableMap(names);
    }

    public Policy with(Collection<? extends Statement> more) {
        return new Policy(Stream.<Statement>concat(statements.stream(), more.stream()).toList());
    }

    public Policy without(Predicate<Statement> isGone) {
        return new Policy(statements.stream().filter(isGone.negate()).toList());
    }

    /** The statements that the other policy lacks. */
    public List<Statement> minus(Policy other) {
        return statements.stream().filter(statement -> !other.statements.contains(statement)).toList();
    }

    /** The rules, one for each pair of source and destination. */
    public List<Statement.Allow> rules() {
        return merged(all(Statement.Allow.class));
    }

    /** Joins the rules that differ only in their ports. */
    static List<Statement.Allow> merged(List<Statement.Allow> rules) {
        Map<List<Subject>, Statement.Allow> merged = new LinkedHashMap<>();
        rules.forEach(rule -> merged.merge(List.of(rule.from(), rule.to()), rule,
                (one, other) -> new Statement.Allow(one.from(), one.to(), one.ports().or(other.ports()))));
        return List.copyOf(merged.values());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Policy same && statements.equals(same.statements);
    }

    @Override
    public int hashCode() {
        return statements.hashCode();
    }

    @Override
    public String toString() {
        return statements.toString();
    }
}
