package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.decisions.DecisionExchange;
import io.meshd.node.decisions.DecisionPeers;
import io.meshd.node.decisions.Introductions;
import io.meshd.node.decisions.KeyRenewals;
import io.meshd.node.decisions.LogPeers;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.state.SharedDecisions;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.EarlierVersions;
import io.meshd.trust.ephemeral.TicketExchange;
import io.meshd.trust.log.LogExchange;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;

/** All that a node exchanges with its peers about trust, and what they have confirmed. Node thread. */
public final class TrustExchanges {
    final LogExchange logs;
    final TicketExchange tickets;
    final KeyRenewals renewals;
    /** This field and {@link #introductions} serve hosts of earlier versions, which have no log. */
    final DecisionExchange decisions;
    final Introductions introductions;

    TrustExchanges(PublicKey self, OwnRecord own, Neighbours neighbours, LogPeers logPeers, NodeEnvironment environment,
            Counters counters, RandomGenerator random) {
        DecisionPeers peers = new DecisionPeers.OfNode(neighbours);
        this.decisions = new DecisionExchange(self, () -> own.settings().networkId(), peers, environment, counters,
                random);
        this.logs = new LogExchange(self, logPeers, random);
        this.tickets = new TicketExchange(self, logPeers, random);
        this.introductions = new Introductions(neighbours, environment, counters);
        this.renewals = new KeyRenewals(self, peers, environment, counters, random);
    }

    void follow(long nowNanos, SharedDecisions before, SharedDecisions next, Outbox outbox) {
        if (!next.renewals().equals(before.renewals())) {
            renewals.add(nowNanos, next.renewals(), outbox);
        }
        SharedDecisions.Logs shared = next.logs();
        if (shared != null && !shared.equals(before.logs())) {
            logs.share(nowNanos, shared.signed(), outbox);
            tickets.share(nowNanos, shared.tickets(), outbox);
        }
        EarlierVersions.Offer offer = next.earlier();
        if (offer != null && !Objects.equals(offer, before.earlier())) {
            offer(nowNanos, offer);
        }
        if (!next.settled().equals(before.settled())) {
            logs.settled(next.settled(), outbox);
        }
    }

    private void offer(long nowNanos, EarlierVersions.Offer offer) {
        introductions.trustIntroducers(nowNanos, offer.administrators());
        decisions.follow(nowNanos, offer.administrators(), offer.distrusted());
        decisions.restore(nowNanos, offer.decisions());
        decisions.add(nowNanos, null, List.of());
        EarlierVersions.Lists lists = offer.lists();
        if (lists != null) {
            introductions.offer(nowNanos, lists.toAll(), lists.toInvited(), lists.invited());
        }
    }

    Frame.Hello hello(NodeRecord own, PublicKey peer) {
        return new Frame.Hello(own, decisions.digest(peer), logs.digest(peer));
    }

    void handleTimeout(long nowNanos, Outbox outbox) {
        introductions.handleTimeout(nowNanos, outbox);
        decisions.handleTimeout(nowNanos, outbox);
        logs.handleTimeout(nowNanos, outbox);
        tickets.handleTimeout(nowNanos, outbox);
        renewals.handleTimeout(nowNanos, outbox);
    }

    long nextDeadlineNanos() {
        return Deadlines.earliest(introductions.nextDeadlineNanos(), decisions.nextDeadlineNanos(),
                logs.nextDeadlineNanos(), tickets.nextDeadlineNanos(), renewals.nextDeadlineNanos());
    }

    /** Whether a peer has said that it has the same decisions. Only administrators also hear when it enforces them. */
    public boolean hasReceivedDecisions(PublicKey peer) {
        return logs.isEqual(peer);
    }

    /** Whether this host enforces and has saved all decisions that it has. */
    public boolean hasSettledLogs() {
        return !logs.isUnsettled();
    }

    /** Whether a peer has said that it has the same decisions as this node, enforces them, and has saved them. */
    public boolean hasDecisions(PublicKey peer) {
        return logs.isSettledBy(peer);
    }

    /** Whether a peer has said that it does not follow the administrators of this node. */
    public boolean ignoresDecisions(PublicKey peer) {
        return logs.isIgnoredBy(peer);
    }

    /** Whether a peer has a log in which this node is a member, and which this node neither has nor has replaced. */
    public boolean offersOtherLog(PublicKey peer, Set<Long> replaced) {
        return logs.offersOther(peer, replaced);
    }

    /** Whether a peer has said that it has only a log which this node has replaced by a successor. */
    public boolean followsFormerLog(PublicKey peer) {
        return logs.hasOnlyUnfollowed(peer);
    }

    /** Whether a peer has confirmed that it knows the new key of the node with this former one. */
    public boolean isRenewalKnown(PublicKey peer, PublicKey former) {
        return renewals.isKnownBy(peer, former);
    }
}
