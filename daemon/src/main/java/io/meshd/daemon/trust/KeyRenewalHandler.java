package io.meshd.daemon.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.config.RenewedKeys;
import io.meshd.config.Revocations;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.trust.KeyRenewalReport;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Capability;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.AdministratorCommands;
import io.meshd.trust.KeySuccession;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows hosts that have a new key, and tells the peers the next key of this host. Thread-safe, one statement at a
 * time.
 */
public final class KeyRenewalHandler implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");
    /** How long the operator waits for peers that are connected. */
    private static final long ANSWERS_MILLIS = 5_000;
    private static final long LOOK_MILLIS = 50;
    /** Enough for a new list of administrators to reach those who are connected. */
    private static final long DECISION_MILLIS = 1_500;
    private static final long RECENT_NANOS = 5_000_000_000L;

    private final RenewedKeys keys;
    private final Revocations revocations;
    private final InstantSource clock;
    private final NodeLink link;
    private final EventLog log;
    private final Supplier<Snapshot> snapshot;
    private final TrustService trust;
    private final InvitationHandler invitations;
    private @Nullable String conflict;

    public KeyRenewalHandler(Home home, InstantSource clock, NodeLink link, EventLog log,
            Supplier<Snapshot> snapshot, TrustService trust, InvitationHandler invitations) {
        this.keys = RenewedKeys.of(home);
        this.revocations = Revocations.of(home);
        this.clock = clock;
        this.link = link;
        this.log = log;
        this.snapshot = snapshot;
        this.trust = trust;
        this.invitations = invitations;
    }

    @Override
    public synchronized void start() {
        try {
            List<KeyRenewal> known = List.copyOf(keys.read().renewals().values());
            link.decisions(shared -> shared.plusRenewals(known));
        } catch (IOException e) {
            log.warning(WarningCode.TRUST, "cannot read the new keys of hosts: " + FileException.line(e));
        }
    }

    /** Judges a statement about another host, whose signatures are valid. */
    public synchronized void judge(KeyRenewal renewal) {
        Snapshot now = snapshot.get();
        if (renewal.next().equals(now.identity().publicKey())) {
            return;
        }
        PublicKey former = renewal.former();
        try {
            KeySuccession known = keys.read();
            KeyRenewal before = known.renewals().get(former);
            if (before != null && !before.next().equals(renewal.next())) {
                String name = log.name(known.present(former));
                warn(name
                        + " has two new keys, so somebody may have its former one. If it does not connect, run `meshd "
                        + "untrust " + name + "`, and invite it again");
            } else if (before != null) {
                tell(before);
            } else if (known.accepts(renewal)) {
                judge(now, renewal);
            }
        } catch (IOException e) {
            log.warning(WarningCode.TRUST,
                    log.name(former) + " has a new key, which cannot be saved: " + FileException.line(e));
        }
    }

    private void judge(Snapshot now, KeyRenewal renewal) throws IOException {
        PublicKey former = renewal.former();
        TrustedPeer peer = now.trust().peer(former);
        Map<PublicKey, Instant> revoked = revocations.read();
        if (peer == null) {
            if (revoked.containsKey(former) && !revoked.containsKey(renewal.next())) {
                // Others may have heard of the new key before they heard that the host is untrusted.
                revocations.add(renewal.next(), clock.instant());
                trust.settleSoon();
            }
            return;
        }
        if (revoked.containsKey(renewal.next()) || now.isEphemeral(former)) {
            return;
        }
        if (trust.isAdministrator(former)) {
            // The administrators must have the new key first. The peer repeats the statement.
            trust.announced(renewal);
            return;
        }
        keys.add(renewal, trust.isAdministrator(renewal.next()));
        LOG.log(System.Logger.Level.INFO, "{0} has a new key", log.name(former));
        // This must precede the change that ends the session with the former key.
        tell(renewal);
        now.setup().store().renewed();
    }

    /** Answers the peer that has told this, and tells others. */
    private void tell(KeyRenewal renewal) {
        link.decisions(shared -> shared.plusRenewals(List.of(renewal)));
    }

    private void warn(String text) {
        log.replace(WarningCode.TRUST, conflict, text);
        conflict = text;
    }

    /** Tells the peers that this host will have the key in {@code identity.next}. Answers who knows it. */
    public KeyRenewalReport renew(ControlRequest.RenewKey request)
            throws ControlException, InterruptedException {
        Snapshot now = snapshot.get();
        PublicKey self = now.identity().publicKey();
        Identity next;
        try {
            next = IdentityStore.load(IdentityStore.next(now.config().node().identityPath()));
        } catch (IOException | ConfigException e) {
            throw new ControlException(ControlException.Code.FAILED, "cannot read the next key: " + e.getMessage());
        }
        Set<PublicKey> readers;
        try {
            KeyRenewal announced = announced(self, next.publicKey());
            if (announced == null && !request.force()) {
                requireListener(self);
            }
            KeyRenewal statement = announced == null
                    ? KeyRenewal.sign(now.identity(), next, clock.millis())
                    : announced;
            RecoveryLine typed = DecisionHandler.recoveryLine(request.recovery());
            boolean isAdministrator = trust.command((keeper, local) -> {
                List<AdministratorCommands> meshes = AdministratorCommands.all(keeper, local, typed);
                for (AdministratorCommands mesh : meshes) {
                    mesh.renew(statement, next);
                }
                return !meshes.isEmpty();
            });
            if (isAdministrator) {
                TimeUnit.MILLISECONDS.sleep(DECISION_MILLIS);
            }
            announce(statement);
            invitations.cancelAll();
            readers = administeredBy(next.publicKey());
        } finally {
            next.destroy();
        }
        return awaitAnswers(self, readers);
    }

    /** An administrator's key is in the log of its mesh. This host may be a mere member of another one. */
    private Set<PublicKey> administeredBy(PublicKey key) throws ControlException {
        return trust.ask((keeper, local) -> keeper.meshes().all().stream().map(Mesh::roster)
                .filter(roster -> roster.administrators().contains(key)).flatMap(roster -> roster.hosts().stream())
                .filter(host -> host.state() != Roster.State.REMOVED)
                .map(host -> local.renewals().present(host.key())).collect(Collectors.toSet()));
    }

    /** The statement of an interrupted command about the same key, or null. */
    private @Nullable KeyRenewal announced(PublicKey self, PublicKey next) throws ControlException {
        return trust.ask((keeper, local) -> keeper.renewals(self, local).filter(one -> one.next().equals(next))
                .findFirst()).orElse(null);
    }

    /** Refuses to renew the key of a host whose peers would all lose it. */
    private void requireListener(PublicKey self) throws ControlException, InterruptedException {
        Answers answers = ask(self, Set.of());
        KeyRenewalReport report = answers.report;
        if (!answers.isHeard && !(report.told().isEmpty() && report.away().isEmpty() && report.earlier().isEmpty())) {
            throw new ControlException(ControlException.Code.FAILED, "no other host is connected that could learn the "
                    + "new key and tell it: try again when one is, or add --force and trust the new key on each host "
                    + "yourself");
        }
    }

    private synchronized void announce(KeyRenewal renewal) throws ControlException {
        try {
            keys.add(renewal, false);
            tell(renewal);
        } catch (IOException e) {
            throw new ControlException(ControlException.Code.FAILED,
                    "cannot save the next key: " + FileException.line(e));
        }
    }

    private KeyRenewalReport awaitAnswers(PublicKey self, Set<PublicKey> readers)
            throws ControlException, InterruptedException {
        for (long left = ANSWERS_MILLIS;; left -= LOOK_MILLIS) {
            Answers answers = ask(self, readers);
            if (answers.isComplete || left <= 0) {
                return answers.report;
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    /**
     * What the peers know.
     *
     * @param isHeard    whether a connected peer can learn the new key
     * @param isComplete whether all of them know it
     */
    private record Answers(KeyRenewalReport report, boolean isHeard, boolean isComplete) {}

    /** {@code readers} are the hosts that get decisions which contain the new key. */
    private Answers ask(PublicKey self, Set<PublicKey> readers)
            throws ControlException, InterruptedException {
        return link.ask((node, now) -> answers(node, now, self, readers));
    }

    private static Answers answers(MeshNode node, long now, PublicKey self, Set<PublicKey> readers) {
        List<String> told = new ArrayList<>();
        List<String> away = new ArrayList<>();
        List<String> earlier = new ArrayList<>();
        boolean isHeard = false;
        boolean isComplete = true;
        for (NeighbourView peer : node.neighbours(now)) {
            PublicKey key = peer.grant().key();
            if (key == null) {
                continue;
            }
            boolean isThere = peer.state() == MemberState.ALIVE
                    // A host that has just started is not known as alive yet.
                    || (peer.lastHeardNanos() != null && now - peer.lastHeardNanos() < RECENT_NANOS);
            boolean canLearn = peer.record() == null
                    || (peer.record().capabilities() & Capability.DECISIONS) != 0;
            boolean knows = node.exchanges().isRenewalKnown(key, self)
                    || (readers.contains(key) && node.exchanges().hasReceivedDecisions(key));
            isHeard |= peer.state() == MemberState.ALIVE && canLearn;
            isComplete &= knows || !isThere || !canLearn;
            (knows ? told : isThere && !canLearn ? earlier : away).add(peer.grant().name());
        }
        return new Answers(new KeyRenewalReport(told, away, earlier), isHeard, isComplete);
    }
}
