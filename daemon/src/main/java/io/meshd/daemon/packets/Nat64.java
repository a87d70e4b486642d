package io.meshd.daemon.packets;

import io.meshd.nat.AddressScope;
import io.meshd.netio.dns.Nat64Prefix;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reaches IPv4 addresses from a network that has only IPv6 and a NAT64. The node knows only the IPv4 addresses, which
 * others know too. Any thread.
 */
public final class Nat64 {
    /** Time between two lookups of the prefix, for example while the name server does not answer yet. */
    private static final long ASK_NANOS = 10_000_000_000L;
    /** More than the peers that a host calls by IPv4. */
    private static final int KNOWN_MAX = 4_096;

    private final Function<String, CompletableFuture<List<InetAddress>>> resolver;
    private volatile @Nullable Nat64Prefix prefix;
    /** IPv4 addresses by those at which they are heard, so that packets of a peer allocate nothing. */
    private final Map<InetSocketAddress, InetSocketAddress> heard = new ConcurrentHashMap<>();
    /** Whether the prefix is that of the present network. */
    private volatile boolean isCurrent;
    private boolean hasAsked;
    private long askedNanos;
    /** Counts the networks, so that a late answer of the last one is ignored. */
    private int network;

    /** Creates the translation of a host that looks up names by {@code resolver}. */
    public Nat64(Function<String, CompletableFuture<List<InetAddress>>> resolver) {
        this.resolver = resolver;
    }

    /**
     * Returns where to send a datagram for an IPv4 address to which this host has no route. Null if the network has no
     * NAT64, or if that is not known yet.
     */
    @Nullable
    InetSocketAddress wayTo(long nowNanos, InetSocketAddress to) {
        if (!(to.getAddress() instanceof Inet4Address inner) || AddressScope.of(inner) != AddressScope.GLOBAL) {
            return null;
        }
        if (!isCurrent) {
            ask(nowNanos);
        }
        Nat64Prefix known = prefix;
        return known == null ? null : new InetSocketAddress(known.toV6(inner), to.getPort());
    }

    private synchronized void ask(long nowNanos) {
        if (hasAsked && nowNanos - askedNanos < ASK_NANOS) {
            return;
        }
        hasAsked = true;
        askedNanos = nowNanos;
        int asked = network;
        var _ = resolver.apply(Nat64Prefix.NAME).thenAccept(addresses -> answered(asked, addresses));
    }

    private synchronized void answered(int asked, List<InetAddress> addresses) {
        if (asked == network) {
            prefix = Nat64Prefix.in(addresses);
            isCurrent = prefix != null;
            heard.clear();
        }
    }

    /** Returns the IPv4 address behind the NAT64 from which a datagram came; any other sender stays as it is. */
    InetSocketAddress sender(InetSocketAddress from) {
        Nat64Prefix known = prefix;
        if (known == null || !(from.getAddress() instanceof Inet6Address outer)) {
            return from;
        }
        InetSocketAddress before = heard.get(from);
        if (before != null) {
            return before;
        }
        InetAddress inner = known.toV4(outer);
        if (inner == null) {
            return from;
        }
        if (heard.size() >= KNOWN_MAX) {
            heard.clear();
        }
        InetSocketAddress sender = new InetSocketAddress(inner, from.getPort());
        heard.put(from, sender);
        return sender;
    }

    /** This host may be in another network. The known prefix is used until the name server there has answered. */
    synchronized void networkChanged() {
        network++;
        isCurrent = false;
        hasAsked = false;
    }
}
