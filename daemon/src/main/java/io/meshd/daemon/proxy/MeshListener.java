package io.meshd.daemon.proxy;

import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.Route;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Opens ports at this host's addresses in the mesh. */
public interface MeshListener {

    /** The addresses that each need a socket. */
    List<InetAddress> addresses();

    ServerSocket listen(InetSocketAddress at) throws IOException;

    DatagramSocket datagrams(InetSocketAddress at) throws IOException;

    /** Whether a client has passed the port rules and the policy, or is this host. */
    boolean admits(InetAddress client);

    /** In user space, one socket has all addresses, and only the mesh reaches it. */
    record OfStack(MeshSockets sockets) implements MeshListener {
        @Override
        public List<InetAddress> addresses() {
            return List.of(InetAddress.ofLiteral("::"));
        }

        @Override
        public ServerSocket listen(InetSocketAddress at) throws IOException {
            return sockets.listen(at.getPort());
        }

        @Override
        public DatagramSocket datagrams(InetSocketAddress at) throws IOException {
            return sockets.datagrams(at.getPort());
        }

        @Override
        public boolean admits(InetAddress client) {
            return true;
        }
    }

    /** Linux also lets neighbours and containers reach a mesh address, so the route to a client must lead into the mesh. */
    record OfInterface(Supplier<List<Overlay>> own, Supplier<Set<Integer>> interfaces,
            Netlink netlink) implements MeshListener {
        @Override
        public List<InetAddress> addresses() {
            return own.get().stream().map(one -> one.address().toInetAddress()).toList();
        }

        @Override
        public ServerSocket listen(InetSocketAddress at) throws IOException {
            return new ServerSocket(at.getPort(), PortOpener.BACKLOG, at.getAddress());
        }

        @Override
        public DatagramSocket datagrams(InetSocketAddress at) throws IOException {
            return new DatagramSocket(at);
        }

        @Override
        public boolean admits(InetAddress client) {
            try {
                Route route = netlink.routeTo(client);
                return addresses().contains(client)
                        || (route != null
                                && interfaces.get().contains(route.interfaceIndex()));
            } catch (IOException _) {
                return false;
            }
        }
    }
}
