package io.meshd.daemon.host;

import io.meshd.config.Config;
import io.meshd.config.ExitGrants;
import io.meshd.config.files.Owner;
import io.meshd.daemon.core.CleanupStack;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.Capabilities;
import io.meshd.netio.EventLoops;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.tun.TunDevice;
import io.meshd.netio.tun.TunException;
import io.meshd.netio.tun.TunSettings;
import io.meshd.node.RouteView;
import io.meshd.operator.cli.common.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives a Linux host the interface of the mesh, with its routes, rules and names, and takes them back at the end. */
public final class LinuxHost implements HostSetup {
    /** Set by the launcher of a package. */
    private static final String PACKAGED = "meshd.packaged";
    private static final String LACKING = "CAP_NET_ADMIN is missing, which the interface needs: ";

    private static final String USERSPACE = ". Or run without an interface: `meshd up --userspace --detach`";

    private final DaemonContext context;
    private final MeshInterface device;
    private final RouteKeeper keeper;
    private List<Part> parts = List.of();
    private @Nullable MeshNames names;
    private @Nullable GatewayKeeper gateway;

    private LinuxHost(DaemonContext context, MeshInterface device, RouteKeeper keeper) {
        this.context = context;
        this.device = device;
        this.keeper = keeper;
    }

    /** Creates the interface, if the configuration wants one. */
    public static HostSetup open(DaemonContext context, Snapshot snapshot, NetworkTables tables)
            throws CommandException, IOException {
        Config config = snapshot.config();
        if (!config.tun().enabled()) {
            endExit(context);
            return NONE;
        }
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
        return new LinuxHost(context, device, keeper);
    }

    /** Without an interface, this host can have no exit node any more. */
    private static void endExit(DaemonContext context) {
        try {
            if (context.state().hadExits()) {
                boolean _ = InternetAccess.open();
                context.state().writeExits(ExitGrants.NONE);
            }
        } catch (IOException e) {
            context.log().warning("the internet is still closed for an exit node: " + e.getMessage());
        }
    }

    /** Fails without the one right that the interface needs, and says how to get it. */
    public static void checkPrivileges(Config config) throws CommandException, IOException {
        if (config.tun().enabled() && !EventLoops.isEpoll()) {
            throw CommandException.failed("an interface " + NativeAccess.NEEDED + ": run `meshd up --userspace`");
        }
        if (!config.tun().enabled() || Capabilities.hasNetAdmin()) {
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
    public MeshInterface device() {
        return device;
    }

    @Override
    public void connect(Snapshot first, SharedPort port, NetworkWatch watch, KernelOffload offload,
            Supplier<Set<Integer>> interfaces) {
        keeper.tunnelsUse(offload::ports);
        CleanupStack cleanup = context.cleanup();
        names = MeshNames.of(context, port.group(), keeper::accepted, device);
        names.answer(MeshZones.of(first, accepted(first.overlays())));
        cleanup.add(names::close);
        PeerQueries queries = new PeerQueries(context.log(), context.faults(), port.group(), keeper::accepted,
                names.forwarder);
        cleanup.add(queries::close);
        gateway = new GatewayKeeper(device.name(), interfaces, port::interfaces, context.log(), context.state(),
                context.faults());
        cleanup.add(gateway::close);
        parts = List.of(now -> watch.later(() -> keeper.follow(now)), names, queries,
                Part.ofConfiguration(new InterfaceSettings(device, keeper, offload, watch, context.log())), gateway);
    }

    @Override
    public void follow(Snapshot now) {
        parts.forEach(part -> part.follow(now));
    }

    @Override
    public boolean apply(List<RouteView> routes) {
        return keeper.apply(routes);
    }

    @Override
    public boolean restore() throws IOException {
        int index = device.isClosed() ? 0 : device.index();
        return index != 0 && keeper.restore(index);
    }

    @Override
    public boolean hasExitNode() {
        return keeper.hasExitNode();
    }

    @Override
    public void reopen(TunDevice gone) throws IOException {
        if (device.reopen(gone)) {
            context.log().interfaceRemoved(device.name());
            Objects.requireNonNull(names).begin();
        }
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
    public boolean settle(long patienceMillis) throws InterruptedException {
        return Objects.requireNonNull(gateway).settle(patienceMillis);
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
    public @Nullable String problem(Prefix prefix) {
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
}
