package io.meshd.operator.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends small numbered datagrams at a steady rate to another host's overlay address and back, and records when each
 * returns. The sockets belong to this program, but are in the hosts' namespaces.
 *
 * <p>A loss is visible only after later datagrams have returned, so wait a moment after a disturbance.
 */
public final class Flow implements AutoCloseable {
    public static final int PER_SECOND = 100;

    private static final long PAUSE_NANOS = 1_000_000_000L / PER_SECOND;
    private static final int BYTES = 100;

    private final DatagramChannel sender;
    private final DatagramChannel mirror;
    private final InetSocketAddress target;
    private final long startedNanos = System.nanoTime();
    private final List<Reply> replies = new ArrayList<>();

    /**
     * A datagram that has returned.
     *
     * @param number  counts the sent datagrams, from 0
     * @param atNanos when it returned
     */
    private record Reply(long number, long atNanos, long rttNanos) {}

    /**
     * The statistics of a part of the flow, from the last reply before its beginning until now.
     *
     * @param received     the number of replies
     * @param lost         datagrams that did not return, of those sent between the first and the last reply
     * @param longestGapMs the longest time without a reply, including the present one
     * @param medianRttMs  the median of the round trip times; 0 without a reply
     */
    public record Stretch(int received, long lost, double longestGapMs, double medianRttMs) {}

    private Flow(DatagramChannel sender, DatagramChannel mirror, InetSocketAddress target) {
        this.sender = sender;
        this.mirror = mirror;
        this.target = target;
    }

    /** Starts a flow between addresses in two namespaces. The addresses must exist; a route need not. */
    public static Flow start(String from, String fromAddress, String to, String toAddress) {
        try {
            DatagramChannel mirror = open(to, toAddress);
            DatagramChannel sender = open(from, fromAddress);
            Flow flow = new Flow(sender, mirror, (InetSocketAddress) mirror.getLocalAddress());
            for (Runnable loop : List.<Runnable>of(flow::send, flow::mirror, flow::receive)) {
                Thread.ofPlatform().daemon().start(loop);
            }
            return flow;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static DatagramChannel open(String namespace, String address) throws IOException {
        return NamespaceCall.in(namespace, () -> DatagramChannel
                .open(address.contains(":") ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET)
                .bind(new InetSocketAddress(address, 0)));
    }

    private void send() {
        ByteBuffer packet = ByteBuffer.allocate(BYTES);
        long dueNanos = startedNanos;
        for (long number = 0; sender.isOpen(); number++) {
            packet.clear().putLong(0, number).putLong(Long.BYTES, System.nanoTime());
            send(sender, packet, target);
            dueNanos += PAUSE_NANOS;
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
    }

    private void mirror() {
        ByteBuffer packet = ByteBuffer.allocate(BYTES);
        while (mirror.isOpen()) {
            SocketAddress from = receive(mirror, packet);
            if (from != null) {
                send(mirror, packet.flip(), from);
            }
        }
    }

    private void receive() {
        ByteBuffer packet = ByteBuffer.allocate(BYTES);
        while (sender.isOpen()) {
            if (receive(sender, packet) != null) {
                long now = System.nanoTime();
                synchronized (replies) {
                    replies.add(new Reply(packet.getLong(0), now, now - packet.getLong(Long.BYTES)));
                }
            }
        }
    }

    private static void send(DatagramChannel channel, ByteBuffer packet, SocketAddress to) {
        try {
            channel.send(packet, to);
        } catch (IOException _) {
            // There is no route or interface at the moment, or the flow is ending. The datagram counts as lost.
        }
    }

    private static @Nullable SocketAddress receive(DatagramChannel channel, ByteBuffer packet) {
        try {
            return channel.receive(packet.clear());
        } catch (ClosedChannelException _) {
            return null;
        } catch (IOException _) {
            // An ICMP error for an earlier datagram. There may be many in a row.
            LockSupport.parkNanos(1_000_000);
            return null;
        }
    }

    /** Marks the present moment for {@link #since}. */
    public int mark() {
        synchronized (replies) {
            return replies.size();
        }
    }

    /** Returns the statistics since a mark; 0 means the start. */
    public Stretch since(int mark) {
        List<Reply> all;
        synchronized (replies) {
            all = List.copyOf(replies.subList(Math.max(0, mark - 1), replies.size()));
        }
        Reply before = mark > 0 ? all.getFirst() : new Reply(-1, startedNanos, 0);
        List<Reply> some = mark > 0 ? all.subList(1, all.size()) : all;
        long highest = before.number();
        long longest = 0;
        long atNanos = before.atNanos();
        int late = 0;
        for (Reply reply : some) {
            longest = Math.max(longest, reply.atNanos() - atNanos);
            atNanos = reply.atNanos();
            late += reply.number() < before.number() ? 1 : 0;
            highest = Math.max(highest, reply.number());
        }
        longest = Math.max(longest, System.nanoTime() - atNanos);
        double[] rtts = some.stream().mapToDouble(Reply::rttNanos).sorted().toArray();
        return new Stretch(some.size(), Math.max(0, highest - before.number() - (some.size() - late)), longest / 1e6,
                rtts.length == 0 ? 0 : rtts[rtts.length / 2] / 1e6);
    }

    /** The time since the last reply, or since the start if there was none. */
    public double silentMs() {
        synchronized (replies) {
            long last = replies.isEmpty() ? startedNanos : replies.getLast().atNanos();
            return (System.nanoTime() - last) / 1e6;
        }
    }

    /** The number of replies within the last second. */
    public int rate() {
        long fromNanos = System.nanoTime() - 1_000_000_000L;
        synchronized (replies) {
            int count = 0;
            for (int i = replies.size() - 1; i >= 0 && replies.get(i).atNanos() - fromNanos > 0; i--) {
                count++;
            }
            return count;
        }
    }

    @Override
    public void close() {
        try {
            sender.close();
            mirror.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
