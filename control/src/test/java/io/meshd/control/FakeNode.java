package io.meshd.control;

import io.meshd.config.Config;
import io.meshd.config.Invited;
import io.meshd.control.members.MembersReport;
import io.meshd.control.server.LogFeed;
import io.meshd.control.server.NodeControl;
import io.meshd.control.services.CertificatesReport;
import io.meshd.control.services.SiteTrialsReport;
import io.meshd.control.services.SitesReport;
import io.meshd.control.services.WakeReport;
import io.meshd.control.trust.KeyRenewalReport;
import io.meshd.control.trust.TheftReport;
import io.meshd.identity.HostPort;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.trust.policy.AccessExceptions;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Imitates a node that returns fixed values, for tests of everything that uses {@link NodeControl}. */
public final class FakeNode implements NodeControl {
    /** The peer_id of every newcomer that it admits. */
    public static final String ADMITTED = "a".repeat(52);
    /** The time in all reports. */
    public static final Instant THEN = Instant.parse("2026-11-21T01:02:03.456789Z");

    /** The lines of the node's log. */
    public static final List<LogLine> LOG = List.of(
            new LogLine(THEN, Config.Level.INFO, "node", "beta is alive", Map.of("peer", "beta")),
            new LogLine(THEN, Config.Level.ERROR, "daemon", "the disk failed",
                    Map.of("error", "full", "suppressed", 7)));

    private static final Delivery DELIVERY = new Delivery(List.of("delta"), List.of("phone"), List.of(),
            List.of("attic"), List.of());

    private final BlockingQueue<String> asked = new LinkedBlockingQueue<>();
    private final CountDownLatch interrupted = new CountDownLatch(1);
    private final AtomicInteger late = new AtomicInteger();
    private final AtomicInteger withoutDecisions = new AtomicInteger();
    private volatile ReloadReport reload = ReloadReport.ofKeys(true,
            List.of(new ReloadReport.Change("log.level", "info", "debug", false, null)), List.of());
    private volatile @Nullable ControlException failure;
    private volatile @Nullable RuntimeException fault;
    private volatile PeersReport.@Nullable Peer known;
    private volatile @Nullable CountDownLatch gate;
    private volatile boolean silent;
    private volatile ExitsReport exits = new ExitsReport(null, List.of());

    private volatile boolean stuck;
    private final BlockingQueue<ControlRequest> changes = new LinkedBlockingQueue<>();
    private volatile AdministratorsReport administrators = new AdministratorsReport(List.of(), List.of(), null, null,
            AccessExceptions.NONE);
    private volatile DecisionsReport decisions = new DecisionsReport(List.of(), true);
    private volatile StatusReport status = status(List.of("trust: gamma.pub is broken"));

    /** A status with these warnings. */
    public static StatusReport status(List<String> warnings) {
        return status(warnings, "/etc/meshd/meshd.toml", null);
    }

    private static StatusReport status(List<String> warnings, String config, @Nullable RouterReport router) {
        return new StatusReport(new StatusReport.Program("0.1.0", StatusReport.Phase.RUNNING, 4711),
                new StatusReport.Node("alpha", "home-net", "a".repeat(52), "mesh0", List.of("10.42.0.1/24"), "mesh",
                        false, 51821, null, false),
                List.of("198.51.100.1:51821"),
                new StatusReport.Nat(MappingBehaviour.ENDPOINT_INDEPENDENT, router == null,
                        new DhtReport(DhtReport.State.REACHED, "reached", List.of("198.51.100.1:51821"), 24, 70_000,
                                null),
                        router),
                new StatusReport.Files(null, config), 93_784, new StatusReport.PeerCounts(3, 2, 1, 1, 0, 0),
                new StatusReport.RouteCounts(2, 1),
                List.of(new StatusReport.Seed("option", "203.0.113.9:51821", "beta", "connected", THEN, null)),
                List.of(new StatusReport.Cipher("chacha20-poly1305", "OpenSSL 3.0.17 1 Jul 2025", 1_400,
                        StatusReport.OpenSsl.USED)),
                warnings, warnings.stream().map(Warning::of).toList(), null, List.of(),
                new Overview(List.of("beta"), List.of(new Overview.Missing("phone", null)), null,
                        List.of(new Overview.Offer("beta", List.of("192.168.50.0/24"), List.of(), false)),
                        List.of(new Overview.Removed("gamma", "g".repeat(52), THEN))),
                AccessExceptions.NONE, List.of());
    }

