package io.meshd.nat.dht;

import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.time.Deadlines;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Looks up random targets while too few of the remembered nodes are fresh, as Kademlia refreshes its buckets. The slots of
 * a small mesh show a host only a dozen nodes, all of which may be gone when it returns after a day.
 */
public final class NodeRefresh {
    private static final long SECOND = 1_000_000_000L;
    private static final int FRESH_ENOUGH = 80;
    private static final long CHECK_NANOS = 5 * SECOND;

    private final DhtClient client;
    private final RandomGenerator random;
    /** Pays for a full set of nodes three times a day. A small DHT never has enough, and this limits the tries. */
    private final DhtBudget budget = new DhtBudget(0.5, 1);
    private @Nullable DhtSlot slot;
    private long checkNanos = Deadlines.NEVER;
    private boolean isComplete;

    public NodeRefresh(DhtClient client, RandomGenerator random) {
        this.client = client;
        this.random = random;
    }

    /** Must be called about once a second. It sends nothing unless {@code mayLook}. */
    public void update(long nowNanos, boolean mayLook) {
        if (slot != null && (!mayLook || !slot.isLookingInReached())) {
            slot.close();
            slot = null;
        }
        if (slot != null || (checkNanos != Deadlines.NEVER && !Deadlines.isDue(checkNanos, nowNanos))) {
            return;
        }
        checkNanos = nowNanos + CHECK_NANOS;
        client.families().stream().filter(DhtFamily::isReached).findFirst().ifPresent(family -> {
            int fresh = family.remembered.fresh(nowNanos);
            isComplete = fresh >= FRESH_ENOUGH || (isComplete && fresh > 0);
            if (fresh < FRESH_ENOUGH && mayLook && !client.isLooking() && !budget.isSpent(nowNanos)) {
                slot = client.open(nowNanos, new SlotKey(SlotSecret.generate(random), 0),
                        new DhtSlot.Pace(Deadlines.NEVER, SlotKey.DAY_SECONDS * SECOND, false, budget), (_, _) -> {});
            }
        });
    }

    /** Whether the host has had enough fresh nodes since it started, or woke from a long sleep. */
    public boolean isComplete() {
        return isComplete;
    }
}
