package io.meshd.daemon.runtime;

import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.NetworkCheck;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.lan.LanSockets;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.Prefix;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.Gateway;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.node.HostRoutes;
import io.meshd.node.NodeSettings;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.status.WarningCode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;

/** The table that passes changes of the host's network and of the UDP port to the node and the parts. */
final class NetworkEvents implements NetworkCheck.Listener, SharedPort.User {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");

    private final DaemonContext context;
    private final Parts parts;
    private final NodeSockets sockets;
    private final HostSetup host;
    /** The claimed networks that this host cannot reach now. Used only by the thread of {@link NetworkCheck}. */
    private Set<Prefix> lostNetworks = Set.of();

    NetworkEvents(DaemonContext context, Parts parts, NodeSockets sockets, HostSetup host) {
        this.context = context;
        this.parts = parts;
        this.sockets = sockets;
        this.host = host;
    }

    @Override
    public void endpoints(List<InetSocketAddress> endpoints) {
        context.node().host(state -> state.withEndpoints(endpoints));
    }

    @Override
    public void mapped(List<MappedPort> ports) {
        context.node().host(state -> state.withMapped(ports));
    }

    @Override
    public void hostRoutes(HostRoutes routes) {
        context.node().host(state -> state.withRoutes(routes));
    }

    @Override
    public void moved() {
        sockets.sources().forgetAll();
    }

    @Override
    public void moved(int number) {
        parts.get(LanSockets.class).port(number);
        parts.get(NetworkWatch.class).port(number);
        parts.get(KernelOffload.class).followPort();
    }

    @Override
    public void routesChanged() {
        sockets.sources().routesChanged();
    }

    @Override
    public void rerouted() {
        sockets.sources().forgetAll();
        context.node().offer(MeshNode::networkChanged);
    }

    @Override
    public void gateways(List<Gateway> gateways) {
        if (context.isFirst()) {
            sockets.port().mapper().gateways(gateways);
        }
    }

    @Override
    public void attached(List<HostAddress> addresses, List<Gateway> routers) {
        parts.all().forEach(part -> part.attached(addresses, routers));
    }

    @Override
    public void links(List<LanLink> links) {
        parts.get(LanSockets.class).links(links);
    }

    @Override
    public void networksChanged() {
        parts.get(TrustService.class).settleSoon();
    }

    @Override
    public int interfaceIndex() {
        return host.interfaceIndex();
    }

    @Override
    public Set<Integer> meshInterfaces() {
        return sockets.port().interfaces();
    }

    @Override
    public List<Prefix> claims() {
        NodeSettings settings = parts.snapshot().node().settings();
        return settings.prefixes().stream().filter(prefix -> settings.addresses().stream().noneMatch(prefix::contains))
                .toList();
    }

    @Override
    public void lost(Set<Prefix> claimed) {
        Set<Prefix> before = lostNetworks;
        if (!claimed.equals(before)) {
            lostNetworks = Set.copyOf(claimed);
            context.node().host(state -> state.withLostNetworks(claimed));
            before.stream().filter(prefix -> !claimed.contains(prefix)).map(NetworkEvents::lostText)
                    .forEach(context.log()::resolved);
            claimed.stream().map(NetworkEvents::lostText)
                    .forEach(text -> context.log().warning(WarningCode.NETWORK_LOST, text));
            before.stream().filter(prefix -> !claimed.contains(prefix) && claims().contains(prefix))
                    .forEach(prefix -> LOG.log(System.Logger.Level.INFO,
                            "this host has a way to {0} again, and claims it again", prefix));
        }
    }

    private static String lostText(Prefix prefix) {
        return "this host has no way to " + prefix + " now, and does not claim it until it has one: check its "
                + "interface and `ip route`";
    }
}
