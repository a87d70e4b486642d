package io.meshd.control.history;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * A part of the history file in which the newest slots replace the oldest. The numbers of the slots give their order,
 * so the ring needs no header that a crash could leave out of date.
 *
 * @param offset where it begins in the file
 * @param slots  how many slots it has
 */
record HistoryRing(long offset, int slots) {
    private static final int CHUNK_SLOTS = 256;

    long end() {
        return offset + (long) slots * HistorySlots.BYTES;
    }

    /** Writes an interval from the slot with this number on, and returns the number after its last one. */
    long write(FileChannel file, long number, Interval interval) throws IOException {
        long next = number;
        for (ByteBuffer slot : HistorySlots.write(interval, number)) {
            long at = offset + next++ % slots * HistorySlots.BYTES;
            while (slot.hasRemaining()) {
                file.write(slot, at + slot.position());
            }
        }
        return next;
    }

    /** Returns the number after the newest slot. */
    long nextNumber(FileChannel file) throws IOException {
        long[] next = {0};
        scan(file, (header, _) -> next[0] = Math.max(next[0], header.number() + 1));
        return next[0];
    }

    /** Returns the intervals that a report about the time since a moment needs, in the order of their slots. */
    List<Interval> readSince(FileChannel file, long sinceSeconds, Predicate<SeriesId> isWanted) throws IOException {
        RecentSlots recent = new RecentSlots(sinceSeconds);
        scan(file, (header, _) -> recent.note(header));
        return new ArrayList<>(read(file, recent::isNeeded, isWanted).values());
    }

    /** Returns intervals by the numbers of their first slots. */
    NavigableMap<Long, Interval> read(FileChannel file, Predicate<HistorySlots.Header> isNeeded,
            Predicate<SeriesId> isWanted) throws IOException {
        NavigableMap<Long, Interval> intervals = new TreeMap<>();
        scan(file, (header, slot) -> {
            if (isNeeded.test(header)) {
                HistorySlots.read(slot, header, isWanted,
                        intervals.computeIfAbsent(header.first(), _ -> header.interval()));
            }
        });
        return intervals;
    }

    private void scan(FileChannel file, BiConsumer<HistorySlots.Header, ByteBuffer> reader) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(CHUNK_SLOTS * HistorySlots.BYTES);
        for (long at = offset; at < end(); at += chunk.capacity()) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), end() - at));
            int read = 0;
            while (chunk.hasRemaining() && read >= 0) {
                read = file.read(chunk, at + chunk.position());
            }
            for (int from = 0; from + HistorySlots.BYTES <= chunk.position(); from += HistorySlots.BYTES) {
                ByteBuffer slot = chunk.slice(from, HistorySlots.BYTES);
                HistorySlots.Header header = HistorySlots.header(slot);
                if (header != null) {
                    reader.accept(header, slot);
                }
            }
        }
    }
}
