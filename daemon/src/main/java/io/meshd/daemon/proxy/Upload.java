package io.meshd.daemon.proxy;

import io.meshd.daemon.sockets.StackSocket;
import io.meshd.netio.netlink.SocketOwner;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a connection through a port. Its sender takes what was accepted for delivered, so the port must not
 * close before it is. Thread-safe.
 */
final class Upload {

    private static final long LOOK_MILLIS = 10;
    /** A connection that is not yet accepted shows only after a moment. So does the end of one that seems open. */
    private static final int LOOKS = 3;
    private static final int OPEN_LOOKS = 25;
    /** More than the sender's buffer holds. What comes after that was written since the wait began. */
    private static final long BUFFERED_BYTES_MAX = 16 << 20;

    private volatile @Nullable Socket from;
    private volatile @Nullable Socket to;
    private volatile int inHand;
    private volatile long passed;
    private volatile boolean hasEnded;
    private volatile boolean hasFailed;

    void from(Socket sender) {
        from = sender;
    }

    void to(Socket receiver) {
        to = receiver;
    }

    /** Notes how many bytes are being written to the receiver, and with 0 that they are. For one thread. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void writing(int bytes) {
        passed += inHand;
        inHand = bytes;
    }

    /** Notes that the end of the stream was passed on. */
    void end() {
        hasEnded = true;
    }

    /** Notes that the receiver was not reached, or takes no more. */
    void fail() {
        hasFailed = true;
    }

    private long unread() {
        Socket sender = from;
        try {
            return sender == null ? 0 : sender.getInputStream().available();
        } catch (IOException _) {
            return 0;
        }
    }

    /** Whether the sender is a program that has not closed its socket, as far as the system tells. */
    private boolean isHeldOpen() {
        Socket sender = from;
        return sender != null && !(sender instanceof StackSocket) && SocketOwner.isKnown()
                && sender.getRemoteSocketAddress() instanceof InetSocketAddress program
                && sender.getLocalSocketAddress() instanceof InetSocketAddress own
                && SocketOwner.of(program, own) != SocketOwner.UNKNOWN;
    }

    /** Follows what was written before a wait began. A program that goes on writing does not prolong it. */
    private final class Rest {
        private long goal = passed + unread() + BUFFERED_BYTES_MAX;
        private int idleLooks;
        private long acknowledged;
        private long missing;

        /** Returns false, and keeps the last figures, if the missing bytes will never arrive. */
        boolean look() {
            StackSocket mesh = to instanceof StackSocket own ? own : null;
            long written = passed + inHand;
            long arrived = passed - (mesh == null ? 0 : mesh.undeliveredBytes());
            long unread = unread();
            if (hasFailed || (mesh != null && mesh.hasLostBytes())) {
                return false;
            }
            acknowledged = arrived;
            idleLooks = unread == 0 && inHand == 0 ? idleLooks + 1 : 0;
            goal = idleLooks == LOOKS ? Math.min(goal, passed) : goal;
            missing = Math.max(0, Math.min(goal, written + unread) - acknowledged);
            return true;
        }
    }

    /**
     * How long to wait.
     *
     * @param idle while no receiver takes anything
     * @param open for a program that has not closed its socket. It may write without end, and what arrives of its stream
     *             is only a part in any case
     * @param most in all
     */
    record Patience(Duration idle, Duration open, Duration most) {}

    /** Waits until the receivers have all that was written, and returns how many bytes they lack at least. */
    static long deliver(Supplier<Collection<Upload>> all, Patience patience) {
        Map<Upload, Rest> rests = new HashMap<>();
        Set<Upload> known = new HashSet<>();
        long begunNanos = System.nanoTime();
        long takenNanos = begunNanos;
        long lastTaken = 0;
        long lost = 0;
        boolean waitsForOpen = true;
        for (int looks = 1, emptyLooks = 0;; looks++) {
            Set<Upload> present = Set.copyOf(all.get());
            if (looks <= LOOKS) {
                present.stream().filter(known::add).forEach(one -> rests.put(one, one.new Rest()));
            }
            long now = System.nanoTime();
            boolean endsOpen = waitsForOpen && now - begunNanos > patience.open.toNanos();
            waitsForOpen &= !endsOpen;
            for (Upload one : List.copyOf(rests.keySet())) {
                Rest rest = Objects.requireNonNull(rests.get(one));
                boolean isLost = !rest.look() || (endsOpen && rest.missing > 0 && one.isHeldOpen());
                boolean isGoodbye = one.to != null && rest.missing <= StackSocket.GOODBYE_BYTES_MAX;
                lost += isLost && !isGoodbye ? rest.missing : 0;
                if (isLost || !present.contains(one)) {
                    rests.remove(one);
                }
            }
            long missing = rests.values().stream().mapToLong(rest -> rest.missing).sum();
            long taken = rests.values().stream().filter(rest -> rest.missing > 0).mapToLong(rest -> rest.acknowledged)
                    .sum();
            takenNanos = taken == lastTaken ? takenNanos : now;
            lastTaken = taken;
            emptyLooks = missing == 0 ? emptyLooks + 1 : 0;
            if (emptyLooks >= (rests.keySet().stream().allMatch(one -> one.hasEnded) ? LOOKS : OPEN_LOOKS)
                    || now - takenNanos > patience.idle.toNanos() || now - begunNanos > patience.most.toNanos()) {
                return lost + missing;
            }
            try {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return lost + missing;
            }
        }
    }
}
