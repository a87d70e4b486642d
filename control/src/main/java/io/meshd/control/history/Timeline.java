package io.meshd.control.history;

import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryReport.Cause;
import io.meshd.control.HistoryReport.GapReason;
import io.meshd.control.HistoryReport.LineState;
import io.meshd.control.HistoryReport.PeerState;
import io.meshd.control.HistoryRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the report about a period: figures in equal steps, the outages with their causes, and the gaps. */
public final class Timeline {
    private static final int MINUTE = 60;
    private static final int HOUR = 3_600;
    /** The lengths of a step in minutes: round numbers that are easy to read. */
    private static final List<Integer> STEPS = List.of(1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720, 1_440);
    /** A running daemon samples at least this often, so the last seconds are missing without being a gap. */
    private static final int LAG_SECONDS = 90;
    /** A peer that is reached for a shorter time is still in the same outage. */
    private static final int BACK_SECONDS = 20;
    /**
     * Each list keeps only this many entries, the newest. Otherwise a path that fails all the time would cause a report
     * of megabytes.
     */
    private static final int LISTED_MAX = 1_000;

    private final SeriesId peer;
    private final long from;
    private final long to;
    private final long step;
    private final List<Interval> all;
    private final List<Interval> within;

    private Timeline(HistoryFile.Content content, SeriesId peer, HistoryRequest request, Instant now) {
        this.peer = peer;
        this.all = ClockCorrection.timeline(content);
        long begin = now.getEpochSecond() - request.sinceSeconds();
        long end = now.getEpochSecond() - request.untilSeconds();
        // An hourly interval does not say in which minute something happened, so steps must then be whole hours.
        boolean hasHours = all.stream().anyMatch(one -> one.seconds() > MINUTE && overlaps(one, begin, end));
        long least = Math.max(hasHours ? HOUR / MINUTE : 1,
                Math.ceilDiv(end - begin, (long) request.points() * MINUTE));
        this.step = MINUTE
                * STEPS.stream().mapToLong(minutes -> minutes).filter(minutes -> minutes >= least).findFirst()
                        .orElse(least);
        this.from = Math.floorDiv(begin, step) * step;
        this.to = hasHours ? Math.min(now.getEpochSecond(), Math.ceilDiv(end, HOUR) * HOUR) : end;
        this.within = all.stream().filter(one -> overlaps(one, from, to)).toList();
    }

    private static boolean overlaps(Interval interval, long begin, long end) {
        return interval.toSeconds() > begin && interval.fromSeconds() < end;
    }

    /**
     * Makes a report.
     *
     * @param name      of the peer; null for a report about the uplink alone
     * @param isRunning whether the daemon records now
     */
    public static HistoryReport report(HistoryFile.Content content, @Nullable String name, SeriesId peer,
            HistoryRequest request, Instant now, boolean isRunning) {
        Timeline timeline = new Timeline(content, peer, request, now);
        return new HistoryReport(name, time(timeline.from), time(timeline.to), timeline.step, timeline.points(),
                newest(timeline.outages()),
                newest(timeline.gaps(isRunning ? now.getEpochSecond() - LAG_SECONDS : null)),
                newest(timeline.clockChanges()));
    }

    /** Whether anything was recorded about a peer. */
    public static boolean knows(HistoryFile.Content content, SeriesId peer) {
        return Stream.concat(content.hours().stream(), content.minutes().stream())
                .anyMatch(one -> one.series().containsKey(peer));
    }

    private static <T> List<T> newest(List<T> list) {
        return list.subList(Math.max(0, list.size() - LISTED_MAX), list.size());
    }

    private static Instant time(long seconds) {
        return Instant.ofEpochSecond(seconds);
    }

    private List<HistoryReport.Point> points() {
        Map<Long, Map<SeriesId, Figures>> steps = new HashMap<>();
        for (Interval one : within) {
            long end = Math.min(to, one.toSeconds());
            for (long at = Math.max(from, Math.floorDiv(one.fromSeconds(), step) * step); at < end; at += step) {
                double share = (double) (Math.min(at + step, end) - Math.max(at, one.fromSeconds())) / one.seconds();
                Map<SeriesId, Figures> sums = steps.computeIfAbsent(at, _ -> new HashMap<>());
                one.series().forEach((id, figures) -> sums.computeIfAbsent(id, _ -> new Figures()).add(figures, share));
            }
        }
        List<HistoryReport.Point> points = new ArrayList<>();
        for (long at = from; at < to; at += step) {
            Map<SeriesId, Figures> sums = steps.getOrDefault(at, Map.of());
            Figures ofPeer = peer.equals(SeriesId.LINE) ? null : sums.get(peer);
            Figures ofUplink = sums.get(SeriesId.LINE);
            points.add(new HistoryReport.Point(time(at), ofPeer == null ? null : ofPeer(ofPeer),
                    ofUplink == null ? null : ofUplink(ofUplink)));
        }
        return points;
    }

