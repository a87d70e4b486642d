package io.meshd.node.diagnosis;

import java.net.InetSocketAddress;
import java.util.List;

/**
 * How hosts on the internet get through the NAT in front of this node.
 *
 * @param local        this node's IPv4 endpoint behind the NAT
 * @param forwards     whether a peer has connected from outside without hole punching, since the node has that endpoint
 * @param needsForward whether peers outside can connect in no other way, and none has done so
 * @param beside       the names of some members behind the same router, to which it may forward the port already
 */
public record RouterView(InetSocketAddress local, boolean forwards, boolean needsForward, List<String> beside) {

    public RouterView {
        beside = List.copyOf(beside);
    }
}
