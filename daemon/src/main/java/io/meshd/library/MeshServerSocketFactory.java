package io.meshd.library;

import io.meshd.daemon.sockets.MeshSockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import javax.net.ServerSocketFactory;
import org.jspecify.annotations.Nullable;

/** Makes listening sockets in a mesh. */
final class MeshServerSocketFactory extends ServerSocketFactory {

    private final MeshSockets sockets;

    MeshServerSocketFactory(MeshSockets sockets) {
        this.sockets = sockets;
    }

    @Override
    public ServerSocket createServerSocket() {
        return sockets.serverSocket();
    }

    @Override
    public ServerSocket createServerSocket(int port) throws IOException {
        return sockets.listen(port);
    }

    @Override
    public ServerSocket createServerSocket(int port, int backlog) throws IOException {
        return sockets.listen(port);
    }

    @Override
    public ServerSocket createServerSocket(int port, int backlog, @Nullable InetAddress address) throws IOException {
        ServerSocket server = sockets.serverSocket();
        server.bind(new InetSocketAddress(address, port));
        return server;
    }
}
