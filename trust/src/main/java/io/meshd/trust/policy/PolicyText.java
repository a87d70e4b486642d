package io.meshd.trust.policy;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes a policy as the TOML file that {@code meshd policy apply} reads. No word in it needs an escape. */
public final class PolicyText {

    /** A longer list has one value in each line. */
    private static final int COLUMNS_MAX = 100;

    /** More rules share their tables, so that the file does not become too large to be applied. */
    private static final int SINGLE_RULES_MAX = 1_000;

    private final StringBuilder text = new StringBuilder();

    private PolicyText() {}

    public static String of(Policy policy, Parties parties, PolicyWords words) {
        PolicyText file = new PolicyText();
        file.text.append("default = \"").append(policy.isClosed() ? "deny" : "allow").append("\"\n");

        Map<String, Set<String>> groups = new TreeMap<>();
        policy.groups().forEach(group -> groups.put(group, new TreeSet<>()));
        policy.all(Statement.InGroup.class).stream().filter(in -> isListed(in, parties))
                .forEach(in -> add(groups, in.group(), words.word(new Subject.Host(in.member()))));
        file.table("groups", groups);
        Map<String, Set<String>> names = new TreeMap<>();
        policy.names()
                .forEach((name, targets) -> names.put(name, new TreeSet<>(targets.stream().map(words::word).toList())));
        file.table("names", names);
        Map<String, Set<String>> domains = new TreeMap<>();
        policy.all(Statement.Forward.class).forEach(one -> add(domains, one.domain(), one.server().toString()));
        file.table("forward", domains);

        Function<Statement.Allow, Object> entry = policy.rules().size() > SINGLE_RULES_MAX
                ? rule -> List.of(rule.from(), rule.ports())
                : rule -> rule;
        for (List<Statement.Allow> rules : policy.rules().stream()
                .collect(Collectors.groupingBy(entry, LinkedHashMap::new, Collectors.toList())).values()) {
            file.entry("allow", words.word(rules.getFirst().from()),
                    rules.stream().map(rule -> words.word(rule.to())).toList());
            file.list("ports", rules.getFirst().ports().words());
        }

        policy.all(Statement.Test.class).stream().collect(
                Collectors.groupingBy(test -> List.of(test.from(), test.to()), LinkedHashMap::new, Collectors.toList()))
                .forEach((pair, tests) -> {
                    file.entry("test", words.word(pair.getFirst()), List.of(words.word(pair.getLast())));
                    for (boolean isAllowed : List.of(true, false)) {
                        List<String> ports = tests.stream().filter(test -> test.isAllowed() == isAllowed)
                                .flatMap(test -> test.ports().words().stream()).toList();
                        if (!ports.isEmpty()) {
                            file.list(isAllowed ? "allow" : "deny", ports);
                        }
                    }
                });
        return file.text.toString();
    }

    /** Whether a file has this statement. The groups of an open invitation are not in it, and outlast it. */
    public static boolean isListed(Statement.InGroup in, Parties parties) {
        Party member = parties.member(in.member());
        return member != null && member.kind() != Party.Kind.INVITED;
    }

    private static void add(Map<String, Set<String>> table, String key, String value) {
        table.computeIfAbsent(key, _ -> new TreeSet<>()).add(value);
    }

    private void table(String name, Map<String, Set<String>> lists) {
        if (!lists.isEmpty()) {
            text.append("\n[").append(name).append("]\n");
            lists.forEach((key, values) -> list(key.contains(".") ? quoted(key) : key, values));
        }
    }

    private void entry(String table, String from, List<String> to) {
        text.append("\n[[").append(table).append("]]\nfrom = ").append(quoted(from)).append('\n');
        if (to.size() == 1) {
            text.append("to = ").append(quoted(to.getFirst())).append('\n');
        } else {
            list("to", to);
        }
    }

    private void list(String key, Collection<String> values) {
        String line = values.stream().map(PolicyText::quoted).collect(Collectors.joining(", ", key + " = [", "]\n"));
        text.append(line.length() <= COLUMNS_MAX
                ? line
                : values.stream().map(value -> "    " + quoted(value) + ",\n")
                        .collect(Collectors.joining("", key + " = [\n", "]\n")));
    }

    private static String quoted(String word) {
        return '"' + word + '"';
    }
}
