package io.meshd.config;

import io.meshd.identity.Fault;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Suggestion;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.PolicyText;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.toml.TomlMapper;

/**
 * Reads the file of {@code meshd policy apply}. Its rules and tests replace the present ones. Groups that it does not
 * list stay as they are, because hosts join them by invitation; so do names and domains if it has no table for them.
 */
public final class PolicyFile {

    private static final int FAULTS_MAX = 20;
    private static final List<String> TABLES = List.of("default", "groups", "names", "forward", "allow", "test");

    private final KeyLines lines;
    private final Policy present;
    private final Parties parties;
    private final Parties withRemoved;
    private final String domain;
    private final Set<String> listedGroups = new HashSet<>();
    private final Set<String> names = new HashSet<>();
    private final List<Fault> faults = new ArrayList<>();
    private final Set<Statement> statements = new LinkedHashSet<>();

    private PolicyFile(String text, Policy present, Parties parties, List<Party> removed, String domain) {
        this.lines = KeyLines.scan(text);
        this.present = present;
        this.parties = parties;
        this.withRemoved = parties.with(removed);
        this.domain = domain;
    }

    /**
     * What a file says.
     *
     * @param policy   the present one with all of the file applied
     * @param isListed tells the statements of which the file says whether they are in force
     * @param absent   the names of removed hosts in it; their statements are left out
     */
    public record Content(Policy policy, Predicate<Statement> isListed, List<String> absent) {}

    /**
     * Returns the content, or the errors with their lines.
     *
     * @param removed the hosts that a word means if it has no other meaning
     */
    public static Parsed<Content> read(String text, Policy present, Parties parties, List<Party> removed,
            String domain) {
        if (text.lines().map(String::strip).filter(line -> !line.isEmpty() && !line.startsWith("//")).limit(1)
                .anyMatch(line -> line.startsWith("{"))) {
            return Parsed.invalid("expected TOML, found JSON: `meshd policy show` prints the form, and "
                    + "docs/coming-from.md compares it with Tailscale's");
        }
        JsonNode root;
        try {
            root = new TomlMapper().readTree(text);
        } catch (JacksonException e) {
            Problem problem = ConfigLoader.syntaxProblem(null, text, e);
            return new Parsed.Invalid<>(List.of(new Fault(problem.line(), problem.message())));
        }
        if (root.isEmpty()) {
            // As a failed `meshd policy show > FILE` leaves it.
            return Parsed.invalid("the file is empty. To close everything, write default = \"deny\"");
        }
        PolicyFile file = new PolicyFile(text, present, parties, removed, domain);
        file.read(root);
        return file.faults.isEmpty()
                ? Parsed.valid(file.content(root))
                : new Parsed.Invalid<>(
                        file.faults.stream().sorted(Comparator.comparingInt(Fault::line)).limit(FAULTS_MAX).toList());
    }

    private Content content(JsonNode root) {
        Predicate<PublicKey> isAbsent = key -> parties.member(key) == null;
        return new Content(new Policy(statements).without(one -> one.keys().anyMatch(isAbsent)),
                statement -> switch (statement) {
                    case Statement.InGroup in -> listedGroups.contains(in.group());
                    case Statement.Name _ -> root.has("names");
                    case Statement.Forward _ -> root.has("forward");
                    default -> true;
                },
                statements.stream().flatMap(Statement::keys).filter(isAbsent).map(withRemoved::member)
                        .filter(Objects::nonNull)
                        .map(Party::name).distinct().toList());
    }

    private void read(JsonNode root) {
        requireKnown(root, "", TABLES);
        String mode = root.path("default").asString("deny").strip().toLowerCase(Locale.ROOT);
        if (mode.equals("deny")) {
            statements.add(new Statement.Closed());
        } else if (!mode.equals("allow")) {
            fault("default", "default must be \"deny\" or \"allow\"");
        }
        statements.addAll(present.all(Statement.Device.class));

        PolicyWords known = new PolicyWords(present, parties, domain);
        groups(table(root, "groups"), known);
        if (root.has("names")) {
            PolicyWords words = new PolicyWords(new Policy(statements).groups(), present.names().keySet(), parties,
                    domain);
            table(root, "names").forEach((key, targets) -> each("names." + key, words.newWord(key, false),
                    name -> {
                        names.add(name);
                        values("names." + key, targets, new PolicyWords(present, withRemoved, domain)::target)
                                .forEach(target -> statements.add(new Statement.Name(name, target)));
                    }));
        } else {
            names.addAll(present.names().keySet());
            statements.addAll(present.all(Statement.Name.class));
        }
        if (root.has("forward")) {
            table(root, "forward").forEach((key, servers) -> each("forward." + key, PolicyEditor.domain(key, domain),
                    name -> values("forward." + key, servers, PolicyEditor::server)
                            .forEach(server -> statements.add(new Statement.Forward(name, server)))));
        } else {
            statements.addAll(present.all(Statement.Forward.class));
        }

        PolicyWords words = new PolicyWords(new Policy(statements).groups(), names, withRemoved, domain);
        entries(root, "allow", List.of("ports"), words, (_, rule) -> rule);
        entries(root, "test", List.of("allow", "deny"), words,
                (key, rule) -> new Statement.Test(rule.from(), rule.to(), rule.ports(), key.equals("allow")));
        // Version 0.2.0 has left the rules for expired devices in a mesh that it opened.
        if (mode.equals("allow") && !new Policy(new Policy(statements).rules())
                .minus(present.isClosed() ? Policy.NONE : present).isEmpty()) {
            fault("default", "with default = \"allow\", the rules have no effect: write default = \"deny\"");
        }
    }

