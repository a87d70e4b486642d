package io.meshd.netio.firewall;

import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.Ruleset.Chain;
import io.meshd.netio.firewall.Ruleset.Program;
import io.meshd.netio.firewall.Ruleset.Rule;
import io.meshd.netio.firewall.Ruleset.Scope;
import io.meshd.netio.firewall.Ruleset.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Parses rules as {@code nft -j list ruleset} prints them (libnftables-json(5)). */
final class NftRules {
    private static final Set<String> FAMILIES = Set.of("inet", "ip", "ip6");

    /** The statements that are neither a condition nor a verdict, and change no packet. */
    private static final Set<String> PASSIVE = Set.of("counter", "log");

    private NftRules() {}

    static List<Chain> parse(String json) {
        JsonNode all;
        try {
            all = new ObjectMapper().readTree(json).path("nftables");
        } catch (JacksonException _) {
            return List.of();
        }
        Map<String, Chain> chains = new LinkedHashMap<>();
        for (JsonNode one : all) {
            JsonNode chain = one.path("chain");
            // Chains of type nat decide where a packet goes, not whether it passes.
            if (FAMILIES.contains(chain.path("family").asString(""))
                    && !chain.path("type").asString("").equals("nat")) {
                Chain read = new Chain(Program.NFT, chain.path("family").asString(""), chain.path("table").asString(""),
                        chain.path("name").asString(""), chain.path("hook").asString(""), chain.path("prio").asInt(0),
                        chain.path("policy").asString("").equals("drop"), new ArrayList<>());
                chains.put(read.path(), read);
            }
        }
        Map<String, JsonNode> sets = new HashMap<>();
        for (JsonNode one : all) {
            JsonNode set = one.has("map") ? one.path("map") : one.path("set");
            if (set.isObject()) {
                sets.put(table(set) + " @" + set.path("name").asString(""),
                        set.has("elem") ? set.path("elem") : JsonNodeFactory.instance.arrayNode());
            }
        }
        for (JsonNode one : all) {
            JsonNode rule = one.path("rule");
            Chain chain = chains.get(table(rule) + " " + rule.path("chain").asString(""));
            if (chain != null) {
                JsonNode expression = rule.path("expr");
                String text = expression.valueStream().filter(part -> !isPassive(part)).map(JsonNode::toString)
                        .collect(Collectors.joining());
                insertSets(expression, table(rule), sets);
                withoutMap(expression).forEach(plain -> chain.rules().add(new Rule(rule.path("handle").asLong(0),
                        packet -> judge(plain, packet), packet -> mayMatch(plain, packet),
                        verdict(plain.path(plain.size() - 1)),
                        isPlain(plain), scope(plain, chain.family()), rule.path("comment").asString(""), text)));
            }
        }
        return List.copyOf(chains.values());
    }

    private static String table(JsonNode of) {
        return of.path("family").asString("") + " " + of.path("table").asString("");
    }

    /** Replaces names of sets and maps, such as "@ports", by the elements. */
    private static void insertSets(JsonNode expression, String table, Map<String, JsonNode> sets) {
        for (JsonNode part : expression) {
            JsonNode elements = sets.get(table + " " + part.path("match").path("right").asString(""));
            if (elements != null && part.path("match") instanceof ObjectNode match) {
                match.replace("right", elements);
            }
            JsonNode pairs = sets.get(table + " " + part.path("vmap").path("data").asString(""));
            if (pairs != null && part.path("vmap") instanceof ObjectNode map) {
                map.putObject("data").set("set", pairs);
            }
        }
    }

    /** Turns a rule with a map of verdicts into one rule for each of them. */
    private static List<JsonNode> withoutMap(JsonNode expression) {
        JsonNode map = expression.path(expression.size() - 1).path("vmap");
        if (!map.path("data").has("set")) {
            return List.of(expression);
        }
        Map<JsonNode, ArrayNode> keys = new LinkedHashMap<>();
        map.path("data").path("set").forEach(pair -> keys
                .computeIfAbsent(pair.path(1), _ -> JsonNodeFactory.instance.arrayNode()).add(pair.path(0)));
        return keys.entrySet().stream().<JsonNode>map(one -> {
            ArrayNode rule = JsonNodeFactory.instance.arrayNode();
            expression.valueStream().limit(expression.size() - 1).forEach(rule::add);
            rule.addObject().putObject("match").put("op", "==")
                    .setAll(Map.of("left", map.path("key"), "right", one.getValue()));
            return rule.add(one.getKey());
        }).toList();
    }

