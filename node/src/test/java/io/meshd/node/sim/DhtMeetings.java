package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.DAY;
import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.protocol.invitation.InvitationToken;
import java.util.List;

/**
 * The occasions on which two hosts must meet through the DHT.
 * The bootstrap nodes die after the first use, unless noted.
 */
enum DhtMeetings {
    JOIN(60),
    ONE_ADDRESS(120),
    BOTH_ADDRESSES(120),
    POWER_CUT(120),
    /** It has run for minutes, and is then offline for a day. Both hosts have new addresses. */
    LAPTOP(120),
    /** The same, while the bootstrap nodes run. */
    LAPTOP_WITH_BOOTSTRAP(120),
    /** After a month, only the bootstrap nodes are left. The home runs for the last hour, which saves minutes here. */
    LAPTOP_AFTER_A_MONTH(120),
    /** The home was offline too, so both depend on the nodes that they have saved. */
    BOTH_AFTER_A_DAY(120);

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
        if (this != LAPTOP_WITH_BOOTSTRAP && this != LAPTOP_AFTER_A_MONTH) {
            homes.dht.killBootstrapNodes();
        }
        switch (this) {
            case ONE_ADDRESS -> DhtHomes.router(alpha).renumber();
            case LAPTOP, LAPTOP_WITH_BOOTSTRAP, LAPTOP_AFTER_A_MONTH, BOTH_AFTER_A_DAY -> {
                beta.crash();
                if (this == LAPTOP || this == LAPTOP_WITH_BOOTSTRAP) {
                    network.run(DAY);
                } else {
                    alpha.crash();
                    network.run(this == BOTH_AFTER_A_DAY ? DAY : 30 * DAY);
                    alpha.start();
                    network.run(30 * MINUTE);
                }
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
