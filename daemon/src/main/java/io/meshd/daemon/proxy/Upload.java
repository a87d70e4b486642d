package io.meshd.daemon.proxy;

import io.meshd.daemon.sockets.StackSocket;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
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

    /** Notes one of the two sockets. The first that is the kernel's is that of the program. */
    void add(Socket socket) {
        if (socket instanceof StackSocket own) {
            mesh = own;
        } else if (program == null) {
            program = socket;
        }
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

    /**
     * Waits until peers have all that was written, and returns the bytes that they lack.
     *
     * @param patience for how long none may take any
     */
    static long deliver(Supplier<Collection<Upload>> all, Duration patience, Duration most) {
        Map<Upload, Long> before = new HashMap<>();
        long begunNanos = System.nanoTime();
        long takenNanos = begunNanos;
        long lastTaken = 0;

        for (int emptyLooks = 0;;) {
            long missing = 0;
            long taken = 0;
            boolean isOpen = false;
            for (Upload one : all.get()) {
                long unacknowledged = one.unacknowledged();
                long own = one.passed - unacknowledged - before.computeIfAbsent(one, _ -> one.passed);
                missing += own > BUFFERED_BYTES_MAX ? 0 : one.unread() + one.inHand + unacknowledged;
                taken += own;
                isOpen |= !one.hasEnded;
            }
            long now = System.nanoTime();
            takenNanos = taken == lastTaken ? takenNanos : now;
            lastTaken = taken;
            emptyLooks = missing == 0 ? emptyLooks + 1 : 0;
            if (emptyLooks >= (isOpen ? OPEN_LOOKS : LOOKS) || now - takenNanos > patience.toNanos()
                    || now - begunNanos > most.toNanos()) {
                return missing;
            }
            try {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return missing;
            }
        }
    }
}
