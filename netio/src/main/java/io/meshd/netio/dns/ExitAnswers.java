package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What an exit node answers its peers: all names but {@link LocalNames}. Thread-safe. */
public final class ExitAnswers implements DnsServer.Answers {
    private final Predicate<IpAddress> isPeer;
    private final Predicate<IpAddress> isMember;
    private final DomainForwarder domains;
    private final QueryForwarder others;

    /**
     * Passes queries on to this host's name servers.
     *
     * @param isPeer   whose queries are answered
     * @param isMember who of them also gets the forwarded domains
     * @param zone     returns this host's names of the mesh; null for none
     */
    public ExitAnswers(Predicate<IpAddress> isPeer, Predicate<IpAddress> isMember, Supplier<@Nullable MeshZone> zone) {
        this(isPeer, isMember, zone, () -> NameServers.ofThisHost().outside(zone.get()));
    }

    ExitAnswers(Predicate<IpAddress> isPeer, Predicate<IpAddress> isMember, Supplier<@Nullable MeshZone> zone,
            Supplier<List<InetSocketAddress>> servers) {
        this.isPeer = isPeer;
        this.isMember = isMember;
        this.domains = new DomainForwarder(zone, servers);
        this.others = new QueryForwarder(_ -> servers.get(), name -> LocalNames.contains(name, zone.get()));
    }

    @Override
    public boolean serves(IpAddress asker) {
        return isPeer.test(asker);
    }

    @Override
    public boolean answer(IpAddress asker, byte[] message, boolean overTcp, Consumer<byte[]> reply) {
        RawQuery query = RawQuery.parse(message);
        return (query != null && isMember.test(asker) && domains.has(query.name()))
                ? domains.forward(asker, query, overTcp, reply)
                : others.forward(asker, message, overTcp, reply);
    }
}
