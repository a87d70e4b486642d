package io.meshd.library;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Objects;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/** Makes sockets in a mesh. Extend it for a JDBC driver, which takes the name of a class. */
public class MeshSocketFactory extends SocketFactory {

    private final MeshHost mesh;

    protected MeshSocketFactory(MeshHost mesh) {
        this.mesh = Objects.requireNonNull(mesh);
    }

    @Override
    public Socket createSocket() throws IOException {
        return mesh.sockets().socket();
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return mesh.connect(host, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return createSocket(host.getHostAddress(), port);
    }

    @Override
    public Socket createSocket(String host, int port, @Nullable InetAddress local, int localPort) throws IOException {
        Socket socket = createSocket();
        try {
            socket.bind(new InetSocketAddress(local, localPort));
            socket.connect(InetSocketAddress.createUnresolved(host, port));
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    @Override
    public Socket createSocket(InetAddress host, int port, @Nullable InetAddress local, int localPort)
            throws IOException {
        return createSocket(host.getHostAddress(), port, local, localPort);
    }
}
