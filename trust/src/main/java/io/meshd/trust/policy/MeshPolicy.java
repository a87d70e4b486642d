package io.meshd.trust.policy;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.model.DomainName;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The policy that applies on a host, with those whom it names.
 *
 * @param members        the hosts, devices and invited hosts of the mesh, without addresses
 * @param removedDevices the keys of the devices that an administrator has removed, or that have expired
 * @param exempt         the peers that the operator trusts and the mesh does not know; only port rules apply to them
 * @param isAwaited      whether the host has joined and does not know the policy yet, so that it accepts nothing
 */
public record MeshPolicy(Policy policy, List<Party> members, Set<PublicKey> removedDevices, Set<TunnelKey> exempt,
        boolean isAwaited) {

    /** That of a host without a mesh. */
    public static final MeshPolicy NONE = new MeshPolicy(Policy.NONE, List.of(), Set.of(), Set.of(), false);
    public MeshPolicy {
        members = List.copyOf(members);
        removedDevices = Set.copyOf(removedDevices);
        exempt = Set.copyOf(exempt);
    }

    /** A policy alone. */
    static MeshPolicy of(Policy policy) {
        return new MeshPolicy(policy, List.of(), Set.of(), Set.of(), false);
    }

    /**
     * The member whose place a device of this host takes by its name or an address, with another key; else null. Such a
     * device would have the rights of that member, so it reaches nothing until an administrator gives the member this key.
     *
     * @param hasEntry whether this host trusts the peer with a key
     */
    public Statement.@Nullable Device replacedBy(AuthorizedKey device, List<Prefix> prefixes,
            Predicate<TunnelKey> hasEntry) {
        return policy.all(Statement.Device.class).stream()
                .filter(member -> (member.hasAnyOf(prefixes) || member.name().equals(device.name()))
                        && !hasEntry.test(member.tunnelKey()) && !hasEntry.test(member.home().tunnelKey()))
                .findFirst().orElse(null);
    }

    /** The same with other keys for some hosts. */
    public MeshPolicy withKeys(UnaryOperator<PublicKey> keys) {
        return new MeshPolicy(new Policy(policy.statements().stream().map(one -> one.withKeys(keys)).toList()),
                members.stream().map(one -> one.withKey(keys.apply(Objects.requireNonNull(one.key())))).toList(),
                removedDevices, exempt, isAwaited);
    }

    /** The same with further members. */
    public MeshPolicy with(List<Party> more) {
        return new MeshPolicy(policy, Stream.concat(members.stream(), more.stream()).toList(), removedDevices, exempt,
                isAwaited);
    }

    /** Whether a device or an invitation in it has expired since it was made. */
    public boolean isOutdated(Instant now) {
        return members.stream().anyMatch(member -> member.kind() != Party.Kind.HOST && member.isExpired(now));
    }

    /** The names that lead to a host: its service names, and its own unless a service has that or one above it. */
    public Set<String> namesOf(PublicKey host) {
        List<Statement.Name> services = policy.all(Statement.Name.class);
        Stream<String> own = members.stream()
                .filter(member -> member.kind() == Party.Kind.HOST && host.equals(member.key()))
                .map(Party::name)
                .filter(name -> services.stream().noneMatch(service -> DomainName.contains(service.name(), name)));
        return Stream.concat(own, services.stream().filter(service -> service.target().equals(new Subject.Host(host)))
                .map(Statement.Name::name)).collect(Collectors.toCollection(TreeSet::new));
    }
}
