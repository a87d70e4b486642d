package io.meshd.node.core;

import io.meshd.discovery.Membership;
import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.nat.PeerPaths;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.decisions.DecisionExchange;
import io.meshd.node.decisions.Introductions;
import io.meshd.node.decisions.KeyRenewals;
import io.meshd.node.dht.NodeDht;
import io.meshd.node.guests.Contacts;
import io.meshd.node.guests.Guests;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.PeerDiscovery;
import io.meshd.node.sessions.Relaying;
import io.meshd.node.sessions.SlowPath;
import io.meshd.protocol.Capability;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.trust.ephemeral.TicketExchange;
import io.meshd.trust.log.LogExchange;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.List;

/** Passes each frame from a peer to the part of the node that handles it. Node thread. */
final class FrameDispatcher {
    /**
     * An overloaded node drops costly requests that have waited longer, since their senders have repeated them. It
     * still handles other frames, because their loss would cause more work than it saves.
     */
    private static final long STALE_NANOS = 2_000_000_000L;

    private final Tunnel tunnel;
    private final Neighbours neighbours;
    private final Guests guests;
    private final Contacts contacts;
    private final DelayProbes delays;
    private final NodeDht dht;
    private final FrameTransport frameTransport;
    private final PeerDiscovery discovery;
    private final RecordExchange records;
    private final NatTraversal traversal;
    private final Relaying relaying;
    private final Introductions introductions;
    private final DecisionExchange decisions;
    private final LogExchange logs;
    private final TicketExchange tickets;
    private final KeyRenewals renewals;
    private final SlowPath slowPath;
    private final InputFaults faults;
    private final NodeEnvironment environment;
    private final Counters counters;

    /**
     * Limits the signals to this node while it is overloaded. Each costs two signatures and a handshake, and every peer
     * whose handshake is still queued here sends signals.
     */
    private final TokenBucket signalsWhenOverloaded = TokenBucket.oneEach(2_000_000_000L, 8);
    /**
     * The same for signals in the sender's own session. These only improve a path that works, so they must not use up
     * the limit of peers that have no path yet.
     */
    private final TokenBucket upgradesWhenOverloaded = TokenBucket.oneEach(2_000_000_000L, 8);

    FrameDispatcher(Tunnel tunnel, Neighbours neighbours, Guests guests, FrameTransport frameTransport,
            PeerDiscovery discovery, RecordExchange records, NatTraversal traversal, Relaying relaying,
            TrustExchanges exchanges, SlowPath slowPath,
            InputFaults faults, NodeEnvironment environment, Counters counters, Contacts contacts, DelayProbes delays,
            NodeDht dht) {
        this.delays = delays;
        this.dht = dht;
        this.tunnel = tunnel;
        this.neighbours = neighbours;
        this.guests = guests;
        this.contacts = contacts;
        this.frameTransport = frameTransport;
        this.discovery = discovery;
        this.records = records;
        this.traversal = traversal;
        this.relaying = relaying;
        this.introductions = exchanges.introductions;
        this.decisions = exchanges.decisions;
        this.logs = exchanges.logs;
        this.tickets = exchanges.tickets;
        this.renewals = exchanges.renewals;
        this.slowPath = slowPath;
        this.faults = faults;
        this.environment = environment;
        this.counters = counters;
    }

    /**
     * Handles a packet of frames that arrived in a peer's session by this path, and reached this host at
     * {@code arrivedNanos}.
     */
    void handle(long nowNanos, long arrivedNanos, Peer from, Endpoint via, byte[] packet, Outbox outbox) {
        Neighbour neighbour = neighbours.of(from.key());
        if (neighbour == null) {
            guests.handle(nowNanos, from, via, packet, outbox);
        } else if (from.isStock()) {
            delays.echoed(nowNanos, arrivedNanos, neighbour, packet);
        } else if (neighbour.key() != null) {
            for (Frame frame : frameTransport.read(nowNanos, neighbour, packet,
                    whole -> slowPath.takeWhole(whole, from, via))) {
                faults.contain(nowNanos, frame, from,
                        () -> handle(nowNanos, arrivedNanos, neighbour, frame, via, outbox));
            }
        }
    }

