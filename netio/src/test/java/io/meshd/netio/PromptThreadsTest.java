package io.meshd.netio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests which threads run before other programs. */
class PromptThreadsTest {
    private static final int SCHED_RR = 2;
    /** The field of /proc/PID/stat after the name, which may contain spaces. */
    private static final int POLICY = 38;
    private static final long SPIN_NANOS = 20_000_000;

    private static int policy(int thread) throws IOException {
        String stat = Files.readString(Path.of("/proc/self/task/" + thread + "/stat"));
        return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[POLICY]);
    }

    @Test
    void onlyThreadsThatLeaveTimeToOthersAreIdle() {
        assertThat(PromptThreads.isIdle(499_000_000, 1_000_000_000)).isTrue();
        assertThat(PromptThreads.isIdle(500_000_000, 1_000_000_000)).isFalse();
    }

    @Test
    void threadThatNeedsTheWholeProcessorRunsLikeOthersUntilItIsIdleAgain() throws Exception {
        PromptThreads threads = new PromptThreads(true);
        AtomicInteger thread = new AtomicInteger();
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch spins = new CountDownLatch(1);
        CountDownLatch hasSpun = new CountDownLatch(1);
        CountDownLatch ends = new CountDownLatch(1);
        BootClock clock = new BootClock();
        Thread carrier = Thread.ofPlatform().daemon(true).start(() -> threads.run(() -> {
            thread.set(Libc.gettid());
            begun.countDown();
            await(spins);
            int timer = ~thread.get() << 3 | 6;
            long end = clock.read(timer) + SPIN_NANOS;
            while (clock.read(timer) < end) {
                Thread.onSpinWait();
            }
            hasSpun.countDown();
            await(ends);
        }));
        try {
            await(begun);
            assumeTrue(policy(thread.get()) == SCHED_RR, "needs the right to use real-time policies");
            long now = 1;
            threads.check(now);
            threads.check(now += 1_000_000_000);
            assertThat(policy(thread.get())).isEqualTo(SCHED_RR);

            spins.countDown();
            await(hasSpun);
            threads.check(now += SPIN_NANOS);
            assertThat(policy(thread.get())).isZero();

            threads.check(now += 1_000_000_000);
            assertThat(policy(thread.get())).isEqualTo(SCHED_RR);
        } finally {
            spins.countDown();
            ends.countDown();
            carrier.join();
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
