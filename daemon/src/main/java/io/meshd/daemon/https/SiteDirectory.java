package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.meshd.control.services.SitesReport;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.services.AdvertisedSites;
import io.meshd.protocol.services.WakeTarget;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.ServiceAccess;
import io.meshd.trust.policy.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists the sites of the mesh for one visitor. An instance makes one report. */
final class SiteDirectory {
    private final Snapshot now;
    private final @Nullable IpAddress visitor;
    private final String domain;
    private final ServiceAccess access;
    private final PolicyWords words;
    private final List<IpAddress> own;
    private final Set<String> urls = new TreeSet<>();
    private final List<SitesReport.Site> sites = new ArrayList<>();

    /** {@code visitor} is null for this host. */
    SiteDirectory(Snapshot now, @Nullable IpAddress visitor) {
        this.now = now;
        this.visitor = visitor;
        this.domain = now.config().names().domain();
        this.access = new ServiceAccess(now.policy(), now.parties());
        this.words = new PolicyWords(now.policy().policy(), now.parties(), domain);
        this.own = now.overlays().stream().map(Overlay::address).toList();
    }

    SitesReport report(NodeRecord self, List<NeighbourView> peers) {
        add(self, now.config().node().name(), own, true);
        for (NeighbourView peer : peers) {
            NodeRecord record = peer.record();
            if (record != null) {
                add(record, peer.grant().name(), now.addressesOf(peer.grant().tunnelKey()),
                        peer.state() == MemberState.ALIVE || peer.state() == MemberState.SUSPECT);
            }
        }
        sites.sort(Comparator.comparing(SitesReport.Site::url));
        MeshRoot root = now.map().certificates().root();
        return new SitesReport(List.copyOf(urls), sites,
                root != null && root.domain().equals(domain) ? root.pem() : null);
    }

    private void add(NodeRecord record, String host, List<IpAddress> addresses, boolean isOnline) {
        AdvertisedSites advertised = AdvertisedSites.of(record);
        if (advertised.all().isEmpty()) {
            return;
        }
        Map<String, String> names = new HashMap<>();
        if (record.node().equals(now.identity().publicKey())) {
            // Only its own host knows a name in another domain.
            now.config().services().https().stream().map(HttpsSite::name).filter(name -> name.contains("."))
                    .forEach(name -> names.put(name, name));
        }
        now.policy().namesOf(record.node()).forEach(name -> names.put(name, name + "." + domain));
        names.forEach((name, whole) -> {
            AdvertisedSites.Site site = advertised.named(name);
            if (site == null) {
                return;
            }
            String url = "https://" + HttpsSite.authority(whole, site.port());
            if (mayOpen(addresses, site.port(), name)) {
                urls.add(url);
            } else if (visitor != null) {
                return;
            }
            SitesReport.State told = site.isFailing() ? SitesReport.State.FAILING : SitesReport.State.SERVING;
            sites.add(new SitesReport.Site(name, url, host, isOnline ? told : SitesReport.State.OFFLINE,
                    visitor == null ? allowed(record.node(), addresses, site.port(), name) : List.of(),
                    WakeTarget.of(record) != null));
        });
    }

    private boolean mayOpen(List<IpAddress> addresses, int port, String name) {
        return (visitor == null ? own : List.of(visitor)).stream().anyMatch(from -> addresses.stream()
                .anyMatch(to -> to.equals(from) || (to.isV6() == from.isV6() && access.allows(from, to, port, name))));
    }

    private List<String> allowed(PublicKey host, List<IpAddress> addresses, int port, String name) {
        // The proxy refuses the machines behind its own host, which do not come through the mesh.
        Party member = now.parties().member(host);
        List<Prefix> behind = member == null ? List.of() : member.networks();
        // Only a host itself knows its peers outside the policy.
        Stream<String> outside = now.policy().exempt().stream().filter(_ -> addresses.equals(own))
                .flatMap(key -> Stream.ofNullable(now.trust().peer(key)))
                .map(peer -> peer.name() + " (outside the policy)");
        return Stream
                .concat(addresses.stream().flatMap(to -> access.sources(to, port, name)).filter(
                        from -> !(from instanceof Subject.Network(Prefix prefix) && prefix.without(behind).isEmpty()))
                        .map(words::word), outside)
                .distinct().sorted()
                .toList();
    }
}
