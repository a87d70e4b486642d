package io.meshd.daemon.proxy;

import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.RestartingLoop;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.daemon.sockets.TransitSockets;
import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.MeshAnswers;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.QueryForwarder;
import io.meshd.netio.host.OpenFiles;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a host in user space carry the traffic of others: to its claimed LANs, between its devices and the mesh, and to
 * its name server. The node has applied the policy to each packet. A host without any of these starts no thread.
 * Thread-safe.
 */
public final class UserspaceGateway {
    private static final Duration STOP_MAX = Duration.ofSeconds(2);

    private final SharedStack stack;
    private final TransitSockets transit;
    private final LanSocketPolicy policy;
    private final Predicate<InetAddress> isOfStranger;
    private final EventLog log;
    private final Faults faults;
    private volatile @Nullable MeshZone zone;
    private @Nullable GatewayConnections connections;
    private @Nullable GatewayDatagrams datagrams;
    private boolean isClosed;

    /** {@code isOfDaemon} tells the daemon's own ports, which clients must not reach at any address of this host. */
    public UserspaceGateway(SharedStack stack, Predicate<PortForward.Port> isOfDaemon,
            Predicate<InetAddress> isOfStranger, EventLog log, Faults faults) {
        this.isOfStranger = isOfStranger;
        this.stack = stack;
        this.transit = new TransitSockets(stack);
        this.policy = new LanSocketPolicy(isOfDaemon, OpenFiles.limit(), log);
        this.log = log;
        this.faults = faults;
    }

    public synchronized void follow(GatewayRoutes routes, Supplier<@Nullable MeshZone> names) {
        if (isClosed) {
            return;
        }
        policy.routes = routes;
        if (routes.terminatesAny()) {
            zone = names.get();
            if (connections == null) {
                start();
            }
        }
        transit.follow(routes);
    }

    private void start() {
        QueryForwarder forwarder = new QueryForwarder(
                new NameServerSockets(new MeshSockets(stack), server -> policy.routes.isOfPeer(IpAddress.of(server))),
                isOfStranger);
        GatewayNames names = new GatewayNames(transit,
                new MeshAnswers(() -> zone, asker -> policy.routes.asksForAllNames(asker), forwarder));
        try {
            datagrams = new GatewayDatagrams(transit, policy, names);
            Thread.ofPlatform().name("meshd-lan-udp").daemon()
                    .start(new RestartingLoop("the gateway", log, faults, datagrams::run));
            connections = new GatewayConnections(transit, policy, names, faults);
        } catch (IOException e) {
            log.event(WarningCode.NOT_FORWARDED,
                    "cannot start the gateway: " + e.getMessage() + ". To try again, run `meshd reload`",
                    Duration.ZERO);
        }
    }

    /** Delivers what the gateway has acknowledged, ends all flows, and returns the bytes that have not arrived. */
    public synchronized long finish() {
        boolean wasClosed = isClosed;
        isClosed = true;
        if (wasClosed || connections == null || datagrams == null) {
            return 0;
        }
        long missing = OpenPort.deliver(List.of(connections.port), new Upload.Patience(STOP_MAX, STOP_MAX, STOP_MAX));
        connections.port.close();
        datagrams.close();
        return missing;
    }
}
