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
 * Publishes this host's time for peers whose clocks are wrong, and reads the time of peers. All other slots change
 * daily, so a host with a wrong clock finds none of them. If its internet traffic needs an exit node, it cannot set its
 * clock by NTP either.
 *
 * <p>A clock slot is derived from an inbox's secret, and does not change daily. The DHT nodes that store it could
 * therefore track the address of a travelling host. So only exit nodes and stationary hosts write a clock slot, and a
 * host reads them only until it has found a peer after its start.
 */
final class ClockSlots {
    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECOND;
    private static final int KIND = 6;
    private static final long POLL_NANOS = 20 * SECOND;
    /** DHT nodes keep a value for two hours. */
    private static final long WRITE_INTERVAL_SECONDS = 3_600;
    private static final int READ_MAX = 2;

    private final DhtClient client;
    private final DhtBudget budget;
    private final Map<SlotSecret, DhtSlot> written = new HashMap<>();
    private final Map<SlotSecret, DhtSlot> read = new HashMap<>();
    private long writtenSeconds;
    private long latestReadSeconds;

    ClockSlots(DhtClient client, DhtBudget budget) {
        this.client = client;
        this.budget = budget;
    }

    /** Keeps this host's time in the clock slot of its inbox. Stops writing if {@code inbox} is null. */
    void write(long nowNanos, long wallSeconds, @Nullable SlotSecret inbox) {
        setOpenSlots(nowNanos, written, inbox == null ? List.of() : List.of(inbox), Deadlines.NEVER, (_, _) -> {});
        if (Math.abs(wallSeconds - writtenSeconds) >= WRITE_INTERVAL_SECONDS) {
            writtenSeconds = wallSeconds;
        }
        written.values().forEach(slot -> slot.write(nowNanos,
                List.of(Bytes.copyOf(new WireWriter(1 + Long.BYTES).u8(KIND).i64(writtenSeconds).toArray())),
                _ -> true));
    }

    /**
     * Polls the clock slots of the first {@link #READ_MAX} inboxes. Returns the latest time that was ever read, in
     * seconds since 1970, or 0.
     */
    long read(long nowNanos, Stream<SlotSecret> inboxes) {
        setOpenSlots(nowNanos, read, inboxes.limit(READ_MAX).toList(), POLL_NANOS, (_, entry) -> {
            WireReader reader = new WireReader(entry.toArray(), 0, entry.length());
            if (reader.u8() == KIND) {
                // DHT nodes may return an old value.
                latestReadSeconds = Math.max(latestReadSeconds, Math.min(reader.i64(), Invitation.EXPIRES_MAX));
            }
        });
        return latestReadSeconds;
    }

    private void setOpenSlots(long nowNanos, Map<SlotSecret, DhtSlot> slots, List<SlotSecret> inboxes, long pollNanos,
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
