package io.meshd.operator.cli.trust;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a change of several steps finish when a signal ends the process in between, such as Ctrl-C, or SIGHUP because
 * the ssh connection was lost. Only for steps that need no input and little time.
 */
final class EndDelay implements AutoCloseable {
    private static final long SECONDS_MAX = 10;

    private final CountDownLatch finished = new CountDownLatch(1);
    private final Thread hook = Thread.ofPlatform().unstarted(this::await);

    private EndDelay() {}

    /** Delays the end of the process until {@link #close}. */
    static EndDelay begin() {
        EndDelay delay = new EndDelay();
        try {
            Runtime.getRuntime().addShutdownHook(delay.hook);
        } catch (IllegalStateException _) {
            // The process is ending already.
        }
        return delay;
    }

    private void await() {
        try {
            boolean _ = finished.await(SECONDS_MAX, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        finished.countDown();
        try {
            boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // A signal has come, and the process ends now.
        }
    }
}
