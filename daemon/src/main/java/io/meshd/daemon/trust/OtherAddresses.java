package io.meshd.daemon.trust;

import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.policy.Parties;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows at which addresses outside the mesh its hosts are, as they say themselves. A rule for a network or the internet
 * can open a host there. Thread-safe.
 */
public final class OtherAddresses {

    private record Seen(List<IpAddress> addresses, boolean isExit) {}

    private final Map<PublicKey, Seen> peers = new ConcurrentHashMap<>();
    private volatile List<IpAddress> own = List.of();

    OtherAddresses() {}

    /** Takes the addresses of this host's interfaces. */
    public void own(List<IpAddress> addresses) {
        own = List.copyOf(addresses);
    }

    void learned(NodeRecord record) {
        peers.put(record.node(), new Seen(record.endpoints().stream().map(at -> IpAddress.of(at.getAddress())).toList(),
                record.prefixes().stream().anyMatch(Prefix::isDefaultRoute)));
    }

    /** Gives the members those of their addresses to which the mesh leads. */
    Parties added(Parties parties, Snapshot now) {
        Seen self = new Seen(own, now.trust().ownPrefixes().stream().anyMatch(Prefix::isDefaultRoute));
        List<Prefix> networks = parties.members().stream().flatMap(member -> member.networks().stream()).toList();
        return parties.of(parties.members().stream().map(member -> {
            Seen seen = now.identity().publicKey().equals(member.key()) ? self : peers.get(member.key());
            return seen == null
                    ? member
                    : member.alsoAt(seen.addresses.stream().map(Prefix::host).distinct()
                            .filter(address -> !member.addresses().contains(address)
                                    && (networks.stream().anyMatch(address::overlaps)
                                            || (seen.isExit && parties.isInternet(address))))
                            .toList());
        }).toList());
    }
}
