package io.meshd.nat.observed;

import java.net.InetSocketAddress;

/** The last report of one observer about this node's endpoint. Belongs to {@link OwnEndpoints}. */
final class Observation {
    private Observer observer;
    private InetSocketAddress self;
    private long firstNanos;
    private long lastNanos;
    private long untilNanos;

    Observation(Observer observer, InetSocketAddress self, long nowNanos) {
        this.observer = observer;
        this.self = self;
        this.firstNanos = nowNanos;
        renew(observer, self, nowNanos);
    }

    void renew(Observer again, InetSocketAddress seen, long nowNanos) {
        observer = again;
        firstNanos = seen.equals(self) ? firstNanos : nowNanos;
        self = seen;
        lastNanos = nowNanos;
        untilNanos = nowNanos + OwnEndpoints.EVIDENCE_NANOS;
    }

    /** Lets the observation expire soon unless it is renewed, because it may no longer be true. */
    void doubt(long nowNanos) {
        long soonNanos = nowNanos + OwnEndpoints.DOUBT_NANOS;
        untilNanos = untilNanos - soonNanos > 0 ? soonNanos : untilNanos;
    }

    Observer observer() {
        return observer;
    }

    InetSocketAddress self() {
        return self;
    }

    /** Returns since when this observer has reported this same endpoint. */
    long firstNanos() {
        return firstNanos;
    }

    long lastNanos() {
        return lastNanos;
    }

    long untilNanos() {
        return untilNanos;
    }
}
