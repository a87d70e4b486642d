package io.meshd.daemon.core;

import io.meshd.config.Config;
import io.meshd.config.InterfaceAddress;
import io.meshd.control.plan.Devices;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.dns.DnsServer;
import io.meshd.node.PeerGrant;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives the members of a policy the addresses that this host's trust gives them, and no others. */
public final class MeshParties {

    private MeshParties() {}

    /** {@code grants} and {@code addresses} are those of this host's peers. */
    public static Parties of(MeshPolicy mesh, Config config, PublicKey self, Trust trust, List<PeerGrant> grants,
            Map<TunnelKey, List<IpAddress>> addresses) {
        Map<TunnelKey, List<Prefix>> owned = new HashMap<>();
        grants.forEach(grant -> owned.put(grant.tunnelKey(), grant.prefixes()));
        Map<PublicKey, List<Prefix>> devices = new HashMap<>();
        for (Statement.Device device : mesh.policy().all(Statement.Device.class)) {
            List<Prefix> possible = Stream.of(TunnelKey.of(device.key().bytes()), device.home().tunnelKey())
                    .flatMap(owner -> owned.getOrDefault(owner, List.of()).stream()).filter(Parties::isNetwork)
                    .toList();
            devices.put(device.key(), device.prefixes().stream()
                    .filter(prefix -> possible.stream().anyMatch(around -> Parties.contains(around, prefix))).toList());
        }
        Set<Prefix> ofDevices = devices.values().stream().flatMap(List::stream).collect(Collectors.toSet());
        OverlayAddresses derived = config.tun().deriveFrom();

        List<Party> members = new ArrayList<>();
        for (Party member : mesh.members()) {
            PublicKey key = Objects.requireNonNull(member.key());
            TrustedPeer peer = trust.peer(key);
            List<Prefix> all = key.equals(self)
                    ? trust.ownPrefixes()
                    : peer != null ? peer.prefixes() : devices.getOrDefault(key, List.of());
            List<Prefix> own = member.kind() == Party.Kind.DEVICE
                    ? all.stream().filter(prefix -> prefix.equals(Prefix.host(prefix.address()))).toList()
                    : (key.equals(self)
                            ? config.interfaceAddresses(self).stream().map(InterfaceAddress::address)
                            : peer == null
                                    ? Stream.<IpAddress>empty()
                                    : addresses.getOrDefault(peer.tunnelKey(), List.of()).stream())
                            .map(Prefix::host).filter(address -> !ofDevices.contains(address)).toList();
            members.add(member.at(own, all.stream().filter(
                    prefix -> Parties.isNetwork(prefix) && !own.contains(prefix)
                            && !Devices.isAccepted(derived, prefix))
                    .toList()));
        }
        return new Parties(members, Stream.of(Stream.ofNullable(derived.v4()), Stream.ofNullable(derived.v6()),
                trust.ownPrefixes().stream(), owned.values().stream().flatMap(List::stream))
                .flatMap(Function.identity())
                .toList());
    }

    /** The policy for the node. Who may use this host as an exit node may also send it DNS queries. */
    static @Nullable AccessPlan access(MeshPolicy mesh, Parties parties, PublicKey self, boolean isExit) {
        return AccessPlan.of(mesh, parties, mesh.policy().rules().stream()
                .filter(rule -> isExit
                        && (rule.to().equals(new Subject.Internet()) || rule.to().equals(new Subject.All())))
                .map(rule -> new Statement.Allow(rule.from(), new Subject.Host(self),
                        Ports.ofBoth(DnsServer.EXIT_PORT)))
                .toList());
    }
}
