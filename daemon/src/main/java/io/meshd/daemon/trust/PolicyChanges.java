package io.meshd.daemon.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.PolicyFile;
import io.meshd.daemon.core.MeshParties;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Digests;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.operator.cli.common.Texts;
import io.meshd.operator.control.AccessReport;
import io.meshd.operator.control.PolicyChangeReport;
import io.meshd.operator.control.PolicyReport;
import io.meshd.operator.control.PolicyRequest;
import io.meshd.operator.control.ReachReport;
import io.meshd.trust.DecisionRefused;
import io.meshd.trust.FleetCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.policy.AccessChange;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.PolicyText;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Says what the policy is, and what a change of it would do. An instance serves one command. */
public final class PolicyChanges {

    /** Nobody reads more. The others are counted. */
    private static final int ACCESS_CHANGES_MAX = 200;
    private static final int BASIS_BYTES = 8;

    private final PolicyCommands commands;
    private final LocalTrust local;
    private final Policy policy;
    private final Parties parties;
    private final List<Party> expected;
    private final String domain;

    public PolicyChanges(TrustKeeper keeper, LocalTrust local, Snapshot now) {
        this.commands = new PolicyCommands(keeper, local);
        this.local = local;
        this.expected = new FleetCommands(keeper, local).expected();
        MeshPolicy mesh = commands.present();
        this.policy = mesh.policy();
        this.parties = MeshParties.of(mesh, now.config(), local.host().key(), now.trust(), now.node().grants());
        this.domain = now.config().names().domain();
    }

    private PolicyWords words(Policy of) {
        return new PolicyWords(of, parties, domain);
    }

    PolicyReport report() {
        PolicyWords words = words(policy);
        Map<String, List<String>> groups = new TreeMap<>();
        policy.groups().forEach(group -> groups.put(group, new ArrayList<>()));
        Set<PublicKey> ephemeral = commands.ephemeralHosts();
        List<PolicyReport.Member> members = new ArrayList<>();
        for (Party member : parties.members().stream().filter(one -> !one.isExpired(local.now()))
                .sorted(Comparator.comparing(Party::name)).toList()) {
            List<String> its = List.copyOf(policy.groupsOf(member));
            its.forEach(group -> groups.computeIfAbsent(group, _ -> new ArrayList<>()).add(member.name()));
            members.add(new PolicyReport.Member(member.name(), Texts.constant(member.kind()),
                    member.addresses().stream().map(Party::text).toList(),
                    member.networks().stream().map(Prefix::toString).toList(), its, member.expires(),
                    ephemeral.contains(member.key())));
        }
        return new PolicyReport(policy.isClosed(), commands.isAdministrator(), domain, members,
                groups.entrySet().stream().map(one -> new PolicyReport.Named(one.getKey(), one.getValue())).toList(),
                policy.names().entrySet().stream().map(one -> new PolicyReport.Named(one.getKey(),
                        one.getValue().stream().map(words::word).toList())).toList(),
                policy.all(Statement.Forward.class).stream()
                        .collect(Collectors.groupingBy(Statement.Forward::domain, TreeMap::new,
                                Collectors.mapping(one -> one.server().toString(), Collectors.toList())))
                        .entrySet().stream().map(one -> new PolicyReport.Named(one.getKey(), one.getValue())).toList(),
                policy.rules().stream().map(rule -> rule(rule, words)).toList(),
                List.copyOf(failures(policy, parties).values()), earlierHosts(), PolicyText.of(policy, parties, words));
    }

    private static PolicyReport.Rule rule(Statement.Allow rule, PolicyWords words) {
        return new PolicyReport.Rule(words.word(rule.from()), words.word(rule.to()), rule.ports().words());
    }

    private List<String> earlierHosts() {
        return commands.earlierHosts().stream().map(parties::member).filter(Objects::nonNull).map(Party::name).sorted()
                .toList();
    }

    /** Uses only values that never change, so it needs no lock. */
    ReachReport table(String from, String to) {
        return new ReachReports(policy, parties, words(policy), local.now()).report(from, to);
    }

