package io.meshd.daemon.lab;

import io.meshd.testing.RealTime;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Waits until assertions hold. A wait that fails throws the last failure of its assertions, which says what they
 * expected and what they saw.
 *
 * <p>The limit of {@link #await} only ends a test that hangs, and is multiplied by {@code meshd.slack}. A time that meshd
 * promises is asserted with {@link #assertWithin}.
 */
public final class Waits {

    private Waits() {}

    /** Looks at something, and throws an {@link AssertionError} if it is not as expected. */
    @FunctionalInterface
    public interface Check {
        void run() throws Exception;
    }

    public static void await(Duration limit, Check check) {
        await(limit, "", check);
    }

    public static void await(Duration limit, String goal, Check check) {
        await(limit, () -> goal, check);
    }

    /** @param context more for the message, such as a log; it is read when the wait has failed */
    public static void await(Duration limit, Supplier<String> context, Check check) {
        long begun = System.nanoTime();
        Optional<AssertionError> failure = lastFailure(limit, check);
        if (failure.isPresent()) {
            long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
            throw new AssertionError("Waited %d ms in vain: %s%n%s".formatted(millis, failure.get().getMessage(),
                    context.get()), failure.get());
        }
    }

    /** Waits like {@link #await}, for a caller that goes on after a failure. Empty if the check has passed. */
    public static Optional<AssertionError> lastFailure(Duration limit, Check check) {
        AtomicReference<Optional<AssertionError>> last = new AtomicReference<>(Optional.empty());
        boolean _ = LabHost.await(limit, () -> {
            Optional<AssertionError> failure = failure(check);
            last.set(failure);
            return failure.isEmpty();
        });
        return Objects.requireNonNull(last.get());
    }

    /**
     * Asserts that a check passes within a promised time, which grows only by the {@link MachineLoad#slowdown} meanwhile. A
     * check that begins in time may end later.
     */
    public static void assertWithin(Duration promise, Check check) {
        MachineLoad load = new MachineLoad();
        long begun = System.nanoTime();
        while (true) {
            long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
            Optional<AssertionError> failure = failure(check);
            if (failure.isEmpty()) {
                return;
            }
            if (millis > promise.toMillis() * load.slowdown()) {
                throw new AssertionError(
                        "Promised within %d ms, but after %d ms: %s".formatted(promise.toMillis(), millis,
                                failure.get().getMessage()),
                        failure.get());
            }
            RealTime.pass(Duration.ofMillis(50));
        }
    }

    /** Asserts that a check passes each time for this long. */
    public static void assertStays(Duration time, Check check) {
        long end = System.nanoTime() + time.toNanos();
        boolean _ = LabHost.await(time, () -> {
            failure(check).ifPresent(failure -> {
                throw failure;
            });
            return System.nanoTime() - end >= 0;
        });
    }

    private static Optional<AssertionError> failure(Check check) {
        try {
            check.run();
            return Optional.empty();
        } catch (AssertionError e) {
            return Optional.of(e);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
