package io.meshd.daemon.trust;

import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.services.AdvertisedSites;
import io.meshd.protocol.services.Advertisement;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Ports;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What hosts say of themselves and commands need to describe access: their addresses outside the mesh, which a rule for
 * a network can open, and the ports on which they check HTTPS names. No packet passes because of it. Thread-safe.
 */
final class HostFacts {

    private record Seen(List<IpAddress> addresses, boolean isExit, AdvertisedSites sites, boolean tellsAddresses) {}

    private final Map<PublicKey, Seen> peers = new ConcurrentHashMap<>();
    private volatile List<IpAddress> own = List.of();
    private volatile AdvertisedSites ownSites = AdvertisedSites.NONE;

    /** Takes the addresses of this host's interfaces. */
    void own(List<IpAddress> addresses) {
        own = List.copyOf(addresses);
    }

    /** Takes the sites of this host, and returns whether they have changed. */
    boolean own(AdvertisedSites sites) {
        boolean isNews = !sites.equals(ownSites);
        ownSites = sites;
        return isNews;
    }

    /** Returns whether the sites of that host have changed. */
    boolean learned(NodeRecord record) {
        Seen now = new Seen(record.endpoints().stream().map(at -> IpAddress.of(at.getAddress())).toList(),
                record.prefixes().stream().anyMatch(Prefix::isDefaultRoute), AdvertisedSites.of(record),
                Advertisement.addressesIn(record) != null);
        Seen before = peers.put(record.node(), now);
        return !now.sites.equals(before == null ? AdvertisedSites.NONE : before.sites);
    }

    /** Gives the members their HTTPS ports, and those of their addresses to which the mesh leads. */
    Parties added(Parties parties, Snapshot now) {
        Seen self = new Seen(own, now.trust().ownPrefixes().stream().anyMatch(Prefix::isDefaultRoute),
                ownSites, true);
        Set<Integer> services = now.policy().policy().names().keySet().stream().map(AdvertisedSites::hash)
                .collect(Collectors.toSet());
        List<Prefix> networks = parties.members().stream().flatMap(member -> member.networks().stream()).toList();
        return parties.of(parties.members().stream().map(member -> {
            Seen seen = now.identity().publicKey().equals(member.key()) ? self : peers.get(member.key());
            return seen == null
                    ? member
                    : member.serving(new Party.Https(ports(seen, Set.of()), ports(seen, services), seen.sites))
                            .alsoAt(seen.addresses.stream().map(Prefix::host).distinct()
                                    .filter(address -> !member.addresses().contains(address)
                                            && (networks.stream().anyMatch(address::overlaps)
                                                    || (seen.isExit && parties.isInternet(address))))
                                    .toList());
        }).toList());
    }

    /** Says which hosts judge otherwise than commands say, because they do not know addresses in own prefixes. */
    List<String> notes(Parties parties) {
        boolean hasOwnPrefixes = parties.members().stream().filter(member -> member.kind() == Party.Kind.HOST)
                .anyMatch(host -> host.networks().stream().anyMatch(network -> host.addresses().stream()
                        .filter(own -> own.address().isV6() == network.address().isV6()).allMatch(network::overlaps)));
        List<String> earlier = parties.members().stream()
                .filter(member -> Stream.ofNullable(peers.get(member.key())).anyMatch(seen -> !seen.tellsAddresses))
                .map(Party::name).sorted().toList();
        return hasOwnPrefixes && !earlier.isEmpty()
                ? List.of(
                        "upgrade " + TrustText.names(earlier) + ": with an earlier version at either end, a rule for a "
                                + "host may not cover its address in its own prefix")
                : List.of();
    }

    private static Ports ports(Seen host, Set<Integer> omitted) {
        return host.sites.all().stream().filter(site -> !omitted.contains(site.hash()))
                .map(site -> Ports.ofTcp(site.port())).reduce(Ports.NONE, Ports::or);
    }
}
