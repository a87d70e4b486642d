package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.DhtReport;
import io.meshd.control.NetcheckReport;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.lan.PortMapper;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.daemon.report.MeetingEndpoints;
import io.meshd.daemon.report.Netcheck;
import io.meshd.daemon.trust.InvitationHandler;
import io.meshd.identity.HostPort;
import io.meshd.netio.BootClock;
import io.meshd.protocol.Meeting;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Finds out where others can reach this host now, by asking its routers, servers and peers. Thread-safe. */
final class ReachabilityCheck implements Part {
    /**
     * The longest wait for answers of routers and servers. Useful answers come sooner, and the control socket allows
     * more.
     */
    private static final long LOOK_NANOS = 2_700_000_000L;
    private static final long LOOK_AGAIN_MILLIS = 50;

    private final NodeLink link;
    private final BootClock clock;
    private final Supplier<Snapshot> snapshot;
    private final SharedPort port;
    private final HostSetup host;
    private final NetworkWatch watch;
    private final DhtService dht;
    private final NodeReports reports;

    ReachabilityCheck(NodeLink link, BootClock clock, Supplier<Snapshot> snapshot, SharedPort port, HostSetup host,
            NetworkWatch watch, DhtService dht, NodeReports reports) {
        this.link = link;
        this.clock = clock;
        this.snapshot = snapshot;
        this.port = port;
        this.host = host;
        this.watch = watch;
        this.dht = dht;
        this.reports = reports;
    }

    NetcheckReport netcheck() throws ControlException, InterruptedException {
        long endNanos = clock.bootNanos() + LOOK_NANOS;
        knowTheHost();
        link.run((node, now) -> node.refreshEndpoints(now));
        dht.beginCheck();
        PortMapper mapper = port.mapper();
        mapper.look();
        do {
            TimeUnit.MILLISECONDS.sleep(LOOK_AGAIN_MILLIS);
        } while (clock.bootNanos() - endNanos < 0
                && (mapper.isAsking()
                        || link.ask((node, now) -> node.inspection().isRefreshingEndpoints())));
        DhtReport ofDht = dht.awaitCheck();
        Netcheck check = ofHost();
        return reports.ask((node, reportBuilder) -> check.report(node, reportBuilder, ofDht));
    }

    List<InetSocketAddress> ownAddresses() throws ControlException, InterruptedException {
        return link.ask((node, now) -> InvitationHandler.ownAddresses(node, now));
    }

    /** Waits until the host's addresses and routers are known. A command right after the start can come before that. */
    private void knowTheHost() throws InterruptedException {
        boolean _ = watch.settle(Duration.ofNanos(LOOK_NANOS).toMillis());
    }

    /** The addresses at which a host behind another NAT can reach this one. */
    Meeting meeting(List<HostPort> servers) throws ControlException, InterruptedException {
        link.run((node, now) -> node.meet(now, servers));
        long endNanos = clock.bootNanos() + LOOK_NANOS;
        Optional<Meeting> known;
        do {
            TimeUnit.MILLISECONDS.sleep(LOOK_AGAIN_MILLIS);
            known = link.ask((node, now) -> MeetingEndpoints.of(node, now, servers));
        } while (clock.bootNanos() - endNanos < 0
                && (known.isEmpty() || link.ask((node, now) -> node.inspection().isRefreshingEndpoints())));
        return known.orElseThrow(() -> new ControlException(ControlException.Code.FAILED, "this host does not know "
                + "its address outside of the NAT: " + (servers.isEmpty()
                        ? "give two STUN servers, such as --stun stun.cloudflare.com:3478 --stun stun.l.google.com:19302"
                        : "no STUN server answers, so give others with --stun")));
    }

    /** Waits a moment for the routers, and for any address at all if {@code needsOne}. */
    void awaitAddresses(boolean needsOne) throws ControlException, InterruptedException {
        long endNanos = clock.bootNanos() + LOOK_NANOS;
        knowTheHost();
        PortMapper mapper = port.mapper();
        // A port mapping that a router is still asked for may be the only way to reach this host. Up to a second after a
        // link is up, the kernel does not yet say so.
        while ((mapper.isAsking() || (needsOne && ownAddresses().isEmpty()))
                && clock.bootNanos() - endNanos < 0) {
            TimeUnit.MILLISECONDS.sleep(LOOK_AGAIN_MILLIS);
        }
    }

    /** Collects what the kernel and the routers say about the network now. */
    private Netcheck ofHost() throws ControlException {
        try {
            return new Netcheck(Netcheck.Host.look(host.interfaceIndex(), port.udp().ports().port().ipv6Problem()),
                    snapshot.get().config().nat().portMapping(), port.mapper().attempts());
        } catch (IOException e) {
            throw new ControlException(ControlException.Code.FAILED,
                    "cannot read the host's network from the kernel: " + e.getMessage());
        }
    }
}
