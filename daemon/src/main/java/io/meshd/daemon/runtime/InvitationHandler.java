package io.meshd.daemon.runtime;

import io.meshd.config.Admission;
import io.meshd.config.Config;
import io.meshd.config.Invitations;
import io.meshd.config.Invited;
import io.meshd.config.KeySuccession;
import io.meshd.config.RenewedKeys;
import io.meshd.config.TakenNames;
import io.meshd.config.TrustLine;
import io.meshd.config.TrustReading;
import io.meshd.config.UntrustDetector;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.nat.AddressScope;
import io.meshd.nat.OwnEndpoint;
import io.meshd.node.MeshNode;
import io.meshd.operator.control.AdministratorRequest;
import io.meshd.operator.control.AdministratorsReport;
import io.meshd.operator.control.AdmitReport;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.InvitationsReport;
import io.meshd.operator.control.InviteReport;
import io.meshd.operator.control.InviteRequest;
import io.meshd.protocol.Contact;
import io.meshd.protocol.DecisionStore;
import io.meshd.protocol.Decisions;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.InvitationToken;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.MeetingAnswer;
import io.meshd.protocol.NodeRecord;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates invitations and admits the hosts that use them. Thread-safe, one request at a time; the node is told through
 * its inbox.
 *
 * <p>A decision is saved before the newcomer is told: first that the invitation is used, then the trust file. If this
 * is interrupted, the same key may ask again until the invitation expires.
 */
final class InvitationHandler implements Part, IntroductionFiles.Invitees {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");

    /** How long an answer waits for what the node has not told yet. */
    private static final int LOOKS = 60;
    private static final long LOOK_MILLIS = 50;

    private final Home home;
    private final InstantSource clock;
    private final Inbox inbox;
    private final EventLog log;
    private final Supplier<@Nullable Snapshot> snapshot;
    private final BackgroundExecutor background;
    private final Invitations invitations;
    private final UntrustDetector ended;
    private final IntroductionFiles introductionFiles;
    private final Administrators administrators;
    private volatile Predicate<String> renamer = _ -> false;
    private volatile Consumer<DecisionStore.View> listener = _ -> {};
    /** Why the invitations could not be read at the start; null if they could. */
    private final @Nullable String unread;
    /** The present warning about the newcomer of each invitation, by the guest's key. */
    private final Map<PublicKey, String> warned = new HashMap<>();
    /**
     * The content of the trust files when a newcomer was last judged. Used only by the thread that judges newcomers.
     */
    private @Nullable TrustReading lookedAt;
    /** Why newcomers of an open node are refused; null if they are not. Used only by the same thread. */
    private @Nullable String refusing;

    /** Runs work on a thread that may wait for files. New work replaces waiting work on the same subject. */
    interface BackgroundExecutor {
        void execute(Object subject, Runnable work);
    }

    /** The subject of a guest's request. */
    private record Request(PublicKey guest) {}

    /** The subject of an introducer's list. */
    private record Statements(PublicKey introducer) {}

    /**
     * Reads the saved invitations.
     *
     * @param snapshot the present configuration and trust; null before the daemon is ready
     */
    InvitationHandler(Home home, InstantSource clock, Inbox inbox, EventLog log, StateFiles state,
            Supplier<@Nullable Snapshot> snapshot, BackgroundExecutor background) {
        this.home = home;
        this.clock = clock;
        this.inbox = inbox;
        this.log = log;
        this.snapshot = snapshot;
        this.background = background;
        this.invitations = Invitations.asFarAsReadable(home);
        this.unread = invitations.problem();
        if (unread != null) {
            log.warning(unread);
        }
        this.ended = UntrustDetector.of(home, admitted());
        this.introductionFiles = new IntroductionFiles(home, clock, inbox, log, ended, this, HostNetworks::ofThisHost,
                state);
        this.administrators = new Administrators(state, inbox, log, clock);
    }

    void begin() {
        // This may have to wait for the lock, which is held while an invitation is saved.
        background.execute("guests", this::open);
        background.execute("decisions", introductionFiles::begin);
        trustChanged();
    }

    @Override
    public void follow(Snapshot now) {
        trustChanged();
    }

    /** Updates introductions after a change of trust. Any thread may call this. */
    void trustChanged() {
        background.execute("trust", () -> {
            Snapshot now = snapshot.get();
            if (now != null) {
                introductionFiles.trustChanged(now);
                if (!introductionFiles.isInTrouble()) {
                    // The list of revoked keys was read.
                    setRefusing(null);
                }
            }
        });
    }

