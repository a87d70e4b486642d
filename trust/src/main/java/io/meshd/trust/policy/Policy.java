package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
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
import org.jspecify.annotations.Nullable;

/** The statements that are in force in a mesh, in the order in which they were made. Immutable. */
public final class Policy {

    /** Limits the memory and time that an administrator can cost the members. */
    public static final int STATEMENTS_MAX = 16_384;
    public static final Policy NONE = new Policy(List.of());

    private final Map<Object, Statement> bySlot = new LinkedHashMap<>();
    private final Set<Statement> statements;
    private final Set<String> groups = new TreeSet<>();
    private final Map<PublicKey, Set<String>> groupsOf = new HashMap<>();
    private final Map<String, List<Subject>> names = new TreeMap<>();

    /** Joins rules and tests that differ only in their ports. Of several statements for a device, the last counts. */
    public Policy(Collection<? extends Statement> all) {
        for (Statement statement : all) {
            Ports ports = statement.ports().canonical();
            if (!ports.isEmpty()) {
                bySlot.merge(statement.slot(), statement.withPorts(ports),
                        (first, last) -> last.withPorts(first.ports().or(last.ports())));
            }
        }
        this.statements = Collections.unmodifiableSet(new LinkedHashSet<>(bySlot.values()));
        statements.stream().flatMap(Statement::subjects).forEach(subject -> {
            switch (subject) {
                case Subject.Group(String name) -> groups.add(name);
                case Subject.Name(String name) -> names.putIfAbsent(name, new ArrayList<>());
                default -> {}
            }
        });
        all(Statement.InGroup.class)
                .forEach(in -> groupsOf.computeIfAbsent(in.member(), _ -> new TreeSet<>()).add(in.group()));
        all(Statement.Name.class)
                .forEach(name -> names.computeIfAbsent(name.name(), _ -> new ArrayList<>()).add(name.target()));
    }

    /** The number that {@link #STATEMENTS_MAX} limits: each range of ports counts. */
    public long size() {
        return statements.stream().flatMap(Statement::ranges).count();
    }

    /** The ports that the policy has in the slot of a statement. */
    public Ports ports(Statement like) {
        Statement found = bySlot.get(like.slot());
        return found == null ? Ports.NONE : found.ports();
    }

    public Statement.@Nullable Device device(PublicKey key) {
        return (Statement.Device) bySlot.get(key);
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

    /** The names in order, with the hosts and addresses that they stand for. One that a rule uses outlasts its host. */
    public Map<String, List<Subject>> names() {
        return Collections.unmodifiableMap(names);
    }

    public Policy with(Collection<? extends Statement> more) {
        return new Policy(Stream.<Statement>concat(statements.stream(), more.stream()).toList());
    }

    public Policy without(Predicate<Statement> isGone) {
        return new Policy(statements.stream().filter(isGone.negate()).toList());
    }

    /** The same without the ports of these statements. */
    public Policy without(Collection<? extends Statement> gone) {
        Policy other = new Policy(gone);
        return new Policy(statements.stream().flatMap(one -> rest(one, other.ports(one))).toList());
    }

    /** What the other policy lacks: statements, ports of them, and devices as they are here. */
    public List<Statement> minus(Policy other) {
        return statements.stream().filter(one -> !other.statements.contains(one))
                .flatMap(one -> rest(one, one instanceof Statement.Device ? Ports.NONE : other.ports(one))).toList();
    }

    private static Stream<Statement> rest(Statement statement, Ports gone) {
        Ports left = statement.ports().minus(gone);
        return left.isEmpty() ? Stream.empty() : Stream.of(statement.withPorts(left));
    }

    /** The rules, one for each pair of source and destination. */
    public List<Statement.Allow> rules() {
        return all(Statement.Allow.class);
    }

    /** The rules, and those that its names need. An open mesh has one rule. */
    List<Statement.Allow> enforcedRules() {
        return isClosed()
                ? Stream.concat(rules().stream(), statements.stream().flatMap(Policy::implied)).toList()
                : List.of(new Statement.Allow(new Subject.All(), new Subject.All(), Ports.ALL));
    }

    /** Devices ask their host for names, and all ask the servers of forwarded domains. */
    static Stream<Statement.Allow> implied(Statement statement) {
        return switch (statement) {
            case Statement.Device device -> Stream
                    .of(new Statement.Allow(new Subject.Host(device.key()), new Subject.Host(device.home()),
                            Ports.DNS));
            case Statement.Forward forward -> Stream.of(
                    new Statement.Allow(new Subject.All(), new Subject.Network(Prefix.host(forward.server())),
                            Ports.DNS));
            default -> Stream.empty();
        };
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
