package io.meshd.nat.observed;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Derives the mapping behaviour of a NAT from what observers at different addresses and ports see of one socket. This
 * is the test of RFC 5780 section 4.3, for any number of observers instead of one server with two addresses and two
 * ports.
 */
final class MappingComparison {
    private final Map<InetAddress, Set<InetSocketAddress>> seenFrom = new HashMap<>();
    private final Map<InetAddress, Set<Integer>> portsOf = new HashMap<>();
    private final Set<InetSocketAddress> seen = new HashSet<>();

    enum Finding {
        /** There are too few observers. */
        NOTHING,
        /** All observers see the same endpoint. */
        INDEPENDENT,
        /**
         * Observers see different endpoints, but no two of them share an address, which would show if the port matters.
         */
        DEPENDENT,
        /** The endpoint depends on the observer's address, not on its port. */
        BY_ADDRESS,
        /** The endpoint depends on the observer's port too. */
        BY_ADDRESS_AND_PORT
    }

    MappingComparison(Collection<Observation> observations) {
        for (Observation observation : observations) {
            InetSocketAddress at = observation.observer().at();
            seen.add(observation.self());
            seenFrom.computeIfAbsent(at.getAddress(), _ -> new HashSet<>()).add(observation.self());
            portsOf.computeIfAbsent(at.getAddress(), _ -> new HashSet<>()).add(at.getPort());
        }
    }

    Finding finding() {
        if (seen.size() == 1) {
            return seenFrom.size() > 1 ? Finding.INDEPENDENT : Finding.NOTHING;
        }
        if (seenFrom.values().stream().anyMatch(ofOne -> ofOne.size() > 1)) {
            return Finding.BY_ADDRESS_AND_PORT;
        }
        if (portsOf.values().stream().anyMatch(ports -> ports.size() > 1)) {
            return Finding.BY_ADDRESS;
        }
        return seen.isEmpty() ? Finding.NOTHING : Finding.DEPENDENT;
    }
}
