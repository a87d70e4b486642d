package io.meshd.node.sim;

import io.meshd.node.sim.NatBoxBehaviour.Dependence;
import io.meshd.node.sim.NatBoxBehaviour.Ports;
import io.meshd.node.sim.NatBoxBehaviour.V6;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Places the hosts of a mesh at random: on the internet, behind NAT boxes of every kind, or also behind a carrier's
 * NAT. They have one or both address families, and some networks block UDP.
 */
final class RandomTopology {
    private static final int HOSTS_MIN = 4;
    private static final int HOSTS_MAX = 8;
    private static final List<NatBoxBehaviour> KINDS = List.of(NatBoxBehaviour.FULL_CONE,
            NatBoxBehaviour.ADDRESS_RESTRICTED, NatBoxBehaviour.PORT_RESTRICTED, NatBoxBehaviour.PORT_RESTRICTED,
            NatBoxBehaviour.SYMMETRIC_SEQUENTIAL, NatBoxBehaviour.SYMMETRIC_RANDOM,
            NatBoxBehaviour.PORT_RESTRICTED.with(Dependence.ADDRESS_DEPENDENT, Ports.RANDOM),
            NatBoxBehaviour.PORT_RESTRICTED.with(Dependence.ENDPOINT_INDEPENDENT, Ports.PRESERVED));

    private final SimulatedNetwork network;
    private final SplittableRandom random;
    private final List<Segment> places = new ArrayList<>();
    private final List<Segment> carriers = new ArrayList<>();
    private int names;

    RandomTopology(SimulatedNetwork network) {
        this.network = network;
        this.random = network.random.split();
    }

    /**
     * Creates four to eight hosts that trust each other, also as relays, and all serve as relays. The first host has
     * both address families and no NAT, and all others know its address.
     */
    List<SimulatedHost> settle() {
        SimulatedHost seed = network.dualHost("host0");
        int size = random.nextInt(HOSTS_MIN, HOSTS_MAX + 1);
        for (int i = 1; i < size; i++) {
            live("host" + i, place());
        }
        return introduce(seed);
    }

    /** Like {@link #settle}, but surely with a pair that needs a port search, and two public hosts that show it that. */
    List<SimulatedHost> settleWithHardNat() {
        SimulatedHost seed = network.dualHost("host0");
        network.host("observer");
        List<NatBoxBehaviour> hard = KINDS.stream().filter(kind -> kind.mapping() != Dependence.ENDPOINT_INDEPENDENT)
                .toList();
        for (NatBoxBehaviour kind : List.of(hard.get(random.nextInt(hard.size())), NatBoxBehaviour.PORT_RESTRICTED)) {
            places.add(network.nat("home" + ++names, kind).inside());
            live("host" + names, places.getLast());
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            live("other" + i, place());
        }
        return introduce(seed);
    }

    private List<SimulatedHost> introduce(SimulatedHost seed) {
        network.trustAll();
        for (SimulatedHost host : network.hosts()) {
            host.seed(seed);
            host.relaying(RelayedMesh.SERVING);
            network.hosts().stream().filter(other -> other != host).forEach(host::relayBy);
        }
        return network.hosts();
    }

    private void live(String name, Segment place) {
        if (!place.hasV6()) {
            network.host(name, place);
        } else if (random.nextInt(6) == 0) {
            network.v6Host(name, place);
        } else if (random.nextBoolean()) {
            network.dualHost(name, place);
        } else {
            network.host(name, place);
        }
    }

    /** Returns a network for one more host, or for a host that moves. */
    Segment place() {
        int die = random.nextInt(10);
        if (die < 2) {
            return network.internet();
        }
        if (die < 4 && !places.isEmpty()) {
            return places.get(random.nextInt(places.size()));
        }
        Segment outside = die >= 8 ? carrier() : network.internet();
        NatBox box = network.nat("home" + ++names, behaviour(), outside);
        if (random.nextInt(12) == 0) {
            box.refuseUdp(true);
        }
        places.add(box.inside());
        return box.inside();
    }

    private Segment carrier() {
        if (!carriers.isEmpty() && random.nextBoolean()) {
            return carriers.get(random.nextInt(carriers.size()));
        }
        Segment inside = network.carrierNat("carrier" + ++names, behaviour()).inside();
        carriers.add(inside);
        // Some hosts are directly behind the carrier's NAT, like mobile phones.
        places.add(inside);
        return inside;
    }

    private NatBoxBehaviour behaviour() {
        NatBoxBehaviour kind = KINDS.get(random.nextInt(KINDS.size()));
        NatBoxBehaviour drawn = random.nextInt(3) == 0 ? kind.withHairpin() : kind;
        return switch (random.nextInt(6)) {
            case 0, 1 -> drawn.withV6(V6.FIREWALL);
            case 2 -> drawn.withV6(V6.OPEN);
            default -> drawn;
        };
    }
}
