package io.meshd.daemon.host.kernel;

import io.meshd.config.Config;
import io.meshd.control.ControlException;
import io.meshd.control.CountersReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.lan.PortMapper;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.node.HostState;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link KernelPath} if the configuration asks for the kernel's WireGuard, which has the UDP port after that of the
 * daemon. Does nothing otherwise. Thread-safe.
 */
public final class KernelOffload implements Part {
    private static final long ANSWER_MILLIS = 1_000;
    private static final long STOP_MILLIS = 6_000;

    private final SharedPort port;
    private final DaemonContext context;
    /** Null if the kernel's WireGuard is not used. */
    private volatile @Nullable Running running;
    private volatile KernelPath.Status status = new KernelPath.Status(0, Set.of(), CountersReport.Kernel.NONE);
    /** The address that a router maps to the kernel's port. */
    private volatile @Nullable InetSocketAddress mapped;
    /** Whether the kernel's WireGuard needs the former port of this process, which stays open for some seconds. */
    private volatile boolean isPortAwaited;
    /** Why the kernel does not have the port that it should have; null if it has. Guarded by this. */
    private @Nullable String portProblem;
    /** Why it does not have the settings of the last reload; null if it has. */
    private volatile @Nullable String settingsProblem;

    private record Running(KernelInterface kernel, MachineRunner<KernelPath> runner, PortMapper mapper) {}

    public KernelOffload(SharedPort port, DaemonContext context) {
        this.port = port;
        this.context = context;
    }

    /**
     * Starts the kernel's WireGuard if the configuration says so, else removes what a killed daemon left of it. If the
     * start fails, there is a warning, and the daemon carries all packets.
     *
     * @param addresses of this host in the mesh
     * @param mesh      the interface of the mesh
     * @return whether it is used; it then needs the host's routers
     */
    public boolean begin(Snapshot snapshot, List<Overlay> addresses, MeshInterface mesh, Nftables nftables)
            throws IOException {
        Config config = snapshot.config();
        String name = KernelWireGuard.nameBeside(mesh.name());
        if (!config.tunnel().kernel()) {
            KernelWireGuard.removeLeft(name);
            return false;
        }
        Netlink netlink = Netlink.open();
        context.cleanup().add(netlink::close);
        int number = port.number() + 1;
        KernelInterface kernel;
        try {
            String alias = KernelInterface.alias(context.home());
            kernel = new KernelInterface(mtu -> KernelWireGuard.open(name, mtu, alias), netlink, snapshot.identity(),
                    addresses, config.tun().mtu(), number);
        } catch (IOException e) {
            context.log().warning(WarningCode.KERNEL, KernelWireGuard.isMissing(e)
                    ? "tunnel.kernel is set, but this kernel has no WireGuard, so the daemon carries the packets"
                    : "the daemon carries the packets, because the kernel's WireGuard cannot be used at UDP port "
                            + number + ": " + reason(e));
            return false;
        }
        KernelFilter filter = new KernelFilter(new KernelFilter.Nft(nftables, mesh.newWriter()), new SecureRandom());
        MachineRunner<KernelPath> runner = context.runners().create("meshd-kernel",
                "the control of the kernel's WireGuard", new KernelPath(kernel, filter, mesh, new LinkedNode()));
        context.cleanup().add(() -> {
            runner.abort();
            boolean _ = runner.stop(STOP_MILLIS);
        });
        PortMapper mapper = new PortMapper(number, context.state().mappingSecret(), context.bootClock(),
                context.faults(), ports -> mapped = ports.isEmpty() ? null : ports.getFirst().external());
        context.cleanup().add(mapper::close);
        mapper.want(config.nat().portMapping());
        running = new Running(kernel, runner, mapper);
        runner.start(path -> report(path.status()));
        runner.wake();
        return true;
    }

    /** Says why the interface cannot be created. If its port is in use, also what to do. */
    private String reason(IOException e) {
        if (!(e instanceof NetlinkException refusal) || !refusal.isPortTaken()) {
            return String.valueOf(e.getMessage());
        }
        return context.isFirst()
                ? "another program uses it: stop that program or change node.listen_port, then restart the daemon"
                : "it is in use. Set tunnel.kernel in only one network of a daemon, or run this network as a separate "
                        + "daemon";
    }