    /** Retries what could not be saved. */
    void saveAgain() {
        if (ended.problem() != null || introductionFiles.isInTrouble()) {
            trustChanged();
        }
    }

    /** Applies the complete list of an introducer. Called on the node thread; another thread handles the files. */
    void introduced(PublicKey introducer, List<Introduction> introductions) {
        background.execute(new Statements(introducer), () -> {
            Snapshot now = snapshot.get();
            if (now != null) {
                introductionFiles.introduced(now, introducer, introductions);
            }
        });
    }

    /** Applies what administrators have decided. Called on the node thread; another thread handles the files. */
    void decided(DecisionStore.View decisions) {
        listener.accept(decisions);
        background.execute(DecisionStore.class, () -> {
            Snapshot now = snapshot.get();
            if (now != null) {
                String name = introductionFiles.decided(now, decisions);
                administrators.decided(now, decisions, ended());
                if (name != null && renamer.test(name)) {
                    introductionFiles.renamed(name);
                }
            }
        });
    }

    /** Sets who else learns of decisions. It must not wait. */
    void listener(Consumer<DecisionStore.View> other) {
        listener = other;
    }

    /** Sets what gives this host another name; it returns whether that worked. */
    void renamer(Predicate<String> action) {
        renamer = action;
    }

    /** The keys whose trust the operator has ended; none if they cannot be read. */
    private Set<PublicKey> ended() {
        try {
            return ended.all().keySet();
        } catch (IOException _) {
            return Set.of();
        }
    }

