package io.meshd.daemon.lan;

import io.meshd.config.files.OperatingSystem;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Bytes;
import io.meshd.nat.lan.LanCodec;
import io.meshd.nat.lan.LanDiscovery;
import io.meshd.nat.lan.LanLink;
import io.meshd.node.HostState;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.LanEvent;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Manages the sockets for local discovery: one pair for each address of this host in a local network.
 *
 * <p>The node is told only of links whose sockets are open, so that its beacons can be sent. The event loop does all
 * the work.
 */
public final class LanSockets implements Part {
    private final EventLoop loop;
    private final Inbox inbox;
    private final NodeLink node;
    private final Faults faults;
    private final LocalNetworkPrivacy privacy = new LocalNetworkPrivacy(OperatingSystem.ofThisHost());
    private int port;
    private final Map<LanLink, LanSocket> sockets = new LinkedHashMap<>();
    private List<LanLink> links = List.of();
    private boolean wanted;

    /**
     * Opens nothing yet: {@link #links} and {@link #want} do.
     *
     * @param port where the node receives handshakes
     */
    public LanSockets(EventLoop loop, Inbox inbox, NodeLink node, int port, Faults faults) {
        this.loop = loop;
        this.inbox = inbox;
        this.node = node;
        this.port = port;
        this.faults = faults;
    }

    private void later(Runnable verb) {
        loop.execute(faults.guarded("the sockets for local discovery were updated", verb));
    }

    /** Sets the addresses of this host in local networks, the most important ones first. */
    public void links(List<LanLink> now) {
        later(() -> {
            links = chosen(now);
            apply();
        });
    }

    /** The links that the node uses. A host can have hundreds, one for each container. */
    static List<LanLink> chosen(List<LanLink> all) {
        return all.stream().distinct().limit(LanDiscovery.LINKS_MAX).toList();
    }

    @Override
    public void configure(Snapshot now) {
        want(now.config().nat().lanDiscovery());
    }

    /** Sets whether to look for peers in local networks, and to answer them there. */
    private void want(boolean discovery) {
        later(() -> {
            wanted = discovery;
            apply();
        });
    }

    /** Sets the port where the node receives handshakes. */
    public void port(int now) {
        later(() -> {
            port = now;
            reportLinks();
        });
    }

    /** Sends a beacon to all in the network of a link. */
    public void multicast(LanLink link, byte[] beacon) {
        later(() -> {
            LanSocket socket = sockets.get(link);
            if (socket != null) {
                socket.multicast(beacon, failure -> privacy.sent(link, failure));
            }
        });
    }

    @Override
    public List<Warning> warnings(MeshNode running, long nowNanos, Collection<NeighbourView> peers) {
        return Warning.all(WarningCode.LOCAL_DISCOVERY, privacy.warnings());
    }

    private void apply() {
        List<LanLink> now = wanted ? links : List.of();
        privacy.retain(now);
        sockets.entrySet().removeIf(entry -> {
            boolean gone = !now.contains(entry.getKey()) || entry.getValue().hasFailed();
            if (gone) {
                entry.getValue().close();
            }
            return gone;
        });
        for (LanLink link : now) {
            sockets.computeIfAbsent(link,
                    one -> LanSocket.open(loop, one, (from, datagram) -> arrived(one, from, datagram),
                            this::reportLinks));
        }
        reportLinks();
    }

    private void arrived(LanLink at, InetSocketAddress from, byte[] datagram) {
        if (datagram.length == LanCodec.BEACON_BYTES) {
            LanEvent news = new LanEvent(at, from.getAddress(), Bytes.copyOf(datagram));
            boolean _ = inbox.offerLan((running, now) -> running.lan(now, news));
        }
    }

    private void reportLinks() {
        List<LanLink> open = links.stream().filter(link -> {
            LanSocket socket = sockets.get(link);
            return socket != null && socket.isOpen();
        }).toList();
        HostState.Lan lan = new HostState.Lan(open, port);
        node.host(host -> host.withLan(lan));
    }

    /** Closes all sockets; beacons that are sent afterwards are lost. */
    @Override
    public void close() {
        want(false);
    }
}
