package io.meshd.daemon.host.routes;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingConfiguration;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Asks the kernel which routes packets for the peers' prefixes take, since routes and rules of other programs may come
 * first. Asks for a limited number of prefixes at a time, so that the cost does not grow with the mesh. One thread at a
 * time.
 */
public final class KernelRouteLookup {
    /** Each lookup takes some microseconds. */
    static final int AT_ONCE = 256;
    private static final long EVERY_OTHER_BIT = 0x5555_5555_5555_5555L;

    private final RoutingConfiguration routing;
    private final Map<Prefix, Route> elsewhere = new HashMap<>();
    private int next;

    KernelRouteLookup(RoutingConfiguration routing) {
        this.routing = routing;
    }

    /** Looks up these prefixes, or the next ones if there are many, and forgets prefixes that are not in the list. */
    void update(List<Prefix> prefixes, int interfaceIndex) throws IOException {
        elsewhere.keySet().retainAll(Set.copyOf(prefixes));
        int count = Math.min(AT_ONCE, prefixes.size());
        for (int i = 0; i < count; i++) {
            next = (next + 1) % prefixes.size();
            Prefix prefix = prefixes.get(next);
            Route route = routing.routeTo(inside(prefix).toInetAddress());
            // A route with a longer prefix covers only a part of this one.
            if (route == null || route.interfaceIndex() == interfaceIndex || route.metric() == RouteKeeper.KERNEL_METRIC
                    || route.length() > prefix.length()) {
                elsewhere.remove(prefix);
            } else {
                elsewhere.put(prefix, route);
            }
        }
    }

    /** The route of another program that packets for a prefix take; null if there is none, as far as is known. */
    @Nullable
    Route elsewhere(Prefix prefix) {
        return elsewhere.get(prefix);
    }

    /** Forgets the result for a prefix after its route was restored. */
    void forget(Prefix prefix) {
        elsewhere.remove(prefix);
    }

    /**
     * An address inside the prefix: neither the first nor the last, which are special in IPv4, nor one that routers
     * usually have.
     */
    public static IpAddress inside(Prefix prefix) {
        IpAddress first = prefix.address();
        IpAddress bits = new IpAddress(first.isV6(), first.isV6() ? EVERY_OTHER_BIT : 0,
                first.isV6() ? EVERY_OTHER_BIT : EVERY_OTHER_BIT & 0xffff_ffffL);
        IpAddress network = bits.masked(prefix.length());
        return new IpAddress(first.isV6(), first.high() | (bits.high() ^ network.high()),
                first.low() | (bits.low() ^ network.low()));
    }
}
