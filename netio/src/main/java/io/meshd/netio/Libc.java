package io.meshd.netio;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;

/**
 * The system calls that this module uses, bound by JNA's direct mapping. {@link PacketIo} has faster ones.
 *
 * <p>Pointers and sizes are longs, so that a call allocates nothing; this limits the module to 64-bit Linux. All
 * numbers and structure layouts used with it are the same on x86_64 and aarch64 (Linux UAPI headers, asm-generic).
 * After a result of -1, {@link Errno#last()} has the reason.
 */
public final class Libc {
    public static final int AF_INET = 2;
    public static final int AF_INET6 = 10;
    static {
        // The process has already loaded the C library. A search by file name would depend on which C library it is.
        Native.register(Libc.class, NativeLibrary.getProcess());
    }

    private Libc() {}

    public static native int open(String path, int flags);

    static native int close(int fd);

    static native int dup2(int from, int to);

    static native long read(int fd, long buffer, long count);

    static native long write(int fd, long buffer, long count);

    public static native int ioctl(int fd, long request, long argument);

    static native int poll(long pollFds, long count, int timeoutMillis);

    public static native int socket(int domain, int type, int protocol);

    public static native int bind(int fd, long address, int length);

    public static native long recvmsg(int fd, long message, int flags);

    static native long sendmsg(int fd, long message, int flags);

    public static native long sendto(int fd, long buffer, long length, int flags, long address, int addressLength);

    static native int setsockopt(int fd, int level, int name, long value, int length);

    static native int getsockopt(int fd, int level, int name, long value, long length);

    static native int eventfd(int initial, int flags);

    static native int eventfd_write(int fd, long value);

    static native int eventfd_read(int fd, long value);

    static native int unshare(int flags);

    static native int gettid();

    static native int getpriority(int which, int who);

    static native int getrlimit(int resource, long limits);

    static native long syscall(long number, long first, long second, long third);

    static native int capget(long header, long content);

    static native String strerror(int errno);

    static native int getaddrinfo(long name, long service, long hints, long result);

    static native void freeaddrinfo(long result);
}
