package io.meshd.daemon.core;

import io.meshd.daemon.log.Field;
import io.meshd.protocol.status.WarningCode;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects unexpected exceptions of all threads: defects of this program, which must not stop it. Each kind is logged
 * once with its stack trace and is a warning in {@code status}; all are counted. Thread-safe.
 */
public final class Faults {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /** More kinds than an operator reads; further ones are only counted. */
    private static final int KINDS_MAX = 16;
    /** Enough for the program's own frames and some around them. */
    private static final int FRAMES_MAX = 24;

    private final EventLog log;
    private final LongAdder count = new LongAdder();
    private final Set<String> logged = new HashSet<>();

    public Faults(EventLog log) {
        this.log = log;
    }

    /**
     * Reports an exception after which the caller continues.
     *
     * @param during what the thread was doing, such as "reading UDP datagrams"
     */
    public void caught(String during, Throwable cause) {
        count.increment();
        try {
            logOnce(during, cause);
        } catch (RuntimeException | Error _) {
            // Without memory there is no log either; the caller continues nevertheless.
        }
    }

    private void logOnce(String during, Throwable cause) {
        String kind = cause.getClass().getSimpleName() + " at "
                + Stream.of(cause.getStackTrace()).findFirst().map(StackTraceElement::toString)
                        .orElse("an unknown place");
        synchronized (logged) {
            if (logged.size() >= KINDS_MAX || !logged.add(kind)) {
                return;
            }
        }
        LOG.log(System.Logger.Level.ERROR, "a defect of meshd while {0}: {1}: {2}", Field.of("during", during),
                Field.of("exception", cause), Field.of("stack", stack(cause)));
        // Without the exception's message, which may quote what somebody else sent.
        log.warning(WarningCode.DEFECT, "meshd has a defect, and continues: " + kind + " while " + during
                + ": please report it with the output of `meshd log --level error`");
    }

    private static String stack(Throwable thrown) {
        return Stream.iterate(thrown, cause -> cause != null, Throwable::getCause).limit(4)
                .map(cause -> Stream.of(cause.getStackTrace()).limit(FRAMES_MAX).map(StackTraceElement::toString)
                        .collect(Collectors.joining(" < ")))
                .collect(Collectors.joining(" caused by "));
    }

    /** Returns the same work, but with all exceptions caught and reported, so that its thread continues. */
    public Runnable guarded(String during, Runnable work) {
        return () -> {
            try {
                work.run();
            } catch (RuntimeException | Error e) {
                caught(during, e);
            }
        };
    }

    /** Counts further defects of which nothing else is known. */
    public void add(long more) {
        count.add(more);
    }

    public long count() {
        return count.sum();
    }
}
