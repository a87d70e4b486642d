package io.meshd.daemon.host;

import io.meshd.config.Config;
import io.meshd.config.ExitGrants;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StartException;
import io.meshd.daemon.host.dns.DnsListeners;
import io.meshd.daemon.host.dns.DnsService;
import io.meshd.daemon.host.dns.DnsSettings;
import io.meshd.daemon.host.dns.HostsEntries;
import io.meshd.daemon.host.dns.ResolverRegistration;
import io.meshd.daemon.host.exit.ExitService;
import io.meshd.daemon.host.exit.ExitSettings;
import io.meshd.daemon.host.gateway.GatewayService;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.host.routes.RouteService;
import io.meshd.daemon.host.routes.RouteStatus;
import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.daemon.proxy.MeshListener;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.netio.host.HostNftables;
import io.meshd.netio.host.HostProgram;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.system.HostSystem;
import io.meshd.netio.system.LinuxSystem;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.netio.tun.TunDevice;
import io.meshd.netio.tun.TunException;
import io.meshd.netio.tun.TunSettings;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Gives a Linux host the interface of the mesh, with its routes, rules and names, and takes them back at the end. */
public final class LinuxHost implements HostSetup {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /** A host with routes for the whole internet needs seconds. */
    private static final long REPAIR_PATIENCE_MILLIS = 30_000;
    /** After its reload, {@code meshd claim} names the rule that is in the way. Finding it takes several programs. */
    private static final long FIREWALL_PATIENCE_MILLIS = 10_000;

    private final DaemonContext context;
    private final Surroundings daemon;
    private final MeshInterface device;
    private final Nftables nftables;
    private final RouteService routes;
    private final DnsService dns;
    private final GatewayService gateway;
    private final ConfiguredPorts ports;

    /** What exists before the daemon has its UDP port. */
    private record OpenInterface(MeshInterface device, Netlink netlink, Nftables nftables, RouteService routes) {}

    /**
     * Creates the interface and brings it up. With an exit node, that turns on the kill switch, which stays if the start
     * fails later.
     */
    public static Factory open(DaemonContext context, Snapshot snapshot, NetworkTables tables)
            throws StartException, IOException {
        Config config = snapshot.config();
        if (!(tables instanceof Netlink netlink)) {
            throw new StartException(
                    "an interface needs netlink, which this process may not use: run `meshd up --userspace`");
        }
        MeshInterface device;
        try {
            device = MeshInterface.open(new TunSettings(config.tun().name(), config.tun().mtu(), true));
        } catch (TunException e) {
            throw new StartException(e.getMessage() + MeshInterface.whatToDo(e.reason())
                    + (e.reason() == TunException.Reason.NO_DEVICE_NODE
                            || e.reason() == TunException.Reason.NOT_PERMITTED ? InterfacePrivileges.USERSPACE : ""));
        }
        context.cleanup().add(device::close);
        HostNftables nftables = new HostNftables();
        context.cleanup().add(nftables::close);
        HostSystem system = new LinuxSystem(netlink);
        RouteService routes = RouteService.open(context.runners(), system, device, context.state(),
                saved -> new ExitService(context.runners(), system, nftables, NameServerCheck::of, context.state(),
                        saved),
                snapshot.overlays(), ExitSettings.of(snapshot), context.cleanup());
        OpenInterface open = new OpenInterface(device, netlink, nftables, routes);
        return (daemon, parts) -> new LinuxHost(context, open, daemon, parts);
    }

    /** Without an interface, this host can have no exit node any more. */
    public static void endExit(DaemonContext context) {
        try {
            if (context.state().hadExits()) {
                boolean _ = InternetAccess.open();
                context.state().writeExits(ExitGrants.NONE);
            }
        } catch (IOException e) {
            context.log().warning(WarningCode.EXIT_NODE,
                    "the internet is still closed for an exit node: " + e.getMessage());
        }
    }

    private LinuxHost(DaemonContext context, OpenInterface open, Surroundings daemon, Consumer<Part> parts)
            throws IOException {
        this.context = context;
        this.daemon = daemon;
        this.device = open.device;
        this.nftables = open.nftables;
        this.routes = open.routes;
        this.dns = new DnsService(context.runners(), new DnsService.Host(new LinuxSystem(open.netlink), nftables,
                DnsListeners.Sockets.on(daemon.sockets().port().group()),
                new ResolverRegistration(ResolverProgram::ofThisHost, HostProgram::run,
                        HostsEntries.of(context.home())),
                NameServerCheck::isForwarded), device);
        // The gateway reads all routes of the host, for which those of the mesh must not wait.
        Netlink ofGateway = Netlink.open();
        context.cleanup().add(ofGateway::close);
        this.gateway = new GatewayService(context.runners(), device.name(), new LinuxSystem(ofGateway), nftables,
                HostFirewall.OF_THIS_HOST, context.state());
        this.ports = new ConfiguredPorts(new MeshListener.OfInterface(this::addresses, this::interfaces, open.netlink),
                context.log(), context.faults());
        parts.accept(new RoutesAndNames());
        parts.accept(gateway);
        parts.accept(new HostPorts(ports));
    }

