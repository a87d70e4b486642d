package io.meshd.control.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Puts intervals on one time axis, even if the clock was set while they were recorded.
 *
 * <p>Within one boot of the host, the uptime gives the true order. When the clock is set back, everything recorded
 * since the boot moves back with it. When the clock is set forward, nothing moves, because this cannot be told from a
 * virtual machine that was paused. Only intervals that were recorded while the clock was temporarily behind return to
 * their place. If intervals of two boots still overlap, the later one counts.
 */
final class ClockCorrection {
    /** A host without a clock battery learns the time this soon after booting. That time applies from the boot on. */
    private static final int EARLY_SECONDS = 600;

    /** For each boot, its time according to the last setting of the clock. */
    private final Map<Integer, Long> lastBooted = new HashMap<>();
    /** For each boot, the highest boot time that any setting of the clock has implied so far. */
    private final Map<Integer, Long> latestBooted = new HashMap<>();

    private ClockCorrection() {}

    /** Returns minutes, and hours where there are no minutes, in the order of time and without overlaps. */
    static List<Interval> timeline(HistoryFile.Content content) {
        ClockCorrection correction = new ClockCorrection();
        Stream.concat(content.hours().stream(), content.minutes().stream())
                .forEach(one -> correction.lastBooted.put(one.boot(), one.bootedSeconds()));
        Map<Integer, Long> early = new HashMap<>();
        Stream.concat(content.hours().stream(), content.minutes().stream()).filter(one -> uptime(one) < EARLY_SECONDS)
                .forEach(one -> early.put(one.boot(), one.bootedSeconds()));
        correction.latestBooted.putAll(early);
        List<Interval> hours = correction.corrected(content.hours());
        correction.latestBooted.clear();
        correction.latestBooted.putAll(early);
        List<Interval> minutes = content.minutes();
        if (!minutes.isEmpty()) {
            Interval first = minutes.getFirst();
            content.hours().stream().filter(hour -> hour.boot() == first.boot() && uptime(hour) < uptime(first))
                    .forEach(hour -> correction.latestBooted.merge(hour.boot(), hour.bootedSeconds(), Math::max));
        }
        NavigableMap<Long, Interval> placed = new TreeMap<>();
        List<Interval> fine = correction.corrected(minutes);
        if (!fine.isEmpty()) {
            // The oldest minutes may be only the end of an hour.
            Interval oldest = fine.getFirst();
            hours.stream().filter(hour -> hour.boot() == oldest.boot() && hour.fromSeconds() < oldest.fromSeconds()
                    && oldest.fromSeconds() < hour.toSeconds()).forEach(hour -> place(placed, hour));
        }
        fine.reversed().forEach(minute -> place(placed, minute));
        hours.reversed().forEach(hour -> place(placed, hour));
        return List.copyOf(placed.values());
    }

    private static long uptime(Interval interval) {
        return interval.fromSeconds() - interval.bootedSeconds();
    }

    private List<Interval> corrected(List<Interval> intervals) {
        List<Interval> corrected = new ArrayList<>();
        for (Interval one : intervals) {
            long latest = latestBooted.merge(one.boot(), one.bootedSeconds(), Math::max);
            corrected.add(
                    one.shifted(Math.min(latest, lastBooted.getOrDefault(one.boot(), latest)) - one.bootedSeconds()));
        }
        return corrected;
    }

    private static void place(NavigableMap<Long, Interval> placed, Interval interval) {
        Map.Entry<Long, Interval> before = placed.lowerEntry(interval.toSeconds());
        if (before == null || before.getValue().toSeconds() <= interval.fromSeconds()) {
            placed.put(interval.fromSeconds(), interval);
        }
    }
}
