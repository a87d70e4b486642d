package io.meshd.netio;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Sends each datagram by a call of its own. The system chooses source address and traffic class. */
final class JdkUdpSender implements UdpSender {
    private static final long PAUSE_NANOS = 200_000;

    private final @Nullable UdpSocket ipv4;
    private final @Nullable UdpSocket ipv6;
    private final long patienceNanos;
    private long calls;

    JdkUdpSender(@Nullable UdpSocket ipv4, @Nullable UdpSocket ipv6, int patienceMillis) {
        this.ipv4 = ipv4;
        this.ipv6 = ipv6;
        this.patienceNanos = TimeUnit.MILLISECONDS.toNanos(patienceMillis);
    }

    @Override
    public SendOutcome send(UdpTarget target, byte[] buffer, int offset, int length, int segmentSize, int trafficClass,
            boolean dontFragment) {
        if (segmentSize <= 0) {
            throw new IllegalArgumentException("pieces of " + segmentSize + " bytes");
        }
        UdpSocket own = target.isV6 ? ipv6 : ipv4;
        if (!((target.socket == null ? own : target.socket) instanceof JdkUdpSocket socket)) {
            return SendOutcome.NO_SOCKET;
        }
        try {
            for (int done = 0; done < length; done += segmentSize) {
                ByteBuffer datagram = ByteBuffer.wrap(buffer, offset + done, Math.min(segmentSize, length - done));
                long began = System.nanoTime();
                for (calls++; !socket.send(datagram, target.address(), dontFragment); calls++) {
                    if (System.nanoTime() - began >= patienceNanos) {
                        return SendOutcome.NO_ROOM;
                    }
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            }
            return SendOutcome.SENT;
        } catch (IOException e) {
            return outcome(e);
        }
    }

    /** For most errors, the JDK has only the system's text. */
    private static SendOutcome outcome(IOException failure) {
        String text = String.valueOf(failure.getMessage());
        return switch (failure) {
            case ClosedChannelException _ -> SendOutcome.CLOSED;
            case IOException _ when text.contains("too long") || text.contains("large") -> SendOutcome.TOO_BIG;
            case IOException _ when text.contains("buffer space") -> SendOutcome.NO_ROOM;
            case IOException _ when text.contains("not permitted") || text.contains("denied") -> SendOutcome.FORBIDDEN;
            default -> SendOutcome.UNREACHABLE;
        };
    }

    @Override
    public long calls() {
        return calls;
    }
}
