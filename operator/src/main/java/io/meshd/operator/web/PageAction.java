package io.meshd.operator.web;

import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The changes that the page can make. Each is one command, whose arguments are checked here. */
enum PageAction {
    INVITE, PHONE, APPROVE, EXIT, UNTRUST;

    /**
     * Returns the arguments of {@code meshd}.
     *
     * @param name     of a peer; may be empty for an invitation
     * @param endpoint where a newcomer reaches this host; empty for the addresses that this host knows
     * @param offered  the networks that the operator has seen; a peer must not get more by changing its offer meanwhile
     */
    List<String> arguments(String name, String endpoint, List<String> offered) throws PageRefusal {
        // No valid name begins with a dash, so none can be taken for an option.
        if (!NodeName.isValid(name) && !(this == INVITE && name.isEmpty())) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, "A name has up to " + NodeName.LENGTH_MAX
                    + " small letters, digits, dots and dashes, such as " + NodeName.fit(name) + ".");
        }
        return switch (this) {
            case INVITE -> Stream.of(List.of("invite"), option("--name", name), option("--endpoint", checked(endpoint)))
                    .flatMap(List::stream).toList();
            case PHONE -> Stream.of(List.of("peer", "add", name), option("--node-endpoint", checked(endpoint)))
                    .flatMap(List::stream).toList();
            case APPROVE -> List.of("approve", name, "--prefix", networks(offered));
            case EXIT -> List.of("exit", name);
            case UNTRUST -> List.of("untrust", name);
        };
    }

    private static List<String> option(String name, String value) {
        return value.isEmpty() ? List.of() : List.of(name, value);
    }

    private static String networks(List<String> offered) throws PageRefusal {
        List<Prefix> prefixes = Prefix.parseList(String.join(",", offered)).orNull();
        if (prefixes == null || prefixes.isEmpty()) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, "The networks to approve are missing.");
        }
        return prefixes.stream().map(Prefix::toString).collect(Collectors.joining(","));
    }

    private static String checked(String endpoint) throws PageRefusal {
        return endpoint.isEmpty() ? "" : switch (HostPort.parse(endpoint)) {
            case Parsed.Valid(HostPort valid) -> valid.toString();
            case Parsed.Invalid<HostPort> invalid ->
                throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, invalid.message());
        };
    }
}
