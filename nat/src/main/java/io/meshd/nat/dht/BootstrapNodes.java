package io.meshd.nat.dht;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.nat.AddressScope;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The configured nodes through which a host enters the DHT. Their names are looked up only when it knows no others. */
public final class BootstrapNodes {

    /** Least time between two lookups of the names. */
    private static final long AGAIN_NANOS = 60_000_000_000L;

    /** Of one name. Some have dead addresses, so all are tried. */
    private static final int ADDRESSES_MAX = 8;

    private final Map<HostPort, List<InetSocketAddress>> nodes = new LinkedHashMap<>();
    private final NavigableSet<String> unresolved = new TreeSet<>();
    private long wantedNanos = Deadlines.NEVER;
    private boolean isLookedUp;

    void configure(List<HostPort> configured) {
        if (!configured.stream().distinct().toList().equals(List.copyOf(nodes.keySet()))) {
            nodes.clear();
            unresolved.clear();
            wantedNanos = Deadlines.NEVER;
            for (HostPort node : configured) {
                IpAddress address = node.address();
                nodes.put(node,
                        address == null
                                ? List.of()
                                : List.of(new InetSocketAddress(address.toInetAddress(), node.port())));
            }
        }
    }

    void want(long nowNanos) {
        if (wantedNanos == Deadlines.NEVER || nowNanos - wantedNanos >= AGAIN_NANOS) {
            wantedNanos = nowNanos;
            nodes.keySet().stream().filter(node -> node.address() == null).map(HostPort::host).forEach(unresolved::add);
        }
    }

    /** The next {@link #want} looks the names up, because the host is in another network. */
    void networkChanged() {
        wantedNanos = Deadlines.NEVER;
    }

    /** The names that the host must look up. */
    public NavigableSet<String> unresolved() {
        return Collections.unmodifiableNavigableSet(unresolved);
    }

    /** Returns whether the name was wanted and has addresses. Those of a blocklist or a captive portal are left out. */
    boolean resolved(String host, List<InetAddress> addresses) {
        boolean isWanted = unresolved.remove(host);
        isLookedUp |= isWanted && unresolved.isEmpty();
        if (!isWanted || addresses.isEmpty()) {
            return false;
        }
        nodes.replaceAll((node, before) -> node.host().equals(host)
                ? addresses.stream().filter(address -> AddressScope.of(address) == AddressScope.GLOBAL)
                        .limit(ADDRESSES_MAX)
                        .map(address -> new InetSocketAddress(address, node.port())).toList()
                : before);
        return true;
    }

    /** Whether all names were looked up, and no address is known. */
    boolean hasFailed() {
        return wantedNanos != Deadlines.NEVER && (isLookedUp || unresolved.isEmpty())
                && nodes.values().stream().allMatch(List::isEmpty);
    }

    List<InetSocketAddress> addresses(boolean v6) {
        return nodes.values().stream().flatMap(List::stream).filter(at -> DhtNode.isV6(at) == v6).toList();
    }
}
