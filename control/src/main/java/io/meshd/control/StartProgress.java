package io.meshd.control;

import java.time.Duration;

/**
 * Detects by its CPU time whether a starting process makes progress. A process that waits in vain uses none, however
 * slow the machine is.
 */
public final class StartProgress {
    /** Time between two checks. */
    public static final long LOOK_MILLIS = 10_000;
    /** Least CPU time that counts as progress. A JVM that only waits uses a tenth of it between two checks. */
    private static final Duration WORK_MIN = Duration.ofMillis(100);

    private final ProcessHandle process;
    private Duration used = Duration.ZERO;

    /** Observes a process of this host. */
    public StartProgress(ProcessHandle process) {
        this.process = process;
    }

    /** Whether the process has made progress since the last call. */
    public boolean hasWorked() {
        Duration now = process.info().totalCpuDuration().orElse(used);
        boolean hasWorked = now.minus(used).compareTo(WORK_MIN) >= 0;
        used = now;
        return hasWorked;
    }
}
