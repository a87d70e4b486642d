package io.meshd.node.dht;

import io.meshd.nat.dht.AddressVote;
import io.meshd.nat.rendezvous.DhtCheck;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a node fares with the DHT, for reports.
 *
 * @param outside        this host's endpoint in each family in which the nodes agree on it
 * @param nodes          how many this host remembers
 * @param isWithoutNodes whether it has none to ask, not even by the bootstrap names
 * @param bytes          all that was sent and received since the DHT was turned on in this run
 * @param checked        the result of the last check; null while it runs, or if there was none
 * @param clockBehindSeconds by how much this host's clock seems to be behind; 0 if it seems right
 */
public record DhtView(State state, List<AddressVote.Majority> outside, int nodes, boolean isWithoutNodes, long bytes,
        DhtCheck.@Nullable Checked checked, long clockBehindSeconds) {

    /** Whether the DHT answers. */
    public enum State {
        /** Other members use it for this host. */
        STANDBY,
        TRYING,
        REACHED,
        UNREACHED
    }
}
