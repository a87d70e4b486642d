package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers who reaches what under a policy. For commands and the page; packets use an {@link AccessPlan}. */
public final class Reach {

    private final Policy policy;
    private final Parties parties;
    private final List<Statement.Allow> rules;
    private final Map<Subject, BitSet> sources = new HashMap<>();
    private final Map<Subject, BitSet> destinations = new HashMap<>();
    private final Map<Subject, Set<Subject>> namesOf = new HashMap<>();
    private final Set<Prefix> networks = new TreeSet<>();

    public Reach(Policy policy, Parties parties) {
        this.policy = policy;
        this.parties = parties;
        this.rules = rules(policy);
        for (int i = 0; i < rules.size(); i++) {
            sources.computeIfAbsent(rules.get(i).from(), _ -> new BitSet()).set(i);
            destinations.computeIfAbsent(rules.get(i).to(), _ -> new BitSet()).set(i);
        }
        policy.all(Statement.Name.class).forEach(
                name -> namesOf.computeIfAbsent(name.target(), _ -> new HashSet<>())
                        .add(new Subject.Name(name.name())));
        Stream.concat(policy.statements().stream(), rules.stream()).flatMap(Statement::subjects)
                .filter(Subject.Network.class::isInstance)
                .forEach(one -> networks.add(((Subject.Network) one).prefix()));
    }

    /**
     * The rules of a policy, and those that its names need: devices ask their host, and all ask the servers of
     * forwarded domains. An open mesh has one rule.
     */
    static List<Statement.Allow> rules(Policy policy) {
        if (!policy.isClosed()) {
            return List.of(new Statement.Allow(new Subject.All(), new Subject.All(), Ports.ALL));
        }
        List<Statement.Allow> rules = new ArrayList<>(policy.rules());
        policy.all(Statement.Device.class).forEach(device -> rules
                .add(new Statement.Allow(new Subject.Host(device.key()), new Subject.Host(device.home()), Ports.DNS)));
        policy.all(Statement.Forward.class).forEach(forward -> rules
                .add(new Statement.Allow(new Subject.All(), new Subject.Network(Prefix.host(forward.server())),
                        Ports.DNS)));
        return List.copyOf(rules);
    }

    /** All members, their networks, the networks that the policy names, and the internet. */
    public List<Party> everything() {
        Set<Prefix> all = new TreeSet<>(networks);
        parties.members().forEach(member -> all.addAll(member.networks()));
        parties.members().forEach(member -> member.addresses().forEach(all::remove));
        return Stream.of(parties.members(), all.stream().map(Party::of).toList(), List.of(Party.INTERNET))
                .flatMap(List::stream).toList();
    }

    /** The subjects that mean all of a party. A network means a member if it has one of the member's addresses. */
    Set<Subject> subjects(Party party) {
        Set<Subject> subjects = new HashSet<>(Set.of(new Subject.All()));
        if (party.key() != null) {
            subjects.add(new Subject.Host(party.key()));
        }
        policy.groupsOf(party).forEach(group -> subjects.add(new Subject.Group(group)));
        for (Prefix network : networks) {
            if (party.addresses().stream().anyMatch(address -> Parties.contains(network, address))) {
                subjects.add(new Subject.Network(network));
            }
        }
        if (party.kind() == Party.Kind.INTERNET
                || (party.kind() == Party.Kind.NETWORK && parties.isInternet(party.addresses().getFirst()))) {
            subjects.add(new Subject.Internet());
        }
        List.copyOf(subjects).forEach(subject -> subjects.addAll(namesOf.getOrDefault(subject, Set.of())));
        return subjects;
    }

    /** The numbers of the rules that have a party as source, or as destination. */
    BitSet rulesOf(Party party, boolean isSource) {
        BitSet found = new BitSet();
        subjects(party).stream().map((isSource ? sources : destinations)::get).filter(Objects::nonNull)
                .forEach(found::or);
        return found;
    }

    Stream<Statement.Allow> common(BitSet from, BitSet to) {
        return from.stream().filter(to::get).mapToObj(rules::get);
    }

    Ports ports(BitSet from, BitSet to) {
        return from.intersects(to)
                ? common(from, to).map(Statement.Allow::ports).reduce(Ports.NONE, Ports::or)
                : Ports.NONE;
    }

    /** The ports on which one party may begin connections and flows to another. */
    public Ports ports(Party from, Party to) {
        return ports(rulesOf(from, true), rulesOf(to, false));
    }

    /** The rules that allow some of these ports. */
    public List<Statement.Allow> allowing(Party from, Party to, Ports ports) {
        return common(rulesOf(from, true), rulesOf(to, false)).filter(rule -> !rule.ports().and(ports).isEmpty())
                .toList();
    }

    /** The parties that a subject means. For a group without members, that is one that is in this group alone. */
    public List<Party> parties(Subject subject) {
        return switch (subject) {
            case Subject.All _ -> everything();
            case Subject.Internet _ -> List.of(Party.INTERNET);
            case Subject.Host(PublicKey key) -> Stream.ofNullable(parties.member(key)).toList();
            case Subject.Network(Prefix prefix) -> List.of(parties.at(prefix));
            case Subject.Name(String name) ->
                policy.names().getOrDefault(name, List.of()).stream().flatMap(one -> parties(one).stream()).toList();
            case Subject.Group(String name) -> {
                List<Party> members = parties.members().stream().filter(one -> policy.groupsOf(one).contains(name))
                        .toList();
                yield members.isEmpty()
                        ? List.of(new Party(Party.Kind.INVITED, name, null, List.of(), List.of(), Set.of(name), null))
                        : members;
            }
        };
    }

    /** Says why a test fails, such as "anna reaches nas on tcp/22"; null if it passes. */
    public @Nullable String failure(Statement.Test test) {
        Map<BitSet, List<Party>> receivers = byRules(test.to(), false);
        for (Map.Entry<BitSet, List<Party>> from : byRules(test.from(), true).entrySet()) {
            for (Map.Entry<BitSet, List<Party>> to : receivers.entrySet()) {
                Ports allowed = ports(from.getKey(), to.getKey());
                Ports wrong = test.isAllowed() ? test.ports().minus(allowed) : test.ports().and(allowed);
                String pair = wrong.isEmpty() ? null : pair(from.getValue(), to.getValue(), test.isAllowed());
                if (pair != null) {
                    return pair + " on " + wrong;
                }
            }
        }
        return null;
    }

    /** No rule concerns the packets that a host sends to itself. */
    private static @Nullable String pair(List<Party> senders, List<Party> receivers, boolean isAllowed) {
        return senders.stream().filter(from -> from.kind() != Party.Kind.INTERNET)
                .flatMap(from -> receivers.stream().filter(to -> !to.name().equals(from.name())).limit(1)
                        .map(to -> from.name() + (isAllowed ? " does not reach " : " reaches ") + to.name()))
                .findFirst().orElse(null);
    }

    private Map<BitSet, List<Party>> byRules(Subject subject, boolean isSource) {
        return parties(subject).stream().collect(
                Collectors.groupingBy(party -> rulesOf(party, isSource), LinkedHashMap::new, Collectors.toList()));
    }
}
