package io.meshd.nat.mapping;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether mapped ports really lead to this node, by asking peers to send a packet (a knock) to them.
 *
 * <p>A router's answer does not prove it, because some routers list a mapping and drop its packets. This node therefore
 * sends a random id and the mapped address to a peer inside the session. The peer sends one STUN indication with this
 * id to that address, from a port that it has never used before. No NAT binding that this node has opened lets such a
 * packet in, so if it arrives, it came through the mapping. Only the two nodes know the id, so nobody else can forge
 * the result. If several peers have knocked without success, the mapping is in doubt. Owned by one thread.
 */
public final class PortChecks {
    /** Length of a knock's id in bytes, which is a STUN transaction id. */
    public static final int ID_BYTES = 12;

    private static final long SECOND_NANOS = 1_000_000_000L;
    /**
     * Time for a knock before the next peer is asked: it passes two paths, and the peer needs this node's record first. A
     * later one, from a busy peer, still counts.
     */
    private static final long ANSWER_TIMEOUT_NANOS = 3 * SECOND_NANOS;
    /** Time until a confirmed mapping is tested again, which costs one datagram. */
    private static final long RETEST_NANOS = 1_800 * SECOND_NANOS;
    /**
     * Pause when no peer can be asked, or all knocks have failed. It is longer than the time until a doubted mapping is
     * first replaced. A knock just before the replacement would make the peer refuse the one just after it.
     */
    private static final long PAUSE_NANOS = 90 * SECOND_NANOS;
    /** The record with the mapped address goes to the peers at the same time, and should arrive first. */
    private static final long FIRST_NANOS = SECOND_NANOS / 2;
    /**
     * Failed knocks after which the mapping is in doubt. A single one can fail because a datagram is lost or the peer
     * is behind a firewall.
     */
    private static final int KNOCKS_MAX = 3;
    private static final int STUN_HEADER_BYTES = 20;
    /** RFC 8489 section 5: a binding indication. */
    private static final short BINDING_INDICATION = 0x0011;
    private static final int MAGIC_COOKIE = 0x2112_a442;

    private final RandomGenerator random;
    private final Map<MappedPort, Check> checks = new LinkedHashMap<>();

    /** Finds the peers that can knock at a port: those with a session, outside of the network behind the router. */
    @FunctionalInterface
    public interface HelperFinder {
        /** The suitable peers, best first. */
        List<PublicKey> of(MappedPort port);
    }

    /** Receives the results of the tests. */
    @FunctionalInterface
    public interface ResultListener {
        /** Reports that the port leads to this node, or that it does not although several peers knocked. */
        void found(MappedPort port, boolean reached);
    }

    private static final class Check {
        /** The peers that were asked in this test. After a failure, they are not asked again before the pause ends. */
        private final Set<PublicKey> asked = new LinkedHashSet<>();
        /** The ids of their knocks. */
        private final Set<Bytes> ids = new HashSet<>();
        /** Whether the peer that was asked last still has time. */
        private boolean isWaiting;
        private boolean confirmed;
        /** The end of the pause after the last test, or {@link Deadlines#NEVER}. */
        private long pauseEndNanos = Deadlines.NEVER;
        private long nextNanos;

        Check(long nextNanos) {
            this.nextNanos = nextNanos;
        }
    }

    /** Creates the object without ports to test. {@code random} must be unpredictable. */
    public PortChecks(RandomGenerator random) {
        this.random = random;
    }

    /** Sets the mapped ports. New and replaced mappings are unconfirmed. */
    public void mapped(long nowNanos, List<MappedPort> ports) {
        checks.keySet().retainAll(ports);
        for (MappedPort port : ports) {
            checks.computeIfAbsent(port, _ -> new Check(nowNanos + FIRST_NANOS));
        }
    }

    /**
     * Notes that there may be another peer to ask, so that tests which wait for one continue soon. Renewed sessions
     * cause this call as well, also those with peers that cannot be asked.
     */
    public void helperAppeared(long nowNanos) {
        for (Check check : checks.values()) {
            if (!check.confirmed && !check.isWaiting && check.asked.size() < KNOCKS_MAX) {
                check.nextNanos = Deadlines.earlier(check.nextNanos, nowNanos + FIRST_NANOS);
            }
        }
    }

