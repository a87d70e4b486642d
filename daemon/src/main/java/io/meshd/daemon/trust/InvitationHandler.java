package io.meshd.daemon.trust;

import io.meshd.config.Invitations;
import io.meshd.config.Invited;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.AdmitReport;
import io.meshd.control.ControlException;
import io.meshd.control.InvitationsReport;
import io.meshd.control.InviteReport;
import io.meshd.control.InviteRequest;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Bytes;
import io.meshd.identity.Expiry;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustLine;
import io.meshd.nat.AddressScope;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.rendezvous.InvitationSlots;
import io.meshd.node.core.MeshNode;
import io.meshd.node.state.Admissions;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.MeetingAnswer;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.Admission;
import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.earlier.Decisions;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.replay.Fleet;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates invitations and admits the hosts that use them. Thread-safe, one request at a time.
 *
 * <p>The admission is saved before the newcomer is told. If that is interrupted, the same key may ask again until the
 * invitation expires.
 */
public final class InvitationHandler {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");

    private final Home home;
    private final InstantSource clock;
    private final NodeLink link;
    private final EventLog log;
    private final TrustService trust;
    private final Supplier<Snapshot> snapshot;
    private final TrustService.BackgroundExecutor background;
    private final Invitations invitations;
    /** Why the invitations could not be read at the start; null if they could. */
    private final @Nullable String unread;
    /** The present warning about the newcomer of each invitation, by the guest's key. */
    private final Map<PublicKey, String> warned = new HashMap<>();

    /** The subject of a guest's request. It has the newcomer only if the invitation is reusable. */
    private record Request(PublicKey guest, @Nullable PublicKey newcomer) {}

    /** Reads the saved invitations. */
    public InvitationHandler(Home home, InstantSource clock, NodeLink link, EventLog log, TrustService trust,
            Supplier<Snapshot> snapshot, TrustService.BackgroundExecutor background) {
        this.home = home;
        this.clock = clock;
        this.link = link;
        this.log = log;
        this.trust = trust;
        this.snapshot = snapshot;
        this.background = background;
        this.invitations = Invitations.asFarAsReadable(home);
        this.unread = invitations.problem();
        if (unread != null) {
            log.warning(WarningCode.TRUST, unread);
        }
        trust.invitations(invitations.all());
    }

    /** Tells the node which guests to answer. */
    public synchronized void open() {
        trust.invitations(invitations.all());
        List<PublicKey> guests = invitations.answered(clock.instant()).stream().map(Invited::guest).toList();
        List<Admissions.Expected> unexpired = invitations.unexpired(clock.instant()).stream()
                .map(one -> new Admissions.Expected(one.guest(), one.expires())).toList();
        link.admissions(all -> all.withGuests(guests).withByContacts(unexpired));
        offerInDht();
    }

    private void offerInDht() {
        Instant moment = clock.instant();
        List<InvitationSlots.Offered> offered = invitations.byDht(moment).stream()
                .map(one -> new InvitationSlots.Offered(one.guest(),
                        one.created().getEpochSecond(), one.expires().getEpochSecond(), one.isOpen(moment)))
                .toList();
        link.admissions(all -> all.withByDht(Admissions.Source.SINGLE, offered));
    }

    /** Takes over what the log says about open invitations, which a restored backup does not know. */
    private void followLog(HostCommands hosts) throws IOException {
        Instant now = clock.instant();
        for (Replay decided : hosts.logs()) {
            for (Invited one : invitations.all().stream().filter(invited -> invited.isOpen(now)).toList()) {
                LogEntry use = decided.use(one.guest());
                if (decided.isCancelled(one.guest())) {
                    invitations.cancel(one, now);
                } else if (use != null && use.change() instanceof Change.Admit admit) {
                    invitations.use(one, new Invited.Use(admit.host(), admit.facts().name(), use.decision().time()));
                }
            }
        }
    }

    /**
     * The names that a newcomer cannot have, apart from those in trust entries.
     *
     * @param invited the name in the newcomer's invitation, which other open invitations may have too; else empty
     */
    private TakenNames names(LocalTrust local, String invited) {
        TakenNames names = local.names();
        invitations.all().stream().filter(one -> one.isOpen(local.now())).map(Invited::name)
                .filter(name -> !name.isEmpty() && !name.equals(invited)).forEach(name -> names.add(name, null));
        return names;
    }

