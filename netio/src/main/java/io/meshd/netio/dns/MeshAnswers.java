package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a host answers its programs and its WireGuard devices: the names of the mesh and the forwarded domains. Devices
 * have no other name server, so they also get all other names. Programs do not, because the host's own resolver could
 * then form a loop with the daemon. Nobody else is answered: the names show whom the host trusts. Thread-safe.
 *
 * @param zone returns the present zone; null for none
 */
public record MeshAnswers(Supplier<@Nullable MeshZone> zone, Predicate<IpAddress> isDevice, QueryForwarder forwarder)
        implements
            DnsServer.Answers {

    /** A program that asks one of this host's addresses uses the same one as source, unless it chooses another. */
    @Override
    public boolean serves(IpAddress asker) {
        MeshZone now = zone.get();
        return asker.toInetAddress().isLoopbackAddress() || (now != null && now.self().addresses().contains(asker))
                || isDevice.test(asker);
    }

    @Override
    public boolean answer(IpAddress asker, byte[] message, boolean overTcp, Consumer<byte[]> reply) {
        MeshZone now = zone.get();
        return RawQuery.screen(message, reply, query -> {
            if (QueryForwarder.isInDomain(query.name(), now)) {
                return forwarder.forward(asker, query, overTcp, QueryForwarder.Route.DOMAIN, now, reply);
            } else if (isDevice.test(asker) && (now == null || now.find(query.name()) == null)) {
                return forwarder.forward(asker, query, overTcp, QueryForwarder.Route.DEVICE, now, reply);
            }
            reply.accept(now == null ? query.failure(RawAnswer.REFUSED) : ZoneAnswers.answer(now, query, overTcp));
            return true;
        });
    }
}