    private static HistoryReport.OfPeer ofPeer(Figures sum) {
        return new HistoryReport.OfPeer(measures(sum), Math.round(sum.pathChanges), seconds(sum, PeerState.DIRECT),
                seconds(sum, PeerState.RELAY), seconds(sum, PeerState.TCP), seconds(sum, PeerState.IDLE),
                seconds(sum, PeerState.UNREACHED));
    }

    private static HistoryReport.OfLine ofUplink(Figures sum) {
        return new HistoryReport.OfLine(measures(sum), seconds(sum, LineState.UP), seconds(sum, LineState.UNKNOWN),
                seconds(sum, LineState.SILENT), seconds(sum, LineState.NO_ROUTER), seconds(sum, LineState.NO_NETWORK));
    }

    private static long seconds(Figures sum, Enum<?> state) {
        return sum.in(state) > 0 ? Math.max(1, Math.round(sum.in(state))) : 0;
    }

    private static HistoryReport.Measures measures(Figures sum) {
        Double rtt = rounded(sum.rttMs());
        return new HistoryReport.Measures(rtt, rtt == null ? null : rounded(sum.rttMaxMs), rounded(sum.lossShare()),
                Math.round(sum.rxBytes), Math.round(sum.txBytes));
    }

    private static @Nullable Double rounded(double value) {
        return Double.isNaN(value) ? null : Math.round(value * 1e3) / 1e3;
    }

    /**
     * Consecutive intervals in which the peer was not reached, or in which the uplink was down, form one outage. An
     * interval in which the peer was back for a while ends the outage, unless it is the outage's first interval.
     */
    private List<HistoryReport.Outage> outages() {
        List<HistoryReport.Outage> outages = new ArrayList<>();
        List<Interval> run = new ArrayList<>();
        for (Interval one : within) {
            if (!run.isEmpty()
                    && (down(one) == 0 || !follows(run.getLast(), one) || (run.size() > 1 && wasBack(run.getLast())))) {
                outages.add(outage(run));
                run.clear();
            }
            if (down(one) > 0) {
                run.add(one);
            }
        }
        if (!run.isEmpty()) {
            outages.add(outage(run));
        }
        return outages;
    }

    private boolean wasBack(Interval interval) {
        Figures figures = interval.series().get(peer);
        return figures != null && Arrays.stream(figures.seconds).sum() - down(interval) >= BACK_SECONDS;
    }

    private static boolean follows(Interval earlier, Interval later) {
        return later.fromSeconds() - earlier.toSeconds() <= Recording.CLOCK_TOLERANCE_SECONDS;
    }

    private double down(Interval interval) {
        Figures figures = interval.series().get(peer);
        if (figures == null) {
            return 0;
        }
        return peer.equals(SeriesId.LINE) ? uplinkDown(figures) : figures.in(PeerState.UNREACHED);
    }

    private static double uplinkDown(Figures uplink) {
        return uplink.in(LineState.SILENT) + uplink.in(LineState.NO_ROUTER) + uplink.in(LineState.NO_NETWORK);
    }

