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

/** A slot that stays open for longer than a day. It changes to the keys of each new day. */
final class DailySlot {

    /** How long yesterday's slot stays open, so that a host that wrote just before the day ended gets an answer. */
    private static final long OVERLAP_NANOS = 180_000_000_000L;

    /**
     * Malicious DHT nodes may have misled the first lookup. Callers correct that by a second lookup, so this host needs
     * one too, to end at the same nodes.
     */
    private static final long SECOND_LOOKUP_NANOS = 20_000_000_000L;

    private final DhtClient client;
    private final DhtSlot.Listener listener;
    final SlotSecret secret;
    private @Nullable DhtSlot current;
    private @Nullable DhtSlot previous;
    private long previousUntilNanos;
    private long secondLookupNanos = Deadlines.NEVER;

    DailySlot(DhtClient client, SlotSecret secret, DhtSlot.Listener listener) {
        this.client = client;
        this.secret = secret;
        this.listener = listener;
    }

    /** Must be called about once a second. Returns today's slot. */
    DhtSlot update(long nowNanos, long wallSeconds, DhtSlot.Pace pace) {
        long day = SlotKey.day(secret, wallSeconds);
        if (previous != null
                && (Deadlines.isDue(previousUntilNanos, nowNanos) || (current != null && current.day() != day))) {
            previous.close();
            previous = null;
        }
        DhtSlot today = current;
        if (today == null || today.day() != day) {
            previous = today;
            previousUntilNanos = nowNanos + OVERLAP_NANOS;
            secondLookupNanos = nowNanos + SECOND_LOOKUP_NANOS;
            today = client.open(nowNanos, new SlotKey(secret, day), pace, listener);
            current = today;
        }
        if (Deadlines.isDue(secondLookupNanos, nowNanos) && !today.isLooking()) {
            secondLookupNanos = Deadlines.NEVER;
            today.lookAgain(nowNanos, 0);
        }
        slots().forEach(slot -> slot.pace(nowNanos, pace));
        return today;
    }

    List<DhtSlot> slots() {
        return Stream.of(current, previous).filter(Objects::nonNull).toList();
    }

    void close() {
        slots().forEach(DhtSlot::close);
    }
}
