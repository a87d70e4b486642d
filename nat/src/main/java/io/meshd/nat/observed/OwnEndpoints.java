package io.meshd.nat.observed;

import io.meshd.nat.AddressScope;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.dht.AddressVote;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the endpoints at which this node may be reached, and learns how the NAT in front of it behaves.
 *
 * <p>The sources are the host's addresses, observations of peers and STUN servers, and port mappings. The node record,
 * signals and the operator's reports use the result. The class has no clock of its own: callers pass in the time. One
 * thread owns it. Endpoints that this node tells others are only candidates there, which the others probe before they
 * move traffic.
 */
public final class OwnEndpoints {
    /**
     * How long an observation is valid unless renewed. Keepalives of a session renew it at least twice in this time.
     */
    static final long EVIDENCE_NANOS = 300_000_000_000L;
    /** How long observations made before a change of the host's addresses stay valid. */
    static final long DOUBT_NANOS = 10_000_000_000L;
    /** Most observations that are kept. More peers would only report the same. */
    static final int OBSERVATIONS_MAX = 64;
    /** A peer that saw this node within this time keeps the NAT's mapping alive, and would report a change of it. */
    static final long PEERS_SUFFICE_NANOS = 150_000_000_000L;

    private static final int LOCAL_MAX = 32;
    private static final int PORT_MAPPED_MAX = 8;

    /** By the observer's endpoint, the least recently renewed first. */
    private final Map<InetSocketAddress, Observation> observations = new LinkedHashMap<>();
    private final Map<InetSocketAddress, PortMapping> portMapped = new LinkedHashMap<>();
    private final NatBehaviour nat4 = new NatBehaviour();
    private final NatBehaviour nat6 = new NatBehaviour();
    /** The host's own endpoints, best first, and since when each exists. */
    private SequencedMap<InetSocketAddress, Long> local = new LinkedHashMap<>();
    /**
     * Endpoints that this host had until recently. Until {@link #formerUntilNanos}, observations of them are out of
     * date and are ignored.
     */
    private Set<InetSocketAddress> former = Set.of();
    private long formerUntilNanos;
    /** Whether no observer has seen this host from outside since {@link #networkChanged}. */
    private boolean mayHaveMoved;
    /** When the first observation or port mapping may expire; it may have been renewed since. */
    private long nextNanos = Deadlines.NEVER;
    /** The last address that {@link #natAddress} has recorded, and when. */
    private @Nullable InetAddress natAddress;
    private long natAddressNanos;

    private record PortMapping(long sinceNanos, long untilNanos) {}

    // Input.

    /**
     * Replaces the host's own endpoints, best first, and says whether they have changed. A change in an address family
     * makes the node forget how the NAT of that family behaves, and puts the observations of that family in doubt.
     */
    public boolean local(long nowNanos, List<InetSocketAddress> endpoints) {
        SequencedMap<InetSocketAddress, Long> now = new LinkedHashMap<>();
        endpoints.stream().limit(LOCAL_MAX)
                .forEach(endpoint -> now.put(endpoint, local.getOrDefault(endpoint, nowNanos)));
        Set<InetSocketAddress> before = new HashSet<>(local.keySet());
        Set<InetSocketAddress> after = new HashSet<>(now.keySet());
        local = now;
        if (before.equals(after)) {
            return false;
        }
        for (boolean v6 : new boolean[]{false, true}) {
            if (!ofFamily(before, v6).equals(ofFamily(after, v6))) {
                nat(v6).forget(nowNanos);
                observations.values().stream().filter(seen -> isV6(seen.self()) == v6)
                        .forEach(seen -> seen.doubt(nowNanos));
            }
        }
        nextNanos = firstExpiryNanos();
        natAddress = null;
        before.removeAll(after);
        former = before;
        formerUntilNanos = nowNanos + DOUBT_NANOS;
        return true;
    }

    /** Many networks give a host the same private address. Then only another outside address shows another NAT. */
    public void networkChanged() {
        mayHaveMoved = true;
    }

