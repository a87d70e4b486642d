package io.meshd.operator.doctor;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.operator.doctor.Ruleset.Chain;
import io.meshd.operator.doctor.Ruleset.Program;
import io.meshd.operator.doctor.Ruleset.Rule;
import io.meshd.operator.doctor.Ruleset.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Parses rules as {@code nft -j list ruleset} prints them (libnftables-json(5)). */
final class NftRules {
    private static final Set<String> FAMILIES = Set.of("inet", "ip", "ip6");

    private NftRules() {}

    static List<Chain> parse(String json) {
        JsonNode all;
        try {
            all = new ObjectMapper().readTree(json).path("nftables");
        } catch (JsonProcessingException _) {
            return List.of();
        }
        Map<String, Chain> chains = new LinkedHashMap<>();
        for (JsonNode one : all) {
            JsonNode chain = one.path("chain");
            // Chains of type nat decide where a packet goes, not whether it passes.
            if (FAMILIES.contains(chain.path("family").asText()) && !chain.path("type").asText().equals("nat")) {
                Chain read = new Chain(Program.NFT, chain.path("family").asText(), chain.path("table").asText(),
                        chain.path("name").asText(), chain.path("hook").asText(), chain.path("prio").asInt(),
                        chain.path("policy").asText().equals("drop"), new ArrayList<>());
                chains.put(read.path(), read);
            }
        }
        Map<String, JsonNode> sets = new HashMap<>();
        for (JsonNode one : all) {
            JsonNode set = one.has("map") ? one.path("map") : one.path("set");
            if (set.has("elem")) {
                sets.put(table(set) + " @" + set.path("name").asText(), set.path("elem"));
            }
        }
        for (JsonNode one : all) {
            JsonNode rule = one.path("rule");
            Chain chain = chains.get(table(rule) + " " + rule.path("chain").asText());
            if (chain != null) {
                JsonNode expression = rule.path("expr");
                insertSets(expression, table(rule), sets);
                chain.rules().add(new Rule(rule.path("handle").asLong(), packet -> judge(expression, packet),
                        packet -> mayMatch(expression, packet), verdict(expression.path(expression.size() - 1)),
                        isPlain(expression), rule.path("comment").asText()));
            }
        }
        return List.copyOf(chains.values());
    }

    private static String table(JsonNode of) {
        return of.path("family").asText() + " " + of.path("table").asText();
    }

    /** Replaces names of sets and maps, such as "@ports", by the elements. */
    private static void insertSets(JsonNode expression, String table, Map<String, JsonNode> sets) {
        for (JsonNode part : expression) {
            JsonNode elements = sets.get(table + " " + part.path("match").path("right").asText());
            if (elements != null && part.path("match") instanceof ObjectNode match) {
                match.replace("right", elements);
            }
            JsonNode pairs = sets.get(table + " " + part.path("vmap").path("data").asText());
            if (pairs != null && part.path("vmap") instanceof ObjectNode map) {
                map.putObject("data").set("set", pairs);
            }
        }
    }

    private static boolean isPlain(JsonNode expression) {
        boolean hasCondition = false;
        for (JsonNode part : expression) {
            Verdict verdict = verdict(part);
            if (verdict != null || part.has("vmap") || part.has("xt")) {
                return verdict == Verdict.Simple.STOP && !hasCondition;
            }
            JsonNode left = part.path("match").path("left");
            hasCondition |= part.has("match") && !left.path("meta").path("key").asText().equals("l4proto")
                    && !left.path("payload").path("field").asText().equals("protocol");
        }
        return true;
    }

    private static boolean mayMatch(JsonNode expression, InspectedPacket packet) {
        return expression.valueStream().map(part -> part.path("match"))
                .allMatch(match -> value(match.path("left"), packet) == null || matches(match, packet));
    }

    private static @Nullable Verdict judge(JsonNode expression, InspectedPacket packet) {
        for (JsonNode part : expression) {
            if (part.has("match")) {
                if (!matches(part.path("match"), packet)) {
                    return null;
                }
            } else if (part.has("vmap")) {
                return mapped(part.path("vmap"), packet);
            } else if (part.has("xt")) {
                // A module of iptables, which is no longer installed. nft does not show the conditions of such a
                // module.
                return Set.of("REJECT", "DROP").contains(part.path("xt").path("name").asText())
                        ? Verdict.Simple.STOP
                        : null;
            } else if (part.path("limit").path("inv").asBoolean()) {
                // The rule applies only to packets above the limit.
                return null;
            } else {
                Verdict verdict = verdict(part);
                if (verdict != null) {
                    return verdict;
                }
            }
        }
        return null;
    }

    private static @Nullable Verdict verdict(JsonNode statement) {
        if (statement.has("accept")) {
            return Verdict.Simple.ACCEPT;
        }
        if (statement.has("drop") || statement.has("reject")) {
            return Verdict.Simple.STOP;
        }
        if (statement.has("return")) {
            return Verdict.Simple.RETURN;
        }
        if (statement.has("jump")) {
            return new Verdict.Jump(statement.path("jump").path("target").asText(), true);
        }
        return statement.has("goto")
                ? new Verdict.Jump(statement.path("goto").path("target").asText(), false)
                : null;
    }

