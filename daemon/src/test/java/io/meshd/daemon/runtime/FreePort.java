package io.meshd.daemon.runtime;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds a TCP port on which nothing listens.
 *
 * <p>Opening a port to learn its number is not safe: a process that another test starts at that moment inherits the
 * socket, and holds it for a while. Also, the kernel may give the port to a client. It does not do that below 32768.
 */
public final class FreePort {
    private static final int FIRST = 20_000;
    private static final int END = 32_000;
    /** A caller may not have opened its port yet, or may use it for UDP. */
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

    private FreePort() {}

    public static int find() {
        int port = ThreadLocalRandom.current().nextInt(FIRST, END);
        return !GIVEN.add(port) || isOpen(port) ? find() : port;
    }

    private static boolean isOpen(int port) {
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
