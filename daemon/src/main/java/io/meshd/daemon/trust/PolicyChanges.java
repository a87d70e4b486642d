package io.meshd.daemon.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.PolicyFile;
import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.identity.Digests;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.AccessChange;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.FileMerge;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Says what a change of the policy would do, and makes it. An instance serves one request. */
final class PolicyChanges {

    private static final int BASIS_BYTES = 8;

    private final PolicyCommands commands;
    private final PolicyView view;
    private final Policy policy;
    private final PolicyRequest request;
    private final Function<LogEntry, String> decisions;
    private final List<String> notes = new ArrayList<>();
    private @Nullable FileMerge file;

    /** {@code decisions} says who has made a decision, and when. */
    PolicyChanges(PolicyCommands commands, PolicyView view, PolicyRequest request,
            Function<LogEntry, String> decisions) {
        this.commands = commands;
        this.view = view;
        this.policy = view.policy;
        this.request = request;
        this.decisions = decisions;
    }

    /** Says what the request changes, and signs that if the request has the {@code basis} of this answer. */
    PolicyChangeReport change() throws DecisionRefused {
        commands.requireAdministrator();
        Policy after = wanted();
        commands.requireLasting(after.minus(policy));
        Parties parties = view.parties.with(view.expected);
        List<String> added = texts(after.minus(policy), after);
        List<String> removed = texts(policy.minus(after), policy);
        List<AccessChange> changes = AccessChange.between(policy, after, parties, view.now);
        List<PolicyChangeReport.Access> access = changes.stream()
                .sorted(Comparator.comparing(AccessChange::isGain).reversed())
                .map(PolicyChanges::access).toList();
        boolean closes = after.isClosed() && !policy.isClosed();
        List<String> failed = view.newFailures(after, view.parties);

        String lockOut = lockOut(after);
        after.minus(policy).stream().flatMap(Statement::keys).distinct().map(parties::member)
                .filter(member -> member != null && member.isExpired(view.now)).map(PolicyView::ended)
                .forEach(notes::add);

        if (!access.isEmpty()) {
            notes.addAll(view.notes);
        }
        String basis = HexFormat.of().formatHex(
                Digests.sha256(List.of(added, removed, access).toString().getBytes(UTF_8)), 0, BASIS_BYTES);
        boolean isApplied = basis.equals(request.basis()) && failed.isEmpty() && lockOut == null
                && (file == null || !file.isAmbiguous());
        if (isApplied) {
            commands.amend(policy, after, file == null ? null : file.note());
        }
        return new PolicyChangeReport(added, removed, closes, access.stream().limit(PolicyView.LINES_MAX).toList(),
                Math.max(0, access.size() - PolicyView.LINES_MAX), failed, lockOut, basis,
                isApplied,
                after.isClosed() ? view.earlierHosts(commands) : List.of(), null,
                new PolicyChangeReport.Effects(policy.isClosed() && !after.isClosed(), hasUnnamedGain(changes),
                        closes ? kept(after, parties) : List.of(), withheld(after), file != null && file.isAmbiguous(),
                        notes));
    }

    private List<String> texts(List<Statement> statements, Policy of) {
        return statements.stream().flatMap(Statement::ranges).map(view.words(of)::text).toList();
    }

    static PolicyChangeReport.Access access(AccessChange change) {
        return new PolicyChangeReport.Access(change.isGain(), change.fromNames(), change.toNames(),
                change.ports().toString());
    }

    /** What remains of an open mesh. */
    private List<PolicyChangeReport.Access> kept(Policy after, Parties parties) {
        return AccessChange.between(new Policy(List.of(new Statement.Closed())), after, parties, view.now).stream()
                .limit(PolicyView.LINES_MAX).map(PolicyChanges::access).toList();
    }

    /** A rule and a group name what they open, except the hosts in a network. */
    private boolean hasUnnamedGain(List<AccessChange> changes) {
        boolean isNamed = request.action() == PolicyRequest.Action.GROUP_ADD
                || request.action() == PolicyRequest.Action.ALLOW;
        return changes.stream().filter(AccessChange::isGain).anyMatch(gain -> isNamed
                ? gain.to().stream().anyMatch(Place::isOtherAddress)
                : request.action() != PolicyRequest.Action.NAME_FORWARD);
    }

    private List<String> withheld(Policy after) {
        return file == null
                ? List.of()
                : file.withheld().stream().limit(PolicyView.LINES_MAX)
                        .map(one -> "the file would " + (one.isRemoval() ? "remove \"" : "add \"")
                                + view.words(after.with(List.of(one.statement()))).text(one.statement())
                                + "\", against "
                                + decisions.apply(one.because()))
                        .toList();
    }