    private static @Nullable Verdict mapped(JsonNode map, InspectedPacket packet) {
        String value = value(map.path("key"), packet);
        if (value == null) {
            return null;
        }
        for (JsonNode pair : map.path("data").path("set")) {
            if (pair.size() == 2 && isIn(value, pair.get(0))) {
                return verdict(pair.get(1));
            }
        }
        return null;
    }

    private static boolean matches(JsonNode match, InspectedPacket packet) {
        JsonNode right = match.path("right");
        if (match.path("left").path("meta").path("key").asText().equals("mark")) {
            return match.path("op").asText().equals("!=") && right.isIntegralNumber()
                    && packet.lacksMark(right.asLong());
        }
        String value = value(match.path("left"), packet);
        if (value == null) {
            return false;
        }
        if (right.isTextual() && right.asText().startsWith("@")) {
            return false;
        }
        boolean holds = isIn(value, right);
        return match.path("op").asText().equals("!=") != holds;
    }

    /** The packet's value for the left side of a condition; null if it is unknown or the packet has none. */
    private static @Nullable String value(JsonNode left, InspectedPacket packet) {
        if (left.path("ct").path("key").asText().equals("state")) {
            return packet.state();
        }
        if (left.path("ct").path("key").asText().equals("status")) {
            return packet.isRedirected() ? "dnat" : null;
        }
        if (left.has("fib")) {
            // Version 1.1.4 prints a single flag without the array.
            boolean isType = left.path("fib").path("result").asText().equals("type")
                    && Set.of("[\"daddr\"]", "\"daddr\"").contains(left.path("fib").path("flags").toString());
            return isType ? packet.destinationType() : null;
        }
        String meta = left.path("meta").path("key").asText();
        JsonNode payload = left.path("payload");
        String field = payload.path("protocol").asText() + " " + payload.path("field").asText();
        return switch (meta.isEmpty() ? field : meta) {
            case "iifname", "iif" -> packet.knownIn();
            case "oifname", "oif" -> packet.knownOut();
            case "pkttype" -> "host";
            case "l4proto" -> packet.transport();
            case "ip protocol" -> packet.isV6() ? null : packet.transport();
            case "ip6 nexthdr" -> packet.isV6() ? packet.transport() : null;
            case "nfproto" -> packet.isV6() ? "ipv6" : "ipv4";
            case "icmp type" -> packet.isV6() ? null : echo(packet);
            case "icmpv6 type" -> packet.isV6() ? echo(packet) : null;
            case "ip saddr" -> address(packet, false, packet.from());
            case "ip6 saddr" -> address(packet, true, packet.from());
            case "ip daddr" -> address(packet, false, packet.to());
            case "ip6 daddr" -> address(packet, true, packet.to());
            case "udp dport" -> packet.protocol().equals("udp") ? port(packet.dport()) : null;
            case "udp sport" -> packet.protocol().equals("udp") ? port(packet.sport()) : null;
            case "tcp dport" -> packet.protocol().equals("tcp") ? port(packet.dport()) : null;
            case "th dport" -> port(packet.dport());
            case "th sport" -> port(packet.sport());
            default -> null;
        };
    }

    private static @Nullable String address(InspectedPacket packet, boolean isV6, @Nullable IpAddress address) {
        return packet.isV6() != isV6 || address == null ? null : address.toString();
    }

    private static @Nullable String port(int number) {
        return number > 0 ? Integer.toString(number) : null;
    }

    private static @Nullable String echo(InspectedPacket packet) {
        if (packet.isEchoRequest()) {
            return "echo-request";
        }
        return packet.isEchoReply() ? "echo-reply" : null;
    }

    /** Whether an address is in a network, both as text. */
    static boolean isWithin(String address, String network) {
        IpAddress one = IpAddress.parse(address).orNull();
        Prefix range = Prefix.parse(network).orNull();
        return one != null && range != null && range.contains(one);
    }

    /** Whether an address is in a range, which nft makes of networks that are next to each other. */
    static boolean isBetween(String address, String first, String last) {
        IpAddress one = IpAddress.parse(address).orNull();
        IpAddress from = IpAddress.parse(first).orNull();
        IpAddress to = IpAddress.parse(last).orNull();
        return one != null && from != null && to != null && one.compareTo(from) >= 0 && one.compareTo(to) <= 0;
    }

    private static boolean isIn(String value, JsonNode right) {
        if (right.isArray() || right.has("set")) {
            for (JsonNode element : right.isArray() ? right : right.path("set")) {
                if (isIn(value, element)) {
                    return true;
                }
            }
            return false;
        }
        if (right.has("elem")) {
            // An element with a comment, a counter or a timeout.
            return isIn(value, right.path("elem").path("val"));
        }
        JsonNode prefix = right.path("prefix");
        if (prefix.isObject()) {
            return isWithin(value, prefix.path("addr").asText() + "/" + prefix.path("len").asText());
        }
        JsonNode range = right.path("range");
        if (range.size() == 2) {
            return value.matches("\\d{1,9}")
                    ? Integer.parseInt(value) >= range.get(0).asInt()
                            && Integer.parseInt(value) <= range.get(1).asInt()
                    : isBetween(value, range.get(0).asText(), range.get(1).asText());
        }
        String text = right.asText();
        return text.endsWith("*") ? value.startsWith(text.substring(0, text.length() - 1)) : value.equals(text);
    }
}