    /** Answers the operator, who asks for the administrators or votes. */
    AdministratorsReport administrators(AdministratorRequest request) throws ControlException, InterruptedException {
        PublicKey self = current().identity().publicKey();
        // The first host may just have joined.
        for (int left = LOOKS; left > 0 && !admitted().isEmpty() && !administrators.isReady(self); left--) {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        return administrators.answer(current(), request, ended());
    }

    /** Whether this host follows the decisions of this one; null if it does not know yet whom it follows. */
    @Nullable
    Boolean isAdministrator(PublicKey key) {
        return administrators.isAdministrator(key);
    }

    /**
     * Gives this host's place among the administrators to its next key. Returns whether it has one.
     *
     * @param recovery the recovery line, if the operator typed it
     */
    boolean renewAdministrator(Identity next, @Nullable String recovery) throws ControlException {
        return administrators.renew(current(), next, recovery);
    }

    /** Tells the node which guests to answer. */
    private synchronized void open() {
        List<PublicKey> guests = invitations.answered(clock.instant()).stream().map(Invited::guest).toList();
        boolean _ = inbox.offer((node, now) -> node.invite(now, guests));
        Map<PublicKey, Duration> unexpired = invitations.unexpired(clock.instant());
        boolean _ = inbox.offer((node, now) -> node.inviteThroughContacts(now, unexpired));
    }

    private Snapshot current() throws ControlException {
        Snapshot now = snapshot.get();
        if (now == null) {
            throw new ControlException(ControlException.Code.BUSY, "still starting: try again");
        }
        return now;
    }

    /**
     * Prepares a check against the present content of the trust files and the keys whose trust has ended.
     *
     * @param names the names that are taken, to which the check adds
     */
    private Admission admission(Snapshot now, List<TrustEntry> entries, TakenNames names)
            throws IOException {
        return new Admission(home.admittedTrust(), entries, now.config().self(now.identity().publicKey()), names,
                ended.all(), _ -> true, clock.instant());
    }

    /** The entries of all trust files. */
    private List<TrustEntry> entries(Snapshot now) {
        return ended.look(now.setup().store(), clock.instant());
    }

    /**
     * The names that a newcomer cannot have, apart from those in trust entries.
     *
     * @param invited the name in the newcomer's invitation, which other open invitations may have too; else empty
     */
    private TakenNames names(Snapshot now, List<TrustEntry> entries, String invited)
            throws IOException {
        Config config = now.config();
        TakenNames names = TakenNames.of(home, config.names().domain(), config.node().name(),
                now.identity().publicKey(), entries);
        Instant moment = clock.instant();
        invitations.all().stream().filter(one -> one.isOpen(moment)).map(Invited::name)
                .filter(name -> !name.isEmpty() && !name.equals(invited)).forEach(name -> names.add(name, null));
        return names;
    }

    /** The addresses at which this node may be reached, best first. Node thread only. */
    static List<InetSocketAddress> ownAddresses(MeshNode node, long nowNanos) {
        Set<InetSocketAddress> places = new LinkedHashSet<>(node.inspection().ownEndpoints().forRecord(nowNanos));
        for (OwnEndpoint own : node.inspection().ownEndpoints().all(nowNanos)) {
            if (AddressScope.of(own.endpoint()) != AddressScope.USELESS) {
                places.add(own.endpoint());
            }
        }
        return List.copyOf(places);
    }

    /**
     * Whether the trust in this key has ended, even if the disk had no room to save that. True for every key if the
     * list cannot be read, so that nobody is admitted.
     */
    @SuppressWarnings("ReferenceEquality") // Each reading of the files creates a new object.
    boolean isEnded(Snapshot now, PublicKey key) {
        try {
            if (now.reading() != lookedAt) {
                List<TrustEntry> _ = ended.look(now.setup().store(), clock.instant());
                lookedAt = now.reading();
            }
            boolean isEnded = ended.all().containsKey(key);
            setRefusing(null);
            return isEnded;
        } catch (IOException e) {
            setRefusing("newcomers are refused: " + FileException.line(e));
            return true;
        }
    }

    private void setRefusing(@Nullable String why) {
        log.replace(refusing, why);
        refusing = why;
    }

    /** Creates an invitation without contacts. */
    InviteReport invite(InviteRequest request, @Nullable Meeting meeting, List<InetSocketAddress> ownAddresses)
            throws ControlException {
        return invite(request, meeting, ownAddresses, List.of());
    }

    /** Creates an invitation, and saves it before anybody can use it. */
    synchronized InviteReport invite(InviteRequest request, @Nullable Meeting meeting,
            List<InetSocketAddress> ownAddresses, List<Contact> contacts) throws ControlException {
        Snapshot now = current();
        Admission admission;
        TakenNames names;
        try {
            // This must come before the creation time: an invitation can admit keys again whose trust ended before it.
            List<TrustEntry> entries = entries(now);
            names = names(now, entries, request.name() == null ? "" : request.name());
            admission = admission(now, entries, names);
        } catch (IOException e) {
            throw failed("cannot read the list of revoked keys", e);
        }
        Instant made = clock.instant();
        if (now.trust().peers().size() >= Decisions.NODES_MAX) {
            throw new ControlException(ControlException.Code.FAILED, "this host trusts " + Decisions.NODES_MAX
                    + " peers, the maximum: untrust those that are gone");
        }
        if (invitations.all().stream().filter(one -> one.isOpen(made)).count() >= Invitations.OPEN_MAX) {
            throw new ControlException(ControlException.Code.FAILED, Invitations.OPEN_MAX
                    + " invitations are open, the maximum: cancel some of those in `meshd invite list`");
        }
        Identity guest = Identity.generate(new SecureRandom());
        try {
            requirePossibleName(names, request.name(), guest.publicKey(), now.config().node().name());
            requireFree(admission, request, guest.publicKey(), made);
            return issue(now, request, meeting, ownAddresses, contacts, guest, made);
        } finally {
            guest.destroy();
        }
    }

    private InviteReport issue(Snapshot now, InviteRequest request, @Nullable Meeting meeting,
            List<InetSocketAddress> ownAddresses, List<Contact> contacts, Identity guest, Instant made)
            throws ControlException {
        Config config = now.config();
        Instant expires = made.truncatedTo(ChronoUnit.SECONDS).plusSeconds(request.expiresSeconds());
        OverlayAddresses ranges = config.tun().deriveFrom();
        List<HostPort> own = ownAddresses.stream()
                .map(at -> new HostPort(IpAddress.of(at.getAddress()).toString(), at.getPort())).toList();
        // A newcomer whose network blocks UDP tries TCP at each endpoint that does not answer.
        HostPort overTcp = now.node().settings().relay().streamPlace(ownAddresses);
        List<HostPort> endpoints = Stream
                .of(request.endpoints().stream(), Stream.ofNullable(overTcp), own.stream())
                .flatMap(Function.identity()).distinct().limit(Invitation.ENDPOINTS_MAX).toList();
        if (endpoints.isEmpty()) {
            throw new ControlException(ControlException.Code.FAILED,
                    "this host has no address where others can reach it: connect it to a network first");
        }
        Invitation invitation = new Invitation(now.identity().publicKey(), guest.publicKey(),
                config.node().networkId(), config.node().name(), config.configuredPrefixes(), config.relay().serve(),
                ranges.equals(OverlayAddresses.DEFAULT)
                        ? List.of()
                        : Stream.of(ranges.v4(), ranges.v6()).filter(Objects::nonNull).toList(),
                request.name() == null ? "" : request.name(), request.prefixes(), request.relay(),
                expires.getEpochSecond(), endpoints, meeting);
        InvitationToken token = InvitationToken.issue(now.identity(), guest, invitation)
                .through(now.identity(), contacts);
        try {
            // Only an existing directory is watched. With it, this node trusts a newcomer before the newcomer's daemon
            // connects.
            AtomicFile.makeDirectory(home.admittedTrust(), home.access());
            invitations.add(new Invited(guest.publicKey(), invitation.name(), request.prefixes(), request.relay(), made,
                    expires, null, null), made);
        } catch (IOException e) {
            throw failed("cannot save the invitation", e);
        }
        if (unread != null) {
            log.resolved(unread);
            trustChanged();
        }
        open();
        return new InviteReport(token.text(), guest.publicKey().peerId().substring(0, Invited.ID_CHARACTERS),
                request.name(), request.prefixes().stream().map(Prefix::toString).toList(), request.relay(), expires,
                endpoints.stream().map(HostPort::toString).toList());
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
    synchronized InvitationsReport invitations() {
        return InvitationsReport.of(invitations.all(), clock.instant());
    }

    /** Cancels an invitation. */
    synchronized InvitationsReport cancel(String target) throws ControlException {
        Instant now = clock.instant();
        List<Invited> meant = invitations.all().stream().filter(one -> one.guest().peerId().startsWith(target)
                && target.length() >= Invited.ID_CHARACTERS - 2).toList();
        if (meant.isEmpty()) {
            meant = invitations.all().stream().filter(one -> one.name().equals(target) && one.isOpen(now)).toList();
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
        resolve(one.guest());
        return InvitationsReport.of(List.of(Objects.requireNonNull(invitations.of(one.guest()))), now);
    }

    @Override
    public synchronized boolean areKnown() {
        return invitations.problem() == null;
    }

    @Override
    public synchronized boolean isGuest(PublicKey key) {
        return invitations.of(key) != null;
    }

    @Override
    public boolean hasLostIntroducer(Snapshot then) {
        Snapshot now = snapshot.get();
        return now != null
                && !IntroductionFiles.introducers(now.trust()).containsAll(IntroductionFiles.introducers(then.trust()));
    }

    @Override
    public synchronized Set<PublicKey> admitted() {
        KeySuccession succession = succession();
        Set<PublicKey> keys = new LinkedHashSet<>();
        for (Invited one : invitations.all()) {
            Invited.Use use = one.use();
            if (use != null) {
                keys.add(succession.present(use.key()));
            }
        }
        return keys;
    }

    private KeySuccession succession() {
        try {
            return RenewedKeys.of(home).read();
        } catch (IOException _) {
            // Reading the trust reports it.
            return KeySuccession.NONE;
        }
    }

    /**
     * Handles a guest's request for a newcomer, whose signature is verified. Called on the node thread; another thread
     * handles the files.
     */
    void joining(PublicKey guest, Frame.Join join) {
        background.execute(new Request(guest), () -> {
            Frame answer = decide(guest, join);
            if (answer != null) {
                boolean _ = inbox.offer((node, now) -> node.answer(now, guest, join, answer));
            }
        });
    }

    /**
     * Admits a newcomer that cannot reach this host, by the line that the operators have passed on. Then both hosts
     * contact each other.
     *
     * @param ours the addresses of this host; null if they are unknown
     */
    AdmitReport admit(String line, @Nullable Meeting ours) throws ControlException {
        PublicKey self = current().identity().publicKey();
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
                        + " is refused, because " + text(reason)
                        + (detail.isEmpty() ? "" : " (" + detail + ")")
                        + ": see `meshd invite list` and the log");
            case null, default -> throw new ControlException(ControlException.Code.NOT_FOUND,
                    "the invitation that this line answers no longer exists here: create another");
        };
    }

    /** Returns the answer to a newcomer; null if this daemon is not ready to decide, or has no such invitation. */
    @Nullable
    Frame decide(PublicKey guest, Frame.Join join) {
        return decide(guest, join, null);
    }

    /** {@code place} is the address of a newcomer that cannot reach this host by itself, else null. */
    private synchronized @Nullable Frame decide(PublicKey guest, Frame.Join join, @Nullable HostPort place) {
        Snapshot now = snapshot.get();
        Invited invited = invitations.of(guest);
        if (now == null || invited == null) {
            return null;
        }
        try {
            Frame.JoinRefused refusal = refusal(now, invited, join);
            return refusal == null ? admit(now, invited, join, place) : refusal;
        } catch (IOException e) {
            warn(invited, "cannot admit " + join.name() + " with the invitation " + invited.id() + ": "
                    + FileException.line(e));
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
        if (isGuest(key)) {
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

    private Frame admit(Snapshot now, Invited invited, Frame.Join join, @Nullable HostPort place)
            throws IOException {
        String wanted = invited.name().isEmpty() ? join.name() : invited.name();
        List<TrustEntry> entries = entries(now);
        Admission admission = admission(now, entries, names(now, entries, invited.name()));
        // A newcomer without a connection to this host cannot learn another name.
        boolean isChosen = join.isChosen() || place != null;
        Admission.Naming naming = !invited.name().isEmpty()
                ? Admission.Naming.INVITED
                : isChosen ? Admission.Naming.CHOSEN : Admission.Naming.NUMBERED;
        // Nor can it learn another address.
        List<Prefix> prefixes = invited.prefixes().isEmpty() && place == null
                ? admission.freeAddress(join.newcomer())
                : invited.prefixes();
        Admission.Wanted newcomer = new Admission.Wanted(join.newcomer(), wanted, naming, prefixes, invited.relay(),
                false, place);
        return switch (admission.judge(newcomer, invited.created())) {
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
            case Admission.Known(AuthorizedKey.Member known, String source) -> {
                use(invited, known);
                if (place != null && Path.of(source).equals(admission.file(known.name()))) {
                    AtomicFile.write(Path.of(source), known.at(place).text(), Access.PUBLIC);
                }
                yield new Frame.Welcome(known.name(), known.prefixes(), known.relay());
            }
            case Admission.Fits(AuthorizedKey.Member entry) -> {
                use(invited, entry);
                RenewedKeys.of(home).refuse(entry.key());
                admission.write(home, entry, List.of(Admission.BY_INVITATION + invited.id()));
                ended.admitted(Set.of(entry.key()));
                LOG.log(System.Logger.Level.INFO, "{0} joined with the invitation {1}; members that do not trust this"
                        + " node as introducer need: {2}", entry.name(), invited.id(),
                        TrustLine.of(entry.key(), entry.name(), entry.prefixes(), entry.relay()));
                yield new Frame.Welcome(entry.name(), entry.prefixes(), entry.relay());
            }
        };
    }

    /**
     * Keeps one warning for each invitation, so that a guest that changes its newcomer's name displaces no other
     * warnings.
     */
    private void warn(Invited invited, String text) {
        List.copyOf(warned.keySet()).stream().filter(guest -> invitations.of(guest) == null).forEach(this::resolve);
        log.replace(warned.put(invited.guest(), text), text);
    }

    private void resolve(PublicKey guest) {
        log.replace(warned.remove(guest), null);
    }

    private void use(Invited invited, AuthorizedKey.Member as) throws IOException {
        resolve(invited.guest());
        if (invited.use() == null) {
            invitations.use(invited, new Invited.Use(as.key(), as.name(), clock.instant()));
            // If the host was trusted before, no trust file changes, but others must learn that it was invited.
            trustChanged();
        }
    }

    /** Says why a newcomer is refused, on the inviter. */
    private static String text(JoinRefusal reason) {
        return switch (reason) {
            case EXPIRED -> "the invitation has expired";
            case USED -> "another host has used the invitation";
            case CANCELLED -> "the invitation was cancelled";
            case FOREIGN -> "the invitation is for another network, or the new host is this one";
            case CONFLICT -> "it contradicts the trust here";
            case ALTERED -> "its key is that of an invitation";
            case REVOKED -> "its key was untrusted here";
            case FAILED -> "it could not be saved";
        };
    }
}
