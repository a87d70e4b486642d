package io.meshd.daemon;

import io.meshd.daemon.TrainingRun.TrainingHost;
import io.meshd.netio.NetworkNamespace;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * The part of the training run in which two daemons carry single packets, and then TCP data as fast as they can in both
 * directions. One daemon runs in the network namespace of this process, which must be a separate one. The other runs in
 * a new one, connected to the first by a veth pair.
 *
 * <p>The compiler optimises for the kinds of packets that it has seen here.
 */
final class TrainingTraffic {
    private static final Pattern ADDRESS = Pattern.compile(" with ([0-9.]+)/");
    private static final String NEAR = "198.18.0.1";
    private static final String FAR = "198.18.0.2";
    private static final long NANOS_EACH_WAY = TimeUnit.SECONDS.toNanos(4);
    private static final int CHUNK_BYTES = 128 * 1024;
    private static final int CONNECT_MILLIS = 5_000;
    /** Few enough that the compiler still takes the packets of a transfer for the common case. */
    private static final int SINGLE_PACKETS = 60;
    private static final int DATAGRAM_BYTES = 200;
    private static final int ANSWER_MILLIS = 100;

    private TrainingTraffic() {}

    /**
     * Connects the daemons and transfers packets. Returns false if this host does not allow the second network
     * namespace.
     */
    static boolean flows(TrainingHost alpha, TrainingHost beta) throws IOException, InterruptedException {
        // A process starts in the network namespace of the thread that starts it. So start everything of beta on this
        // thread.
        try (ExecutorService far = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon(true).factory())) {
            if (!has(far, TrainingTraffic::begin) || !raise(NEAR)) {
                return false;
            }
            TrainingRun.addTrust(alpha, beta);
            try {
                alpha.up();
                String port = alpha.ready(TrainingRun.PORT);
                String address = alpha.ready(ADDRESS);
                if (port == null || address == null || !has(far, () -> {
                    beta.up("--seed", NEAR + ":" + port);
                    return true;
                })) {
                    return false;
                }
                TrainingRun.talk(beta);
                InetAddress near = InetAddress.ofLiteral(address);
                return sendSinglePackets(far, near) && exchange(far, address) && sendSinglePackets(far, near);
            } finally {
                beta.down();
                alpha.down();
            }
        }
    }

    /** Whether the task succeeded on that thread. */
    private static boolean has(ExecutorService there, Callable<Boolean> task) throws InterruptedException {
        try {
            return there.submit(task).get();
        } catch (ExecutionException _) {
            return false;
        }
    }

    /** Gives the present thread the second network namespace, and connects both. */
    private static boolean begin() throws IOException, InterruptedException {
        NetworkNamespace.enterNew();
        return run("ip", "link", "add", "wire", "type", "veth", "peer", "name", "wire", "netns",
                Long.toString(ProcessHandle.current().pid())) && raise(FAR);
    }

    private static boolean raise(String address) throws IOException, InterruptedException {
        return run("ip", "address", "add", address + "/24", "dev", "wire") && run("ip", "link", "set", "wire", "up")
                && run("ip", "link", "set", "lo", "up");
    }

    private static boolean run(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD).start().waitFor() == 0;
    }

    /** Sends pings and UDP datagrams, each after the answer to the last. */
    private static boolean sendSinglePackets(ExecutorService far, InetAddress near)
            throws IOException, InterruptedException {
        try (DatagramSocket server = new DatagramSocket(0, near)) {
            server.setSoTimeout(CONNECT_MILLIS);
            return has(far, () -> {
                try (DatagramSocket client = new DatagramSocket()) {
                    client.setSoTimeout(CONNECT_MILLIS);
                    for (int i = 1; i <= SINGLE_PACKETS; i++) {
                        boolean _ = near.isReachable(ANSWER_MILLIS);
                        DatagramPacket packet = new DatagramPacket(new byte[DATAGRAM_BYTES], i,
                                server.getLocalSocketAddress());
                        client.send(packet);
                        server.receive(packet);
                        server.send(packet);
                        client.receive(packet);
                    }
                }
                return true;
            });
        }
    }

    private static boolean exchange(ExecutorService far, String address) throws IOException, InterruptedException {
        try (ServerSocket server = new ServerSocket()) {
            server.bind(new InetSocketAddress(address, 0));
            server.setSoTimeout(CONNECT_MILLIS);
            InetSocketAddress at = new InetSocketAddress(address, server.getLocalPort());
            Thread near = Thread.ofPlatform().daemon(true).start(() -> {
                try (Socket socket = server.accept()) {
                    read(socket.getInputStream());
                    write(socket.getOutputStream());
                } catch (IOException _) {
                    // The other side notices that the connection has ended.
                    return;
                }
            });
            boolean flown = has(far, () -> {
                try (Socket socket = new Socket()) {
                    socket.connect(at, CONNECT_MILLIS);
                    write(socket.getOutputStream());
                    socket.shutdownOutput();
                    read(socket.getInputStream());
                }
                return true;
            });
            near.join(CONNECT_MILLIS);
            return flown;
        }
    }

    private static void write(OutputStream out) throws IOException {
        byte[] chunk = new byte[CHUNK_BYTES];
        for (long end = System.nanoTime() + NANOS_EACH_WAY; System.nanoTime() - end < 0;) {
            out.write(chunk);
        }
    }

    private static void read(InputStream in) throws IOException {
        in.transferTo(OutputStream.nullOutputStream());
    }
}
