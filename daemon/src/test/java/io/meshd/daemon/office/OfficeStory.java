package io.meshd.daemon.office;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.trust.model.DecisionRefused;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Random commands of two administrators, with files of any age, partitions, new machines and a theft. After each step the
 * hosts must agree with the {@link OfficeModel}. In the end the administrators are lost, and a member takes over.
 */
public final class OfficeStory {
    private static final String HQ = OfficeModel.HQ;
    private static final String DESK = OfficeModel.DESK;
    /** The hosts that come and go by invitations for their names. */
    private static final List<String> NAMED = List.of("nas", "anna");
    private static final List<String> RANGES = List.of("tcp/22", "tcp/443", "tcp/22-631", "all");
    private static final Pattern RULE = Pattern
            .compile("\\[\\[allow]]\nfrom = \"(.*)\"\nto = \"(.*)\"\nports = \\[([^]]*)]\n");

    private record Saved(String text, OfficeModel shown, boolean isClosed) {}

    private final long seed;
    private final RandomGenerator random;
    private final OfficeHosts hosts;
    private final List<String> transcript = new ArrayList<>();
    private final List<Saved> files = new ArrayList<>();
    private final Set<Clause> fromFiles = new HashSet<>();
    /** For each revision, what the applied files with it have had. All are versions of a file without one. */
    private final Map<String, Set<Clause>> versions = new HashMap<>();
    private final Set<String> backups = new TreeSet<>();
    /** What each removed host had. */
    private final Map<String, OfficeModel> removed = new HashMap<>();
    private OfficeModel office = new OfficeModel();
    /** What the second administrator knows while it is cut off; else null. */
    private OfficeModel apart;
    /** The office at the time of the theft, until the stolen administrator is out; else null. */
    private OfficeModel beforeTheft;

