package io.meshd.daemon.core;

import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the work of a thread that lasts as long as the daemon. When the work fails, it starts again after a pause that
 * grows.
 */
public final class RestartingLoop implements Runnable {
    private static final long REST_MILLIS_MIN = 20;
    private static final long REST_MILLIS_MAX = 5_000;
    /** After this time without a failure, the next one has nothing to do with earlier ones. */
    private static final long WELL_NANOS = 10_000_000_000L;

    private final String what;
    private final EventLog log;
    private final Faults faults;
    private final Loop loop;

    /** Returns when the work is over. A closed channel means the same. */
    public interface Loop {
        void run() throws IOException, InterruptedException;
    }

    /** {@code what} names the work, such as "the thread meshd-tun". */
    public RestartingLoop(String what, EventLog log, Faults faults, Loop loop) {
        this.what = what;
        this.log = log;
        this.faults = faults;
        this.loop = loop;
    }

    @Override
    public void run() {
        long restMillis = 0;
        try {
            for (;;) {
                long begunNanos = System.nanoTime();
                String trouble = attempt();
                if (trouble == null) {
                    return;
                }
                restMillis = System.nanoTime() - begunNanos > WELL_NANOS
                        ? REST_MILLIS_MIN
                        : Math.min(REST_MILLIS_MAX, 2 * restMillis + REST_MILLIS_MIN);
                TimeUnit.MILLISECONDS.sleep(restMillis);
                log.resolved(trouble);
            }
        } catch (ClosedChannelException | InterruptedException _) {
            // The daemon stops, or the work is over.
            return;
        }
    }

    /** Runs the work. Returns why it must start again; null when it is over. */
    private @Nullable String attempt() throws ClosedChannelException, InterruptedException {
        try {
            loop.run();
            return null;
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            return logFailure(e);
        } catch (RuntimeException | Error e) {
            faults.caught(what + " ran", e);
            return "";
        }
    }

    private String logFailure(IOException e) {
        try {
            String trouble = what + " failed and starts again: " + e.getMessage();
            log.warning(WarningCode.DEFECT, trouble);
            return trouble;
        } catch (RuntimeException | Error failure) {
            // Without memory, logging fails too.
            faults.caught(what + " ran", failure);
            return "";
        }
    }
}
