package io.meshd.node;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/**
 * What the kernel's WireGuard must know of a peer to carry its packets instead of the node.
 *
 * @param record    its newest record; null for a stock device
 * @param endpoint  the endpoint of its direct path; null while there is none
 * @param isDoubted whether the path in use may have failed
 * @param rttNanos  round-trip time of that path; {@link Deadlines#NEVER} when it is not known
 * @param packets   how many packets for this host have come from it through the node
 */
public record OffloadView(PeerGrant grant, @Nullable NodeRecord record, Endpoint.@Nullable Direct endpoint,
        boolean isDoubted, long rttNanos, long packets) {}
