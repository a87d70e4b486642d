package io.meshd.nat.rendezvous;

import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * How a host uses the DHT.
 *
 * @param bootstrap the nodes to begin with if it knows no others
 * @param invited   the nodes that came with its invitation
 * @param seniority the members of its mesh in the order of their admissions, with the host itself; empty without a log
 * @param firstPeers the members that its inviter has named, until it has the log
 */
public record DhtPlan(List<HostPort> bootstrap, List<InetSocketAddress> invited, List<PublicKey> seniority,
        List<PublicKey> firstPeers) {

    public DhtPlan {
        bootstrap = List.copyOf(bootstrap);
        invited = List.copyOf(invited);
        seniority = List.copyOf(seniority);
        firstPeers = List.copyOf(firstPeers);
    }
}
