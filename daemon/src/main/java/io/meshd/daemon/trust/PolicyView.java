package io.meshd.daemon.trust;

import io.meshd.control.Texts;
import io.meshd.control.policy.AccessReport;
import io.meshd.control.policy.PolicyReport;
import io.meshd.control.policy.ReachReport;
import io.meshd.control.policy.SubjectReport;
import io.meshd.daemon.core.MeshParties;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.FleetCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.ThisHost;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.AccessExceptions;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.PolicyText;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says what the policy is and what it allows. An instance serves one command, and needs no lock once it is made. */
final class PolicyView {

    /** Nobody reads more. */
    static final int LINES_MAX = 200;

    final Policy policy;
    final Parties parties;
    /** The next host of each reusable invitation. */
    final List<Party> expected;
    final String domain;
    final Instant now;
    final PublicKey self;
    /** See {@link HostFacts#notes}. */
    final List<String> notes;
    private final WithdrawnNetworks withdrawn;
    private final ThisHost.Networks ownNetworks;
    private final Snapshot snapshot;

    PolicyView(TrustKeeper keeper, LocalTrust local, Snapshot snapshot, HostFacts facts) {
        MeshPolicy mesh = new PolicyCommands(keeper, local).whole();
        this.policy = mesh.policy();
        this.self = local.host().key();
        this.parties = facts.added(
                MeshParties.of(mesh, snapshot.config(), self, snapshot.trust(), snapshot.node().grants(),
                        snapshot.addresses()),
                snapshot);
        this.notes = facts.notes(parties);
        this.expected = new FleetCommands(keeper, local).expected();
        this.domain = snapshot.config().names().domain();
        this.now = local.now();
        this.withdrawn = snapshot.map().withdrawn();
        this.ownNetworks = local.host().networks();
        this.snapshot = snapshot;
    }

    PolicyWords words(Policy of) {
        return new PolicyWords(of, parties, domain);
    }

    PolicyReport report(PolicyCommands commands) {
        PolicyWords words = words(policy);
        Map<String, List<String>> groups = new TreeMap<>();
        policy.groups().forEach(group -> groups.put(group, new ArrayList<>()));
        Set<PublicKey> ephemeral = commands.ephemeralHosts();
        List<PolicyReport.Member> members = new ArrayList<>();
        List<PolicyReport.Member> ended = new ArrayList<>();
        for (Party member : parties.members().stream().sorted(Comparator.comparing(Party::name)).toList()) {
            List<String> its = List.copyOf(policy.groupsOf(member));
            boolean hasEnded = member.isExpired(now);
            its.stream().filter(_ -> !hasEnded)
                    .forEach(group -> groups.computeIfAbsent(group, _ -> new ArrayList<>()).add(member.name()));
            (hasEnded ? ended : members).add(new PolicyReport.Member(member.name(), Texts.constant(member.kind()),
                    member.addresses().stream().map(Party::text).toList(),
                    member.networks().stream().map(Prefix::toString).toList(), its, member.expires(),
                    ephemeral.contains(member.key()), Objects.requireNonNull(member.key()).peerId()));
        }
        return new PolicyReport(policy.isClosed(), commands.isAdministrator(), domain, members, ended,
                groups.entrySet().stream().map(one -> new PolicyReport.Named(one.getKey(), one.getValue())).toList(),
                policy.names().entrySet().stream().map(one -> new PolicyReport.Named(one.getKey(),
                        one.getValue().stream().map(words::word).toList())).toList(),
                policy.all(Statement.Forward.class).stream()
                        .collect(Collectors.groupingBy(Statement.Forward::domain, TreeMap::new,
                                Collectors.mapping(one -> one.server().toString(), Collectors.toList())))
                        .entrySet().stream().map(one -> new PolicyReport.Named(one.getKey(), one.getValue())).toList(),
                policy.rules().stream().map(rule -> rule(rule, words)).toList(),
                List.copyOf(failures(policy, parties).values()), earlierHosts(commands),
                commands.withRevision(PolicyText.of(policy, listed(commands.removedHosts()), words)));
    }

