package io.meshd.daemon.proxy;

import io.meshd.daemon.sockets.StackSocket;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a local program has written to one connection of a port. Its kernel has accepted that, so the program takes it for
 * delivered, and the port must not close before it is. Thread-safe.
 */
final class Upload {

    private static final long LOOK_MILLIS = 10;
    /** A connection that is not yet accepted shows only after a moment. So does the end of one that seems open. */
    private static final int LOOKS = 3;
    private static final int OPEN_LOOKS = 25;
    /** More than the kernel's buffers hold. What comes after that was written since the wait began. */
    private static final long BUFFERED_BYTES_MAX = 16 << 20;

    private volatile @Nullable Socket program;
    private volatile @Nullable StackSocket mesh;
    private volatile int inHand;
    private volatile long passed;
    private volatile boolean hasEnded;
    private volatile boolean isConnected;

    /** Notes one of the two sockets. The first that is the kernel's is that of the program. */
    void add(Socket socket) {
        if (socket instanceof StackSocket own) {
            mesh = own;
        } else if (program == null) {
            program = socket;
        }
        isConnected |= program != null && (mesh != null || !socket.equals(program));
    }

    /** Notes how many bytes are being written into the mesh, and with 0 that they are. For one thread. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void writing(int bytes) {
        passed += inHand;
        inHand = bytes;
    }

    /** Notes that the program's end of the stream was passed on. */
    void end() {
        hasEnded = true;
    }

    private long unacknowledged() {
        StackSocket to = mesh;
        return to == null ? 0 : to.undeliveredBytes();
    }

    private long unread() {
        Socket from = program;
        try {
            return from == null ? 0 : from.getInputStream().available();
        } catch (IOException _) {
            return 0;
        }
    }

    /** Follows what was written before a wait began. A program that goes on writing does not prolong it. */
    private final class Rest {
        private long goal = passed + BUFFERED_BYTES_MAX;
        private int idleLooks;
        private long acknowledged;
        private long missing;

        void look() {
            long written = passed + inHand;
            acknowledged = passed - unacknowledged();
            long unread = unread();
            idleLooks = unread == 0 && inHand == 0 ? idleLooks + 1 : 0;
            goal = idleLooks == LOOKS ? Math.min(goal, passed) : goal;
            missing = Math.max(0, Math.min(goal, written + unread) - acknowledged);
        }
    }

    /**
     * Waits until peers have all that was written, and returns how many bytes they lack at least.
     *
     * @param patience for how long none may take any
     */
    static long deliver(Supplier<Collection<Upload>> all, Duration patience, Duration most) {
        Map<Upload, Rest> rests = new HashMap<>();
        long begunNanos = System.nanoTime();
        long takenNanos = begunNanos;
        long lastTaken = 0;
        long lost = 0;
        for (int looks = 1, emptyLooks = 0;; looks++) {
            Set<Upload> present = Set.copyOf(all.get());
            if (looks <= LOOKS) {
                present.forEach(one -> rests.computeIfAbsent(one, _ -> one.new Rest()));
            }
            // Those never reached their target.
            lost += rests.entrySet().stream()
                    .filter(one -> !present.contains(one.getKey()) && !one.getKey().isConnected)
                    .mapToLong(one -> one.getValue().missing).sum();
            rests.keySet().retainAll(present);
            rests.values().forEach(Rest::look);
            long missing = rests.values().stream().mapToLong(rest -> rest.missing).sum();
            long taken = rests.values().stream().filter(rest -> rest.missing > 0).mapToLong(rest -> rest.acknowledged)
                    .sum();
            long now = System.nanoTime();
            takenNanos = taken == lastTaken ? takenNanos : now;
            lastTaken = taken;
            emptyLooks = missing == 0 ? emptyLooks + 1 : 0;
            if (emptyLooks >= (rests.keySet().stream().allMatch(one -> one.hasEnded) ? LOOKS : OPEN_LOOKS)
                    || now - takenNanos > patience.toNanos() || now - begunNanos > most.toNanos()) {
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
