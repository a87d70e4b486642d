package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.nat.dht.DhtBudget;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtSlot;
import io.meshd.nat.dht.SlotKey;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.time.Deadlines;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tests the DHT: writes to a random slot, and reads the value back after a separate lookup, as another host would. */
public final class DhtCheck {

    private static final long SECOND = 1_000_000_000L;

    /** Time for two lookups in a slow DHT. */
    public static final long TIME_MAX_NANOS = 30 * SECOND;

    /** The check fails if no DHT node has answered within this time, which allows for DNS lookups. */
    private static final long SILENT_NANOS = 8 * SECOND;

    private static final long TICK_NANOS = SECOND / 10;

    /**
     * The result.
     *
     * @param written how many DHT nodes have stored the value
     */
    public record Checked(int written, boolean isReadBack, long tookNanos) {}

    private final DhtClient client;
    private final SlotKey key;
    private final DhtSlot.Pace pace = new DhtSlot.Pace(SECOND, TIME_MAX_NANOS, true, new DhtBudget(1, 1));
    private final DhtSlot writer;
    private final long begunNanos;
    private @Nullable DhtSlot reader;
    private boolean isReadBack;
    private long tickNanos;
    private @Nullable Checked result;

    public DhtCheck(long nowNanos, DhtClient client, RandomGenerator random) {
        this.client = client;
        this.key = new SlotKey(SlotSecret.generate(random), 0);
        this.writer = client.open(nowNanos, key, pace, (_, _) -> {});
        this.begunNanos = nowNanos;
        this.tickNanos = nowNanos;
        writer.write(nowNanos, List.of(Bytes.copyOf(new byte[1])), _ -> true);
    }

    /** Must be followed by {@link DhtClient#handleTimeout}. */
    public void handleTimeout(long nowNanos) {
        if (!Deadlines.isDue(tickNanos, nowNanos)) {
            return;
        }
        tickNanos = nowNanos + TICK_NANOS;
        long tookNanos = nowNanos - begunNanos;
        // Some nodes never store the value, and a few copies are enough for a peer.
        boolean isWritten = (!writer.isLooking() && 2 * writer.written() > writer.nodes().size())
                || (writer.written() > 0 && tookNanos >= TIME_MAX_NANOS / 2);
        if (reader == null && isWritten) {
            reader = client.open(nowNanos, key, pace, (_, _) -> isReadBack = true);
        }
        if (isReadBack || tookNanos >= (client.isReached() ? TIME_MAX_NANOS : SILENT_NANOS)) {
            result = new Checked(writer.written(), isReadBack, tookNanos);
            tickNanos = Deadlines.NEVER;
            Stream.of(writer, reader).filter(Objects::nonNull).forEach(DhtSlot::close);
        }
    }

    public long nextDeadlineNanos() {
        return tickNanos;
    }

    /** Null until the check has ended. */
    public @Nullable Checked result() {
        return result;
    }
}