    private static boolean isPassive(JsonNode statement) {
        return PASSIVE.stream().anyMatch(statement::has);
    }

    /** Any statement that is not known counts as a condition. */
    private static Scope scope(JsonNode expression, String family) {
        JsonNode last = expression.path(expression.size() - 1);
        if (!expression.valueStream().limit(Math.max(0, expression.size() - 1)).allMatch(NftRules::isPassive)) {
            return Scope.SOME;
        }
        // nft does not list the condition that such a rejection implies.
        return switch (last.path("reject").path("type").asString("")) {
            case "tcp reset" -> Scope.SOME;
            case "icmp" -> family.equals("inet") ? Scope.IPV4 : Scope.ALL;
            case "icmpv6" -> family.equals("inet") ? Scope.IPV6 : Scope.ALL;
            default -> Scope.ALL;
        };
    }

    private static boolean isPlain(JsonNode expression) {
        if (verdict(expression.path(expression.size() - 1)) != Verdict.Simple.STOP) {
            return expression.valueStream().allMatch(part -> isPassive(part) || part.has("match") || part.has("limit"));
        }
        return expression.valueStream().limit(expression.size() - 1).allMatch(part -> {
            JsonNode left = part.path("match").path("left");
            return isPassive(part) || left.path("meta").path("key").asString("").equals("l4proto")
                    || left.path("payload").path("field").asString("").equals("protocol");
        });
    }

    private static boolean mayMatch(JsonNode expression, InspectedPacket packet) {
        return expression.valueStream().noneMatch(part -> part.has("match")
                ? Boolean.FALSE.equals(holds(part.path("match"), packet))
                : !rejects(part, packet));
    }

    /** False for a rejection that implies another family or protocol. */
    private static boolean rejects(JsonNode statement, InspectedPacket packet) {
        return switch (statement.path("reject").path("type").asString("")) {
            case "tcp reset" -> packet.protocol().equals("tcp");
            case "icmp" -> !packet.isV6();
            case "icmpv6" -> packet.isV6();
            default -> true;
        };
    }

