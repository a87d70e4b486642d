package io.meshd.daemon.report;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.Meeting;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the addresses at which a host behind another NAT can reach this one. Node thread. */
public final class MeetingEndpoints {
    private MeetingEndpoints() {}

    /** Empty until a peer or server has told this host its address outside of the NAT. */
    public static Optional<Meeting> of(MeshNode node, long nowNanos, List<HostPort> servers) {
        OwnEndpoints own = node.inspection().ownEndpoints();
        // Prefers IPv4, because nearly every NAT is for IPv4, and a port that the router maps, which needs no hole
        // punching.
        Optional<InetSocketAddress> outside = own.publicEndpoints(nowNanos).stream()
                .min(Comparator.comparing((OwnEndpoint one) -> !(one.endpoint().getAddress() instanceof Inet4Address))
                        .thenComparing(one -> one.kind() != CandidateKind.PORT_MAPPED))
                .map(OwnEndpoint::endpoint);
        return outside.map(first -> new Meeting(Stream
                .concat(Stream.of(first),
                        own.all(nowNanos).stream().filter(one -> one.kind() == CandidateKind.LOCAL)
                                .map(OwnEndpoint::endpoint))
                .distinct().limit(Meeting.PLACES_MAX).map(MeetingEndpoints::hostPort).toList(), isHard(own), servers));
    }

    private static boolean isHard(OwnEndpoints own) {
        return own.mapping() == MappingBehaviour.ADDRESS_DEPENDENT
                || own.mapping() == MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT;
    }

    private static HostPort hostPort(InetSocketAddress at) {
        return new HostPort(IpAddress.of(at.getAddress()).toString(), at.getPort());
    }
}
