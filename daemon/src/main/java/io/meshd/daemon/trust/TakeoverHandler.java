package io.meshd.daemon.trust;

import io.meshd.control.ControlException;
import io.meshd.control.Delivery;
import io.meshd.control.MoveRequest;
import io.meshd.control.TakeoverRequest;
import io.meshd.control.trust.MoveReport;
import io.meshd.control.trust.TakeoverPreview;
import io.meshd.control.trust.TakeoverReport;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Digests;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.Warning;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.MoveCommands;
import io.meshd.trust.TakeoverCommands;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.SignedLog;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.RootChoice;
import io.meshd.trust.replay.Roster;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers the requests with which a mesh gets a new administrator in place of a lost one. Thread-safe. */
public final class TakeoverHandler implements Part {
    private static final long LOOK_MILLIS = 100;
    private static final int LOOKS_PER_CONNECT = 20;
    private static final long NODE_MILLIS = 3_000;

    private final TrustService trust;
    private final NodeLink link;
    private final Supplier<Snapshot> snapshot;
    private final DecisionHandler decisions;

    public TakeoverHandler(TrustService trust, NodeLink link, Supplier<Snapshot> snapshot) {
        this.trust = trust;
        this.link = link;
        this.snapshot = snapshot;
        this.decisions = new DecisionHandler(trust, link);
    }

    // On the new administrator.

    public TakeoverReport takeOver(TakeoverRequest request, List<InetSocketAddress> ownAddresses)
            throws ControlException, InterruptedException {
        // Members that are online may have later decisions.
        Delivery before = decisions.delivery();
        Set<PublicKey> online = request.force() ? Set.of() : online((_, _) -> true);
        Set<PublicKey> moved = request.force()
                ? Set.of()
                : online((node, peer) -> node.exchanges().offersOtherLog(peer, trust.formerLogs()));
        boolean goesBack = request.action() == TakeoverRequest.Action.FORMER;
        boolean onlyInvites = goesBack || request.action() == TakeoverRequest.Action.INVITATION;
        Step step = trust.command((keeper, local) -> {
            TakeoverCommands commands = new TakeoverCommands(keeper, local, request.basis());
            if (request.action() == TakeoverRequest.Action.UPDATE) {
                commands.update();
                return Step.NONE;
            }
            // If the lost mesh came from a takeover too, a thief can make it seem this host's by an appointment.
            boolean isConfirmed = request.action() == TakeoverRequest.Action.BEGIN && request.basis() != null;
            return isConfirmed || (keeper.meshes().takenOver() == null && !onlyInvites)
                    ? begin(request, online, moved, commands, local)
                    : Step.NONE;
        });
        Delivery delivery = (onlyInvites || request.action() == TakeoverRequest.Action.PREVIEW)
                ? before
                : decisions.delivery();
        return trust.ask((keeper, local) -> {
            LoggedMesh mesh = onlyInvites ? keeper.meshes().movedTo() : keeper.meshes().takenOver();
            TakeoverCommands commands = new TakeoverCommands(keeper, local);
            List<String> missed = commands.missed();
            TakeoverCommands.Preview update = request.forUpdate() && !missed.isEmpty()
                    ? commands.previewUpdate()
                    : null;
            return new TakeoverReport(
                    mesh == null
                            ? null
                            : token(goesBack ? mesh.lineage().former().getFirst() : mesh.log().founders(),
                                    ownAddresses),
                    step.removed(), missed, delivery,
                    update == null ? step.preview() : TakeoverPreview.of(update.basis(), List.of(), update.access()),
                    commands.untrustedMembers());
        });
    }

    /** The names of those whom a takeover removes, and its preview unless it has happened. */
    private record Step(List<String> removed, @Nullable TakeoverPreview preview) {
        static final Step NONE = new Step(List.of(), null);
    }

    private Set<PublicKey> online(BiPredicate<MeshNode, PublicKey> which)
            throws ControlException, InterruptedException {
        return link.ask((node, now) -> node.neighbours(now).stream().filter(TakeoverHandler::isOnline)
                .map(view -> view.grant().key()).filter(Objects::nonNull).filter(key -> which.test(node, key))
                .collect(Collectors.toSet()));
    }

    private static boolean isOnline(NeighbourView view) {
        return view.state() == MemberState.ALIVE;
    }

