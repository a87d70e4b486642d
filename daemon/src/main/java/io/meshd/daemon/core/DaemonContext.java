package io.meshd.daemon.core;

import io.meshd.config.ConfigLoader;
import io.meshd.config.files.Home;
import io.meshd.daemon.log.Logging;
import io.meshd.netio.BootClock;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;

/**
 * The parts of a daemon that exist before it has read its configuration.
 *
 * @param inbox    input from the network for the node thread
 * @param cleanup  undoes the start in reverse order
 * @param stopping reaches zero when the daemon must stop
 */
public record DaemonContext(Home home, InstantSource clock, BootClock bootClock, Inbox inbox, NodeLink node,
        EventLog log,
        Faults faults,
        Logging logging, ConfigurationSources sources, StateFiles state, SystemdNotifier notifier, CleanupStack cleanup,
        CountDownLatch stopping) {
    public static DaemonContext of(Home home, ConfigLoader loader, InstantSource clock, BootClock bootClock,
            Logging logging, SystemdNotifier notifier, Inbox inbox) {
        EventLog log = new EventLog();
        return new DaemonContext(home, clock, bootClock, inbox, new NodeLink(inbox), log, new Faults(log), logging,
                new ConfigurationSources(home, loader, clock), new StateFiles(home.state(), log), notifier,
                new CleanupStack(), new CountDownLatch(1));
    }

    public MachineRunner.Factory runners() {
        return MachineRunner.factory(log, faults);
    }

    /** Whether the process belongs to another program, whose log, heap and scheduling the daemon must leave alone. */
    public boolean isEmbedded() {
        return logging.isEmbedded();
    }

    /** Whether this is the first network, which owns the port and decides about log, port and mappings of the process. */
    public boolean isFirst() {
        return home.network() == null;
    }
}