    /** A file keeps the groups of a host while its new machine is awaited. */
    private Parties listed(List<Party> removed) {
        Set<String> names = removed.stream().map(Party::name).collect(Collectors.toSet());
        return parties.of(parties.members().stream()
                .map(one -> one.kind() == Party.Kind.INVITED && names.contains(one.name())
                        ? Party.of(Party.Kind.HOST, one.name(), Objects.requireNonNull(one.key()), null)
                        : one)
                .toList());
    }

    private static PolicyReport.Rule rule(Statement.Allow rule, PolicyWords words) {
        return new PolicyReport.Rule(words.word(rule.from()), words.word(rule.to()), rule.ports().words());
    }

    List<String> earlierHosts(PolicyCommands commands) {
        return commands.earlierHosts().stream().map(parties::member).filter(Objects::nonNull).map(Party::name).sorted()
                .toList();
    }

    ReachReport table(String from, String to) {
        return new ReachReports(policy, parties, words(policy), now).report(from, to);
    }

    /** What the policy says about a host, a device or a network. */
    SubjectReport about(String typed) throws DecisionRefused {
        PolicyWords words = words(policy);
        Subject subject = PolicyEditor.valid(words.target(typed));
        Reach reach = new Reach(policy, parties, Instant.MIN);
        return new SubjectReport(policy.isClosed(),
                policy.statements().stream().filter(one -> one.subjects().anyMatch(subject::equals)).limit(LINES_MAX)
                        .map(words::text).toList(),
                reach.covering(subject, false).stream().limit(LINES_MAX).map(words::text).toList());
    }

