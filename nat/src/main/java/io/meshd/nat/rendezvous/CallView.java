package io.meshd.nat.rendezvous;

import io.meshd.protocol.MappingBehaviour;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * The state of the calls with one peer, for reports.
 *
 * @param isCalling  whether this host is calling or answering the peer
 * @param knowsInbox whether this host knows the peer's inbox and may use it
 * @param heardNanos when this host read the peer's last call; {@link Deadlines#NEVER} if it has read none
 * @param isFresh    whether that call answered a call of this host, which proves that the peer was online then
 * @param mapping    the behaviour of the peer's NAT, according to that call
 * @param endpoints  the public endpoints in that call
 */
public record CallView(boolean isCalling, boolean knowsInbox, long heardNanos, boolean isFresh,
        MappingBehaviour mapping,
        List<InetSocketAddress> endpoints) {}
