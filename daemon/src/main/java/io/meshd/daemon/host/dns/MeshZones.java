package io.meshd.daemon.host.dns;

import io.meshd.config.Config;
import io.meshd.config.NameConflicts;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.PeerAddresses;
import io.meshd.daemon.core.Snapshot;
import io.meshd.discovery.Seed;
import io.meshd.discovery.SeedText;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ForwardedDomains;
import io.meshd.netio.dns.MeshZone;
import io.meshd.node.NodePlan;
import io.meshd.trust.model.DomainName;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the zone from this host's trust and the policy of the mesh. */
public final class MeshZones {
    private MeshZones() {}

    /**
     * The names that follow from a configuration and its trust; null if the configuration disables names.
     *
     * @param own this host's addresses, without those that the host refuses
     */
    public static @Nullable MeshZone of(Snapshot snapshot, List<Overlay> own) {
        Config config = snapshot.config();
        if (!config.names().enabled()) {
            return null;
        }
        List<Prefix> ranges = Stream.concat(
                Stream.of(config.tun().deriveFrom().v4(), config.tun().deriveFrom().v6()).filter(Objects::nonNull),
                own.stream().map(Overlay::range)).toList();
        return new MeshZone(config.names().domain(),
                new MeshZone.Host(config.node().name(), own.stream().map(Overlay::address).toList()),
                Stream.concat(peers(snapshot).stream(), devices(snapshot)).toList(), ranges, aliases(snapshot),
                forwarded(snapshot));
    }

    /** The other hosts with their names here. None has a name that belongs to another. */
    public static List<MeshZone.Host> peers(Snapshot snapshot) {
        Map<String, String> others = new HashMap<>();
        for (NameConflicts.Conflict conflict : snapshot.nameConflicts()) {
            if (conflict.instead() != null) {
                others.put(conflict.peer(), conflict.instead());
            }
        }
        return snapshot.trust().peers().stream().map(peer -> new MeshZone.Host(
                others.getOrDefault(peer.name(), peer.name()), snapshot.addressesOf(peer.tunnelKey()))).toList();
    }

    /** The devices of other hosts, unless a host has their name. */
    private static Stream<MeshZone.Host> devices(Snapshot snapshot) {
        return snapshot.parties().members().stream()
                .filter(member -> member.kind() == Party.Kind.DEVICE && !member.addresses().isEmpty()
                        && !member.name().equals(snapshot.config().node().name()) && !isLocal(snapshot, member.name()))
                .map(device -> new MeshZone.Host(device.name(),
                        device.addresses().stream().map(Prefix::address).toList()));
    }

    private static List<MeshZone.Host> aliases(Snapshot snapshot) {
        List<MeshZone.Host> aliases = new ArrayList<>();
        snapshot.policy().policy().names().forEach((name, targets) -> {
            List<IpAddress> addresses = targets.stream().flatMap(target -> addresses(snapshot, target)).distinct()
                    .toList();
            if ((!addresses.isEmpty() || targets.stream().anyMatch(Subject.Host.class::isInstance))
                    && !isLocal(snapshot, name)) {
                aliases.add(new MeshZone.Host(name, addresses));
            }
        });
        return aliases;
    }

    /** Whether a name would hide that of a peer which this host's operator trusts, and which is no member. */
    private static boolean isLocal(Snapshot snapshot, String name) {
        return snapshot.policy().exempt().stream().map(snapshot.trust()::peer)
                .anyMatch(peer -> peer != null
                        && (DomainName.contains(peer.name(), name) || DomainName.contains(name, peer.name()))
                        && !NameConflicts.isAdmitted(peer.source()));
    }

    private static Stream<IpAddress> addresses(Snapshot snapshot, Subject target) {
        return switch (target) {
            case Subject.Host(PublicKey key) -> Stream.ofNullable(snapshot.parties().member(key))
                    .flatMap(member -> member.addresses().stream()).map(Prefix::address);
            case Subject.Network(Prefix prefix) when prefix.equals(Prefix.host(prefix.address())) ->
                Stream.of(PeerAddresses.seenHere(snapshot.trust(), prefix.address()));
            default -> Stream.empty();
        };
    }

    /** The policy's domains, without those that belong to the meshes of this host. */
    private static ForwardedDomains forwarded(Snapshot snapshot) {
        Map<String, List<InetSocketAddress>> servers = new HashMap<>();
        for (Statement.Forward one : snapshot.policy().policy().all(Statement.Forward.class)) {
            if (!DomainName.contains(DomainName.DEFAULT, one.domain())
                    && !DomainName.contains(snapshot.config().names().domain(), one.domain())) {
                servers.computeIfAbsent(one.domain(), _ -> new ArrayList<>())
                        .add(new InetSocketAddress(
                                PeerAddresses.seenHere(snapshot.trust(), one.server()).toInetAddress(),
                                DnsServer.PORT));
            }
        }
        NodePlan node = snapshot.node();
        Stream<HostPort> endpoints = Stream.of(node.seeds().stream().map(Seed::at), node.stunServers().stream(),
                snapshot.trust().peers().stream().flatMap(peer -> peer.entry() instanceof AuthorizedKey.Stock stock
                        ? Stream.ofNullable(stock.endpoint())
                        : Stream.<HostPort>empty()))
                .flatMap(Function.identity());
        return new ForwardedDomains(servers, Stream.concat(endpoints.map(HostPort::host),
                node.seedDomains().stream().map(domain -> new SeedText.Domain(domain).queryName()))
                .map(name -> name.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "")).collect(Collectors.toSet()));
    }
}
