package io.meshd.nat.dht;

import io.meshd.nat.search.RecentFlows;
import io.meshd.nat.search.SearchSocketPool;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether port searches have filled the table of this host's NAT, and tells {@link RecentFlows}.
 *
 * <p>A round asks the nodes that have answered last, whose flows exist. Each one that answers is asked again from a new
 * socket, which needs a new flow. So a full table differs from a broken uplink and from nodes that are gone.
 */
public final class NatTableCheck {
    private static final long PAUSE_NANOS = 3_000_000_000L;
    /** Searches that have failed are repeated each hour, and must not fill the table again. */
    private static final long REMEMBERED_NANOS = 86_400_000_000_000L;
    /** A round begins when searches have added so many flows. */
    private static final int FLOWS_A_ROUND = 40;
    private static final int ASKED = 6;
    /** Fewer new flows may all be lost by chance. */
    private static final int LOST_MIN = 4;

    private static final class Round {
        final int socket;
        final int flows;
        int pending;
        int lost;
        boolean hasPassed;

        Round(int socket, int flows) {
            this.socket = socket;
            this.flows = flows;
        }
    }

    private final DhtClient client;
    private final DhtFamily v4;
    private final SearchSocketPool sockets;
    private final DhtBudget budget;
    private @Nullable Round round;
    private long roundNanos = Deadlines.NEVER;
    private long checkedFlows;
    /** The count of flows when a new one last passed. 0 if none has, as behind a firewall that allows only one port. */
    private int accepted;
    private long filledNanos;
    private @Nullable InetAddress outside;

    public NatTableCheck(DhtClient client, SearchSocketPool sockets, DhtBudget budget) {
        this.budget = budget;
        this.client = client;
        this.v4 = client.families().getFirst();
        this.sockets = sockets;
        this.checkedFlows = sockets.unwatchedFlows();
    }

    /** Must be called about once a second. */
    public void update(long nowNanos) {
        if (sockets.flows.hasFilled() && nowNanos - filledNanos >= REMEMBERED_NANOS) {
            reset();
        }
        if (round != null && round.pending == 0) {
            conclude(nowNanos, round);
        }
        if (round == null && sockets.unwatchedFlows() - checkedFlows >= FLOWS_A_ROUND && !budget.isSpent(nowNanos)
                && (roundNanos == Deadlines.NEVER || nowNanos - roundNanos >= PAUSE_NANOS)) {
            begin(nowNanos);
        }
    }

    /** Takes an address at which most nodes see this host. Another one of IPv4 may belong to another NAT. */
    public void seenAt(InetAddress address) {
        if (address instanceof Inet4Address && !address.equals(outside)) {
            if (outside != null) {
                reset();
            }
            outside = address;
        }
    }

    /** Forgets what is known of the NAT, and ends the present round. */
    public void reset() {
        endRound();
        accepted = 0;
        sockets.flows.forgetFilling();
    }

    /** Ends the present round without a result. */
    public void endRound() {
        if (round != null) {
            sockets.close(round.socket);
            round = null;
        }
    }

    private void begin(long nowNanos) {
        Round begun = new Round(sockets.open(), sockets.flows.atLongTimeout(nowNanos));
        round = begun;
        roundNanos = nowNanos;
        checkedFlows = sockets.unwatchedFlows();
        for (InetSocketAddress node : v4.nodes().reversed()) {
            if (begun.pending < ASKED && v4.take(nowNanos, node)) {
                begun.pending++;
                v4.ask(nowNanos, node, Krpc.Query.PING, budget, (atNanos, reply) -> {
                    begun.pending--;
                    if (reply != null && round == begun) {
                        askByNewFlow(atNanos, begun, node);
                    }
                });
            }
        }
        client.wake(nowNanos);
    }

    private void askByNewFlow(long nowNanos, Round current, InetSocketAddress node) {
        if (!current.hasPassed && v4.take(nowNanos, node)) {
            current.pending++;
            v4.askAside(nowNanos, new Endpoint.Direct(node, current.socket), budget, (_, reply) -> {
                current.pending--;
                current.lost += reply == null ? 1 : 0;
                current.hasPassed |= reply != null;
            });
        }
    }

    private void conclude(long nowNanos, Round ended) {
        endRound();
        if (ended.hasPassed) {
            accepted = ended.flows;
        } else if (ended.lost >= LOST_MIN && accepted > 0) {
            sockets.flows.filled(accepted);
            filledNanos = nowNanos;
            accepted = 0;
        }
    }
}
