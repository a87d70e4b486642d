package io.meshd.testing;

import java.time.Duration;

/** The only place where tests sleep. A test that expects something to happen waits for that, and not for a time. */
public final class RealTime {

    private RealTime() {}

    /** Lets time pass: for a timer of the kernel, for a measurement, or to see that nothing happens. */
    public static void pass(Duration time) {
        try {
            Thread.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }
}