    /** The addresses at which this node may be reached, best first. Node thread only. */
    public static List<InetSocketAddress> ownAddresses(MeshNode node, long nowNanos) {
        Set<InetSocketAddress> places = new LinkedHashSet<>(node.inspection().ownEndpoints().forRecord(nowNanos));
        for (OwnEndpoint own : node.inspection().ownEndpoints().all(nowNanos)) {
            if (AddressScope.of(own.endpoint()) != AddressScope.USELESS) {
                places.add(own.endpoint());
            }
        }
        return List.copyOf(places);
    }

    /** Whether this key was untrusted here or removed from the mesh. True if that is unknown, so that nobody gets in. */
    public boolean isEnded(PublicKey key) {
        try {
            return trust.ask((keeper, local) -> trust.ended(local).containsKey(key)
                    || keeper.meshes().is(key, Roster.State.REMOVED) || keeper.meshes().is(key, Roster.State.ON_HOLD));
        } catch (ControlException _) {
            // The operator has a warning about the file.
            trust.settleSoon();
            return true;
        }
    }

    /** Creates an invitation without contacts. */
    public InviteReport invite(InviteRequest request, @Nullable Meeting meeting, List<InetSocketAddress> ownAddresses)
            throws ControlException {
        return invite(request, Identity.generate(new SecureRandom()), new Ways(ownAddresses, List.of(), meeting, null));
    }

    /** How the newcomer can reach this host. {@code meeting} and {@code dht} are null if they are not used. */
    public record Ways(List<InetSocketAddress> ownAddresses, List<Contact> contacts, @Nullable Meeting meeting,
            @Nullable DhtHint dht) {}

    /** Creates an invitation with a new {@code guest}, and saves it before anybody can use it. */
    public synchronized InviteReport invite(InviteRequest request, Identity guest, Ways ways) throws ControlException {
        return trust.command((keeper, local) -> {
            Mesh mesh = keeper.meshes().home();

            // Other members would not admit the newcomer that they forward.
            List<Contact> following = ways.contacts.stream()
                    .filter(contact -> mesh != null && mesh.roster().administrators().contains(local.host().key())
                            && mesh.roster().is(contact.key(), Roster.State.IN))
                    .toList();
            Snapshot now = snapshot.get();
            try {
                Invitation invitation = InvitationText.of(now, request, ways.meeting, ways.ownAddresses,
                        guest.publicKey(),
                        local.now());
                // Only an existing directory is watched. With it, this node trusts a newcomer before the newcomer's
                // daemon connects.
                AtomicFile.makeDirectory(home.admittedTrust(), home.access());
                InviteReport report = request.isReusable()
                        ? InvitationText.report(
                                new FleetHandler(keeper, local).invite(now, request, invitation, guest, following,
                                        trust.groupsFor(guest.publicKey(), null, request.groups(), local), ways.dht),
                                request.trustSeconds())
                        : InvitationText.report(
                                InvitationToken.issue(now.identity(), guest, invitation, null, ways.dht)
                                        .through(now.identity(), following),
                                inviteOne(request, invitation, ways.dht != null, keeper, local));
                if (request.isByDht() && new PolicyCommands(keeper, local).isAdministrator()) {
                    boolean _ = new HostCommands(keeper, local).useDht(true);
                }
                return report;

            } finally {
                guest.destroy();
            }
        });
    }

    /** Returns for how long the newcomer is admitted; 0 for no end. */
    private int inviteOne(InviteRequest request, Invitation invitation, boolean isByDht, TrustKeeper keeper,
            LocalTrust local)
            throws ControlException, DecisionRefused, IOException {
        Snapshot now = snapshot.get();
        PublicKey guest = invitation.guest();
        TakenNames names = names(local, invitation.name());
        Admission admission = local.admission(names, trust.ended(local));
        Instant made = clock.instant();
        Instant expires = Instant.ofEpochSecond(invitation.expiresSeconds());
        if (now.trust().peers().size() >= Decisions.NODES_MAX) {
            throw new ControlException(ControlException.Code.FAILED, "this host trusts " + Decisions.NODES_MAX
                    + " peers, the maximum: untrust those that are gone");
        }
        if (invitations.all().stream().filter(one -> one.isOpen(made)).count() >= Invitations.OPEN_MAX) {
            throw new ControlException(ControlException.Code.FAILED, Invitations.OPEN_MAX
                    + " invitations are open, the maximum: cancel some of those in `meshd invite list`");
        }
        requirePossibleName(names, request.name(), guest, now.config().node().name());
        requireFree(admission, request, guest, made);
        HostCommands hosts = new HostCommands(keeper, local);
        Roster.Host replaced = request.replaces() ? hosts.replaceable(invitation.name()) : null;
        int trustSeconds = request.trustSeconds() > 0 || replaced == null
                ? request.trustSeconds()
                : secondsLeft(replaced, made);
        hosts.invite(new Change.Invite(guest, invitation.name(), expires), trustSeconds > 0,
                trust.groupsFor(guest, request.name(), request.groups(), local), replaced);

        try {
            invitations.add(new Invited(guest, invitation.name(), request.prefixes(), request.relay(), made, expires,
                    null, null, trustSeconds, isByDht), made);
        } catch (IOException e) {
            throw failed("cannot save the invitation", e);
        }
        if (unread != null) {
            log.resolved(unread);
        }
        open();
        return trustSeconds;
    }

