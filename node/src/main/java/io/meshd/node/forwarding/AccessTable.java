package io.meshd.node.forwarding;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.Ports;
import io.meshd.tunnel.Routes;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides by the policy of the mesh whether a packet may begin a flow. Immutable, so any thread may use it. A lookup
 * takes two binary searches and one step for every 64 rules, and allocates nothing.
 */
public final class AccessTable {

    private final AccessPlan plan;
    private final Ports[] rules;
    private final Routes<long[]> sources;
    private final Routes<long[]> destinations;

    public AccessTable(AccessPlan plan) {
        this.plan = plan;
        this.rules = plan.rules().toArray(Ports[]::new);
        this.sources = routes(plan.sources());
        this.destinations = routes(plan.destinations());
    }

    private static Routes<long[]> routes(Map<Prefix, BitSet> table) {
        Map<BitSet, long[]> shared = new HashMap<>();
        return Routes.of(table.entrySet().stream()
                .map(one -> new Routes.Route<>(one.getKey(),
                        shared.computeIfAbsent(one.getValue(), BitSet::toLongArray)))
                .toList());
    }

    public AccessPlan plan() {
        return plan;
    }

    /** Whether a rule allows an IP packet to this {@linkplain Ports#number port}. */
    public boolean allows(byte[] packet, int offset, int port) {
        long[] from = sources.sourceOwner(packet, offset);
        long[] to = destinations.destinationOwner(packet, offset);
        for (int i = 0; from != null && to != null && i < from.length && i < to.length; i++) {
            for (long both = from[i] & to[i]; both != 0; both &= both - 1) {
                if (rules[i * Long.SIZE + Long.numberOfTrailingZeros(both)].contains(port)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the policy does not apply to this peer. */
    public boolean isExempt(TunnelKey peer) {
        return !plan.exempt().isEmpty() && plan.exempt().contains(peer);
    }

    /** Remembers one result, because the packets of a transfer come in runs. Belongs to one thread. */
    static final class LastLookup {
        private final byte[] addresses = new byte[IpPacket.V6_HEADER_BYTES - IpPacket.V6_SOURCE_AT];
        private @Nullable AccessTable table;
        private int length;
        private int port;
        private boolean isAllowed;

        boolean allows(AccessTable present, byte[] packet, int offset, int toPort) {
            boolean isV6 = IpPacket.isV6(packet, offset);
            int from = offset + (isV6 ? IpPacket.V6_SOURCE_AT : IpPacket.V4_SOURCE_AT);
            int to = offset + (isV6 ? IpPacket.V6_HEADER_BYTES : IpPacket.V4_HEADER_BYTES_MIN);
            if (present != table || toPort != port || !Arrays.equals(packet, from, to, addresses, 0, length)) {
                isAllowed = present.allows(packet, offset, toPort);
                table = present;
                port = toPort;
                length = to - from;
                System.arraycopy(packet, from, addresses, 0, length);
            }
            return isAllowed;
        }
    }
}
