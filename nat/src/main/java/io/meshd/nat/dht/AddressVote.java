package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.nat.AddressScope;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds this host's outside endpoint from what the nodes of one DHT report, of which some lie. */
public final class AddressVote {

    /** All reports of this time count, and the latest {@link #COUNTED_MIN} in any case. */
    private static final long RECENT_NANOS = 15_000_000_000L;
    private static final int COUNTED_MIN = 9;
    private static final int COUNTED_MAX = 64;

    /** An older report says nothing about the NAT's present mapping. */
    private static final long VALID_NANOS = 120_000_000_000L;

    /** Fewer reports decide nothing. */
    private static final int MAJORITY_MIN = 4;

    /** Two observers show how a NAT maps. */
    private static final int WITNESSES = 2;
    /** If all but one of so many newest flows have the same port, the next one will have it too. */
    private static final int NEWEST_FLOWS = 5;

    /** Linux has forgotten a UDP flow that was idle for so long. */
    private static final long FLOW_NANOS = 180_000_000_000L;

    private static final int FLOWS_MAX = 256;

    /** A node says that it sees this host at an endpoint, as it has since their flow has begun. */
    public record Sighting(InetSocketAddress node, InetSocketAddress self, long atNanos, long begunNanos) {}

    /**
     * What most nodes agree on.
     *
     * @param port       0 if the NAT uses another one for each node
     * @param witnesses  the latest reports that agree
     * @param sinceNanos when the first of all such reports came
     */
    public record Majority(InetAddress address, int port, List<Sighting> witnesses, long sinceNanos) {

        /** Whether both name the same endpoint. */
        public boolean agreesWith(Majority other) {
            return address.equals(other.address) && port == other.port;
        }
    }

    /** The latest of each subnet, the oldest first. */
    private final SequencedMap<Bytes, Sighting> sightings = new LinkedHashMap<>();
    /** The same for more subnets and earlier votes, because the router keeps their flows. */
    private final SequencedMap<Bytes, Sighting> flows = new LinkedHashMap<>();

    void add(long nowNanos, InetSocketAddress node, InetSocketAddress self) {
        if (AddressScope.of(self) == AddressScope.GLOBAL) {
            Bytes subnet = DhtNode.subnet(node);
            Sighting before = flows.get(subnet);
            Sighting sighting = new Sighting(node, self, nowNanos,
                    before != null && before.self.equals(self) && nowNanos - before.atNanos < FLOW_NANOS
                            ? before.begunNanos
                            : nowNanos);
            sightings.putLast(subnet, sighting);
            flows.putLast(subnet, sighting);
        }
        if (flows.size() > FLOWS_MAX) {
            flows.pollFirstEntry();
        }
        if (sightings.size() > COUNTED_MAX) {
            sightings.pollFirstEntry();
        }
    }

    void clear() {
        sightings.clear();
    }

    /** Null unless two thirds agree on the address, and the newest flows, two thirds or at most one third on a port. */
    @Nullable
    Majority majority(long nowNanos) {
        List<Sighting> counted = new ArrayList<>();
        for (Sighting one : sightings.sequencedValues().reversed()) {
            if (nowNanos - one.atNanos <= (counted.size() < COUNTED_MIN ? VALID_NANOS : RECENT_NANOS)) {
                counted.add(one);
            }
        }
        List<Sighting> ofAddress = largestGroup(counted, one -> one.self.getAddress());
        if (ofAddress.size() < MAJORITY_MIN || 3 * ofAddress.size() < 2 * counted.size()) {
            return null;
        }
        InetAddress address = ofAddress.getFirst().self.getAddress();
        if (!leadsSinceFirstNamed(nowNanos, address)) {
            return null;
        }
        List<Sighting> ofPort = largestGroup(ofAddress, one -> one.self.getPort());
        boolean isAgreed = 3 * ofPort.size() >= 2 * ofAddress.size();
        Majority newest = ofNewestFlows(nowNanos, address);
        if (newest != null && (!isAgreed || newest.port != ofPort.getFirst().self.getPort())) {
            return newest;
        }
        if (isAgreed) {
            return new Majority(address, ofPort.getFirst().self.getPort(), ofPort.stream().limit(WITNESSES).toList(),
                    ofPort.getLast().atNanos);
        }
        Set<Integer> ports = new HashSet<>();
        return 3 * ofPort.size() > ofAddress.size()
                ? null
                : new Majority(address, 0,
                        ofAddress.stream().filter(one -> ports.add(one.self.getPort())).limit(WITNESSES).toList(),
                        ofAddress.getLast().atNanos);
    }

    /**
     * A lookup may end among liars, who name each other, so the latest reports alone prove no new address. After a real
     * change, honest nodes no longer name the former one.
     */
    private boolean leadsSinceFirstNamed(long nowNanos, InetAddress address) {
        List<Sighting> since = sightings.values().stream().filter(one -> nowNanos - one.atNanos <= VALID_NANOS)
                .dropWhile(one -> !one.self.getAddress().equals(address)).toList();
        return largestGroup(since, one -> one.self.getAddress()).getFirst().self.getAddress().equals(address);
    }

    /**
     * After a collision with a flow of another host, a Linux router gives all further flows another port. The polled nodes
     * still see the former one, at which no peer finds this host.
     */
    private @Nullable Majority ofNewestFlows(long nowNanos, InetAddress address) {
        List<Sighting> ofPort = largestGroup(sightings.values().stream()
                .filter(one -> nowNanos - one.atNanos <= VALID_NANOS && one.self.getAddress().equals(address))
                .sorted(Comparator.comparingLong(one -> nowNanos - one.begunNanos)).limit(NEWEST_FLOWS)
                .toList(), one -> one.self.getPort());
        return ofPort.size() < NEWEST_FLOWS - 1
                ? null
                : new Majority(address, ofPort.getFirst().self.getPort(), ofPort.stream().limit(WITNESSES).toList(),
                        ofPort.getLast().atNanos);
    }

    /** Whether enough flows have just begun to show the port that the next one gets. */
    boolean hasNewFlows(long nowNanos) {
        return flows.values().stream().filter(flow -> nowNanos - flow.begunNanos <= RECENT_NANOS)
                .count() >= NEWEST_FLOWS;
    }

    /** Whether there is a majority, and either no node contradicts its address or more than those of one slot have voted. */
    boolean isBroad(long nowNanos) {
        Majority majority = majority(nowNanos);
        List<Sighting> valid = sightings.values().stream().filter(one -> nowNanos - one.atNanos <= VALID_NANOS)
                .toList();
        return majority != null && (valid.size() > 2 * SlotCopies.COPIES
                || valid.stream().allMatch(one -> one.self.getAddress().equals(majority.address)));
    }

    private static List<Sighting> largestGroup(List<Sighting> all, Function<Sighting, Object> key) {
        return all.stream().collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList())).values()
                .stream()
                .max(Comparator.comparingInt(List::size)).orElse(List.of());
    }
}
