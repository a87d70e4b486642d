package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.PortForward;
import io.meshd.identity.HostPort;
import io.meshd.netio.HttpHead;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.userspace.ProxyPipe;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;

/** How a client reaches a server. */
enum SocketWay {
    /** The JDK's sockets on loopback, which judge the others. */
    KERNEL,
    LIBRARY,
    FORWARD,
    EXPOSE,
    FORWARD_AND_EXPOSE,
    SOCKS,
    HTTP_CONNECT,
    /** {@code meshd connect}, whose input and output are a socket, as under inetd. */
    COMMAND;

    private static final InetAddress LOOPBACK = UserspaceConfig.LOOPBACK;
    private static final int PORT = 80;

    /** Both ends of a connection. */
    record Ends(Socket client, Socket server) {}

    boolean hasClientInMesh() {
        return this == LIBRARY || this == EXPOSE;
    }

    boolean hasServerInMesh() {
        return this != KERNEL && this != EXPOSE && this != FORWARD_AND_EXPOSE;
    }

    boolean carriesDatagrams() {
        return this != SOCKS && this != HTTP_CONNECT && this != COMMAND;
    }

    List<Ends> connect(WiredHost laptop, WiredHost db, int count) throws IOException {
        try (ServerSocket server = hasServerInMesh() ? db.sockets.listen(PORT) : new ServerSocket(0, 1, LOOPBACK)) {
            InetSocketAddress at = entrance(laptop, db, false, server.getLocalPort());
            List<Ends> all = new ArrayList<>();
            while (all.size() < count) {
                all.add(new Ends(client(laptop, at), server.accept()));
            }
            return all;
        }
    }

    /** Opens the ports between the two, and returns where the client sends. */
    InetSocketAddress entrance(WiredHost laptop, WiredHost db, boolean isUdp, int serverPort) throws IOException {
        if (this == KERNEL) {
            return new InetSocketAddress(LOOPBACK, serverPort);
        }
        int inMesh = hasServerInMesh()
                ? serverPort
                : db.ports.ofProgram().expose(anyPort(isUdp, "localhost:" + serverPort)).number();
        return hasClientInMesh()
                ? new InetSocketAddress(WiredHost.DB.toInetAddress(), inMesh)
                : new InetSocketAddress(LOOPBACK, (carriesDatagrams()
                        ? laptop.ports.ofProgram().forward(anyPort(isUdp, "db:" + inMesh), true)
                        : laptop.ports.ofProgram().proxy()).number());
    }

    private static PortForward anyPort(boolean isUdp, String target) {
        return new PortForward(new PortForward.Port(isUdp, 0), HostPort.parse(target).orThrow());
    }

    private Socket client(WiredHost laptop, InetSocketAddress at) throws IOException {
        if (this == COMMAND) {
            return command(new ProxyPipe(at.getPort(), laptop.ports.ofProgram().credentials(),
                    HostPort.parse("db:" + PORT).orThrow()));
        }
        Socket socket = hasClientInMesh()
                ? laptop.sockets.socket()
                : new Socket(this == SOCKS ? new Proxy(Proxy.Type.SOCKS, at) : Proxy.NO_PROXY);
        socket.connect(this == SOCKS ? InetSocketAddress.createUnresolved("db", PORT) : at);
        if (this == HTTP_CONNECT) {
            socket.getOutputStream().write(new HttpHead("CONNECT db:" + PORT + " HTTP/1.1", List.of()).bytes());
            assertThat(HttpHead.read(socket.getInputStream()).word(1)).isEqualTo("200");
        }
        return socket;
    }

    /** The client sees a failure of the command as a reset. */
    private static Socket command(ProxyPipe pipe) throws IOException {
        try (ServerSocket inetd = new ServerSocket(0, 1, LOOPBACK)) {
            Socket client = new Socket(LOOPBACK, inetd.getLocalPort());
            Socket stdio = inetd.accept();
            stdio.setTcpNoDelay(true);
            PrintStream out = new PrintStream(stdio.getOutputStream(), true, StandardCharsets.UTF_8) {
                @Override
                public void close() {
                    try {
                        stdio.shutdownOutput();
                    } catch (IOException _) {
                        setError();
                    }
                }
            };
            CommandEnvironment streams = new CommandEnvironment(stdio.getInputStream(), out, out, Map.of(), Path.of(""),
                    false, InstantSource.system());
            Thread.startVirtualThread(new FutureTask<>(() -> {
                try (stdio) {
                    stdio.setSoLinger(true, 0);
                    pipe.run(streams);
                    stdio.setSoLinger(false, 0);
                }
                return true;
            }));
            return client;
        }
    }
}
