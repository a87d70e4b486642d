package io.meshd.daemon.report;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Remembers when a counter last grew. Node thread. */
public final class LastIncrease {
    private long count;
    private @Nullable Long atNanos;

    /** Takes the present value. Must be called about once a second. */
    public void sample(long nowNanos, long value) {
        if (value > count) {
            atNanos = nowNanos;
        }
        count = value;
    }

    /** Returns the seconds since then; null if it has not grown. */
    public @Nullable Long seconds(long nowNanos) {
        return atNanos == null ? null : TimeUnit.NANOSECONDS.toSeconds(nowNanos - atNanos);
    }
}