    /** Finds the rules that decide between two parties. */
    AccessReport why(Policy of, String from, String to, String typedPorts) throws DecisionRefused {
        PolicyWords words = words(policy);
        Ports ports = PolicyEditor.valid(Ports.parse(typedPorts));
        OwnPortRules portRules = new OwnPortRules(snapshot.node().grants());
        List<String> blocked = snapshot.map().exceptions().keptLimits().stream()
                .filter(limit -> limit.blocked() && isBetweenHereAnd(limit.name(), words.plain(from), words.plain(to)))
                .map(AccessExceptions.KeptLimit::text).toList();
        if (!blocked.isEmpty() && of.equals(policy)) {
            return new AccessReport(from.isEmpty() ? snapshot.config().node().name() : from, to, ports.toString(),
                    of.isClosed(), List.of(), blocked, List.of());
        }
        TrustedPeer otherSender = nonMember(words, from);
        TrustedPeer otherReceiver = nonMember(words, to);
        if (of.isClosed() && otherSender != null) {
            throw outside(otherSender, "only port rules decide what it reaches on this host: see `meshd service show "
                    + otherSender.name() + "`");
        }
        if (of.isClosed() && otherReceiver != null) {
            throw outside(otherReceiver,
                    isHere(words.plain(from))
                            ? "it alone decides what it accepts from this host"
                            : "no rule can name it");
        }
        if (!of.isClosed() && (parties.members().isEmpty() || otherSender != null || otherReceiver != null)) {
            return withPortRules(new AccessReport(from, to, ports.toString(), false, List.of(), List.of(), List.of()),
                    ports, portRules.refusal(words.plain(from), ports).stream()
                            .filter(_ -> words.plain(to).equals(snapshot.config().node().name())).toList());
        }
        Reach reach = new Reach(of, parties, now);
        Subject source = from.isEmpty() ? new Subject.Host(self) : PolicyEditor.valid(words.source(from));
        Subject server = words.subject(to).orNull() == null ? serverOf(words.plain(to)) : null;
        Subject destination = server != null
                ? server
                : PolicyEditor.valid(words.subject(from.isEmpty() ? unmapped(to) : to));
        List<Place> receivers = reach.places(destination).stream().filter(place -> server == null || place.isOwnName())
                .toList();
        List<String> obstacles = new ArrayList<>();
        for (Subject subject : List.of(source, destination)) {
            reach.places(subject).stream().filter(reach::hasEnded).map(place -> ended(place.party()))
                    .forEach(obstacles::add);
            if (reach.places(subject).isEmpty()) {
                obstacles.add(subject instanceof Subject.Name
                        ? words.word(subject) + " stands for no host: run `meshd name add " + words.word(subject)
                                + " HOST`"
                        : "this host is no member of the mesh");
            }
        }
        Stream.of(source, destination).flatMap(subject -> Stream.ofNullable(withdrawal(reach.places(subject))))
                .forEach(obstacles::add);
        obstacles.addAll(Stream.ofNullable(detour(reach.places(source), reach.places(destination))).toList());
        List<List<Place>> ends = reach.places(source).stream()
                .flatMap(sender -> receivers.stream().filter(sender::canSendTo)
                        .filter(receiver -> server != null || !receiver.isOwnName()
                                || !reach.open(sender, receiver).each()
                                        .containsAll(reach.open(sender, receiver.unnamed()).each().and(ports)))
                        .flatMap(receiver -> byAddress(reach, sender, receiver, ports)))
                .filter(pair -> !pair.getLast().isOtherAddress()
                        || reach.open(pair.getFirst(), pair.getLast()).some()
                                .intersects(pair.getLast().meant(destination, ports)))
                .limit(LINES_MAX).toList();
        List<AccessReport.Pair> pairs = ends.stream()
                .map(pair -> new AccessReport.Pair(pair.getFirst().name(), pair.getLast().name(),
                        ports.minus(reach.open(pair.getFirst(), pair.getLast()).each()).words(),
                        reach.allowing(pair.getFirst(), pair.getLast(), ports).stream().filter(_ -> of.isClosed())
                                .map(rule -> rule(rule, words)).toList()))
                .toList();
        Stream<String> elsewhere = reach.places(destination).stream()
                .filter(place -> !place.isOwnName() && !place.servedPorts().intersects(ports))
                .filter(place -> !place.servedPorts().isEmpty() || place.httpsPorts().containsAll(ports))
                .map(place -> place.name() + (place.servedPorts().isEmpty()
                        ? " is not served: run `meshd expose --https` there"
                        : " has its HTTPS site on " + place.servedPorts()));
        AccessReport report = new AccessReport(words.word(source), words.word(destination), ports.toString(),
                of.isClosed(), pairs,
                obstacles, Stream.concat(elsewhere, notes.stream().filter(_ -> of.isClosed())).toList());
        return withPortRules(report, ports, ends.stream().filter(pair -> self.equals(pair.getLast().party().key()))
                .flatMap(pair -> portRules.refusal(pair.getFirst(), ports).stream()).toList());
    }

    /** The policy knows a LAN by its true addresses, also if this host sees it at others. */
    private String unmapped(String typed) {
        IpAddress address = IpAddress.parse(typed).orNull();
        Prefix seen = address != null ? Prefix.host(address) : Prefix.parse(typed).orNull();
        return seen == null
                ? typed
                : snapshot.node().grants().stream().flatMap(grant -> grant.traffic().mappings().stream())
                        .filter(mapping -> Parties.contains(mapping.here(), seen))
                        .map(mapping -> mapping.partThere(seen).toString()).findFirst().orElse(typed);
    }

