package io.meshd.daemon.runtime;

import io.meshd.control.AdministratorRequest;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DecideRequest;
import io.meshd.control.DeviceRequest;
import io.meshd.control.HistoryRequest;
import io.meshd.control.InviteRequest;
import io.meshd.control.LogRequest;
import io.meshd.control.MoveRequest;
import io.meshd.control.PingRequest;
import io.meshd.control.PlanRequest;
import io.meshd.control.PolicyRequest;
import io.meshd.control.ReloadReport;
import io.meshd.control.StatusReport;
import io.meshd.control.TakeoverRequest;
import io.meshd.control.TrustReport;
import io.meshd.control.server.LogFeed;
import io.meshd.control.server.NodeControl;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.https.HttpsService;
import io.meshd.daemon.trust.DecisionHandler;
import io.meshd.daemon.trust.DeviceHandler;
import io.meshd.daemon.trust.KeyRenewalHandler;
import io.meshd.daemon.trust.PolicyHandler;
import io.meshd.daemon.trust.TakeoverHandler;
import io.meshd.daemon.trust.TrustService;
import io.meshd.daemon.wake.WakeService;
import java.util.Map;

/** The table that passes each request of the control socket to the part that answers it. */
final class ControlHandler implements NodeControl {
    private final DaemonContext context;
    private final Parts parts;
    private final FurtherNetworks further;
    private final NodeReports reports;
    private final DecisionHandler decisions;

    ControlHandler(DaemonContext context, Parts parts, FurtherNetworks further) {
        this.context = context;
        this.parts = parts;
        this.further = further;
        this.reports = parts.get(NodeReports.class);
        this.decisions = new DecisionHandler(parts.get(TrustService.class), context.node());
    }

    @Override
    public Object answer(ControlRequest request) throws ControlException, InterruptedException {
        try {
            return pass(request);
        } catch (ControlException e) {
            throw parts.get(TakeoverHandler.class).withOfflineAdministrators(e);
        }
    }

    private Object pass(ControlRequest request) throws ControlException, InterruptedException {
        TrustService trust = parts.get(TrustService.class);
        InvitationService invitations = parts.get(InvitationService.class);
        return switch (request) {
            case ControlRequest.Simple simple -> answer(simple);
            case ControlRequest.Why(String peer) -> parts.get(PingService.class).why(peer);
            case ControlRequest.Wake(String peer) -> parts.get(WakeService.class).wake(peer);
            case ControlRequest.Sites(var looker) -> parts.get(HttpsService.class).sites(looker);
            case ControlRequest.Members members -> parts.get(MembersService.class).members(members);
            case PingRequest ping -> parts.get(PingService.class).ping(ping);
            case LogRequest log -> context.logging().logBuffer().last(log);
            case HistoryRequest history -> parts.get(HistoryService.class).history(history);
            case AdministratorRequest change -> decisions.administrators(change);
            case TakeoverRequest takeover ->
                parts.get(TakeoverHandler.class).takeOver(takeover, parts.get(ReachabilityCheck.class).ownAddresses());
            case MoveRequest move -> parts.get(TakeoverHandler.class).move(move, invitations.handler());
            case DecideRequest review when review.action() == DecideRequest.Action.REVIEW -> decisions.review(review);
            case DecideRequest decision -> decisions.decide(decision);
            case DeviceRequest device -> DeviceHandler.answer(device, trust);
            case PolicyRequest why when why.action() == PolicyRequest.Action.WHY ->
                reports.withLimits(why.words(), new PolicyHandler(trust, decisions).why(why.words()));
            case PolicyRequest policy -> new PolicyHandler(trust, decisions).answer(policy);
            case ControlRequest.DecisionLogs(var host) -> decisions.decisions(host);
            case InviteRequest invite -> invitations.invite(invite);
            case ControlRequest.CancelInvitation(String target, boolean removesHosts) ->
                invitations.handler().cancel(target, removesHosts);
            case ControlRequest.Meet(var servers) -> invitations.meet(servers);
            case ControlRequest.Admit(String answer) -> invitations.admit(answer);
            case PlanRequest plan -> parts.get(TrustUpdates.class).plan(plan);
            case ControlRequest.RenewKey renew -> parts.get(KeyRenewalHandler.class).renew(renew);
            case ControlRequest.StartNetwork(String name) -> Map.of("ready", further.begin(name));
        };
    }

    private Object answer(ControlRequest.Simple request) throws ControlException, InterruptedException {
        return switch (request) {
            case STATUS -> status();
            case PEERS -> reports.ask(reports::peers);
            case ROUTES -> reports.ask(reports::routes);
            case EXITS -> reports.ask(reports::exits);
            case SESSIONS -> reports.ask(NodeReports::sessions);
            case COUNTERS -> reports.ask(reports::counters);
            case WATCH -> reports.ask(reports::watch);
            case SNAPSHOT -> reports.snapshot();
            case NETCHECK -> parts.get(ReachabilityCheck.class).netcheck();
            case RELOAD -> reload();
            case INVITATIONS -> parts.get(InvitationService.class).handler().invitations();
            case TRUST_ENTRIES -> TrustReport.of(parts.snapshot().setup().store().entries());
            case READINESS -> parts.get(ReadinessCheck.class).look();
            case CERTIFICATES -> parts.get(HttpsService.class).certificates();
            case TRY_SITES -> parts.get(HttpsService.class).trySites();
            case NEW_ROOT -> parts.get(HttpsService.class).newRoot();
            // The server calls stop() when the client has this answer.
            case STOP -> Map.of("stopping", true);
        };
    }

    StatusReport status() throws ControlException, InterruptedException {
        return reports.ask(reports::status).with(further.statuses());
    }

    /** Reads everything again, applies all changes or none, and waits until all parts have followed. */
    ReloadReport reload() throws ControlException, InterruptedException {
        try (var _ = context.notifier().reloading()) {
            ReloadReport report = parts.get(TrustUpdates.class).reload();
            for (Part part : parts.all()) {
                part.awaitReload();
            }
            return report;
        }
    }

    @Override
    public LogFeed follow(LogRequest request) throws ControlException {
        return context.logging().logBuffer().follow(request);
    }

    @Override
    public void stop() {
        context.stopping().countDown();
    }
}
