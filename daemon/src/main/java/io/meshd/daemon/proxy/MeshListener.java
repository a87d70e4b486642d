package io.meshd.daemon.proxy;

import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.netio.netlink.Link;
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
import java.util.regex.Pattern;

/** Opens ports at this host's addresses in the mesh. */
public interface MeshListener {

    /** The addresses that each need a socket. */
    List<InetAddress> addresses();

    ServerSocket listen(InetSocketAddress at) throws IOException;

    DatagramSocket datagrams(InetSocketAddress at) throws IOException;

    /** Whether a client has passed the port rules and the policy, or is this host. */
    boolean admits(InetAddress client);

    /** Whether a client is a container of this host with a network of its own. */
    default boolean isContainer(InetAddress client) {
        return false;
    }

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
        /** The bridges that Docker, Podman, CNI, LXC and Incus make. Other bridges may lead to a LAN. */
        private static final Pattern CONTAINER_BRIDGE = Pattern.compile(
                "br-[0-9a-f]{12}|docker_gwbridge|(docker|podman|cni-podman|cni|nerdctl|lx[cd]br|incusbr)[0-9]+");

        @Override
        public boolean isContainer(InetAddress client) {
            try {
                Route route = netlink.routeTo(client);
                Link link = route == null || route.gateway() != null ? null : netlink.link(route.interfaceIndex());
                return link != null && link.kind().equals("bridge") && CONTAINER_BRIDGE.matcher(link.name()).matches();
            } catch (IOException _) {
                return false;
            }
        }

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
