package io.meshd.daemon.proxy;

import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Opens the ports at which peers reach local services. Thread-safe. */
final class PortExposer {

    private static final Duration EVENT_AGAIN = Duration.ofMinutes(1);

    final MeshListener listener;
    final Splicer splicer = new Splicer();
    /** The ports of this host's sites. */
    volatile List<Integer> httpsPorts = List.of();
    private final HostDialer dialer = new HostDialer();
    private final IntPredicate isProxy;
    private final EventLog log;
    private final Faults faults;

    /** {@code isProxy} tells the local ports that lead into the mesh. */
    PortExposer(MeshListener listener, IntPredicate isProxy, EventLog log, Faults faults) {
        this.listener = listener;
        this.isProxy = isProxy;
        this.log = log;
        this.faults = faults;
    }

    /** {@code clients} is null if nobody asks who they are. */
    OpenPort expose(PortForward forward, InetAddress address, @Nullable ExposedClients clients) throws IOException {
        InetSocketAddress at = new InetSocketAddress(address, forward.port().number());
        if (forward.port().isUdp()) {
            return DatagramFlows.start(listener.datagrams(at), from -> admits(forward, from.getAddress()),
                    new DatagramFlows.Opener(DatagramSocket::new, () -> reach(forward, () -> {
                        InetSocketAddress target = dialer.datagramTarget(forward.target());
                        if (isItself(forward, target.getAddress())) {
                            throw new SocketException("that is this port itself");
                        }
                        return target;
                    })), faults);
        }
        // A program that closes its own port wants no more requests.
        return OpenPort.tcp(listener.listen(at),
                clients == null ? OpenPort.Delivered.BOTH : OpenPort.Delivered.RESPONSES,
                peer -> admits(forward, peer.getInetAddress())
                        ? connect(forward, peer.getInetAddress(), clients)
                        : null,
                splicer, faults);
    }

    private Splicer.@Nullable Target connect(PortForward forward, InetAddress peer, @Nullable ExposedClients clients)
            throws IOException {
        Socket service = reach(forward,
                () -> dialer.connect(forward.target(), HostDialer::direct, (socket, address) -> {
                    if (isItself(forward, address)) {
                        throw new SocketException("that is this port itself");
                    } else if (httpsPorts.contains(forward.target().port()) && listener.addresses().contains(address)) {
                        throw new SocketException("that site would take each caller for this host");
                    } else if (clients != null) {
                        clients.add(socket, address, peer);
                    }
                }));
        if (service.getInetAddress().isLoopbackAddress() && isProxy.test(service.getPort())) {
            service.close();
            tell(forward, "refused a peer, which would get the rights of this host from its proxy");
            return null;
        }
        return new Splicer.Target(service);
    }

    private boolean isItself(PortForward forward, InetAddress target) {
        return forward.target().port() == forward.port().number() && listener.addresses().contains(target);
    }

    private boolean admits(PortForward forward, InetAddress client) {
        boolean isAdmitted = listener.admits(client);
        if (!isAdmitted) {
            tell(forward, "refused a client that did not come through the mesh, such as a neighbour or a container "
                    + "with a network of its own. It must connect to the service itself");
        }
        return isAdmitted;
    }

    /** Tells the operator if the target of a port is not reached. */
    <T> T reach(PortForward forward, Dialer.Attempt<T> attempt) throws IOException {
        try {
            return attempt.make();
        } catch (IOException e) {
            tell(forward, Dialer.failure(forward.target(), e));
            throw e;
        }
    }

    void tell(PortForward forward, String what) {
        log.event((forward.port().number() == 0 ? "a port of the program" : "port " + forward.port()) + " " + what,
                EVENT_AGAIN);
    }
}
