package io.meshd.node.sim;

import io.meshd.node.NeighbourView;
import java.util.Map;
import io.meshd.discovery.MemberSnapshot;
import io.meshd.protocol.MemberState;
import io.meshd.identity.PublicKey;
import io.meshd.node.RelaySettings;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

/** Many simulated daemons with one seed, which lacks processor time. */
final class Crowd {

    /** A mesh counts as whole when it has been so for this long. */
    private static final int STEADY_SECONDS = 20;

    private static final int PRINTED_SECONDS_MAX = 600;

    /** Where the members are. */
    enum Layout {
        /** In one network, each with a core. */
        OFFICE,
        /** Each behind a NAT and with a core. The seed is their only relay. */
        HOMES,
        /** In one network and on two cores, together with the seed. */
        SHARED
    }

    final SimulatedHost seed;
    final SimulatedProcessor seedProcessor;

    private final SimulatedNetwork network;

    Crowd(SimulatedNetwork network, Layout layout, int members) {
        this.network = network;
        this.seedProcessor = new SimulatedProcessor(network, layout == Layout.SHARED ? 2 : 1);
        network.invariants.viewsEvery = 10 * members;
        this.seed = add(network.dualHost("seed"), seedProcessor);
        for (int i = 0; i < members; i++) {
            SimulatedHost member = layout == Layout.HOMES
                    ? network.host("host" + i, network.nat("box" + i, NatBoxBehaviour.PORT_RESTRICTED).inside())
                    : network.dualHost("host" + i);
            add(member, layout == Layout.SHARED ? seedProcessor : new SimulatedProcessor(network, 1));
        }
        network.trustAll();
        for (SimulatedHost member : network.hosts().subList(1, members + 1)) {
            member.seed(seed);
            member.relayBy(seed);
        }
    }

    private SimulatedHost add(SimulatedHost host, SimulatedProcessor processor) {
        // As in the default configuration.
        host.relaying(new RelaySettings(true, true, 32, 0));
        host.discoverLan(true);
        host.runIn(node -> new SimulatedDaemon(network, host, node, processor));
        return host;
    }

    /** Prints the figures. Arguments: a {@link Layout}, the number of members, and the speed of the seed's cores. */
    public static void main(String[] arguments) {
        Crowd crowd = new Crowd(new SimulatedNetwork(Long.getLong("meshd.seed", 1)), Layout.valueOf(arguments[0]),
                Integer.parseInt(arguments[1]));
        crowd.startAll();
        IO.println("| first start, at full speed | " + crowd.secondsUntilWhole(PRINTED_SECONDS_MAX) + " |");
        crowd.seedProcessor.speed(Double.parseDouble(arguments[2]));
        crowd.restartSeed();
        IO.println("| restart of the seed | " + crowd.secondsUntilWhole(PRINTED_SECONDS_MAX) + " |");
        crowd.startAll();
        IO.println("| power cut | " + crowd.secondsUntilWhole(PRINTED_SECONDS_MAX) + " |");
    }

    /** Starts all hosts at once. Those that run lose their power first. */
    void startAll() {
        network.hosts().forEach(SimulatedHost::crash);
        network.hosts().forEach(SimulatedHost::start);
    }

    void restartSeed() {
        seed.crash();
        seed.start();
    }

    /**
     * Runs until all hosts have a session with the seed, are alive for each other, and stay so. Returns how long that
     * took; at most the limit.
     */
    int secondsUntilWhole(int limit) {
        int since = 1;
        for (int second = 1; since < limit && second <= since + STEADY_SECONDS; second++) {
            network.run(SECOND);

            if (!seed.node().neighbours(seed.clockNanos()).stream().allMatch(NeighbourView::hasSession)
                    || network.hosts().stream().anyMatch(host -> missing(host) > 0)) {
                since = second + 1;
            }
        }
        return since;
    }

    /** Returns how many others are not alive for a host in their present run. */
    long missing(SimulatedHost host) {
        Map<PublicKey, MemberSnapshot> members = host.node().inspection().members();
        return network.hosts().stream().filter(other -> other != host).filter(other -> {
            MemberSnapshot member = members.get(other.key);
            return member == null || member.state() != MemberState.ALIVE || member.epoch() != other.disk.epoch;
        }).count();
    }
}
