package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.DAY;
import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.protocol.invitation.InvitationToken;
import java.util.List;

/** The occasions on which two hosts must meet through the DHT. All bootstrap nodes die once the first host has used them. */
enum DhtMeetings {
    JOIN(60), ONE_ADDRESS(120), BOTH_ADDRESSES(120), POWER_CUT(120), LAPTOP(120);

    final long limitNanos;

    DhtMeetings(int limitSeconds) {
        this.limitNanos = limitSeconds * SECOND;
    }

    /** Returns how long the meeting takes. Which host is behind which router depends on the seed. */
    long time(SimulatedNetwork network, DhtHomes.Gate one, DhtHomes.Gate other) {
        DhtHomes homes = new DhtHomes(network);
        boolean swaps = network.seed % 2 == 0;
        SimulatedHost alpha = homes.home("alpha", swaps ? other : one);
        SimulatedHost beta = homes.home("beta", swaps ? one : other);
        if (this == JOIN) {
            homes.settle(alpha);
            InvitationToken token = homes.invite(false);
            homes.dht.killBootstrapNodes();
            network.run(network.random.nextLong(10 * MINUTE));
            return homes.timeToJoin(token, List.of(beta));
        }
        homes.settle(alpha, beta);
        homes.dht.killBootstrapNodes();
        switch (this) {
            case ONE_ADDRESS -> DhtHomes.router(alpha).renumber();
            case LAPTOP -> {
                beta.crash();
                network.run(DAY);
                DhtHomes.router(alpha).renumber();
                network.run(30 * MINUTE);
                beta.roam(homes.router(swaps ? one : other).inside());
                beta.start();
            }
            default -> {
                if (this == POWER_CUT) {
                    List.of(alpha, beta).forEach(SimulatedHost::crash);
                    network.run(20 * MINUTE);
                    List.of(alpha, beta).forEach(SimulatedHost::start);
                }
                List.of(alpha, beta).forEach(host -> DhtHomes.router(host).renumber());
            }
        }
        return homes.timeToReach(beta, alpha);
    }
}
