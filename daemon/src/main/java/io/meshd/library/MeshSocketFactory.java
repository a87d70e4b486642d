package io.meshd.library;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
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
        if (localPort != 0 || (local != null && !local.isAnyLocalAddress())) {
            throw new BindException("A connection in the mesh cannot choose its own address or port");
        }
        return createSocket(host, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, @Nullable InetAddress local, int localPort)
            throws IOException {
        return createSocket(host.getHostAddress(), port, local, localPort);
    }
}
