package io.meshd.operator.doctor;

import io.meshd.config.BootstrapPeer;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the configured addresses and names of seeds, without contacting the seeds. */
final class SeedChecks {
    /** The largest number of names that are looked up here. The daemon looks up all of them. */
    private static final int NAMES_MAX = 16;

    private final ExaminedNode subject;
    private final Findings findings;

    SeedChecks(ExaminedNode subject, Findings findings) {
        this.subject = subject;
        this.findings = findings;
    }

    void run() {
        Map<HostPort, String> places = places();
        names(places);
        addresses(places);
    }

    /** Returns the addresses of all seeds, each with the place where it is configured. */
    private Map<HostPort, String> places() {
        Map<HostPort, String> places = new LinkedHashMap<>();
        for (BootstrapPeer seed : subject.config().bootstrapPeers()) {
            if (seed.address() instanceof BootstrapPeer.Address.Udp(HostPort address)) {
                places.putIfAbsent(address, subject.place("bootstrap_peers"));
            }
        }
        for (TrustedPeer peer : subject.peers()) {
            HostPort place = place(peer);
            if (place != null) {
                places.putIfAbsent(place, peer.source());
            }
        }
        return places;
    }

    private static @Nullable HostPort place(TrustedPeer peer) {
        return switch (peer.entry()) {
            case AuthorizedKey.Member member -> member.seed();
            case AuthorizedKey.Stock stock -> stock.endpoint();
        };
    }

    private void names(Map<HostPort, String> places) {
        List<String> names = Stream.concat(places.keySet().stream(), subject.config().nat().stunServers().stream())
                .filter(place -> place.address() == null).map(HostPort::host).distinct().limit(NAMES_MAX).toList();
        if (names.isEmpty()) {
            findings.pass(Topic.NAMES, "no seed or STUN server has a DNS name");
            return;
        }
        subject.host().nameFaults(names).forEach((name, fault) -> findings.warn(Topic.NAMES, name + ": " + fault,
                "getent hosts " + name + ", and if that finds nothing either, change " + written(places, name)
                        + ", or correct /etc/resolv.conf"));
        findings.passUnlessFound(Topic.NAMES, Phrases.list(names) + " found");
    }

    private String written(Map<HostPort, String> places, String name) {
        return places.entrySet().stream().filter(entry -> entry.getKey().host().equals(name)).map(Map.Entry::getValue)
                .findFirst().orElse(subject.place("nat.stun_servers"));
    }

    private void addresses(Map<HostPort, String> places) {
        int looked = 0;
        for (Map.Entry<HostPort, String> entry : places.entrySet()) {
            IpAddress address = entry.getKey().address();
            if (address != null) {
                looked++;
                address(entry.getKey(), address, entry.getValue());
            }
        }
        findings.passUnlessFound(Topic.SEED_ADDRESSES, looked == 0
                ? "no seed has a fixed address"
                : "this host has a route to " + Phrases.count(looked, "seed"));
    }

    private void address(HostPort place, IpAddress address, String written) {
        if (isOwn(place, address)) {
            findings.warn(Topic.SEED_ADDRESSES, place + " is this host itself", "remove it: " + written);
        } else if (isInMesh(address)) {
            findings.fail(Topic.SEED_ADDRESSES,
                    place + " is inside the mesh, so this host can reach it only after it has joined",
                    "change it to the address of that host outside the mesh: " + written);
        } else {
            String fault = subject.host().routeFault(new InetSocketAddress(address.toInetAddress(), place.port()));
            if (!fault.isEmpty()) {
                findings.warn(Topic.SEED_ADDRESSES, "cannot send to " + place + ": " + fault,
                        "ip route get " + address + ", or change " + written);
            }
        }
    }

    private boolean isOwn(HostPort place, IpAddress address) {
        try {
            return place.port() == subject.port() && subject.host().addresses().stream()
                    .anyMatch(local -> IpAddress.of(local.address()).equals(address));
        } catch (IOException _) {
            // The checks of the network report this.
            return false;
        }
    }

    /** A LAN behind a peer does not count, because tunnels ignore its route. */
    private boolean isInMesh(IpAddress address) {
        Prefix v4 = subject.config().tun().deriveFrom().v4();
        Prefix v6 = subject.config().tun().deriveFrom().v6();
        return Stream.concat(Stream.of(v4, v6).filter(range -> range != null),
                subject.peers().stream().flatMap(peer -> peer.prefixes().stream()).filter(Prefix.host(address)::equals))
                .anyMatch(prefix -> prefix.contains(address) && prefix.length() > localLength(address));
    }

    /**
     * The prefix length of the local network that contains the address. This network takes precedence over a peer's
     * prefix that is not longer.
     */
    private int localLength(IpAddress address) {
        try {
            return NetworkView.of(subject.host()).localsBeside(subject.device()).stream()
                    .map(NetworkView.Local::network).filter(network -> network.contains(address))
                    .mapToInt(Prefix::length).max().orElse(0);
        } catch (IOException _) {
            // The checks of the network report this.
            return 0;
        }
    }
}
