package io.meshd.daemon.runtime;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.files.FileException;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PresharedKey;
import io.meshd.node.MeshNode;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.ControlRequest;
import io.meshd.operator.control.PlanRequest;
import io.meshd.operator.control.ReloadReport;
import io.meshd.operator.plan.Difference;
import io.meshd.operator.plan.OperatorPath;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.InvalidPathException;
import java.time.InstantSource;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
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
    /** The answer does not depend on the interface and the firewall, which follow by themselves. */
    private static final long HOST_PATIENCE_MILLIS = 3_500;

    private final ConfigurationSources sources;
    private final InstantSource clock;

    Reload(ConfigurationSources sources, InstantSource clock) {
        this.sources = sources;
        this.clock = clock;
    }

    /** Reports what a reload would change, with the files of the request. */
    ReloadReport plan(RunningDaemon made, PlanRequest request) throws ControlException, InterruptedException {
        ConfigurationSources.Reread next = read(made, request);
        try {
            return report(made, next, operator(made, next, request));
        } finally {
            discard(next.snapshot());
        }
    }

    /**
     * Applies the present files.
     *
     * @param accepted makes all parts follow the new snapshot
     */
    ReloadReport apply(RunningDaemon made, Consumer<Snapshot> accepted)
            throws ControlException, InterruptedException {
        ConfigurationSources.Reread next = read(made, null);
        ReloadReport report = report(made, next, null);
        if (!report.accepted()) {
            discard(next.snapshot());
            return report;
        }
        movePort(made, next.snapshot().config());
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

    private ConfigurationSources.Reread read(RunningDaemon made, @Nullable PlanRequest request)
            throws ControlException {
        try {
            return request == null
                    ? sources.reread(made.snapshot())
                    : sources.reread(made.snapshot(), request.config(), request.trust());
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

    private ReloadReport report(RunningDaemon made, ConfigurationSources.Reread next,
            ReloadReport.@Nullable Operator operator) {
        Snapshot after = next.snapshot();
        int port = after.config().node().listenPort();
        boolean moves = moves(made, port);
        return Difference.between(made.snapshot().side(), after.side(next.key()), clock.instant())
                .with(moves ? new ReloadReport.Port(made.port().number(), port) : null, operator,
                        after.warnings().stream().map(Warning::text).toList());
    }

    private static ReloadReport.@Nullable Operator operator(RunningDaemon made, ConfigurationSources.Reread next,
            PlanRequest request)
            throws ControlException, InterruptedException {
        IpAddress from = request.from() == null ? null : IpAddress.parse(request.from()).orNull();
        if (from == null) {
            return null;
        }
        OperatorPath path = new OperatorPath(from,
                request.to() == null ? null : IpAddress.parse(request.to()).orNull());
        String peer = path.peer(made.snapshot().side());
        boolean relayed = peer != null && ask(made, (node, now) -> node.neighbours(now).stream()
                .filter(view -> view.grant().name().equals(peer)).map(NeighbourView::pathClass)
                .anyMatch(PathClass.RELAY::equals));
        return new ReloadReport.Operator(from.toString(), peer,
                path.danger(made.snapshot().side(), next.snapshot().side(next.key()), relayed));
    }

    private static boolean moves(RunningDaemon made, int port) {
        return made.isFirst() && port != made.snapshot().config().node().listenPort() && port != made.port().number();
    }

    /** Moves the port first, because this may fail, and then nothing has changed. */
    private static void movePort(RunningDaemon made, Config config) throws ControlException {
        int number = config.node().listenPort();
        if (!moves(made, number)) {
            return;
        }
        try {
            made.offload().movePort(number);
        } catch (BindException _) {
            throw new ControlException(ControlException.Code.FAILED, "UDP port " + number
                    + " is used by another process, so nothing was applied: stop it, or choose another "
                    + "node.listen_port");
        } catch (IOException e) {
            throw new ControlException(ControlException.Code.FAILED,
                    "nothing was applied, because UDP port " + number + " cannot be opened: " + e.getMessage());
        }
    }

    /**
     * Waits until the node and the host's network have followed, so that the caller of a reload finds all of it done. The
     * caller must hold no lock.
     */
    static void settle(RunningDaemon made) throws ControlException, InterruptedException {
        made.trust().settle();
        if (!made.trust().awaitApplied(PATIENCE_MILLIS)) {
            throw late();
        }
        try {
            boolean _ = made.thread().change((node, now) -> true, PATIENCE_MILLIS);
        } catch (TimeoutException _) {
            throw late();
        }
        if (!made.watch().settle(HOST_PATIENCE_MILLIS)) {
            LOG.log(System.Logger.Level.WARNING, "the interface does not have its new addresses yet");
        }
        if (!made.host().settle(HOST_PATIENCE_MILLIS)) {
            LOG.log(System.Logger.Level.INFO, "the host's firewall takes long to change");
        }
    }

    private static <T> T ask(RunningDaemon made, BiFunction<MeshNode, Long, T> question)
            throws ControlException, InterruptedException {
        try {
            return made.thread().ask(question, PATIENCE_MILLIS);
        } catch (TimeoutException _) {
            throw late();
        }
    }

    private static ControlException late() {
        return new ControlException(ControlException.Code.TIMEOUT, "the daemon did not answer in time: try again");
    }
}
