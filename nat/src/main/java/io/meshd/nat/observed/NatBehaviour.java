package io.meshd.nat.observed;

import io.meshd.nat.AddressScope;
import io.meshd.nat.search.PortSequence;
import io.meshd.protocol.MappingBehaviour;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * How the NAT in front of this node behaves in one address family. Belongs to {@link OwnEndpoints}.
 *
 * <p>Compares only observations that were made after the NAT last forgot a mapping, and within a time in which it does
 * not forget a mapping in use. Otherwise a new mapping would look like one that depends on the observer.
 */
final class NatBehaviour {
    /** NATs keep a mapping in use longer (RFC 4787 section 4.3: two minutes), and keepalives renew each observation. */
    static final long COMPARABLE_NANOS = 90_000_000_000L;

    private final PortSequence ports = new PortSequence();
    private MappingBehaviour mapping = MappingBehaviour.UNKNOWN;
    private FilteringBehaviour filtering = FilteringBehaviour.UNKNOWN;
    private long sinceNanos;
    private boolean isSince;
    /** Whether an observer has seen a NAT in this network. */
    private boolean wasTranslated;

    /** The port on which the nodes of the DHT have last agreed in this network; 0 if none. */
    private int votedPort;

    /** Forgets everything, because this host is in another network. */
    void forget(long nowNanos) {
        mapping = MappingBehaviour.UNKNOWN;
        filtering = FilteringBehaviour.UNKNOWN;
        ports.clear();
        votedPort = 0;
        wasTranslated = false;
        compareFrom(nowNanos);
    }

    /** Excludes observations made before this moment from later comparisons. */
    private void compareFrom(long nowNanos) {
        sinceNanos = nowNanos;
        isSince = true;
    }

    boolean isComparable(Observation observation, long nowNanos) {
        return nowNanos - observation.lastNanos() <= COMPARABLE_NANOS && isOfThisMapping(observation);
    }

    boolean isOfThisMapping(Observation observation) {
        return !isSince || observation.lastNanos() - sinceNanos >= 0;
    }

    /**
     * An observer sees another outside endpoint than before, so the NAT made a new mapping for it. Observations of the
     * old mapping are no longer compared with new ones. If the NAT has forgotten all its mappings, only the first
     * observer that reports a change has this effect.
     */
    void changed(Observation before, long nowNanos) {
        if (isOfThisMapping(before)) {
            compareFrom(nowNanos);
        }
    }

    void filtering(FilteringBehaviour found) {
        filtering = found;
    }

    /** There is a NAT, although no observer of the main port has seen it. */
    void translated() {
        wasTranslated = true;
        mapping = mapping == MappingBehaviour.NONE ? MappingBehaviour.UNKNOWN : mapping;
    }

    void voted(int port) {
        votedPort = port;
    }

    boolean hasVotedPort(Observation observation) {
        return observation.self().getPort() == votedPort;
    }

    /**
     * Leaves out the ports that may be exceptions. A Linux router gives another port to a peer whose packet came first,
     * and is no symmetric NAT because of that.
     */
    private List<Observation> typical(List<Observation> all, Collection<InetSocketAddress> local) {
        Map<InetAddress, Optional<Integer>> usual = new HashMap<>();
        return all.stream().filter(seen -> usual
                .computeIfAbsent(seen.self().getAddress(), outside -> usualPort(outside, all, local))
                .map(port -> port == seen.self().getPort()).orElse(true)).toList();
    }

    /**
     * Returns the port that the NAT usually gives at this address, if somebody still sees it. That is the voted port, or
     * one that is seen from more addresses than there are other ports, or else the host's own. Some symmetric NATs keep
     * the host's port for the first destination, so it excuses only one other port.
     */
    private Optional<Integer> usualPort(InetAddress outside, List<Observation> all,
            Collection<InetSocketAddress> local) {
        Map<Integer, Set<InetAddress>> seenFrom = new TreeMap<>();
        all.stream().filter(seen -> seen.self().getAddress().equals(outside)).forEach(seen -> seenFrom
                .computeIfAbsent(seen.self().getPort(), _ -> new HashSet<>()).add(seen.observer().at().getAddress()));
        if (seenFrom.containsKey(votedPort)) {
            return Optional.of(votedPort);
        }
        if (votedPort == 0 && all.stream().anyMatch(seen -> seen.observer() instanceof Observer.OfDht)) {
            // These few stand for many nodes, which all saw different ports.
            return Optional.empty();
        }
        return seenFrom.entrySet().stream().filter(port -> port.getValue().size() >= seenFrom.size())
                .max(Comparator.comparingInt(port -> port.getValue().size())).map(Map.Entry::getKey)
                .or(() -> local.stream().map(InetSocketAddress::getPort)
                        .filter(port -> seenFrom.size() == 2 && seenFrom.containsKey(port)).findFirst());
    }

    void port(long question, int port) {
        ports.seen(question, port);
    }

    /**
     * Derives the mapping behaviour from the observations of this family. Keeps the last result if there is no new one.
     */
    void conclude(long nowNanos, Collection<Observation> observations, Collection<InetSocketAddress> local) {
        List<Observation> current = observations.stream().filter(seen -> isComparable(seen, nowNanos)).toList();
        List<Observation> outside = current.stream().filter(seen -> !local.contains(seen.self())).toList();
        // An observer on this side of the outermost NAT sees an address that is useless to others, and not what that
        // NAT does.
        List<Observation> outermost = outside.stream()
                .filter(seen -> outside.stream().noneMatch(other -> AddressScope.of(other.self())
                        .compareTo(AddressScope.of(seen.self())) > 0))
                .toList();
        if (outermost.isEmpty()) {
            // Hosts behind the same NAT are often the only ones that have looked lately.
            boolean isDisproved = current.stream()
                    .anyMatch(seen -> !wasTranslated || AddressScope.of(seen.observer().at()) == AddressScope.GLOBAL);
            mapping = isDisproved ? MappingBehaviour.NONE : mapping;
            return;
        }
        wasTranslated = true;
        List<Observation> typical = typical(outermost, local);
        boolean isInDoubt = mapping == MappingBehaviour.NONE
                || (mapping.isDependent() && typical.size() < outermost.size());
        mapping = switch (new MappingComparison(typical).finding()) {
            // One observer alone proves only that there is a NAT.
            case NOTHING -> isInDoubt ? MappingBehaviour.UNKNOWN : mapping;
            case INDEPENDENT -> MappingBehaviour.ENDPOINT_INDEPENDENT;
            case BY_ADDRESS -> MappingBehaviour.ADDRESS_DEPENDENT;
            case BY_ADDRESS_AND_PORT -> MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT;
            // Assumes the stronger dependence, unless the weaker one was found before.
            case DEPENDENT -> mapping == MappingBehaviour.ADDRESS_DEPENDENT
                    ? mapping
                    : MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT;
        };
    }

    MappingBehaviour mapping() {
        return mapping;
    }

    FilteringBehaviour filtering() {
        return filtering;
    }

    NatView view() {
        return new NatView(mapping, filtering, ports.ports(), ports.step());
    }
}
