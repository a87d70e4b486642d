package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.guests.JoinClient;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A host that joins with an invitation. It has no node yet, but an address of its own, and loses a share of its
 * datagrams.
 */
final class JoiningHost implements JoinClient.Outlet {
    private final SimulatedNetwork network;
    private final InetSocketAddress at;
    private final JoinClient call;
    private final double loss;
    private final SplittableRandom random;

    /**
     * Creates such a host.
     *
     * @param newcomer the identity that is to be admitted
     * @param loss     share of its datagrams that is lost, in either direction
     */
    JoiningHost(SimulatedNetwork network, String address, InvitationToken token, Identity newcomer, double loss) {
        this(network, address, token, token.invitation().inviter(), newcomer, loss);
    }

    /** Creates a host that calls this contact or inviter. */
    JoiningHost(SimulatedNetwork network, String address, InvitationToken token, PublicKey called, Identity newcomer,
            double loss) {
        this.network = network;
        this.at = SimulatedNetwork.address(address);
        this.loss = loss;
        this.random = network.random.split();
        this.call = new JoinClient(token, called, token.join(newcomer, "newcomer", false), network.nowNanos(),
                SimulatedNetwork.WALL_NANOS,
                network.random.split());
        network.attach(at, datagram -> {
            if (!isLost()) {
                call.receive(network.nowNanos(), datagram.payload().toArray(), new Endpoint.Direct(datagram.from()),
                        this);
                wake();
            }
        });
    }

    private boolean isLost() {
        return random.nextDouble() < loss;
    }

    /** Begins to contact the inviter at these addresses. */
    JoiningHost call(List<InetSocketAddress> places) {
        call.tryAt(network.nowNanos(), places.stream().map(Endpoint.Direct::new).toList(), this);
        wake();
        return this;
    }

    private void wake() {
        long deadline = call.nextDeadlineNanos();
        if (deadline != Deadlines.NEVER) {
            network.in(Math.max(1, deadline - network.nowNanos()), () -> {
                if (Deadlines.isDue(call.nextDeadlineNanos(), network.nowNanos())) {
                    call.handleTimeout(network.nowNanos(), this);
                    wake();
                }
            });
        }
    }

    @Override
    public void transmit(Endpoint.Direct to, byte[] datagram) {
        if (!isLost()) {
            network.inject(at, to.address(), Bytes.copyOf(datagram));
        }
    }

    /** Returns the client, to read its state. */
    JoinClient state() {
        return call;
    }
}
