package io.meshd.daemon.app;

import io.meshd.config.files.FileException;
import io.meshd.config.ports.AppConfig;
import io.meshd.config.ports.AppKeys;
import io.meshd.control.services.AppReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.daemon.packets.PacketDevice;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.SourceAddress;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.policy.Statement;
import io.meshd.tunnel.PacketCiphers;
import io.meshd.tunnel.SinglePeerTunnel;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link AppLink} open as the configuration says, and reports its state. Thread-safe. */
public final class WireGuardApp implements Part, AppLink.Host {
    /** The app sends a keepalive every 25 s, and tries a handshake at least as often. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final DaemonContext context;
    private final SharedStack stack;
    private final IntPredicate isTunnelPort;
    private final PacketCiphers ciphers;
    private final Runnable onNewAddress;
    /** A JVM that has started while IPv6 was off never sees such an address at an interface. */
    private volatile boolean hasSentV6;
    private volatile AppConfig config = AppConfig.NONE;
    private volatile List<IpAddress> own = List.of();
    /** Null until the app is first used. */
    private volatile @Nullable AppRoutes routes;
    private volatile List<Prefix> hostNetworks = List.of();
    private volatile @Nullable NetworkInterface device;
    private volatile List<Prefix> claimed = List.of();
    private volatile List<String> forwardedDomains = List.of();
    private volatile @Nullable AppLink link;
    private volatile @Nullable String failure;
    /** Null while the node does not run. */
    private @Nullable Consumer<PacketDevice.Source> reader;

    public WireGuardApp(DaemonContext context, SharedStack stack, IntPredicate isTunnelPort, PacketCiphers ciphers,
            Runnable onNewAddress) {
        this.onNewAddress = onNewAddress;
        this.context = context;
        this.stack = stack;
        this.isTunnelPort = isTunnelPort;
        this.ciphers = ciphers;
    }

    @Override
    public void follow(Snapshot now) {
        AppConfig wanted = now.config().userspace().app();
        own = now.node().settings().addresses();
        routes = wanted.isOn() ? AppRoutes.of(now) : routes;
        forwardedDomains = now.policy().policy().all(Statement.Forward.class).stream().map(Statement.Forward::domain)
                .distinct()
                .toList();
        claimed = now.config().gateway().forward();
        config = wanted;
        // Also while the app is away: the stack would reset the connections of its programs.
        stack.shareAddresses(wanted.isOn());
    }

    public boolean isOn() {
        return config.isOn();
    }

    /** See {@link PacketDevice#readBy}. */
    public synchronized void readBy(Consumer<PacketDevice.Source> threads) {
        reader = threads;
        keepLink();
    }

    @Override
    public void awaitReload() {
        keepLink();
    }

    @Override
    public void tick(boolean retries) {
        keepLink();
        AppLink open = link;
        if (open != null) {
            long now = context.bootClock().bootNanos();
            open.tunnel.handleTimeout(now, context.bootClock().wallNanos() - now);
        }
    }

    /** The port never moves by itself, because it is in the app's file. */
    private synchronized void keepLink() {
        AppConfig wanted = config;
        AppLink open = link;
        if (open != null && (open.port() != wanted.port() || reader == null)) {
            link = null;
            open.close();
        }
        if (link != null || reader == null || !wanted.isOn()) {
            return;
        }
        try {
            AppLink opened = new AppLink(wanted, AppKeys.readOrCreate(context.home()), ciphers, context.bootClock(),
                    this);
            link = opened;
            failure = null;
            reader.accept(opened);
        } catch (SocketException e) {
            failure = "cannot open UDP port " + wanted.port() + " for the WireGuard app (" + e.getMessage()
                    + "). Stop the program that has it; the daemon keeps trying. Or set another userspace.app_port, "
                    + AppCheck.IMPORT;
        } catch (IOException e) {
            failure = "the WireGuard app cannot connect: " + FileException.line(e);
        }
    }

    /** Creates a writer for one thread. It drops the packets while there is no link. */
    public InterfaceWriter newWriter() {
        return new InterfaceWriter() {
            private @Nullable AppLink known;
            private InterfaceWriter writer = NOWHERE;

            @Override
            public void write(PacketBatch packets) throws IOException {
                AppLink open = link;
                if (!Objects.equals(open, known)) {
                    known = open;
                    writer = open == null ? NOWHERE : open.newWriter();
                }
                writer.write(packets);
            }
        };
    }

    @Override
    public boolean acceptSource(IpAddress address) {
        boolean isOwn = isOwn(address);
        if (isOwn && address.isV6() && !hasSentV6) {
            hasSentV6 = true;
            onNewAddress.run();
        }
        return isOwn;
    }

    @Override
    public boolean isOwn(IpAddress address) {
        return own.contains(address);
    }

    @Override
    public boolean isTunnelPort(int port) {
        return isTunnelPort.test(port);
    }