    public OfficeStory(long seed, OfficeHosts hosts) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.hosts = hosts;
    }

    /** Sets up the office, and plays so many steps. A failure has all of them in its message. */
    public void play(int steps) {
        try {
            begin();
            for (int played = 0; played < steps;) {
                if (step()) {
                    compare();
                    played++;
                }
            }
            if (apart != null ? meet() : beforeTheft != null && endTheft()) {
                compare();
            }
            takeOver();
        } catch (AssertionError | DecisionRefused | RuntimeException e) {
            throw new AssertionError("story " + seed + ":\n  " + String.join("\n  ", transcript) + "\n=> " + e, e);
        }
    }

    private void begin() throws DecisionRefused {
        office.members.add(HQ);
        for (String host : List.of(DESK, "nas", "anna")) {
            happen(OfficeHosts.Occurrence.INVITE, host);
            happen(OfficeHosts.Occurrence.JOIN, host);
            office.members.add(host);
        }
        happen(OfficeHosts.Occurrence.MAKE_ADMINISTRATOR, DESK);
        happen(OfficeHosts.Occurrence.INVITE_FLEET, HQ);
        claim();
        for (String group : OfficeModel.GROUPS) {
            type(HQ, PolicyRequest.Action.GROUP_ADD, List.of(group));
        }
        files.add(new Saved(hosts.show(HQ).file(), office.copy(), false));
        type(HQ, PolicyRequest.Action.NAME_ADD, List.of(OfficeModel.WIKI, "nas"));
        type(HQ, PolicyRequest.Action.GROUP_ADD, List.of("staff", "anna"));
        type(HQ, PolicyRequest.Action.GROUP_ADD, List.of("servers", "nas"));
        type(HQ, PolicyRequest.Action.ALLOW, List.of("staff", "servers", "all"));
        office.edit(0, HQ, OfficeModel.union(Clause.rules("staff", "servers", OfficeModel.PORTS),
                Set.of(Clause.target(OfficeModel.WIKI, "nas"), Clause.member("staff", "anna"),
                        Clause.member("servers", "nas"))),
                Set.of());
        if (hosts.sites().isPresent()) {
            hosts.settle();
            command(HQ, PolicyRequest.Action.NAME_ADD, List.of(OfficeModel.VAULT, "nas"),
                    OfficeModel.union(office.clauses, Set.of(Clause.target(OfficeModel.VAULT, "nas"))));
            List<String> words = List.of(subject(office), name(), OfficeModel.HTTPS);
            command(HQ, PolicyRequest.Action.ALLOW, words, OfficeModel.union(office.clauses, rules(words)));
        }
        hosts.settle();
    }

    private <T> T pick(Collection<T> some) {
        return List.copyOf(some).get(random.nextInt(some.size()));
    }

    private OfficeModel of(String administrator) {
        return apart != null && administrator.equals(DESK) ? apart : office;
    }

    private void happen(OfficeHosts.Occurrence event, String machine) throws DecisionRefused {
        transcript.add(event + " " + machine);
        hosts.play(event, machine);
    }

    private PolicyChangeReport type(String at, PolicyRequest.Action action, List<String> words) throws DecisionRefused {
        transcript.add(at + "$ " + action + " " + (action == PolicyRequest.Action.APPLY ? words.getFirst() : words));
        return hosts.change(at, action, words);
    }

    /** Returns false if the chosen step cannot be typed now. */
    private boolean step() throws DecisionRefused {
        String at = office.members.contains(DESK) && random.nextBoolean() ? DESK : HQ;
        boolean isCalm = apart == null && beforeTheft == null;
        return switch (random.nextInt(30)) {
            case 0, 1, 2, 3, 4 -> allow(at);
            case 5, 6, 7, 8 -> disallow(at);
            case 9, 10, 11, 12 -> changeGroup(at);
            case 13, 14 -> moveName(at);
            case 15 -> save(at);
            case 16, 17, 18 -> apply(at);
            case 19, 20, 21 -> apart != null ? random.nextBoolean() && meet() : isCalm && part();
            case 22 -> beforeTheft == null && untrust(at);
            case 23 -> addByHq();
            case 24, 25 -> isCalm && renew(pick(NAMED));
            case 26 -> isCalm && (random.nextBoolean() ? expire(pick(NAMED)) : claim());
            case 27 -> isCalm && restore(pick(List.of(DESK, "nas", "anna")));
            case 28 -> isCalm && restartWithFullDisk(pick(NAMED));
            default -> beforeTheft != null ? endTheft() : isCalm && random.nextInt(3) == 0 && steal();
        };
    }

    private void compare() throws DecisionRefused {
        hosts.settle();
        for (String at : office.members.contains(DESK) ? List.of(HQ, DESK) : List.of(HQ)) {
            assertThat(Clause.shown(hosts.show(at))).as("the policy on %s", at)
                    .containsExactlyInAnyOrderElementsOf(of(at).clauses);
        }
        List<String> places = office.places().stream().filter(place -> apart == null || !place.equals(DESK)).toList();
        OfficeComparison.compare(office, hosts, places, OfficeModel.union(office.expired, Set.of(pick(places))));
    }

    private void comparePreview(OfficeModel before, OfficeModel after, PolicyChangeReport report) {
        OfficeComparison.compare(before, after, report);
        hosts.sites().ifPresent(_ -> OfficeComparison.compareSites(before, after, report));
    }

    // Commands.

    private boolean command(String at, PolicyRequest.Action action, List<String> words, Set<Clause> after)
            throws DecisionRefused {
        OfficeModel before = of(at).copy();
        if (after.equals(before.clauses)) {
            return false;
        }
        PolicyChangeReport report = type(at, action, words);
        of(at).edit(transcript.size(), at, after, Set.of());
        comparePreview(before, of(at), report);
        return true;
    }

    private String name() {
        return hosts.sites().isPresent() && random.nextBoolean() ? OfficeModel.VAULT : OfficeModel.WIKI;
    }

    private String subject(OfficeModel known) {
        String name = name();
        return switch (random.nextInt(hosts.sites().isPresent() ? 13 : 10)) {
            case 0 -> "all";
            case 1 -> pick(List.of(OfficeModel.LAN, OfficeModel.IN_LAN.getFirst()));
            case 2, 10, 11, 12 -> known.clauses.stream().anyMatch(one -> one.names(name)) ? name : "all";
            case 3, 4, 5 -> pick(OfficeModel.GROUPS);
            default -> pick(known.members);
        };
    }

    private boolean allow(String at) throws DecisionRefused {
        List<String> words = List.of(subject(of(at)), subject(of(at)), pick(RANGES));
        return command(at, PolicyRequest.Action.ALLOW, words, OfficeModel.union(of(at).clauses, rules(words)));
    }

    private static Set<Clause> rules(List<String> words) {
        return Clause.rules(words.get(0), words.get(1), OfficeModel.ports(words.subList(2, words.size())));
    }

    private List<Clause> all(String at, Clause.Kind kind) {
        return of(at).clauses.stream().filter(one -> one.kind() == kind).sorted(Comparator.comparing(Clause::toString))
                .toList();
    }

    private boolean disallow(String at) throws DecisionRefused {
        if (all(at, Clause.Kind.RULE).isEmpty()) {
            return false;
        }
        Clause rule = pick(all(at, Clause.Kind.RULE));
        List<String> words = List.of(rule.first(), rule.second(), pick(RANGES));
        return command(at, PolicyRequest.Action.DISALLOW, words, OfficeModel.minus(of(at).clauses, rules(words)));
    }

    private boolean changeGroup(String at) throws DecisionRefused {
        List<Clause> present = all(at, Clause.Kind.MEMBER);
        boolean adds = present.isEmpty() || random.nextBoolean();
        Clause one = adds ? Clause.member(pick(OfficeModel.GROUPS), pick(of(at).members)) : pick(present);
        return command(at, adds ? PolicyRequest.Action.GROUP_ADD : PolicyRequest.Action.GROUP_REMOVE,
                List.of(one.first(), one.second()),
                adds ? OfficeModel.union(of(at).clauses, Set.of(one)) : OfficeModel.minus(of(at).clauses, Set.of(one)));
    }

    private boolean moveName(String at) throws DecisionRefused {
        String target = random.nextInt(4) == 0 ? OfficeModel.IN_LAN.getFirst() : pick(of(at).members);
        String name = name();
        Set<Clause> former = all(at, Clause.Kind.TARGET).stream().filter(one -> one.names(name))
                .collect(Collectors.toSet());
        return command(at, PolicyRequest.Action.NAME_ADD, List.of(name, target),
                OfficeModel.union(OfficeModel.minus(of(at).clauses, former), Set.of(Clause.target(name, target))));
    }

    // Files.

    private boolean save(String at) throws DecisionRefused {
        files.add(new Saved(hosts.show(at).file(), of(at).copy(), true));
        PolicyChangeReport report = type(at, PolicyRequest.Action.APPLY,
                List.of("file" + (files.size() - 1) + ", just shown", files.getLast().text));
        assertThat(List.of(report.added(), report.removed(), report.effects().withheld())).allMatch(List::isEmpty);
        return true;
    }

    private boolean apply(String at) throws DecisionRefused {
        int number = random.nextInt(files.size());
        Saved file = files.get(number);
        OfficeModel before = of(at).copy();
        if (!file.shown.since(before).isEmpty() || !file.shown.invited.isEmpty()
                || file.shown.members.stream()
                        .anyMatch(one -> !before.members.contains(one) && !removed.containsKey(one))) {
            return false;
        }
        List<MatchResult> rules = RULE.matcher(file.text).results().toList();
        String name = "file" + number + " at " + transcript.size();
        String text = file.text;
        Outcome outcome = Outcome.ofFile(before, file.shown, Set.of(), Set.of());
        Set<Clause> dropped = Set.of();
        Set<Clause> written = Set.of();
        int edit = random.nextInt(5);
        if (edit == 0) {
            name += " without its revision";
            text = text.substring(text.indexOf('\n'));
            outcome = Outcome.ofFileWithoutRevision(before, file.shown, fromFiles);
        } else if (edit == 1 && !rules.isEmpty()) {
            MatchResult rule = pick(rules);
            name += " without " + rule.group(1) + " to " + rule.group(2);
            text = text.replace(rule.group(), "");
            dropped = rules(List.of(rule.group(1), rule.group(2), "all")).stream().filter(file.shown.clauses::contains)
                    .collect(Collectors.toSet());
            outcome = Outcome.ofFile(before, file.shown, dropped, Set.of());

        } else if (edit <= 3 && file.isClosed) {
            List<String> words = List.of(subject(file.shown), subject(file.shown), pick(RANGES));
            name += " with " + String.join(" ", words).replace('/', '_');
            text += "\n[[allow]]\nfrom = \"%s\"\nto = \"%s\"\nports = \"%s\"\n".formatted(words.toArray());
            written = OfficeModel.minus(rules(words), file.shown.clauses);
            outcome = Outcome.ofFile(before, file.shown, Set.of(), written);
        }
        PolicyChangeReport report = type(at, PolicyRequest.Action.APPLY, List.of(name, text));
        assertThat(hosts.show(at).closed()).as("the mesh is closed").isTrue();
        String revision = edit == 0 ? "" : text.substring(0, text.indexOf('('));
        Set<Clause> listed = OfficeModel.union(OfficeModel.minus(file.shown.clauses, dropped), written);
        if (report.effects().ambiguous()) {
            assertThat(edit == 0 || versions.containsKey(revision)).as("the file has other versions").isTrue();
            outcome = new Outcome(before.clauses, before.clauses, Set.of());
        }
        // A file may remove what its other versions have.
        adopt(at,
                new Outcome(
                        OfficeModel.minus(outcome.sure(),
                                OfficeModel.minus(versions.getOrDefault(revision, Set.of()), listed)),
                        outcome.possible(), outcome.closed()),
                Set.of());
        Stream.of(revision, "").forEach(key -> versions.merge(key, listed, OfficeModel::union));
        fromFiles.addAll(OfficeModel.minus(of(at).clauses, before.clauses));
        if (report.applied()) {
            comparePreview(before, of(at), report);
        }
        return true;
    }

    private void adopt(String at, Outcome outcome, Set<String> ended) throws DecisionRefused {
        Set<Clause> shown = Clause.shown(hosts.show(at));
        outcome.check(of(at), shown);
        of(at).edit(transcript.size(), at, shown, ended);
    }

    // Partitions and thefts.

    private boolean part() throws DecisionRefused {
        if (!office.members.contains(DESK)) {
            return false;
        }
        happen(OfficeHosts.Occurrence.CUT_OFF, DESK);
        apart = office.copy();
        return true;
    }

    private boolean meet() throws DecisionRefused {
        happen(OfficeHosts.Occurrence.RECONNECT, DESK);
        hosts.settle();
        Map<String, Set<Clause>> added = new TreeMap<>();
        for (String at : List.of(HQ, DESK)) {
            added.put(at, of(at).since(of(at.equals(HQ) ? DESK : HQ)).stream().flatMap(edit -> edit.added().stream())
                    .filter(of(at).clauses::contains).collect(Collectors.toSet()));
        }
        Outcome outcome = Outcome.ofMeeting(office, apart);
        List<OfficeModel.Edit> news = apart.since(office);
        news.forEach(edit -> Stream.of(office.members, office.invited, office.expired)
                .forEach(some -> some.removeAll(edit.ended())));
        // A machine that is gone takes with it also what the other side has closed for it meanwhile.
        Set<String> gone = office.since(apart).stream().flatMap(edit -> edit.ended().stream())
                .collect(Collectors.toSet());
        news.forEach(edit -> office.edits.add(new OfficeModel.Edit(edit.number(), edit.author(), edit.removed(),
                edit.added(), edit.closed().stream().filter(one -> gone.stream().noneMatch(one::names))
                        .collect(Collectors.toSet()),
                edit.ended())));
        apart = null;
        Set<Clause> shown = Clause.shown(hosts.show(HQ));
        outcome.check(office, shown);
        Set<Clause> lost = new HashSet<>();
        added.forEach((at, own) -> {
            if (lost.addAll(OfficeModel.minus(own, shown))) {
                assertThat(hosts.warnings(at)).as("warnings of %s, which has lost %s", at, lost)
                        .anyMatch(warning -> warning.contains("overruled"));
            }
        });
        office.edits.add(new OfficeModel.Edit(transcript.size(), "", lost, Set.of(), Set.of(), Set.of()));
        office.clauses.clear();
        office.clauses.addAll(shown);
        return true;
    }

    private boolean steal() throws DecisionRefused {
        if (!office.members.contains(DESK)) {
            return false;
        }
        happen(OfficeHosts.Occurrence.STEAL, DESK);
        beforeTheft = office.copy();
        return true;
    }

    private boolean endTheft() throws DecisionRefused {
        boolean isDated = random.nextInt(3) > 0;
        happen(isDated ? OfficeHosts.Occurrence.END_THEFT : OfficeHosts.Occurrence.END_UNDATED_THEFT, DESK);
        removed.put(DESK, office.copy());
        Outcome outcome = isDated ? Outcome.ofTheft(office, beforeTheft) : Outcome.ofUndatedTheft(office);
        beforeTheft = null;
        Set<Clause> before = Set.copyOf(office.clauses);
        adopt(HQ, outcome, Set.of(DESK));
        // Without a time, an old file is how the owner confirms what is void.
        office.edits.add(new OfficeModel.Edit(transcript.size(), "",
                isDated ? Set.of() : OfficeModel.minus(before, office.clauses), Set.of(), Set.of(), Set.of()));
        return true;
    }

    // The loss of the administrators.

    /** The successor misses the last changes. The others must not lose these, whenever they move. */
    private void takeOver() throws DecisionRefused {
        List<String> survivors = Stream.of("nas", "anna", OfficeModel.JOB)
                .filter(host -> office.places().contains(host) && !office.expired.contains(host))
                .collect(Collectors.toCollection(ArrayList::new));
        if (survivors.size() < 2) {
            return;
        }
        Collections.shuffle(survivors, random);
        String successor = survivors.getFirst();
        happen(OfficeHosts.Occurrence.CUT_OFF, successor);
        boolean isBehind = false;
        for (int left = random.nextInt(4); left > 0; left--) {
            isBehind |= random.nextBoolean() ? disallow(HQ) : random.nextBoolean() ? changeGroup(HQ) : moveName(HQ);
        }
        hosts.settle();
        happen(OfficeHosts.Occurrence.LOSE, HQ);
        happen(OfficeHosts.Occurrence.LOSE, DESK);
        happen(OfficeHosts.Occurrence.TAKE_OVER, successor);
        happen(OfficeHosts.Occurrence.RECONNECT, successor);
        if (isBehind) {
            assertThatThrownBy(() -> happen(OfficeHosts.Occurrence.MOVE, survivors.getLast()))
                    .hasMessageContaining("hq changed the policy");
            happen(OfficeHosts.Occurrence.UPDATE_TAKEOVER, successor);
        }
        for (String host : survivors.subList(1, survivors.size())) {
            hosts.settle();
            OfficeComparison.compare(office, hosts, survivors, Set.of());
            happen(OfficeHosts.Occurrence.MOVE, host);
        }
        happen(OfficeHosts.Occurrence.RETURN, HQ);
        type(HQ, PolicyRequest.Action.ALLOW, List.of("all", "all", "all"));
        hosts.settle();
        OfficeComparison.compare(office, hosts, survivors, Set.of());
        hosts.assertOpen(HQ, survivors.stream().collect(Collectors.toMap(host -> host, _ -> Set.of())));
        office.edit(transcript.size(), successor, office.clauses,
                OfficeModel.union(office.invited, Set.of(HQ, DESK, OfficeModel.PHONE)));
        assertThat(Clause.shown(hosts.show(successor))).as("the policy on %s", successor)
                .containsExactlyInAnyOrderElementsOf(office.clauses);
    }

    // Machines.

    private boolean untrust(String at) throws DecisionRefused {
        String member = pick(of(at).members);
        if (List.of(HQ, DESK).contains(member) || of(at).invited.contains(member) || !office.members.contains(member)
                || (apart != null && !apart.members.contains(member)) || hasChangedApart(member)) {
            return false;
        }
        transcript.add(at + "$ UNTRUST " + member);
        hosts.untrust(at, member);
        // Concurrent changes make it open what a later machine inherits.
        removed.put(member, apart == null && !office.expired.contains(member) ? office.copy() : null);
        of(at).edit(transcript.size(), at, of(at).clauses, Set.of(member));
        return true;
    }

    /** Whether the two sides mean different machines by a name. */
    private boolean hasChangedApart(String member) {
        return apart != null && Stream.of(office.since(apart), apart.since(office)).flatMap(List::stream)
                .anyMatch(edit -> edit.ended().contains(member));
    }

    private boolean addByHq() throws DecisionRefused {
        String member = pick(List.of(OfficeModel.JOB, OfficeModel.PHONE));
        if (hasChangedApart(member) || !office.members.add(member)) {
            return false;
        }
        boolean isJob = member.equals(OfficeModel.JOB);
        happen(isJob ? OfficeHosts.Occurrence.JOIN_FLEET : OfficeHosts.Occurrence.ADD_DEVICE, member);
        office.edit(transcript.size(), HQ,
                OfficeModel.union(office.clauses, Set.of(Clause.member(isJob ? "ci" : "staff", member))), Set.of());
        return true;
    }

    /** A new machine inherits only by {@code --replace}. A second invitation keeps the rules of the first. */
    private boolean renew(String host) throws DecisionRefused {
        if (office.expired.contains(host)) {
            return false;
        }
        backups.remove(host);
        if (office.invited.contains(host)) {
            boolean joins = random.nextInt(3) > 0 && office.invited.remove(host);
            happen(joins ? OfficeHosts.Occurrence.JOIN : OfficeHosts.Occurrence.INVITE, host);
        } else if (office.members.contains(host) || (removed.get(host) != null && random.nextBoolean())) {
            happen(OfficeHosts.Occurrence.REPLACE, host);
            happen(OfficeHosts.Occurrence.JOIN, host);
            if (office.members.add(host)) {
                inherit(host, removed.get(host));
            }
        } else {
            happen(OfficeHosts.Occurrence.INVITE, host);
            office.members.add(host);
            office.invited.add(host);
        }
        return true;
    }

    /** The machine gets what the removed one had, except a name that has moved, and rules with those that are gone. */
    private void inherit(String host, OfficeModel then) throws DecisionRefused {
        List<OfficeModel.Edit> since = office.since(then);
        List<String> moved = since.stream().flatMap(edit -> edit.added().stream())
                .filter(one -> one.kind() == Clause.Kind.TARGET).map(Clause::first).toList();
        Set<Clause> had = then.clauses.stream()
                .filter(one -> one.names(host) && !(moved.contains(one.first()) && one.kind() == Clause.Kind.TARGET))
                .collect(Collectors.toSet());
        Set<String> others = office.edits.stream().flatMap(edit -> edit.ended().stream())
                .filter(one -> !one.equals(host))
                .collect(Collectors.toSet());
        Set<Clause> ofOthers = office.edits.stream().flatMap(edit -> edit.removed().stream())
                .filter(one -> one.names(host) && others.stream().anyMatch(one::names)).collect(Collectors.toSet());
        Set<Clause> possible = OfficeModel.union(office.clauses, OfficeModel.union(had, ofOthers));
        // The move of a stolen administrator may be void.
        if (!office.members.contains(DESK)) {
            then.clauses.stream().filter(one -> one.kind() == Clause.Kind.TARGET && one.names(host))
                    .forEach(possible::add);
        }
        adopt(HQ, new Outcome(OfficeModel.union(office.clauses, OfficeModel.minus(had, ofOthers)), possible, Set.of()),
                Set.of());
    }

    private boolean expire(String host) throws DecisionRefused {
        if (!office.places().contains(host)) {
            return false;
        }
        boolean extendsIt = office.expired.remove(host) || !office.expired.add(host);
        happen(extendsIt ? OfficeHosts.Occurrence.EXTEND : OfficeHosts.Occurrence.EXPIRE, host);
        return true;
    }

    private boolean claim() throws DecisionRefused {
        office.hasLan = !office.hasLan;
        happen(office.hasLan ? OfficeHosts.Occurrence.CLAIM_LAN : OfficeHosts.Occurrence.UNCLAIM_LAN, HQ);
        return true;
    }

    private boolean restore(String host) throws DecisionRefused {
        if (!office.places().contains(host)) {
            return false;
        }
        happen(backups.add(host) ? OfficeHosts.Occurrence.BACK_UP : OfficeHosts.Occurrence.RESTORE, host);
        return true;
    }

    /** The host must refuse at once, before it hears from a peer. */
    private boolean restartWithFullDisk(String host) throws DecisionRefused {
        if (!office.places().contains(host) || office.expired.contains(host)) {
            return false;
        }
        happen(OfficeHosts.Occurrence.FILL_DISK, host);
        boolean _ = disallow(HQ);
        hosts.settle();
        happen(OfficeHosts.Occurrence.RESTART, host);
        OfficeComparison.compare(office, hosts, office.places(), Set.of());
        return true;
    }
}