    /** A new machine gets no more time than the former one had. */
    private static int secondsLeft(Roster.Host replaced, Instant now) throws DecisionRefused {
        Instant end = replaced.admitted().expires();
        if (replaced.admitted().isExpired(now)) {
            throw new DecisionRefused(
                    replaced.name() + " has expired: say with --for how long the new machine gets access");
        }
        return end == null ? 0 : Math.clamp(Duration.between(now, end).toSeconds(), 1, Integer.MAX_VALUE);
    }

    /**
     * Refuses a name that no newcomer can have. The name of a peer is possible, because that peer may join again.
     *
     * @param own the name of this host
     */
    private static void requirePossibleName(TakenNames names, @Nullable String name, PublicKey guest, String own)
            throws ControlException {
        String conflict = name == null || (names.isUsed(name, guest) && !name.equals(own))
                ? null
                : names.conflict(name, guest);
        if (conflict != null) {
            throw new ControlException(ControlException.Code.INVALID_ARGUMENT, conflict + ": choose another --name");
        }
    }

    /**
     * Refuses prefixes that are taken. The guest's key stands for the newcomer's, which is not known yet. A name that
     * is taken is no reason to refuse.
     */
    private void requireFree(Admission admission, InviteRequest request, PublicKey guest, Instant made)
            throws ControlException {
        String name = request.name() == null ? "newcomer" : request.name();
        if (admission.judge(Admission.Wanted.peer(guest, name, request.prefixes(),
                request.relay()), made) instanceof Admission.Contradicts(var _, String message)) {
            throw new ControlException(ControlException.Code.INVALID_ARGUMENT,
                    message + ": choose another --prefix");
        }
        for (Invited other : invitations.all()) {
            if (!other.isOpen(made)) {
                continue;
            }
            for (Prefix prefix : request.prefixes()) {
                if (other.prefixes().stream().anyMatch(prefix::overlaps)) {
                    throw new ControlException(ControlException.Code.INVALID_ARGUMENT, prefix
                            + " overlaps a prefix of the invitation " + other.id() + ": choose another --prefix, or "
                            + "run: meshd invite cancel " + other.id());
                }
            }
        }
    }

    private static ControlException failed(String what, IOException cause) {
        ControlException failure = new ControlException(ControlException.Code.FAILED,
                what + ": " + FileException.line(cause));
        failure.initCause(cause);
        return failure;
    }

    /** Lists the invitations and their states. */
    public synchronized InvitationsReport invitations() throws ControlException {
        return trust.ask((keeper, local) -> {
            followLog(new HostCommands(keeper, local));
            Function<PublicKey, List<String>> groups = new PolicyCommands(keeper, local).invitedGroups();
            return new InvitationsReport(Stream.concat(
                    invitations.all().stream()
                            .map(one -> InvitationsReport.Entry.of(one, groups.apply(one.guest()),
                                    key -> keeper.meshes().is(key, Roster.State.REMOVED), local.now())),
                    new FleetHandler(keeper, local).entries().stream())
                    .sorted(Comparator.comparing(InvitationsReport.Entry::created)).toList());
        });
    }

    /** Cancels all open invitations, because this host gives up its key or its mesh. */
    synchronized void cancelAll() throws ControlException {
        for (Invited one : invitations.all()) {
            if (one.isOpen(clock.instant())) {
                InvitationsReport _ = cancel(one.guest().peerId());
            }
        }
    }

    /** Cancels an invitation of either kind. Only a reusable one can take its hosts with it. */
    public synchronized InvitationsReport cancel(String target, boolean removesHosts) throws ControlException {
        List<InvitationsReport.Entry> reusable = trust.command((keeper, local) -> {
            FleetHandler fleets = new FleetHandler(keeper, local);
            List<Fleet> meant = fleets.find(target);
            return meant.size() == 1 && target.length() >= Invited.ID_CHARACTERS - 2
                    ? List.of(fleets.cancel(meant.getFirst(), removesHosts))
                    : List.of();
        });
        return reusable.isEmpty() ? cancel(target) : new InvitationsReport(reusable);
    }

