package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a host answers its programs and its WireGuard devices: the names of the mesh and the forwarded domains. Devices
 * have no other name server, so they also get what an exit node would answer. Programs do not, because the host's own
 * resolver could then form a loop with the daemon. Nobody else is answered: the names show whom the host trusts.
 * Thread-safe.
 */
public final class MeshAnswers implements DnsServer.Answers {
    private final Supplier<@Nullable MeshZone> zone;
    private final DomainForwarder domains;
    private final ExitAnswers devices;

    /**
     * Passes other names on to a name server on this host, such as Pi-hole, and without one to the configured ones.
     *
     * @param zone returns the present zone; null for none
     */
    public MeshAnswers(Supplier<@Nullable MeshZone> zone, Predicate<IpAddress> isDevice) {
        this(zone, isDevice, () -> Stream
                .concat(Stream.of(NameServers.LOCAL), NameServers.ofThisHost().outside(zone.get()).stream()).distinct()
                .toList());
    }

    MeshAnswers(Supplier<@Nullable MeshZone> zone, Predicate<IpAddress> isDevice,
            Supplier<List<InetSocketAddress>> servers) {
        this.zone = zone;
        this.domains = new DomainForwarder(zone, servers);
        this.devices = new ExitAnswers(isDevice, isDevice, zone, servers);
    }

    /** A program that asks one of this host's addresses uses the same one as source, unless it chooses another. */
    @Override
    public boolean serves(IpAddress asker) {
        MeshZone now = zone.get();
        return asker.toInetAddress().isLoopbackAddress() || (now != null && now.self().addresses().contains(asker))
                || devices.serves(asker);
    }

    @Override
    public boolean answer(IpAddress asker, byte[] message, boolean overTcp, Consumer<byte[]> reply) {
        MeshZone now = zone.get();
        RawQuery query = RawQuery.parse(message);
        if (devices.serves(asker) && (query == null || now == null || now.find(query.name()) == null)) {
            return devices.answer(asker, message, overTcp, reply);
        }
        if (query != null && domains.has(query.name())) {
            return domains.forward(asker, query, overTcp, reply);
        }
        byte[] answer = now == null ? null : ZoneAnswers.answer(now, message, overTcp);
        if (answer != null) {
            reply.accept(answer);
        }
        return answer != null;
    }
}
