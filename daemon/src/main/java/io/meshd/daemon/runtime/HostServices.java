package io.meshd.daemon.runtime;

import io.meshd.config.ServicesConfig;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.https.HttpsService;
import io.meshd.daemon.lan.WakeLinks;
import io.meshd.daemon.lan.Waker;
import io.meshd.daemon.packets.HostIo;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.PublicKey;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.node.MeshNode;
import io.meshd.node.NeighbourView;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.ControlRequest;
import io.meshd.operator.control.services.CertificatesReport;
import io.meshd.operator.control.services.WakeReport;
import io.meshd.protocol.Frame;
import io.meshd.protocol.services.Advertisement;
import io.meshd.protocol.services.WakeTarget;
import io.meshd.trust.CertificateCommands;
import io.meshd.trust.certificates.MeshRoot;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Runs HTTPS, certificates and waking on one thread, which may wait for files and for the node. Thread-safe. */
final class HostServices implements Part, NodeLink, HostIo.Services, AutoCloseable {

    /** Whoever asks repeats a question that is dropped. */
    private static final int TASKS_MAX = 1_024;
    private static final long PATIENCE_MILLIS = 3_000;
    private static final int SECONDS_WITH_NAMES = 2;
    /** The kernel does not tell when an interface is set to wake. */
    private static final int SECONDS_FOR_LINKS = 30;

    private final RunningDaemon daemon;
    private final DaemonContext context;
    private final HttpsService https;
    private final WakeLinks links = new WakeLinks();
    private final Waker waker;
    private final ExecutorService worker = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(TASKS_MAX),
            Thread.ofPlatform().daemon().name("meshd-services").factory());
    /** The subjects of waiting tasks. */
    private final Set<Object> waiting = ConcurrentHashMap.newKeySet();
    private volatile Advertisement advertised = Advertisement.NONE;
    private @Nullable String unarmed;
    private int seconds;

    HostServices(RunningDaemon daemon, DaemonContext context, TrustService trust, @Nullable ConfiguredPorts ports) {
        this.daemon = daemon;
        this.context = context;
        this.https = new HttpsService(context, daemon::snapshot, trust, this, ports);
        this.waker = new Waker(daemon::snapshot, this, links, context.log());
    }

    @Override
    public void follow(Snapshot now) {
        https.enforce();
        later(https, this::updateSites);
        later(links, this::updateLinks);
    }

    /** Must be called each second, by one thread. */
    void tick() {
        ServicesConfig config = daemon.snapshot().config().services();
        seconds = (seconds + 1) % SECONDS_FOR_LINKS;
        if (seconds == 0 || (seconds % SECONDS_WITH_NAMES == 0
                && !(config.https().isEmpty() && config.certificates().isEmpty()))) {
            later(https, this::updateSites);
        }
        if (seconds == 0) {
            later(links, this::updateLinks);
        }
    }

    void attached(List<HostAddress> addresses, List<Gateway> routers) {
        later(new Object(), () -> {
            links.attached(addresses, routers);
            updateLinks();
        });
    }

    Advertisement advertised() {
        return advertised;
    }

    private void updateSites() {
        advertise(new Advertisement(advertised.wake(), https.update()));
    }

    private void updateLinks() {
        WakeTarget own = context.isEmbedded() ? null : links.own(daemon.snapshot().config().services().wake());
        String problem = own != null && own.isByConnection() && own.isUnarmed()
                ? "the interface in " + own.lan() + " is not set to wake this host: " + WakeReport.ARMING
                : null;
        context.log().replace(unarmed, problem);
        unarmed = problem;
        advertise(new Advertisement(own, advertised.sites()));
    }

    private void advertise(Advertisement now) {
        if (!now.equals(advertised)) {
            advertised = now;
            context.inbox().change((node, nanos) -> node.advertise(nanos, now));
        }
    }

    @Override
    public void received(PublicKey peer, Frame.ForHost frame) {
        later(List.of(peer, frame), () -> {
            switch (frame) {
                case Frame.CertificateAsked asked -> https.answer(peer, asked);
                case Frame.CertificateTold told -> {
                    https.take(peer, told);
                    later(https, this::updateSites);
                }
                case Frame.WakeAsked asked -> waker.answer(peer, asked);
                case Frame.WakeTold told -> waker.take(peer, told);
            }
        });
    }

    @Override
    public void called(Frame.WakeAsked connection) {
        later(connection, () -> {
            if (!waker.called(daemon.nowNanos(), connection)) {
                boolean _ = context.inbox().offer((node, now) -> node.notWoken(now, connection));
            }
        });
    }

    CertificatesReport certificates() throws ControlException, InterruptedException {
        return ask(https::report);
    }

    CertificatesReport newRoot() throws ControlException, InterruptedException {
        MeshRoot _ = daemon.trust()
                .command((keeper, local) -> new CertificateCommands(keeper, local).newRoot(new SecureRandom()));
        boolean _ = daemon.trust().awaitApplied(PATIENCE_MILLIS);
        return certificates();
    }

    WakeReport wake(PublicKey sleeper) throws ControlException, InterruptedException {
        return ask(() -> waker.wake(daemon.nowNanos(), sleeper));
    }

    @Override
    public Collection<NeighbourView> peers() {
        try {
            return daemon.thread().ask(MeshNode::neighbours, PATIENCE_MILLIS);
        } catch (TimeoutException _) {
            return List.of();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    @Override
    public void tell(PublicKey peer, Frame.ForHost frame) {
        boolean _ = context.inbox().offer((node, now) -> node.tell(now, peer, frame));
    }

    /** Does nothing while work on the same subject waits. */
    private void later(Object subject, Runnable work) {
        try {
            if (waiting.add(subject)) {
                worker.execute(context.faults().guarded("certificates or waking were handled", () -> {
                    waiting.remove(subject);
                    work.run();
                }));
            }
        } catch (RejectedExecutionException _) {
            waiting.remove(subject);
        }
    }

    private <T> T ask(Callable<T> question) throws ControlException, InterruptedException {
        try {
            return worker.submit(question).get(ControlRequest.SERVICES_MAX.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | RejectedExecutionException _) {
            throw new ControlException(ControlException.Code.TIMEOUT, "the daemon did not answer in time: try again");
        } catch (ExecutionException e) {
            throw new IllegalStateException("a report failed", e);
        }
    }

    @Override
    public void close() {
        worker.shutdownNow();
        https.close();
    }
}
