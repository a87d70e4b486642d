package io.meshd.daemon.host;

import io.meshd.config.Config;
import io.meshd.config.ExitGrants;
import io.meshd.config.files.Owner;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.dns.MeshNames;
import io.meshd.daemon.host.dns.MeshZones;
import io.meshd.daemon.host.dns.PeerQueries;
import io.meshd.daemon.host.gateway.GatewayKeeper;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.daemon.proxy.MeshListener;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.Capabilities;
import io.meshd.netio.EventLoops;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Container;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.netio.tun.TunDevice;
import io.meshd.netio.tun.TunException;
import io.meshd.netio.tun.TunSettings;
import io.meshd.node.RouteView;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Gives a Linux host the interface of the mesh, with its routes, rules and names, and takes them back at the end. */
public final class LinuxHost implements HostSetup {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /** Set by the launcher of a package. */
    private static final String PACKAGED = "meshd.packaged";
    private static final String LACKING = "CAP_NET_ADMIN is missing, which the interface needs: ";

    private static final String USERSPACE = ". Or run without an interface: "
            + (Container.isPresent()
                    ? "give the container the command `up --userspace`"
                    : "`meshd up --userspace --detach`");

    private final DaemonContext context;
    private final MeshInterface device;
    private final RouteKeeper keeper;
    private final Netlink netlink;
    private @Nullable Surroundings around;
    private @Nullable ConfiguredPorts ports;
    private @Nullable MeshNames names;
    private @Nullable GatewayKeeper gateway;

    private LinuxHost(DaemonContext context, MeshInterface device, RouteKeeper keeper, Netlink netlink) {
        this.netlink = netlink;
        this.context = context;
        this.device = device;
        this.keeper = keeper;
    }

    public static HostSetup open(DaemonContext context, Snapshot snapshot, NetworkTables tables)
            throws CommandException, IOException {
        Config config = snapshot.config();
        if (!(tables instanceof Netlink netlink)) {
            throw CommandException
                    .failed("an interface needs netlink, which this process may not use: run `meshd up --userspace`");
        }
        RouteKeeper keeper = new RouteKeeper(netlink, context.log(), context.state());
        MeshInterface device;
        try {
            device = MeshInterface.open(new TunSettings(config.tun().name(), config.tun().mtu(), true));
        } catch (TunException e) {
            throw CommandException.failed(e.getMessage() + MeshInterface.whatToDo(e.reason())
                    + (e.reason() == TunException.Reason.NO_DEVICE_NODE
                            || e.reason() == TunException.Reason.NOT_PERMITTED ? USERSPACE : ""));
        }
        context.cleanup().add(device::close);
        context.cleanup().add(keeper::tearDown);
        keeper.follow(snapshot);
        keeper.bringUp(device, snapshot.overlays());
        return new LinuxHost(context, device, keeper, netlink);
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

    /** Fails without the one right that the interface needs, and says how to get it. */
    public static void checkPrivileges(Config config) throws CommandException, IOException {
        if (config.tun().mode().hasInterface() && !EventLoops.isEpoll()) {
            throw CommandException.failed("an interface " + NativeAccess.NEEDED + ": run `meshd up --userspace`");
        }
        if (!config.tun().mode().hasInterface() || Capabilities.hasNetAdmin()) {
            return;
        }
        // See systemd.exec(5). Other programs may inherit the variable.
        boolean isService = Long.toString(ProcessHandle.current().pid()).equals(System.getenv("SYSTEMD_EXEC_PID"));
        if (Owner.ofThisProcess().isRoot() || isService) {
            throw CommandException.failed(LACKING + "start this container with it" + USERSPACE);
        }
        throw CommandException.failed(LACKING + (Boolean.getBoolean(PACKAGED)
                ? "start the service (sudo systemctl start meshd), or run as root"
                : "run as root, or grant it: sudo setpriv --reuid $USER --regid $(id -g) --init-groups --inh-caps "
                        + "+net_admin --ambient-caps +net_admin ./meshd up")
                + USERSPACE);
    }

    @Override
    public void addParts(Surroundings daemon, Consumer<Part> parts) {
        around = daemon;
        SharedPort port = daemon.sockets().port();
        EventLog log = context.log();
        keeper.tunnelsUse(daemon.offload()::ports);
        parts.accept(new Part() {
            @Override
            public void follow(Snapshot now) {
                daemon.watch().later(() -> keeper.follow(now));
            }
        });
        names = MeshNames.of(context, port.group(), keeper::accepted, device);
        names.answer(MeshZones.of(daemon.snapshot().get(), addresses()));
        parts.accept(names);
        parts.accept(new PeerQueries(log, context.faults(), port.group(), keeper::accepted, names.forwarder));
        parts.accept(new InterfaceSettings(device, keeper, daemon.offload(), daemon.watch(), log));
        gateway = new GatewayKeeper(device.name(), this::interfaces, port::interfaces, log, context.state(),
                context.faults());
        parts.accept(gateway);
        ports = new ConfiguredPorts(new MeshListener.OfInterface(this::addresses, this::interfaces, netlink), log,
                context.faults());
        parts.accept(new HostPorts(ports));
    }

    private Surroundings around() {
        return Objects.requireNonNull(around);
    }

    private List<Overlay> addresses() {
        return accepted(around().snapshot().get().overlays());
    }

    @Override
    public void start() throws IOException {
        if (around().offload().begin(around().snapshot().get(), addresses(), device)) {
            // Reports the host's routers, which have to map the kernel's port.
            around().watch().lookAgain();
        }
    }

    /** The gateway acts on what the watch has seen, so this must come after the wait for that. */
    @Override
    public void awaitReload() throws InterruptedException {
        if (!Objects.requireNonNull(gateway).settle(RELOAD_PATIENCE_MILLIS)) {
            LOG.log(System.Logger.Level.INFO, "the host's firewall takes long to change");
        }
    }

    @Override
    public @Nullable ConfiguredPorts ports() {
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
    public Set<Integer> interfaces() {
        return IntStream.of(interfaceIndex(), around().offload().interfaceIndex()).filter(index -> index != 0).boxed()
                .collect(Collectors.toSet());
    }

    @Override
    public String interfaceName() {
        return device.nameNow();
    }

    @Override
    public void closeDevice() {
        device.close();
    }

    @Override
    public boolean apply(List<RouteView> routes) {
        return keeper.apply(routes);
    }

    @Override
    public boolean restore() throws IOException {
        int index = interfaceIndex();
        return index != 0 && keeper.restore(index);
    }

    @Override
    public boolean hasExitNode() {
        return keeper.hasExitNode();
    }

    @Override
    public void lookAgain() {
        // Saved rules may have brought back the table of something that is off.
        Set<String> tables = Firewall.tables();
        InternetAccess.removeUnused(tables);
        Objects.requireNonNull(gateway).lookAgain(tables);
        Objects.requireNonNull(names).lookAgain(tables);
    }

    @Override
    public List<Overlay> accepted(List<Overlay> own) {
        return keeper.accepted(own);
    }

    @Override
    public Set<IpAddress> refused() {
        return keeper.refused();
    }

    @Override
    public @Nullable RouteProblem problem(Prefix prefix) {
        return keeper.problem(prefix);
    }

    @Override
    public @Nullable String domain() {
        return Objects.requireNonNull(names).domain();
    }

    @Override
    public boolean areNamesUnregistered() {
        return Objects.requireNonNull(names).areUnregistered();
    }

    @Override
    public boolean hasAnnouncedNames() {
        return Objects.requireNonNull(names).isAnnounced();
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
                    Objects.requireNonNull(names).begin();
                }
            }
            return false;
        }
    }
}
