package io.meshd.node.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Checks that the cost of an event depends on the peers that it concerns, not on the number of peers. {@link EventCost}
 * measures the time.
 */
class EventCostTest {
    private static final int MET = 5;
    /** The node may examine the peer twice, before and after it updates relays. */
    private static final int VISITS_MAX = 2;

    private final ConnectedNode mesh = new ConnectedNode(400, MET);

    private static long visits(ConnectedNode mesh, Consumer<ConnectedNode> event) {
        long before = mesh.node.visits();
        event.accept(mesh);
        return mesh.node.visits() - before;
    }

    @Test
    void whatIsIgnoredConcernsNobody() {
        assertThat(visits(mesh, ConnectedNode::garbage)).isZero();
    }

    @Test
    void aFrameConcernsWhoSentIt() {
        assertThat(visits(mesh, it -> it.friends.getFirst().send(ConnectedNode.echo()))).isBetween(1L,
                (long) VISITS_MAX);
    }

    @Test
    void aPacketOfTheHostConcernsWhomItIsFor() {
        byte[] packet = mesh.packetFor(mesh.friends.getLast().identity.publicKey());
        assertThat(visits(mesh, it -> it.node.send(it.now(), packet))).isBetween(1L, (long) VISITS_MAX);
    }
}
