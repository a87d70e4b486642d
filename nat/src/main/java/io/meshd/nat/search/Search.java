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
 * One port search with one peer, from the question whether to make it to its end.
 *
 * <p>Without a third peer that monitors the router, a search is slow: it predicts no ports, and sends at half the rate.
 */
final class Search {
    private static final long MILLIS = 1_000_000L;
    private static final long SECONDS = 1_000 * MILLIS;

    /** Most new flows of this node a second, for all that it does. A web page creates some hundreds. */
    static final int FLOWS_A_SECOND = 200;
    static final long TICK_NANOS = 50 * MILLIS;
    /** 180 a second, which leaves some for {@link RouterLoadMonitor} and everything else that the node does. */
    private static final int FLOWS_A_TICK = 9;
    /** Ports that the hard side opens. With half as many, the easy side would have to try twice as many. */
    static final int HOLES = 256;
    /**
     * Interval at which the hard side sends again from each port. A NAT keeps a mapping without an answer for at least
     * 20 s, or it is useless here. Repetition also replaces lost packets.
     */
    static final long REPEAT_NANOS = 5 * SECONDS;
    /**
     * Ports from which a side sends if its NAT assigns ports in order. As many mappings of other hosts may come before.
     */
    static final int AIMED_HOLES = 12;
    static final long REPEAT_AIMED_NANOS = 500 * MILLIS;
    /** How long predicted ports are tried. A prediction is right at once or never. */
    static final long AIMED_NANOS = 2 * SECONDS;
    /**
     * How long random ports are tried. The other side needs eight seconds for its tries, it learns of the search later,
     * and answers take time.
     */
    static final long OPEN_NANOS = 9 * SECONDS + 500 * MILLIS;
    private static final int SLOW_FLOWS_A_TICK = 5;
    private static final long SLOW_REPEAT_NANOS = 15 * SECONDS;
    /** How long the hard side of a slow search holds its ports: time for a message through the DHT, and for the tries. */
    static final long SLOW_HOLD_NANOS = 50 * SECONDS;
    /** How long the easy side tries. It has to pause until its first tries have left the NAT; see {@link RecentFlows}. */
    private static final long SLOW_TRY_NANOS = 42 * SECONDS;
    /** How long to wait for the other side between two steps. */
    static final long STEP_NANOS = 5 * SECONDS;
    private static final long ASK_AGAIN_NANOS = SECONDS;
    /** Interval at which the signal {@code AIM} is repeated. It is useful only while the NAT mappings exist. */
    private static final long AIM_AGAIN_NANOS = 400 * MILLIS;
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

    /** The result of a search, or {@code GOING} before its end. */
    enum Outcome {
        GOING, NOTHING, SILENCE, NO_ORDER, TROUBLE
    }

    final PublicKey peer;
    final SearchRole role;
    /** The address of the peer's NAT, which gets the load of the search. */
    final InetAddress outside;
    private final @Nullable InetSocketAddress stableEndpoint;
    private final boolean leads;
    /** Whether new flows began, so that the search counts in the budget. {@link PortSearch} sets it. */
    boolean isSpent;
    /** Whether the peer has no path at all now. {@link PortSearch} sets it. */
    boolean isUrgent;

    /** Whether an earlier search has found the peer at this address. {@link PortSearch} sets it. */
    boolean hasSucceededBefore;
    private final @Nullable RouterLoadMonitor routerLoad;
    private final SearchSocketPool sockets;
    private final RandomGenerator random;
    private final SignalSender sender;
    private final PortTries tries = new PortTries();
    private @Nullable HolePunchSockets punches;
    private @Nullable PortMeasurement measurement;
    /** The {@code AIM} signal with this node's last port, once it knows that its NAT assigns ports in order. */
    private @Nullable PortSearchMessage ownAim;
    private int ownStep;
    /**
     * The predicted endpoint of the peer if its NAT assigns ports in order too; null until the peer sent its last port.
     */
    private @Nullable InetSocketAddress aim;
    private Phase phase;
    private long phaseUntilNanos;
    private long nextMessageNanos;
    private int messagesSent;
    private int flows;
    private long nextNanos;