    private void report(KernelPath.Status next) {
        status = next;
        HostState.Kernel kernel = new HostState.Kernel(next.port(), next.port() == 0 ? null : mapped, next.carried());
        context.node().host(host -> host.withKernel(kernel));
    }

    private final class LinkedNode implements KernelPath.Node {
        @Override
        public @Nullable KernelPeers peers() throws InterruptedException {
            try {
                return context.node().ask(KernelPeers::of, ANSWER_MILLIS);
            } catch (ControlException _) {
                return null;
            }
        }

        @Override
        public void carried(KernelCarriers.Flow flow) {
            context.node().offer((node, now) -> node.carried(now, flow.peer(), flow.sent(), flow.received()));
        }

        @Override
        public void interfaceRecreated(String name) {
            context.log().interfaceRemoved(name);
        }
    }

    private void ifRunning(Consumer<Running> action) {
        Running now = running;
        if (now != null) {
            action.accept(now);
        }
    }

    /** The number of the kernel's WireGuard interface; 0 if there is none. */
    public int interfaceIndex() {
        Running now = running;
        return now == null ? 0 : now.kernel.device().index();
    }

    /** The UDP ports of this process and, if it is used, of the kernel's WireGuard. */
    public List<Integer> ports() {
        Running now = running;
        return now == null ? List.of(port.number()) : List.of(port.number(), now.kernel.port());
    }

    /** Whether the kernel carries a peer's packets. */
    public boolean isCarrying(TunnelKey peer) {
        return status.carried().contains(peer);
    }

    /** The bytes that the kernel has carried. */
    public CountersReport.Kernel bytes() {
        return status.bytes();
    }

    /** Makes the daemon decide at once which peers the kernel carries. */
    public void wake() {
        ifRunning(now -> now.runner.wake());
    }

    /** See {@link KernelPath#check}. */
    public void check() {
        ifRunning(now -> now.runner.tell("check", KernelPath::check));
    }

    /** Gives the kernel's interface the settings of the mesh's interface. One thread at a time. */
    public void change(RouteKeeper.InterfaceSettings settings) {
        ifRunning(now -> {
            String problem = null;
            try {
                now.kernel.configure(settings.addresses(), settings.mtu());
            } catch (IOException e) {
                problem = RouteKeeper.cannotChange(e);
            }
            context.log().replace(WarningCode.INTERFACE, settingsProblem, problem);
            settingsProblem = problem;
        });
    }

    /**
     * Moves the UDP port of this process to another number. If the kernel's WireGuard has that port, it moves first.
     *
     * @throws IOException if that port cannot be opened
     */
    public synchronized void movePort(int number) throws IOException {
        Running now = running;
        if (now != null && now.kernel.port() == number) {
            moveKernel(now, number + 1);
        }
        port.moveTo(number);
    }

    /**
     * Moves the kernel's WireGuard to the UDP port after that of this process. Must be called again later, because that
     * port may still be in use.
     */
    public synchronized void followPort() {
        Running now = running;
        if (now == null) {
            return;
        }
        int number = port.number() + 1;
        boolean isFormer = port.udp().isFormer(number);
        if (!isFormer) {
            moveKernel(now, number);
        }
        isPortAwaited = now.kernel.port() != number && (isFormer || isPortAwaited);
    }

    private void moveKernel(Running now, int number) {
        String problem = null;
        if (number != now.kernel.port()) {
            try {
                now.kernel.movePort(number);
                now.mapper.port(number);
                now.runner.wake();
            } catch (IOException e) {
                problem = "the kernel's WireGuard stays at UDP port " + now.kernel.port() + " until it can have port "
                        + number + ": " + e.getMessage();
            }
        }
        context.log().replace(WarningCode.KERNEL, portProblem, problem);
        portProblem = problem;
    }

    /** The addresses and the MTU follow later, by {@link #change}. */
    @Override
    public void configure(Snapshot next) {
        ifRunning(now -> now.mapper.want(next.config().nat().portMapping()));
    }

    @Override
    public void attached(List<HostAddress> addresses, List<Gateway> gateways) {
        ifRunning(now -> now.mapper.gateways(gateways));
    }

    @Override
    public void tick(boolean retries) {
        if (retries || isPortAwaited) {
            followPort();
        }
    }
}
