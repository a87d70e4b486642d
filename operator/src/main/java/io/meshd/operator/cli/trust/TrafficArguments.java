package io.meshd.operator.cli.trust;

import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.Invocation;
import java.util.List;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Options for the packets of a peer: other addresses for its prefixes, and port rules. */
final class TrafficArguments {
    static final String AS_NAME = "as";
    private static final String ACCEPT_NAME = "accept";
    static final Option AS = CommandSpec.value(AS_NAME, "CIDR",
            "other addresses for that prefix, if this host's own network has the same");
    static final Option ACCEPT = CommandSpec.value(ACCEPT_NAME, "RULES",
            "connections that the peer may open, such as tcp/22,icmp; see `meshd help service`");

    private TrafficArguments() {}

    /** Reads the options for a peer with these prefixes. {@code otherwise} are the port rules if none are given. */
    static TrafficOptions read(Invocation invocation, List<Prefix> prefixes, int metric,
            @Nullable ServiceRules otherwise) throws CommandException {
        String as = invocation.value(AS_NAME);
        List<PrefixMapping> mappings = as == null
                ? List.of()
                : invocation.parsed(AS_NAME, as, text -> PrefixMapping.parseList(text, prefixes));
        String accept = invocation.value(ACCEPT_NAME);
        return new TrafficOptions(mappings, metric, accept == null
                ? otherwise
                : invocation.parsed(ACCEPT_NAME, accept, ServiceRules::parse));
    }

    /** The value of {@code --as} for these options; null if they have no other addresses. */
    static @Nullable String as(TrafficOptions traffic) {
        return traffic.mappings().isEmpty()
                ? null
                : String.join(",", traffic.mappings().stream().map(PrefixMapping::toString).toList());
    }
}
