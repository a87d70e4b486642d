package io.meshd.netio;

import java.util.Collection;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Lets the threads that carry packets run before other programs. On a busy host, a packet would otherwise wait some
 * milliseconds for each of these threads (sched(7)).
 *
 * <p>They have this right only while together they need less than half a processor. So neither a transfer nor a defect
 * takes the processor from other programs for more than a second. It also makes transfers faster, because each thread
 * then finds more packets when its turn comes. Without the right to use a real-time policy, the threads
 * ask for short time slices instead, which Linux grants to everybody since 6.12 and which shorten the wait by half.
 */
public final class PromptThreads {
    /** The shortest slice that Linux accepts. */
    private static final long SLICE_NANOS = 100_000;

    private final BootClock clock = new BootClock();
    private final Collection<Member> members = new CopyOnWriteArrayList<>();
    private final boolean isWanted;
    private long checkedNanos;

    /** Unless {@code isWanted}, the threads stay as they are. */
    public PromptThreads(boolean isWanted) {
        this.isWanted = isWanted;
    }

    /** A thread, with what {@link #check} knew last. */
    private static final class Member {
        final int thread;
        final int timer;
        boolean isPrompt;
        /** Whether the last check knew this thread. */
        boolean isKnown;
        long usedNanos;

        Member(int thread) {
            this.thread = thread;
            // The clock of the processor time that a thread has used; see CPUCLOCK_PERTHREAD in the kernel.
            this.timer = ~thread << 3 | 6;
        }
    }

    /** Runs the work of a thread that carries packets. */
    public void run(Runnable work) {
        if (!isWanted || !NativeAccess.isAvailable()) {
            work.run();
            return;
        }
        Member member = new Member(Libc.gettid());
        member.isPrompt = makePrompt(member);
        members.add(member);
        try {
            work.run();
        } finally {
            // The clock of a thread ends with it, so it must not end during a check.
            synchronized (this) {
                members.remove(member);
            }
        }
    }

    /** Must be called about once a second. */
    public synchronized void check(long nowNanos) {
        long usedNanos = 0;
        for (Member member : members) {
            long used = clock.read(member.timer);
            usedNanos += member.isKnown ? used - member.usedNanos : 0;
            member.usedNanos = used;
        }
        boolean isIdle = isIdle(usedNanos, nowNanos - checkedNanos);
        for (Member member : members) {
            if (member.isKnown && isIdle != member.isPrompt) {
                member.isPrompt = isIdle ? makePrompt(member) : !makeOrdinary(member);
            }
            member.isKnown = true;
        }
        checkedNanos = nowNanos;
    }

    /** Whether threads that have used this much processor time leave enough to others. */
    static boolean isIdle(long usedNanos, long passedNanos) {
        return usedNanos < passedNanos / 2;
    }

    private static boolean makePrompt(Member member) {
        // Threads that it creates, such as those of the compiler, do not inherit the policy.
        boolean isDone = SchedulingPolicy.roundRobin(member.thread);
        if (!isDone) {
            SchedulingPolicy.ordinary(member.thread, SLICE_NANOS);
        }
        return isDone;
    }

    private static boolean makeOrdinary(Member member) {
        return SchedulingPolicy.ordinary(member.thread, 0);
    }
}
