package io.meshd.daemon.https;

import io.meshd.config.ServicesConfig;
import io.meshd.config.files.FileException;
import io.meshd.config.files.TrustedRoots;
import io.meshd.config.ports.HttpsSite;
import io.meshd.control.ControlException;
import io.meshd.control.services.CertificatesReport;
import io.meshd.control.services.SiteTrialsReport;
import io.meshd.control.services.SitesReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PartThread;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.daemon.stream.ServerCertificate;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.netio.host.ListeningSocket;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Frame;
import io.meshd.protocol.services.AdvertisedSites;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.CertificateCommands;
import io.meshd.trust.TrustMap;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.replay.RootChoice;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Keeps certificates and sites as the configuration and the log say. Thread-safe: its own thread does the work. */
public final class HttpsService implements Part {

    private static final Duration EVENT_AGAIN = Duration.ofMinutes(1);
    private static final int LISTENERS_SECONDS = 10;
    private static final long TRIALS_SECONDS_MAX = 20;

    private final DaemonContext context;
    private final Supplier<Snapshot> snapshot;
    private final NodeLink node;
    private final TrustService trust;
    private final PartThread thread;
    private final @Nullable ConfiguredPorts ports;
    private final HostCertificates certificates;
    private final NameCertificates names;
    private final SiteHealth health;
    private final Map<ServerCertificate, SslContext> contexts = new WeakHashMap<>();
    private @Nullable List<TrustedRoots.Entry> trusted;
    private List<ServedSite> served = List.of();
    private List<String> warnings = List.of();
    private List<ListeningSocket> listeners = List.of();
    private volatile Set<HttpsSite> working = Set.of();
    /** Made for the first site. Changes are guarded by this. */
    private volatile @Nullable HttpsServer server;
    private boolean isClosed;
    private long seconds;

    /** {@code ports} is null on a host that has neither an interface nor user space. */
    public HttpsService(DaemonContext context, Supplier<Snapshot> snapshot, TrustService trust,
            @Nullable ConfiguredPorts ports) {
        this.context = context;
        this.snapshot = snapshot;
        this.node = context.node();
        this.trust = trust;
        this.thread = new PartThread("meshd-certs", "certificates were handled", context.faults());
        this.ports = ports;
        this.certificates = new HostCertificates(context, trust, node);
        this.names = new NameCertificates(context.clock(), certificates);
        this.health = new SiteHealth(snapshot.get().config().services().https(), context.bootClock()::bootNanos,
                this::updateSoon);
    }

    /** Opens the ports and applies the newest policy, without waiting for files. At the start, no packet has come yet. */
    private synchronized void enforce(Snapshot now) {
        List<HttpsSite> sites = now.config().services().https();
        if (ports == null || isClosed || (server == null && sites.isEmpty())) {
            return;
        }
        Callers callers = Callers.of(now);
        if (server == null) {
            server = new HttpsServer(callers, ports::httpsVisitor, health,
                    text -> context.log().event(WarningCode.HTTPS, text, EVENT_AGAIN));
        }
        server.follow(callers);
        try {
            ports.exposeHttps(server.open(sites));
        } catch (IOException e) {
            context.log().event(WarningCode.HTTPS, "HTTPS: " + e.getMessage() + ". To try again, run `meshd reload`",
                    Duration.ofHours(1));
        }
    }

    @Override
    public void follow(Snapshot now) {
        enforce(now);
        advertise();
        updateSoon();
    }

    @Override
    public void tick(boolean retries) {
        ServicesConfig config = snapshot.get().config().services();
        seconds++;
        if (seconds % LISTENERS_SECONDS == 1 && !config.https().isEmpty()) {
            thread.later(health, () -> listeners = ListeningSocket.all(false));
        }
        if (retries) {
            thread.later(TrustedRoots.class, () -> trusted = null);
        }
        if (retries || (seconds % 2 == 0 && !(config.https().isEmpty() && config.certificates().isEmpty()))) {
            updateSoon();
        }
    }

