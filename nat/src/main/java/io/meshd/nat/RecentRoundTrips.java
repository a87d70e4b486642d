package io.meshd.nat;

import java.util.ArrayDeque;

/**
 * The last round trips of a path. Paths often share a queue, that of a full line or a busy host, whose delay comes and
 * goes. So two paths are compared only by probes that were sent at the same time.
 */
final class RecentRoundTrips {
    private static final int KEPT = PathTimings.TRAIN_PROVING;
    /** Leaves room for lost probes, and for trains that began a moment apart. */
    private static final int NEEDED = 5;

    private final ArrayDeque<Sample> samples = new ArrayDeque<>(KEPT);

    private record Sample(long sentNanos, long nanos) {}

    void add(long measuredNanos, long nowNanos) {
        if (samples.size() == KEPT) {
            samples.removeFirst();
        }
        samples.add(new Sample(nowNanos - measuredNanos, measuredNanos));
    }

    void clear() {
        samples.clear();
    }

    /** Whether both have enough probes of the same time. */
    boolean isComparable(RecentRoundTrips other) {
        return Math.min(beside(other).length, other.beside(this).length) >= NEEDED;
    }

    /**
     * Whether this path was faster by a margin, at its best or because only the other one had delays. One probe does not
     * decide, because it may have met the beginning or the end of a delay. Both must be comparable.
     */
    boolean isFaster(RecentRoundTrips other, long marginNanos) {
        long[] own = beside(other);
        long[] others = other.beside(this);
        return own[1] + marginNanos < others[0] || own[own.length - 1] + marginNanos < others[others.length - 3];
    }

    /** The round trips of the probes that have one of the other path beside them, shortest first. */
    private long[] beside(RecentRoundTrips other) {
        return samples.stream()
                .filter(own -> other.samples.stream()
                        .anyMatch(one -> Math.abs(one.sentNanos - own.sentNanos) <= PathTimings.TRAIN_PACE_NANOS))
                .mapToLong(Sample::nanos).sorted().toArray();
    }
}