    /** Asks peers to knock at all ports whose test is due. */
    public void handleTimeout(long nowNanos, HelperFinder helpers, Outbox out, ResultListener listener) {
        List<MappedPort> unreached = new ArrayList<>();
        checks.forEach((port, check) -> {
            if (Deadlines.isDue(check.nextNanos, nowNanos) && !knock(nowNanos, port, check, helpers, out)) {
                unreached.add(port);
            }
        });
        unreached.forEach(port -> listener.found(port, false));
    }

    /** Asks the next peer to knock. Returns false if enough peers have knocked without success. */
    private boolean knock(long nowNanos, MappedPort port, Check check, HelperFinder helpers, Outbox out) {
        if (Deadlines.isDue(check.pauseEndNanos, nowNanos)) {
            check.pauseEndNanos = Deadlines.NEVER;
            check.asked.clear();
            check.ids.clear();
        }
        // A private address cannot be reached from outside, so no peer can test it.
        PublicKey helper = !port.isPublic() || check.asked.size() >= KNOCKS_MAX
                ? null
                : helpers.of(port).stream().filter(peer -> !check.asked.contains(peer)).findFirst().orElse(null);
        if (helper == null) {
            boolean inVain = check.isWaiting;
            check.confirmed &= !inVain;
            check.isWaiting = false;
            if (inVain || check.pauseEndNanos == Deadlines.NEVER) {
                check.pauseEndNanos = nowNanos + PAUSE_NANOS;
            }
            check.nextNanos = check.pauseEndNanos;
            return !inVain;
        }
        check.asked.add(helper);
        byte[] bytes = new byte[ID_BYTES];
        random.nextBytes(bytes);
        Bytes id = Bytes.copyOf(bytes);
        check.ids.add(id);
        check.isWaiting = true;
        check.nextNanos = nowNanos + ANSWER_TIMEOUT_NANOS;
        out.send(helper, new Frame.Knock(id, port.external()));
        return true;
    }

    /** Handles a STUN message. Returns true if it is a knock that this node asked for. */
    public boolean handle(long nowNanos, byte[] datagram, ResultListener listener) {
        Bytes id = knockId(datagram);
        if (id == null) {
            return false;
        }
        for (Map.Entry<MappedPort, Check> entry : checks.entrySet()) {
            Check check = entry.getValue();
            if (check.ids.contains(id)) {
                check.confirmed = true;
                check.isWaiting = false;
                check.asked.clear();
                check.ids.clear();
                check.nextNanos = nowNanos + RETEST_NANOS;
                listener.found(entry.getKey(), true);
                return true;
            }
        }
        return false;
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        long next = Deadlines.NEVER;
        for (Check check : checks.values()) {
            next = Deadlines.earlier(next, check.nextNanos);
        }
        return next;
    }

    /** All mapped ports and whether a peer has confirmed them. */
    public Map<MappedPort, Boolean> ports() {
        Map<MappedPort, Boolean> ports = new LinkedHashMap<>();
        checks.forEach((port, check) -> ports.put(port, check.confirmed));
        return ports;
    }

    /** The addresses at which this node can be reached according to the routers, confirmed or not. */
    public List<InetSocketAddress> endpoints() {
        return checks.keySet().stream().map(MappedPort::external).distinct().toList();
    }

    /** Creates the datagram of a knock with this id. */
    public static byte[] knock(Bytes id) {
        return ByteBuffer.allocate(STUN_HEADER_BYTES).putShort(BINDING_INDICATION).putShort((short) 0)
                .putInt(MAGIC_COOKIE).put(id.toArray()).array();
    }

    private static @Nullable Bytes knockId(byte[] datagram) {
        ByteBuffer in = ByteBuffer.wrap(datagram);
        return datagram.length == STUN_HEADER_BYTES && in.getShort(0) == BINDING_INDICATION && in.getShort(2) == 0
                && in.getInt(4) == MAGIC_COOKIE
                        ? Bytes.copyOf(datagram, STUN_HEADER_BYTES - ID_BYTES, ID_BYTES)
                        : null;
    }
}