    public void received(PublicKey peer, Frame.CertificateAsked asked) {
        thread.later(List.of(peer, asked), () -> node.tell(peer, certificates.issue(snapshot.get(), peer, asked)));
    }

    public void received(PublicKey peer, Frame.CertificateTold told) {
        thread.later(List.of(peer, told), () -> {
            certificates.take(peer, told);
            updateSoon();
        });
    }

    public CertificatesReport certificates() throws ControlException, InterruptedException {
        return thread.ask(this::report);
    }

    public CertificatesReport newRoot() throws ControlException, InterruptedException {
        MeshRoot _ = trust
                .command((keeper, local) -> new CertificateCommands(keeper, local).newRoot(new SecureRandom()));
        boolean _ = trust.awaitApplied(NodeLink.PATIENCE_MILLIS);
        return certificates();
    }

    /** The sites of the whole mesh; see {@link SiteDirectory}. */
    public SitesReport sites(@Nullable IpAddress visitor) throws ControlException, InterruptedException {
        Snapshot now = snapshot.get();
        return new SiteDirectory(now, visitor).report(node.ask((running, _) -> running.ownRecord()),
                now.withoutHeld(node.ask(MeshNode::neighbours)));
    }

    /** Tries all sites of this host now. Afterwards {@code status} has the same results. */
    public SiteTrialsReport trySites() throws ControlException, InterruptedException {
        if (snapshot.get().config().services().https().isEmpty()) {
            return new SiteTrialsReport(List.of());
        }
        CompletableFuture<?> trials = thread.ask(() -> {
            listeners = ListeningSocket.all(false);
            Snapshot now = snapshot.get();
            return review(now, names.names(now), true);
        });
        try {
            trials.get(TRIALS_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException _) {
            // One slow service must not hide the results of the others.
        }
        return thread.ask(() -> {
            Snapshot now = snapshot.get();
            update(now);
            return new SiteTrialsReport(now.config().services().https().stream()
                    .map(site -> new SiteTrialsReport.Site(site.name(), working.contains(site), warnings(now, site)))
                    .toList());
        });
    }

    private void updateSoon() {
        thread.later(this, () -> update(snapshot.get()));
    }

    /** Another server that has the port checks no names, so commands must not count on this one there. */
    private synchronized void advertise() {
        AdvertisedSites sites = snapshot.get().config().services()
                .advertised(port -> ports != null && ports.isHttpsOpen(port), site -> !working.contains(site));
        node.host(host -> host.withServices(host.services().withSites(sites)));
        trust.sites(sites);
    }

    /** Renews and tries what is due, and tells operator and peers which sites work. */
    private Map<String, NameCertificates.Named> update(Snapshot now) {
        Map<String, NameCertificates.Named> all = names.names(now);
        List<String> found = new ArrayList<>(Stream.ofNullable(names.filesProblem()).toList());
        serve(now.config().services().https(), all);
        all.values().stream().flatMap(one -> Stream.ofNullable(one.problem())).forEach(found::add);
        var _ = review(now, all, false);
        now.config().services().https().forEach(site -> found.addAll(warnings(now, site)));
        working = served
                .stream().map(ServedSite::config).filter(this::works).filter(site -> Stream
                        .ofNullable(all.get(site.name())).anyMatch(named -> names.isValid(now, named)))
                .collect(Collectors.toSet());
        advertise();
        try {
            trusted = trusted == null ? TrustedRoots.read(context.home()) : trusted;
            found.addAll(RootWarnings.of(now.map(), trusted, !all.isEmpty(), now.config().names().domain(),
                    context.clock().instant()));
        } catch (IOException e) {
            found.add("HTTPS: " + FileException.line(e));
        }
        warnings.stream().filter(one -> !found.contains(one)).forEach(context.log()::resolved);
        found.stream().filter(one -> !warnings.contains(one))
                .forEach(text -> context.log().warning(WarningCode.HTTPS, text));
        warnings = found;
        return all;
    }

    private CompletableFuture<?> review(Snapshot now, Map<String, NameCertificates.Named> all, boolean triesAll) {
        HttpsServer running = server;
        return running == null || now.overlays().isEmpty()
                ? CompletableFuture.completedFuture(true)
                : health.review(now.config().services().https(), listeners,
                        site -> new SiteTrial(running.connector(), site,
                                Objects.requireNonNull(all.get(site.name())).host(),
                                now.overlays().getFirst().address()).run(),
                        triesAll);
    }

    private boolean works(HttpsSite site) {
        SiteTrial.Result result = health.result(site);
        return result != null && result.problem() == null && ports != null && ports.isHttpsOpen(site.port())
                && !isClosedByPortRules(snapshot.get(), site);
    }

    private List<String> warnings(Snapshot now, HttpsSite site) {
        SiteTrial.Result result = health.result(site);
        String bypass = health.bypass(site, socket -> ports != null && ports.isHttpsOpen(socket.port())
                && now.overlays().stream().anyMatch(own -> own.address().equals(socket.address())));
        String closed = isClosedByPortRules(now, site)
                ? "the port rules of this host let no peer open " + site.name() + ": run `meshd service allow tcp/"
                        + site.port() + "`"
                : null;
        return Stream.of(Stream.ofNullable(result == null ? null : result.problem()), Stream.ofNullable(closed),
                Stream.ofNullable(bypass)).flatMap(Function.identity()).toList();
    }

    private static boolean isClosedByPortRules(Snapshot now, HttpsSite site) {
        return !site.has(HttpsSite.Option.CONTAINERS) && Stream
                .concat(Stream.of(now.config().policy().accept()),
                        now.trust().peers().stream()
                                .flatMap(peer -> Stream.ofNullable(peer.entry().traffic().accept())))
                .noneMatch(rules -> rules.allows(ServiceRules.Protocol.TCP, site.port()));
    }

    /** A certificate that TLS refuses becomes the problem of its name in {@code all}. */
    private void serve(List<HttpsSite> sites, Map<String, NameCertificates.Named> all) {
        List<ServedSite> wanted = new ArrayList<>();
        for (HttpsSite site : sites) {
            NameCertificates.Named named = Objects.requireNonNull(all.get(site.name()));
            ServerCertificate certificate = named.certificate();
            if (certificate == null) {
                continue;
            }
            try {
                SslContext tls = contexts.containsKey(certificate)
                        ? contexts.get(certificate)
                        : ServedSite.tls(certificate);
                contexts.put(certificate, tls);
                wanted.add(new ServedSite(named.host(), site, tls));
            } catch (SSLException e) {
                all.put(site.name(),
                        new NameCertificates.Named(site.name(), named.host(), null, "TLS refuses the certificate of "
                                + named.host() + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage()));
            }
        }
        synchronized (this) {
            if (server != null && !wanted.equals(served)) {
                server.serve(wanted);
                served = wanted;
            }
        }
    }

    /** Also reads again which roots this machine trusts. */
    private CertificatesReport report() {
        trusted = null;
        Snapshot now = snapshot.get();
        RootChoice choice = now.map().certificates();
        List<CertificatesReport.Certificate> all = update(now).values().stream()
                .map(one -> new CertificatesReport.Certificate(one.name(), one.host(),
                        one.certificate() == null ? null : WatchedCertificate.expires(one.certificate()),
                        one.problem()))
                .toList();
        // A command asks right after its decision, which the snapshot may still lack.
        TrustMap latest = trust.map();
        return new CertificatesReport(CertificatesReport.text(choice.root()),
                choice.former().stream().map(MeshRoot::idText).toList(),
                List.copyOf(latest.policy().namesOf(now.identity().publicKey())), all, names.filesProblem(),
                RootWarnings.ofIssuerKey(latest.certificates()));
    }

    @Override
    public synchronized void close() {
        thread.close();
        isClosed = true;
        if (server != null) {
            server.close();
            server = null;
        }
    }
}
