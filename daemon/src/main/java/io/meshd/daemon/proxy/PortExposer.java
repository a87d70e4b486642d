package io.meshd.daemon.proxy;

import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.identity.HostPort;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Opens the ports at which peers reach local services. Thread-safe. */
final class PortExposer {

    private static final Duration EVENT_AGAIN = Duration.ofMinutes(1);
    private static final Duration REDIAL = Duration.ofMillis(500);

    final MeshListener listener;
    final Splicer splicer = new Splicer();
    /** The ports of this host's sites. */
    volatile List<Integer> httpsPorts = List.of();
    volatile boolean isWokenByConnections;
    private final long startedNanos = System.nanoTime();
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
                peer -> accept(forward, peer.getInetAddress(), clients),
                splicer, faults);
    }

    private Splicer.@Nullable Target accept(PortForward forward, InetAddress client, @Nullable ExposedClients clients)
            throws IOException {
        // The reverse proxy decides for each name whether containers may open it.
        boolean isContainer = clients != null && httpsPorts.contains(forward.port().number())
                && listener.isContainer(client);
        return isContainer || admits(forward, client)
                ? connect(forward, new Visitor(client, isContainer), clients)
                : null;
    }

    /** The connection that has woken this host comes before a service that starts after the daemon. */
    private Socket dial(HostPort target, HostDialer.Preparation preparation) throws IOException {
        while (true) {
            try {
                return dialer.connect(target, HostDialer::direct, preparation);
            } catch (ConnectException e) {
                if (!isWokenByConnections || System.nanoTime() - startedNanos > ConfiguredPorts.SERVICES_START.toNanos()
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(REDIAL.toNanos());
            }
        }
    }

    private Splicer.@Nullable Target connect(PortForward forward, Visitor peer, @Nullable ExposedClients clients)
            throws IOException {
        Socket service = reach(forward,
                () -> dial(forward.target(), (socket, address) -> {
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
                    + "with a network of its own. Only `meshd expose --https --containers` admits containers");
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
        log.event(WarningCode.PORT,
                (forward.port().number() == 0 ? "a port of the program" : "port " + forward.port()) + " " + what,
                EVENT_AGAIN);
    }
}
