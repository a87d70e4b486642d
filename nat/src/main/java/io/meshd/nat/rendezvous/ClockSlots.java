package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.nat.dht.DhtBudget;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtSlot;
import io.meshd.nat.dht.SlotKey;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.protocol.time.Deadlines;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells the date to peers whose clocks are wrong, and learns it from them. All other slots change each day, so such a peer
 * finds none of them. It cannot set its clock either if its internet traffic needs an exit node.
 *
 * <p>A clock slot follows from an inbox's secret, and does not change with the day. Nodes beside it could therefore follow
 * the address of a traveller. So only hosts that stay in one place write one, and only a host that has found nobody since
 * its start reads any.
 */
final class ClockSlots {
    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECOND;
    private static final int KIND = 6;
    private static final long POLL_NANOS = 20 * SECOND;
    /** Nodes keep a value for two hours. */
    private static final long WRITE_SECONDS = 3_600;
    private static final int READ_MAX = 2;

    private final DhtClient client;
    private final DhtBudget budget;
    private final Map<SlotSecret, DhtSlot> written = new HashMap<>();
    private final Map<SlotSecret, DhtSlot> read = new HashMap<>();
    private long writtenSeconds;
    private long heardSeconds;

    ClockSlots(DhtClient client, DhtBudget budget) {
        this.client = client;
        this.budget = budget;
    }

    /** Keeps this host's time beside its inbox; null ends that. */
    void write(long nowNanos, long wallSeconds, @Nullable SlotSecret inbox) {
        keep(nowNanos, written, inbox == null ? List.of() : List.of(inbox), Deadlines.NEVER, (_, _) -> {});
        if (Math.abs(wallSeconds - writtenSeconds) >= WRITE_SECONDS) {
            writtenSeconds = wallSeconds;
        }
        written.values().forEach(slot -> slot.write(nowNanos,
                List.of(Bytes.copyOf(new WireWriter(1 + Long.BYTES).u8(KIND).i64(writtenSeconds).toArray())),
                _ -> true));
    }

    /** Reads the times beside the first of these inboxes. Returns the latest so far, in seconds since 1970, or 0. */
    long read(long nowNanos, Stream<SlotSecret> inboxes) {
        keep(nowNanos, read, inboxes.limit(READ_MAX).toList(), POLL_NANOS, (_, entry) -> {
            WireReader reader = new WireReader(entry.toArray(), 0, entry.length());
            if (reader.u8() == KIND) {
                // Nodes may show an old value.
                heardSeconds = Math.max(heardSeconds, Math.min(reader.i64(), Invitation.EXPIRES_MAX));
            }
        });
        return heardSeconds;
    }

    private void keep(long nowNanos, Map<SlotSecret, DhtSlot> slots, List<SlotSecret> inboxes, long pollNanos,
            DhtSlot.Listener listener) {
        slots.forEach((inbox, slot) -> {
            if (!inboxes.contains(inbox)) {
                slot.close();
            }
        });
        slots.keySet().retainAll(inboxes);
        inboxes.forEach(inbox -> slots.computeIfAbsent(inbox,
                _ -> client.open(nowNanos, new SlotKey(inbox.derive("clock", new byte[0]), 0),
                        new DhtSlot.Pace(pollNanos, 6 * HOUR, true, budget), listener)));
    }
}
