package io.meshd.daemon.report;

import io.meshd.config.files.FileException;
import io.meshd.control.ControlException;
import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryRequest;
import io.meshd.control.history.HistoryFile;
import io.meshd.control.history.Interval;
import io.meshd.control.history.Recording;
import io.meshd.control.history.SeriesId;
import io.meshd.control.history.Timeline;
import io.meshd.daemon.core.EventLog;
import io.meshd.netio.NativeAccess;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the history of a running daemon, saves it, and answers questions about it.
 *
 * <p>The node thread takes samples, and never waits for the disk: it shares only the lock of this object, which is held
 * for work in memory. The file has a lock of its own, which is taken first.
 */
public final class HistoryKeeper {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int SAMPLE_SECONDS = 10;
    /** A sample of more peers takes longer, so there are fewer, but one each minute. */
    private static final int PEERS_PER_SAMPLE_SECOND = 50;
    private static final int SAMPLE_SECONDS_MAX = 60;
    /** The node thread comes by every second. If it did not for so long, the host slept or the process was stopped. */
    private static final long ASLEEP_NANOS = TimeUnit.SECONDS.toNanos(20);
    /** What a crash costs a busy host at most, and as often as a memory card should be written to. */
    private static final int SAVE_MINUTES = 5;
    /** Lets the disks of an idle host sleep. */
    private static final int IDLE_SAVE_MINUTES = 6 * 60;
    /** A minute with more traffic is not idle. Gossip, probes and the DNS queries of phones stay below it. */
    private static final int IDLE_BYTES_MAX = 1_000_000;

    /** About 4 MB. While the disk is full, these last for half a day in a mesh of 25 hosts. */
    private static final int UNSAVED_SERIES_MAX = 20_000;

    private final HistoryFile file;
    private final HistorySampler sampler;
    private final HostSurroundings surroundings = new HostSurroundings();
    private final Recording recording;
    private final InstantSource clock;
    private final EventLog log;
    private final Consumer<Runnable> disk;
    private final Deque<Interval> unsaved = new ArrayDeque<>();
    private int unsavedSeries;
    private long minutesSinceSave;
    /** The first minute is saved at once, so that a daemon that crashes again and again leaves a trace. */
    private long saveAfterMinutes = 1;
    private long lookedNanos;
    private int sampleSeconds = SAMPLE_SECONDS;
    private boolean hasSample;
    private boolean isStopped;
    /** The present warning. Changed under the lock of the file. */
    private volatile @Nullable String trouble;

    /** {@code disk} runs work that waits for the disk. */
    public HistoryKeeper(Path stateDirectory, long nowNanos, InstantSource clock, EventLog log,
            Consumer<Runnable> disk) {
        this.file = new HistoryFile(stateDirectory);
        this.sampler = new HistorySampler(nowNanos);
        this.recording = new Recording(boot(), nowNanos, clock.instant(), this::finished);
        this.clock = clock;
        this.log = log;
        this.disk = disk;
        this.lookedNanos = nowNanos;
    }

    private static int boot() {
        try {
            // Other clocks forget the time in suspend when the daemon ends.
            NativeAccess.require("the time since the boot");
            return Files.readString(BOOT_ID).hashCode();
        } catch (IOException _) {
            // Each start of the daemon then counts as one of the host.
            return ThreadLocalRandom.current().nextInt();
        }
    }

    public HostSurroundings surroundings() {
        return surroundings;
    }

    /** Whether {@link #sample} must be called now. Must be asked about once a second. */
    public synchronized boolean isDue(long nowNanos) {
        if (nowNanos - lookedNanos > ASLEEP_NANOS) {
            recording.slept(nowNanos);
        }
        lookedNanos = nowNanos;
        return recording.secondsUntil(nowNanos) >= sampleSeconds;
    }

    public synchronized void sample(long nowNanos, Collection<NeighbourView> neighbours,
            Predicate<NeighbourView> isReached) {
        long seconds = recording.secondsUntil(nowNanos);
        // A run of a few seconds is not worth a write.
        if (seconds >= (hasSample ? 1 : SAMPLE_SECONDS) && !isStopped) {
            hasSample = true;
            recording.sample(nowNanos, clock.instant(),
                    sampler.sample(nowNanos, seconds, neighbours, isReached, surroundings));
            sampleSeconds = Math.clamp(neighbours.size() / PEERS_PER_SAMPLE_SECOND, SAMPLE_SECONDS, SAMPLE_SECONDS_MAX);
        }
    }

    private synchronized void finished(Interval minute) {
        unsaved.add(minute);
        unsavedSeries += minute.series().size();
        while (unsavedSeries > UNSAVED_SERIES_MAX) {
            unsavedSeries -= unsaved.removeFirst().series().size();
        }
        if (minute.trafficBytes() > IDLE_BYTES_MAX || unsavedSeries > UNSAVED_SERIES_MAX / 2 || trouble != null) {
            saveAfterMinutes = Math.min(saveAfterMinutes, SAVE_MINUTES);
        }
        if (++minutesSinceSave >= saveAfterMinutes || isStopped) {
            minutesSinceSave = 0;
            saveAfterMinutes = IDLE_SAVE_MINUTES;
            disk.accept(this::save);
        }
    }

    /** Ends the recording, and has the rest saved. */
    public synchronized void stop() {
        isStopped = true;
        recording.stop();
    }

    private void save() {
        synchronized (file) {
            String problem = null;
            List<Interval> waiting = waiting();
            try {
                file.append(waiting);
                saved(waiting);
            } catch (IOException e) {
                problem = "cannot save the history, trying again: " + FileException.line(e);
            }
            log.replace(WarningCode.STATE, trouble, problem);
            trouble = problem;
        }
    }

    private synchronized List<Interval> waiting() {
        return List.copyOf(unsaved);
    }

    private synchronized void saved(List<Interval> written) {
        for (Interval minute : written) {
            if (unsaved.remove(minute)) {
                unsavedSeries -= minute.series().size();
            }
        }
    }

    /**
     * Makes a report.
     *
     * @param peer the trusted peer that the request means; null if there is none
     * @return null if the request names a peer that is not known, and never was
     */
    public @Nullable HistoryReport report(HistoryRequest request, @Nullable PeerGrant peer) throws ControlException {
        String name = peer == null ? request.target() : peer.name();
        SeriesId id = name == null ? SeriesId.LINE : SeriesId.of(peer == null ? null : peer.tunnelKey(), name);
        // One report at a time also limits the memory that clients can take.
        synchronized (file) {
            try {
                HistoryFile.Content content = file.read(id, clock.instant().minusSeconds(request.sinceSeconds()))
                        .with(latest(id), id);
                return name == null || peer != null || Timeline.knows(content, id)
                        ? Timeline.report(content, name, id, request, clock.instant(), true)
                        : null;
            } catch (IOException e) {
                throw new ControlException(ControlException.Code.FAILED,
                        "cannot read the history: " + FileException.line(e));
            }
        }
    }

    private synchronized List<Interval> latest(SeriesId peer) {
        return Stream.concat(unsaved.stream(), Stream.ofNullable(recording.present(peer))).toList();
    }
}
