package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PortSearchMessage;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One port search with one peer, from the request to the end.
 *
 * <p>Without a third peer to monitor the router, a search is slow: it predicts no ports, and sends at about half the
 * rate.
 */
final class Search {
    private static final long MILLIS = 1_000_000L;
    private static final long SECONDS = 1_000 * MILLIS;

    /** The most new flows per second, for everything that this node does. Loading a web page creates some hundreds. */
    static final int FLOWS_A_SECOND = 200;
    static final long TICK_NANOS = 50 * MILLIS;
    /** 180 a second, which leaves some flows for {@link RouterLoadMonitor} and everything else that the node does. */
    private static final int FLOWS_A_TICK = 9;
    /** Ports that the hard side opens. With half as many, the easy side would have to try twice as many. */
    static final int HOLES = 256;
    /**
     * Interval at which the hard side repeats the probe from each port. This keeps the mapping alive in a NAT with a
     * timeout of 20 s or more, which a search needs anyway, and replaces lost packets.
     */
    static final long REPEAT_NANOS = 5 * SECONDS;
    /**
     * Ports from which a side sends if its NAT assigns ports in order. The prediction tolerates about this many
     * mappings of other hosts in between.
     */
    static final int AIMED_HOLES = 12;
    static final long REPEAT_AIMED_NANOS = 500 * MILLIS;
    /** How long predicted ports are tried. A prediction is right at once or never. */
    static final long AIMED_NANOS = 2 * SECONDS;
    /**
     * How long random ports are tried. The easy side needs eight seconds for its tries; the rest allows for the delay
     * of the signal and of the answers.
     */
    static final long OPEN_NANOS = 9 * SECONDS + 500 * MILLIS;
    private static final int SLOW_FLOWS_A_TICK = 5;
    private static final long SLOW_REPEAT_NANOS = 15 * SECONDS;
    /** How long the hard side of a slow search holds its ports: time for a call through the DHT, and for the tries. */
    static final long SLOW_HOLD_NANOS = 50 * SECONDS;
    /**
     * How long the easy side of a slow search tries. This includes a pause until its first flows have expired in the
     * NAT; see {@link RecentFlows}.
     */
    private static final long SLOW_TRY_NANOS = 42 * SECONDS;
    /** How long to wait for the other side between two steps. */
    static final long STEP_NANOS = 5 * SECONDS;
    private static final long ASK_AGAIN_NANOS = SECONDS;
    /** Interval at which the signal {@code AIM} is repeated. It is useful only while the NAT mappings exist. */
    private static final long AIM_AGAIN_NANOS = 400 * MILLIS;
    /** Interval at which the hard side of a slow search repeats {@code OPEN}, to say that it still holds its ports. */
    private static final long HOLDING_AGAIN_NANOS = 4 * SECONDS;
    /** How often each message is sent, because messages may be lost or overtaken. */
    private static final int MESSAGE_COPIES_MAX = 3;

    /** The phases of a search. */
    enum Phase {
        /** This node asks the other side. */
        ASKING,
        /** Both sides agree, and the other side must begin. */
        READY,
        /** This node measures whether its NAT assigns ports in order. */
        MEASURING,
        /** The sides try predicted ports. */
        AIMED,
        /** The hard side sends from many ports, and the easy side tries random ones. */
        OPEN
    }

    /** The result of a search, or {@code RUNNING} before its end. */
    enum Outcome {
        RUNNING, NOT_FOUND, NO_ANSWER, NO_ORDER, ROUTER_OVERLOADED
    }

    final PublicKey peer;
    final SearchRole role;
    /** The address of the peer's NAT, which gets the load of the search. */
    final InetAddress outside;
    private @Nullable InetSocketAddress stableEndpoint;
    private final boolean leads;
    /** Whether new flows began, so that the search counts in the budget. {@link PortSearch} sets it. */
    boolean isCounted;
    /** Whether the peer has no path at all now. {@link PortSearch} sets it. */
    boolean isUrgent;

    /** Whether an earlier search has found the peer at this address. {@link PortSearch} sets it. */
    boolean hasSucceededBefore;
    private final @Nullable RouterLoadMonitor routerLoad;
    private final SearchSocketPool sockets;
    private final RandomGenerator random;
    private final SignalSender sender;
    private final PortTries tries = new PortTries();
    private @Nullable HolePunchSockets holes;
    /** The socket from which the easy side tries ports, and its outside endpoint if it is not the main port. */
    private int sourceSocket = Endpoint.ONE_PORT;
    private @Nullable InetSocketAddress source;
    private @Nullable PortMeasurement measurement;
    /** The {@code AIM} message with this node's last port; null until its NAT is known to assign ports in order. */
    private @Nullable PortSearchMessage ownAim;
    private int ownStep;
    /**
     * The predicted endpoint of the peer if its NAT assigns ports in order too; null until the peer sent its last port.
     */
    private @Nullable InetSocketAddress predictedEndpoint;
    private Phase phase;
    private long phaseUntilNanos;
    /** When the easy side began its random tries. */
    private long openedNanos;
    private long nextMessageNanos;
    private int messagesSent;
    private int flows;
    private long nextNanos;

