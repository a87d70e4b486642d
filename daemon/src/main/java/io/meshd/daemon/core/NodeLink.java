package io.meshd.daemon.core;

import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** What the services of a host need from its node. Any thread but the node's. */
public interface NodeLink {

    /** The peers as they are now; none if the node is too busy to tell. */
    Collection<NeighbourView> peers();

    /** Sends a frame, which may get lost. */
    void tell(PublicKey peer, Frame.ForHost frame);

    /** The records of the peers that are on and answer such frames. */
    default List<NodeRecord> helpers() {
        return peers().stream().filter(peer -> peer.state() == MemberState.ALIVE || peer.state() == MemberState.SUSPECT)
                .flatMap(peer -> Stream.ofNullable(peer.record()))
                .filter(record -> (record.capabilities() & Capability.SERVICES) != 0).toList();
    }
}
