package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What an exit node answers its peers: all names but {@link LocalNames}. Thread-safe.
 *
 * @param isPeer   whose queries are answered
 * @param isMember who of them also gets the forwarded domains
 * @param zone     returns this host's names of the mesh; null for none
 */
public record ExitAnswers(Predicate<IpAddress> isPeer, Predicate<IpAddress> isMember, Supplier<@Nullable MeshZone> zone,
        QueryForwarder forwarder) implements DnsServer.Answers {

    @Override
    public boolean serves(IpAddress asker) {
        return isPeer.test(asker);
    }

    @Override
    public boolean answer(IpAddress asker, byte[] message, boolean overTcp, Consumer<byte[]> reply) {
        MeshZone now = zone.get();
        return RawQuery.screen(message, reply, query -> forwarder.forward(asker, query, overTcp,
                isMember.test(asker) && QueryForwarder.isInDomain(query.name(), now)
                        ? QueryForwarder.Route.DOMAIN
                        : QueryForwarder.Route.EXIT,
                now, reply));
    }
}
