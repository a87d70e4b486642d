package io.meshd.node.sessions;

import io.meshd.discovery.KnownPeer;
import io.meshd.discovery.MemberSnapshot;
import io.meshd.discovery.Membership;
import io.meshd.discovery.NeededPeers;
import io.meshd.discovery.Seed;
import io.meshd.discovery.SeedSource;
import io.meshd.discovery.SeedStatus;
import io.meshd.discovery.Seeds;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.NodePlan;
import io.meshd.node.PeerGrant;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds other nodes: combines membership and seeds, and tells both of every session. Node thread. */
public final class PeerDiscovery {
    private static final List<SeedSource> OPERATORS_SEEDS = List.of(SeedSource.COMMAND_LINE, SeedSource.BOOTSTRAP_PEERS,
            SeedSource.TRUST);

    private final Membership membership;
    private final Seeds seeds;

    public PeerDiscovery(long nowNanos, Identity identity, NodeRecord ownRecord, SortedSet<PublicKey> trusted,
            List<KnownPeer> known, RandomGenerator random) {
        this.membership = new Membership(identity, ownRecord, trusted, known, random);
        this.seeds = new Seeds(nowNanos, trusted, inRandomOrder(known, random));
    }

    /** Shuffles the peers in a crowd. Otherwise all its members would contact the same few peers first. */
    private static List<KnownPeer> inRandomOrder(List<KnownPeer> known, RandomGenerator random) {
        List<KnownPeer> ordered = new ArrayList<>(known);
        if (MeshSize.isCrowd(known.size())) {
            Collections.shuffle(ordered, random);
        }
        return ordered;
    }

    public void start(long nowNanos, Outbox outbox) {
        membership.start(nowNanos, outbox);
    }

    /** Replaces the operator's seeds, and the set of peers with which a session is kept even while idle. */
    public void follow(long nowNanos, NodePlan plan) {
        for (SeedSource source : OPERATORS_SEEDS) {
            seeds.replace(nowNanos, source, plan.seeds().stream().filter(seed -> seed.source() == source).toList());
        }
        seeds.domains(nowNanos, new TreeSet<>(plan.seedDomains()));
        // Sessions with gateways are kept, because their paths show whether this host is in their LAN. Sessions with
        // seeds are kept, because a seed without a session would be contacted again at once.
        Set<PublicKey> others = keys(plan,
                grant -> grant.prefixes().stream().anyMatch(prefix -> prefix.length() < prefix.address().bits()));
        plan.seeds().stream().map(Seed::peer).filter(Objects::nonNull).forEach(others::add);
        membership.need(new NeededPeers(keys(plan, PeerGrant::relayCapable), others,
                plan.isAdministrator() || !plan.allowsSignals()));
    }

    private static Set<PublicKey> keys(NodePlan plan, Predicate<PeerGrant> filter) {
        return plan.grants().stream().filter(filter).map(PeerGrant::key).filter(Objects::nonNull)
                .collect(Collectors.toCollection(HashSet::new));
    }

    public boolean sparesSessions() {
        return membership.sparesSessions();
    }

    /** Replaces the trusted nodes. */
    public void trust(long nowNanos, SortedSet<PublicKey> keys, Outbox outbox) {
        membership.trust(nowNanos, keys, outbox);
        seeds.trust(nowNanos, keys);
    }

    /** Must be called when this node has a new record. */
    public void ownRecord(long nowNanos, NodeRecord record, Outbox outbox) {
        membership.updateOwnRecord(nowNanos, record, outbox);
    }

    /** Takes the record that a peer sent of itself. */
    public void record(long nowNanos, NodeRecord record, Outbox outbox) {
        membership.record(nowNanos, record, outbox);
    }

    void sessionUp(long nowNanos, PublicKey peer, Endpoint via, Outbox outbox) {
        membership.sessionUp(nowNanos, peer, via, outbox);
        seeds.sessionUp(nowNanos, peer, via);
    }

    boolean isAlone() {
        return seeds.isAlone();
    }

    public void packets(long nowNanos, PublicKey peer, boolean haveArrived) {
        membership.packets(nowNanos, peer, haveArrived);
    }

    void sessionDown(long nowNanos, PublicKey peer, Outbox outbox) {
        membership.sessionDown(nowNanos, peer, outbox);
        seeds.sessionDown(nowNanos, peer);
    }

    public void handle(long nowNanos, PublicKey from, Frame.Membership message, Outbox outbox) {
        membership.handle(nowNanos, from, message, outbox);
    }

    public void handle(long nowNanos, PublicKey from, Frame.Leave leave, Outbox outbox) {
        membership.handle(nowNanos, from, leave, outbox);
    }

    /** Retries seeds now, because the reason why they did not answer may be gone. */
    public void retryNow(long nowNanos) {
        seeds.retryNow(nowNanos);
    }

    /** Takes the TXT records of a domain, or the reason why the query failed. */
    public void domainResolved(long nowNanos, String domain, List<String> records, @Nullable String error) {
        if (error == null) {
            seeds.domainResolved(nowNanos, domain, records);
        } else {
            seeds.domainFailed(nowNanos, domain, error);
        }
    }

    /** Takes the addresses of a host name, or the reason why the lookup failed. */
    public void resolved(long nowNanos, String host, List<InetAddress> addresses, @Nullable String error) {
        if (error == null) {
            seeds.resolved(nowNanos, host, addresses);
        } else {
            seeds.resolutionFailed(nowNanos, host, error);
        }
    }

    public void leave(long nowNanos, Outbox outbox) {
        membership.leave(nowNanos, outbox);
    }

    public boolean hasLeft() {
        return membership.hasLeft();
    }

    public void handleTimeout(long nowNanos, NodeOutbox outbox) {
        membership.handleTimeout(nowNanos, outbox);
        seeds.handleTimeout(nowNanos, outbox.forSeeds());
    }

    public long nextDeadlineNanos() {
        return Deadlines.earlier(membership.nextDeadlineNanos(), seeds.nextDeadlineNanos());
    }

    // State for reports and for the next start.

    public SortedMap<PublicKey, MemberSnapshot> members() {
        return membership.members();
    }

    public List<KnownPeer> knownPeers() {
        return membership.knownPeers();
    }

    /** Returns how many tasks inside the membership library ended in an exception. */
    public long failures() {
        return membership.failures();
    }

    public long signatures() {
        return membership.signatures();
    }

    public int slowdown() {
        return membership.slowdown();
    }

    public List<SeedStatus> seedStatus() {
        return seeds.status();
    }

    public SortedSet<String> unresolvedDomains() {
        return seeds.unresolvedDomains();
    }

    public SortedSet<String> unresolvedNames() {
        return seeds.unresolved();
    }
}
