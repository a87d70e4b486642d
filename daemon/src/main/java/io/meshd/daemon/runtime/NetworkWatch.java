package io.meshd.daemon.runtime;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.RestartingLoop;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.NetworkCheck;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.NetworkEvent;
import io.meshd.netio.netlink.NetworkTables;
import java.io.IOException;
import java.util.List;

/** Runs {@link NetworkCheck}, and passes it the kernel's notifications, which a second thread receives. Thread-safe. */
final class NetworkWatch implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");
    private static final long STOP_MILLIS = 2_000;

    private final NetworkTables tables;
    private final NetworkCheck check;
    private final MachineRunner<NetworkCheck> runner;
    private final Thread monitorThread;
    private volatile NetworkTables.Monitor monitor;
    private volatile boolean closed;

    NetworkWatch(NetworkTables tables, HostSetup setup, int port, List<Prefix> overlayRanges,
            NetworkCheck.Listener listener, EventLog log, Faults faults) throws IOException {
        this.tables = tables;
        this.check = new NetworkCheck(System.nanoTime(), tables, setup, port, overlayRanges, listener);
        this.runner = MachineRunner.factory(log, faults).create("meshd-network", "the check of the host's network",
                check);
        this.monitor = tables.monitor();
        this.monitorThread = Thread.ofPlatform().name("meshd-netlink").daemon(true)
                .unstarted(new RestartingLoop("the watch for network changes", log, faults, this::monitorChanges));
    }

    @Override
    public void start() {
        monitorThread.start();
        checkSoon();
        runner.start(_ -> {});
    }

    @Override
    public void configure(Snapshot now) {
        List<Prefix> ranges = now.overlayRanges();
        runner.tell("ranges", machine -> machine.ranges(ranges));
    }

    /** Sets the node's port. The listener soon learns its addresses with that port. */
    void port(int number) {
        runner.tell("port", machine -> machine.port(number));
    }

    void checkSoon() {
        runner.tell("check", NetworkCheck::request);
    }

    /** Waits for the checks that were requested so far, and returns whether they have ended within this time. */
    boolean settle(long patienceMillis) throws InterruptedException {
        return MachineRunner.settle(patienceMillis, runner);
    }

    @Override
    public void awaitReload() throws InterruptedException {
        if (!settle(HostSetup.RELOAD_PATIENCE_MILLIS)) {
            LOG.log(System.Logger.Level.WARNING, "the interface does not have its new addresses yet");
        }
    }

    private void monitorChanges() throws IOException {
        NetworkTables.Monitor current = monitor;
        try {
            current.run(this::handle);
        } catch (IOException | RuntimeException | Error e) {
            if (closed) {
                return;
            }
            // The new monitor reports what changes from now on; the check that follows finds what was missed.
            monitor = tables.monitor();
            current.close();
            handle(new NetworkEvent.Resync());
            throw e;
        }
    }

    private void handle(NetworkEvent event) {
        if (check.notice(System.nanoTime(), event)) {
            runner.wake();
        }
    }

    @Override
    public void close() throws InterruptedException {
        closed = true;
        monitor.close();
        runner.abort();
        boolean _ = runner.stop(STOP_MILLIS);
    }
}