    /** Starts before the node, unlike {@link LinuxHost} itself. */
    private final class RoutesAndNames implements Part, RouteService.Listener {
        @Override
        public void configure(Snapshot now) {
            routes.configure(new RouteKeeper.InterfaceSettings(now.overlays(), now.config().tun().mtu()));
            dns.reset();
        }

        @Override
        public void follow(Snapshot now) {
            routes.wantExit(ExitSettings.of(now));
            routes.follow(now.trust());
            dns.want(DnsSettings.of(now, routes.status().accepted(now.overlays())));
        }

        @Override
        public void start() {
            routes.start(daemon.offload().ports(), this);
            dns.start();
            checkGateway();
        }

        @Override
        public void routesChanged() {
            daemon.checkNetwork().run();
        }

        @Override
        public void configured(RouteKeeper.InterfaceSettings settings) {
            daemon.offload().change(settings);
        }

        @Override
        public void close() throws InterruptedException {
            dns.stop();
        }
    }

    private List<Overlay> addresses() {
        return routes.status().accepted(daemon.snapshot().get().overlays());
    }

    private Set<Integer> interfaces() {
        return IntStream.of(interfaceIndex(), daemon.offload().interfaceIndex()).filter(index -> index != 0).boxed()
                .collect(Collectors.toSet());
    }

    @Override
    public void start() throws IOException {
        if (daemon.offload().begin(daemon.snapshot().get(), addresses(), device, nftables)) {
            // Reports the host's routers, which have to map the kernel's port.
            daemon.checkNetwork().run();
        }
    }

    @Override
    public HostStatus status() {
        RouteStatus ofRoutes = routes.status();
        return new HostStatus(interfaces(), ofRoutes, ofRoutes.refused(), Set.of(), dns.status(), null);
    }

    @Override
    public void wantRoutes(List<RouteView> plan) {
        routes.wantRoutes(plan);
    }

    @Override
    public void repair() throws InterruptedException {
        routes.check(daemon.offload().ports());
        boolean _ = MachineRunner.settle(REPAIR_PATIENCE_MILLIS, routes.runner());
        checkGateway();
        dns.check();
        daemon.offload().check();
    }

    private void checkGateway() {
        gateway.check(interfaces(), daemon.sockets().port().interfaces());
    }

    @Override
    public boolean settle(long patienceMillis) throws InterruptedException {
        return MachineRunner.settle(patienceMillis, routes.runner(), routes.exit().runner(), dns.runner());
    }

    /** Must follow the wait for the network check, which gives the firewalls their input. */
    @Override
    public void awaitReload() throws InterruptedException {
        if (!MachineRunner.settle(FIREWALL_PATIENCE_MILLIS, routes.runner(), routes.exit().runner(),
                gateway.runner())) {
            LOG.log(System.Logger.Level.INFO, "the host's firewall takes long to change");
        }
    }

    @Override
    public long finish() {
        routes.exit().stopProbing();
        return ports.finish();
    }

    @Override
    public ConfiguredPorts ports() {
        return ports;
    }

    @Override
    public void readBy(Consumer<Source> reader) {
        reader.accept(new TunSource());
    }

    @Override
    public InterfaceWriter newWriter() {
        return device.newWriter();
    }

    @Override
    public int interfaceIndex() {
        return device.isClosed() ? 0 : device.index();
    }

    @Override
    public void closeDevice() {
        device.close();
    }

    /** Reads the interface, and replaces its device if that is removed. */
    private final class TunSource implements Source {
        @Override
        public String threadName() {
            return "meshd-tun";
        }

        @Override
        public PacketBatch newBatch() {
            return PacketBatch.forReading();
        }

        @Override
        public boolean read(PacketBatch batch, Runnable flush, int timeoutMillis) throws IOException {
            while (!device.isClosed()) {
                TunDevice current = device.device();
                boolean isGone;
                try {
                    if (current.read(batch, flush, timeoutMillis) >= 0) {
                        return true;
                    }
                    // The device is closed but the interface is not: the last attempt to replace the device failed.
                    isGone = current.isClosed();
                } catch (TunException _) {
                    isGone = true;
                }
                if (isGone && device.reopen(current)) {
                    context.log().interfaceRemoved(device.name());
                    dns.reset();
                    dns.check();
                }
            }
            return false;
        }
    }
}
