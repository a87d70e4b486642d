package io.meshd.node.forwarding;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.Ports;
import io.meshd.tunnel.Routes;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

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
}
