package io.meshd.daemon.trust;

import io.meshd.control.Texts;
import io.meshd.control.policy.ReachReport;
import io.meshd.identity.NaturalOrder;
import io.meshd.identity.PublicKey;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.ReachTable;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Chooses rows and columns of the table of who reaches whom, and puts it into words. An instance makes one report. */
final class ReachReports {
    /** A larger table is not read, but searched. */
    static final int HEADINGS_MAX = 40;
    /** The cell from all to all would have every rule. */
    private static final int CELL_RULES_MAX = 12;
    private static final List<String> KINDS = List.of("group", "name", "host", "device", "invited", "network",
            "internet", "all");

    private final Policy policy;
    private final Parties parties;
    private final PolicyWords words;
    private final Instant now;
    private final Reach reach;
    private final Map<List<Subject>, Statement.Allow> written = new HashMap<>();
    private final Map<Statement.Allow, Integer> places = new LinkedHashMap<>();

    private record Chosen(List<Subject> shown, int omitted) {}

    ReachReports(Policy policy, Parties parties, PolicyWords words, Instant now) {
        this.policy = policy;
        this.parties = parties;
        this.words = words;
        this.now = now;
        this.reach = new Reach(policy, parties, now);
        policy.rules().forEach(rule -> written.put(List.of(rule.from(), rule.to()), rule));
    }

    /** The table of the sources and destinations that these texts find. */
    ReachReport report(String from, String to) {
        Chosen sources = choose(words.plain(from), true);
        Chosen destinations = choose(words.plain(to), false);
        ReachTable table = new ReachTable(reach);
        List<List<ReachReport.Cell>> cells = sources.shown.stream()
                .map(source -> destinations.shown.stream().map(one -> cell(table, source, one)).toList()).toList();
        return new ReachReport(axis(sources), axis(destinations), cells,
                places.keySet().stream()
                        .map(rule -> new ReachReport.Rule(words.word(rule.from()), words.word(rule.to()),
                                rule.ports().words(), !rule.equals(written.get(List.of(rule.from(), rule.to())))))
                        .toList());
    }

    private ReachReport.Cell cell(ReachTable table, Subject from, Subject to) {
        ReachTable.Cell cell = table.cell(from, to);
        List<Statement.Allow> rules = Stream
                .concat(Stream.ofNullable(written.get(List.of(from, to))), cell.rules().stream()).distinct().toList();
        return new ReachReport.Cell(cell.ports().words(), cell.partly().words(),
                rules.stream().limit(CELL_RULES_MAX).map(rule -> places.computeIfAbsent(rule, _ -> places.size()))
                        .toList(),
                Math.max(0, rules.size() - CELL_RULES_MAX), cell.isSelf());
    }

    /** The limit keeps what the text names exactly, then what rules name. The order does not depend on the rules. */
    private Chosen choose(String text, boolean isSource) {
        Set<Subject> ruled = written.values().stream().map(rule -> isSource ? rule.from() : rule.to())
                .collect(Collectors.toSet());
        Subject exact = (isSource ? words.source(text) : words.subject(text)).orNull();
        Stream<Subject> known = Stream.of(policy.groups().stream().map(Subject.Group::new),
                policy.names().keySet().stream().map(Subject.Name::new),
                Stream.of(new Subject.Internet(), new Subject.All()),
                parties.members().stream().flatMap(member -> member.networks().stream()).map(Subject.Network::new),
                parties.members().stream().filter(member -> !member.isExpired(now))
                        .sorted(Comparator.comparing(Party::name, NaturalOrder.INSTANCE))
                        .map(member -> new Subject.Host(Objects.requireNonNull(member.key()))),
                ruled.stream().filter(Subject.Network.class::isInstance).sorted(Comparator.comparing(words::word)))
                .flatMap(some -> some);
        List<Subject> found = Stream.concat(Stream.ofNullable(exact), known
                .filter(one -> !(isSource && one instanceof Subject.Internet))
                .filter(one -> text.isEmpty() ? ruled.contains(one) || isUsual(one, isSource) : matches(one, text))
                .sorted(Comparator.comparing(one -> !ruled.contains(one)))).distinct().toList();
        Comparator<Subject> order = Comparator
                .comparingInt((Subject one) -> one.equals(exact) ? -1 : KINDS.indexOf(kind(one)))
                .thenComparing(words::word, NaturalOrder.INSTANCE);
        return new Chosen(found.stream().limit(HEADINGS_MAX).sorted(order).toList(),
                Math.max(0, found.size() - HEADINGS_MAX));
    }

    /** A group stands for its members, and names are those of services. */
    private boolean isUsual(Subject subject, boolean isSource) {
        return !(isSource && subject instanceof Subject.Name)
                && member(subject).allMatch(member -> policy.groupsOf(member).isEmpty());
    }

    private boolean matches(Subject subject, String text) {
        return words.word(subject).contains(text) || member(subject)
                .flatMap(one -> Stream.concat(policy.groupsOf(one).stream(), one.addresses().stream().map(Party::text)))
                .anyMatch(text::equals);
    }

    private Stream<Party> member(Subject subject) {
        return subject instanceof Subject.Host(PublicKey key) ? Stream.ofNullable(parties.member(key)) : Stream.empty();
    }

    private ReachReport.Axis axis(Chosen chosen) {
        return new ReachReport.Axis(
                chosen.shown.stream().map(one -> new ReachReport.Heading(words.word(one), kind(one))).toList(),
                chosen.omitted);
    }

    private String kind(Subject subject) {
        return switch (subject) {
            case Subject.All _ -> "all";
            case Subject.Internet _ -> "internet";
            case Subject.Group _ -> "group";
            case Subject.Name _ -> "name";
            case Subject.Network _ -> "network";
            case Subject.Host _ -> Texts.constant(member(subject).findFirst().orElseThrow().kind());
        };
    }
}