    /** Port rules are the answer if they alone refuse all ports for each pair, and else a note. */
    private static AccessReport withPortRules(AccessReport report, Ports ports, List<OwnPortRules.Refusal> refusals) {
        boolean isAnswer = refusals.stream().filter(one -> one.ports().equals(ports)).count() == Math.max(1,
                report.pairs().size())
                && report.pairs().stream().allMatch(pair -> pair.refused().isEmpty());
        List<String> obstacles = new ArrayList<>(report.obstacles());
        List<String> remarks = new ArrayList<>(report.notes());
        (isAnswer ? obstacles : remarks).addAll(refusals.stream().distinct().map(OwnPortRules.Refusal::text).toList());
        return new AccessReport(report.from(), report.to(), report.ports(), report.closed(), report.pairs(), obstacles,
                remarks);
    }

    /** A block applies on this host alone. */
    private boolean isBetweenHereAnd(String peer, String from, String to) {
        return (from.equals(peer) && isHere(to)) || (to.equals(peer) && isHere(from));
    }

    private boolean isHere(String word) {
        return word.isEmpty() || word.equals(snapshot.config().node().name());
    }

    /** The peer of this host that a word names, if the policy has no such word. */
    private @Nullable TrustedPeer nonMember(PolicyWords words, String typed) {
        return typed.isEmpty() || words.subject(typed).orNull() != null
                ? null
                : snapshot.trust().peer(words.plain(typed));
    }

    private DecisionRefused outside(TrustedPeer peer, String consequence) {
        return new DecisionRefused(peer.name() + (snapshot.policy().exempt().contains(peer.tunnelKey())
                ? " is outside the policy, so " + consequence
                : " is trusted here but is no member of the mesh, so no rule can name it"));
    }

    /** The host that serves a name in another domain; null unless there is exactly one. */
    private @Nullable Subject serverOf(String name) {
        List<Party> hosts = parties.members().stream().filter(host -> host.https().sites().named(name) != null)
                .toList();
        return name.contains(".") && hosts.size() == 1
                ? new Subject.Host(Objects.requireNonNull(hosts.getFirst().key()))
                : null;
    }

    /** A host sends packets for its own LAN there directly, and forwards them only if it claims that LAN. */
    private @Nullable String detour(List<Place> sources, List<Place> targets) {
        Statement.Device device = sources.size() == 1 && sources.getFirst().site() != null
                ? policy.device(sources.getFirst().site())
                : null;
        Party home = device == null ? null : parties.member(device.home());
        if (home == null || targets.isEmpty()) {
            return null;
        }
        List<Prefix> shared = Stream.concat(self.equals(home.key()) ? ownNetworks().stream() : Stream.empty(),
                parties.members().stream().flatMap(gateway -> gateway.networks().stream())
                        .filter(network -> home.others().stream().anyMatch(network::overlaps)))
                .flatMap(network -> network.without(home.networks()).stream()).toList();
        return targets.stream().flatMap(place -> place.prefixes().stream())
                .allMatch(prefix -> prefix.without(shared).isEmpty())
                        ? "its host " + home.name()
                                + " is in that network without being its gateway: add the device on the gateway"
                        : null;
    }

    private List<Prefix> ownNetworks() {
        try {
            return ownNetworks.read();
        } catch (IOException _) {
            return List.of();
        }
    }

    /** Null unless all these places are in withdrawn networks to which no other host leads. */
    private @Nullable String withdrawal(List<Place> places) {
        for (Party host : parties.members()) {
            List<Prefix> closed = withdrawn.of(host.key());
            if (!places.isEmpty() && places.stream()
                    .allMatch(place -> (place.site() == null || place.site().equals(host.key())
                            || policy.device(place.site()) != null)
                            && (place.party().kind() == Party.Kind.NETWORK || place.isOtherAddress())
                            && place.prefixes().stream().allMatch(prefix -> prefix.without(closed).isEmpty()))) {
                return "the mesh has withdrawn that network behind " + host.name()
                        + ": see `meshd approve --help`";
            }
        }
        return null;
    }

    /** One pair of places, or one for each pair of their addresses if those differ. */
    private static Stream<List<Place>> byAddress(Reach reach, Place from, Place to, Ports ports) {
        Reach.Open open = reach.open(from, to);
        return open.each().and(ports).equals(open.some().and(ports))
                ? Stream.of(List.of(from, to))
                : from.addresses()
                        .flatMap(one -> to.addresses().filter(one::canSendTo).map(other -> List.of(one, other)));
    }