    private static Set<InetSocketAddress> ofFamily(Set<InetSocketAddress> endpoints, boolean v6) {
        Set<InetSocketAddress> some = new HashSet<>(endpoints);
        some.removeIf(endpoint -> isV6(endpoint) != v6);
        return some;
    }

    /**
     * Records from which endpoint an observer sees this node's packets come. Ignores endpoints from which no packet can
     * come. Says whether this is news and not a mere confirmation.
     */
    public boolean observed(long nowNanos, Observer observer, InetSocketAddress self) {
        boolean isPast = former.contains(self) && formerUntilNanos - nowNanos > 0;
        if (AddressScope.of(self) == AddressScope.USELESS || isPast) {
            return false;
        }
        NatBehaviour nat = nat(isV6(self));
        Observation known = observations.remove(observer.at());
        boolean isNews = known == null || !known.self().equals(self) || !nat.isComparable(known, nowNanos);
        if (known != null && mayHaveMoved && !isV6(self) && AddressScope.of(self) == AddressScope.GLOBAL) {
            mayHaveMoved = false;
            if (!known.self().getAddress().equals(self.getAddress()) && nat.isOfThisMapping(known)) {
                nat.forget(nowNanos);
            }
        }
        if (known != null && !known.self().equals(self)) {
            nat.changed(known, nowNanos);
        }
        if (observations.size() >= OBSERVATIONS_MAX) {
            observations.remove(observations.keySet().iterator().next());
        }
        Observation seen = known == null ? new Observation(observer, self, nowNanos) : known;
        seen.renew(observer, self, nowNanos);
        observations.put(observer.at(), seen);
        if (observer instanceof Observer.StunServer(InetSocketAddress _, long question) && !local.containsKey(self)) {
            nat.port(question, self.getPort());
        }
        if (!local.containsKey(self)) {
            nextNanos = Deadlines.earlier(nextNanos, seen.untilNanos());
        }
        if (isNews) {
            nat.conclude(nowNanos, ofFamily(isV6(self)), local.keySet());
        }
        return isNews;
    }

    /**
     * Records the public IPv4 address of the NAT, as seen for another socket or another host behind it. This says nothing
     * about the main port. Returns whether {@link #guessed} has changed.
     */
    public boolean natAddress(long nowNanos, InetAddress address) {
        if (address instanceof Inet6Address || AddressScope.of(address) != AddressScope.GLOBAL
                || local.keySet().stream().anyMatch(OwnEndpoints::isPublicV4)) {
            return false;
        }
        Optional<InetSocketAddress> before = guessed(nowNanos);
        natAddress = address;
        natAddressNanos = nowNanos;
        nat4.translated();
        return !guessed(nowNanos).equals(before);
    }

    /**
     * Records what most nodes of the DHT see, in place of their earlier reports. If that is new, then what others saw
     * before is out of date.
     */
    public void voted(long nowNanos, AddressVote.Majority outside, boolean isNew) {
        boolean v6 = outside.address() instanceof Inet6Address;
        observations.values().removeIf(seen -> isV6(seen.self()) == v6 && (seen.observer() instanceof Observer.OfDht
                || (isNew && AddressScope.of(seen.self()) == AddressScope.GLOBAL
                        && seen.lastNanos() - outside.sinceNanos() < 0
                        && !(seen.self().getAddress().equals(outside.address())
                                && seen.self().getPort() == outside.port()))));
        nat(v6).voted(outside.port());
        outside.witnesses().stream().filter(one -> !isOutdated(one))
                .forEach(one -> observed(nowNanos, new Observer.OfDht(one.node()), one.self()));
    }

    /** A vote lasts for minutes, so a peer may have seen the router's next address since. */
    private boolean isOutdated(AddressVote.Sighting sighting) {
        return ofFamily(isV6(sighting.self())).stream().anyMatch(seen -> seen.firstNanos() - sighting.atNanos() > 0
                && AddressScope.of(seen.self()) == AddressScope.GLOBAL
                && !seen.self().getAddress().equals(sighting.self().getAddress()));
    }

