package io.meshd.netio;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * The system calls that run for each packet. Those that fail return the negative
 * error number, if nothing else is said.
 *
 * <p>Bound by the JDK's foreign functions, because JNA needs 0.3 µs for each call. They share one signature, for the
 * reason that {@link OpenSsl} gives. The JDK allocates an object to catch the error number of a call. So a failed
 * call is repeated by {@link Libc} to learn the reason, which does no harm.
 */
@SuppressWarnings("restricted")
public // the launcher allows native access
final class PacketIo {
    private static final FunctionDescriptor SIGNATURE = FunctionDescriptor.of(ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG);

    private static final MethodHandle READ = bind("read");
    private static final MethodHandle WRITE = bind("write");
    private static final MethodHandle POLL = bind("poll");
    private static final MethodHandle RECVMSG = bind("recvmsg");
    private static final MethodHandle SENDMSG = bind("sendmsg");
    private static final MethodHandle CLOCK_GETTIME = bind("clock_gettime");

    private PacketIo() {}

    private static MethodHandle bind(String function) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(function), SIGNATURE);
    }

    /** Returns -1 for every error. */
    public static long read(int fd, long buffer, long count) {
        return call(READ, fd, buffer, count);
    }

    /** Repeats a read that failed, to learn why. */
    public static long readAgain(int fd, long buffer, long count) {
        return reason(Libc.read(fd, buffer, count));
    }

    public static long write(int fd, long buffer, long count) {
        long done = call(WRITE, fd, buffer, count);
        return done >= 0 ? done : reason(Libc.write(fd, buffer, count));
    }

    static int poll(long pollFds, long count, int timeoutMillis) {
        // The upper half of the result's register may contain anything.
        int done = (int) call(POLL, pollFds, count, timeoutMillis);
        return done >= 0 ? done : (int) reason(Libc.poll(pollFds, count, timeoutMillis));
    }

    /** Returns 0, or -1 if there is no such clock. */
    static int clockGettime(int clock, long timespec) {
        return (int) call(CLOCK_GETTIME, clock, timespec, 0);
    }

    /** Does not wait, and returns -1 for every error. */
    static long recvmsg(int fd, long message) {
        return call(RECVMSG, fd, message, MessageHeader.MSG_DONTWAIT);
    }

    /** Repeats a call of recvmsg(2) that failed, to learn why. */
    static long recvmsgAgain(int fd, long message) {
        return reason(Libc.recvmsg(fd, message, MessageHeader.MSG_DONTWAIT));
    }

    /** Does not wait. */
    static long sendmsg(int fd, long message) {
        long done = call(SENDMSG, fd, message, MessageHeader.MSG_DONTWAIT);
        return done >= 0 ? done : reason(Libc.sendmsg(fd, message, MessageHeader.MSG_DONTWAIT));
    }

    /** Returns the result of a call by {@link Libc}, or its negative error number. */
    private static long reason(long result) {
        return result >= 0 ? result : -Errno.last();
    }

    private static long call(MethodHandle function, long first, long second, long third) {
        try {
            return (long) function.invokeExact(first, second, third);
        } catch (Throwable e) {
            // A foreign function throws nothing, but a call with wrong arguments does.
            throw e instanceof RuntimeException wrong ? wrong : new IllegalStateException("a system call", e);
        }
    }
}
