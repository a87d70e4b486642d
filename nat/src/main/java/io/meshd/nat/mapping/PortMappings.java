package io.meshd.nat.mapping;

import io.meshd.identity.Bytes;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Maps the node's UDP port at every router of this host, as long as mappings are wanted.
 *
 * <p>It does no I/O: the caller passes in time, randomness and datagrams, and the effects go to the outbox. One thread
 * owns it. Messages from a router that this host no longer uses are ignored.
 */
public final class PortMappings {
    /** One router for each address family and interface. Ordinary hosts do not have more than this. */
    private static final int GATEWAYS_MAX = 4;

    private int port;
    private final Bytes secret;
    private final RandomGenerator random;
    private final Map<Gateway, GatewayMapping> mappings = new LinkedHashMap<>();
    private List<Gateway> gateways = List.of();
    private boolean wanted = true;

    /**
     * The result of asking one router by one protocol.
     *
     * @param state      the result in one or two words
     * @param isUsed     whether this mapping is the one in use
     * @param untilNanos end of the lease; {@link Deadlines#NEVER} if there is none or it does not end
     */
    public record Attempt(Gateway gateway, MappingProtocol protocol, String state, boolean isUsed, long untilNanos) {}

    /**
     * Creates the object without mappings. {@link #gateways} starts to request them.
     *
     * @param port   the internal port, also requested as external port
     * @param secret input for the nonces of PCP. It must stay the same over restarts, so that the node can take over
     *               the mappings that it left behind.
     * @param random an unpredictable generator
     */
    public PortMappings(int port, Bytes secret, RandomGenerator random) {
        this.port = port;
        this.secret = secret;
        this.random = random;
    }

    /**
     * Sets the routers of this host. Mappings at routers that stay are kept. Mappings at other routers are forgotten,
     * because those cannot be reached to remove them.
     */
    public void gateways(long nowNanos, List<Gateway> now, MappingOutbox out) {
        gateways = List.copyOf(now.subList(0, Math.min(now.size(), GATEWAYS_MAX)));
        mappings.keySet().retainAll(gateways);
        begin(nowNanos, out);
    }

    /** Sets whether ports are to be mapped; initially they are. With false, removes all mappings. */
    public void want(long nowNanos, boolean mapping, MappingOutbox out) {
        if (wanted && !mapping) {
            mappings.values().forEach(one -> one.release(nowNanos, out));
        }
        wanted = mapping;
        begin(nowNanos, out);
    }

    /** Sets the internal port. Removes the mappings to the previous port and requests new ones. */
    public void port(long nowNanos, int now, MappingOutbox out) {
        if (now != port) {
            port = now;
            mappings.values().forEach(one -> one.release(nowNanos, out));
            begin(nowNanos, out);
        }
    }

    private void begin(long nowNanos, MappingOutbox out) {
        mappings.values().removeIf(GatewayMapping::isReleased);
        for (Gateway gateway : wanted ? gateways : List.<Gateway>of()) {
            GatewayMapping known = mappings.get(gateway);
            if (known == null || known.isReleasing()) {
                GatewayMapping mapping = new GatewayMapping(gateway, port, secret, random);
                mappings.put(gateway, mapping);
                mapping.begin(nowNanos, out);
            }
        }
    }

    /** Handles a datagram that arrived at the socket for a gateway. */
    public void handle(long nowNanos, Gateway gateway, InetSocketAddress from, byte[] datagram, MappingOutbox out) {
        GatewayMapping mapping = mappings.get(gateway);
        if (mapping != null) {
            mapping.handle(nowNanos, from, datagram, out);
        }
    }

    /** Handles a datagram to one of the multicast groups to which routers announce a start. */
    public void announced(long nowNanos, InetSocketAddress from, byte[] datagram) {
        mappings.values().forEach(mapping -> mapping.announced(nowNanos, from, datagram));
    }

    /** Handles the end of an HTTP exchange with a gateway. */
    public void handle(long nowNanos, Gateway gateway, HttpAnswer answer, MappingOutbox out) {
        GatewayMapping mapping = mappings.get(gateway);
        if (mapping != null) {
            mapping.handle(nowNanos, answer, out);
        }
    }

    /** Notes that peers tried to reach this node at a mapped port, and no packet arrived. */
    public void doubt(long nowNanos, MappedPort port) {
        GatewayMapping mapping = mappings.get(port.gateway());
        if (mapping != null && port.equals(mapping.mapped())) {
            mapping.doubt(nowNanos);
        }
    }

    /** Notes that a peer has reached this node at a mapped port. */
    public void confirmed(MappedPort port) {
        GatewayMapping mapping = mappings.get(port.gateway());
        if (mapping != null && port.equals(mapping.mapped())) {
            mapping.confirmed();
        }
    }

    /** Checks the state now, because the operator wants to know it: asks all routers, also those that have refused. */
    public void refresh(long nowNanos, MappingOutbox out) {
        mappings.values().forEach(mapping -> mapping.refresh(nowNanos, out));
    }

    /** Whether a router has not answered yet. */
    public boolean isAsking() {
        return mappings.values().stream().anyMatch(GatewayMapping::isAsking);
    }

    /** Whether no mappings are wanted, and all were removed or their removal has taken too long. */
    public boolean isReleased() {
        return !wanted && mappings.values().stream().allMatch(GatewayMapping::isReleased);
    }

    /** Handles all timers that have expired. */
    public void handleTimeout(long nowNanos, MappingOutbox out) {
        mappings.values().forEach(mapping -> mapping.handleTimeout(nowNanos, out));
        mappings.values().removeIf(GatewayMapping::isReleased);
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        long next = Deadlines.NEVER;
        for (GatewayMapping mapping : mappings.values()) {
            next = Deadlines.earlier(next, mapping.nextDeadlineNanos());
        }
        return next;
    }

    /** The routers with which this object exchanges messages. */
    public Set<Gateway> inUse() {
        return Set.copyOf(mappings.keySet());
    }

    /** The present mappings according to the routers. The values stay equal as long as nothing changes. */
    public List<MappedPort> mapped() {
        List<MappedPort> mapped = new ArrayList<>();
        for (GatewayMapping mapping : mappings.values()) {
            MappedPort one = mapping.mapped();
            if (one != null) {
                mapped.add(one);
            }
        }
        return mapped;
    }

    /** The results for every router and protocol. */
    public List<Attempt> attempts() {
        return mappings.values().stream().flatMap(mapping -> mapping.attempts().stream()).toList();
    }
}