    /**
     * Creates a search that this node asks for or has agreed to.
     *
     * @param stableEndpoint for the hard side, the endpoint at which everybody sees the peer
     * @param leads whether this node begins if both sides are hard
     * @param routerLoad null for a slow search
     * @param first {@link Phase#ASKING} or {@link Phase#READY}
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

    /** Whether the third peer would show that the router takes no further flows. */
    boolean isTableWatched() {
        return routerLoad != null && routerLoad.watchesTable();
    }

    /** Null unless the router is overloaded. */
    @Nullable
    String trouble() {
        return routerLoad == null ? null : routerLoad.trouble();
    }

    /** Whether this node has held its ports for half of a slow search. Most succeed with the peer's first tries. */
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

    // Messages of the peer.

    /** Both sides agree. Says whether this node begins. */
    boolean agreed(long nowNanos, Outbox out) {
        boolean begins = role == SearchRole.HARD || (role == SearchRole.BOTH_HARD && leads);
        if (begins) {
            measure(nowNanos, out);
        } else {
            enter(nowNanos, Phase.READY, STEP_NANOS);
        }
        return begins;
    }

    /** Signals of the peer arrive, so it can be told again that this node holds its ports open. */
    void announceAgain(long nowNanos) {
        if (routerLoad == null && role == SearchRole.HARD && phase == Phase.OPEN && messagesSent > 0) {
            messagesSent = 0;
            nextMessageNanos = nowNanos;
        }
    }

    /** The peer's NAT assigns ports in order. Says whether this is useful now. */
    boolean aimed(long nowNanos, int last, int step, Outbox out) {
        if (role == SearchRole.EASY && phase == Phase.READY) {
            tries.predict(last, step);
            enter(nowNanos, Phase.AIMED, AIMED_NANOS + STEP_NANOS);
            return true;
        }
        if (role != SearchRole.BOTH_HARD || aim != null || step == 0) {
            return false;
        }
        aim = new InetSocketAddress(outside, PortTries.following(last, step, AIMED_HOLES));
        if (phase == Phase.READY) {
            measure(nowNanos, out);
        } else if (phase == Phase.AIMED) {
            openAimed(nowNanos, aim);
        }
        return true;
    }

    /** The peer sends from many ports. Says whether this is useful now. */
    boolean opened(long nowNanos) {
        boolean isNews = role == SearchRole.EASY && (phase == Phase.READY || phase == Phase.AIMED);
        if (isNews) {
            tries.searchAll(PortTries.RANDOM);
            enter(nowNanos, Phase.OPEN, routerLoad == null ? SLOW_TRY_NANOS : OPEN_NANOS);
        }
        return isNews;
    }

    /** Ends the tries when the peer closes the ports that it holds since this time. Later ones would only fill the NAT. */
    void heldSince(long heldNanos) {
        phaseUntilNanos = Deadlines.earlier(phaseUntilNanos, heldNanos + SLOW_HOLD_NANOS);
    }

    /** Processes a third peer's answer to a probe, and says whether it belongs to this search. */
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
            Outcome _ = afterGuess(nowNanos);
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