    private void handle(long nowNanos, long arrivedNanos, Neighbour neighbour, Frame frame, Endpoint via,
            Outbox outbox) {
        PublicKey key = neighbour.key();
        PeerPaths paths = neighbour.paths;
        if (key == null || paths == null) {
            return;
        }
        paths.frameHandled(nowNanos, arrivedNanos);
        if (!(frame instanceof Frame.Probe)) {
            paths.received(nowNanos, via, 1, outbox);
        }
        switch (frame) {
            case Frame.Signal _,Frame.RelayOpen _ when nowNanos - arrivedNanos > STALE_NANOS
                    && discovery.slowdown() > 1 ->
                counters.dropped(DropReason.OVERFLOW);
            case Frame.Signal signal when discovery.slowdown() > 1 && neighbours.of(signal.to()) == null
                    && !(signal.from().equals(key) ? upgradesWhenOverloaded : signalsWhenOverloaded).take(nowNanos) ->
                counters.dropped(DropReason.OVERFLOW);
            case Frame.Hello _,Frame.DhtInbox _ when !neighbour.helloLimit.take(nowNanos) ->
                counters.dropped(DropReason.RATE_LIMITED);
            // The session of a former run can still receive for three minutes.
            case Frame.Hello(NodeRecord record, _, _) when neighbour.isOfFormerRun(record) -> {}
            case Frame.Hello(NodeRecord record, long digest, long ofLogs) -> {
                records.handleHello(nowNanos, neighbour, record, outbox);
                contacts.handleHello(nowNanos, key, outbox);
                introductions.handleHello(nowNanos, key, record);
                decisions.handleHello(nowNanos, key, record, digest, outbox);
                renewals.handleHello(nowNanos, key, record, outbox);
                dht.handleHello(nowNanos, key, record);
                if ((record.capabilities() & Capability.LOG) != 0) {
                    logs.handleHello(nowNanos, key, ofLogs, outbox);
                }
                if ((record.capabilities() & Capability.POLICY) != 0) {
                    tickets.handleHello(key, outbox);
                }
            }
            case Frame.Membership message -> {
                Membership.acks(message, cid -> neighbour.pings.acked(arrivedNanos, cid));
                discovery.handle(nowNanos, key, message, outbox);
            }
            case Frame.Leave leave -> discovery.handle(nowNanos, key, leave, outbox);
            case Frame.TrustEnded _ -> {
                neighbour.hasEndedTrust = true;
                outbox.emit(new Event.TrustEnded(key));
            }
            case Frame.EchoRequest(int id, int sequence, Bytes payload) ->
                outbox.send(key, new Frame.EchoReply(id, sequence, payload));
            case Frame.EchoReply reply -> environment.echoReplied(key, reply, via);
            case Frame.PathProbe probe -> paths.handle(nowNanos, probe, via, outbox);
            case Frame.PathProbeReply reply when traversal.answersSearch(nowNanos, reply) -> {}
            case Frame.PathProbeReply reply -> {
                if (paths.handle(nowNanos, reply, arrivedNanos, via, outbox)) {
                    traversal.observed(nowNanos, key, via, reply.observed());
                }
            }
            case Frame.MtuProbe probe -> paths.handle(nowNanos, probe, via, outbox);
            case Frame.CallBack call -> paths.handle(nowNanos, call, via, outbox);
            case Frame.Signal signal -> traversal.handle(nowNanos, signal, key, via, outbox);
            case Frame.DhtInbox inbox -> dht.handle(nowNanos, key, inbox);
            case Frame.ForHost _ when !neighbour.hostLimit.take(nowNanos) -> counters.dropped(DropReason.RATE_LIMITED);
            case Frame.ForHost forHost -> environment.received(key, forHost);
            case Frame.FlowCount count -> traversal.handle(nowNanos, count, neighbour);
            case Frame.Knock knock -> traversal.handle(nowNanos, knock, neighbour);
            case Frame.Fragment _ -> throw new AssertionError("FrameTransport puts fragments together");
            case Frame.RelayedMessage data ->
                relaying.handle(nowNanos, neighbour, data, via, slowPath, outbox);
            case Frame.RelayOpen _,Frame.RelayChannel _,Frame.RelayClose _ ->
                relaying.handle(nowNanos, neighbour, frame, via, outbox);
            case Frame.IntroductionsAsked asked -> introductions.handle(nowNanos, key, asked, outbox);
            case Frame.Introductions answer -> introductions.handle(nowNanos, key, answer, outbox);
            case Frame.DecisionState state -> decisions.handle(nowNanos, key, state, outbox);
            case Frame.DecisionsAsked asked -> decisions.handle(nowNanos, key, asked, outbox);
            case Frame.DecisionsTold told -> decisions.handle(nowNanos, key, told, outbox);
            case Frame.LogState state -> logs.handle(nowNanos, key, state, outbox);
            case Frame.LogTold told -> logs.handle(nowNanos, key, told, outbox);
            case Frame.LogAsked asked -> {
                if (!logs.handle(nowNanos, key, asked, outbox)) {
                    counters.dropped(DropReason.UNAUTHORIZED_PEER);
                }
            }
            case Frame.OfTickets ofTickets -> tickets.handle(nowNanos, key, ofTickets, outbox);
            case Frame.KeyRenewed renewed -> renewals.handle(nowNanos, key, renewed, outbox);
            case Frame.KeyRenewalKnown answer -> renewals.handle(key, answer);
            case Frame.LossReport report -> {
                if (neighbour.loss.handle(nowNanos, report) && neighbour.hasCapability(Capability.REPEATS)) {
                    outbox.send(key, new Frame.LossReport(report.session(), List.of()));
                }
            }
            case Frame.DelayProbe probe -> delays.answer(nowNanos, arrivedNanos, neighbour, probe, outbox);
            case Frame.DelayReport report -> delays.handle(nowNanos, arrivedNanos, neighbour, report);
            case Frame.HybridOffer offer -> countUnless(tunnel.handle(nowNanos, neighbour.tunnel, offer, outbox));
            case Frame.HybridAnswer answer -> countUnless(tunnel.handle(nowNanos, neighbour.tunnel, answer, outbox));
            case Frame.ForContacts forContacts -> contacts.handle(nowNanos, neighbour, key, forContacts, outbox);
            // Only guests send or receive these; trusted peers do not need them.
            case Frame.Join _,Frame.Welcome _,Frame.JoinRefused _ -> counters.dropped(DropReason.UNAUTHORIZED_PEER);
            case Frame.Unknown _ -> counters.dropped(DropReason.UNKNOWN_FRAME);
        }
    }

    private void countUnless(boolean fits) {
        if (!fits) {
            counters.dropped(DropReason.NO_SESSION);
        }
    }
}
