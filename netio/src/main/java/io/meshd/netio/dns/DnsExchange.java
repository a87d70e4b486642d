package io.meshd.netio.dns;

import java.io.EOFException;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Sends one query to one name server and waits for the answer. The packets take the way of other programs' packets.
 *
 * <p>Each query has a port and an id of its own, which nobody else can guess (RFC 5452 section 4). It is repeated from
 * that port, so a late answer still counts.
 */
final class DnsExchange {
    /** More than queries allow, because some servers ignore that. */
    private static final int DATAGRAM_BYTES_MAX = 4_096;
    private static final long FIRST_REPEAT_NANOS = 1_000_000_000L;
    private static final SecureRandom IDS = new SecureRandom();

    private DnsExchange() {}

    static byte[] ask(RawQuery query, InetSocketAddress server, boolean overTcp, Duration patience) throws IOException {
        return ask(query, server, overTcp, patience, Upstreams.Sockets.OF_HOST);
    }

    /**
     * Returns the answer, with the id of the query.
     *
     * @throws IOException if none comes in time
     */
    static byte[] ask(RawQuery query, InetSocketAddress server, boolean overTcp, Duration patience,
            Upstreams.Sockets sockets) throws IOException {
        RawQuery sent = query.withId(IDS.nextInt());
        long endNanos = System.nanoTime() + patience.toNanos();
        return RawQuery.withId(
                overTcp ? byTcp(sent, server, endNanos, sockets) : byUdp(sent, server, endNanos, sockets), query.id());
    }

    private static int left(long endNanos) throws SocketTimeoutException {
        long millis = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
        if (millis <= 0) {
            throw new SocketTimeoutException("no answer");
        }
        return (int) millis;
    }

    private static byte[] byUdp(RawQuery query, InetSocketAddress server, long endNanos, Upstreams.Sockets sockets)
            throws IOException {
        try (DatagramSocket socket = sockets.datagrams(server)) {
            socket.connect(server);
            byte[] message = query.message().toArray();
            for (long pause = FIRST_REPEAT_NANOS;; pause *= 2) {
                long againNanos = System.nanoTime() + Math.min(pause, TimeUnit.MILLISECONDS.toNanos(left(endNanos)));
                socket.send(new DatagramPacket(message, message.length));
                try {
                    return receive(query, socket, againNanos);
                } catch (SocketTimeoutException e) {
                    // A query at the last moment could come back by a loop when this one has ended, and begin anew.
                    if (endNanos - System.nanoTime() < FIRST_REPEAT_NANOS / 2) {
                        throw e;
                    }
                }
            }
        }
    }

    private static byte[] receive(RawQuery query, DatagramSocket socket, long endNanos) throws IOException {
        byte[] buffer = new byte[DATAGRAM_BYTES_MAX];
        while (true) {
            DatagramPacket received = new DatagramPacket(buffer, buffer.length);
            socket.setSoTimeout(left(endNanos));
            socket.receive(received);
            byte[] answer = Arrays.copyOf(buffer, received.getLength());
            if (query.codeOf(answer) >= 0) {
                return answer;
            }
        }
    }

    private static byte[] byTcp(RawQuery query, InetSocketAddress server, long endNanos, Upstreams.Sockets sockets)
            throws IOException {
        try (Socket socket = sockets.stream(server)) {
            socket.connect(server, left(endNanos));
            int length = query.message().length();
            socket.getOutputStream().write(ByteBuffer.allocate(Short.BYTES + length).putShort((short) length)
                    .put(query.message().toArray()).array());
            byte[] answer = read(socket, ByteBuffer.wrap(read(socket, Short.BYTES, endNanos)).getShort() & 0xffff,
                    endNanos);
            if (query.codeOf(answer) < 0) {
                throw new IOException("the answer is for another query");
            }
            return answer;
        }
    }

    private static byte[] read(Socket socket, int length, long endNanos) throws IOException {
        byte[] bytes = new byte[length];
        for (int at = 0; at < length;) {
            socket.setSoTimeout(left(endNanos));
            int count = socket.getInputStream().read(bytes, at, length - at);
            if (count < 0) {
                throw new EOFException("no whole answer");
            }
            at += count;
        }
        return bytes;
    }
}