    private Collection<Observation> ofFamily(boolean v6) {
        return observations.values().stream().filter(seen -> isV6(seen.self()) == v6).toList();
    }

    /** Records which senders the NAT or firewall of a family lets in, as a test has shown. */
    public void filtering(boolean v6, FilteringBehaviour found) {
        nat(v6).filtering(found);
    }

    /** Records that the router forwards this outside endpoint to this node until then, as a peer has confirmed. */
    public void portMapped(long nowNanos, InetSocketAddress outside, long untilNanos) {
        PortMapping known = portMapped.get(outside);
        boolean isFull = known == null && portMapped.size() >= PORT_MAPPED_MAX;
        if (AddressScope.of(outside) != AddressScope.USELESS && !isFull) {
            portMapped.put(outside, new PortMapping(known == null ? nowNanos : known.sinceNanos(), untilNanos));
            nextNanos = firstExpiryNanos();
        }
    }

    /** Removes a port mapping that has ended. */
    public void portUnmapped(InetSocketAddress outside) {
        portMapped.remove(outside);
        nextNanos = firstExpiryNanos();
    }

    /** Forgets expired observations and port mappings. */
    public void handleTimeout(long nowNanos) {
        observations.values().removeIf(seen -> Deadlines.isDue(seen.untilNanos(), nowNanos));
        portMapped.values().removeIf(mapping -> Deadlines.isDue(mapping.untilNanos(), nowNanos));
        nextNanos = firstExpiryNanos();
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    private long firstExpiryNanos() {
        long next = Deadlines.NEVER;
        for (Observation seen : observations.values()) {
            next = local.containsKey(seen.self()) ? next : Deadlines.earlier(next, seen.untilNanos());
        }
        for (PortMapping mapping : portMapped.values()) {
            next = Deadlines.earlier(next, mapping.untilNanos());
        }
        return next;
    }

    // Queries.

    /** Whether the host has an address of a family. */
    public boolean has(boolean v6) {
        return local.keySet().stream().anyMatch(endpoint -> isV6(endpoint) == v6);
    }

    /** Whether this is the public IPv4 address of a NAT that this host is behind. */
    public boolean isOfOwnNat(long nowNanos, InetSocketAddress other) {
        return isPublicV4(other) && all(nowNanos).stream().anyMatch(
                own -> own.kind() != CandidateKind.LOCAL && own.endpoint().getAddress().equals(other.getAddress()));
    }

    /**
     * Returns the address of the NAT with the host's own port, if no public IPv4 endpoint is known. Behind a symmetric
     * NAT, only public hosts see the main port, and all may be down. A port search needs only the address.
     */
    public Optional<InetSocketAddress> guessed(long nowNanos) {
        InetAddress address = natAddress;
        if (address == null || nowNanos - natAddressNanos > EVIDENCE_NANOS
                || all(nowNanos).stream().map(OwnEndpoint::endpoint).anyMatch(OwnEndpoints::isPublicV4)) {
            return Optional.empty();
        }
        return local.keySet().stream().filter(own -> !isV6(own)).findFirst()
                .map(own -> new InetSocketAddress(address, own.getPort()));
    }

    private static boolean isPublicV4(InetSocketAddress endpoint) {
        return !isV6(endpoint) && AddressScope.of(endpoint) == AddressScope.GLOBAL;
    }

    /** Whether this is an address of the host itself. */
    public boolean isLocal(InetSocketAddress endpoint) {
        return local.containsKey(endpoint);
    }

    /** Whether peers beyond the NAT, if there is one, report this node's endpoint often enough. */
    public boolean isSeenByPeers(long nowNanos, boolean v6) {
        boolean isNoNat = nat(v6).mapping() == MappingBehaviour.NONE;
        return observations.values().stream().anyMatch(seen -> seen.observer() instanceof Observer.Peer
                && isV6(seen.self()) == v6 && nowNanos - seen.lastNanos() <= PEERS_SUFFICE_NANOS
                && (isNoNat || !local.containsKey(seen.self())));
    }

    /** What is known of the NAT in a family. */
    public NatView nat(long nowNanos, boolean v6) {
        handleTimeout(nowNanos);
        return nat(v6).view();
    }

    /** Returns how this node's NAT maps: for IPv4, where NATs are common, or for IPv6 if that is unknown. */
    public MappingBehaviour mapping() {
        return nat4.mapping() == MappingBehaviour.UNKNOWN ? nat6.mapping() : nat4.mapping();
    }

    /** Whether a router forwards a port to this node. */
    public boolean isPortMapped(long nowNanos) {
        handleTimeout(nowNanos);
        return !portMapped.isEmpty();
    }

    /** Returns all endpoints, best first. Signals contain them, and the other side tries them all. */
    public List<OwnEndpoint> all(long nowNanos) {
        handleTimeout(nowNanos);
        Map<InetSocketAddress, List<Observation>> seenAt = new LinkedHashMap<>();
        for (Observation seen : observations.values()) {
            seenAt.computeIfAbsent(seen.self(), _ -> new ArrayList<>()).addFirst(seen);
        }
        List<OwnEndpoint> all = new ArrayList<>();
        local.forEach((endpoint, sinceNanos) -> {
            List<Observation> seen = seenAt.getOrDefault(endpoint, List.of());
            all.add(own(endpoint, CandidateKind.LOCAL, seen, sinceNanos,
                    seen.isEmpty() ? nowNanos : seen.getFirst().lastNanos()));
        });
        portMapped.forEach((endpoint, mapping) -> {
            if (!local.containsKey(endpoint)) {
                all.add(own(endpoint, CandidateKind.PORT_MAPPED, seenAt.getOrDefault(endpoint, List.of()),
                        mapping.sinceNanos(), nowNanos));
            }
        });
        seenAt.forEach((endpoint, seen) -> {
            if (!local.containsKey(endpoint) && !portMapped.containsKey(endpoint)) {
                all.add(own(endpoint, CandidateKind.REFLEXIVE, seen,
                        seen.stream().map(Observation::firstNanos).reduce((a, b) -> a - b <= 0 ? a : b)
                                .orElse(nowNanos),
                        seen.getFirst().lastNanos()));
            }
        });
        // The sort is stable: local endpoints keep the host's order. Of the observed ones, the newest comes first.
        all.sort(Comparator.comparing(OwnEndpoints::rank)
                .thenComparingLong(own -> own.kind() == CandidateKind.REFLEXIVE ? nowNanos - own.sinceNanos() : 0));
        putVotedPortFirst(nowNanos, all);
        return all;
    }

    /** A peer may see the port of an old flow, at which nobody else finds this host. */
    private void putVotedPortFirst(long nowNanos, List<OwnEndpoint> all) {
        for (Observation voted : observations.values()) {
            if (voted.observer() instanceof Observer.OfDht && nat4.hasVotedPort(voted)
                    && nat4.isComparable(voted, nowNanos)) {
                List<OwnEndpoint> ports = all.stream().filter(own -> own.kind() == CandidateKind.REFLEXIVE
                        && own.endpoint().getAddress().equals(voted.self().getAddress())).toList();
                ports.stream().filter(own -> own.endpoint().equals(voted.self()))
                        .forEach(own -> Collections.swap(all, all.indexOf(ports.getFirst()), all.indexOf(own)));
            }
        }
    }

    private static OwnEndpoint own(InetSocketAddress endpoint, CandidateKind kind, List<Observation> seen,
            long sinceNanos, long lastNanos) {
        return new OwnEndpoint(endpoint, kind, seen.stream().map(Observation::observer).toList(), sinceNanos,
                lastNanos);
    }

    /** How useful an endpoint is to others, the best first. */
    private enum Rank {
        /** Reachable for everybody. */
        GLOBAL_LOCAL(3),
        /** Reachable for everybody as long as the router keeps the mapping. */
        PORT_MAPPED(2),
        /** Reachable for peers that the NAT lets in. */
        GLOBAL_REFLEXIVE(2),
        /** Reachable in the local network. */
        PRIVATE_LOCAL(1),
        /** Reachable for other customers behind the same provider's NAT. */
        PRIVATE_REFLEXIVE(0);

        /**
         * Places in the node record that are reserved for this rank, so that many local addresses cannot crowd out the
         * endpoints by which others reach this node.
         */
        private final int kept;

        Rank(int kept) {
            this.kept = kept;
        }
    }

    private static Rank rank(OwnEndpoint own) {
        boolean isGlobal = AddressScope.of(own.endpoint()) == AddressScope.GLOBAL;
        return switch (own.kind()) {
            case PORT_MAPPED -> Rank.PORT_MAPPED;
            case REFLEXIVE -> isGlobal ? Rank.GLOBAL_REFLEXIVE : Rank.PRIVATE_REFLEXIVE;
            default -> isGlobal ? Rank.GLOBAL_LOCAL : Rank.PRIVATE_LOCAL;
        };
    }

    /**
     * Returns the endpoints for the node record: at most eight, best first. Endpoints that a NAT assigned are included
     * only if it is known to let everybody in.
     *
     * <p>An endpoint behind any other NAT works only for a peer that this node expects there, so signals contain it. In
     * the record, it would change with each new mapping and so cause traffic in the whole mesh, and two peers would
     * connect there only by chance.
     */
    public List<InetSocketAddress> forRecord(long nowNanos) {
        List<OwnEndpoint> useful = all(nowNanos).stream()
                .filter(own -> AddressScope.of(own.endpoint()) != AddressScope.USELESS)
                .filter(own -> own.kind() != CandidateKind.REFLEXIVE || isOpen(nat(isV6(own.endpoint()))))
                .toList();
        Set<OwnEndpoint> chosen = new LinkedHashSet<>();
        for (Rank rank : Rank.values()) {
            useful.stream().filter(own -> rank(own) == rank).limit(rank.kept).forEach(chosen::add);
        }
        useful.stream().filter(own -> !chosen.contains(own)).limit(NodeRecord.ENDPOINTS_MAX - chosen.size())
                .forEach(chosen::add);
        return useful.stream().filter(chosen::contains).map(OwnEndpoint::endpoint).toList();
    }

    private static boolean isOpen(NatBehaviour nat) {
        return nat.mapping() == MappingBehaviour.ENDPOINT_INDEPENDENT
                && nat.filtering() == FilteringBehaviour.ENDPOINT_INDEPENDENT;
    }

    /**
     * Whether everybody can reach this node in a family, as far as is known: there is no NAT, or it lets everybody in.
     */
    public boolean isOpen(boolean v6) {
        NatBehaviour nat = nat(v6);
        boolean isFiltered = nat.filtering() == FilteringBehaviour.ADDRESS_DEPENDENT
                || nat.filtering() == FilteringBehaviour.ADDRESS_AND_PORT_DEPENDENT;
        return (nat.mapping() == MappingBehaviour.NONE && !isFiltered) || isOpen(nat);
    }

    /**
     * Returns the endpoints at which others see this node, best first. In each family, only those of the widest scope
     * count, not what a peer behind the same NAT sees.
     */
    public List<OwnEndpoint> publicEndpoints(long nowNanos) {
        List<OwnEndpoint> seen = all(nowNanos).stream()
                .filter(own -> own.kind() == CandidateKind.PORT_MAPPED || !own.observers().isEmpty()).toList();
        return seen.stream().filter(own -> seen.stream().noneMatch(other -> isFartherOut(other, own))).toList();
    }

    private static boolean isFartherOut(OwnEndpoint other, OwnEndpoint than) {
        return isV6(other.endpoint()) == isV6(than.endpoint())
                && AddressScope.of(other.endpoint()).compareTo(AddressScope.of(than.endpoint())) > 0;
    }

    private NatBehaviour nat(boolean v6) {
        return v6 ? nat6 : nat4;
    }

    private static boolean isV6(InetSocketAddress endpoint) {
        return endpoint.getAddress() instanceof Inet6Address;
    }
}