    static String ended(Party member) {
        return member.name() + (member.kind() == Party.Kind.INVITED
                ? " has no open invitation. Its rules wait for `meshd invite --name " + member.name() + "`"
                : Instant.EPOCH.equals(member.expires())
                        ? " or its host is on hold or has expired, so it has no access: see `meshd decisions`"
                        : " has expired at " + member.expires() + ", so it has no access");
    }

    /** Why each test fails that does. */
    private Map<Statement, String> failures(Policy of, Parties among) {
        Map<Statement, String> failures = new LinkedHashMap<>();
        List<Statement.Test> tests = of.all(Statement.Test.class);
        if (!tests.isEmpty()) {
            Reach reach = new Reach(of, among.with(expected), now);
            PolicyWords words = new PolicyWords(of, among, domain);
            tests.stream().flatMap(Statement::ranges).map(Statement.Test.class::cast)
                    .forEach(test -> Stream.ofNullable(reach.failure(test))
                            .forEach(failure -> failures.put(test, "the " + words.text(test) + " fails: " + failure)));
        }
        return failures;
    }

    /**
     * The tests that a change would fail. One that fails already, as after the removal of a host, prevents only further
     * access against it. Those who have expired count for that, because nothing is checked when they return.
     */
    List<String> newFailures(Policy after, Parties among) {
        Map<Statement, String> failed = failures(after, among);
        failed.keySet().removeAll(failures(policy, parties).keySet());
        List<Statement.Test> denials = after.all(Statement.Test.class).stream().filter(test -> !test.isAllowed())
                .flatMap(Statement::ranges).map(Statement.Test.class::cast).toList();
        if (!denials.isEmpty()) {
            Reach was = new Reach(policy, parties.with(expected), Instant.MIN);
            Reach is = new Reach(after, among.with(expected), Instant.MIN);
            for (Statement.Test test : denials) {
                Map<Reach.End, Ports> before = was.breaches(test);
                is.breaches(test).entrySet().stream()
                        .filter(one -> !before.getOrDefault(one.getKey(), Ports.NONE).containsAll(one.getValue()))
                        .findFirst().ifPresent(one -> failed.putIfAbsent(test, "the "
                                + new PolicyWords(after, among, domain).text(test) + " fails for "
                                + one.getKey().name()));
            }
        }
        return List.copyOf(failed.values());
    }

    /** Checks the further groups of a host or device, also against the tests, and returns their plain names. */
    List<String> groupsFor(PublicKey key, @Nullable String name, List<String> typed, PolicyCommands commands)
            throws DecisionRefused {
        List<String> groups = new ArrayList<>();
        for (String word : typed) {
            groups.add(PolicyEditor.valid(words(policy).newWord(word, true)));
        }
        if (!groups.isEmpty()) {
            // The first invitation makes its author an administrator.
            if (!parties.members().isEmpty()) {
                commands.requireAdministrator();
            }
            // It keeps the groups and rules of the one whose place it takes.
            Party former = parties.member(key) != null || name == null ? parties.member(key) : parties.member(name);
            Party next = former == null || former.kind() == Party.Kind.INVITED
                    ? Party.of(Party.Kind.INVITED, name == null ? "the new host" : name, key, null).in(groups)
                    : former.in(Stream.concat(former.groups().stream(), groups.stream()).toList());
            List<String> failed = newFailures(policy, parties.member(Objects.requireNonNull(next.key())) == null
                    ? parties.with(List.of(next))
                    : parties.of(parties.members().stream().map(one -> one.equals(former) ? next : one).toList()));
            if (!failed.isEmpty()) {
                throw new DecisionRefused("with these groups, " + failed.getFirst());
            }

        }
        return groups;
    }
}
