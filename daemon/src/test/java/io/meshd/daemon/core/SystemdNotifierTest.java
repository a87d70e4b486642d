package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.StartProgress;
import io.meshd.daemon.lab.FakeServiceManager;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A datagram socket imitates the service manager. */
@Timeout(20)
class SystemdNotifierTest {
    private static final long PID = 4711;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    @TempDir
    Path folder;
    private @Nullable FakeServiceManager manager;

    @BeforeEach
    void listen() {
        manager = new FakeServiceManager(folder.resolve("notify"));
    }

    @AfterEach
    void end() {
        manager().close();
    }

    private FakeServiceManager manager() {
        return Objects.requireNonNull(manager);
    }

    private String address() {
        return folder.resolve("notify").toString();
    }

    private String next() throws InterruptedException {
        return manager().next(5);
    }

    /** Fails if the notifier has sent any further message. */
    private void assertSilence(SystemdNotifier notifier) throws InterruptedException {
        notifier.stopping();
        assertThat(next()).isEqualTo("STOPPING=1\nSTATUS=stopping\nEXTEND_TIMEOUT_USEC=60000000");
    }

    private SystemdNotifier watched(String pid) {
        return SystemdNotifier.of(Map.of("NOTIFY_SOCKET", address(), "WATCHDOG_USEC", "9000000", "WATCHDOG_PID", pid),
                PID);
    }

    @Test
    void hearsTheLifeOfADaemon() throws Exception {
        try (SystemdNotifier notifier = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", address()), PID)) {
            notifier.ready("meshd is ready: alpha");
            long before = System.nanoTime() / 1_000;
            notifier.reloading().close();
            assertThat(next()).isEqualTo("READY=1\nSTATUS=meshd is ready: alpha");
            String reloading = next();
            assertThat(reloading).matches("RELOADING=1\nMONOTONIC_USEC=\\d+");
            assertThat(Long.parseLong(reloading.substring(reloading.lastIndexOf('=') + 1)))
                    .isBetween(before, System.nanoTime() / 1_000);
            assertThat(next()).isEqualTo("READY=1");
            assertSilence(notifier);
        }
    }

    @Test
    void givesAStartMoreTimeAsLongAsItGetsOn() throws Exception {
        try (SystemdNotifier notifier = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", address()), PID)) {
            notifier.proceeds(true);
            notifier.proceeds(false);
            notifier.ready("meshd is ready");
            notifier.proceeds(true);

            assertThat(next()).isEqualTo("EXTEND_TIMEOUT_USEC=60000000");
            assertThat(next()).startsWith("READY=1");
            assertSilence(notifier);
        }
    }

    @Test
    void asksForTimeByItselfWhileTheProcessWorks() throws Exception {
        try (SystemdNotifier notifier = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", address()), PID)) {
            notifier.starting(new StartProgress(ProcessHandle.current()));

            assertThat(next()).startsWith("EXTEND_TIMEOUT_USEC=");
        }
    }

    @Test
    void isNotToldOfAReloadBeforeTheDaemonIsReady() throws Exception {
        try (SystemdNotifier notifier = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", address()), PID)) {
            notifier.reloading().close();
            assertSilence(notifier);
        }
    }

    @Test
    void hearsASignOfLifeThreeTimesBeforeItGivesUp() throws Exception {
        try (SystemdNotifier notifier = watched(Long.toString(PID))) {
            for (int second = 0; second < 9; second++) {
                notifier.nodeLives(second * SECOND, () -> "2 of 3 peers alive");
            }
            assertThat(next()).isEqualTo("WATCHDOG=1\nSTATUS=2 of 3 peers alive");
            assertThat(next()).isEqualTo("WATCHDOG=1");
            assertThat(next()).isEqualTo("WATCHDOG=1");
            assertSilence(notifier);
        }
    }

    @Test
    void hearsNoSignOfLifeThatIsMeantForAnotherProcess() throws Exception {
        try (SystemdNotifier notifier = watched("1")) {
            notifier.nodeLives(0, () -> "2 of 3 peers alive");
            notifier.nodeLives(11 * SECOND, () -> "2 of 3 peers alive");
            notifier.nodeLives(22 * SECOND, () -> "3 of 3 peers alive");
            assertThat(next()).isEqualTo("STATUS=2 of 3 peers alive");
            assertThat(next()).isEqualTo("STATUS=3 of 3 peers alive");
            assertSilence(notifier);
        }
    }

    @Test
    void isNoNeedWhereThereIsNone() throws Exception {
        for (Map<String, String> environment : List.of(Map.<String, String>of(),
                Map.of("NOTIFY_SOCKET", "no address"),
                Map.of("NOTIFY_SOCKET", address(), "WATCHDOG_USEC", "soon"),
                Map.of("NOTIFY_SOCKET", folder.resolve("gone").toString()))) {
            try (SystemdNotifier notifier = SystemdNotifier.of(environment, PID)) {
                notifier.ready("meshd is ready");
                notifier.nodeLives(0, () -> "alone");
                notifier.stopping();
            }
        }
        assertThat(manager().next(0)).isEqualTo("nothing");
    }
}