    private static Step begin(TakeoverRequest request, Set<PublicKey> online, Set<PublicKey> moved,
            TakeoverCommands commands, LocalTrust local) throws DecisionRefused {
        LoggedMesh source = commands.source();
        Set<PublicKey> lost = source.roster().administrators();
        for (PublicKey key : lost) {
            if (online.contains(key)) {
                throw new DecisionRefused("the administrator " + name(source, key) + " is online, or was a moment ago. "
                        + "To make this host an administrator too, run `meshd admin add " + local.host().facts().name()
                        + "` there. If " + name(source, key) + " is stolen or lost for good, add --force");
            }
        }
        PublicKey ahead = moved.stream().filter(key -> source.roster().is(key, Roster.State.IN)).findAny().orElse(null);
        if (ahead != null) {
            throw new DecisionRefused(name(source, ahead)
                    + " seems to follow a new administrator already, and a second "
                    + "takeover would split the mesh. Run `meshd admin takeover --invitation` there, and `meshd join` "
                    + "here. To take over anyway, add --force");
        }
        List<String> removed = Stream.concat(lost.stream().map(key -> name(source, key)),
                TakeoverCommands.devices(source, lost).stream().map(Statement.Device::name)).toList();
        if (request.action() == TakeoverRequest.Action.BEGIN) {
            commands.takeOver(new SecureRandom());
            return new Step(removed, null);
        }
        TakeoverCommands.Preview preview = commands.preview();
        return new Step(removed, TakeoverPreview.of(preview.basis(), preview.decisions(), preview.access()));
    }

    private static String name(LoggedMesh mesh, PublicKey key) {
        Roster.Host host = mesh.roster().host(key);
        return host == null ? TrustText.shortName(key) : host.name();
    }

    /** It admits nobody, so it needs no secret. It never expires, because a member may be offline for months. */
    private String token(Founders log, List<InetSocketAddress> ownAddresses) {
        Snapshot now = snapshot.get();
        Identity guest = Identity.ofSeed(Digests.sha256(log.encode().toArray()));
        Invitation invitation = new Invitation(now.identity().publicKey(), guest.publicKey(),
                now.config().node().networkId(), now.config().node().name(), List.of(), false, List.of(), "", List.of(),
                false, Invitation.EXPIRES_MAX,
                ownAddresses.stream().limit(Invitation.ENDPOINTS_MAX).map(InvitationText::place).toList());
        return InvitationToken.ofTakeover(now.identity(), guest, invitation, log.encode()).text();
    }

