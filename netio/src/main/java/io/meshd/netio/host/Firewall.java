package io.meshd.netio.host;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Owns what meshd puts into the host's packet filter. Other code states the tables that it wants, and this class loads
 * them when they have changed or another program has removed or emptied them. One thread at a time.
 */
public final class Firewall {
    /** Callers state their tables each second, and nft need not fail as often. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(9);
    /** The kernel allows quotation marks in names, nft does not. */
    private static final Pattern PLAIN_NAME = Pattern.compile("[A-Za-z0-9_.@-]+");

    private final Nftables nftables;
    private final RuleCounts counts;
    /** The last failure of each table, by its family and name. */
    private final Map<String, Failure> failures = new HashMap<>();

    private record Failure(Table table, long atNanos, String problem) {}

    /**
     * A table of nftables.
     *
     * @param family "inet", "ip", "ip6" or "netdev"
     * @param body   its sets and chains in the language of nft(8)
     */
    public record Table(String family, String name, String body) {
        /** The name of a set that exists while exactly this body is loaded. */
        String version() {
            return "version_" + HexFormat.of().toHexDigits(body.hashCode());
        }

        String path() {
            return family + " " + name;
        }
    }

    public Firewall(Nftables nftables) {
        this.nftables = nftables;
        this.counts = new RuleCounts(nftables);
    }

    /** Whether rules can name this interface. */
    public static boolean isPlain(String name) {
        return PLAIN_NAME.matcher(name).matches();
    }

    /** Formats names of interfaces as a set. */
    public static String names(Collection<String> interfaces) {
        return set(interfaces.stream().map(name -> '"' + name + '"').toList());
    }

    /** Formats addresses or prefixes as a set. */
    public static String set(Collection<?> elements) {
        return elements.stream().map(Object::toString).collect(Collectors.joining(", ", "{ ", " }"));
    }

    /** Formats a chain that sees packets at a hook, such as "filter hook forward priority 0". */
    public static String chain(String name, String hook, List<String> rules) {
        return "chain " + name + " {\ntype " + hook + "; policy accept;\n"
                + rules.stream().map(rule -> rule + "\n").collect(Collectors.joining()) + "}\n";
    }

    /**
     * Makes sure that the kernel has this table, in place of a former one of its name. Cheap if it has.
     *
     * @return the problem; empty if there is none
     */
    public String keep(long nowNanos, Table table) {
        Failure last = failures.get(table.path());
        if (last != null && last.table.equals(table) && nowNanos - last.atNanos < RETRY_NANOS) {
            return last.problem;
        }
        String problem = isLoaded(table) ? "" : replace(table);
        if (problem.isEmpty()) {
            failures.remove(table.path());
        } else {
            failures.put(table.path(), new Failure(table, nowNanos, problem));
        }
        return problem;
    }

    /**
     * The host's nft 1.0.6 crashes at every command once nft 1.1, as in meshd's container, has loaded a set without
     * typeof. Versions before 0.9.4 do not know that word.
     */
    private String replace(Table table) {
        String problem = replace(table, "typeof meta mark");
        if (problem.contains("syntax error")) {
            problem = replace(table, "type mark");
        }
        if (problem.isEmpty()) {
            counts.loaded(table.family, table.name);
        }
        return problem;
    }

    private String replace(Table table, String type) {
        return nftables
                .load(removal(table.path()) + "table " + table.path() + " {\nset " + table.version() + " { " + type
                        + "; elements = { 0x0 }; }\n" + table.body + "}\n");
    }

    /**
     * Removes tables, given as "FAMILY NAME". Cheap if the kernel has no table of that name.
     *
     * @return whether they are gone
     */
    public boolean remove(String... tables) {
        Set<String> present = nftables.tables();
        List<String> failed = new ArrayList<>();
        for (String table : tables) {
            failures.remove(table);
            String name = table.substring(table.indexOf(' ') + 1);
            // One by one, because the kernel may lack a family.
            if (present.contains(name)) {
                if (!nftables.load(removal(table)).isEmpty()) {
                    failed.add(name);
                }
                present = nftables.tables();
            }
        }
        return Collections.disjoint(failed, present);
    }

    /** A table that is not there cannot be deleted, so it is created first. */
    private static String removal(String table) {
        return "table %1$s\ndelete table %1$s\n".formatted(table);
    }

    private boolean isLoaded(Table table) {
        try {
            return nftables.hasElements(table.family, table.name, table.version())
                    && counts.isComplete(table.family, table.name);
        } catch (IOException _) {
            // nft then says what is wrong.
            return false;
        }
    }
}
