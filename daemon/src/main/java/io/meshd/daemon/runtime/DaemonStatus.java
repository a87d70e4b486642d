package io.meshd.daemon.runtime;

import io.meshd.control.StatusReport;
import io.meshd.control.Version;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.HostStatus;
import io.meshd.daemon.packets.NodeCiphers;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.daemon.trust.TrustService;
import io.meshd.daemon.userspace.UserspaceHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What {@code status} says about the daemon itself. Thread-safe. */
final class DaemonStatus implements Part {
    private final DaemonContext context;
    private final Supplier<Snapshot> snapshot;
    private final SharedPort port;
    private final HostSetup host;
    private final TrustService trust;
    private final NodeCiphers ciphers;
    private final long startedNanos;
    private volatile StatusReport.Phase phase = StatusReport.Phase.STARTING;

    DaemonStatus(DaemonContext context, Supplier<Snapshot> snapshot, SharedPort port, HostSetup host,
            TrustService trust, NodeCiphers ciphers) {
        this.context = context;
        this.snapshot = snapshot;
        this.port = port;
        this.host = host;
        this.trust = trust;
        this.ciphers = ciphers;
        this.startedNanos = context.bootClock().bootNanos();
    }

    @Override
    public void ready() {
        phase = StatusReport.Phase.RUNNING;
    }

    void stopping() {
        phase = StatusReport.Phase.STOPPING;
    }

    /** This host in the mesh. */
    StatusReport.Node node() {
        Snapshot now = snapshot.get();
        HostStatus status = host.status();
        return new StatusReport.Node(now.config().node().name(), now.config().node().networkId(),
                now.identity().publicKey().peerId(), status.routes().interfaceName(),
                status.routes().accepted(now.overlays()).stream().map(Overlay::toString).toList(),
                status.names().domain(),
                status.names().isUnregistered(), port.number(), proxy(status), trust.isEphemeral());
    }

    /** Null unless programs use a proxy. */
    StatusReport.@Nullable Userspace proxy(HostStatus status) {
        StatusReport.Userspace open = status.proxy();
        return open != null && host instanceof UserspaceHost userspace
                ? new StatusReport.Userspace(open.proxyPort(), open.forwarded(), open.exposed(), userspace.appReport())
                : open;
    }

    NodeCiphers ciphers() {
        return ciphers;
    }

    StatusReport.Program program() {
        return new StatusReport.Program(Version.text(), phase, ProcessHandle.current().pid());
    }

    StatusReport.Files files() {
        Path home = context.home().directory();
        Path config = snapshot.get().config().file();
        return new StatusReport.Files(home == null ? null : home.toString(), config == null ? null : config.toString());
    }

    long uptimeSeconds() {
        return Duration.ofNanos(context.bootClock().bootNanos() - startedNanos).toSeconds();
    }
}
