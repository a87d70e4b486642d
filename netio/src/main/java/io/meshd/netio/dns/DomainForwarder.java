package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Passes queries for {@link ForwardedDomains} on to their servers. Thread-safe. */
final class DomainForwarder {
    /** Before a domain, the name that the daemon answers itself, which shows that a resolver sends the domain to it. */
    static final String PROBE = "_meshd-probe.";
    /** The text of that answer. */
    static final String PROOF = "forwarded by meshd";

    private final Supplier<@Nullable MeshZone> zone;
    private final Supplier<List<InetSocketAddress>> usual;
    private final QueryForwarder forwarder = new QueryForwarder(this::servers, _ -> false);

    /** {@code usual} returns this host's servers for all other names. */
    DomainForwarder(Supplier<@Nullable MeshZone> zone, Supplier<List<InetSocketAddress>> usual) {
        this.zone = zone;
        this.usual = usual;
    }

    /** Whether a name is forwarded. Those of the mesh never are. */
    boolean has(String name) {
        MeshZone now = zone.get();
        return now != null && !now.forwarded().serversOf(name).isEmpty() && now.find(name) == null;
    }

    /** As {@link DnsServer.Answers#answer}. */
    boolean forward(IpAddress asker, RawQuery query, boolean overTcp, Consumer<byte[]> reply) {
        if (query.name().startsWith(PROBE)) {
            reply.accept(query.text(PROOF));
            return true;
        }
        return forwarder.forward(asker, query.message().toArray(), overTcp, reply);
    }

    private List<InetSocketAddress> servers(String name) {
        MeshZone now = zone.get();
        ForwardedDomains domains = now == null ? ForwardedDomains.NONE : now.forwarded();
        return domains.outside().contains(name)
                // A resolver on this host would send the query back.
                ? Stream.concat(usual.get().stream().filter(server -> !server.getAddress().isLoopbackAddress()),
                        domains.serversOf(name).stream()).toList()
                : domains.serversOf(name);
    }
}