    /** The requests that the node received, in order. */
    public BlockingQueue<String> asked() {
        return asked;
    }

    /** Released when the server gives up a status request that is stuck. */
    public CountDownLatch interrupted() {
        return interrupted;
    }

    /** Sets the report of the next reload. */
    public void willReload(ReloadReport report) {
        reload = report;
    }

    /** Makes reloads wait until the gate opens. Each then adds "reloaded" to the requests. */
    public void willReloadAfter(CountDownLatch opened) {
        gate = opened;
    }

    /** Sets the path of the configuration that status reports. */
    public void reads(Path config) {
        status = status(status.warnings(), config.toString(), status.nat().router());
    }

    /** Puts the node behind a router that has mapped no port. */
    public void isBehind(RouterReport router) {
        status = status(status.warnings(), String.valueOf(status.files().configPath()), router);
    }

    /** Makes every request fail with this error. */
    public void willFail(ControlException with) {
        failure = with;
    }

    /** Makes the next requests fail as they do if the node lacks processor time. */
    public void willBeLate(int requests) {
        late.set(requests);
    }

    /** Makes the next reports of readiness those of a host that has just joined. */
    public void willAwaitDecisions(int reports) {
        withoutDecisions.set(reports);
    }

    /** Makes every request fail with an unexpected exception. */
    public void willBreak(RuntimeException with) {
        fault = with;
    }

    /** Makes echo requests remain unanswered. */
    public void willBeSilent() {
        silent = true;
    }

    /** Makes status requests block for ever. */
    public void willBeStuck() {
        stuck = true;
    }

    /** Makes this the node's only peer, with a session. */
    public void willKnow(String name, String peerId) {
        known = new PeersReport.Peer(name, peerId, "SHA256:" + "y".repeat(43), List.of(), List.of(), MemberState.ALIVE,
                THEN, false, new PeersReport.Path(PathClass.DIRECT, "198.51.100.1:51821", null, 1.5, 0.0), THEN,
                0, 0, 0, PeersReport.Source.TRUST, null, null, null, false);
    }

    /** Sets the status report. */
    public void willSay(StatusReport report) {
        status = report;
    }

    /** Sets the administrators. Without any, the node knows no host about which it could decide. */
    public void willFollow(AdministratorsReport.Administrator... all) {
        administrators = new AdministratorsReport(List.of(all), List.of(), null, null, AccessExceptions.NONE);
    }

    /** Sets the peers that keep the limits of an earlier mesh. */
    public void willKeep(AccessExceptions.KeptLimit... limits) {
        administrators = new AdministratorsReport(administrators.administrators(), List.of(), null, null,
                new AccessExceptions(List.of(), List.of(), List.of(limits)));
    }

    /** Sets the log of decisions. */
    public void willHave(DecisionsReport report) {
        decisions = report;
    }

    /** The requests for a decision or a vote that the node received, in order. */
    public BlockingQueue<ControlRequest> changes() {
        return changes;
    }

    private AdministratorsReport administrators(AdministratorRequest request) {
        if (request.action() == AdministratorRequest.Action.LIST) {
            return administrators;
        }
        changes.add(request);
        return new AdministratorsReport(administrators.administrators(),
                List.of(new AdministratorsReport.Proposal(List.of(), List.of("beta"), List.of("alpha"), true)), null,
                DELIVERY, AccessExceptions.NONE);
    }

    /** An administrator decides alone about other hosts, and with the recovery key about administrators. */
    private DecideReport decide(DecideRequest request) throws ControlException {
        if (administrators.administrators().isEmpty()) {
            throw new ControlException(ControlException.Code.NOT_FOUND, "there is no such host");
        }
        if (request.action() == DecideRequest.Action.AWAIT) {
            return new DecideReport(List.of(), true, null, DELIVERY);
        }
        changes.add(request);
        boolean needsVote = request.recovery() == null
                && administrators.administrators().stream().anyMatch(one -> one.peerId().equals(request.host()));
        return new DecideReport(Stream.ofNullable(request.host()).toList(),
                administrators.includesThisHost() && !needsVote, null, null);
    }

    private DecisionsReport decisions(@Nullable String host) throws ControlException {
        note("decisions " + host);
        return decisions;
    }

