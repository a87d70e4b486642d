package io.meshd.stack;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Ranges of offsets that neither overlap nor touch, each as its start and the offset after it. */
final class RangeSet {
    private final TreeMap<Long, Long> ranges = new TreeMap<>();

    int size() {
        return ranges.size();
    }

    void add(long start, long end) {
        long from = startOf(start);
        NavigableMap<Long, Long> joined = ranges.subMap(from, true, end, true);
        long to = joined.isEmpty() ? end : Math.max(end, joined.lastEntry().getValue());
        joined.clear();
        ranges.put(from, to);
    }

    /** The start of the range that has or ends at this offset, else the offset. */
    long startOf(long offset) {
        Map.Entry<Long, Long> range = ranges.floorEntry(offset);
        return range == null || range.getValue() < offset ? offset : range.getKey();
    }

    /** The first offset from this one on that is in no range. */
    long endOf(long offset) {
        Map.Entry<Long, Long> range = ranges.isEmpty() ? null : ranges.floorEntry(offset);
        return range == null ? offset : Math.max(offset, range.getValue());
    }

    /** Drops the ranges that end at or before an offset. */
    void dropBefore(long offset) {
        while (!ranges.isEmpty() && ranges.firstEntry().getValue() <= offset) {
            ranges.pollFirstEntry();
        }
    }
}
