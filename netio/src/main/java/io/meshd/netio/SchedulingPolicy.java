package io.meshd.netio;

import com.sun.jna.Platform;

/** Sets how the kernel schedules a thread of this process (sched_setattr(2)). */
final class SchedulingPolicy {
    /** The C library of some systems has no function for this call. */
    private static final long SCHED_SETATTR = Platform.isARM() ? 274 : 314;
    /** Size of the first version of struct sched_attr. */
    private static final int ATTRIBUTE_BYTES = 48;
    private static final int PRIO_PROCESS = 0;
    private static final int RLIMIT_RTTIME = 15;
    private static final long RLIM_INFINITY = -1;
    private static final int SCHED_OTHER = 0;
    private static final int SCHED_RR = 2;
    private static final long RESET_ON_FORK = 1;
    /** Above all ordinary threads, and below all other real-time ones. */
    private static final int PRIORITY = 1;

    private SchedulingPolicy() {}

    /** Lets a thread run before all that have an ordinary policy. Returns false if this process may not do that. */
    static boolean roundRobin(int thread) {
        return !isTimeLimited() && set(thread, SCHED_RR, 0, PRIORITY, 0);
    }

    /** The kernel kills a process whose real-time thread runs longer than this limit, which desktops pass on. */
    private static boolean isTimeLimited() {
        NativeMemory limits = new NativeMemory(2 * Long.BYTES);
        return Libc.getrlimit(RLIMIT_RTTIME, limits.address) != 0 || limits.buffer.getLong(0) != RLIM_INFINITY;
    }

    /**
     * Shares the processor between this thread and all others. Returns false if that is not possible.
     *
     * @param sliceNanos the length of a time slice; 0 for the usual one
     */
    static boolean ordinary(int thread, long sliceNanos) {
        return set(thread, SCHED_OTHER, Libc.getpriority(PRIO_PROCESS, thread), 0, sliceNanos);
    }

    private static boolean set(int thread, int policy, int nice, int priority, long runtimeNanos) {
        NativeMemory memory = new NativeMemory(ATTRIBUTE_BYTES);
        memory.buffer.putInt(0, ATTRIBUTE_BYTES).putInt(4, policy).putLong(8, RESET_ON_FORK).putInt(16, nice)
                .putInt(20, priority)
                .putLong(24, runtimeNanos);
        return Libc.syscall(SCHED_SETATTR, thread, memory.address, 0) == 0;
    }
}
