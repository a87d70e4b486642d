package io.meshd.control.history;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes an {@link Interval} as slots of 256 bytes, each with the whole header and up to nine series. A slot never
 * spans two sectors, and has its own checksum, so a torn write or a bad block costs no other one.
 *
 * <p>The file has a ring of 20,480 slots for minutes, then one of 12,288 for hours. The place of a slot is its number
 * modulo the size of its ring. Readers skip slots with a wrong checksum or another version. Numbers are big-endian.
 *
 * <pre>
 * bytes  content
 * 4      CRC-32C of the other 252 bytes
 * 1, 1   version 1; flags: 1 the daemon started, 2 it stopped, 4 it stood still before
 * 1, 1   place among the slots of this minute or hour; number of series
 * 8      number of the slot
 * 8, 8   start of the host, and beginning of the figures, in seconds since 1970 by the clock of that time
 * 4, 4   hash of the kernel's boot id; length in seconds
 * 24     for each series
 * </pre>
 *
 * <p>A series begins with the first 4 bytes of the SHA-256 of the peer's tunnel key and of its name, each with the last
 * bit set; both are 0 for the uplink. Mean and longest round trip in ms, loss, received and sent bytes follow, each as
 * the upper half of a 32-bit float, NaN if unknown. Five bytes give the time in each state in 255ths, in the order of
 * the JSON fields. The last byte counts path changes up to 63; 128 is added if the peer had said goodbye, and 64 if it
 * was away from the local network while others there answered.
 */
final class HistorySlots {
    static final int BYTES = 256;
    private static final int VERSION = 1;
    private static final int SERIES_MAX = 9;
    private static final int HEADER_BYTES = 40;
    private static final int SERIES_BYTES = 24;
    private static final int FIRST = 1;
    private static final int LAST = 2;
    private static final int AFTER_SLEEP = 4;
    /** In the byte that counts path changes. */
    private static final int LEFT = 0x80;
    private static final int ALONE = 0x40;
    private static final int BYTE_MAX = 255;
    private static final int SECONDS_MAX = 3_600;
    /** Until the year 9999, the last that a report can name. */
    private static final long TIME_MAX = 253_000_000_000L;
    private static final long NUMBER_MAX = 1L << 62;

    private HistorySlots() {}

    /**
     * What a slot says before its series; see {@link Interval}.
     *
     * @param number counts all slots that were ever written to its ring
     * @param first  the number of the first slot of the same interval
     * @param count  the number of series in this slot
     */
    record Header(long number, long first, int flags, int count, long bootedSeconds, long fromSeconds, int boot,
            int seconds) {
        /** Returns the interval, without series so far. */
        Interval interval() {
            return new Interval(boot, bootedSeconds, fromSeconds, seconds, (flags & FIRST) != 0, (flags & LAST) != 0,
                    (flags & AFTER_SLEEP) != 0, new HashMap<>(2));
        }
    }

    /** Returns the slots of an interval, numbered from {@code number}. */
    static List<ByteBuffer> write(Interval interval, long number) {
        List<Map.Entry<SeriesId, Figures>> series = List.copyOf(interval.series().entrySet());
        List<ByteBuffer> slots = new ArrayList<>();
        for (int from = 0; from < series.size(); from += SERIES_MAX) {
            int count = Math.min(SERIES_MAX, series.size() - from);
            ByteBuffer slot = ByteBuffer.allocate(BYTES).putInt(0).put((byte) VERSION)
                    .put((byte) ((interval.isFirst() ? FIRST : 0) | (interval.isLast() ? LAST : 0)
                            | (interval.isAfterSleep() ? AFTER_SLEEP : 0)))
                    .put((byte) slots.size()).put((byte) count).putLong(number + slots.size())
                    .putLong(interval.bootedSeconds()).putLong(interval.fromSeconds()).putInt(interval.boot())
                    .putInt(interval.seconds());
            series.subList(from, from + count).forEach(one -> write(slot, one.getKey(), one.getValue(), interval));
            slots.add(slot.clear().putInt(0, checksum(slot)));
        }
        return slots;
    }

