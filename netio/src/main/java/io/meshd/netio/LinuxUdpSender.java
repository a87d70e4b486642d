package io.meshd.netio;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Sends up to 64 datagrams in one system call. */
final class LinuxUdpSender implements UdpSender {
    /** UDP_MAX_SEGMENTS of kernels before 6.9. */
    static final int MAX_SEGMENTS = 64;
    /** The largest payload of an IPv4 datagram: 65,535 less 20 and 8. */
    static final int MAX_BYTES = 65_507;
    private static final int POLL_FD_SIZE = 8;
    private static final short POLLOUT = 4;

    private final @Nullable LinuxUdpSocket ipv4;
    private final @Nullable LinuxUdpSocket ipv6;
    private final int patienceMillis;
    private final NativeMemory content = new NativeMemory(MAX_BYTES);
    private final MessageHeader header = new MessageHeader(content);
    private final NativeMemory pollFd = new NativeMemory(POLL_FD_SIZE);
    private final GsoFallback segmentation;
    private long calls;

    LinuxUdpSender(@Nullable LinuxUdpSocket ipv4, @Nullable LinuxUdpSocket ipv6, boolean segmentationOffload,
            int patienceMillis) {
        this.ipv4 = ipv4;
        this.ipv6 = ipv6;
        this.patienceMillis = patienceMillis;
        this.segmentation = new GsoFallback(segmentationOffload);
    }

    @Override
    public SendOutcome send(UdpTarget target, byte[] buffer, int offset, int length, int segmentSize, int trafficClass,
            boolean dontFragment) {
        if (segmentSize <= 0 || offset < 0 || length < 0 || length > buffer.length - offset) {
            throw new IllegalArgumentException(length + " bytes at " + offset + " in pieces of " + segmentSize);
        }
        LinuxUdpSocket own = target.isV6 ? ipv6 : ipv4;
        LinuxUdpSocket socket = target.socket == null ? own : (LinuxUdpSocket) target.socket;
        if (socket == null) {
            return SendOutcome.NO_SOCKET;
        }
        if (segmentSize > MAX_BYTES && length > MAX_BYTES) {
            return SendOutcome.TOO_BIG;
        }
        if (!socket.fd().tryAcquire()) {
            return SendOutcome.CLOSED;
        }
        try {
            return sendAll(socket, target, buffer, offset, length, segmentSize, trafficClass, dontFragment);
        } finally {
            socket.fd().release();
        }
    }

    private SendOutcome sendAll(LinuxUdpSocket socket, UdpTarget target, byte[] buffer, int offset, int length,
            int segmentSize, int trafficClass, boolean dontFragment) {
        SendOutcome outcome = SendOutcome.SENT;
        int done = 0;
        while (done < length) {
            int left = length - done;
            int piece = Math.min(left, segmentSize);
            if (left > segmentSize && segmentation.allows(target, segmentSize, System.nanoTime())) {
                int segments = Math.min(MAX_SEGMENTS, MAX_BYTES / segmentSize);
                piece = Math.min(left, segments * segmentSize);
            }
            content.buffer.put(0, buffer, offset + done, piece);
            int errno = sendOne(socket, target, piece, segmentSize, trafficClass, dontFragment,
                    outcome == SendOutcome.SENT);
            if (errno == 0) {
                done += piece;
                continue;
            }
            if (piece > segmentSize && segmentation.isToBlame(target, segmentSize, errno, System.nanoTime())) {
                continue;
            }
            if (target.hasSource && outcome == SendOutcome.SENT && isAboutSource(errno)) {
                // The source address is the cause, also of a failure that was attributed to segmentation before.
                segmentation.forget(target);
                outcome = SendOutcome.SENT_FROM_OTHER_SOURCE;
                continue;
            }
            return outcome(errno);
        }
        return outcome;
    }

    /** Whether the cause can be a source address or interface that this host no longer has. */
    private static boolean isAboutSource(int errno) {
        return switch (errno) {
            // The error depends on the kernel. ENETUNREACH can also mean that there is no route; a send without source
            // address shows which it is.
            case Errno.EINVAL, Errno.EADDRNOTAVAIL, Errno.ENODEV, Errno.ENXIO, Errno.ENETUNREACH -> true;
            default -> false;
        };
    }

