package io.meshd.daemon.proxy;

import io.meshd.daemon.sockets.StackSocket;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Copies between pairs of sockets. A direction has a large buffer only while data waits. Thread-safe. */
final class Splicer {

    private static final int IDLE_BYTES = 64;
    private static final int LARGE_BYTES = 128 << 10;
    /** Receivers that never read keep their buffers, so further connections get small ones. */
    private static final int LARGE_MAX = 128;
    private static final int SMALL_BYTES = 2 << 10;
    private static final int SPARE_MAX = 8;
    /** How long the last words of a side that has failed may take, before the other side is reset. */
    private static final Duration LAST_WORDS_MAX = Duration.ofSeconds(5);
    /** In this time, a write that has failed has said so. */
    private static final long WRITE_MILLIS = 50;

    private final Semaphore large = new Semaphore(LARGE_MAX);
    private final Queue<byte[]> spare = new ArrayBlockingQueue<>(SPARE_MAX);

    /** Passes on the beginning of one direction. */
    interface Opening {

        void pass(InputStream in, OutputStream out) throws IOException;

        static Opening none() {
            return (_, _) -> {};
        }
    }

    /** The connection to a target, with the openings of both directions. */
    record Target(Socket socket, Opening request, Opening response) {

        Target(Socket socket) {
            this(socket, Opening.none(), Opening.none());
        }
    }

    /**
     * Copies until both directions have ended. A failure resets both sides, so that none takes a part for the whole. What
     * the failed side has sent is passed on first, because it may say why.
     */
    void splice(Socket client, Target target, Upload ofClient, Upload ofServer)
            throws IOException, InterruptedException {
        try (client; Socket server = target.socket) {
            ofServer.from(server);
            End near = new End(client, ofServer);
            End far = new End(server, ofClient);
            Direction request = new Direction(near, far, target.request);
            Direction response = new Direction(far, near, target.response);

            // This thread must stay anyway, so it reads the socket that needs one.
            boolean isExposed = client instanceof StackSocket;
            Thread.startVirtualThread(isExposed ? request : response);
            (isExposed ? response : request).run();
            if (!client.isClosed()) {
                (isExposed ? near : far).drained.await();
            }
        }
    }

    /** One socket of a pair, and its output. */
    private static final class End extends OutputStream {

        final Socket socket;
        /** Counted down when nothing more is read from it. */
        final CountDownLatch drained = new CountDownLatch(1);
        private final OutputStream out;
        /** What is written to it. */
        private final Upload upload;
        private volatile boolean isWriting;
        private volatile @Nullable IOException failure;

        End(Socket socket, Upload upload) throws IOException {
            upload.to(socket);
            this.upload = upload;
            socket.setSoLinger(true, 0);
            socket.setSoTimeout(0);
            socket.setTcpNoDelay(true);
            socket.setKeepAlive(true);
            this.socket = socket;
            this.out = socket.getOutputStream();
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[]{(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int at, int length) throws IOException {
            isWriting = true;
            upload.writing(length);
            try {
                out.write(bytes, at, length);
            } catch (IOException e) {
                failure = e;
                upload.fail();
                throw e;
            } finally {
                isWriting = false;
                upload.writing(0);
            }
        }

        /**
         * The kernel reports a reset only once. If a write has got it, a read finds the end of the stream. A pipe is
         * broken only after a true end.
         */
        void requireTrueEnd() throws IOException, InterruptedException {
            if (socket instanceof StackSocket) {
                return;
            }
            for (long waited = 0; isWriting && waited < WRITE_MILLIS; waited++) {
                TimeUnit.MILLISECONDS.sleep(1);
            }
            IOException seen = failure;
            if (seen != null && !"Broken pipe".equals(seen.getMessage())) {
                throw seen;
            }
        }

        void reset() {
            if (socket instanceof StackSocket mesh) {
                mesh.awaitDelivery(LAST_WORDS_MAX);
            }
            try (socket) {
                socket.setSoLinger(true, 0);
            } catch (IOException _) {
                // The other direction has closed it.
            }
        }
    }

    /** One direction of a connection. It has no thread while it waits for the mesh. */
    private final class Direction implements Runnable {

        private final End from;
        private final End to;
        private Opening opening;

        Direction(End from, End to, Opening opening) {
            this.from = from;
            this.to = to;
            this.opening = opening;
        }

        @Override
        public void run() {
            try {
                if (!copy()) {
                    return;
                }
            } catch (IOException | InterruptedException _) {
                fail();
            }
            from.drained.countDown();
        }

        /** Returns false if it is run again when there is more. */
        private boolean copy() throws IOException, InterruptedException {
            InputStream in = from.socket.getInputStream();
            opening.pass(in, to);
            opening = Opening.none();
            byte[] first = new byte[IDLE_BYTES];
            while (!(from.socket instanceof StackSocket mesh && mesh.resumeWhenReadable(this))) {
                int count = in.read(first);
                if (count < 0) {
                    from.requireTrueEnd();
                    to.socket.setSoLinger(false, 0);
                    to.socket.shutdownOutput();
                    to.upload.end();
                    return true;
                } else if (count == first.length && in.available() > 0) {
                    copyWaiting(first, in, to);
                } else {
                    to.write(first, 0, count);
                }
            }
            return false;
        }

        private void fail() {
            try {
                boolean _ = to.failure != null && from.failure == null
                        && to.drained.await(LAST_WORDS_MAX.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            to.reset();
            from.reset();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck")
    private void copyWaiting(byte[] first, InputStream in, OutputStream out) throws IOException {
        boolean isLarge = large.tryAcquire();
        byte[] buffer = isLarge
                ? Objects.requireNonNullElseGet(spare.poll(), () -> new byte[LARGE_BYTES])
                : new byte[SMALL_BYTES];
        try {
            System.arraycopy(first, 0, buffer, 0, first.length);
            out.write(buffer, 0,
                    first.length + Math.max(0, in.read(buffer, first.length, buffer.length - first.length)));
        } finally {
            if (isLarge) {
                boolean _ = spare.offer(buffer);
                large.release();
            }
        }
        // Virtual threads are not preempted, and this one may never have to wait.
        Thread.yield();
    }
}
