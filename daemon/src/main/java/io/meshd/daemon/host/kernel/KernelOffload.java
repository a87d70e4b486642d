package io.meshd.daemon.host.kernel;

import io.meshd.config.Config;
import io.meshd.control.CountersReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.netio.netlink.KernelWireGuard;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects a running daemon to the kernel's WireGuard, if it uses that: to its {@link KernelPath}, which has the UDP
 * port after that of the daemon. Thread-safe.
 */
public final class KernelOffload implements Part {
    private final SharedPort port;
    private final DaemonContext context;
    /** Null if the kernel's WireGuard is not used. */
    private volatile @Nullable KernelPath path;

    /** Whether the kernel's WireGuard needs the former port of this process, which stays open for some seconds. */
    private volatile boolean isPortAwaited;

    public KernelOffload(SharedPort port, DaemonContext context) {
        this.port = port;
        this.context = context;
    }

    /**
     * Starts the kernel's WireGuard if the configuration says so, else removes what a killed daemon left of it.
     *
     * @param addresses of this host in the mesh
     * @param mesh      the interface of the mesh
     * @return whether it is used; it then needs the host's routers
     */
    public boolean begin(Snapshot snapshot, List<Overlay> addresses, MeshInterface mesh) throws IOException {
        Config config = snapshot.config();
        if (!config.tunnel().kernel()) {
            KernelWireGuard.removeLeft(KernelWireGuard.nameBeside(mesh.name()));
            return false;
        }
        KernelPath begun = KernelPath.begin(snapshot, addresses, port.number() + 1, mesh, context);
        path = begun;
        if (begun == null) {
            return false;
        }
        context.cleanup().add(begun::close);
        begun.wantMapping(config.nat().portMapping());
        return true;
    }

    /** The number of the kernel's WireGuard interface; 0 if there is none. */
    public int interfaceIndex() {
        KernelPath now = path;
        return now == null ? 0 : now.interfaceIndex();
    }

    /** The UDP ports of this process and, if it is used, of the kernel's WireGuard. */
    public List<Integer> ports() {
        KernelPath now = path;
        return now == null ? List.of(port.number()) : List.of(port.number(), now.port());
    }

    /** Whether the kernel carries a peer's packets. */
    public boolean isCarrying(TunnelKey peer) {
        KernelPath now = path;
        return now != null && now.carried().contains(peer);
    }

    /** The bytes that the kernel has carried. */
    public CountersReport.Kernel bytes() {
        KernelPath now = path;
        return now == null ? CountersReport.Kernel.NONE : now.bytes();
    }

    /** Makes the daemon decide at once which peers the kernel carries. */
    public void wake() {
        KernelPath now = path;
        if (now != null) {
            now.wake();
        }
    }

    /** Gives the kernel's interface the addresses and the MTU of the mesh's interface. */
    public void change(List<Overlay> addresses, int mtu) throws IOException {
        KernelPath now = path;
        if (now != null) {
            now.change(addresses, mtu);
        }
    }

    /**
     * Moves the UDP port of this process to another number. If the kernel's WireGuard has that port, it moves first.
     *
     * @throws IOException if that port cannot be opened
     */
    public synchronized void movePort(int number) throws IOException {
        KernelPath now = path;
        if (now != null && now.port() == number) {
            now.port(number + 1);
        }
        port.moveTo(number);
    }

    /**
     * Moves the kernel's WireGuard to the UDP port after that of this process. Must be called again later, because that
     * port may still be in use.
     */
    public synchronized void followPort() {
        KernelPath now = path;
        if (now == null) {
            return;
        }
        int number = port.number() + 1;
        boolean isFormer = port.udp().isFormer(number);
        if (!isFormer) {
            now.port(number);
        }
        isPortAwaited = now.port() != number && (isFormer || isPortAwaited);
    }

    /** Only routers follow at once: {@code InterfaceSettings} calls {@link #change}. */
    @Override
    public void configure(Snapshot now) {
        KernelPath present = path;
        if (present != null) {
            present.wantMapping(now.config().nat().portMapping());
        }
    }

    @Override
    public void attached(List<HostAddress> addresses, List<Gateway> gateways) {
        KernelPath now = path;
        if (now != null) {
            now.gateways(gateways);
        }
    }

    @Override
    public void tick(boolean retries) {
        if (retries || isPortAwaited) {
            followPort();
        }
    }
}