    /** Cancels an invitation for one host. */
    public synchronized InvitationsReport cancel(String target) throws ControlException {
        // After a restore, only the log knows that the invitation was used.
        Instant now = trust.ask((keeper, local) -> {
            followLog(new HostCommands(keeper, local));
            return clock.instant();
        });
        List<Invited> meant = invitations.all().stream().filter(one -> one.guest().peerId().startsWith(target)
                && target.length() >= Invited.ID_CHARACTERS - 2).toList();
        if (meant.isEmpty()) {
            meant = invitations.all().stream().filter(one -> one.name().equals(target) && one.isOpen(now)).toList();
            if (meant.size() > 1) {
                List<InvitationsReport.Entry> all = new ArrayList<>();
                for (Invited one : meant) {
                    all.addAll(cancel(one.guest().peerId()).invitations());
                }
                return new InvitationsReport(all);
            }
        }
        if (meant.size() != 1) {
            throw new ControlException(ControlException.Code.NOT_FOUND, (meant.isEmpty()
                    ? "there is no invitation " + target
                    : target + " is the beginning of several IDs") + ": see `meshd invite list`");
        }
        Invited one = meant.getFirst();
        switch (one.state(now)) {
            case OPEN -> {}
            case CANCELLED -> {
                return InvitationsReport.of(meant, now);
            }
            case EXPIRED -> throw new ControlException(ControlException.Code.FAILED,
                    "the invitation " + one.id() + " has already expired");
            case USED -> throw new ControlException(ControlException.Code.FAILED, "the invitation " + one.id()
                    + " was already used: to end the trust in the new host, run: meshd untrust "
                    + Objects.requireNonNull(one.use()).name());
        }
        try {
            invitations.cancel(one, now);
        } catch (IOException e) {
            throw failed("cannot cancel the invitation", e);
        }
        trust.command((keeper, local) -> {
            new HostCommands(keeper, local).cancel(one.guest());
            return true;
        });
        resolve(one.guest());
        offerInDht();
        return InvitationsReport.of(List.of(Objects.requireNonNull(invitations.of(one.guest()))), now);
    }

    /**
     * Handles a guest's request for a newcomer, whose signature is verified. Called on the node thread; another thread
     * handles the files.
     */
    public void joining(PublicKey guest, Frame.Join join) {
        background.execute(new Request(guest, trust.isReusable(guest) ? join.newcomer() : null), () -> {
            Frame answer = decide(guest, join);
            if (answer != null) {
                link.offer((node, now) -> node.answer(now, guest, join, answer));
            }
        });
    }

    /**
     * Admits a newcomer that cannot reach this host, by the line that the operators have passed on. Then both hosts
     * contact each other.
     *
     * @param ours the addresses of this host; null if they are unknown
     */
    public AdmitReport admit(String line, @Nullable Meeting ours) throws ControlException {
        PublicKey self = snapshot.get().identity().publicKey();
        MeetingAnswer answer = MeetingAnswer.read(line);
        if (answer == null) {
            throw new ControlException(ControlException.Code.INVALID_ARGUMENT,
                    "this line is incomplete or damaged: copy the whole line " + MeetingAnswer.SCHEME
                            + "… of `meshd join`");
        }
        Frame.Join join = answer.join();
        if (answer.proof() == null) {
            throw new ControlException(ControlException.Code.FAILED,
                    "this line does not prove that its host was invited, because that host or the invitation is from "
                            + "an older version of meshd: update meshd on that host, and create another invitation "
                            + "with `meshd invite --meet`");
        }
        if (KeyCheck.weakness(join.newcomer()) != null || !JoinStatement.verify(join, answer.guest(), self)
                || !answer.isProven(self)) {
            throw new ControlException(ControlException.Code.NOT_FOUND,
                    "this line answers an invitation of another host, or was changed: copy it again from the new host");
        }
        HostPort place = ours == null ? answer.meeting().places().getFirst() : answer.meeting().placeFor(ours);
        return switch (decide(answer.guest(), join, place)) {
            case Frame.Welcome welcome -> new AdmitReport(welcome.name(), join.newcomer().peerId());
            case Frame.JoinRefused(JoinRefusal reason, String detail) ->
                throw new ControlException(ControlException.Code.FAILED, "the new host " + join.name()
                        + " is refused, because " + InvitationText.of(reason)
                        + (detail.isEmpty() ? "" : " (" + detail + ")")
                        + ": see `meshd invite list` and the log");
            case null, default -> throw new ControlException(ControlException.Code.NOT_FOUND,
                    "the invitation that this line answers no longer exists here: create another");
        };
    }

