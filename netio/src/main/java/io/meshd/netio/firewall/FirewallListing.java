package io.meshd.netio.firewall;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The rules of the packet filter as programs print them.
 *
 * @param nft     the output of {@code nft -j list ruleset}
 * @param tables  the output of {@code iptables-save}
 * @param tables6 the output of {@code ip6tables-save}
 */
public record FirewallListing(String nft, String tables, String tables6) {
    private static final ObjectMapper JSON = new ObjectMapper();

    Ruleset rules() {
        return Ruleset.parse(nft, tables, tables6);
    }

    private static boolean hasComment(String line, String comment) {
        return line.startsWith("-A ") && line.contains(comment)
                && Collections.indexOfSubList(IptablesRules.words(line), List.of("--comment", comment)) >= 0;
    }

    /** Returns the commands that remove all rules with this comment. */
    List<List<String>> ownedBy(String comment) {
        Set<String> listed = new HashSet<>();
        List<List<String>> commands = new ArrayList<>(inTables("ip", tables, comment, listed));
        commands.addAll(inTables("ip6", tables6, comment, listed));
        try {
            for (JsonNode one : JSON.readTree(nft).path("nftables")) {
                JsonNode rule = one.path("rule");
                String table = rule.path("family").asString("") + " " + rule.path("table").asString("");
                if (rule.path("comment").asString("").equals(comment) && !listed.contains(table)) {
                    commands.add(List.of("nft", "delete", "rule", rule.path("family").asString(""),
                            rule.path("table").asString(""), rule.path("chain").asString(""), "handle",
                            rule.path("handle").asString("")));
                }
            }
        } catch (JacksonException _) {
            // nft is missing, and so are such rules.
        }
        return commands;
    }

    private static List<List<String>> inTables(String family, String text, String comment, Set<String> listed) {
        List<List<String>> commands = new ArrayList<>();
        String table = "";
        for (String line : text.lines().toList()) {
            if (line.startsWith("*")) {
                table = line.substring(1).strip();
                listed.add(family + " " + table);
            } else if (hasComment(line, comment)) {
                List<String> command = new ArrayList<>(
                        List.of(family.equals("ip6") ? "ip6tables" : "iptables", "-w", "2", "-t", table, "-D"));
                List<String> words = IptablesRules.words(line);
                command.addAll(words.subList(1, words.size()));
                commands.add(command);
            }
        }
        return commands;
    }
}