    private static void write(ByteBuffer slot, SeriesId id, Figures figures, Interval interval) {
        slot.putInt(id.key()).putInt(id.name());
        for (double value : new double[]{figures.rttMs(), figures.rttMaxMs, figures.lossShare(), figures.rxBytes,
                figures.txBytes}) {
            // The upper half of a float, rounded: three digits for any magnitude.
            slot.putShort((short) ((Float.floatToIntBits((float) value) + 0x8000) >>> Short.SIZE));
        }
        for (double seconds : figures.seconds) {
            // A short outage must not be rounded away.
            slot.put((byte) (seconds > 0
                    ? Math.clamp(Math.round(seconds * BYTE_MAX / interval.seconds()), 1, BYTE_MAX)
                    : 0));
        }
        slot.put((byte) (Math.min(ALONE - 1, Math.round(figures.pathChanges)) | (figures.hasLeft ? LEFT : 0)
                | (figures.isAlone ? ALONE : 0)));
    }

    private static int checksum(ByteBuffer slot) {
        CRC32C crc = new CRC32C();
        crc.update(slot.slice(Integer.BYTES, BYTES - Integer.BYTES));
        return (int) crc.getValue();
    }

    /** Reads the beginning of a slot; null if the slot is unused, damaged or of a later version. */
    static @Nullable Header header(ByteBuffer slot) {
        if (slot.position(Integer.BYTES).get() != VERSION || slot.getInt(0) != checksum(slot)) {
            return null;
        }
        int flags = slot.get();
        int place = Byte.toUnsignedInt(slot.get());
        int count = Byte.toUnsignedInt(slot.get());
        long number = slot.getLong();
        Header header = new Header(number, number - place, flags, count, slot.getLong(), slot.getLong(), slot.getInt(),
                slot.getInt());
        boolean isValid = place <= number && number < NUMBER_MAX && count <= SERIES_MAX && header.seconds >= 1
                && header.seconds <= SECONDS_MAX && isTime(header.fromSeconds) && isTime(header.bootedSeconds);
        return isValid ? header : null;
    }

    /** Reads the series that are wanted from a slot, into its interval. */
    static void read(ByteBuffer slot, Header header, Predicate<SeriesId> isWanted, Interval interval) {
        for (int i = 0; i < header.count; i++) {
            slot.position(HEADER_BYTES + i * SERIES_BYTES);
            SeriesId id = new SeriesId(slot.getInt(), slot.getInt());
            if (isWanted.test(id)) {
                interval.series().put(id, figures(slot, header.seconds));
            }
        }
    }

    private static boolean isTime(long seconds) {
        return seconds > -TIME_MAX && seconds < TIME_MAX;
    }

    private static Figures figures(ByteBuffer values, int seconds) {
        double rtt = value(values);
        double rttMax = value(values);
        double loss = value(values);
        Figures figures = new Figures().traffic(Math.max(0, value(values)), Math.max(0, value(values)));
        if (rtt >= 0) {
            figures.roundTrip(rtt, seconds).rttMaxMs = Math.max(rtt, rttMax);
        }
        if (loss >= 0) {
            figures.loss(Math.min(1, loss), seconds);
        }
        for (int state = 0; state < Figures.STATES; state++) {
            figures.state(state, (double) Byte.toUnsignedInt(values.get()) * seconds / BYTE_MAX);
        }
        int last = values.get();
        return figures.pathChanges(last & (ALONE - 1)).left((last & LEFT) != 0).alone((last & ALONE) != 0);
    }

    /** Returns -1 for what is no finite number. */
    private static double value(ByteBuffer values) {
        float value = Float.intBitsToFloat(values.getShort() << Short.SIZE);
        return Float.isFinite(value) ? value : -1;
    }
}