    /** Returns the answer to a newcomer; null if this daemon has no such invitation. */
    public @Nullable Frame decide(PublicKey guest, Frame.Join join) {
        return decide(guest, join, null);
    }

    /** {@code place} is the address of a newcomer that cannot reach this host by itself, else null. */
    private synchronized @Nullable Frame decide(PublicKey guest, Frame.Join join, @Nullable HostPort place) {
        Invited known = invitations.of(guest);
        if (known == null) {
            return place == null ? decideReusable(guest, join) : null;
        }
        try {
            return trust.command((keeper, local) -> {
                HostCommands hosts = new HostCommands(keeper, local);
                followLog(hosts);
                Invited invited = Objects.requireNonNullElse(invitations.of(guest), known);
                Frame.JoinRefused refusal = refusal(snapshot.get(), invited, join);
                return refusal == null ? admit(hosts, local, invited, join, place) : refusal;
            });
        } catch (ControlException e) {
            warn(known, "cannot admit " + join.name() + " with the invitation " + known.id() + ": " + e.getMessage());
            return refused(JoinRefusal.FAILED, "");
        }
    }

    private @Nullable Frame decideReusable(PublicKey guest, Frame.Join join) {
        try {
            return trust.command((keeper, local) -> Optional
                    .ofNullable(new FleetHandler(keeper, local).admit(guest, join, names(local, "")))).orElse(null);
        } catch (ControlException e) {
            log.event(WarningCode.TRUST,
                    "cannot admit a host with the invitation " + TrustText.shortName(guest) + ": " + e.getMessage(),
                    Duration.ofMinutes(10));
            return refused(JoinRefusal.FAILED, "");
        }
    }

    private static Frame.JoinRefused refused(JoinRefusal reason, String detail) {
        return new Frame.JoinRefused(reason, detail);
    }

    private Frame.@Nullable JoinRefused refusal(Snapshot now, Invited invited, Frame.Join join) {
        Instant moment = clock.instant();
        PublicKey key = join.newcomer();
        String network = now.config().node().networkId();
        Invited.Use use = invited.use();
        if (invited.cancelled() != null) {
            return refused(JoinRefusal.CANCELLED, "");
        }
        if (invitations.of(key) != null) {
            // Everybody who reads the invitation has the secret of this key, and must not get access by it.
            return refused(JoinRefusal.ALTERED, "");
        }
        if (key.equals(now.identity().publicKey())) {
            return refused(JoinRefusal.FOREIGN, "the new host has the key of the inviter");
        }
        if (!join.networkId().equals(network)) {
            return refused(JoinRefusal.FOREIGN,
                    "it is for the network " + join.networkId() + ", but its inviter is in " + network + " now");
        }
        if (use != null && !use.key().equals(key)) {
            return refused(JoinRefusal.USED, "");
        }
        if (!moment.isBefore(invited.expires())) {
            return refused(JoinRefusal.EXPIRED, "");
        }
        return null;
    }