    @Override
    public Object answer(ControlRequest request) throws ControlException, InterruptedException {
        return switch (request) {
            case ControlRequest.Simple simple -> answer(simple);
            case TakeoverRequest _,MoveRequest _ ->
                throw new ControlException(ControlException.Code.UNKNOWN_COMMAND, "unknown command");
            case AdministratorRequest administrator -> administrators(administrator);
            case DecideRequest review when review.action() == DecideRequest.Action.REVIEW ->
                new TheftReport(List.of(), List.of(), List.of());
            case DecideRequest decide -> decide(decide);
            case DeviceRequest _ -> throw new ControlException(ControlException.Code.UNKNOWN_COMMAND, "no devices");
            case PolicyRequest _ -> throw new ControlException(ControlException.Code.UNKNOWN_COMMAND, "no policy");
            case ControlRequest.Members _ -> new MembersReport(false, List.of());
            case ControlRequest.Sites _ -> new SitesReport(List.of("https://wiki.mesh"), List.of(), null);
            case ControlRequest.Wake(String name) ->
                new WakeReport(name, null, false, List.of("alpha"), List.of(), List.of(), List.of());
            case ControlRequest.DecisionLogs(var host) -> decisions(host);
            case ControlRequest.Why(String peer) -> why(peer);
            case PingRequest ping -> ping(ping);
            case LogRequest log -> log(log);
            case HistoryRequest history -> {
                note("history " + history.target());
                yield new HistoryReport(history.target(), THEN.minusSeconds(3_600), THEN, 60, List.of(), List.of(),
                        List.of(), List.of());
            }
            case InviteRequest invite -> invite(invite);
            case ControlRequest.CancelInvitation(String target, var _) -> cancelInvitation(target);
            case PlanRequest plan -> plan(plan);
            case ControlRequest.Meet(var servers) -> meet(servers);
            case ControlRequest.Admit(String answer) -> admit(answer);
            case ControlRequest.RenewKey _ -> new KeyRenewalReport(List.of(), List.of(), List.of());
            case ControlRequest.StartNetwork(String name) -> startNetwork(name);
        };
    }

    private Object answer(ControlRequest.Simple request) throws ControlException, InterruptedException {
        return switch (request) {
            case STATUS -> status();
            case READINESS -> readiness();
            case PEERS -> peers();
            case ROUTES -> routes();
            case EXITS -> exits();
            case SESSIONS -> sessions();
            case COUNTERS -> counters();
            case SNAPSHOT -> snapshot();
            case NETCHECK -> netcheck();
            case RELOAD -> reload();
            case INVITATIONS -> invitations();
            case TRUST_ENTRIES -> new TrustReport(List.of());
            case WATCH -> new WatchReport(THEN, status(), peers(), routes(), exits());
            case CERTIFICATES, NEW_ROOT -> new CertificatesReport(null, List.of(), List.of(), List.of(), null, null);
            case TRY_SITES -> new SiteTrialsReport(List.of());
            case STOP -> Map.of("stopping", true);
        };
    }

    /** The status that this node reports. */
    public StatusReport status() throws ControlException, InterruptedException {
        note("status");
        if (stuck) {
            try {
                new CountDownLatch(1).await();
            } finally {
                interrupted.countDown();
            }
        }
        return status;
    }

    private Readiness readiness() {
        asked.add("readiness");
        return new Readiness(true, withoutDecisions.getAndDecrement() <= 0, true, List.of(), true);
    }

    /** The peers that this node reports. */
    public PeersReport peers() throws ControlException {
        note("peers");
        PeersReport.Peer only = known;
        if (only != null) {
            return new PeersReport(List.of(only));
        }
        return new PeersReport(List.of(
                new PeersReport.Peer("beta", "b".repeat(52), "SHA256:" + "x".repeat(43), List.of("10.42.1.0/24"),
                        List.of("10.42.1.1"), MemberState.ALIVE, THEN, true,
                        new PeersReport.Path(PathClass.DIRECT, "203.0.113.9:51821", null, 12.5, 0.0), THEN,
                        2048, 1024, 4096, PeersReport.Source.TRUST, null, null, null, false),
                new PeersReport.Peer("phone", null, null, List.of("10.42.9.0/24"), List.of(), MemberState.UNKNOWN, null,
                        false, PeersReport.Path.NONE, null, 0, 0, 0, PeersReport.Source.TRUST, null, null, null,
                        false)));
    }

    /** The routes that this node reports. */
    public RoutesReport routes() throws ControlException {
        note("routes");
        return new RoutesReport(List.of(
                new RoutesReport.Route("10.42.1.0/24", "beta", "b".repeat(52), PathClass.DIRECT, true, null, null),
                new RoutesReport.Route("10.42.9.0/24", "phone", null, PathClass.NONE, false, "no device",
                        RouteProblem.Cause.OTHER)));
    }

