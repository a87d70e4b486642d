package io.meshd.node.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.discovery.Seed;
import io.meshd.discovery.SeedSource;
import io.meshd.identity.HostPort;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.node.NodePlan;
import io.meshd.node.PeerGrant;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.Endpoint;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SessionsTest {
    private static final InetSocketAddress STREAM_PLACE = new InetSocketAddress("203.0.113.9", 443);

    /** The peer answers no probes, so the node also connects to it over TCP. */
    @Test
    void requestDuringAWorkingSessionLeavesNothingWaiting() {
        ConnectedNode mesh = new ConnectedNode(1, 1);
        ConnectedNode.Friend friend = mesh.friends.getFirst();
        PublicKey key = friend.identity.publicKey();
        NodePlan plan = mesh.node.plan();
        PeerGrant grant = plan.grants().getFirst();
        mesh.node.apply(mesh.now(), new NodePlan(plan.settings(),
                List.of(new PeerGrant(grant.name(), key, grant.tunnelKey(), grant.prefixes(), true, null, null, 0)),
                false, List.of(new Seed(SeedSource.COMMAND_LINE, new HostPort("203.0.113.9", 443), key)), List.of(),
                List.of(), true));
        mesh.pass(10 * ConnectedNode.SECOND);
        friend.send(ConnectedNode.echo());

        mesh.node.streamOpened(mesh.now(), key, -1, STREAM_PLACE);

        assertThat(mesh.node.neighbours(mesh.now())).singleElement().satisfies(view -> assertThat(view.candidates())
                .anyMatch(path -> path.endpoint().equals(new Endpoint.Direct(STREAM_PLACE, -1))));
        Neighbour neighbour = Objects.requireNonNull(mesh.node.dataPlane().forwarding().owners()
                .owner(OverlayAddresses.DEFAULT.of(key).getFirst()));
        assertThat(neighbour.wantsSession()).isFalse();
    }
}