    private static @Nullable Verdict judge(JsonNode expression, InspectedPacket packet) {
        for (JsonNode part : expression) {
            if (part.has("match")) {
                if (!Boolean.TRUE.equals(holds(part.path("match"), packet))) {
                    return null;
                }

            } else if (part.has("xt")) {
                // A module of iptables, which is no longer installed. nft does not show the conditions of such a
                // module.
                return Set.of("REJECT", "DROP").contains(part.path("xt").path("name").asString(""))
                        ? Verdict.Simple.STOP
                        : null;
            } else if (part.path("limit").path("inv").asBoolean(false)) {
                // The rule applies only to packets above the limit.
                return null;
            } else {
                Verdict verdict = verdict(part);
                if (verdict != null) {
                    return rejects(part, packet) ? verdict : null;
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
            return new Verdict.Jump(statement.path("jump").path("target").asString(""), true);
        }
        return statement.has("goto")
                ? new Verdict.Jump(statement.path("goto").path("target").asString(""), false)
                : null;
    }

    /** Whether a condition holds; null if that is unknown, or differs within the packet's range of addresses. */
    private static @Nullable Boolean holds(JsonNode match, InspectedPacket packet) {
        JsonNode left = match.path("left");
        JsonNode right = match.path("right");
        String operator = match.path("op").asString("");
        if (left.path("meta").path("key").asString("").equals("mark")) {
            return (operator.equals("!=") && right.isIntegralNumber() && packet.lacksMark(right.asLong(0)))
                    ? Boolean.TRUE
                    : null;
        }
        if (lacksHeader(left.path("payload").path("protocol").asString(""), packet)) {
            return false;
        }
        Boolean isIn = List.of("==", "!=", "in").contains(operator) ? isIn(left, right, packet) : null;
        return isIn == null ? null : Boolean.valueOf(operator.equals("!=") != isIn);
    }

    private static boolean lacksHeader(String header, InspectedPacket packet) {
        return switch (header) {
            case "ip" -> packet.isV6();
            case "ip6" -> !packet.isV6();
            case "tcp", "udp" -> !packet.protocol().equals(header);
            case "icmp", "icmpv6" -> !packet.protocol().equals("icmp") || packet.isV6() != header.equals("icmpv6");
            default -> false;
        };
    }

    private static @Nullable Boolean isIn(JsonNode left, JsonNode right, InspectedPacket packet) {
        if (right.isString() && right.asString("").startsWith("@")) {
            return null;
        }
        String header = left.path("payload").path("protocol").asString("");
        String field = left.path("payload").path("field").asString("");
        if (header.startsWith("ip") && field.endsWith("addr")) {
            Prefix range = field.equals("saddr") ? packet.from() : packet.to();
            return isIn(right, element -> InspectedPacket.isWithin(range, addresses(element)));
        }
        String value = value(left, packet);
        return value == null ? null : isIn(right, element -> isEqual(value, element));
    }

    /** The packet's value for the left side of a condition; null if it is unknown or the packet has none. */
    private static @Nullable String value(JsonNode left, InspectedPacket packet) {
        if (left.path("ct").path("key").asString("").equals("state")) {
            return packet.state();
        }
        if (left.path("ct").path("key").asString("").equals("status")) {
            return packet.isRedirected() ? "dnat" : null;
        }
        if (left.has("fib")) {
            // Version 1.1.4 prints a single flag without the array.
            boolean isType = left.path("fib").path("result").asString("").equals("type")
                    && Set.of("[\"daddr\"]", "\"daddr\"").contains(left.path("fib").path("flags").toString());
            return isType ? packet.destinationType() : null;
        }
        String meta = left.path("meta").path("key").asString("");
        JsonNode payload = left.path("payload");
        String field = payload.path("protocol").asString("") + " " + payload.path("field").asString("");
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
            case "udp dport" -> packet.protocol().equals("udp") ? port(packet.dport()) : null;
            case "udp sport" -> packet.protocol().equals("udp") ? port(packet.sport()) : null;
            case "tcp dport" -> packet.protocol().equals("tcp") ? port(packet.dport()) : null;
            case "th dport" -> port(packet.dport());
            case "th sport" -> port(packet.sport());
            default -> null;
        };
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

    /** Whether a test holds for an element of a set; null if it holds for none, and is unknown for some. */
    private static @Nullable Boolean isIn(JsonNode right, Function<JsonNode, @Nullable Boolean> test) {
        if (!right.isArray() && !right.has("set")) {
            // An element may have a comment, a counter or a timeout.
            return test.apply(right.has("elem") ? right.path("elem").path("val") : right);
        }
        Boolean found = false;
        for (JsonNode element : right.isArray() ? right : right.path("set")) {
            Boolean holds = isIn(element, test);
            if (Boolean.TRUE.equals(holds)) {
                return true;
            }
            found = holds == null ? null : found;
        }
        return found;
    }

    /** An address, a network, or the range that nft makes of networks that are next to each other. */
    private static String addresses(JsonNode element) {
        JsonNode prefix = element.path("prefix");
        JsonNode range = element.path("range");
        if (prefix.isObject()) {
            return prefix.path("addr").asString("") + "/" + prefix.path("len").asString("");
        }
        return range.size() == 2 ? range.get(0).asString("") + "-" + range.get(1).asString("") : element.asString("");
    }

    private static boolean isEqual(String value, JsonNode element) {
        JsonNode range = element.path("range");
        if (range.size() == 2) {
            return value.matches("\\d{1,9}") && Integer.parseInt(value) >= range.get(0).asInt(0)
                    && Integer.parseInt(value) <= range.get(1).asInt(0);
        }
        String text = element.asString("");
        return text.endsWith("*") ? value.startsWith(text.substring(0, text.length() - 1)) : value.equals(text);
    }
}
