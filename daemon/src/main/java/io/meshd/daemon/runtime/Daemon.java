package io.meshd.daemon.runtime;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.ExitGrants;
import io.meshd.config.Revocations;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.control.ControlException;
import io.meshd.control.ReloadReport;
import io.meshd.control.StatusReport;
import io.meshd.daemon.core.CleanupStack;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StartException;
import io.meshd.daemon.core.SystemdNotifier;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.InterfacePrivileges;
import io.meshd.daemon.host.LinuxHost;
import io.meshd.daemon.log.LogFile;
import io.meshd.daemon.log.LogOutput;
import io.meshd.daemon.log.Logging;
import io.meshd.daemon.packets.MovableUdpPort;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.daemon.userspace.UserspaceHost;
import io.meshd.netio.BootClock;
import io.meshd.netio.EventLoops;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.protocol.status.HostMode;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.BindException;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one network of the daemon: reads the configuration, opens port and interface, runs until it is told to stop, and
 * undoes everything in reverse order. The first network owns the process; further ones use its port and its log.
 */
final class Daemon {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long HOUSEKEEPING_MILLIS = 1_000;
    private static final int SAVE_EVERY = 30;

    private final DaemonContext context;
    /** The port of the first network; null in the first network itself. */
    private final @Nullable SharedPort shared;
    private final CleanupStack cleanup;
    private final Diagnostics diagnostics = new Diagnostics();
    /** Null until all parts have started. */
    private volatile @Nullable RunningDaemon running;

    /** Creates the first network of the process. */
    Daemon(Home home, ConfigLoader loader, InstantSource clock, LogOutput output, SystemdNotifier notifier,
            Inbox inbox) {
        this(home, loader, clock, new BootClock(), output, notifier, inbox);
    }

    private Daemon(Home home, ConfigLoader loader, InstantSource clock, BootClock bootClock, LogOutput output,
            SystemdNotifier notifier, Inbox inbox) {
        this(DaemonContext.of(home, loader, clock, bootClock, new Logging(output, bootClock::monotonicNanos), notifier,
                inbox), null);
    }

    private Daemon(DaemonContext context, @Nullable SharedPort shared) {
        this.context = context;
        this.shared = shared;
        this.cleanup = context.cleanup();
    }

    /** Creates a daemon inside another program. */
    static Daemon embedded(Home home, ConfigLoader loader) {
        Daemon daemon = new Daemon(
                DaemonContext.of(home, loader, InstantSource.system(), new BootClock(), Logging.embedded(),
                        SystemdNotifier.NOBODY, new Inbox()),
                null);
        daemon.context.sources().offerNoFallbackRelay();
        return daemon;
    }

    /** Creates an additional network of the same process. */
    static Daemon further(DaemonContext first, SharedPort shared, Home home, ConfigLoader loader) {
        return new Daemon(DaemonContext.of(home, loader, first.clock(), first.bootClock(), first.logging(),
                SystemdNotifier.NOBODY, new Inbox()), shared);
    }

    /** Runs until {@link #stop()}; see {@code NodeRunner}. */
    void run(Consumer<String> ready) throws StartException, ConfigException, IOException, InterruptedException {
        try {
            long configured = context.sources().configTime();
            RunningDaemon made = start();
            running = made;
            ready.accept(made.parts.get(DaemonStatus.class).node().readyLine());
            made.ready();
            if (context.sources().configTime() != configured) {
                // The command that has changed the file has found no daemon to tell.
                DaemonRunner.reload(this);
            }
            LogFile log = new LogFile(context.home().log());
            OldGarbage garbage = OldGarbage.ofThisProcess();
            for (long turn = 1; !context.stopping().await(HOUSEKEEPING_MILLIS, TimeUnit.MILLISECONDS); turn++) {
                boolean saves = turn % SAVE_EVERY == 0;
                made.tick(saves);
                if (saves && !context.isEmbedded()) {
                    garbage.look();
                    log.follow();
                } else if (!context.isEmbedded()) {
                    garbage.lookForSurge();
                }
            }
            made.stop();
        } finally {
            cleanup.all();
        }
    }

