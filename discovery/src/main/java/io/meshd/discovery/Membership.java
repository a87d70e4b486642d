package io.meshd.discovery;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.scalecube.cluster.Member;
import io.scalecube.cluster.membership.MemberStatus;
import io.scalecube.cluster.transport.api.Message;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Determines which trusted nodes are in the mesh, by SWIM. The library scalecube-cluster implements SWIM; the messages
 * travel inside sessions.
 *
 * <p>Membership needs no seed to start and waits for nothing. When a session begins with a trusted peer that is not a
 * member here, the two nodes compare their tables. Membership reports news as {@code Event.MemberChanged} and
 * {@code Event.RecordLearned}; {@link #members()} has the present state. It gives hints of failures and remembers the
 * nodes of the mesh, but only probes of a path show whether that path carries packets.
 *
 * <p>The node thread calls all methods, with the time of one monotonic clock. Each call may change
 * {@link #nextDeadlineNanos()}.
 */
public final class Membership {
    private static final long SECOND = 1_000_000_000L;
    /** How long leaving may take. */
    private static final long LEAVE_NANOS = 3 * SECOND;
    /** When the leave frame is repeated, since nobody acknowledges it. */
    private static final long[] LEAVE_REPEATS_NANOS = {SECOND / 10, SECOND * 3 / 10};
    /**
     * First wait before this node introduces itself again to a peer that is not a member. The waits grow until the peer
     * answers.
     */
    private static final long INTRODUCE_NANOS = SECOND;
    /** This node's own probes have a result at most this long after the library's. */
    private static final long OVERLOOKED_NANOS = SECOND / 10;
    /** In a large mesh, where a digest has half a kilobyte, the node begins one in this many comparisons of tables. */
    private static final int LARGE_MESH_SYNCS = 3;
    /** The same for an idle member. */
    private static final int IDLE_SYNCS = 12;
    /** A node gets this many keys at once when it joins or returns. Gossip soon tells it of a single new member. */
    private static final int MANY_KEYS = 4;
    /** The members whose tables it then asks for, of which one may be busy. */
    private static final int CATCH_UP_SYNCS = 2;
    private static final long INTRODUCE_NANOS_MAX = 16 * SECOND;
    private static final long RENDEZVOUS_FIRST_NANOS_MAX = 5 * SECOND;

    private final LocalMember self;
    private final Timers timers;
    private final MemberTable memberTable;
    private final GossipHistory history = new GossipHistory();
    private final MembershipSender sender;
    private final ProbeTargets targets;
    private final Probes probes;
    private final ScalecubeCluster scalecubeCluster;
    private final Suspicions suspicions;
    private final MembershipUpdates updates;
    private final TableSync sync;
    private final Dissemination dissemination;
    private final MembershipReceiver receiver;
    private final MemberReconnector reconnector;
    private final RandomGenerator random;
    private boolean started;
    private boolean left;

    /**
     * @param identity  this node's identity, which signs its statements
     * @param ownRecord this node's signed record; its epoch is the epoch of this run
     * @param trusted   the keys that may be members; this node's key may be among them
     * @param known     peers from earlier runs; this only helps to find them and proves nothing
     * @param random    chooses helpers, the members that this node verifies, and the receivers of gossip
     * @throws IllegalArgumentException if the epoch of the own record is not between 1 and 2^48
     */
    public Membership(Identity identity, NodeRecord ownRecord, SortedSet<PublicKey> trusted, List<KnownPeer> known,
            RandomGenerator random) {
        this(Signatures.of(identity), ownRecord, trusted, known, random);
    }

    Membership(Signatures signatures, NodeRecord ownRecord, SortedSet<PublicKey> trusted, List<KnownPeer> known,
            RandomGenerator random) {
        this.self = new LocalMember(ownRecord, signatures);
        this.random = random;
        this.timers = new Timers();
        this.sender = new MembershipSender(timers);
        this.memberTable = new MemberTable(self.key, timers::callersNanos, sender::emit);
        memberTable.update(trusted);
        known.forEach(this::remember);
        this.targets = new ProbeTargets(self.key, memberTable, () -> slowdown() > 1, random);
        this.probes = new Probes(self, timers, memberTable, targets, sender, random, this::unanswered,
                this::answeredLate);
        this.scalecubeCluster = new ScalecubeCluster(self.member, timers,
                new SessionTransport(self.member, timers, memberTable, new ForLibrary()), this::removed);
        probes.setCluster(scalecubeCluster);
        this.sync = new TableSync(self, timers, memberTable, sender);
        this.suspicions = new Suspicions(self, timers, memberTable, targets, scalecubeCluster, probes, sync, random);

        this.dissemination = new Dissemination(self, timers, memberTable, targets, sender, history, random);
        this.updates = new MembershipUpdates(self, timers, memberTable, sender, history, scalecubeCluster, suspicions);
        this.receiver = new MembershipReceiver(self, timers, memberTable, sender, scalecubeCluster, probes, suspicions,
                updates, sync);
        this.reconnector = new MemberReconnector(timers, memberTable, sender, sync);
    }

    private void remember(KnownPeer known) {
        MemberEntry peer = memberTable.peer(known.node());
        if (peer != null) {
            known.lastGood().reversed().forEach(peer::rememberAddress);
            peer.remembered = known.record();
        }
    }

    /**
     * Starts membership. Call it once, before any other method.
     *
     * @throws IllegalStateException if the library does not start, which is a defect and not a problem of the network
     */
    public void start(long nowNanos, Outbox outbox) {
        timers.begin(nowNanos);
        self.begunNanos = nowNanos;
        self.recordSinceNanos = nowNanos;
        scalecubeCluster.start();
        reconnector.start(random.nextLong(RENDEZVOUS_FIRST_NANOS_MAX));
        started = true;
        finish(outbox);
    }

    /** Whether the receiver of this frame must answer at once, so that silence after it indicates a failure. */
    public static boolean expectsAnswer(Frame.Membership frame) {
        return SwimCodec.expectsAnswer(frame.body().toArray());
    }

    /** Passes on the correlation id of each ping in a frame. */
    public static void pings(Frame.Membership frame, LongConsumer cids) {
        SwimCodec.pings(frame.body().toArray(), cids);
    }

    /** Passes on the correlation id of each ack in a frame, which is that of its ping. */
    public static void acks(Frame.Membership frame, LongConsumer cids) {
        SwimCodec.acks(frame.body().toArray(), cids);
    }

    /** Handles a membership frame from the session with {@code from}. */
    public void handle(long nowNanos, PublicKey from, Frame.Membership frame, Outbox outbox) {
        begin(nowNanos);
        if (!left) {
            noteSession(from);
            receiver.handle(from, frame.body().toArray());
        }
        finish(outbox);
    }

    /**
     * Notes that there is a session with {@code from}, because a frame arrived in it. The session may have been
     * reported as ended because it was silent.
     */
    private void noteSession(PublicKey from) {
        MemberEntry peer = memberTable.peer(from);
        if (peer != null && !peer.session) {
            peer.session = true;
            sender.sessionUp(peer);
        }
    }

    /** Handles a leave frame from the session with {@code from}. The node that leaves can be another one. */
    public void handle(long nowNanos, PublicKey from, Frame.Leave leave, Outbox outbox) {
        begin(nowNanos);
        receiver.handle(from, leave);
        finish(outbox);
    }

    /**
     * A session with the peer can carry frames from now on; {@code via} is the path on which it began. Call this again
     * when the path changes. For a peer that is not trusted (yet) it changes nothing, so call {@link #trust} first.
     */
    public void sessionUp(long nowNanos, PublicKey key, Endpoint via, Outbox outbox) {
        begin(nowNanos);
        MemberEntry peer = memberTable.peer(key);
        if (peer != null) {
            peer.lastSeenNanos = nowNanos;
            peer.isDirect = via instanceof Endpoint.Direct;
            if (via instanceof Endpoint.Direct direct && !direct.isByStream()) {
                peer.rememberAddress(direct.address());
            }
            if (!peer.session) {
                peer.session = true;
                sender.sessionUp(peer);
            }
            // This is also done if there was a session before: a new handshake shows that a removed peer is alive.
            introduce(peer);
        }
        finish(outbox);
    }

    /** Introduces this node to a peer that is not a member here, and repeats this until it is one. */
    private void introduce(MemberEntry peer) {
        introduce(peer, ++peer.introductions, INTRODUCE_NANOS);
    }

    private void introduce(MemberEntry peer, int introduction, long againNanos) {
        if (introduction == peer.introductions && peer.session && !peer.revoked && peer.needsIntroduction() && !left) {
            sync.introduce(peer);
            timers.after(againNanos,
                    () -> introduce(peer, introduction, Math.min(2 * againNanos, INTRODUCE_NANOS_MAX)));
        }
    }

    /** Notes that packets of this host have left for a peer, or that authentic ones of its host have arrived. */
    public void packets(long nowNanos, PublicKey key, boolean haveArrived) {
        MemberEntry peer = memberTable.peer(key);
        if (peer != null) {
            peer.usedNanos = nowNanos;
            if (haveArrived) {
                peer.packetsNanos = nowNanos;
            }
        }
    }

    /** The last session with the peer has ended. This does not mean that the peer is dead. */
    public void sessionDown(long nowNanos, PublicKey key, Outbox outbox) {
        begin(nowNanos);
        MemberEntry peer = memberTable.peer(key);
        if (peer != null) {
            peer.session = false;
        }
        finish(outbox);
    }

    /**
     * Handles a verified record that its owner sent in a new session (a Hello). Its epoch replaces any remembered one.
     *
     * <p>If {@code Event.RecordLearned} shows a later run of a peer than the record of the present session does, the
     * other end of that session no longer exists. The caller then ends the session and calls {@link #sessionDown}, and
     * the next message requests a new session.
     */
    public void record(long nowNanos, NodeRecord ownersRecord, Outbox outbox) {
        begin(nowNanos);
        MemberEntry peer = memberTable.peer(ownersRecord.node());
        if (peer != null) {
            boolean neededIntroduction = peer.needsIntroduction();
            updates.onRecordFromOwner(peer, ownersRecord);
            if (!neededIntroduction && peer.needsIntroduction()) {
                introduce(peer);
            }
        }
        finish(outbox);
    }

    /** Replaces the keys that may be members. Peers that are no longer among them are removed at once. */
    public void trust(long nowNanos, SortedSet<PublicKey> trusted, Outbox outbox) {
        begin(nowNanos);
        Set<PublicKey> removed = new HashSet<>();
        int before = memberTable.all().size();
        for (MemberEntry peer : memberTable.update(trusted)) {
            removed.add(peer.key);
            if (peer.member != null) {
                scalecubeCluster.remove(peer.member, peer.incarnation());
            }
            sender.forget(peer);
            sync.forget(peer);
        }
        if (!removed.isEmpty()) {
            history.forget(removed);
        }
        if (memberTable.all().size() - before >= MANY_KEYS && !left) {
            // What this node has heard of these members so far, it has dropped.
            memberTable.all().stream().filter(peer -> peer.session && peer.isPresent()).limit(CATCH_UP_SYNCS)
                    .forEach(sync::begin);
        }
        finish(outbox);
    }

    public void need(NeededPeers peers) {
        targets.need(peers);
    }

    /** Whether this node can let the sessions end in which it sends nothing. */
    public boolean sparesSessions() {
        return targets.sparesSessions();
    }

    /** Replaces this node's record by one with the same epoch and a greater sequence. */
    public void updateOwnRecord(long nowNanos, NodeRecord record, Outbox outbox) {
        if (record.epoch() != self.epoch || !record.isNewerThan(self.record)) {
            throw new IllegalArgumentException("the own record changes within its run, to a greater sequence");
        }
        begin(nowNanos);
        self.record = record;
        self.recordSinceNanos = nowNanos;
        if (!left) {
            scalecubeCluster.announce();
            scalecubeCluster.readTable();
        }
        finish(outbox);
    }

    /**
     * Tells the members that this node leaves. Keep calling {@link #handleTimeout} until {@link #hasLeft()}: 3 s at
     * most.
     */
    public void leave(long nowNanos, Outbox outbox) {
        begin(nowNanos);
        if (self.left == null) {
            timers.hurry();
            self.left = new SignedStatement.Left(self.signatures.leave(self.epoch));
            sendLeave();
            for (long delayNanos : LEAVE_REPEATS_NANOS) {
                timers.after(delayNanos, this::sendLeave);
            }
            timers.after(LEAVE_NANOS, () -> left = true);
            scalecubeCluster.leave(() -> left = true);
        }
        finish(outbox);
    }

    private void sendLeave() {
        SignedStatement.Left goodbye = self.left;
        if (goodbye != null) {
            memberTable.all().stream().filter(peer -> peer.session).forEach(peer -> sender.send(peer, goodbye.leave()));
        }
    }

    /** Whether {@link #leave} is complete. */
    public boolean hasLeft() {
        return left;
    }

    /** Runs the timers that are due. */
    public void handleTimeout(long nowNanos, Outbox outbox) {
        begin(nowNanos);
        finish(outbox);
    }

    /** When to call {@link #handleTimeout}, or {@code Deadlines.NEVER}. */
    public long nextDeadlineNanos() {
        return timers.nextCallersNanos();
    }

    private void begin(long nowNanos) {
        if (!started) {
            throw new IllegalStateException("start comes first");
        }
        timers.advance(nowNanos);
    }

    private void finish(Outbox outbox) {
        timers.run();
        sender.flush(outbox);
    }

    /** All trusted peers, also those that were never seen. */
    public SortedMap<PublicKey, MemberSnapshot> members() {
        SortedMap<PublicKey, MemberSnapshot> snapshots = new TreeMap<>();
        for (MemberEntry peer : memberTable.all()) {
            snapshots.put(peer.key,
                    new MemberSnapshot(peer.key, peer.state, peer.epoch, peer.record, peer.lastSeenNanos));
        }
        return snapshots;
    }

    /** What to keep about the peers over a restart. */
    public List<KnownPeer> knownPeers() {
        List<KnownPeer> known = new ArrayList<>();
        for (MemberEntry peer : memberTable.all()) {
            NodeRecord record = peer.record != null ? peer.record : peer.remembered;
            if (record != null || !peer.lastGood().isEmpty()) {
                known.add(new KnownPeer(peer.key, peer.lastGood(), record));
            }
        }
        return known;
    }

    /** Number of tasks, the library's included, that ended in an exception; any is a defect. */
    public long failures() {
        return timers.failures();
    }

    /** Number of statements that were signed or verified so far. */
    public long signatures() {
        return self.signatures.operations();
    }

    /** By what factor all timers run more slowly at present because this node lacks processor time; usually 1. */
    public int slowdown() {
        return timers.multiplier();
    }

    /** The newest statement of a peer, or null. */
    SignedStatement.@Nullable Alive statementOf(PublicKey key) {
        MemberEntry peer = memberTable.peer(key);
        return peer == null ? null : peer.alive;
    }

    /**
     * Whether the library's table has exactly the members that this node considers present. This holds after every
     * call.
     */
    boolean agreesWithLibrary() {
        SortedSet<String> believed = new TreeSet<>();
        believed.add(self.member.id());
        for (MemberEntry peer : memberTable.all()) {
            if (peer.isPresent()) {
                believed.add(MemberEntry.member(peer.key, peer.epoch).id());
            }
        }
        return left || self.left != null || believed.equals(scalecubeCluster.memberIds());
    }

    private void unanswered(MemberEntry peer) {
        suspicions.unanswered(peer);
    }

    private void answeredLate(MemberEntry peer) {
        suspicions.answeredLate(peer);
    }

    /** The library has removed a member, at this node's request or by its own timeout. */
    private void removed(Member member) {
        MemberEntry peer = memberTable.at(member.address());
        if (peer == null || !member.equals(peer.member)) {
            return;
        }
        peer.member = null;
        if (peer.state != MemberState.LEFT) {
            peer.removalAccusations = peer.suspicion == null ? List.of() : peer.suspicion.accusations();
            if (peer.removalAccusations.isEmpty()) {
                peer.removalAccusations = List.of(
                        self.signatures.accusation(peer.key, peer.epoch, peer.incarnation(), self.key));
            }
            peer.countRemoval(timers.nowNanos());
            memberTable.state(peer, MemberState.DEAD);
        }
        peer.suspicion = null;
    }

    /** Passes the library's requests to the responsible parts of membership. */
    private final class ForLibrary implements SessionTransport.Outlet {
        @Override
        public Mono<Message> ping(MemberEntry target, long epoch, String cid) {
            return probes.ping(target, epoch, cid);
        }

        @Override
        public Mono<Message> pingRequest(MemberEntry helper, String cid) {
            return probes.pingRequest(helper, cid);
        }

        @Override
        public void pingFor(Member issuer, MemberEntry target, long epoch, String cid) {
            probes.pingFor(issuer, target, epoch, cid);
        }

        @Override
        public void ack(MemberEntry to, String cid, boolean gone) {
            sender.sendNow(to, new SwimMessage.Ack(Long.parseLong(cid), gone));
        }

        @Override
        public void sync(MemberEntry with) {
            if (memberTable.isIdle(with) && random.nextInt(IDLE_SYNCS) != 0) {
                return;
            }
            if (targets.areAll() && (with.session || !targets.isCrowd())) {
                sync.begin(with);
            } else if (targets.areAll() || random.nextInt(LARGE_MESH_SYNCS) == 0) {
                List<MemberEntry> partners = targets.partners();
                sync.begin(partners.isEmpty() ? with : partners.get(random.nextInt(partners.size())));
            }
        }

        @Override
        public void gossip(MemberEntry to, Message message) {
            suspectIfOverlooked(message.data());
            dissemination.pass(to, message.data());
        }

        /**
         * Notices members that only the library suspects, because an answer came late or all timers fired after a
         * suspend. Only a refutation ends the library's suspicion. This node must therefore suspect the member too,
         * unless its own probes are about to do so.
         */
        private void suspectIfOverlooked(@Nullable Object data) {
            if (data != null && ScalecubeTypes.isRow(data)) {
                ScalecubeTypes.TableRow row = ScalecubeTypes.row(data);
                MemberEntry about = memberTable.at(row.member().address());
                if (about != null && isOverlooked(about, row)) {
                    timers.after(OVERLOOKED_NANOS, () -> {
                        if (isOverlooked(about, row)) {
                            suspicions.unanswered(about);
                        }
                    });
                }
            }
        }

        private static boolean isOverlooked(MemberEntry about, ScalecubeTypes.TableRow row) {
            return row.status() == MemberStatus.SUSPECT && about.suspicion == null
                    && row.member().equals(about.member) && row.incarnation() == about.incarnation();
        }

        @Override
        public void table(List<ScalecubeTypes.TableRow> rows) {
            rows.stream().filter(row -> row.member().equals(self.member))
                    .forEach(row -> updates.onOwnIncarnation(row.incarnation()));
        }
    }
}
