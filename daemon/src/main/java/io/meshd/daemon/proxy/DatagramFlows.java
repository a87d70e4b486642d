package io.meshd.daemon.proxy;

import io.meshd.daemon.core.Faults;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Passes the datagrams of a port on, with one socket for each sender, so that answers find their way back. */
final class DatagramFlows {

    /** Each has a buffer. A further sender replaces the one that has been silent longest. */
    private static final int FLOWS_MAX = 128;
    private static final int DATAGRAM_BYTES = 65_535;
    /** As a NAT (RFC 4787 section 4.3). */
    private static final int IDLE_MILLIS = 120_000;
    /** A sender is checked again, because another user may get its port. */
    private static final long CHECK_NANOS = 1_000_000_000L;

    private final DatagramSocket front;
    private final Predicate<InetSocketAddress> admits;
    private final Opener opener;
    private final OpenPort port;
    /** Only for the thread that reads {@link #front}. */
    private final SequencedMap<InetSocketAddress, Sender> senders = new LinkedHashMap<>();

    /** The way to the target. Sockets are not connected to it, because those of the JDK then drop empty datagrams. */
    record Opener(Dialer.Attempt<DatagramSocket> socket, Dialer.Attempt<InetSocketAddress> target) {}

    private static final class Sender {
        final DatagramSocket socket;
        volatile InetSocketAddress target;
        volatile long checkedNanos;

        Sender(InetSocketAddress target, DatagramSocket socket) {
            this.target = target;
            this.socket = socket;
        }
    }

    private DatagramFlows(DatagramSocket front, Predicate<InetSocketAddress> admits, Opener opener, Faults faults) {
        this.front = front;
        this.admits = admits;
        this.opener = opener;
        this.port = new OpenPort(front, front.getLocalPort(), faults);
    }

    static OpenPort start(DatagramSocket front, Predicate<InetSocketAddress> admits, Opener opener, Faults faults) {
        DatagramFlows flows = new DatagramFlows(front, admits, opener, faults);
        byte[] buffer = new byte[DATAGRAM_BYTES];
        flows.port.repeat(() -> flows.pass(receive(front, buffer)));
        return flows.port;
    }

    private static DatagramPacket receive(DatagramSocket socket, byte[] buffer) throws IOException {
        DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
        socket.receive(packet);
        return packet;
    }

    private void pass(DatagramPacket packet) {
        InetSocketAddress from = (InetSocketAddress) packet.getSocketAddress();
        Sender sender = senders.get(from);
        long now = System.nanoTime();
        try {
            if (sender == null || sender.socket.isClosed() || now - sender.checkedNanos > CHECK_NANOS) {
                if (!admits.test(from)) {
                    return;
                }
                if (sender == null || sender.socket.isClosed()) {
                    sender = open(from);
                } else if (sender.target.getAddress().isLoopbackAddress()) {
                    // The service may have started since.
                    sender.target = opener.target.make();
                }
                sender.checkedNanos = now;
                senders.putLast(from, sender);
                if (senders.size() > FLOWS_MAX) {
                    senders.pollFirstEntry().getValue().socket.close();
                }
            }
            sender.socket.send(new DatagramPacket(packet.getData(), packet.getLength(), sender.target));
        } catch (IOException _) {
            // The datagram is lost.
        }
    }

    private Sender open(InetSocketAddress from) throws IOException {
        Sender sender = new Sender(opener.target.make(), opener.socket.make());
        port.start(() -> {
            try (DatagramSocket back = sender.socket) {
                back.setSoTimeout(IDLE_MILLIS);
                byte[] buffer = new byte[DATAGRAM_BYTES];
                while (true) {
                    try {
                        DatagramPacket answer = receive(back, buffer);
                        if (answer.getSocketAddress().equals(sender.target)) {
                            front.send(new DatagramPacket(buffer, answer.getLength(), from));
                        }
                    } catch (SocketTimeoutException _) {
                        if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sender.checkedNanos) > IDLE_MILLIS) {
                            return;
                        }
                    }
                }
            }
        });
        return sender;
    }
}