    private Policy wanted() throws DecisionRefused {
        PolicyEditor editor = new PolicyEditor(policy, view.words(policy));
        String first = request.words().getFirst();
        List<String> rest = request.words().subList(1, request.words().size());
        return switch (request.action()) {
            case ALLOW -> editor.allow(first, rest.getFirst(), rest.getLast());
            case DISALLOW -> disallowed(editor.disallow(first, rest.getFirst(), rest.getLast()), first, rest);
            case GROUP_ADD -> editor.addToGroup(first, rest);
            case GROUP_REMOVE -> removed(editor.removeFromGroup(first, rest), first, rest);
            case NAME_ADD -> editor.addName(first, rest);
            case NAME_FORWARD -> editor.forward(first, rest, view.domain);
            case NAME_REMOVE -> editor.removeName(first);
            case FORGET -> editor.forget(first);
            case APPLY -> applied(first, rest.getFirst());
            case SHOW, WHY, TABLE, ABOUT -> policy;
        };
    }

    private Policy applied(String name, String text) throws DecisionRefused {
        List<Party> removed = commands.removedHosts();
        PolicyFile.Content content = switch (PolicyFile.read(text, policy, asNamedIn(text), removed, view.domain)) {
            case Parsed.Valid(PolicyFile.Content read) -> read;
            case Parsed.Invalid<PolicyFile.Content>(var faults) -> throw new DecisionRefused(faults.stream()
                    .map(fault -> name + ":" + (fault.line() == 0 ? "" : fault.line() + ":") + " " + fault.message())
                    .collect(Collectors.joining("\n")));
        };
        content.absent()
                .forEach(host -> notes.add(host + " was removed from the mesh, so what the file says about it has no "
                        + "effect"
                        + (removed.stream().anyMatch(one -> one.kind() == Party.Kind.HOST && one.name().equals(host))
                                ? ". `meshd invite --replace " + host + "` gives its place to a new machine"
                                : "")));
        file = commands.merge(text, content.policy(), content.isListed(), view.parties.with(view.expected),
                request.undoing());
        return file.policy();
    }

    /** A file means the host that had a name when it was written, also if another one has it now. */
    private Parties asNamedIn(String text) throws DecisionRefused {
        Map<PublicKey, String> former = commands.formerNames(text);
        List<Party> members = new ArrayList<>();
        for (Party member : view.parties.members()) {
            String was = former.get(member.key());
            if (was == null) {
                members.add(member);
            } else {
                members.addFirst(member.named(was));
                notes.add(was + " in the file means the host that is " + member.name() + " now: write that name there");
            }
        }
        return view.parties.of(members);
    }

    /** Refuses to end a membership that an invitation gives, because no statement can. */
    private Policy removed(Policy after, String typed, List<String> members) throws DecisionRefused {
        String group = ((Subject.Group) PolicyEditor.valid(view.words(policy).subject(typed))).name();
        List<PublicKey> keys = new ArrayList<>();
        for (String member : members) {
            keys.add(PolicyEditor.valid(view.words(policy).member(member)).key());
        }
        for (Party party : view.parties.with(view.expected).members()) {
            if (party.groups().contains(group) && (keys.isEmpty() || keys.contains(party.key()))) {
                throw new DecisionRefused(party.name() + " is in " + group + " by its invitation: see `meshd invite "
                        + "list`, and cancel that or untrust the host");
            }
        }
        return after;
    }

    /** Says if the access that the command names goes on, and refuses a command that changes nothing then. */
    private Policy disallowed(Policy after, String from, List<String> rest) throws DecisionRefused {
        String rules = view.why(after, from, rest.getFirst(), rest.getLast()).pairs().stream()
                .flatMap(pair -> pair.rules().stream()).distinct().map(rule -> '"' + rule.text() + '"')
                .collect(Collectors.joining(", "));
        if (after.equals(policy) && (!policy.isClosed() || !rules.isEmpty())) {
            throw new DecisionRefused("there is no such rule, and " + (policy.isClosed()
                    ? "that access comes from " + rules + ": change that rule or its groups"
                    : "a mesh without rules is open: `meshd allow` makes the first one, which closes all else"));
        }
        if (!rules.isEmpty()) {
            notes.add("some of that access goes on, by " + rules);
        }
        return after;
    }

    /** Says what the operator loses, if the connection over which the command came ends; else null. */
    private @Nullable String lockOut(Policy after) {
        PolicyRequest.Session session = request.session();
        if (session == null) {
            return null;
        }
        Reach was = new Reach(policy, view.parties, view.now);
        Place from = was.at(session.from());
        Place to = was.at(session.to());
        int port = Ports.number(ServiceRules.Protocol.TCP, session.port());
        boolean isOverMesh = (from.party().key() != null || to.party().key() != null)
                && !view.self.equals(from.party().key());
        return isOverMesh && was.open(from, to).some().contains(port)
                && !new Reach(after, view.parties, view.now).open(from, to).some().contains(port)
                        ? from.name() + " " + to.name() + " tcp/" + session.port()
                        : null;
    }
}