    /** Finds the rules that decide between two parties. */
    AccessReport why(String from, String to, String typedPorts) throws DecisionRefused {
        PolicyWords words = words(policy);
        Reach reach = new Reach(policy, parties);
        Ports ports = PolicyEditor.valid(Ports.parse(typedPorts));
        if (!policy.isClosed() && parties.members().isEmpty()) {
            return new AccessReport(from, to, ports.toString(), false, List.of());
        }
        Subject source = from.isEmpty() ? new Subject.Host(local.host().key()) : PolicyEditor.valid(words.source(from));
        Subject destination = PolicyEditor.valid(words.subject(to));
        List<AccessReport.Pair> pairs = reach.parties(source).stream()
                .flatMap(sender -> reach.parties(destination).stream().filter(one -> !one.name().equals(sender.name()))
                        .map(receiver -> new AccessReport.Pair(sender.name(), receiver.name(),
                                ports.minus(reach.ports(sender, receiver)).words(),
                                reach.allowing(sender, receiver, ports).stream().filter(_ -> policy.isClosed())
                                        .map(rule -> rule(rule, words)).toList())))
                .limit(ACCESS_CHANGES_MAX).toList();
        return new AccessReport(words.word(source), words.word(destination), ports.toString(), policy.isClosed(),
                pairs);
    }

    /** Says what a request changes, and signs that if the request has the {@code basis} of this answer. */
    PolicyChangeReport change(PolicyRequest request) throws DecisionRefused {
        commands.requireAdministrator();
        Policy after = wanted(request);
        commands.requireLasting(after.minus(policy));
        Reach was = new Reach(policy, parties.with(expected));
        Reach will = new Reach(after, parties.with(expected));
        List<String> added = after.minus(policy).stream().map(words(after)::text).toList();
        List<String> removed = policy.minus(after).stream().map(words(policy)::text).toList();
        List<AccessChange> changes = AccessChange.between(was, will);
        // A test that fails already, as after the removal of a host, must not prevent other changes.
        Map<Statement, String> failed = failures(after, parties);
        failed.keySet().removeAll(failures(policy, parties).keySet());
        String lockOut = lockOut(request.session(), was, will);

        String basis = HexFormat.of().formatHex(
                Digests.sha256(List.of(added, removed, changes).toString().getBytes(UTF_8)), 0, BASIS_BYTES);
        boolean isApplied = basis.equals(request.basis()) && failed.isEmpty() && lockOut == null;
        if (isApplied) {
            commands.amend(policy, after);
        }
        return new PolicyChangeReport(added, removed, after.isClosed() && !policy.isClosed(),
                changes.stream().sorted(Comparator.comparing(AccessChange::isGain).reversed()).limit(ACCESS_CHANGES_MAX)
                        .map(one -> new PolicyChangeReport.Access(one.isGain(), one.from(), one.to(),
                                one.ports().toString()))
                        .toList(),
                Math.max(0, changes.size() - ACCESS_CHANGES_MAX), List.copyOf(failed.values()), lockOut, basis,
                isApplied,
                after.isClosed() ? earlierHosts() : List.of(), null);
    }

    private Policy wanted(PolicyRequest request) throws DecisionRefused {
        PolicyEditor editor = new PolicyEditor(policy, words(policy));
        String first = request.words().getFirst();
        List<String> rest = request.words().subList(1, request.words().size());
        return switch (request.action()) {
            case ALLOW -> editor.allow(first, rest.getFirst(), rest.getLast());
            case DISALLOW -> disallowed(editor.disallow(first, rest.getFirst(), rest.getLast()), first, rest);
            case GROUP_ADD -> editor.addToGroup(first, rest);
            case GROUP_REMOVE -> removed(editor.removeFromGroup(first, rest), first, rest);
            case NAME_ADD -> editor.addName(first, rest);
            case NAME_FORWARD -> editor.forward(first, rest, domain);
            case NAME_REMOVE -> editor.removeName(first);
            case APPLY -> switch (PolicyFile.read(rest.getFirst(), policy, parties, domain)) {
                case Parsed.Valid(Policy read) -> read;
                case Parsed.Invalid<Policy>(var faults) -> throw new DecisionRefused(faults.stream()
                        .map(fault -> first + ":" + (fault.line() == 0 ? "" : fault.line() + ":") + " "
                                + fault.message())
                        .collect(Collectors.joining("\n")));
            };
            case SHOW, WHY, TABLE -> policy;
        };
    }

