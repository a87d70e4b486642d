package io.meshd.daemon.sockets;

import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.protocol.time.Deadlines;
import io.meshd.stack.IpStack;
import io.meshd.stack.PacketOutput;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Lets threads share an {@link IpStack}: readers of the network pass it packets, one thread takes its packets and runs
 * its timers, and programs wait in its sockets. Nobody holds the lock while encrypting or sending.
 */
public final class SharedStack implements Part {
    /** How long the end of the host waits for connections that were closed to deliver their data. */
    private static final long LINGER_NANOS = 1_000_000_000L;
    private static final long LOOK_NANOS = 10_000_000L;
    /** What two system calls send. */
    private static final int BATCH_PACKETS = 88;

    /** Only within {@link #locked}. */
    final IpStack stack = new IpStack(new SecureRandom());

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition work = lock.newCondition();
    /** Signalled when packets have left the stack. */
    private final Condition sent = lock.newCondition();
    private final Locked unlock = this::unlock;
    /** Those for which programs wait, each with the number of threads. */
    private final Map<Condition, Integer> awaited = new HashMap<>();
    private final PacketBatch polled = new PacketBatch(BATCH_PACKETS, 128 << 10);
    private final PacketOutput output = new BatchOutput(polled);
    private long wakeNanos = Deadlines.NEVER;
    private boolean isClosed;

    /** Holds the lock until it is closed. */
    interface Locked extends AutoCloseable {
        @Override
        void close();
    }

    private record BatchOutput(PacketBatch batch) implements PacketOutput {
        @Override
        public boolean fits(int length) {
            return batch.fits(length);
        }

        @Override
        public int reserve(int length) {
            return batch.reserve(length);
        }

        @Override
        public byte[] arena() {
            return batch.arena();
        }
    }

    @SuppressWarnings("LockNotBeforeTry")
    Locked locked() {
        lock.lock();
        return unlock;
    }

    private void unlock() {
        wakeSender();
        lock.unlock();
    }

    private void wakeSender() {
        if (stack.hasOutput() || Deadlines.earlier(stack.nextDeadlineNanos(), wakeNanos) != wakeNanos) {
            work.signal();
        }
    }

    Condition newCondition() {
        return lock.newCondition();
    }

    /** The deadline for a timeout of {@code java.net}, where 0 means none. */
    static long deadline(int millis) {
        return millis == 0 ? Deadlines.NEVER : System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** Waits once, with the lock held. {@code what} begins the message of a timeout. */
    void await(Condition condition, long deadlineNanos, String what) throws IOException {
        requireOpen();
        if (Deadlines.isDue(deadlineNanos, System.nanoTime())) {
            throw new SocketTimeoutException(what + " timed out");
        }
        wakeSender();
        awaited.merge(condition, 1, Integer::sum);
        try {
            awaitUntil(condition, deadlineNanos);
        } finally {
            awaited.computeIfPresent(condition, (_, threads) -> threads == 1 ? null : threads - 1);
        }
    }

    @SuppressWarnings("WaitNotInLoop")
    private static void awaitUntil(Condition condition, long deadlineNanos) throws InterruptedIOException {
        try {
            if (deadlineNanos == Deadlines.NEVER) {
                condition.await();
            } else {
                long _ = condition.awaitNanos(deadlineNanos - System.nanoTime());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("Interrupted");
        }
    }

    void awaitSent() throws IOException {
        await(sent, Deadlines.NEVER, "Send");
    }

    void requireOpen() throws SocketException {
        if (isClosed) {
            throw new SocketException("This host of the mesh has stopped");
        }
    }

    IpAddress sourceFor(IpAddress destination) throws SocketException {
        requireOpen();
        IpAddress source = stack.sourceFor(destination);
        if (source == null) {
            throw new NoRouteToHostException(
                    "This host has no IPv" + (destination.isV6() ? 6 : 4) + " address in the mesh");
        }
        return source;
    }

    @Override
    public void follow(Snapshot now) {
        configure(now.node().settings().addresses(), now.config().tun().mtu());
    }

    /** Sets the addresses and the MTU of this host. */
    public void configure(List<IpAddress> addresses, int mtu) {
        try (Locked _ = locked()) {
            if (!isClosed) {
                stack.configure(addresses, mtu);
            }
        }
    }

    /** Creates a batch for {@link #read}. */
    public static PacketBatch newView() {
        return PacketBatch.view(BATCH_PACKETS);
    }

    /** Takes packets for this host. */
    public void write(PacketBatch packets) {
        try (Locked _ = locked()) {
            long now = System.nanoTime();
            for (int i = 0; i < packets.count(); i++) {
                stack.receive(now, packets.arena(), packets.offset(i), packets.length(i));
            }
        }
    }

    /**
     * Waits for packets to other hosts, and lets a view refer to them until the next call. For one thread.
     *
     * @param timeoutMillis -1 for no limit
     * @return false after {@link #close}
     */
    public boolean read(PacketBatch view, int timeoutMillis) throws InterruptedIOException {
        long endNanos = timeoutMillis < 0 ? Deadlines.NEVER : System.nanoTime() + timeoutMillis * 1_000_000L;
        try (Locked _ = locked()) {
            while (!stack.hasOutput()
                    && !Deadlines.isDue(Deadlines.earlier(endNanos, stack.nextDeadlineNanos()), System.nanoTime())) {
                if (isClosed) {
                    return false;
                }
                wakeNanos = Deadlines.earlier(endNanos, stack.nextDeadlineNanos());
                awaitUntil(work, wakeNanos);
            }
            long now = System.nanoTime();
            polled.clear();
            stack.poll(now, output);
            view.borrow(polled.arena());
            for (int i = 0; i < polled.count(); i++) {
                if (stack.isForThisHost(polled.arena(), polled.offset(i))) {
                    stack.receive(now, polled.arena(), polled.offset(i), polled.length(i));
                } else {
                    view.add(polled.offset(i), polled.length(i));
                }
            }
            sent.signalAll();
            return true;
        }
    }

    /** Waits a moment for closed connections, resets all others, and wakes all threads. */
    public void close() {
        try (Locked _ = locked()) {
            long endNanos = System.nanoTime() + LINGER_NANOS;
            try {
                while (!stack.tcp().delivering().isEmpty() && !Deadlines.isDue(endNanos, System.nanoTime())) {
                    awaitUntil(sent, System.nanoTime() + LOOK_NANOS);
                }
            } catch (InterruptedIOException _) {
                // The caller has no time, and is still interrupted.
            }
            isClosed = true;
            stack.reset();
            awaited.keySet().forEach(Condition::signalAll);
            work.signal();
        }
    }
}
