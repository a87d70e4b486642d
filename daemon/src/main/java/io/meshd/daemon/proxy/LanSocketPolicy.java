package io.meshd.daemon.proxy;

import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.EventLog;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.status.WarningCode;
import io.meshd.stack.FourTuple;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;

/** Decides where the sockets of a gateway may lead, and how many it may have. Thread-safe. */
final class LanSocketPolicy {
    /** For the daemon's files, its control socket and a port search. */
    private static final int FILES_RESERVED = 768;

    volatile GatewayRoutes routes = GatewayRoutes.NONE;
    /** One permit for each open socket. */
    final Semaphore sockets;
    private final EventLog log;
    private final Predicate<PortForward.Port> isOfDaemon;

    LanSocketPolicy(Predicate<PortForward.Port> isOfDaemon, int filesMax, EventLog log) {
        this.log = log;
        this.isOfDaemon = isOfDaemon;
        this.sockets = new Semaphore(Math.max(filesMax / 2, filesMax - FILES_RESERVED));
    }

    /** Takes one of the {@link #sockets}, or tells the operator that none is left. */
    boolean tryOpen() {
        boolean isAllowed = sockets.tryAcquire();
        if (!isAllowed) {
            log.event(WarningCode.NOT_FORWARDED,
                    "the gateway has refused connections, because it may open no more files: raise `ulimit -Hn` to 10240, "
                            + "and restart the daemon",
                    Duration.ofMinutes(1));
        }
        return isAllowed;
    }

    /** Where a flow leads; fails as for a closed port if that is forbidden. */
    InetSocketAddress target(boolean isUdp, FourTuple tuple) throws IOException {
        InetAddress address = tuple.local().toInetAddress();
        if (tuple.localPort() == 0 || !routes.isInLan(tuple.local())
                || (isOfDaemon.test(new PortForward.Port(isUdp, tuple.localPort()))
                        && NetworkInterface.getByInetAddress(address) != null)) {
            throw new ConnectException("not in a claimed network, or a port of meshd");
        }
        return new InetSocketAddress(address, tuple.localPort());
    }

    /** A socket that the system routes into the WireGuard app would give its client the rights of this host. */
    void requireOutsideMesh(InetAddress source) throws IOException {
        if (routes.isOwn(IpAddress.of(source))) {
            throw new NoRouteToHostException("the route leads back into the mesh");
        }
    }
}
