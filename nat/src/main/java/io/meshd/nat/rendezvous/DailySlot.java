package io.meshd.nat.rendezvous;

import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtSlot;
import io.meshd.nat.dht.SlotKey;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.time.Deadlines;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A slot that this host polls for longer than a day. It moves to the keys of each new day. */
final class DailySlot {

    /** A host that has written just before the day ended is still answered. */
    private static final long OVERLAP_NANOS = 180_000_000_000L;

    /** Others find the true nearest nodes by a second lookup if liars have misled the first. So must this host. */
    private static final long SECOND_LOOKUP_NANOS = 20_000_000_000L;

    private final DhtClient client;
    private final DhtSlot.Listener listener;
    final SlotSecret secret;
    private @Nullable DhtSlot present;
    private @Nullable DhtSlot former;
    private long formerUntilNanos;
    private long againNanos = Deadlines.NEVER;

    DailySlot(DhtClient client, SlotSecret secret, DhtSlot.Listener listener) {
        this.client = client;
        this.secret = secret;
        this.listener = listener;
    }

    /** Must be called about once a second. Returns the slot of today. */
    DhtSlot keep(long nowNanos, long wallSeconds, DhtSlot.Pace pace) {
        long day = SlotKey.day(secret, wallSeconds);
        if (former != null
                && (Deadlines.isDue(formerUntilNanos, nowNanos) || (present != null && present.day() != day))) {
            former.close();
            former = null;
        }
        DhtSlot today = present;
        if (today == null || today.day() != day) {
            former = today;
            formerUntilNanos = nowNanos + OVERLAP_NANOS;
            againNanos = nowNanos + SECOND_LOOKUP_NANOS;
            today = client.open(nowNanos, new SlotKey(secret, day), pace, listener);
            present = today;
        }
        if (Deadlines.isDue(againNanos, nowNanos) && !today.isLooking()) {
            againNanos = Deadlines.NEVER;
            today.lookAgain(nowNanos, 0);
        }
        slots().forEach(slot -> slot.pace(nowNanos, pace));
        return today;
    }

    List<DhtSlot> slots() {
        return Stream.of(present, former).filter(Objects::nonNull).toList();
    }

    void close() {
        slots().forEach(DhtSlot::close);
    }
}
