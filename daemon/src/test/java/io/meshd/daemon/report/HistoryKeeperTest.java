package io.meshd.daemon.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.EventLog;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.node.PingView;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the history is saved, in virtual time. */
final class HistoryKeeperTest {
    private static final long SECOND = 1_000_000_000L;

    private final PublicKey key = Identity.generate(new SplittableRandom(65)).publicKey();
    private final List<Long> savedMinutes = new ArrayList<>();
    private long seconds;
    private long bytes;
    private HistoryKeeper keeper;

    @BeforeEach
    void start(@TempDir Path state) {
        keeper = new HistoryKeeper(state, 0, () -> Instant.ofEpochSecond(1_800_000_000L + seconds), new EventLog(),
                save -> {
                    savedMinutes.add(seconds / 60);
                    save.run();
                });
    }

    private void run(int minutes, long bytesPerSecond) {
        for (int i = 0; i < 6 * minutes; i++) {
            seconds += 10;
            bytes += 10 * bytesPerSecond;
            assertThat(keeper.isDue(seconds * SECOND)).isTrue();
            keeper.sample(seconds * SECOND, List.of(new NeighbourView(
                    new PeerGrant("beta", key, key.tunnelKey(), List.of(), false, null, null, 0), MemberState.ALIVE,
                    null, null, true, null, seconds * SECOND, PathClass.DIRECT, null, List.of(), List.of(), null, null,
                    null, false, bytes, 0, 0, 0, new PingView(0, 0, 0, 0, null, null), 0)), _ -> true);
        }
    }

    @Test
    void anIdleHostSavesEverySixHoursAndAtItsEnd() {
        run(13 * 60, 1_000);
        keeper.stop();

        assertThat(savedMinutes).containsExactly(1L, 361L, 721L, 780L);
    }

    @Test
    void trafficIsSavedWithinFiveMinutes() {
        run(60, 0);
        run(12, 100_000);
        run(120, 0);

        assertThat(savedMinutes).containsExactly(1L, 61L, 66L, 71L, 76L);
    }
}
