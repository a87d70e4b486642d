package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static java.util.stream.Collectors.averagingDouble;
import static java.util.stream.Collectors.toMap;

import io.meshd.node.RelaySettings;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** A relay and many members, which have sent no packet for ten minutes. */
final class IdleMesh {
    private static final long MINUTE = 60 * SECOND;

    final SimulatedHost relay;
    final List<SimulatedHost> members;
    private final SimulatedNetwork network;

    /** Each member is behind a NAT of its own, unless that is null. */
    IdleMesh(SimulatedNetwork network, int size, IntFunction<NatBoxBehaviour> nats) {
        this.network = network;
        network.invariants.viewsEvery = 100 * size;
        relay = network.host("relay");
        members = IntStream.range(1, size).mapToObj(i -> nats.apply(i) == null
                ? network.host("host" + i)
                : network.host("host" + i, network.nat("nat" + i, nats.apply(i)).inside())).toList();
        network.trustAll();
        RelayedMesh.serve(relay, members.toArray(SimulatedHost[]::new));
        relay.relaying(new RelaySettings(true, true, size, 0));
        network.startAll();
        network.run(10 * MINUTE);
    }

    /** Prints a row for each layout. Arguments: the number of hosts, and the minutes to count. */
    public static void main(String[] arguments) {
        for (boolean hasNats : List.of(false, true)) {
            IdleMesh mesh = new IdleMesh(new SimulatedNetwork(1, false), Integer.parseInt(arguments[0]),
                    _ -> hasNats ? NatBoxBehaviour.PORT_RESTRICTED : null);
            SimulatedHost administrator = mesh.members.getFirst();
            administrator.administer();
            mesh.network.run(10 * MINUTE);
            Map<SimulatedHost, Double> traffic = mesh.count(Integer.parseInt(arguments[1]));
            IO.println("| %s | %.0f | %.0f | %.0f |".formatted(hasNats ? "each behind a NAT" : "public addresses",
                    mesh.members.stream().skip(1).collect(averagingDouble(traffic::get)), traffic.get(administrator),
                    traffic.get(mesh.relay)));
        }
    }

    /** The megabytes a day that each host sends and receives, with the headers of IP and UDP. */
    Map<SimulatedHost, Double> count(int minutes) {
        Map<SimulatedHost, Long> before = network.hosts().stream().collect(toMap(host -> host, SimulatedHost::bytes));
        network.run(minutes * MINUTE);
        double scale = 24 * 60 / 1e6 / minutes;
        return network.hosts().stream().collect(toMap(host -> host, host -> (host.bytes() - before.get(host)) * scale));
    }
}
