package io.meshd.operator.demo;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A web server on loopback that answers every request with one text. */
final class DemoPage implements AutoCloseable {

    private static final int PATIENCE_MILLIS = 5_000;

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final String host;

    DemoPage(String host) throws IOException {
        this.host = host;
        Thread.startVirtualThread(this::serve);
    }

    String host() {
        return host;
    }

    String port() {
        return Integer.toString(server.getLocalPort());
    }

    String text() {
        return "Hello from " + host;
    }

    private void serve() {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                client.setSoTimeout(PATIENCE_MILLIS);
                client.getOutputStream().write(("HTTP/1.0 200 OK\r\n\r\n" + text()).getBytes(StandardCharsets.UTF_8));
                client.shutdownOutput();
                // An unread request would reset the connection.
                client.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException _) {
                // The client reports it.
            }
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