    /** Handles all deadlines that have passed, and returns whether the search is over. */
    Outcome tick(long nowNanos, Outbox out) {
        discountStall(nowNanos);
        nextNanos = nowNanos + TICK_NANOS;
        if (routerLoad != null) {
            // The search creates no new flows through the router before both sides agree.
            routerLoad.tick(nowNanos, phase.compareTo(Phase.MEASURING) >= 0, random, out);
        }
        if (trouble() != null) {
            return Outcome.TROUBLE;
        }
        boolean isLate = nowNanos - phaseUntilNanos >= 0;
        return switch (phase) {
            case ASKING -> {
                repeat(nowNanos, PortSearchMessage.of(PortSearchMessage.Step.ASK), 0, ASK_AGAIN_NANOS, out);
                yield isLate ? Outcome.SILENCE : Outcome.GOING;
            }
            case READY -> isLate ? Outcome.SILENCE : Outcome.GOING;
            case MEASURING -> measuring(nowNanos, out);
            case AIMED -> {
                if (ownAim != null) {
                    repeat(nowNanos, ownAim, ownStep, AIM_AGAIN_NANOS, out);
                }
                send(nowNanos, out);
                yield isLate ? afterGuess(nowNanos) : Outcome.GOING;
            }
            case OPEN -> {
                if (role == SearchRole.HARD) {
                    repeat(nowNanos, PortSearchMessage.of(PortSearchMessage.Step.OPEN), 0, ASK_AGAIN_NANOS, out);
                }
                send(nowNanos, out);
                yield isLate ? Outcome.NOTHING : Outcome.GOING;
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

    private Outcome measuring(long nowNanos, Outbox out) {
        PortMeasurement measuring = measurement;
        if (measuring == null || !measuring.isOver(nowNanos)) {
            return Outcome.GOING;
        }
        closeMeasured();
        int step = measuring.step();
        if (step == 0) {
            return afterGuess(nowNanos);
        }
        enter(nowNanos, Phase.AIMED, role == SearchRole.HARD ? AIMED_NANOS : STEP_NANOS);
        ownAim = new PortSearchMessage(PortSearchMessage.Step.AIM, measuring.last());
        ownStep = step;
        repeat(nowNanos, ownAim, step, AIM_AGAIN_NANOS, out);
        InetSocketAddress target = role == SearchRole.HARD ? stableEndpoint : aim;
        if (target != null) {
            openAimed(nowNanos, target);
            send(nowNanos, out);
        }
        return Outcome.GOING;
    }

    private void openAimed(long nowNanos, InetSocketAddress target) {
        if (punches == null) {
            punches = new HolePunchSockets(peer, target, sockets);
            punches.setCount(nowNanos, AIMED_HOLES, REPEAT_AIMED_NANOS);
            phaseUntilNanos = nowNanos + AIMED_NANOS;
        }
    }

    /** No predicted port was right, or no prediction was possible. */
    private Outcome afterGuess(long nowNanos) {
        InetSocketAddress target = stableEndpoint;
        if (role != SearchRole.HARD || target == null) {
            return phase == Phase.MEASURING ? Outcome.NO_ORDER : Outcome.NOTHING;
        }
        punches = punches == null ? new HolePunchSockets(peer, target, sockets) : punches;
        punches.setCount(nowNanos, HOLES, routerLoad == null ? SLOW_REPEAT_NANOS : REPEAT_NANOS);
        enter(nowNanos, Phase.OPEN, routerLoad == null ? SLOW_HOLD_NANOS : OPEN_NANOS);
        // The other side may be quick, and would waste its first tries.
        nextMessageNanos += routerLoad == null ? slowNanos(HOLES) : 0;
        return Outcome.GOING;
    }

    private static long slowNanos(int flows) {
        return flows / SLOW_FLOWS_A_TICK * TICK_NANOS;
    }

    private void send(long nowNanos, Outbox out) {
        int before = flows;
        int most = routerLoad == null ? SLOW_FLOWS_A_TICK : FLOWS_A_TICK;
        if (punches != null) {
            flows += punches.send(nowNanos, most, isTableWatched() ? most : sockets.flows.roomForHoles(nowNanos),
                    routerLoad == null && hasSucceededBefore,
                    random, out);
        }
        if (role == SearchRole.EASY) {
            tryPorts(nowNanos, isTableWatched() ? most : Math.min(most, sockets.flows.roomForTries(nowNanos, isUrgent)),
                    out);
        }
        sockets.addUnwatchedFlows(isTableWatched() ? 0 : flows - before);
    }

    private void tryPorts(long nowNanos, int most, Outbox out) {
        for (int left = most; left > 0; left--) {
            int port = tries.next(random);
            if (port == 0) {
                return;
            }
            Endpoint.Direct to = new Endpoint.Direct(new InetSocketAddress(outside, port));
            flows++;
            sockets.probe(nowNanos, peer, to, random, out);
        }
    }

    private void closeMeasured() {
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
        closeMeasured();
        sockets.closeUnused(nowNanos, peer, punches == null ? List.of() : punches.open(), out);
    }
}