    /**
     * Creates a search that this node asks for or has agreed to.
     *
     * @param stableEndpoint for the hard side, the peer's outside endpoint, which is the same for all destinations
     * @param leads          whether this node begins if both sides are hard
     * @param routerLoad     null for a slow search
     * @param first          {@link Phase#ASKING} or {@link Phase#READY}
     */
    Search(long nowNanos, PublicKey peer, SearchRole role, InetAddress outside,
            @Nullable InetSocketAddress stableEndpoint, boolean leads, @Nullable RouterLoadMonitor routerLoad,
            SearchSocketPool sockets, RandomGenerator random, SignalSender sender, Phase first) {
        this.peer = peer;
        this.role = role;
        this.outside = outside;
        this.stableEndpoint = stableEndpoint;
        this.leads = leads;
        this.routerLoad = routerLoad;
        this.sockets = sockets;
        this.random = random;
        this.sender = sender;
        this.phase = first;
        this.nextNanos = nowNanos;
        this.nextMessageNanos = nowNanos;
        this.phaseUntilNanos = nowNanos + (first == Phase.ASKING ? MESSAGE_COPIES_MAX * ASK_AGAIN_NANOS : STEP_NANOS);
    }

    Phase phase() {
        return phase;
    }

    int flows() {
        return flows + (routerLoad == null ? 0 : routerLoad.flows());
    }

    /** Returns the third peer by which the router is monitored; null in a slow search. */
    @Nullable
    PublicKey third() {
        return routerLoad == null ? null : routerLoad.third();
    }

    /** Whether probes to the third peer would detect a full NAT table. */
    boolean isTableMonitored() {
        return routerLoad != null && routerLoad.detectsFullTable();
    }

    /** Null unless the router is overloaded. */
    @Nullable
    String overloadReason() {
        return routerLoad == null ? null : routerLoad.overloadReason();
    }

    /**
     * Whether this node has held its ports for half of a slow search. Most searches succeed with the peer's first
     * tries.
     */
    boolean hasProbablyFailed(long nowNanos) {
        return routerLoad == null && role == SearchRole.HARD && phase == Phase.OPEN
                && phaseUntilNanos - nowNanos < SLOW_HOLD_NANOS / 2;
    }

    long nextDeadlineNanos() {
        return nextNanos;
    }

    private void enter(long nowNanos, Phase next, long forNanos) {
        phase = next;
        phaseUntilNanos = nowNanos + forNanos;
        messagesSent = 0;
        nextMessageNanos = nowNanos;
        nextNanos = nowNanos;
    }

    /** Makes the easy side send from a new socket, for which the NAT is expected to use this outside endpoint. */
    void sendFrom(InetSocketAddress outsideEndpoint) {
        source = outsideEndpoint;
        sourceSocket = sockets.open(peer, outsideEndpoint.getPort());
    }

    /** Returns the argument of {@link #sendFrom}; null if the search uses the main port. */
    @Nullable
    InetSocketAddress source() {
        return source;
    }

    // Messages of the peer.

    /** Takes the endpoint that the easy side names when it asks or agrees, unless ports are already open. */
    void handleEndpoint(@Nullable InetSocketAddress named) {
        if (role == SearchRole.HARD && holes == null && named != null && named.getAddress().equals(outside)) {
            stableEndpoint = named;
        }
    }

    /** Must be called when both sides have agreed. Returns whether this node begins. */
    boolean handleAgreement(long nowNanos, Outbox out) {
        boolean begins = role == SearchRole.HARD || (role == SearchRole.BOTH_HARD && leads);
        if (begins) {
            measure(nowNanos, out);
        } else {
            enter(nowNanos, Phase.READY, STEP_NANOS);
        }
        return begins;
    }

    /** Repeats {@code OPEN} in a slow search. Called when a signal of the peer shows that signals get through. */
    void announceAgain(long nowNanos) {
        if (routerLoad == null && role == SearchRole.HARD && phase == Phase.OPEN && messagesSent > 0) {
            messagesSent = 0;
            nextMessageNanos = nowNanos;
        }
    }