    /** Sets the peers that offer the internet. */
    public void willOffer(ExitsReport report) {
        exits = report;
    }

    private ExitsReport exits() throws ControlException {
        note("exits");
        return exits;
    }

    /** The sessions that this node reports. */
    public SessionsReport sessions() throws ControlException {
        note("sessions");
        return new SessionsReport(3, new SessionsReport.ByClass(0, 1, 1), List.of(
                new SessionsReport.Session("beta", "b".repeat(52), PathClass.SIGNALING_THEN_DIRECT,
                        "203.0.113.9:51821", null, true, THEN, "aes-256-gcm", true,
                        List.of(new SessionsReport.Candidate("203.0.113.9:51821", "reflexive", 12.5, 0.25, "chosen"))),
                new SessionsReport.Session("gamma", "c".repeat(52), PathClass.RELAY, null, "beta", false, THEN,
                        "chacha20-poly1305",
                        false,
                        List.of())));
    }

    /** The counters that this node reports. */
    public CountersReport counters() throws ControlException {
        note("counters");
        return new CountersReport(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, new CountersReport.RejectedClaims(12, 13, 14),
                new CountersReport.Drops(15, 16, 17, 43, 44, 40, 18, 19, 20, 21, 45),
                new CountersReport.Stun(22, 23, 24, 25, 26),
                new CountersReport.Lan(27, 28, 29, 30, 31, 32, 33, 34),
                new CountersReport.Searches(35, 36, 37, 38, 39), new CountersReport.Kernel(41, 42), 45);
    }

    /** The snapshot that this node reports. */
    public SnapshotReport snapshot() throws ControlException, InterruptedException {
        note("snapshot");
        return new SnapshotReport(status(), peers(), routes(), sessions(), counters(), null);
    }

    /** The answer to {@code netcheck}. */
    public NetcheckReport netcheck() throws ControlException {
        note("netcheck");
        return new NetcheckReport(
                List.of(new NetcheckReport.Family("ipv4", true, null, List.of("192.168.1.2"), true, "192.168.1.1",
                        "192.168.1.2",
                        new NetcheckReport.Nat(MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT,
                                "address_and_port_dependent", 2, List.of(4000, 4002), "ports can be guessed")),
                        new NetcheckReport.Family("ipv6", false, "IPv6 is off", List.of(), false, null, null,
                                new NetcheckReport.Nat(MappingBehaviour.UNKNOWN, "unknown", 0, List.of(),
                                        "nobody has seen it"))),
                List.of(new NetcheckReport.PublicEndpoint("198.51.100.1:4002", "reflexive",
                        List.of(new NetcheckReport.Observer("beta", "peer"),
                                new NetcheckReport.Observer("203.0.113.1:3478", "stun")),
                        3)),
                new NetcheckReport.PortMapping(true,
                        List.of(new NetcheckReport.Mapping("pcp", "192.168.1.1", "198.51.100.1:51821", true, false,
                                3600L)),
                        List.of(new NetcheckReport.Attempt("192.168.1.1", "upnp-igd", "no answer"))),
                List.of(new NetcheckReport.StunServer("stun.example:3478", null, null, "its name has no address",
                        null)),
                List.of(new NetcheckReport.Relay("beta", true, null, 12.5),
                        new NetcheckReport.Relay("delta", false, "relay.serve is false there", null)),
                List.of(new NetcheckReport.Path("beta", "203.0.113.9:51821", 1420)), 45,
                new DhtReport(DhtReport.State.REACHED, "reached", List.of("198.51.100.1:51821"), 24, 70_000,
                        new DhtReport.Check(8, true, 1_200)));
    }

