package io.meshd.control.history;

import io.meshd.control.HistoryReport;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The figures of at most one minute or one hour.
 *
 * @param boot          differs for each start of the host
 * @param bootedSeconds when the host was started according to its clock, in seconds since 1970. It changes when the
 *                      clock is set.
 * @param fromSeconds   the beginning, according to the same clock
 * @param seconds       the length
 * @param isFirst       whether the daemon started at its beginning
 * @param isLast        whether the daemon stopped at its end
 * @param isAfterSleep  whether the host or the daemon was suspended before this interval
 */
public record Interval(int boot, long bootedSeconds, long fromSeconds, int seconds, boolean isFirst, boolean isLast,
        boolean isAfterSleep, Map<SeriesId, Figures> series) {
    long toSeconds() {
        return fromSeconds + seconds;
    }

    /** The bytes that this host has exchanged with all its peers. */
    public double trafficBytes() {
        Figures uplink = series.get(SeriesId.LINE);
        return uplink == null ? 0 : uplink.rxBytes + uplink.txBytes;
    }

    Interval with(Map<SeriesId, Figures> other) {
        return new Interval(boot, bootedSeconds, fromSeconds, seconds, isFirst, isLast, isAfterSleep, other);
    }

    Interval asLast() {
        return new Interval(boot, bootedSeconds, fromSeconds, seconds, isFirst, true, isAfterSleep, series);
    }

    Interval shifted(long by) {
        return new Interval(boot, bootedSeconds, fromSeconds + by, seconds, isFirst, isLast, isAfterSleep, series);
    }

    /** Returns one interval from the beginning of this one to the end of a later one. */
    Interval joined(Interval later) {
        Map<SeriesId, Figures> sums = new LinkedHashMap<>();
        for (Interval part : List.of(this, later)) {
            part.series.forEach((id, figures) -> sums.computeIfAbsent(id, _ -> new Figures()).add(figures, 1));
        }
        return new Interval(boot, bootedSeconds, fromSeconds, (int) (later.toSeconds() - fromSeconds), isFirst,
                later.isLast, isAfterSleep, sums);
    }

    /** Returns this interval with only the uplink and one peer. The peer is found by its key, or else by its name. */
    Interval only(SeriesId peer) {
        Map<SeriesId, Figures> kept = new HashMap<>(2);
        series.forEach((id, figures) -> {
            if (id.equals(SeriesId.LINE)) {
                kept.put(id, figures);
            } else if (id.key() == peer.key() || (id.name() == peer.name() && !hasKey(peer))) {
                // A peer that is renamed has two series in that interval.
                kept.computeIfAbsent(peer, _ -> new Figures()).add(figures, 1);
            }
        });
        return with(kept);
    }

    private boolean hasKey(SeriesId peer) {
        return series.keySet().stream().anyMatch(id -> id.key() == peer.key());
    }

    /**
     * Returns this interval with only the uplink and at most this many peers. Half of the places go to the peers with
     * the most traffic, then unreached peers follow, and any remaining places go by traffic again.
     */
    Interval busiest(int peers) {
        if (series.size() <= peers + 1) {
            return this;
        }
        List<Map.Entry<SeriesId, Figures>> busiest = series.entrySet().stream()
                .sorted(Comparator.comparingDouble(one -> one.getKey().equals(SeriesId.LINE)
                        ? Double.NEGATIVE_INFINITY
                        : -one.getValue().rxBytes - one.getValue().txBytes))
                .toList();
        Map<SeriesId, Figures> kept = new LinkedHashMap<>();
        for (List<Map.Entry<SeriesId, Figures>> next : List.of(busiest.subList(0, peers / 2 + 1),
                busiest.stream().filter(one -> one.getValue().in(HistoryReport.PeerState.UNREACHED) > 0).toList(),
                busiest)) {
            for (int i = 0; i < next.size() && kept.size() <= peers; i++) {
                kept.put(next.get(i).getKey(), next.get(i).getValue());
            }
        }
        return with(kept);
    }
}