    private RunningDaemon start() throws StartException, ConfigException, IOException {
        context.home().requireNoRestore();
        Snapshot snapshot = context.sources().load();
        Config config = snapshot.config();
        if (shared == null) {
            context.logging().configure(config.log());
        }
        try {
            context.log().removed().add(Revocations.of(context.home()).read());
        } catch (IOException _) {
            // Those who need the list warn of it.
        }
        context.log().follow(snapshot);
        PidFile pidFile = PidFile.acquire(context.home());
        cleanup.add(pidFile::close);
        // A restore that has begun meanwhile has found no daemon to stop.
        context.home().requireNoRestore();
        context.state().begin();
        InterfacePrivileges.check(config);
        NetworkTables netlink = NetworkTables.open();
        cleanup.add(netlink::close);
        // With an exit node, even a start that fails must block the traffic that would bypass it.
        boolean isExitFirst = !snapshot.exits().equals(ExitGrants.NONE);
        HostSetup.Factory host = isExitFirst ? openHost(snapshot, netlink) : null;
        SharedPort port = shared == null ? openPort(config) : shared;
        if (host == null) {
            host = openHost(snapshot, netlink);
        }
        RunningDaemon made = new RunningDaemon(context, snapshot, port, netlink, host);
        made.start();
        return made;
    }

    private HostSetup.Factory openHost(Snapshot first, NetworkTables tables) throws StartException, IOException {
        HostMode mode = first.config().tun().mode();
        if (!mode.hasInterface()) {
            LinuxHost.endExit(context);
        }
        return switch (mode) {
            case TUN -> LinuxHost.open(context, first, tables);
            case USERSPACE -> (daemon, parts) -> new UserspaceHost(context, daemon, parts);
            case NONE -> (_, _) -> HostSetup.NONE;
        };
    }

    private SharedPort openPort(Config config) throws StartException, IOException {
        EventLoopGroup group = portGroup();
        SharedPort port = new SharedPort(group, openPort(config, config.node().listenPort(), group),
                context.state().mappingSecret(),
                context.bootClock(), context.faults());
        cleanup.add(port.mapper()::close);
        return port;
    }

    private EventLoopGroup portGroup() {
        EventLoopGroup group = EventLoops.one("meshd-port");
        cleanup.add(() -> group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(1_000));
        return group;
    }

    private MovableUdpPort openPort(Config config, int number, EventLoopGroup group)
            throws StartException, IOException {
        MovableUdpPort port;
        try {
            port = MovableUdpPort.open(number, NodeSockets.mark(config), group);
        } catch (BindException _) {
            if (config.tun().userspace() && number != 0) {
                // An ordinary user cannot stop the programs of others.
                LOG.log(System.Logger.Level.WARNING, "UDP port " + number + " is taken, so this run uses a free one");
                return openPort(config, 0, group);
            }
            throw new StartException("UDP port " + number + " is used by another process: stop it, or change "
                    + "node.listen_port");
        }
        cleanup.add(port::close);
        String ipv6Problem = port.ports().port().ipv6Problem();
        if (ipv6Problem != null) {
            // IPv6 is off by configuration or missing in the kernel, which is no reason for a permanent warning in
            // `status`.
            LOG.log(System.Logger.Level.INFO, "{0}; the mesh works over IPv4", ipv6Problem);
        }
        return port;
    }

    /** Ends {@link #run}. Any thread. */
    void stop() {
        context.stopping().countDown();
    }

    /** Whether {@link #run} is ending, or has ended because somebody wanted that. */
    boolean isStopping() {
        return context.stopping().getCount() == 0;
    }

    /** Reads everything again and applies all changes or none. */
    ReloadReport reload() throws ControlException, InterruptedException {
        return made().control.reload();
    }

    StatusReport status() throws ControlException, InterruptedException {
        return made().control.status();
    }

    RunningDaemon made() throws ControlException {
        RunningDaemon made = running;
        if (made == null) {
            throw new ControlException(ControlException.Code.BUSY, "still starting: try again");
        }
        return made;
    }

    /** Applies an action to this network and to each further one. */
    void each(Consumer<Daemon> action) {
        action.accept(this);
        RunningDaemon made = running;
        if (made != null) {
            made.further.forEach(action);
        }
    }

    /** Starts to write the daemon's state to the log (SIGUSR1). */
    void dump() {
        RunningDaemon made = running;
        if (made != null) {
            diagnostics.write(made.parts.get(NodeReports.class));
        }
    }
}
