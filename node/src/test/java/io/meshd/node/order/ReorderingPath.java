package io.meshd.node.order;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.PeerSettings;
import io.meshd.tunnel.Tai64n;
import io.meshd.tunnel.Tunnel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** A path in virtual time from a peer to a {@link PacketOrder}, which loses and reorders messages. */
final class ReorderingPath {
    static final long MICRO = 1_000L;
    static final long MILLI = 1_000_000L;
    static final int BULK_BYTES = 1_400;

    private static final int IP_BYTES = 20;

    final PacketOrder order = new PacketOrder();
    final List<Delivery> deliveries = new ArrayList<>();
    private final SplittableRandom random;
    private final Peer peer;
    private final List<Message> sent = new ArrayList<>();
    private final Map<Integer, Long> arrivals = new HashMap<>();
    private long jitterNanos;
    private double lost;
    private double early;
    private int number;

    /** A message on its way. Its number says in which order the peer sent the messages. */
    private record Message(int number, int session, long counter, long arrivesNanos, Bytes packet) {}

    /** A packet that the host got. */
    record Delivery(int number, long arrivedNanos, long deliveredNanos, int protocol) {
        long heldNanos() {
            return deliveredNanos - arrivedNanos;
        }
    }

    ReorderingPath(long seed) {
        random = TestSeeds.random(seed);
        Tunnel tunnel = new Tunnel(Identity.generate(random).tunnelPrivateKey(), random, Tai64n.NONE, 0);
        peer = tunnel.add(0, PeerSettings.meshd(Identity.generate(random).tunnelPrivateKey().publicKey()));
    }

    /** Delays messages by 4 ms and up to {@code jitter} more or less; a share of them arrives at once or never. */
    ReorderingPath with(long jitter, double lostShare, double earlyShare) {
        jitterNanos = jitter;
        lost = lostShare;
        early = earlyShare;
        return this;
    }

    void send(long nowNanos, int session, long counter, byte[] packet) {
        int mine = number++;
        ByteBuffer.wrap(packet).putInt(packet.length - Integer.BYTES, mine);
        long delay = random.nextDouble() < early
                ? 0
                : 4 * MILLI + (jitterNanos == 0 ? 0 : random.nextLong(-jitterNanos, jitterNanos));
        if (random.nextDouble() >= lost) {
            arrivals.put(mine, nowNanos + delay);
            sent.add(new Message(mine, session, counter, nowNanos + delay, Bytes.copyOf(packet)));
        }
    }

    /** Lets everything that was sent arrive; returns how many messages did. */
    int run() {
        sent.sort(Comparator.comparingLong(Message::arrivesNanos).thenComparingInt(Message::number));
        List<Message> arrived = new ArrayList<>(sent);
        for (Message message : arrived) {
            long now = message.arrivesNanos;
            pollUntil(now);
            order.arrived(now, peer, message.session, message.counter);
            byte[] packet = message.packet.toArray();
            if (!order.hold(now, packet, 0, packet.length)) {
                deliver(now, packet);
            }
            poll(now);
        }
        pollUntil(Long.MAX_VALUE / 2);
        return arrived.size();
    }

    private void pollUntil(long endNanos) {
        long next = order.nextDeadlineNanos();
        while (next != Deadlines.NEVER && next <= endNanos) {
            poll(next);
            long following = order.nextDeadlineNanos();
            if (following == next) {
                throw new AssertionError("a deadline that never passes");
            }
            next = following;
        }
    }

    private void poll(long now) {
        for (byte[] packet = order.poll(now); packet != null; packet = order.poll(now)) {
            deliver(now, packet);
        }
    }

    private void deliver(long now, byte[] packet) {
        int mine = ByteBuffer.wrap(packet).getInt(packet.length - Integer.BYTES);
        long arrived = arrivals.get(mine);
        deliveries.add(new Delivery(mine, arrived, now, IpPacket.protocol(packet, 0)));
    }

    static byte[] tcp(int port, int sequence, int length) {
        byte[] packet = ip(IpPacket.TCP, length);
        ByteBuffer.wrap(packet).putShort(IP_BYTES, (short) port).putInt(IP_BYTES + 4, sequence)
                .put(IP_BYTES + 12, (byte) 0x50).put(IP_BYTES + 13, (byte) 0x10);
        return packet;
    }

    static byte[] udp(int length) {
        return ip(IpPacket.UDP, length);
    }

    private static byte[] ip(int protocol, int length) {
        return ByteBuffer.allocate(length).put(0, (byte) 0x45).putShort(2, (short) length).put(9, (byte) protocol)
                .array();
    }
}
