package io.meshd.netio.host;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The tables of a kernel as text. It understands what {@link Firewall} gives to nft, and evaluates no rule. */
public class ModelNftables implements Nftables {
    private static final Pattern STATEMENT = Pattern.compile("(?m)^(delete )?table (\\w+ \\S+)( \\{)?$");

    /** By family and name. */
    public final Map<String, String> bodies = new TreeMap<>();
    private int generation;

    @Override
    public String load(String rules) {
        List<MatchResult> statements = STATEMENT.matcher(rules).results().toList();
        for (int i = 0; i < statements.size(); i++) {
            MatchResult statement = statements.get(i);
            int end = i + 1 < statements.size() ? statements.get(i + 1).start() : rules.length();
            if (statement.group(1) == null) {
                bodies.merge(statement.group(2), rules.substring(statement.end(), end), String::concat);
            } else {
                bodies.remove(statement.group(2));
            }
        }
        changed();
        return "";
    }

    /** Must be called after a change of any rule. */
    public void changed() {
        generation++;
    }

    @Override
    public Set<String> tables() {
        return bodies.keySet().stream().map(table -> table.substring(table.indexOf(' ') + 1))
                .collect(Collectors.toSet());
    }

    @Override
    public boolean hasElements(String family, String table, String set) {
        return bodies.getOrDefault(family + " " + table, "").contains("set " + set + " {");
    }

    /** Counts the lines from the first chain on, which is more than the rules. */
    @Override
    public int rules(String family, String table) {
        return (int) bodies.getOrDefault(family + " " + table, "").lines()
                .dropWhile(line -> !line.strip().startsWith("chain "))
                .count();
    }

    /** Does what {@code nft flush table} does: the sets stay. */
    public void flush(String table) {
        bodies.computeIfPresent(table, (_, body) -> body.replaceFirst("(?ms)^ *chain .*", ""));
        changed();
    }

    @Override
    public Map<String, Long> counters(String table) {
        return Map.of();
    }

    @Override
    public int generation() {
        return generation;
    }
}