    /** The explanation for every peer. */
    public WhyReport why(String peer) throws ControlException {
        note("why " + peer);
        return new WhyReport("gamma", "c".repeat(52),
                new WhyReport.Verdict("hard_nats", "gamma is reached by the relay beta. Both NATs are hard.",
                        "A mapped port would do."),
                PathClass.RELAY, null, "beta", THEN, 1380,
                new WhyReport.Nats(MappingBehaviour.ADDRESS_DEPENDENT, MappingBehaviour.UNKNOWN),
                List.of(new WhyReport.Candidate("beta", "relay", List.of("relay"), "chosen", 24.5, 0.0, null, 7, 0),
                        new WhyReport.Candidate("203.0.113.5:4000", "reflexive", List.of("reflexive", "record"),
                                "unsound", null, 0.25, "beta", 12, 40)),
                List.of(new WhyReport.Relay("beta", "open", null),
                        new WhyReport.Relay("delta", "refused", "quota")),
                List.of(new WhyReport.Decision(THEN, null, "beta", "the session began there", "via beta", null,
                        1),
                        new WhyReport.Decision(THEN, "beta", "beta", "asked for hole punching", "round 3", "beta",
                                3)),
                new WhyReport.Services("tcp/22", List.of(new WhyReport.Refusal("tcp/80", 2)),
                        List.of(new WhyReport.RefusedAddress("192.168.50.30", 3)),
                        List.of(new WhyReport.Refusal("udp/53", 1))),
                new WhyReport.Queue("shaped", THEN, 9_950_000L, 4.2, 17, 0));
    }

    /** One reply, unless this node is silent. */
    public PingReport ping(PingRequest request) throws ControlException {
        note("ping " + request.target() + " " + request.count() + " " + request.intervalMs() + " " + request.waitMs()
                + " " + request.firstSeq());
        if (silent) {
            return new PingReport(request.target(), "beta", List.of(), request.count(), 0);
        }
        return new PingReport(request.target(), "beta", List.of(
                new PingReport.Reply(request.firstSeq(), 1.25, PathClass.DIRECT, "203.0.113.9:51821", null)),
                request.count(), 1);
    }

    private LogReport log(LogRequest request) throws ControlException {
        note("log " + request.lines() + " " + request.level());
        return new LogReport(LOG);
    }

    @Override
    public LogFeed follow(LogRequest request) throws ControlException {
        note("follow " + request.lines() + " " + request.level());
        BlockingQueue<LogLine> waiting = new LinkedBlockingQueue<>(LOG);
        return new LogFeed() {
            @Override
            public LogLine next() throws InterruptedException {
                return waiting.take();
            }

            @Override
            public void close() {
                asked.add("unfollow");
            }
        };
    }

    private ReloadReport reload() throws ControlException, InterruptedException {
        note("reload");
        CountDownLatch opened = gate;
        if (opened != null) {
            opened.await();
            asked.add("reloaded");
        }
        return reload;
    }

    private InviteReport invite(InviteRequest request) {
        asked.add("invite " + request);
        return new InviteReport("meshd://token", "abcdefgh", request.name(),
                request.prefixes().stream().map(Object::toString).toList(), request.relay(), THEN,
                List.of("198.51.100.1:51821"), request.trustSeconds());
    }

    private InvitationsReport invitations() {
        asked.add("invitations");
        return new InvitationsReport(List.of(
                new InvitationsReport.Entry("abcdefgh", Invited.State.OPEN, null, List.of(), false, THEN,
                        THEN, null, null, null, null, 1, 0, List.of(), List.of(), false, 0),
                new InvitationsReport.Entry("bcdefghi", Invited.State.USED, "beta", List.of("10.42.1.0/24"),
                        true, THEN, THEN, "beta", "b".repeat(52), THEN, "meshd trust 'ssh-ed25519 AAAA beta'", 1, 1,
                        List.of("beta"), List.of(), false, 0)));
    }

    private InvitationsReport cancelInvitation(String target) {
        asked.add("cancel " + target);
        return new InvitationsReport(List.of());
    }

    private ReloadReport plan(PlanRequest request) throws ControlException {
        note("plan " + request.config() + " " + request.trust() + " " + request.from() + " " + request.to());
        return reload;
    }

    private MeetReport meet(List<HostPort> stunServers) throws ControlException {
        note("meet " + stunServers);
        return new MeetReport(List.of("203.0.113.7:51821", "192.168.1.7:51821"), false);
    }

    private AdmitReport admit(String answer) throws ControlException {
        note("admit " + answer);
        return new AdmitReport("beta", ADMITTED);
    }

    private Map<String, Object> startNetwork(String name) throws ControlException {
        note("start_network " + name);
        return Map.of("ready", "ready: " + name);
    }

    @Override
    public void stop() {
        asked.add("stop");
    }

    private void note(String request) throws ControlException {
        asked.add(request);
        if (late.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            throw new ControlException(ControlException.Code.TIMEOUT, "the daemon did not answer in time: try again");
        }
        ControlException wanted = failure;
        if (wanted != null) {
            throw wanted;
        }
        RuntimeException broken = fault;
        if (broken != null) {
            throw broken;
        }
    }
}
