package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.ServiceAccess;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tells who has an address, and whether the policy lets it use a name of this host. Immutable. */
final class Callers {

    private final Policy policy;
    private final ServiceAccess access;
    private final List<IpAddress> own;
    private final List<Prefix> exempt;
    private final Map<IpAddress, Party> members = new HashMap<>();

    /** {@code name} is null for a machine behind a gateway, and for a peer that the administrators do not know. */
    record Caller(IpAddress address, @Nullable String name, Set<String> groups) {

        static Caller unnamed(IpAddress address) {
            return new Caller(address, null, Set.of());
        }

        /** Whether it still is all that a service was told. */
        boolean covers(Caller before) {
            return (before.name == null || before.name.equals(name)) && groups.containsAll(before.groups);
        }
    }

    /** {@code exempt} are the prefixes of peers outside the policy. */
    Callers(MeshPolicy mesh, Parties parties, List<IpAddress> own, List<Prefix> exempt) {
        this.policy = mesh.policy();
        this.access = new ServiceAccess(mesh, parties);
        this.own = own;
        this.exempt = exempt.stream().filter(Parties::isNetwork).toList();
        parties.members()
                .forEach(member -> member.addresses().forEach(one -> members.putIfAbsent(one.address(), member)));
    }

    static Callers of(Snapshot now) {
        return new Callers(now.policy(), now.parties(), now.overlays().stream().map(Overlay::address).toList(),
                now.trust().peers().stream().filter(peer -> now.policy().exempt().contains(peer.tunnelKey()))
                        .flatMap(peer -> peer.prefixes().stream()).toList());
    }

    boolean isThisHost(IpAddress address) {
        return own.contains(address);
    }

    boolean allows(IpAddress from, HttpsSite site) {
        return own.contains(from)
                || own.stream()
                        .anyMatch(to -> to.isV6() == from.isV6() && access.allows(from, to, site.port(), site.name()))
                || (!members.containsKey(from) && exempt.stream().anyMatch(prefix -> prefix.contains(from)));
    }

    Caller at(IpAddress address) {
        Party member = members.get(address);
        return member == null
                ? Caller.unnamed(address)
                : new Caller(address, member.name(), policy.groupsOf(member));
    }
}