    /** Calls sendmsg(2), waits for room in the send buffer if necessary, and returns 0 or the error number. */
    private int sendOne(LinuxUdpSocket socket, UdpTarget target, int length, int segmentSize, int trafficClass,
            boolean dontFragment, boolean withSource) {
        ByteBuffer out = header.buffer();
        int addressLength = SocketAddresses.write(out, MessageHeader.ADDRESS_AT, target.isV6, target.high, target.low,
                target.port, target.scope);
        int controlLength = ControlMessages.write(out, MessageHeader.CONTROL_AT, target,
                withSource && target.hasSource, trafficClass, length > segmentSize ? segmentSize : 0);
        header.beforeSend(addressLength, controlLength, length);
        boolean refusedBefore = false;
        for (;;) {
            calls++;
            int errno = socket.sendmsg(header.address(), dontFragment);
            switch (errno) {
                case Errno.EINTR -> {
                    continue;
                }
                case Errno.EAGAIN -> {
                    if (!awaitRoom(socket)) {
                        return errno;
                    }
                }
                case Errno.ECONNREFUSED -> {
                    // An ICMP error for an earlier datagram. This call only reported it and sent nothing.
                    if (refusedBefore) {
                        return errno;
                    }
                    refusedBefore = true;
                }
                default -> {
                    return errno;
                }
            }
        }
    }

    private boolean awaitRoom(LinuxUdpSocket socket) {
        if (patienceMillis == 0) {
            return false;
        }
        pollFd.buffer.putInt(0, socket.fd().number()).putShort(4, POLLOUT).putShort(6, (short) 0);
        return Libc.poll(pollFd.address, 1, patienceMillis) > 0;
    }

    private static SendOutcome outcome(int errno) {
        return switch (errno) {
            case Errno.EMSGSIZE -> SendOutcome.TOO_BIG;
            case Errno.EAGAIN, Errno.ENOBUFS, Errno.ENOMEM -> SendOutcome.NO_ROOM;
            case Errno.ENETUNREACH, Errno.EHOSTUNREACH, Errno.ENETDOWN, Errno.EHOSTDOWN, Errno.EADDRNOTAVAIL,
                    Errno.ENODEV, Errno.ENXIO ->
                SendOutcome.UNREACHABLE;
            case Errno.EPERM, Errno.EACCES -> SendOutcome.FORBIDDEN;
            default -> SendOutcome.FAILED;
        };
    }

    @Override
    public long calls() {
        return calls;
    }

    /**
     * Remembers for which destinations UDP_SEGMENT does not work, so that not every send to them fails first.
     *
     * <p>The kernel refuses it ({@code udp_send_skb}, {@code udp_v6_send_skb}) because of the route to a destination:
     * IPsec, or, before Linux 6.11, a device that computes no checksums (EIO), or an MTU that is smaller than one segment
     * with its headers, where plain sends are fragmented (EMSGSIZE). Routes change, so each destination is tried again
     * after a while. Belongs to one {@link LinuxUdpSender}.
     */
    static final class GsoFallback {
        /** All peers may be behind one such device. A collision costs only one failing call. */
        private static final int SLOTS = 256;
        private static final int SLOT_SHIFT = Long.SIZE - 8;
        private static final long FORGET_NANOS = 60_000_000_000L;

        private final boolean enabled;
        private final long[] highs = new long[SLOTS];
        private final long[] lows = new long[SLOTS];
        /** The smallest segment size that was refused. */
        private final int[] sizes = new int[SLOTS];
        private final long[] times = new long[SLOTS];

        GsoFallback(boolean enabled) {
            this.enabled = enabled;
            Arrays.fill(sizes, Integer.MAX_VALUE);
        }

        boolean allows(UdpTarget target, int segmentSize, long nowNanos) {
            int slot = slot(target);
            boolean refused = segmentSize >= sizes[slot] && lows[slot] == target.low && highs[slot] == target.high
                    && nowNanos - times[slot] < FORGET_NANOS;
            return enabled && !refused;
        }

        /** Whether UDP_SEGMENT may be the cause of this error. The caller then sends the same data again without it. */
        boolean isToBlame(UdpTarget target, int segmentSize, int errno, long nowNanos) {
            switch (errno) {
                case Errno.EIO, Errno.ENOPROTOOPT -> refused(target, 1, nowNanos);
                // Kernels before 6.2 return EINVAL where later ones return EMSGSIZE. With a source address, EINVAL can also
                // mean that the host lacks this address; a plain send shows which it is.
                case Errno.EMSGSIZE, Errno.EINVAL -> refused(target, segmentSize, nowNanos);
                default -> {
                    return false;
                }
            }
            return true;
        }

        private void refused(UdpTarget target, int size, long nowNanos) {
            int slot = slot(target);
            highs[slot] = target.high;
            lows[slot] = target.low;
            sizes[slot] = size;
            times[slot] = nowNanos;
        }

        /** Allows UDP_SEGMENT for this destination again, because the error had another cause. */
        void forget(UdpTarget target) {
            sizes[slot(target)] = Integer.MAX_VALUE;
        }

        private static int slot(UdpTarget target) {
            long mixed = (target.high * 31 + target.low) * 0x9e37_79b9_7f4a_7c15L;
            return (int) (mixed >>> SLOT_SHIFT);
        }
    }
}
