package io.meshd.daemon.userspace;

import io.meshd.config.Config;
import io.meshd.control.ControlException;
import io.meshd.control.StatusReport;
import io.meshd.daemon.app.WireGuardApp;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostPorts;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.dns.MeshZones;
import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.daemon.packets.PacketDevice;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.daemon.proxy.GatewayRoutes;
import io.meshd.daemon.proxy.NodeQueries;
import io.meshd.daemon.proxy.StartPeriod;
import io.meshd.daemon.proxy.UserspaceGateway;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.nat.PeerPaths;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.protocol.status.RouteProblem;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Ends TCP and UDP in this process, so that the host needs no interface. The WireGuard app can add one. */
public final class UserspaceHost implements HostSetup, PacketDevice.Source, NodeQueries {
    /** A gateway in the same LAN gets two seconds in all, for a busy host or a Wi-Fi that loses probes. */
    private static final long PAUSE_MILLIS_MAX = 1_024;

    private final DaemonContext context;
    private final SharedStack stack = new SharedStack();
    private final MeshSockets sockets = new MeshSockets(stack);
    private final StartPeriod startPeriod = new StartPeriod(System::nanoTime);
    private @Nullable Surroundings around;
    private @Nullable ConfiguredPorts ports;
    private @Nullable WireGuardApp app;
    private @Nullable UserspaceGateway gateway;
    /** That of the thread which reads the stack. */
    private InterfaceWriter toApp = InterfaceWriter.NOWHERE;
    private volatile Set<Prefix> forwarded = Set.of();

    public UserspaceHost(DaemonContext context) {
        this.context = context;
    }

    @Override
    public void addParts(Surroundings daemon, Consumer<Part> parts) throws IOException {
        around = daemon;
        app = new WireGuardApp(context, stack, daemon.sockets()::hasUdpPort, daemon.ciphers(),
                () -> daemon.watch().lookAgain());
        toApp = app.newWriter();
        parts.accept(app);
        gateway = new UserspaceGateway(stack,
                port -> port.isUdp() ? daemon.sockets().hasUdpPort(port.number()) : ports().isProxy(port.number()),
                address -> ports().isOfStranger(address),
                context.log(), context.faults());
        parts.accept(new Part() {
            @Override
            public void configure(Snapshot now) {
                stack.follow(now);
            }

            @Override
            public void follow(Snapshot now) {
                route(now);
            }

            @Override
            public void close() {
                gateway().finish();
            }
        });
        ports = new ConfiguredPorts(sockets, context.home(), context.log(), context.faults(), this, startPeriod);
        parts.accept(new HostPorts(ports));
    }

    private void route(Snapshot now) {
        GatewayRoutes routes = GatewayRoutes.of(now, app().isOn() ? app().nameServer() : null);
        gateway().follow(routes, () -> MeshZones.of(now, now.overlays()));
        if (!routes.forwarded().equals(forwarded)) {
            forwarded = routes.forwarded();
            Objects.requireNonNull(around).watch().lookAgain();
        }
    }

    @Override
    public Set<Prefix> forwarded() {
        return forwarded;
    }

    @Override
    public Set<IpAddress> refused() {
        return app().missingAddresses();
    }

    @Override
    public void lookAgain() {
        if (app().lookAgain()) {
            Objects.requireNonNull(around).watch().lookAgain();
        }
    }

    private WireGuardApp app() {
        return Objects.requireNonNull(app);
    }

    private UserspaceGateway gateway() {
        return Objects.requireNonNull(gateway);
    }

    private Snapshot snapshot() {
        return Objects.requireNonNull(around).snapshot().get();
    }

    @Override
    public void ready() {
        startPeriod.ready(snapshot().node().dht() != null);
    }

    public MeshSockets sockets() {
        return sockets;
    }

    @Override
    public ConfiguredPorts ports() {
        return Objects.requireNonNull(ports);
    }

    @Override
    public long finish() {
        return gateway().finish() + ports().finish() + stack.close();
    }

    @Override
    public StatusReport.Userspace proxyStatus() {
        StatusReport.Userspace open = ports().status();
        return new StatusReport.Userspace(open.proxyPort(), open.forwarded(), open.exposed(), app().report());
    }

    @Override
    public @Nullable RouteProblem problem(Prefix prefix) {
        return null;
    }

    @Override
    public @Nullable String domain() {
        Config config = snapshot().config();
        return config.names().enabled() ? config.names().domain() : null;
    }

    // Packets.

    @Override
    public void readBy(Consumer<Source> reader) {
        reader.accept(this);
        app().readBy(reader);
    }

    @Override
    public int interfaceIndex() {
        return app().interfaceIndex();
    }

    @Override
    public Set<Integer> interfaces() {
        int index = interfaceIndex();
        return index == 0 ? Set.of() : Set.of(index);
    }

    @Override
    public void closeDevice() {
        app().close();
    }

    @Override
    public String threadName() {
        return "meshd-stack";
    }

    @Override
    public PacketBatch newBatch() {
        return SharedStack.newView();
    }

    @Override
    public boolean read(PacketBatch batch, Runnable flush, int timeoutMillis) throws IOException {
        flush.run();
        boolean isOpen = stack.read(batch, timeoutMillis);
        if (isOpen && !stack.readForSystem().isEmpty()) {
            toApp.write(stack.readForSystem());
        }
        return isOpen;
    }

    @Override
    public InterfaceWriter newWriter() {
        InterfaceWriter own = app().newWriter();
        PacketBatch forApp = PacketBatch.view(InterfaceWriter.PACKETS_MAX);
        return packets -> {
            forApp.borrow(packets.arena());
            stack.write(packets, index -> forApp.add(packets.offset(index), packets.length(index)));
            if (!forApp.isEmpty()) {
                own.write(forApp);
            }
        };
    }

    // Questions of the resolver. A node that is too busy to answer counts as "no".

    @Override
    public boolean hasDecisions() {
        return Objects.requireNonNull(around).hasDecisions().getAsBoolean();
    }

    @Override
    public boolean isInLanOf(PublicKey gateway, Prefix network) {
        long sinceNanos = context.bootClock().bootNanos() - PeerPaths.CONFIRM_NANOS;
        try {
            for (long pauseMillis = 1; pauseMillis <= PAUSE_MILLIS_MAX; pauseMillis *= 2) {
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
                if (context.node().ask((node, now) -> node.confirmWithin(now, sinceNanos, gateway, network))) {
                    return true;
                }
            }
        } catch (ControlException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return false;
    }
}
