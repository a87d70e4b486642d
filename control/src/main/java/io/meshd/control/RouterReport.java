package io.meshd.control;

import java.util.List;

/**
 * How hosts on the internet get through the NAT in front of this host.
 *
 * @param localAddress this host's present IPv4 address behind the NAT
 * @param forwards     whether a peer has connected from outside without hole punching, as through a port forward
 * @param needsForward whether peers outside can only connect through a port forward, and none has done so
 * @param beside       the names of some members behind the same router, to which it may forward the port already
 */
public record RouterReport(String localAddress, boolean forwards, boolean needsForward, List<String> beside) {

    public RouterReport {
        beside = List.copyOf(beside);
    }
}
