package io.meshd.operator.web;

import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The changes that the page can make. Each is one command, whose arguments are checked here. */
enum PageAction {
    INVITE("invite"),
    INVITE_CANCEL("invite cancel"),
    PHONE("peer add"),
    APPROVE("approve"),
    EXIT("exit"),
    UNTRUST("untrust"),
    ALLOW("allow"),
    DISALLOW("disallow"),
    GROUP_ADD("group add"),
    GROUP_REMOVE("group remove"),
    NAME_ADD("name add"),
    NAME_FORWARD("name forward"),
    NAME_REMOVE("name remove");

    /** Names, addresses, ports and times. None begins with a dash, so none can be taken for an option. */
    private static final Pattern WORD = Pattern.compile("[\\w*:][\\w*:.,/+-]*");

    private final String command;

    PageAction(String command) {
        this.command = command;
    }

    /** Returns the arguments of {@code meshd} for what the page has sent. */
    List<String> arguments(JsonNode wanted) throws PageRefusal {
        List<List<String>> parts = switch (this) {
            case INVITE -> List.of(text(wanted, "name").isEmpty() ? List.of() : List.of("--name", name(wanted)),
                    options(wanted, "group", "uses", "expires", "for"), flag(wanted, "ephemeral"),
                    endpoint(wanted, "--endpoint"));
            case INVITE_CANCEL -> List.of(List.of(name(wanted)), flag(wanted, "remove-hosts"));
            case PHONE -> List.of(List.of(name(wanted)), options(wanted, "group", "expires"),
                    endpoint(wanted, "--node-endpoint"));
            // A peer must not get more than the operator has seen, by changing its offer meanwhile.
            case APPROVE -> List.of(List.of(name(wanted), "--prefix", networks(texts(wanted, "offered"))));
            case EXIT, UNTRUST -> List.of(List.of(name(wanted)));
            // The policy changes only with the basis that a dry run has printed.
            case ALLOW, DISALLOW, GROUP_ADD, GROUP_REMOVE, NAME_ADD, NAME_FORWARD, NAME_REMOVE ->
                List.of(words(wanted), flag(wanted, "lock-me-out"), options(wanted, "basis"),
                        List.of(text(wanted, "basis").isEmpty() ? "--dry-run" : "--yes"));
        };
        List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
        parts.forEach(arguments::addAll);
        return arguments;
    }

    private static String text(JsonNode wanted, String field) {
        return wanted.path(field).asString("");
    }

    private static List<String> texts(JsonNode wanted, String field) {
        return wanted.path(field).valueStream().map(JsonNode::asString).toList();
    }

    private static String name(JsonNode wanted) throws PageRefusal {
        String name = text(wanted, "name");
        // No valid name begins with a dash either.
        if (!NodeName.isValid(name)) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, "A name has up to " + NodeName.LENGTH_MAX
                    + " small letters, digits, dots and dashes, such as " + NodeName.fit(name) + ".");
        }
        return name;
    }

    private static String word(String text) throws PageRefusal {
        if (!WORD.matcher(text).matches()) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST,
                    "\"" + text + "\" is no name, address, port or time, such as staff, 192.168.1.5, tcp/443 or 7d.");
        }
        return text;
    }

    private static List<String> words(JsonNode wanted) throws PageRefusal {
        List<String> words = new ArrayList<>();
        for (String text : texts(wanted, "words")) {
            words.add(word(text));
        }
        return words;
    }

    private static List<String> options(JsonNode wanted, String... names) throws PageRefusal {
        List<String> options = new ArrayList<>();
        for (String name : names) {
            if (!text(wanted, name).isEmpty()) {
                options.addAll(List.of("--" + name, word(text(wanted, name))));
            }
        }
        return options;
    }

    private static List<String> flag(JsonNode wanted, String name) {
        return wanted.path(name).booleanValue(false) ? List.of("--" + name) : List.of();
    }

    private static String networks(List<String> offered) throws PageRefusal {
        List<Prefix> prefixes = Prefix.parseList(String.join(",", offered)).orNull();
        if (prefixes == null || prefixes.isEmpty()) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, "The networks to approve are missing.");
        }
        return prefixes.stream().map(Prefix::toString).collect(Collectors.joining(","));
    }

    private static List<String> endpoint(JsonNode wanted, String option) throws PageRefusal {
        String endpoint = text(wanted, "endpoint");
        return endpoint.isEmpty() ? List.of() : switch (HostPort.parse(endpoint)) {
            case Parsed.Valid(HostPort valid) -> List.of(option, valid.toString());
            case Parsed.Invalid<HostPort> invalid ->
                throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, invalid.message());
        };
    }
}