    /** Handles {@code AIM}: the peer's NAT assigns ports in order. Returns whether the search uses the message. */
    boolean handleAim(long nowNanos, int last, int step, Outbox out) {
        if (role == SearchRole.EASY && phase == Phase.READY) {
            tries.predict(last, step);
            enter(nowNanos, Phase.AIMED, AIMED_NANOS + STEP_NANOS);
            return true;
        }
        if (role != SearchRole.BOTH_HARD || predictedEndpoint != null || step == 0) {
            return false;
        }
        predictedEndpoint = new InetSocketAddress(outside, PortTries.following(last, step, AIMED_HOLES));
        if (phase == Phase.READY) {
            measure(nowNanos, out);
        } else if (phase == Phase.AIMED) {
            openAimed(nowNanos, predictedEndpoint);
        }
        return true;
    }

    /** Handles {@code OPEN}: the peer sends from many ports. Returns whether this node begins its random tries. */
    boolean handleOpen(long nowNanos) {
        boolean begins = role == SearchRole.EASY && (phase == Phase.READY || phase == Phase.AIMED);
        if (begins) {
            tries.searchAll(PortTries.RANDOM);
            enter(nowNanos, Phase.OPEN, routerLoad == null ? SLOW_TRY_NANOS : OPEN_NANOS);
            openedNanos = nowNanos;
        } else if (role == SearchRole.EASY && phase == Phase.OPEN && routerLoad != null && !isTableMonitored()
                && flows < RecentFlows.TRIES_MAX && nowNanos - openedNanos < SLOW_TRY_NANOS) {
            // The tries wait for room in the NAT. A new search would cost more than going on with this one.
            phaseUntilNanos = nowNanos + OPEN_NANOS;
        }
        return begins;
    }

    /**
     * Ends the tries no later than the peer closes its ports, which it has held since {@code heldNanos}. Later tries
     * would only fill the NAT table.
     */
    void limitToHoldTime(long heldNanos) {
        phaseUntilNanos = Deadlines.earlier(phaseUntilNanos, heldNanos + SLOW_HOLD_NANOS);
    }

    /** Processes a third peer's answer to a probe, and returns whether it belongs to this search. */
    boolean answered(long nowNanos, Frame.PathProbeReply reply) {
        PortMeasurement measuring = measurement;
        discountStall(nowNanos);
        return (routerLoad != null && routerLoad.answered(nowNanos, reply.token()))
                || (measuring != null && measuring.answered(reply.token(), reply.observed()));
    }

    private void discountStall(long nowNanos) {
        if (routerLoad != null) {
            routerLoad.discountStall(nextNanos, nowNanos);
        }
    }

    // Steps of the search.

    private void measure(long nowNanos, Outbox out) {
        if (routerLoad == null) {
            Outcome _ = fallBackToRandom(nowNanos);
            return;
        }
        List<Integer> opened = new ArrayList<>();
        for (int i = 0; i < PortMeasurement.SOCKETS; i++) {
            opened.add(sockets.open());
        }
        flows += opened.size();
        measurement = new PortMeasurement(nowNanos, opened, routerLoad, random, out);
        enter(nowNanos, Phase.MEASURING, PortMeasurement.ANSWER_TIMEOUT_NANOS);
    }

    /** Handles all deadlines that have passed. Returns {@link Outcome#RUNNING} unless the search is over. */
    Outcome tick(long nowNanos, Outbox out) {
        discountStall(nowNanos);
        nextNanos = nowNanos + TICK_NANOS;
        if (routerLoad != null) {
            // The search creates no new flows through the router before both sides agree.
            routerLoad.tick(nowNanos, phase.compareTo(Phase.MEASURING) >= 0, random, out);
        }
        if (overloadReason() != null) {
            return Outcome.ROUTER_OVERLOADED;
        }
        boolean isLate = nowNanos - phaseUntilNanos >= 0;
        return switch (phase) {
            case ASKING -> {
                repeat(nowNanos, PortSearchMessage.of(PortSearchMessage.Step.ASK), 0, ASK_AGAIN_NANOS, out);
                yield isLate ? Outcome.NO_ANSWER : Outcome.RUNNING;
            }
            case READY -> isLate ? Outcome.NO_ANSWER : Outcome.RUNNING;
            case MEASURING -> tickMeasuring(nowNanos, out);
            case AIMED -> {
                if (ownAim != null) {
                    repeat(nowNanos, ownAim, ownStep, AIM_AGAIN_NANOS, out);
                }
                send(nowNanos, out);
                yield isLate ? fallBackToRandom(nowNanos) : Outcome.RUNNING;
            }
            case OPEN -> {
                if (role == SearchRole.HARD) {
                    repeat(nowNanos, PortSearchMessage.of(PortSearchMessage.Step.OPEN), 0, ASK_AGAIN_NANOS, out);
                    repeatWhileHolding(nowNanos, out);
                }
                send(nowNanos, out);
                yield isLate ? Outcome.NOT_FOUND : Outcome.RUNNING;
            }
        };
    }

