package io.meshd.discovery;

import io.scalecube.cluster.ClusterConfig;
import io.scalecube.cluster.Member;
import io.scalecube.cluster.fdetector.FailureDetector;
import io.scalecube.cluster.fdetector.FailureDetectorImpl;
import io.scalecube.cluster.gossip.GossipProtocol;
import io.scalecube.cluster.gossip.GossipProtocolImpl;
import io.scalecube.cluster.membership.MemberStatus;
import io.scalecube.cluster.membership.MembershipEvent;
import io.scalecube.cluster.membership.MembershipProtocol;
import io.scalecube.cluster.metadata.MetadataCodec;
import io.scalecube.cluster.metadata.MetadataStore;
import io.scalecube.cluster.metadata.MetadataStoreImpl;
import io.scalecube.cluster.transport.api.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/**
 * Runs the library scalecube-cluster on the node thread, with its failure detector, member table and gossip, and passes
 * events to it.
 *
 * <p>The library has no seeds: {@link Seeds} and {@link MemberReconnector} find the first peers, and each new session
 * begins a comparison of tables ({@link TableSync}). The library's own timeout for suspicions is only the last resort;
 * usually {@link Suspicions} decides earlier.
 */
final class ScalecubeCluster {
    /** SWIM's protocol period: one member is probed in each. */
    static final int PING_INTERVAL_MILLIS = 1000;
    /** After this time a probe asks helpers. It is twice the round-trip time of a bad relayed path. */
    static final int PING_TIMEOUT_MILLIS = 600;
    /** Number of helpers that a probe asks (k of the SWIM paper). */
    static final int HELPERS = 3;
    /** Name of gossip about an accusation inside the library. It is never sent. */
    static final String ACCUSATION = "meshd/accusation";

    private static final int GOSSIP_INTERVAL_MILLIS = 200;
    static final long GOSSIP_INTERVAL_NANOS = GOSSIP_INTERVAL_MILLIS * 1_000_000L;
    /** Gossip is passed on for 2 ⌈log2(n + 1)⌉ intervals: 5 s in a mesh of 4,096. */
    private static final long GOSSIP_NANOS = 6_000_000_000L;
    private static final int GOSSIP_FANOUT = 3;
    private static final int GOSSIP_REPEAT_MULTIPLIER = 2;
    private static final int SYNC_INTERVAL_MILLIS = 10_000;
    private static final int SUSPICION_MULTIPLIER = 5;
    private static final String TABLE_CID = "table";

    private final Member self;
    private final Timers timers;
    private final SessionTransport transport;
    private final FailureDetector detector;
    private final GossipProtocol gossip;
    private final MetadataStore metadata;
    private final MembershipProtocol membership;
    private @Nullable Throwable failure;

    ScalecubeCluster(Member self, Timers timers, SessionTransport transport, Consumer<Member> removed) {
        this.self = self;
        this.timers = timers;
        this.transport = transport;
        // The library's ClusterImpl connects the same parts, but takes its scheduler from the factory of the whole JVM.
        ClusterConfig config = config(self);
        Sinks.Many<MembershipEvent> events = Sinks.many().multicast().directBestEffort();
        Flux<MembershipEvent> changes = events.asFlux().onBackpressureBuffer();
        this.detector = new FailureDetectorImpl(self, transport, changes, config.failureDetectorConfig(), timers);
        this.gossip = new GossipProtocolImpl(self, transport, changes, config.gossipConfig(), timers);
        this.metadata = new MetadataStoreImpl(self, transport, "", config, timers);
        this.membership = ScalecubeTypes.membership(self, transport, detector, gossip, metadata, config, timers);
        membership.listen().subscribe(event -> {
            events.emitNext(event, Sinks.EmitFailureHandler.FAIL_FAST);
            if (event.isRemoved()) {
                // This runs later, because an exception inside the library would end its subscription to its own
                // events.
                timers.schedule(() -> removed.accept(event.member()));
            }
        });
    }

    private static ClusterConfig config(Member self) {
        return ClusterConfig.defaultLanConfig().metadataCodec(new NoMetadata())
                .failureDetector(options -> options.pingInterval(PING_INTERVAL_MILLIS)
                        .pingTimeout(PING_TIMEOUT_MILLIS).pingReqMembers(HELPERS))
                .gossip(options -> options.gossipInterval(GOSSIP_INTERVAL_MILLIS).gossipFanout(GOSSIP_FANOUT)
                        .gossipRepeatMult(GOSSIP_REPEAT_MULTIPLIER))
                .membership(options -> options.syncInterval(SYNC_INTERVAL_MILLIS)
                        .suspicionMult(SUSPICION_MULTIPLIER).namespace(self.namespace()));
    }

