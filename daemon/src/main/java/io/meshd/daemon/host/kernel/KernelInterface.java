package io.meshd.daemon.host.kernel;

import io.meshd.config.files.Home;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.netio.netlink.WireGuardLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The kernel's WireGuard interface with its port, addresses and routes. Thread-safe, because a reload changes port and
 * addresses while {@link KernelPath} may wait for nft. No method runs a program.
 */
public final class KernelInterface implements AutoCloseable {
    private static final int PORT_MAX = 65_535;

    private final Devices devices;
    private final RoutingConfiguration routing;
    private final Identity identity;
    /** Replaced if another program removes the interface. */
    private volatile WireGuardLink device;
    private volatile int port;
    private volatile List<Overlay> addresses;
    private int mtu;
    private final Set<Prefix> routes = new HashSet<>();
    private boolean isClosed;

    /** Creates the interface, in place of one that a killed daemon has left. Tests have a model of it. */
    public interface Devices {
        WireGuardLink create(int mtu) throws IOException;
    }

    /** {@code addresses} are those of this host in the mesh, which the packets that the kernel sends need as source. */
    KernelInterface(Devices devices, RoutingConfiguration routing, Identity identity, List<Overlay> addresses, int mtu,
            int port) throws IOException {
        this.devices = devices;
        this.routing = routing;
        this.identity = identity;
        this.addresses = List.copyOf(addresses);
        this.mtu = mtu;
        this.port = port;
        this.device = create();
    }

    /**
     * The alias of the interface, which identifies its daemon. A daemon in a container may have a home with the same
     * path, but not the same directory.
     */
    public static String alias(Home home) throws IOException {
        return "meshd " + Files.readAttributes(home.run(), BasicFileAttributes.class).fileKey();
    }

    private WireGuardLink create() throws IOException {
        WireGuardLink created = devices.create(mtu);
        try {
            setPort(created, port);
            addAddresses(created, addresses);
            // This opens the port.
            routing.setUp(created.index(), true);
            return created;
        } catch (IOException e) {
            closeQuietly(created);
            throw e;
        }
    }

    private static void closeQuietly(WireGuardLink old) {
        try {
            old.close();
        } catch (IOException _) {
            // The next start removes the device.
        }
    }

    private void setPort(WireGuardLink target, int number) throws IOException {
        if (number > PORT_MAX) {
            // The kernel would take a random port, and a router would be asked for port 0: all ports (RFC 6887, 11.1).
            throw new IOException("there is no such port, so node.listen_port must be less than " + PORT_MAX);
        }
        TunnelPrivateKey key = identity.tunnelPrivateKey();
        try {
            target.configure(key, number, RoutingRule.OWN_MARK);
        } finally {
            key.destroy();
        }
    }

    private void addAddresses(WireGuardLink target, List<Overlay> overlays) throws IOException {
        for (Overlay overlay : overlays) {
            IpAddress address = overlay.address();
            try {
                routing.addAddress(target.index(), address.toInetAddress(), address.bits(), false);
            } catch (NetlinkException e) {
                if (!address.isV6()) {
                    throw e;
                }
            }
        }
    }

    WireGuardLink device() {
        return device;
    }

    int port() {
        return port;
    }

    List<Overlay> addresses() {
        return addresses;
    }

    /** Changes the addresses and the MTU. The sessions with peers stay. */
    synchronized void configure(List<Overlay> next, int mtuBytes) throws IOException {
        mtu = mtuBytes;
        // An interface that is gone is created again with these settings.
        if (!isClosed && !isGone()) {
            routing.setMtu(device.index(), mtu);
            if (!next.equals(addresses)) {
                for (Overlay old : addresses) {
                    routing.deleteAddress(device.index(), old.address().toInetAddress(), old.address().bits());
                }
                addAddresses(device, next);
                // With the last address of a family, the kernel has removed the routes.
                for (Prefix prefix : routes) {
                    addRoute(prefix);
                }
            }
        }
        addresses = List.copyOf(next);
    }

    /** Moves to another UDP port. If that port is in use, the kernel keeps the present one. */
    synchronized void movePort(int number) throws IOException {
        if (isClosed) {
            return;
        }
        try {
            setPort(device, number);
        } catch (NetlinkException e) {
            // An interface that is gone is created again with this port.
            if (!isGone()) {
                throw e;
            }
        }
        port = number;
    }

    boolean isGone() throws IOException {
        return routing.link(device.index()) == null;
    }

    /** Creates the interface again after another program has removed it. */
    synchronized void recreate() throws IOException {
        WireGuardLink next = create();
        closeQuietly(device);
        device = next;
        routes.clear();
    }

    /** Deletes the routes for all other prefixes. */
    synchronized void retainRoutes(Set<Prefix> wanted) throws IOException {
        for (Prefix prefix : List.copyOf(routes)) {
            if (!wanted.contains(prefix)) {
                routing.deleteRoute(route(prefix));
                routes.remove(prefix);
            }
        }
    }

    /** Makes the kernel route exactly these prefixes into the interface. */
    synchronized void route(Set<Prefix> wanted) throws IOException {
        retainRoutes(wanted);
        for (Prefix prefix : wanted) {
            if (!routes.contains(prefix)) {
                addRoute(prefix);
                routes.add(prefix);
            }
        }
    }

    /** Lets the next {@link #route} add the routes that another program has deleted. */
    synchronized void findDeletedRoutes() throws IOException {
        Link link = routes.isEmpty() ? null : routing.link(device.index());
        // An interface that is off takes no routes. Its peers fall silent, and so lose theirs.
        if (link != null && link.isUp()) {
            routes.retainAll(routing.routes(RouteFilter.table(Route.MAIN_TABLE).over(link.index())).stream()
                    .map(RouteKeeper::prefix).collect(Collectors.toSet()));
        }
    }

    private void addRoute(Prefix prefix) throws IOException {
        try {
            routing.replaceRoute(route(prefix));
        } catch (NetlinkException e) {
            // A host without IPv6 has no route to the IPv6 prefixes of its peers.
            if (!prefix.address().isV6()) {
                throw e;
            }
        }
    }

    private Route route(Prefix prefix) {
        return Route.via(device.index(), prefix.address().toInetAddress(), prefix.length(), RouteKeeper.KERNEL_METRIC);
    }

    /** Removes the interface, and with it the routes. */
    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        device.close();
    }
}
