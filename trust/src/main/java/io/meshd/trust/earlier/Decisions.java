package io.meshd.trust.earlier;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.DecisionCodec;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.Removal;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The last decision of one administrator about each node. One thread at a time.
 *
 * <p>Nodes pass decisions on in the order of their times. So whoever has those up to some time needs only the later
 * ones, and the {@link #sum} shows whether both have the same.
 */
public final class Decisions {
    /** Most nodes about which one administrator decides. */
    public static final int NODES_MAX = 4_096;

    private final Map<PublicKey, MemberDecision> byNode = new HashMap<>();
    private final TreeMap<Long, MemberDecision> byTime = new TreeMap<>();
    private long sum;

    /**
     * Adds a verified decision. Returns false if it is known or outdated, or if there are too many.
     *
     * <p>An honest administrator gives each decision another time. Of two with the same, all nodes keep the same one.
     */
    public boolean add(MemberDecision decision) {
        MemberDecision former = byNode.get(decision.node());
        MemberDecision atSameTime = byTime.get(decision.millis());
        if ((former != null && former.millis() > decision.millis())
                || (atSameTime != null && DecisionCodec.hash(atSameTime) <= DecisionCodec.hash(decision))) {
            return false;
        }
        if (former == null && byNode.size() >= NODES_MAX && !forgetOldestRemoval()) {
            return false;
        }
        remove(former);
        remove(atSameTime);
        byNode.put(decision.node(), decision);
        byTime.put(decision.millis(), decision);
        sum += DecisionCodec.hash(decision);
        return true;
    }

    private boolean forgetOldestRemoval() {
        MemberDecision oldest = byTime.values().stream().filter(Removal.class::isInstance).findFirst().orElse(null);
        remove(oldest);
        return oldest != null;
    }

    private void remove(@Nullable MemberDecision decision) {
        if (decision != null && byTime.remove(decision.millis(), decision)) {
            byNode.remove(decision.node());
            sum -= DecisionCodec.hash(decision);
        }
    }

    /** The decision about a node, or null. */
    public @Nullable MemberDecision about(PublicKey node) {
        return byNode.get(node);
    }

    /** All decisions, in the order of their times. */
    public Collection<MemberDecision> all() {
        return Collections.unmodifiableCollection(byTime.values());
    }

    /** The first decisions after this time. */
    public List<MemberDecision> after(long millis, int most) {
        return byTime.tailMap(millis, false).values().stream().limit(most).toList();
    }

    /** The time of the last decision; -1 if there is none. */
    public long newestMillis() {
        return byTime.isEmpty() ? -1 : byTime.lastKey();
    }

    /** Equal for two nodes that have the same decisions, and different for others with near certainty. */
    public long sum() {
        return sum;
    }
}