    /**
     * Starts the library. Without seeds it waits for nothing, so it runs when this method returns.
     *
     * @throws IllegalStateException if it does not start, which is a defect of this program and not of its environment
     */
    void start() {
        detector.start();
        gossip.start();
        metadata.start();
        membership.start().subscribe(null, e -> failure = e);
        timers.run();
        if (failure != null) {
            throw new IllegalStateException("membership does not start", failure);
        }
    }

    /** Tells the library that the member is alive in this incarnation. */
    void alive(Member member, int incarnation) {
        row(member, MemberStatus.ALIVE, incarnation);
    }

    /**
     * Tells the library that the member is suspected in this incarnation. If the member is this node, the library
     * refutes.
     */
    void suspect(Member member, int incarnation) {
        row(member, MemberStatus.SUSPECT, incarnation);
    }

    /**
     * Tells the library that the member leaves, so that it passes this on. The caller then also removes the member by
     * {@link #remove}.
     */
    void leaving(Member member, int incarnation) {
        row(member, MemberStatus.LEAVING, incarnation);
    }

    /** Removes the member from the library's table. The library never passes on that a member is dead. */
    void remove(Member member, int incarnation) {
        row(member, MemberStatus.DEAD, incarnation);
    }

    private void row(Member member, MemberStatus status, int incarnation) {
        timers.gossipFor(GOSSIP_NANOS);
        Object data = ScalecubeTypes.syncData(List.of(new ScalecubeTypes.TableRow(member, status, incarnation)));
        transport.inject(SessionTransport.message(SessionTransport.SYNC_ACK, null, member.address(), data));
    }

    /**
     * Requests the library's table. It arrives by {@link SessionTransport.Outlet#table} and contains everything that
     * the library was told before.
     */
    void readTable() {
        transport.inject(SessionTransport.message(SessionTransport.SYNC, TABLE_CID, self.address(),
                ScalecubeTypes.syncData(List.of())));
    }

    /** Tells the library that a member pings the run {@code target} of this node. */
    void pinged(Member by, Member target, String cid) {
        transport.inject(SessionTransport.message(SessionTransport.PING, cid, by.address(),
                ScalecubeTypes.ping(by, target, null)));
    }

    /** Tells the library that a member asks this node to ping another one. */
    void askedToPing(Member by, Member target, String cid) {
        transport.inject(SessionTransport.message(SessionTransport.PING_REQUEST, cid, by.address(),
                ScalecubeTypes.ping(by, target, null)));
    }

    /** Tells the library that the target of a ping for {@code issuer} has answered. */
    void answeredFor(Member issuer, Member target, String cid) {
        transport.inject(SessionTransport.message(SessionTransport.PING_ACK, cid, target.address(),
                ScalecubeTypes.pingAck(self, target, issuer, ScalecubeTypes.DEST_OK)));
    }

    /** Creates the library's message for the answer to its own ping. */
    Message ack(Member target, String cid, boolean gone) {
        return SessionTransport.message(SessionTransport.PING_ACK, cid, target.address(), ScalecubeTypes.pingAck(self,
                target, null, gone ? ScalecubeTypes.DEST_GONE : ScalecubeTypes.DEST_OK));
    }

    /** Spreads an accusation by gossip. */
    void spread(SignedStatement.Accusation accusation) {
        timers.gossipFor(GOSSIP_NANOS);
        gossip.spread(Message.withData(accusation).qualifier(ACCUSATION).build()).subscribe();
    }

    /** Increments this node's incarnation and spreads it. */
    void announce() {
        timers.gossipFor(GOSSIP_NANOS);
        ScalecubeTypes.updateIncarnation(membership).subscribeOn(timers).subscribe();
    }

    /** The ids of all members that the library knows, including this node. */
    SortedSet<String> memberIds() {
        SortedSet<String> ids = new TreeSet<>();
        membership.members().forEach(member -> ids.add(member.id()));
        return ids;
    }

    /** Announces by gossip that this node leaves, and stops the library; {@code done} runs afterwards. */
    void leave(Runnable done) {
        timers.gossipFor(GOSSIP_NANOS);
        ScalecubeTypes.leave(membership).subscribeOn(timers).onErrorComplete().subscribe(null, null, () -> {
            metadata.stop();
            membership.stop();
            gossip.stop();
            detector.stop();
            transport.stop().subscribe();
            timers.dispose();
            done.run();
        });
    }

    private static final class NoMetadata implements MetadataCodec {
        @Override
        public Object deserialize(ByteBuffer buffer) {
            return "";
        }

        @Override
        public ByteBuffer serialize(Object metadata) {
            return SessionTransport.NO_METADATA.duplicate();
        }
    }
}
