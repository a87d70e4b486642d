package io.meshd.control.history;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds samples up into the minutes of the wall clock. Notices when the clock is set or the host sleeps. Not
 * thread-safe.
 */
public final class Recording {
    private static final long NANOS = 1_000_000_000L;
    private static final int MINUTE = 60;
    /**
     * Smaller jumps of the clock are ignored: wall clock and uptime are not read at the same moment, and a leap second
     * is not worth reporting.
     */
    static final int CLOCK_TOLERANCE_SECONDS = 2;

    private final int boot;
    private final Consumer<Interval> minutes;
    private long bootedSeconds;
    /** Seconds since the start of the host at the last sample. */
    private long sampledSeconds;
    private boolean isFirst = true;
    private boolean isAfterSleep;
    private @Nullable Interval open;

    /**
     * Begins to record.
     *
     * @param boot    see {@link Interval#boot}
     * @param minutes gets each finished minute
     */
    public Recording(int boot, long bootNanos, Instant now, Consumer<Interval> minutes) {
        this.boot = boot;
        this.minutes = minutes;
        this.sampledSeconds = bootNanos / NANOS;
        this.bootedSeconds = now.getEpochSecond() - sampledSeconds;
    }

    /** The seconds that a sample taken now would cover. */
    public long secondsUntil(long bootNanos) {
        return bootNanos / NANOS - sampledSeconds;
    }

    /** Leaves out the time since the last sample, because the host or the daemon was suspended. */
    public void slept(long bootNanos) {
        finish();
        sampledSeconds = bootNanos / NANOS;
        isAfterSleep = true;
    }

    /** Adds what was measured since the last sample. */
    public void sample(long bootNanos, Instant now, Map<SeriesId, Figures> measured) {
        long seconds = secondsUntil(bootNanos);
        long booted = now.getEpochSecond() - bootNanos / NANOS;
        if (Math.abs(booted - bootedSeconds) > CLOCK_TOLERANCE_SECONDS) {
            finish();
            bootedSeconds = booted;
        }
        long from = bootedSeconds + sampledSeconds;
        for (long at = from; at < from + seconds;) {
            int length = (int) Math.min(from + seconds - at, MINUTE - Math.floorMod(at, MINUTE));
            Interval begun = open;
            if (begun == null || Math.floorMod(at, MINUTE) == 0) {
                finish();
                begun = new Interval(boot, bootedSeconds, at, 0, isFirst, false, isAfterSleep, new LinkedHashMap<>());
                isFirst = false;
                isAfterSleep = false;
            }
            Map<SeriesId, Figures> sums = begun.series();
            measured.forEach((id, figures) -> sums.computeIfAbsent(id, _ -> new Figures()).add(figures,
                    (double) length / seconds));
            open = new Interval(boot, bootedSeconds, begun.fromSeconds(), begun.seconds() + length, begun.isFirst(),
                    false, begun.isAfterSleep(), sums);
            at += length;
        }
        sampledSeconds += seconds;
    }

    /** Ends the recording, because the daemon stops. */
    public void stop() {
        open = open == null ? null : open.asLast();
        finish();
    }

    private void finish() {
        if (open != null) {
            minutes.accept(open.busiest(HistoryFile.PEERS_MAX));
        }
        open = null;
    }

    /** Returns a copy of the current minute, with only the uplink and one peer; null if there is none. */
    public @Nullable Interval present(SeriesId peer) {
        return open == null ? null : open.only(peer).joined(open.with(Map.of()));
    }
}
