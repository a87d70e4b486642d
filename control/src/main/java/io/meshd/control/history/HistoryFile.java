package io.meshd.control.history;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.FilePlatform;
import io.meshd.config.files.StateFileReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores minutes, and the hours that they add up to, in one file of a fixed size. The hour that has begun is written
 * again with each save, so that a crash costs only the minutes since the last one. Not thread-safe.
 */
public final class HistoryFile {
    /** The name of the file in {@code state/}. */
    public static final String NAME = "history";
    /** With this many peers, the ring of hours holds 34 days, and the ring of minutes 22 hours. */
    public static final int PEERS_MAX = 128;

    private static final HistoryRing MINUTES = new HistoryRing(0, 20_480);
    private static final HistoryRing HOURS = new HistoryRing(MINUTES.end(), 12_288);
    static final long BYTES = HOURS.end();
    /** More than the slots of one interval. */
    private static final int LAST_SLOTS = 16;
    private static final int HOUR = 3_600;
    private static final int FILL_BYTES = 64 * 1024;

    private final Path path;
    /** What identifies the file to which the fields below belong; null before the first save. */
    private @Nullable Object fileKey;
    private long nextMinute;
    /** The newest hour, and the number of its first slot. */
    private @Nullable Interval hour;
    private long hourNumber;

    /** The intervals of the uplink and one peer, each list in the order in which it was recorded. */
    public record Content(List<Interval> minutes, List<Interval> hours) {
        /** No history. */
        public static final Content NONE = new Content(List.of(), List.of());

        /** Returns this content with minutes added that are not saved yet. */
        public Content with(List<Interval> later, SeriesId peer) {
            return new Content(Stream.concat(minutes.stream(), later.stream().map(one -> one.only(peer))).toList(),
                    hours);
        }
    }

    public HistoryFile(Path stateDirectory) {
        this.path = stateDirectory.resolve(NAME);
    }

    /** Saves minutes. After a failure, the same ones can be given again. */
    public void append(List<Interval> minutes) throws IOException {
        try (FileChannel file = openToWrite()) {
            long minuteNumber = nextMinute;
            long number = hourNumber;
            Interval sum = hour;
            for (Interval minute : minutes) {
                minuteNumber = MINUTES.write(file, minuteNumber, minute);
                if (sum != null && continues(sum, minute)) {
                    sum = sum.joined(minute.shifted(sum.bootedSeconds() - minute.bootedSeconds()));
                } else {
                    number = sum == null ? number : HOURS.write(file, number, sum.busiest(PEERS_MAX));
                    sum = minute;
                }
            }
            if (sum != null) {
                long _ = HOURS.write(file, number, sum.busiest(PEERS_MAX));
            }
            file.force(false);
            nextMinute = minuteNumber;
            hourNumber = number;
            hour = sum;
        }
    }

    /**
     * Whether the minute belongs to this hour. An hour continues across restarts of the daemon. Otherwise a daemon that
     * keeps crashing would fill the ring and overwrite the month's history.
     */
    private static boolean continues(Interval hour, Interval minute) {
        long shift = hour.bootedSeconds() - minute.bootedSeconds();
        return hour.boot() == minute.boot() && Math.abs(shift) <= Recording.CLOCK_TOLERANCE_SECONDS
                && minute.fromSeconds() + shift >= hour.fromSeconds()
                && Math.floorDiv(hour.fromSeconds(), HOUR) == Math.floorDiv(minute.toSeconds() + shift - 1, HOUR);
    }

    private FileChannel openToWrite() throws IOException {
        boolean isNew = !Files.exists(path, LinkOption.NOFOLLOW_LINKS);
        if (isNew) {
            requireRoom(BYTES);
            AtomicFile.writeWithoutReserve(path, new byte[0], Access.SECRET);
        }
        FileChannel file = StateFileReader.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            Object key = FilePlatform.key(Files.readAttributes(path, BasicFileAttributes.class));
            if (file.size() < BYTES || !key.equals(fileKey)) {
                fill(file);
                resume(file);
                fileKey = key;
            }
            return file;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** The history is not worth the last free space of a disk. */
    private void requireRoom(long bytes) throws IOException {
        FileStore disk = Files.getFileStore(Objects.requireNonNull(path.getParent()));
        if (disk.getTotalSpace() > 0 && disk.getUsableSpace() < bytes + BYTES) {
            throw new FileException("the disk with " + path + " needs " + ((bytes + BYTES) >> 20)
                    + " MB of free space: free some there");
        }
    }

    /** Takes all the space now, so that most file systems accept later writes also when they are full. */
    private void fill(FileChannel file) throws IOException {
        if (file.size() < BYTES) {
            requireRoom(BYTES - file.size());
        }
        // A file system may allocate no blocks for zeros.
        byte[] unused = new byte[FILL_BYTES];
        Arrays.fill(unused, (byte) -1);
        for (long at = file.size(); at < BYTES;) {
            at += file.write(ByteBuffer.wrap(unused, 0, (int) Math.min(FILL_BYTES, BYTES - at)), at);
        }
    }

    private void resume(FileChannel file) throws IOException {
        nextMinute = MINUTES.nextNumber(file);
        long nextHour = HOURS.nextNumber(file);
        Map.Entry<Long, Interval> last = HOURS.read(file, slot -> slot.first() >= nextHour - LAST_SLOTS, _ -> true)
                .lastEntry();
        hour = last == null ? null : last.getValue();
        hourNumber = last == null ? nextHour : last.getKey();
    }

    /**
     * Reads the intervals of the uplink and one peer since a moment, and a few earlier ones. Damaged parts are left
     * out.
     */
    public Content read(SeriesId peer, Instant since) throws IOException {
        try (FileChannel file = StateFileReader.open(path, StandardOpenOption.READ)) {
            return new Content(read(file, MINUTES, peer, since), read(file, HOURS, peer, since));
        } catch (NoSuchFileException _) {
            return Content.NONE;
        }
    }

    private static List<Interval> read(FileChannel file, HistoryRing ring, SeriesId peer, Instant since)
            throws IOException {
        List<Interval> intervals = ring.readSince(file, since.getEpochSecond(),
                id -> id.equals(SeriesId.LINE) || id.key() == peer.key() || id.name() == peer.name());
        // The uplink's slot is overwritten first, so an interval without the uplink is incomplete.
        intervals.removeIf(interval -> !interval.series().containsKey(SeriesId.LINE));
        intervals.replaceAll(interval -> interval.only(peer));
        return intervals;
    }
}
