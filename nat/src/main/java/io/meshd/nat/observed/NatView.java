package io.meshd.nat.observed;

import io.meshd.protocol.MappingBehaviour;
import java.util.List;

/**
 * What is known of the NAT in front of this node in one address family.
 *
 * @param mapping   how it assigns outside ports
 * @param filtering from which senders it lets packets in
 * @param ports     the outside ports that it assigned, newest last
 * @param portStep  the difference from each port to the next if they are in order; else 0
 */
public record NatView(MappingBehaviour mapping, FilteringBehaviour filtering, List<Integer> ports, int portStep) {
    public NatView {
        ports = List.copyOf(ports);
    }
}
