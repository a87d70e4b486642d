package io.meshd.netio;

import java.util.concurrent.TimeUnit;

/** Reads the clocks of the operating system. */
public final class BootClock {
    private static final int CLOCK_REALTIME = 0;
    private static final int CLOCK_BOOTTIME = 7;
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final int TIMESPEC_SIZE = 16;
    private static final boolean IS_NATIVE = NativeAccess.isAvailable();

    private final ThreadLocal<NativeMemory> timespec = ThreadLocal.withInitial(() -> new NativeMemory(TIMESPEC_SIZE));
    private final SleepClock estimate = new SleepClock(System::nanoTime, BootClock::jdkWallNanos);

    /** Creates a clock that any number of threads may share. */
    public BootClock() {}

    /** CLOCK_BOOTTIME in nanoseconds, which also counts the time in suspend. Used for the age of keys. */
    public long bootNanos() {
        return IS_NATIVE ? read(CLOCK_BOOTTIME) : estimate.nanos();
    }

    /** CLOCK_MONOTONIC in nanoseconds, which stops in suspend. Used for timers. HotSpot's nanoTime reads this clock. */
    public long monotonicNanos() {
        return System.nanoTime();
    }

    /** CLOCK_REALTIME in nanoseconds, the clock of the kernel's arrival times of datagrams. */
    public long wallNanos() {
        return IS_NATIVE ? read(CLOCK_REALTIME) : jdkWallNanos();
    }

    long read(int clock) {
        NativeMemory memory = timespec.get();
        if (PacketIo.clockGettime(clock, memory.address) != 0) {
            throw new IllegalStateException("the kernel has no clock " + clock);
        }
        return memory.buffer.getLong(0) * NANOS_PER_SECOND + memory.buffer.getLong(8);
    }

    private static long jdkWallNanos() {
        return TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
    }
}
