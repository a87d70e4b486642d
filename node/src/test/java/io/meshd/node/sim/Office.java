package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * A marked relay with a public address, and sites with four hosts behind each NAT. The relay and the first host are the
 * administrators. All have the default settings.
 */
final class Office {
    private static final int SITE_HOSTS = 4;
    private static final int JOINS_AT_ONCE = 3;
    private static final long JOIN_NANOS = 5 * SECOND;

    /** A Linux router keeps a host's port if it can. */
    static final NatBoxBehaviour CONE = NatBoxBehaviour.PORT_RESTRICTED
            .with(NatBoxBehaviour.Dependence.ENDPOINT_INDEPENDENT, NatBoxBehaviour.Ports.PRESERVED);

    final SimulatedHost relay;
    final SimulatedHost administrator;
    /** The ordinary members. */
    final List<SimulatedHost> members;

    private final SimulatedNetwork network;
    private final List<SimulatedHost> admitted = new ArrayList<>();

    /** Two members in different sites. */
    record Pair(SimulatedHost from, SimulatedHost to) {}

    /** Makes the hosts, and starts none. {@code nats} has the router of each site. */
    Office(SimulatedNetwork network, int size, IntFunction<NatBoxBehaviour> nats) {
        this.network = network;
        network.invariants.viewsEvery = 100 * size;
        relay = network.host("relay");
        List<SimulatedHost> hosts = new ArrayList<>();
        for (int site = 0; hosts.size() < size - 1; site++) {
            Segment lan = network.nat("router" + site, nats.apply(site)).inside();
            for (int i = 0; i < SITE_HOSTS && hosts.size() < size - 1; i++) {
                hosts.add(network.host("pc" + hosts.size(), lan));
            }
        }
        administrator = hosts.getFirst();
        members = List.copyOf(hosts.subList(1, hosts.size()));
        for (SimulatedHost host : network.hosts()) {
            host.relaying(new RelaySettings(true, true, 32, 0, null, null, 0, host == relay));
            host.offerFallback(true);
            host.discoverLan(true);
        }
        relay.administer();
        administrator.administer();
    }

    /** Starts the administrators. */
    void found() {
        admitted.add(relay);
        relay.start();
        join(administrator);
        network.run(JOIN_NANOS);
    }

    /** Starts the administrators, and lets all members join, three at a time. */
    Office fill() {
        found();
        for (int i = 0; i < members.size(); i++) {
            join(members.get(i));
            if ((i + 1) % JOINS_AT_ONCE == 0) {
                network.run(JOIN_NANOS);
            }
        }
        return this;
    }

    /** Admits a host, and starts it with the relay as its seed. */
    void join(SimulatedHost newcomer) {
        admit(newcomer);
        newcomer.seed(relay);
        newcomer.start();
    }

    /** Admits a host without starting it. */
    void admit(SimulatedHost newcomer) {
        admitted.add(newcomer);
        List<PeerGrant> grants = admitted.stream().map(host -> host.asMember(host == relay)).toList();
        admitted.forEach(host -> host.trustOnly(grants.stream().filter(grant -> !grant.isNode(host.key)).toList()));
    }

    /** The pairs that have no session, in random order. */
    List<Pair> unconnected() {
        List<Pair> pairs = new ArrayList<>();
        for (SimulatedHost from : members) {
            members.stream().skip(members.indexOf(from) + 1L)
                    .filter(to -> to.segment() != from.segment() && !from.hasSession(to))
                    .forEach(to -> pairs.add(new Pair(from, to)));
        }
        Collections.shuffle(pairs, network.random);
        return pairs;
    }

    /**
     * Lets all pairs connect at once. Each sends a packet a second, as TCP does. Returns how long the first one that
     * arrived has taken from the start; at most the limit.
     */
    List<Long> connectNanos(List<Pair> pairs, long limitNanos) {
        long begunNanos = network.nowNanos();
        Map<Pair, List<SentPacket>> sent = new LinkedHashMap<>();
        for (boolean isWaiting = true; isWaiting && network.nowNanos() - begunNanos < limitNanos;) {
            for (Pair pair : pairs) {
                List<SentPacket> packets = sent.computeIfAbsent(pair, _ -> new ArrayList<>());
                if (packets.stream().noneMatch(SentPacket::hasArrived)) {
                    packets.add(pair.from.send(pair.to));
                }
            }
            network.run(SECOND);
            isWaiting = sent.values().stream().anyMatch(packets -> packets.stream().noneMatch(SentPacket::hasArrived));
        }
        return sent.values().stream().map(packets -> packets.stream().filter(SentPacket::hasArrived)
                .mapToLong(packet -> packet.sentNanos + packet.tookNanos() - begunNanos).min().orElse(limitNanos))
                .toList();
    }
}
