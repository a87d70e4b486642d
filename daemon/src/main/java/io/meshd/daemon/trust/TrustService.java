package io.meshd.daemon.trust;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.config.Invited;
import io.meshd.config.RenewedKeys;
import io.meshd.config.StoredTrust;
import io.meshd.config.TrustReading;
import io.meshd.config.TrustStore;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.plan.Devices;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.discovery.KnownPeer;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.nat.mapping.Gateway;
import io.meshd.nat.rendezvous.InvitationSlots;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.node.guests.FleetGuests;
import io.meshd.node.state.Admissions;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Warning;
import io.meshd.protocol.services.AdvertisedSites;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.CertificateCommands;
import io.meshd.trust.EarlierVersions;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.PolicyCommands;
import io.meshd.trust.ThisHost;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.TrustMap;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.ephemeral.TicketExchange;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.LogExchange;
import io.meshd.trust.log.SignedLog;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link TrustKeeper} of a daemon: gives it the files, the clock and what the node hears, and tells node and
 * operator what it finds. Thread-safe; one thread at a time works with the keeper.
 */
public final class TrustService implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");

    private static final int TESTS_TOLD_MAX = 3;
    private static final String FOREIGN_FILES = "the key of this host was replaced, as by a backup: restart the daemon. "
            + "Until then it neither makes nor applies decisions";

    private final Home home;
    private final InstantSource clock;
    private final NodeLink link;
    private final EventLog log;
    private final Supplier<Snapshot> snapshot;
    private final BackgroundExecutor background;
    private final Outside outside;
    private final StoredTrust disk;
    private final TrustKeeper keeper;
    private final TicketFile ticketFile;

    private final TrustStore store;
    private final HostFacts facts = new HostFacts();
    private volatile TrustMap map = TrustMap.unknown(MeshPolicy.NONE);
    private final Map<PublicKey, Long> capabilities = new ConcurrentHashMap<>();
    private volatile List<Invited> invitations = List.of();
    private volatile Map<PublicKey, FleetGuests.Served> fleets = Map.of();
    private volatile boolean isWaiting;
    private volatile boolean hasTakenOver;
    private volatile Set<Long> formerLogs = Set.of();
    private volatile boolean isInTrouble;
    private List<Warning> warnings = List.of();
    private List<KeyRenewal> toldKeys = List.of();
    /** What the node knows to be enforced and saved. */
    private Map<Long, Integer> settled = Map.of();
    /** What the node knows for hosts of earlier versions. */
    private EarlierVersions.@Nullable Offer offered;

    /** Runs work on a thread that may wait for files. New work replaces waiting work on the same subject. */
    public interface BackgroundExecutor {
        void execute(Object subject, Runnable work);
    }

    /**
     * The other parts of the daemon.
     *
     * @param renamer gives this host another name, and returns whether that worked
     */
    public record Outside(HostNetworks networks, Receiver receiver, Predicate<String> renamer) {}

    /** Brings the decisions to the node. Its methods wait for nothing. */
    public interface Receiver {
        /** Takes a new map, with the files as they are after it was made. */
        void decided(TrustMap map, TrustReading files);

        /** Runs work when the last map is on its way to the node. */
        void afterwards(Runnable work);
    }

    /** Works with the keeper, after it has looked at the files. */
    public interface Work<T> {
        T run(TrustKeeper keeper, LocalTrust local) throws DecisionRefused, ControlException, IOException;
    }

    /** The subject of what a peer has said last. */
    private record Heard(PublicKey peer, Class<?> what) {}

    /** Reads what earlier runs have left. */
    public TrustService(Home home, InstantSource clock, NodeLink link, EventLog log, Supplier<Snapshot> snapshot,
            BackgroundExecutor background, Outside outside) throws IOException {
        this.home = home;
        this.clock = clock;
        this.link = link;
        this.log = log;
        this.snapshot = snapshot;
        this.background = background;
        this.outside = outside;
        this.store = snapshot.get().setup().store();
        this.disk = new StoredTrust(home, store, clock);
        this.keeper = new TrustKeeper(snapshot.get().identity(), disk);
        this.ticketFile = new TicketFile(home);
    }

    /** Must be called before the first node starts, so that it never speaks without its decisions. */
    public void begin(List<KnownPeer> known) {
        known.stream().map(KnownPeer::record).filter(Objects::nonNull)
                .forEach(record -> {
                    capabilities.put(record.node(), record.capabilities());
                    facts.learned(record);
                });
        synchronized (this) {
            // The rules must hold also if the files cannot be read.
            publish(TrustMap.unknown(keeper.firstPolicy()));
        }
        settle();
        if (restoreTickets()) {
            settle();
        }
        reportRemovals();
        reportUnfinishedRenewal();
    }

    private synchronized boolean restoreTickets() {
        return ticketFile.restore(keeper.ephemeral().tickets());
    }

    /** The repeated command starts the daemon anew, which ends the warning. */
    private void reportUnfinishedRenewal() {
        try {
            if (Files.exists(IdentityStore.next(snapshot.get().config().node().identityPath()))
                    && ask((_, local) -> keeper.renewals(local.host().key(), local).findAny().isPresent())) {
                log.warning(WarningCode.TRUST,
                        "`meshd identity renew` was interrupted, and other hosts may know only the new key of this "
                                + "host: run it again");
            }
        } catch (ControlException | IOException _) {
            // The operator has a warning about the files.
        }
    }

    /** Lets {@code status} show the removals from before this run. */
    private synchronized void reportRemovals() {
        if (keeper.meshes().home() instanceof LoggedMesh mesh) {
            Map<PublicKey, Instant> removed = new LinkedHashMap<>();
            for (LogEntry entry : mesh.replay().entries()) {
                if (entry.change() instanceof Change.Remove(PublicKey host)
                        && mesh.roster().is(host, Roster.State.REMOVED)) {
                    removed.put(host, entry.received());
                }
            }
            log.removed().add(removed);
        }
        log.removed().name(keeper::formerName);
    }

    @Override
    public void follow(Snapshot now) {
        settleSoon();
    }

    /** Any thread may call this when files, decisions or the host's networks have changed. */
    public void settleSoon() {
        background.execute(this, this::settle);
    }

    @Override
    public void awaitReload() throws ControlException, InterruptedException {
        settle();
        if (!awaitApplied(ControlRequest.RELOAD_MAX.toMillis() / 2)) {
            throw NodeLink.late();
        }
    }

    /** It may have added decisions to a log without reporting them. */
    @Override
    public void nodeFailed() {
        settleSoon();
    }

    @Override
    public void attached(List<HostAddress> own, List<Gateway> routers) {
        facts.own(own.stream().map(one -> IpAddress.of(one.address().address())).toList());
    }

    @Override
    public void tick(boolean retries) {
        if ((isWaiting || map.isOutdated(clock.instant())) && (retries || !isInTrouble)) {
            settleSoon();
        }
    }

    /** The latest map, which the node may not have yet. */
    public TrustMap map() {
        return map;
    }

    /** Waits until the node enforces the latest map; false if that takes longer. The caller must hold no lock. */
    public boolean awaitApplied(long patienceMillis) throws InterruptedException {
        CountDownLatch applied = new CountDownLatch(1);
        outside.receiver.afterwards(() -> link.afterChanges((_, _) -> applied.countDown()));
        return applied.await(patienceMillis, TimeUnit.MILLISECONDS);
    }

    /** Takes the sites whose names this host checks. */
    public void sites(AdvertisedSites sites) {
        if (facts.own(sites)) {
            testAgain();
        }
    }

    private void testAgain() {
        if (map.isAdministrator()) {
            settleSoon();
        }
    }

    public void invitations(List<Invited> all) {
        invitations = List.copyOf(all);
    }

    // From the node thread.

    public boolean isEphemeral() {
        return keeper.ephemeral().includesThisHost();
    }

    /** Whether this host is an administrator of a mesh that has replaced another. */
    boolean hasTakenOver() {
        return hasTakenOver;
    }

    /** The logs that takeovers have replaced by that of this host's mesh. */
    Set<Long> formerLogs() {
        return formerLogs;
    }

    boolean isReusable(PublicKey guest) {
        return fleets.containsKey(guest);
    }

    public void learned(NodeRecord record) {
        if (snapshot.get().isEphemeral(record.node())) {
            return;
        }
        if (facts.learned(record)) {
            testAgain();
        }
        long known = Capability.LOG | Capability.POLICY;
        long now = record.capabilities() & known;
        Long before = capabilities.put(record.node(), now);
        if (before == null ? now != known : (before & known) != now) {
            settleSoon();
        }
    }

    public void claimed(PublicKey peer, @Nullable Founders founders) {
        hear(new Heard(peer, Founders.class), () -> keeper.claimed(peer, founders));
    }

    /** See {@link TrustKeeper#announced}. */
    void announced(KeyRenewal statement) {
        hear(new Heard(statement.former(), KeyRenewal.class), () -> keeper.announced(statement));
    }

    public void heard(DecisionStore.View decisions) {
        hear(DecisionStore.class, () -> keeper.earlier().heard(decisions));
    }

    public void heard(PublicKey introducer, List<Introduction> introductions) {
        hear(new Heard(introducer, Introduction.class), () -> keeper.earlier().heard(introducer, introductions));
    }

    private void hear(Object subject, Runnable telling) {
        background.execute(subject, () -> {
            synchronized (this) {
                telling.run();
            }
            settleSoon();
        });
    }

    // On threads that may wait for files.

    /** Brings decisions, files and node into agreement now. */
    public void settle() {
        String name = settleFiles();
        // A reload takes the lock of TrustUpdates, whose holder may wait for that of this object.
        if (name != null && outside.renamer.test(name)) {
            synchronized (this) {
                keeper.renamed(name);
            }
        }
    }

    /** Returns the name that the administrators have just given this host, or null. */
    private synchronized @Nullable String settleFiles() {
        // While `meshd leave` deletes the files, that is no decision about their hosts.
        if (Files.exists(home.leaving())) {
            return null;
        }
        isWaiting = true;
        isInTrouble = true;
        if (hasForeignFiles()) {
            warn(List.of(Warning.of(FOREIGN_FILES)));
            return null;
        }
        TrustKeeper.State state;
        try {
            state = keeper.settle(thisHost(), clock.instant());
            tellNewKeys();
        } catch (IOException e) {
            warn(List.of(Warning.of("cannot apply the decisions of administrators: " + FileException.line(e))));
            return null;
        }
        hasTakenOver = keeper.meshes().takenOver() != null;
        formerLogs = keeper.meshes().home() instanceof LoggedMesh mesh
                ? mesh.lineage().former().stream().map(SignedLog::idOf).collect(Collectors.toSet())
                : Set.of();
        publish(state.map());
        tellNode(state);
        ticketFile.save(keeper.ephemeral().tickets());
        state.news().forEach(line -> LOG.log(System.Logger.Level.INFO, "{0}", line));
        warn(Stream.concat(state.warnings().stream(),
                Stream.concat(disk.problems().stream(), failedTests()).map(Warning::of)).toList());
        isInTrouble = disk.isInTrouble() && !state.isWaiting();
        isWaiting = state.isWaiting() || isInTrouble;
        return state.newName();
    }

    /** Whether the files are another host's now. The keeper would delete its trust files and overwrite its decisions. */
    private boolean hasForeignFiles() {
        Snapshot now = snapshot.get();
        Path file = now.config().node().identityPath();
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try {
            Identity stored = IdentityStore.load(file);
            PublicKey key = stored.publicKey();
            stored.destroy();
            PublicKey own = now.identity().publicKey();
            return !key.equals(own) && !key.equals(RenewedKeys.of(home).read().present(own));
        } catch (ConfigException | IOException _) {
            // A damaged key file must not hold up decisions.
            return false;
        }
    }

    /** A new network or a concurrent change can open what a test forbids. */
    private Stream<String> failedTests() {
        Snapshot now = snapshot.get();
        Policy policy = now.policy().policy();
        List<Statement.Test> tests = policy.all(Statement.Test.class).stream().filter(test -> !test.isAllowed())
                .toList();
        if (tests.isEmpty() || !now.map().isAdministrator()) {
            return Stream.empty();
        }
        Reach reach = new Reach(policy, facts.added(now.parties(), now), clock.instant());
        PolicyWords words = new PolicyWords(policy, now.parties(), now.config().names().domain());
        return tests.stream().flatMap(test -> Stream.ofNullable(reach.failure(test))
                .map(failure -> "the " + words.text(test) + " fails: " + failure + ". See `meshd policy show`"))
                .limit(TESTS_TOLD_MAX);
    }

    private void publish(TrustMap newer) {
        if (!newer.equals(map)) {
            map = newer;
            outside.receiver.decided(newer, store.read(clock.instant()));
        }
    }

    /** Members that have not moved since a takeover lack the new log, so they must hear of its new keys directly. */
    private void tellNewKeys() throws IOException {
        if (keeper.meshes().movedTo() == null) {
            return;
        }
        List<KeyRenewal> known = List.copyOf(disk.renewals().renewals().values());
        if (!known.equals(toldKeys)) {
            toldKeys = known;
            link.decisions(shared -> shared.plusRenewals(known));
        }
    }

    private void tellNode(TrustKeeper.State state) {
        EarlierVersions.Offer offer = state.earlier().equals(offered) ? null : state.earlier();
        offered = state.earlier();
        List<LogExchange.Shared> logs = state.logs();
        TicketExchange.Shared tickets = keeper.ephemeral().shared();
        Map<PublicKey, FleetGuests.Served> served = new HashMap<>();
        state.fleets().forEach((guest, fleet) -> {
            FleetGuests.Served known = fleets.get(guest);
            served.put(guest, new FleetGuests.Served(fleet.author(), fleet.inviters(),
                    known == null ? FleetGuests.Served.sessionKeysOf(guest) : known.sessionKeys()));
        });
        PublicKey self = snapshot.get().identity().publicKey();
        List<InvitationSlots.Offered> byDht = state.fleets().values().stream()
                .filter(fleet -> fleet.terms().isByDht() && fleet.inviters().contains(self))
                .filter(fleet -> fleet.isOpen() || clock.instant().isBefore(fleet.made().plus(Duration.ofDays(1))))
                .map(fleet -> new InvitationSlots.Offered(fleet.terms().guest(), fleet.made().getEpochSecond(),
                        fleet.terms().expires().getEpochSecond(), fleet.isOpen()))
                .toList();

        fleets = served;
        link.decisions(shared -> offer == null
                ? shared.withLogs(logs, tickets)
                : shared.withLogs(logs, tickets).withEarlier(offer));
        link.admissions(all -> all.withFleets(served).withByDht(Admissions.Source.REUSABLE, byDht));
        if (!state.settled().equals(settled)) {
            settled = state.settled();
            outside.receiver.afterwards(() -> link.decisions(shared -> shared.withSettled(state.settled())));
        }
    }

    private void warn(List<Warning> now) {
        warnings.stream().filter(one -> !now.contains(one)).map(Warning::text).forEach(log::resolved);
        now.forEach(one -> log.warning(one.code() == WarningCode.OTHER ? one.with(WarningCode.TRUST) : one));
        warnings = now;
    }

    private ThisHost thisHost() {
        Snapshot now = snapshot.get();
        Config config = now.config();
        PublicKey self = now.identity().publicKey();
        List<Prefix> devices = Devices.announced(now.trust(), config.tun().deriveFrom());
        // A named prefix replaces the derived address of its family.
        Stream<Prefix> prefixes = devices.isEmpty()
                ? config.configuredPrefixes().stream()
                : Stream.concat(now.trust().ownPrefixes().stream(), devices.stream());
        List<Invited> all = invitations;
        return new ThisHost(
                new Facts(self, config.node().name(), prefixes.distinct().limit(NodeRecord.PREFIXES_MAX).toList(),
                        config.relay().serve(), null),
                config.node().networkId(), config.names().domain(), config.self(self),
                () -> outside.networks.beside(now.overlays().stream().map(Overlay::address).toList()),
                config.policy().accept(), capabilities,
                all.stream().map(Invited::use).filter(Objects::nonNull).map(Invited.Use::key)
                        .collect(Collectors.toSet()),
                all.stream().map(Invited::guest).collect(Collectors.toSet()));
    }

    /** See {@link HostFacts#added}. */
    Parties withFacts(Parties parties) {
        return facts.added(parties, snapshot.get());
    }

    /** The policy with the addresses of its members. Only within a {@link Work}. */
    PolicyView policy(LocalTrust local) {
        return new PolicyView(keeper, local, snapshot.get(), facts);
    }

    /** Checks the groups of a new host or device; see {@link PolicyView#groupsFor}. Only within a {@link Work}. */
    List<String> groupsFor(PublicKey key, @Nullable String name, List<String> typed, LocalTrust local)
            throws DecisionRefused {
        return typed.isEmpty() ? typed : policy(local).groupsFor(key, name, typed, new PolicyCommands(keeper, local));
    }

    /** Names and certificates need an administrator. A host that has only devices becomes one for them. */
    public void beginMeshIfAlone() throws ControlException {
        List<TrustedPeer> peers = snapshot.get().trust().peers();
        if (map.policy().members().isEmpty() && !peers.isEmpty() && peers.stream().allMatch(TrustedPeer::isStock)) {
            boolean _ = command(CertificateCommands::beginMesh);
        }
    }

    /** Answers a question. */
    public synchronized <T> T ask(Work<T> question) throws ControlException {
        if (Files.exists(home.leaving())) {
            throw new ControlException(ControlException.Code.BUSY,
                    "this host is leaving its mesh: run `meshd leave` again");
        } else if (hasForeignFiles()) {
            throw new ControlException(ControlException.Code.FAILED, FOREIGN_FILES);
        }
        try {
            return question.run(keeper, keeper.look(thisHost(), clock.instant()));
        } catch (DecisionRefused e) {
            throw failed(String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            throw failed(FileException.line(e), e);
        }
    }

    /** Carries out a command, and applies what it has decided. */
    public synchronized <T> T command(Work<T> command) throws ControlException {
        try {
            return ask(command);
        } finally {
            if (settleFiles() != null) {
                settleSoon();
            }
        }
    }

    private static ControlException failed(String message, Exception cause) {
        ControlException failure = new ControlException(ControlException.Code.FAILED, message);
        failure.initCause(cause);
        return failure;
    }

    /** The keys that the operator has untrusted here, with the time, and the former keys of hosts. */
    synchronized Map<PublicKey, Instant> ended(LocalTrust local) throws IOException {
        Map<PublicKey, Instant> ended = new HashMap<>(disk.ends());
        ended.keySet().retainAll(local.untrusted());
        // What the disk had no room for has ended just now.
        local.untrusted().forEach(key -> ended.putIfAbsent(key, Instant.MAX));
        // Nobody may come back with a former key that an older invitation admitted.
        local.renewals().renewals().forEach((former, renewal) -> ended.merge(former,
                Instant.ofEpochMilli(renewal.millis()), (a, b) -> a.isAfter(b) ? a : b));
        return ended;
    }

    /** Whether this host follows the decisions of this one. */
    synchronized boolean isAdministrator(PublicKey key) {
        return keeper.meshes().isAdministrator(key);
    }

    /** The administrators of this host's mesh. */
    public synchronized Set<PublicKey> administrators() {
        Mesh mesh = keeper.meshes().home();
        return mesh != null ? mesh.roster().administrators() : Set.of();
    }
}