    private void repeat(long nowNanos, PortSearchMessage message, int step, long everyNanos, Outbox out) {
        if (messagesSent < MESSAGE_COPIES_MAX && nowNanos - nextMessageNanos >= 0) {
            messagesSent++;
            nextMessageNanos = nowNanos + everyNanos;
            sender.send(peer, message, step, out);
        }
    }

    /** The last message leaves the peer enough time for its tries, because a peer that was busy begins with it. */
    private void repeatWhileHolding(long nowNanos, Outbox out) {
        if (routerLoad == null && nowNanos - nextMessageNanos >= HOLDING_AGAIN_NANOS
                && phaseUntilNanos - nowNanos > OPEN_NANOS) {
            nextMessageNanos = nowNanos;
            sender.send(peer, PortSearchMessage.of(PortSearchMessage.Step.OPEN), 0, out);
        }
    }

    private Outcome tickMeasuring(long nowNanos, Outbox out) {
        PortMeasurement measuring = measurement;
        if (measuring == null || !measuring.isOver(nowNanos)) {
            return Outcome.RUNNING;
        }
        closeMeasurement();
        int step = measuring.step();
        if (step == 0) {
            return fallBackToRandom(nowNanos);
        }
        enter(nowNanos, Phase.AIMED, role == SearchRole.HARD ? AIMED_NANOS : STEP_NANOS);
        ownAim = new PortSearchMessage(PortSearchMessage.Step.AIM, measuring.last());
        ownStep = step;
        repeat(nowNanos, ownAim, step, AIM_AGAIN_NANOS, out);
        InetSocketAddress target = role == SearchRole.HARD ? stableEndpoint : predictedEndpoint;
        if (target != null) {
            openAimed(nowNanos, target);
            send(nowNanos, out);
        }
        return Outcome.RUNNING;
    }

    private void openAimed(long nowNanos, InetSocketAddress target) {
        if (holes == null) {
            holes = new HolePunchSockets(peer, target, sockets);
            holes.setCount(nowNanos, AIMED_HOLES, REPEAT_AIMED_NANOS);
            phaseUntilNanos = nowNanos + AIMED_NANOS;
        }
    }

    /** Called when prediction has failed or is impossible. The hard side opens many ports; other roles give up. */
    private Outcome fallBackToRandom(long nowNanos) {
        InetSocketAddress target = stableEndpoint;
        if (role != SearchRole.HARD || target == null) {
            return phase == Phase.MEASURING ? Outcome.NO_ORDER : Outcome.NOT_FOUND;
        }
        holes = holes == null ? new HolePunchSockets(peer, target, sockets) : holes;
        holes.setCount(nowNanos, HOLES, routerLoad == null ? SLOW_REPEAT_NANOS : REPEAT_NANOS);
        enter(nowNanos, Phase.OPEN, routerLoad == null ? SLOW_HOLD_NANOS : OPEN_NANOS);
        // OPEN is sent only when all ports are open. Otherwise a fast peer would waste its first tries.
        nextMessageNanos += routerLoad == null ? slowNanos(HOLES) : 0;
        return Outcome.RUNNING;
    }

    private static long slowNanos(int flows) {
        return flows / SLOW_FLOWS_A_TICK * TICK_NANOS;
    }

    private void send(long nowNanos, Outbox out) {
        int before = flows;
        int most = routerLoad == null ? SLOW_FLOWS_A_TICK : FLOWS_A_TICK;
        if (holes != null) {
            flows += holes.send(nowNanos, most, isTableMonitored() ? most : sockets.flows.roomForHoles(nowNanos),
                    routerLoad == null && hasSucceededBefore,
                    random, out);
        }
        if (role == SearchRole.EASY) {
            tryPorts(nowNanos,
                    isTableMonitored() ? most : Math.min(most, sockets.flows.roomForTries(nowNanos, isUrgent)),
                    out);
        }
        sockets.addUnwatchedFlows(isTableMonitored() ? 0 : flows - before);
    }

    private void tryPorts(long nowNanos, int most, Outbox out) {
        for (int left = most; left > 0; left--) {
            int port = tries.next(random);
            if (port == 0) {
                return;
            }
            Endpoint.Direct to = new Endpoint.Direct(new InetSocketAddress(outside, port), sourceSocket);
            flows++;
            sockets.probe(nowNanos, peer, to, random, out);
        }
    }

    private void closeMeasurement() {
        if (measurement != null) {
            measurement.sockets().forEach(sockets::close);
            measurement = null;
        }
    }

    /** Ends the search and closes its sockets, except those that a path uses. */
    void end(long nowNanos, Outbox out) {
        nextNanos = Deadlines.NEVER;
        if (routerLoad != null) {
            routerLoad.end();
        }
        closeMeasurement();
        List<Integer> opened = holes != null ? holes.open() : source != null ? List.of(sourceSocket) : List.of();
        sockets.closeUnused(nowNanos, peer, opened, out);
    }
}
