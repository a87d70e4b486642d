package io.meshd.daemon.lab;

import io.meshd.operator.demo.NamespaceCall;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** Listens on some ports of lab hosts, and finds out which of them another host reaches. All servers send back. */
public final class PortScan implements AutoCloseable {

    public static final List<String> PORTS = List.of("tcp/22", "tcp/443", "tcp/631", "udp/443");
    private static final int TIMEOUT_MILLIS = 1_500;

    /** What became of an attempt. */
    public enum Seen {
        OPEN, REFUSED, SILENT
    }

    private final List<Closeable> sockets = new CopyOnWriteArrayList<>();

    private static int number(String port) {
        return Integer.parseInt(port.substring(port.indexOf('/') + 1));
    }

    /** Opens all ports, at all present and later addresses of a host. */
    public void serve(LabHost host) throws IOException {
        for (String port : PORTS) {
            if (port.startsWith("tcp")) {
                ServerSocket server = NamespaceCall.in(host.namespace(), () -> new ServerSocket(number(port)));
                repeat(server, () -> {
                    Socket client = server.accept();
                    repeat(client, () -> {
                        try (client) {
                            client.getInputStream().transferTo(client.getOutputStream());
                        }
                    });
                });
            } else {
                DatagramSocket server = NamespaceCall.in(host.namespace(), () -> new DatagramSocket(number(port)));
                repeat(server, () -> {
                    DatagramPacket packet = new DatagramPacket(new byte[1], 1);
                    server.receive(packet);
                    server.send(packet);
                });
            }
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private void repeat(Closeable socket, Step step) {
        sockets.add(socket);
        Thread.ofPlatform().daemon().start(() -> {
            try (socket) {
                while (true) {
                    step.run();
                }
            } catch (IOException _) {
                sockets.remove(socket);
            }
        });
    }

    /** Opens a TCP connection. */
    public static Socket connect(LabHost from, String address, int port) throws IOException {
        return NamespaceCall.in(from.namespace(), () -> {
            Socket socket = new Socket();
            socket.setSoTimeout(10 * TIMEOUT_MILLIS);
            socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), TIMEOUT_MILLIS);
            return socket;
        });
    }

    /** Tries all {@link #PORTS} at once, and returns the open ones. */
    public static Set<String> open(LabHost from, String address) {
        List<CompletableFuture<Seen>> seen = PORTS.stream()
                .map(port -> CompletableFuture.supplyAsync(() -> probe(from, address, port),
                        Thread::startVirtualThread))
                .toList();
        return PORTS.stream().filter(port -> seen.get(PORTS.indexOf(port)).join() == Seen.OPEN)
                .collect(Collectors.toSet());
    }

    /** Tries one of the {@link #PORTS}. */
    public static Seen probe(LabHost from, String address, String port) {
        try {
            if (port.startsWith("tcp")) {
                connect(from, address, number(port)).close();
                return Seen.OPEN;
            }
            try (DatagramSocket socket = NamespaceCall.in(from.namespace(), DatagramSocket::new)) {
                socket.setSoTimeout(TIMEOUT_MILLIS);
                socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), number(port)));
                socket.send(new DatagramPacket(new byte[1], 1));
                socket.receive(new DatagramPacket(new byte[1], 1));
                return Seen.OPEN;
            }
        } catch (ConnectException | PortUnreachableException _) {
            return Seen.REFUSED;
        } catch (IOException _) {
            return Seen.SILENT;
        }
    }

    @Override
    public void close() throws IOException {
        for (Closeable socket : sockets) {
            socket.close();
        }
    }
}