    /** Only if {@link #isOn}. */
    @Override
    public IpAddress nameServer() {
        return Objects.requireNonNull(routes).nameServer();
    }

    @Override
    public void ask(PacketBatch queries) {
        stack.write(queries);
    }

    /** Reads the host's networks again. Returns whether the app has another interface now. */
    public boolean lookAgain() {
        NetworkInterface before = device;
        int indexBefore = interfaceIndex();
        try {
            device = isOn() && !own.isEmpty()
                    ? NetworkInterface.getByInetAddress(own.getFirst().toInetAddress())
                    : null;
            hostNetworks = isOn() ? HostNetworks.ofThisHost(own) : List.of();
        } catch (IOException _) {
            // An interface has vanished meanwhile, which causes another look.
        }
        boolean isOther = interfaceIndex() != indexBefore || !Objects.equals(device, before);
        if (isOther) {
            hasSentV6 = false;
        }
        return isOther;
    }

    /** The own addresses that the app's interface lacks, because IPv6 is off. Peers must not wait for them. */
    public Set<IpAddress> missingAddresses() {
        NetworkInterface now = device;
        return now == null || hasSentV6 || now.inetAddresses().anyMatch(Inet6Address.class::isInstance)
                ? Set.of()
                : own.stream().filter(IpAddress::isV6).collect(Collectors.toSet());
    }

    /** The system's number for the app's interface; 0 if there is none. */
    public int interfaceIndex() {
        NetworkInterface now = device;
        return now == null ? 0 : now.getIndex();
    }

    private AppCheck check() {
        AppCheck check = check(hostNetworks);
        try {
            // The system's routes are those of this moment. Just after a move, the remembered networks are not.
            return check.isActive() && !check.problems().isEmpty() ? check(HostNetworks.ofThisHost(own)) : check;
        } catch (IOException _) {
            return check;
        }
    }

    private AppCheck check(List<Prefix> networks) {
        // Like a name server, a claimed LAN may be behind the default route.
        List<Prefix> needed = Stream
                .concat(networks.stream(), claimed.stream().map(lan -> Prefix.host(lan.address()))).toList();
        return new AppCheck(Objects.requireNonNull(routes), config.routesLans(), needed,
                address -> SourceAddress.isAmong(own, address.toInetAddress()));
    }

    private boolean isRecent(ToLongFunction<SinglePeerTunnel> event) {
        AppLink open = link;
        long nanos = open == null ? Deadlines.NEVER : event.applyAsLong(open.tunnel);
        return nanos != Deadlines.NEVER && context.bootClock().bootNanos() - nanos < SILENCE_NANOS;
    }

    /** Whether the last that came from the app was a handshake with other keys. */
    private boolean hasOtherKeys() {
        return isRecent(tunnel -> tunnel.peer().lastHeardNanos() == Deadlines.NEVER
                || tunnel.strangerNanos() - tunnel.peer().lastHeardNanos() > 0
                        ? tunnel.strangerNanos()
                        : Deadlines.NEVER);
    }

    private boolean isConnected(AppCheck check) {
        return isRecent(tunnel -> tunnel.peer().lastHeardNanos()) && !hasOtherKeys() && check.isActive();
    }

    /** Null unless the host uses the app. */
    public @Nullable AppReport report() {
        if (!isOn()) {
            return null;
        }
        AppCheck check = check();
        AppLink open = link;
        long handshakeNanos = open == null ? Deadlines.NEVER : open.tunnel.peer().lastHandshakeNanos();
        Instant handshake = handshakeNanos == Deadlines.NEVER
                ? null
                : context.clock().instant().minusNanos(context.bootClock().bootNanos() - handshakeNanos);
        boolean isConnected = isConnected(check);
        return new AppReport(isConnected, isConnected && check.problems().isEmpty(),
                Optional.ofNullable(device).map(NetworkInterface::getName).orElse(null), handshake,
                check.wanted().stream().map(Prefix::toString).toList(),
                check.otherLans().stream().map(Prefix::toString).toList(), nameServer().toString(), forwardedDomains);
    }

    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        return Warning.all(WarningCode.WIREGUARD_APP, problems());
    }

    private List<String> problems() {
        String failed = failure;
        if (!isOn()) {
            return List.of();
        } else if (failed != null) {
            return List.of(failed);
        } else if (hasOtherKeys()) {
            return List.of("the WireGuard app has a file with outdated keys: " + AppCheck.IMPORT);
        }
        AppCheck check = check();
        List<String> problems = isConnected(check)
                ? check.problems()
                : List.of("the WireGuard app is not connected: activate its tunnel. If that does not help, "
                        + AppCheck.IMPORT);
        return Stream.concat(check.overlaps().stream(), problems.stream()).toList();
    }

    @Override
    public synchronized void close() {
        reader = null;
        keepLink();
    }
}
