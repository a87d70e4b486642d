package io.meshd.daemon.runtime;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.files.FileException;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.PlanRequest;
import io.meshd.control.ReloadReport;
import io.meshd.control.plan.Difference;
import io.meshd.control.plan.OperatorPath;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PresharedKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.InvalidPathException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads configuration and trust again, and applies them to a running daemon, completely or not at all. Can also only
 * report what would change.
 *
 * <p>What may fail is done first, so that a refused reload has changed nothing. The caller holds the lock of
 * {@link TrustUpdates}.
 */
final class Reload {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long PATIENCE_MILLIS = ControlRequest.RELOAD_MAX.toMillis() / 2;

    private final ConfigurationSources sources;
    private final DaemonContext context;
    private final SharedPort shared;
    private final KernelOffload offload;

    Reload(DaemonContext context, SharedPort shared, KernelOffload offload) {
        this.sources = context.sources();
        this.context = context;
        this.shared = shared;
        this.offload = offload;
    }

    /** Reports what a reload would change, with the files of the request. */
    ReloadReport plan(Snapshot before, PlanRequest request) throws ControlException, InterruptedException {
        ConfigurationSources.Reread next = read(before, request);
        try {
            return report(before, next, operator(before, next, request));
        } finally {
            discard(next.snapshot());
        }
    }

    /**
     * Applies the present files.
     *
     * @param accepted makes all parts follow the new snapshot
     */
    ReloadReport apply(Snapshot before, Consumer<Snapshot> accepted)
            throws ControlException, InterruptedException {
        ConfigurationSources.Reread next = read(before, null);
        ReloadReport report = report(before, next, null);
        if (!report.accepted()) {
            discard(next.snapshot());
            return report;
        }
        movePort(before, next.snapshot().config());
        accepted.accept(next.snapshot());
        LOG.log(System.Logger.Level.INFO, "reloaded: {0} changes", report.changes().size());
        // Each change has a message of its own, because the log holds back some repetitions of the same message.
        report.changes().forEach(change -> LOG.log(System.Logger.Level.INFO,
                change.key() + ": " + text(change.from()) + " -> " + text(change.to())));
        return report.nowApplied();
    }

    /**
     * Destroys the preshared keys that were read and are not used. The identity is that of the running node and stays.
     */
    private static void discard(Snapshot unused) {
        for (PeerGrant grant : unused.node().grants()) {
            PresharedKey secret = grant.presharedKey();
            if (secret != null) {
                secret.destroy();
            }
        }
    }

    private static String text(@Nullable String value) {
        return value == null ? "none" : value;
    }

    private ConfigurationSources.Reread read(Snapshot before, @Nullable PlanRequest request)
            throws ControlException {
        try {
            return request == null
                    ? sources.reread(before)
                    : sources.reread(before, request.config(), request.trust());
        } catch (ConfigException e) {
            throw new ControlException(ControlException.Code.INVALID_CONFIG, request == null
                    ? "the new configuration is invalid, so the old one stays"
                    : "this configuration is invalid",
                    e.problems().stream().map(Object::toString).toList());
        } catch (InvalidPathException e) {
            throw new ControlException(ControlException.Code.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new ControlException(ControlException.Code.FAILED, FileException.line(e));
        }
    }

    private ReloadReport report(Snapshot before, ConfigurationSources.Reread next,
            ReloadReport.@Nullable Operator operator) {
        Snapshot after = next.snapshot();
        int port = after.config().node().listenPort();
        boolean moves = moves(before, port);
        return Difference.between(before.side(), after.side(next.key()), context.clock().instant())
                .with(moves ? new ReloadReport.Port(shared.number(), port) : null, operator,
                        after.warnings().stream().map(Warning::text).toList());
    }

    private ReloadReport.@Nullable Operator operator(Snapshot before, ConfigurationSources.Reread next,
            PlanRequest request)
            throws ControlException, InterruptedException {
        IpAddress from = request.from() == null ? null : IpAddress.parse(request.from()).orNull();
        if (from == null) {
            return null;
        }
        OperatorPath path = new OperatorPath(from,
                request.to() == null ? null : IpAddress.parse(request.to()).orNull());
        String peer = path.peer(before.side());
        boolean relayed = peer != null && context.node().ask((node, now) -> node.neighbours(now).stream()
                .filter(view -> view.grant().name().equals(peer)).map(NeighbourView::pathClass)
                .anyMatch(PathClass.RELAY::equals), PATIENCE_MILLIS);
        return new ReloadReport.Operator(from.toString(), peer,
                path.danger(before.side(), next.snapshot().side(next.key()), relayed));
    }

    private boolean moves(Snapshot before, int port) {
        return context.isFirst() && port != before.config().node().listenPort() && port != shared.number();
    }

    /** Moves the port first, because this may fail, and then nothing has changed. */
    private void movePort(Snapshot before, Config config) throws ControlException {
        int number = config.node().listenPort();
        if (!moves(before, number)) {
            return;
        }
        try {
            offload.movePort(number);
        } catch (BindException _) {
            throw new ControlException(ControlException.Code.FAILED, "UDP port " + number
                    + " is used by another process, so nothing was applied: stop it, or choose another "
                    + "node.listen_port");
        } catch (IOException e) {
            throw new ControlException(ControlException.Code.FAILED,
                    "nothing was applied, because UDP port " + number + " cannot be opened: " + e.getMessage());
        }
    }
}
