package io.meshd.daemon.it;

import io.meshd.library.MeshHost;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Sends its last bytes in a shutdown hook, for {@link LibraryIT}. Its arguments are a directory and an invitation. */
final class ExitingProgram {

    static final int BYTES = 300_000;
    static final int PORT = 9_000;

    private ExitingProgram() {}

    static void main(String[] arguments) throws Exception {
        MeshHost mesh = MeshHost.join(Path.of(arguments[0]), arguments[1]);
        List<Socket> sockets = List.of(mesh.connect("db", PORT),
                new Socket(InetAddress.getLoopbackAddress(), mesh.forward("db", PORT).number()));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            RealTime.pass(Duration.ofSeconds(1));
            for (Socket socket : sockets) {
                try (socket) {
                    socket.getOutputStream().write(new byte[BYTES]);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }));
        // The hook must be 2 s old. LockSupport.parkNanos could return at once, by a permit left from the connects.
        RealTime.pass(Duration.ofSeconds(3));
    }
}
