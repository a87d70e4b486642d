package io.meshd.daemon.userspace;

import io.meshd.config.Config;
import io.meshd.control.services.AppReport;
import io.meshd.daemon.app.WireGuardApp;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostPorts;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.HostStatus;
import io.meshd.daemon.host.dns.MeshZones;
import io.meshd.daemon.host.dns.NameStatus;
import io.meshd.daemon.host.routes.RouteStatus;
import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.daemon.packets.PacketDevice;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.daemon.proxy.GatewayRoutes;
import io.meshd.daemon.proxy.LinkedNodeQueries;
import io.meshd.daemon.proxy.StartPeriod;
import io.meshd.daemon.proxy.UserspaceGateway;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.identity.Prefix;
import io.meshd.netio.tun.PacketBatch;
import java.io.IOException;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Ends TCP and UDP in this process, so that the host needs no interface. The WireGuard app can add one. */
public final class UserspaceHost implements HostSetup, PacketDevice.Source {
    private final Surroundings daemon;
    private final SharedStack stack = new SharedStack();
    private final MeshSockets sockets = new MeshSockets(stack);
    private final StartPeriod startPeriod = new StartPeriod();
    private final WireGuardApp app;
    private final ConfiguredPorts ports;
    private final UserspaceGateway gateway;
    /** That of the thread which reads the stack. */
    private final InterfaceWriter toApp;
    private volatile Set<Prefix> forwarded = Set.of();

    /** See {@link HostSetup.Factory}. */
    public UserspaceHost(DaemonContext context, Surroundings daemon, Consumer<Part> parts) throws IOException {
        this.daemon = daemon;
        this.app = new WireGuardApp(context, stack, daemon.sockets()::hasUdpPort, daemon.ciphers(),
                daemon.checkNetwork());
        this.toApp = app.newWriter();
        parts.accept(app);
        this.ports = new ConfiguredPorts(sockets, context.home(), context.log(), context.faults(),
                new LinkedNodeQueries(context, daemon.hasDecisions()), startPeriod);
        this.gateway = new UserspaceGateway(stack,
                port -> port.isUdp() ? daemon.sockets().hasUdpPort(port.number()) : ports.isProxy(port.number()),
                ports::isOfStranger, context.log(), context.faults());
        parts.accept(new Forwarding());
        parts.accept(new HostPorts(ports));
    }

    /** Keeps the stack and the gateway in step with the operator's decisions. */
    private final class Forwarding implements Part {
        @Override
        public void configure(Snapshot now) {
            stack.follow(now);
        }

        @Override
        public void follow(Snapshot now) {
            GatewayRoutes routes = GatewayRoutes.of(now, app.isOn() ? app.nameServer() : null);
            gateway.follow(routes, () -> MeshZones.of(now, now.overlays()));
            if (!routes.forwarded().equals(forwarded)) {
                forwarded = routes.forwarded();
                daemon.checkNetwork().run();
            }
        }

        @Override
        public void close() {
            gateway.finish();
        }
    }

    @Override
    public HostStatus status() {
        int index = interfaceIndex();
        Config config = daemon.snapshot().get().config();
        return new HostStatus(index == 0 ? Set.of() : Set.of(index), RouteStatus.NOT_NEEDED, app.missingAddresses(),
                forwarded, new NameStatus(config.names().enabled() ? config.names().domain() : null, false, true),
                ports.status());
    }

    /** No part of the {@link #status}, because it asks the system for each route of the WireGuard app. */
    public @Nullable AppReport appReport() {
        return app.report();
    }

    @Override
    public void repair() {
        if (app.lookAgain()) {
            daemon.checkNetwork().run();
        }
    }

    @Override
    public void ready() {
        startPeriod.ready(daemon.snapshot().get().node().dht() != null);
    }

    public MeshSockets sockets() {
        return sockets;
    }

    @Override
    public ConfiguredPorts ports() {
        return ports;
    }

    @Override
    public long finish() {
        return gateway.finish() + ports.finish() + stack.close();
    }

    // Packets.

    @Override
    public void readBy(Consumer<Source> reader) {
        reader.accept(this);
        app.readBy(reader);
    }

    @Override
    public int interfaceIndex() {
        return app.interfaceIndex();
    }

    @Override
    public void closeDevice() {
        app.close();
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
        InterfaceWriter own = app.newWriter();
        PacketBatch forApp = PacketBatch.view(InterfaceWriter.PACKETS_MAX);
        return packets -> {
            forApp.borrow(packets.arena());
            stack.write(packets, index -> forApp.add(packets.offset(index), packets.length(index)));
            if (!forApp.isEmpty()) {
                own.write(forApp);
            }
        };
    }
}