    /** Refuses to end a membership that an invitation gives, because no statement can. */
    private Policy removed(Policy after, String typed, List<String> members) throws DecisionRefused {
        String group = ((Subject.Group) PolicyEditor.valid(words(policy).subject(typed))).name();
        List<PublicKey> keys = new ArrayList<>();
        for (String member : members) {
            keys.add(PolicyEditor.valid(words(policy).member(member)).key());
        }
        for (Party party : parties.with(expected).members()) {
            if (party.groups().contains(group) && (keys.isEmpty() || keys.contains(party.key()))) {
                throw new DecisionRefused(party.name() + " is in " + group + " by its invitation: see `meshd invite "
                        + "list`, and cancel that or untrust the host");
            }
        }
        return after;
    }

    /** Refuses a command that removes no rule while the access that it names goes on. */
    private Policy disallowed(Policy after, String from, List<String> rest) throws DecisionRefused {
        AccessReport access = why(from, rest.getFirst(), rest.getLast());
        List<String> rules = access.pairs().stream().flatMap(pair -> pair.rules().stream()).distinct()
                .map(PolicyReport.Rule::text).toList();
        if (after.equals(policy) && (!policy.isClosed() || !rules.isEmpty())) {
            throw new DecisionRefused("there is no such rule, and " + (policy.isClosed()
                    ? "that access comes from \"" + String.join("\", \"", rules) + "\": change that rule or its groups"
                    : "a mesh without rules is open: `meshd allow` makes the first one, which closes all else"));
        }
        return after;
    }

    private Map<Statement, String> failures(Policy of, Parties among) {
        Reach reach = new Reach(of, among.with(expected));
        PolicyWords words = new PolicyWords(of, among, domain);
        Map<Statement, String> failures = new LinkedHashMap<>();
        for (Statement.Test test : of.all(Statement.Test.class)) {
            String failure = reach.failure(test);
            if (failure != null) {
                failures.put(test, "the " + words.text(test) + " fails: " + failure);
            }
        }
        return failures;
    }

    /** Says what the operator loses, if the connection over which the command came ends; else null. */
    private @Nullable String lockOut(PolicyRequest.@Nullable Session session, Reach was, Reach will) {
        if (session == null) {
            return null;
        }
        Party from = parties.at(Prefix.host(session.from()));
        Party to = parties.at(Prefix.host(session.to()));
        int port = Ports.number(ServiceRules.Protocol.TCP, session.port());
        boolean isOverMesh = (from.key() != null || to.key() != null) && !local.host().key().equals(from.key());
        return isOverMesh && was.ports(from, to).contains(port) && !will.ports(from, to).contains(port)
                ? from.name() + " " + to.name() + " tcp/" + session.port()
                : null;
    }

    /** Checks the groups of a new host or device, also against the tests, and returns their plain names. */
    public List<String> groupsFor(PublicKey key, @Nullable String name, List<String> typed) throws DecisionRefused {
        List<String> groups = new ArrayList<>();
        for (String word : typed) {
            groups.add(PolicyEditor.valid(words(policy).newWord(word, true)));
        }
        if (!groups.isEmpty()) {
            // The first invitation makes its author an administrator.
            if (!parties.members().isEmpty()) {
                commands.requireAdministrator();
            }
            Party newcomer = new Party(Party.Kind.INVITED, name == null ? "the new host" : name, key, List.of(),
                    List.of(),
                    Set.copyOf(groups), null);
            Map<Statement, String> failed = failures(policy, parties.with(List.of(newcomer)));
            failed.keySet().removeAll(failures(policy, parties).keySet());
            if (!failed.isEmpty()) {
                throw new DecisionRefused("with these groups, " + failed.values().iterator().next());
            }
        }
        return groups;
    }
}
