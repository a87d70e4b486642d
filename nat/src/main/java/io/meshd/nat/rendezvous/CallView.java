package io.meshd.nat.rendezvous;

import io.meshd.protocol.MappingBehaviour;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * What the DHT has brought of one peer, for reports.
 *
 * @param isCalling  whether this host calls the peer now
 * @param knowsInbox whether this host can call it where it looks all the time
 * @param heardNanos when this host read the peer's last call; {@link Deadlines#NEVER} if it has read none
 * @param isFresh    whether that call answered one of this host, so that the peer ran then
 * @param mapping    of the peer's NAT, by that call
 * @param endpoints  the public ones in that call
 */
public record CallView(boolean isCalling, boolean knowsInbox, long heardNanos, boolean isFresh,
        MappingBehaviour mapping,
        List<InetSocketAddress> endpoints) {}
