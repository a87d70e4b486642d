package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RestartingLoopTest {
    private final EventLog log = new EventLog();
    private final Faults faults = new Faults(log);
    private final AtomicInteger begun = new AtomicInteger();

    @Test
    void beginsAnewAfterEachFailureUntilItReturns() {
        new RestartingLoop("the thread", log, faults, () -> {
            switch (begun.incrementAndGet()) {
                case 1 -> throw new IllegalStateException("a defect");
                case 2 -> throw new AssertionError("another");
                case 3 -> throw new IOException("no such device");
                default -> {}
            }
        }).run();

        assertThat(begun).hasValue(4);
        assertThat(faults.count()).isEqualTo(2);
        // The device has returned, so its warning is gone. Those about the defects remain.
        assertThat(log.warnings()).hasSize(2).noneMatch(warning -> warning.contains("no such device"));
    }

    /** A failure that cannot be reported, because there is no memory for its message. */
    static final class UntoldException extends IOException {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            throw new OutOfMemoryError("for a test");
        }
    }

    @Test
    void beginsAnewAlsoWhenTheFailureCannotBeTold() {
        new RestartingLoop("the thread", log, faults, () -> {
            if (begun.incrementAndGet() == 1) {
                throw new UntoldException();
            }
        }).run();

        assertThat(begun).hasValue(2);
        assertThat(faults.count()).isOne();
    }

    @Test
    void endsWithItsChannel() {
        new RestartingLoop("the thread", log, faults, () -> {
            begun.incrementAndGet();
            throw new ClosedChannelException();
        }).run();

        assertThat(begun).hasValue(1);
        assertThat(log.warnings()).isEmpty();
    }
}