    /** Names the members that are online and have not moved, or that say that they have. Node thread. */
    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> neighbours) {
        if (!trust.hasTakenOver()) {
            return claims(node, neighbours);
        }
        List<String> names = neighbours.stream().filter(TakeoverHandler::isOnline).map(NeighbourView::grant)
                .filter(grant -> grant.key() != null && node.exchanges().followsFormerLog(grant.key()))
                .map(PeerGrant::name).toList();
        return names.isEmpty()
                ? List.of()
                : List.of(Warning.of(WarningCode.TRUST,
                        "the decisions of this host do not apply on hosts that have not moved since the "
                                + "takeover: " + TrustText.names(names) + ". `meshd admin takeover` prints the command "
                                + "to run there"));
    }

    /** Any member can offer another log, so this is no more than its word. */
    private List<Warning> claims(MeshNode node, Collection<NeighbourView> neighbours) {
        Snapshot now = snapshot.get();
        List<PeerGrant> offering = neighbours.stream().filter(TakeoverHandler::isOnline).map(NeighbourView::grant)
                .filter(grant -> grant.key() != null && now.parties().member(grant.key()) != null
                        && node.exchanges().offersOtherLog(grant.key(), trust.formerLogs()))
                .toList();
        if (offering.isEmpty()) {
            return List.of();
        }
        // The log that a member begins with its first invitation of its own is never that of a takeover.
        Set<Long> ordinary = Stream.concat(trust.formerLogs().stream(),
                neighbours.stream().flatMap(peer -> Stream.ofNullable(peer.grant().key()))
                        .map(key -> SignedLog.idOf(Founders.of(key))))
                .collect(Collectors.toSet());
        List<String> names = offering.stream()
                .filter(grant -> grant.key() != null && node.exchanges().offersOtherLog(grant.key(), ordinary))
                .map(PeerGrant::name).toList();
        return names.isEmpty()
                ? List.of()
                : List.of(Warning.of(WarningCode.TAKEOVER_CLAIM, TrustText.names(names)
                        + (names.size() == 1 ? " claims" : " claim") + " that the mesh has a new administrator after a "
                        + "takeover, which this host does not follow. This host cannot check that claim: confirm it with "
                        + "the mesh's owner. If it is true, the owner has the command to run here"));
    }

    // On the other members.

    /** Adds to a refusal that sends the operator to an administrator if none is online. */
    public ControlException withOfflineAdministrators(ControlException refusal)
            throws ControlException, InterruptedException {
        if (!(refusal.getCause() instanceof DecisionRefused cause && cause.needsAdministrator())
                || !Collections.disjoint(trust.administrators(), online((_, _) -> true))) {
            return refusal;
        }
        return new ControlException(refusal.code(), refusal.getMessage() + ". No administrator is online now. If none "
                + "will return, restore a backup of one, or see `meshd help admin takeover`");
    }

    /** One at a time, because the keeper fetches one log. */
    public synchronized MoveReport move(MoveRequest request, InvitationHandler invitations)
            throws ControlException, InterruptedException {
        boolean wasAdministrator = trust.map().isAdministrator();
        MoveReport report;
        try {
            fetch(request);
            report = trust.command((keeper, local) -> move(request, new MoveCommands(keeper, local)));
        } finally {
            trust.command((keeper, local) -> {
                new MoveCommands(keeper, local).end();
                return true;
            });
        }
        if (wasAdministrator && !trust.map().isAdministrator()) {
            invitations.cancelAll();
        }
        boolean _ = trust.awaitApplied(NODE_MILLIS);
        return report;
    }

    private void fetch(MoveRequest request) throws ControlException, InterruptedException {
        long endNanos = System.nanoTime() + MoveRequest.FETCH_MAX.toNanos();
        MoveCommands.State state = trust.command((keeper, local) -> {
            MoveCommands commands = new MoveCommands(keeper, local);
            commands.fetch(request.inviter(), request.log());
            return commands.state();
        });
        for (int look = 0; (state == MoveCommands.State.FETCHING || state == MoveCommands.State.COMPARING)
                && System.nanoTime() - endNanos < 0; look++) {
            if (look % LOOKS_PER_CONNECT == 0 && trust.awaitApplied(NODE_MILLIS)) {
                connect(request);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            state = trust.ask((keeper, local) -> new MoveCommands(keeper, local).state());
        }
    }

    private void connect(MoveRequest request) throws ControlException, InterruptedException {
        link.ask((node, now) -> {
            if (node.neighbours(now).stream()
                    .anyMatch(view -> request.inviter().equals(view.grant().key()) && !view.hasSession())) {
                node.connect(now, request.inviter());
                request.endpoints().stream().map(place -> HostPort.parseEndpoint(place.toString()))
                        .filter(Objects::nonNull)
                        .forEach(at -> node.connect(now, request.inviter(), new Endpoint.Direct(at)));
            }
            return true;
        });
    }

    private static MoveReport move(MoveRequest request, MoveCommands commands) throws DecisionRefused {
        MoveCommands.State state = commands.state();
        if (state == MoveCommands.State.FETCHING || state == MoveCommands.State.UNRELATED) {
            return new MoveReport(state, List.of(), List.of(), List.of(), false, false, null, null);
        }
        List<String> administrators = commands.next().roster().administrators().stream()
                .map(key -> Objects.requireNonNullElse(commands.knownName(key), "UNKNOWN HOST") + " ("
                        + key.fingerprint() + ")")
                .toList();
        if (state == MoveCommands.State.MOVED) {
            return new MoveReport(state, administrators, List.of(), List.of(), false, false, null, null);
        }
        LoggedMesh present = Objects.requireNonNull(commands.present());
        List<String> missed = commands.missed();
        boolean canUpdate = commands.canUpdate();
        MoveCommands.Result result = request.action() == MoveRequest.Action.PREVIEW
                ? null
                : commands.move(request.action() == MoveRequest.Action.FORCE,
                        Objects.requireNonNullElseGet(request.basis(), commands::basis), request.isSecondQuestion());
        boolean hasMoved = result != null && result.hasMoved();
        return new MoveReport(hasMoved ? MoveCommands.State.MOVED : state, administrators,
                present.roster().administrators().stream().map(key -> name(present, key)).toList(), missed, canUpdate,
                RootChoice.of(present.replay()).root() != null,
                hasMoved ? null : TakeoverPreview.of(commands.basis(), List.of(), commands.access()),
                result == null ? null : new MoveReport.Later(result.later(), result.untrusted(), result.reopened()));
    }
}