    private void groups(Map<String, JsonNode> table, PolicyWords words) {
        PolicyWords hosts = new PolicyWords(present, withRemoved, domain);
        table.forEach((key, members) -> each("groups." + key, words.newWord(key, true), name -> {
            listedGroups.add(name);
            statements.add(new Statement.Group(name));
            values("groups." + key, members, hosts::member)
                    .forEach(member -> statements.add(new Statement.InGroup(name, member.key())));
        }));
        present.groups().forEach(name -> statements.add(new Statement.Group(name)));
        present.all(Statement.InGroup.class).stream()
                .filter(in -> !listedGroups.contains(in.group()) || !PolicyText.isListed(in, parties))
                .forEach(statements::add);
    }

    /** The keys of a table. TOML makes tables of a key with dots, such as a domain without quotation marks. */
    private Map<String, JsonNode> table(JsonNode root, String name) {
        Map<String, JsonNode> flat = new LinkedHashMap<>();
        if (root.path(name).isObject()) {
            flatten("", root.path(name), flat);
        } else if (root.has(name)) {
            fault(name, "expected a table that begins with [" + name + "]");
        }
        return flat;
    }

    private static void flatten(String before, JsonNode table, Map<String, JsonNode> flat) {
        table.properties().forEach(one -> {
            if (one.getValue().isObject()) {
                flatten(before + one.getKey() + ".", one.getValue(), flat);
            } else {
                flat.put(before + one.getKey(), one.getValue());
            }
        });
    }

    /** Reads tables with {@code from}, {@code to} and at least one of these lists of ports. */
    private void entries(JsonNode root, String name, List<String> portKeys, PolicyWords words,
            BiFunction<String, Statement.Allow, Statement> statement) {
        JsonNode all = root.path(name);
        if (!all.isMissingNode() && !(all.isArray() && all.valueStream().allMatch(JsonNode::isObject))) {
            fault(name, "expected tables, each beginning with [[" + name + "]]");
            return;
        }
        for (int i = 0; i < all.size(); i++) {
            String path = name + "[" + i + "]";
            JsonNode entry = all.get(i);
            if (!requireKnown(entry, path + ".", Stream.concat(Stream.of("from", "to"), portKeys.stream()).toList())) {
                continue;
            }
            if (!entry.has("from") || !entry.has("to") || portKeys.stream().noneMatch(entry::has)) {
                fault(path, "[[" + name + "]] needs from, to, and " + String.join(" or ", portKeys)
                        + ", such as " + portKeys.getFirst() + " = [\"tcp/443\"]");
                continue;
            }
            List<Subject> sources = values(path + ".from", entry.get("from"), words::source);
            List<Subject> destinations = values(path + ".to", entry.get("to"), words::subject);
            for (String key : portKeys.stream().filter(entry::has).toList()) {
                Ports ports = values(path + "." + key, entry.get(key), Ports::parse).stream().reduce(Ports.NONE,
                        Ports::or);
                long ranges = ports.ranges().size();
                if (statements.size() + ranges * sources.size() * destinations.size() > Policy.STATEMENTS_MAX) {
                    fault(path, "a policy has at most " + Policy.STATEMENTS_MAX + " statements, one for each source, "
                            + "destination and range of ports: use groups");
                    return;
                }
                sources.forEach(from -> destinations
                        .forEach(to -> statement.apply(key, new Statement.Allow(from, to, ports)).ranges()
                                .forEach(statements::add)));
            }
        }
    }

    private boolean requireKnown(JsonNode table, String path, List<String> known) {
        int before = faults.size();
        table.properties().stream().map(Map.Entry::getKey).filter(key -> !known.contains(key))
                .forEach(key -> fault(path + key, "unknown key " + key + (Suggestion.nearest(key, known) == null
                        ? "; expected " + String.join(", ", known)
                        : Suggestion.hint(key, known))));
        return faults.size() == before;
    }

    /** Reads a list, or one value in its place. */
    private <T> List<T> values(String path, JsonNode node, Function<String, Parsed<T>> parser) {
        List<JsonNode> all = node.isArray() ? node.valueStream().toList() : List.of(node);
        List<T> values = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            each(path + "[" + i + "]", all.get(i).isValueNode()
                    ? parser.apply(all.get(i).asString(""))
                    : Parsed.invalid("expected a text, or a list of texts"), values::add);
        }
        return values;
    }

    private <T> void each(String path, Parsed<T> parsed, Consumer<T> valid) {
        switch (parsed) {
            case Parsed.Valid<T>(var value) -> valid.accept(value);
            case Parsed.Invalid<T> invalid -> fault(path, invalid.message());
        }
    }

    private void fault(String path, String message) {
        faults.add(new Fault(lines.line(path), message.replaceAll("\\p{Cntrl}", "?")));
    }
}
