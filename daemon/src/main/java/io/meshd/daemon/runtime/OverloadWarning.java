package io.meshd.daemon.runtime;

import io.meshd.daemon.core.EventLog;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;

/** Warns the operator while membership has slowed down for lack of processor time. Node thread. */
public final class OverloadWarning {
    /** A start of the host or a short peak of its load is over by then. */
    private static final long AFTER_NANOS = 60_000_000_000L;
    private static final String TEXT = "the daemon gets too little processor time, so it notices failed peers later: "
            + "see with `top` what uses the processors, or raise the limit of its container or virtual machine";

    private final EventLog log;
    private long warnNanos = Deadlines.NEVER;

    public OverloadWarning(EventLog log) {
        this.log = log;
    }

    public void check(long nowNanos, boolean isOverloaded) {
        if (isOverloaded && warnNanos == Deadlines.NEVER) {
            warnNanos = nowNanos + AFTER_NANOS;
        } else if (isOverloaded && Deadlines.isDue(warnNanos, nowNanos)) {
            log.warning(WarningCode.OVERLOADED, TEXT);
        } else if (!isOverloaded && warnNanos != Deadlines.NEVER) {
            warnNanos = Deadlines.NEVER;
            log.resolved(TEXT);
        }
    }
}
