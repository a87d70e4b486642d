package io.meshd.daemon.proxy;

import io.meshd.daemon.sockets.StackSocket;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;

/** Copies between pairs of sockets. A direction has a large buffer only while data waits. Thread-safe. */
final class Splicer {

    private static final int IDLE_BYTES = 64;
    private static final int LARGE_BYTES = 128 << 10;
    /** Receivers that never read keep their buffers, so further connections get small ones. */
    private static final int LARGE_MAX = 128;
    private static final int SMALL_BYTES = 2 << 10;
    private static final int SPARE_MAX = 8;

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

    /** Copies until both directions have ended. A failure resets both sides, so that none takes a part for the whole. */
    void splice(Socket client, Target target) throws IOException, InterruptedException {
        try (client; Socket server = target.socket) {
            prepare(client);
            prepare(server);
            Direction request = new Direction(client, server, target.request);
            Direction response = new Direction(server, client, target.response);
            // This thread must stay anyway, so it reads the socket that needs one.
            boolean isExposed = client instanceof StackSocket;
            Thread.startVirtualThread(isExposed ? request : response);
            (isExposed ? response : request).run();
            if (!client.isClosed()) {
                (isExposed ? request : response).ended.await();
            }
        }
    }

    private static void prepare(Socket socket) throws IOException {
        socket.setSoLinger(true, 0);
        socket.setSoTimeout(0);
        socket.setTcpNoDelay(true);
        socket.setKeepAlive(true);
    }

    /** One direction of a connection. It has no thread while it waits for the mesh. */
    private final class Direction implements Runnable {

        private final Socket from;
        private final Socket to;
        private final CountDownLatch ended = new CountDownLatch(1);
        private Opening opening;

        Direction(Socket from, Socket to, Opening opening) {
            this.from = from;
            this.to = to;
            this.opening = opening;
        }

        @Override
        public void run() {
            try {
                InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream();
                opening.pass(in, out);
                opening = Opening.none();
                byte[] first = new byte[IDLE_BYTES];
                while (!(from instanceof StackSocket mesh && mesh.resumeWhenReadable(this))) {
                    int count = in.read(first);
                    if (count < 0) {
                        to.setSoLinger(false, 0);
                        to.shutdownOutput();
                        ended.countDown();
                        return;
                    } else if (count == first.length && in.available() > 0) {
                        copyWaiting(first, in, out);
                    } else {
                        out.write(first, 0, count);
                    }
                }
            } catch (IOException _) {
                OpenPort.closeQuietly(from);
                OpenPort.closeQuietly(to);
                ended.countDown();
            }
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
