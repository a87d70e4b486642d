package io.meshd.netio.exit;

import io.meshd.netio.Capabilities;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.SocketOptions;
import io.meshd.netio.host.Container;
import io.meshd.netio.host.ListeningSocket;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * Gives the sockets of a command the daemon's firewall mark where no other packet may leave: behind the kill switch of an
 * exit node, and in a {@link Container} that has only the mesh.
 */
public final class OwnMark {
    private OwnMark() {}

    /** The mark that the sockets of this process need; 0 for none. */
    public static int needed() {
        return Container.isThisMeshOnly() || mayBypassExitNode() ? RoutingRule.OWN_MARK : 0;
    }

    private static boolean mayBypassExitNode() {
        if (!NativeAccess.isAvailable()) {
            return false;
        }
        try (Netlink netlink = Netlink.open()) {
            return Capabilities.hasNetAdmin() && netlink.rules().stream().anyMatch(DefaultRoutes::isIntoMesh);
        } catch (IOException _) {
            return false;
        }
    }

    /** Opens a channel at a free port, with the {@link #needed} mark. */
    public static DatagramChannel openChannel() throws IOException {
        DatagramChannel channel = DatagramChannel.open();
        try {
            channel.bind(null);
            int mark = needed();
            if (mark != 0) {
                set(((InetSocketAddress) channel.getLocalAddress()).getPort(), mark);
            }
            return channel;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** The JDK has no such option, and does not tell the descriptor of a channel. */
    private static void set(int port, int mark) throws IOException {
        List<String> sockets = ListeningSocket.all(true).stream().filter(socket -> socket.port() == port)
                .map(socket -> "socket:[" + socket.inode() + "]").toList();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    if (sockets.contains(Files.readSymbolicLink(descriptor).toString())) {
                        SocketOptions.mark(Integer.parseInt(descriptor.getFileName().toString()), mark);
                    }
                } catch (NoSuchFileException _) {
                    // Another thread has closed it.
                }
            }
        }
    }
}
