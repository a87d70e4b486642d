package io.meshd.nat.rendezvous;

import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * The settings with which a host uses the DHT.
 *
 * @param bootstrap  the DHT nodes to begin with if the host knows no others
 * @param invited    the DHT nodes that came with its invitation
 * @param seniority  the members of its mesh, including the host, in the order of their admission; empty without a log
 * @param firstPeers the members that its inviter has named, until the host has the log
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
