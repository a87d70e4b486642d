package io.meshd.control.history;

import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryReport.LineState;
import io.meshd.control.HistoryReport.PeerState;
import io.meshd.control.HistoryRequest;
import io.meshd.identity.TunnelKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Plays a host that records its history into a real file, with clocks that a test sets. */
public final class RecordedHost {
    public static final SeriesId BETA = SeriesId.of(key(1), "beta");
    private static final long NANOS = 1_000_000_000L;

    private final Path state;
    private final List<Interval> unsaved = new ArrayList<>();
    private HistoryFile file;
    private Recording recording;
    private Instant now;
    private long uptime = 100;
    private int boot = 1;

    /** Starts the daemon at this time. */
    public RecordedHost(Path state, String time) {
        this.state = state;
        this.now = Instant.parse(time);
        start();
    }

    static TunnelKey key(int number) {
        return TunnelKey.of(ByteBuffer.allocate(TunnelKey.BYTES).putInt(number).array());
    }

    /** Starts the daemon. One that runs ends without saving. */
    public RecordedHost start() {
        unsaved.clear();
        file = new HistoryFile(state);
        recording = new Recording(boot, uptime * NANOS, now, unsaved::add);
        return this;
    }

    RecordedHost reboot() {
        boot++;
        uptime = 30;
        return start();
    }

    public RecordedHost stop() throws IOException {
        recording.stop();
        return save();
    }

    RecordedHost save() throws IOException {
        file.append(unsaved);
        unsaved.clear();
        return this;
    }

    /** Lets time pass without samples. */
    public RecordedHost pass(long seconds) {
        uptime += seconds;
        return setClock(seconds);
    }

    RecordedHost sleep(long seconds) {
        pass(seconds).recording.slept(uptime * NANOS);
        return this;
    }

    RecordedHost setClock(long bySeconds) {
        now = now.plusSeconds(bySeconds);
        return this;
    }

    RecordedHost run(long seconds, int every, Supplier<Map<SeriesId, Figures>> sample) {
        for (long left = seconds; left > 0; left -= every) {
            pass(every).recording.sample(uptime * NANOS, now, sample.get());
        }
        return this;
    }

    /** Records beta, from which 100 bytes a second arrive. */
    public RecordedHost run(long seconds, PeerState peer, LineState line, double rttMs) {
        return run(seconds, 10, () -> Map.of(SeriesId.LINE, new Figures().state(line, 10), BETA,
                new Figures().state(peer, 10).roundTrip(rttMs, 1).loss(0, 1).traffic(1_000, 0)));
    }

    public RecordedHost run(long seconds, double rttMs) {
        return run(seconds, PeerState.DIRECT, LineState.UP, rttMs);
    }

    HistoryReport report(SeriesId peer, int sinceSeconds) throws IOException {
        List<Interval> latest = Stream.concat(unsaved.stream(), Stream.ofNullable(recording.present(peer))).toList();
        return Timeline.report(new HistoryFile(state).read(peer, now.minusSeconds(sinceSeconds)).with(latest, peer),
                "beta", peer,
                new HistoryRequest("beta", sinceSeconds, 0, HistoryRequest.POINTS_MAX), now, true);
    }

    HistoryReport report(int sinceSeconds) throws IOException {
        return report(BETA, sinceSeconds);
    }
}
