package io.meshd.daemon.runtime;

import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A shutdown hook that can wait for the program's own hooks, which run at the same time. The JDK does not name them. But
 * a hook is a thread that was created long before it starts, so this class notes each second which threads run.
 */
public final class ExitHook implements AutoCloseable {

    private static final String NAME = "meshd-exit";
    private static final Duration LOOK = Duration.ofSeconds(1);
    /** In this time, the JDK has started all hooks. */
    private static final Duration START = Duration.ofMillis(100);

    private final Thread hook;
    private final Thread looking = Thread.ofVirtual().unstarted(this::look);
    /** The last look but one, because the last may have seen hooks. */
    private volatile Look before = Look.now();

    /** The threads that ran, and the number of the last that was created. */
    private record Look(Set<Long> running, long newest) {

        static Look now() {
            return new Look(platformThreads().map(Thread::threadId).collect(Collectors.toSet()),
                    Thread.ofVirtual().unstarted(() -> {}).threadId());
        }
    }

    /** Runs the work when the JVM exits, unless this is closed before. */
    public ExitHook(Consumer<ExitHook> work) {
        hook = Thread.ofPlatform().name(NAME).unstarted(() -> {
            looking.interrupt();
            work.accept(this);
        });
        Runtime.getRuntime().addShutdownHook(hook);
        looking.start();
    }

    private void look() {
        try {
            while (true) {
                Look last = Look.now();
                TimeUnit.MILLISECONDS.sleep(LOOK.toMillis());
                before = last;
            }
        } catch (InterruptedException _) {
            // Closed, or the JVM exits.
        }
    }

    private static Stream<Thread> platformThreads() {
        ThreadGroup root = Objects.requireNonNull(Thread.currentThread().getThreadGroup());
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] all = new Thread[2 * root.activeCount() + 16];
        return Arrays.stream(all, 0, root.enumerate(all));
    }

    /** Waits at most this long for the hooks that were created two seconds before the exit, or earlier. */
    public void awaitOthers(Duration most) {
        Look seen = before;
        long endNanos = System.nanoTime() + most.toNanos();
        try {
            TimeUnit.MILLISECONDS.sleep(START.toMillis());
            for (Thread other : platformThreads().filter(one -> one.threadId() < seen.newest
                    && !seen.running.contains(one.threadId()) && mayBeHook(one)).toList()) {
                TimeUnit.NANOSECONDS.timedJoin(other, endNanos - System.nanoTime());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** A daemon thread is more likely a worker, and the thread that has called exit waits for this one. */
    private static boolean mayBeHook(Thread thread) {
        return !thread.isDaemon() && !thread.getName().equals(NAME)
                && Stream.of(thread.getStackTrace())
                        .noneMatch(frame -> frame.getClassName().equals("java.lang.Shutdown"));
    }

    @Override
    public void close() {
        looking.interrupt();
        try {
            boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // The program exits already.
        }
    }
}