    private Frame admit(HostCommands hosts, LocalTrust local, Invited invited, Frame.Join join,
            @Nullable HostPort place)
            throws DecisionRefused, IOException {
        TrustFile present = local.file(join.newcomer());
        // An invitation admits once: its host may only ask again whether it is in.
        if (hosts.isEndedAfter(invited.guest(), join.newcomer())
                || (invited.use() != null && (present == null || present.entry().isExpired(local.now())))) {
            return refused(JoinRefusal.REVOKED, "");
        }
        String wanted = invited.name().isEmpty() ? join.name() : invited.name();
        Admission admission = local.admission(names(local, invited.name()), trust.ended(local));
        // A newcomer without a connection to this host cannot learn another name.
        boolean isChosen = join.isChosen() || place != null;
        Admission.Naming naming = !invited.name().isEmpty()
                ? Admission.Naming.INVITED
                : isChosen ? Admission.Naming.CHOSEN : Admission.Naming.NUMBERED;
        // Nor can it learn another address.
        List<Prefix> prefixes = invited.prefixes().isEmpty() && place == null
                ? hosts.addresses(join.newcomer(), admission)
                : invited.prefixes();
        Admission.Wanted newcomer = new Admission.Wanted(join.newcomer(), wanted, naming, prefixes, invited.relay(),
                false, place);
        Expiry end = invited.trustSeconds() == 0
                ? null
                : Expiry.at(local.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(invited.trustSeconds()));
        boolean setsEnd = invited.use() == null && hosts.setsEnd(invited.guest(), join.newcomer());
        return switch (admission.judge(newcomer, setsEnd ? Instant.MAX : invited.created())) {
            case Admission.Ended _ -> refused(JoinRefusal.REVOKED, "");
            case Admission.Contradicts(String kinds, String message) -> {
                warn(invited, "the new host " + join.name() + " (" + join.newcomer().fingerprint()
                        + ") is refused with the invitation " + invited.id() + ": " + message);
                yield refused(JoinRefusal.CONFLICT, kinds);
            }
            case Admission.Known(AuthorizedKey.Member known, var _) when known.prefixes()
                    .size() > NodeRecord.PREFIXES_MAX -> {
                warn(invited, known.name() + " cannot join with the invitation " + invited.id() + ": it has more than "
                        + NodeRecord.PREFIXES_MAX + " prefixes here, which is too many");
                yield refused(JoinRefusal.CONFLICT, "it has too many prefixes there");
            }
            // It would have the rights of two hosts.
            case Admission.Known(AuthorizedKey.Member known, var _) when invited.use() == null
                    && !invited.name().isEmpty()
                    && !invited.name().equals(known.name()) && hosts.hasRules(invited.guest()) -> {
                warn(invited, known.name() + " is trusted already, so it cannot take the place of " + invited.name()
                        + ": run `meshd untrust " + known.name() + "` and invite it again, or use `meshd group add`");
                yield refused(JoinRefusal.CONFLICT,
                        "this host is trusted already, under another name. If it is a copy of another machine, "
                                + "run meshd leave --forget-key on it, and join again");
            }
            // Its groups would outlast the time that the operator has chosen.
            case Admission.Known(AuthorizedKey.Member known, var _) when end != null && !setsEnd
                    && invited.use() == null -> {
                warn(invited, known.name() + " is trusted already, so the --for of the invitation " + invited.id()
                        + " cannot apply: use `meshd group add` and `meshd trust " + known.name()
                        + " --add --expires TIME`");
                yield refused(JoinRefusal.CONFLICT, "this host is trusted already, so its --for cannot apply");
            }
            case Admission.Known(AuthorizedKey.Member known, var _) -> {
                AuthorizedKey.Member entry = setsEnd ? known.until(end) : known;

                // It would take the block of its devices, or its LAN, for addresses of its own.
                yield welcome(hosts, invited, place == null ? entry : entry.at(place),
                        !invited.prefixes().isEmpty() && entry.prefixes().containsAll(invited.prefixes())
                                ? invited.prefixes()
                                : Facts.of(entry).ownPrefixes(local.host().ranges()));
            }
            case Admission.Fits(AuthorizedKey.Member entry) -> {
                Frame welcome = welcome(hosts, invited, entry.until(end), entry.prefixes());

                LOG.log(System.Logger.Level.INFO, "{0} joined with the invitation {1}; hosts that do not follow this"
                        + " one as administrator need: {2}", entry.name(), invited.id(),
                        TrustLine.of(entry.key(), entry.name(), entry.prefixes(), entry.relay()));
                yield welcome;
            }
        };
    }

    private Frame welcome(HostCommands hosts, Invited invited, AuthorizedKey.Member entry, List<Prefix> own)
            throws DecisionRefused, IOException {
        Founders founders = hosts.join(invited.guest(), entry);
        resolve(invited.guest());
        if (invited.use() == null) {
            invitations.use(invited, new Invited.Use(entry.key(), entry.name(), clock.instant()));
            offerInDht();
        }
        return new Frame.Welcome(entry.name(), own, entry.relay(),
                founders == null ? Bytes.EMPTY : founders.encode());
    }

    /**
     * Keeps one warning for each invitation, so that a guest that changes its newcomer's name displaces no other
     * warnings.
     */
    private void warn(Invited invited, String text) {
        List.copyOf(warned.keySet()).stream().filter(guest -> invitations.of(guest) == null).forEach(this::resolve);
        log.replace(WarningCode.TRUST, warned.put(invited.guest(), text), text);
    }

    private void resolve(PublicKey guest) {
        log.replace(WarningCode.TRUST, warned.remove(guest), null);
    }
}