    private HistoryReport.Outage outage(List<Interval> run) {
        double seconds = run.stream().mapToDouble(this::down).sum();
        Figures uplink = new Figures();
        double explained = 0;
        double unknown = 0;
        for (Interval one : run) {
            Figures ofUplink = one.series().getOrDefault(SeriesId.LINE, new Figures());
            uplink.add(ofUplink, 1);
            explained += Math.min(down(one), uplinkDown(ofUplink));
            unknown += Math.min(down(one), ofUplink.in(LineState.UNKNOWN));
        }
        Cause cause = Cause.PEER;
        Figures first = run.getFirst().series().getOrDefault(peer, uplink);
        // A third is enough to blame the uplink, because peers return some seconds later than the uplink.
        boolean isExplained = explained >= seconds / 3;
        // In an hourly interval, hasLeft and isAlone may belong to another outage.
        if ((first.hasLeft || first.isAlone) && !(isExplained && run.getFirst().seconds() > MINUTE)) {
            cause = first.hasLeft ? Cause.LEFT : Cause.PEER;
        } else if (isExplained) {
            cause = uplink.in(LineState.NO_NETWORK) >= explained / 2
                    ? Cause.NO_NETWORK
                    : uplink.in(LineState.NO_ROUTER) >= explained / 3 ? Cause.NO_ROUTER : Cause.LINE;
        } else if (explained + unknown >= seconds / 2) {
            cause = Cause.UNKNOWN;
        }
        return new HistoryReport.Outage(time(Math.max(from, run.getFirst().fromSeconds())),
                time(Math.min(to, run.getLast().toSeconds())), Math.max(1, Math.round(seconds)), cause);
    }

    /** {@code recordedUntil} is null if no daemon runs. */
    private List<HistoryReport.Gap> gaps(@Nullable Long recordedUntil) {
        List<HistoryReport.Gap> gaps = new ArrayList<>();
        Interval before = null;
        for (Interval one : all) {
            if (before == null) {
                add(gaps, from, one.fromSeconds(), GapReason.NOT_RECORDED);
            } else if (!follows(before, one) || (one.isFirst() && one.fromSeconds() > before.toSeconds())) {
                add(gaps, before.toSeconds(), one.fromSeconds(), reason(before, one));
            }
            addWithin(gaps, one);
            before = one.fromSeconds() < to ? one : before;
            if (one.toSeconds() >= to) {
                return gaps;
            }
        }
        if (before == null) {
            add(gaps, from, to, GapReason.NOT_RECORDED);
        } else if (recordedUntil == null || before.isLast() || before.toSeconds() < recordedUntil) {
            add(gaps, before.toSeconds(), to, before.isLast() ? GapReason.STOPPED : GapReason.CRASHED);
        }
        return gaps;
    }

    /**
     * An hour may contain restarts, and an interval may lack a peer that was not trusted then or had little traffic.
     */
    private void addWithin(List<HistoryReport.Gap> gaps, Interval one) {
        Figures uplink = one.series().getOrDefault(SeriesId.LINE, new Figures());
        if (!one.series().containsKey(peer)) {
            add(gaps, one.fromSeconds(), one.toSeconds(), GapReason.NOT_RECORDED);
        } else if (one.seconds() - Arrays.stream(uplink.seconds).sum() > MINUTE) {
            add(gaps, one.fromSeconds(), one.toSeconds(), GapReason.PARTLY);
        }
    }

    private void add(List<HistoryReport.Gap> gaps, long begin, long end, GapReason reason) {
        Instant first = time(Math.max(from, begin));
        Instant last = time(Math.min(to, end));
        if (!first.isBefore(last)) {
            return;
        }
        boolean continues = !gaps.isEmpty() && gaps.getLast().reason() == reason && gaps.getLast().to().equals(first);
        gaps.add(new HistoryReport.Gap(continues ? gaps.removeLast().from() : first, last, reason));
    }

    private static GapReason reason(Interval before, Interval after) {
        if (before.isLast()) {
            return GapReason.STOPPED;
        }
        if (after.isFirst() || after.boot() != before.boot()) {
            return GapReason.CRASHED;
        }
        if (after.isAfterSleep()) {
            return GapReason.ASLEEP;
        }
        return clockStep(before, after) > 0 ? GapReason.CLOCK_SET : GapReason.NOT_SAVED;
    }

    /** By how many seconds the clock was set between two intervals; 0 if it was not. */
    private static long clockStep(Interval before, Interval after) {
        long seconds = after.bootedSeconds() - before.bootedSeconds();
        return before.boot() == after.boot() && Math.abs(seconds) > Recording.CLOCK_TOLERANCE_SECONDS ? seconds : 0;
    }

    private List<HistoryReport.ClockChange> clockChanges() {
        List<HistoryReport.ClockChange> changes = new ArrayList<>();
        for (int i = 1; i < all.size(); i++) {
            long seconds = clockStep(all.get(i - 1), all.get(i));
            long at = all.get(i).fromSeconds();
            if (seconds != 0 && at >= from && at < to) {
                changes.add(new HistoryReport.ClockChange(time(at), seconds));
            }
        }
        return changes;
    }
}
