package io.meshd.nat.search;

import io.meshd.nat.AddressScope;
import io.meshd.protocol.Frame;
import io.meshd.protocol.SignalCandidate;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Picks the public IPv4 addresses from a signal. Only these are searched. */
public final class PublicAddresses {
    private PublicAddresses() {}

    /**
     * Returns the single public address at which others see a peer. Null if there is none, or if there are several,
     * because a whole pool of addresses would have to be searched.
     */
    public static @Nullable InetAddress outside(Frame.Signal signal) {
        List<InetAddress> seen = publicV4(signal, SignalCandidate.Kind.REFLEXIVE).map(InetSocketAddress::getAddress)
                .distinct().toList();
        return seen.size() == 1 ? seen.getFirst() : null;
    }

    /** Returns the public endpoint of a peer behind an easy NAT, which is the same for all destinations. */
    static @Nullable InetSocketAddress stableEndpoint(Frame.Signal signal) {
        return Stream.of(SignalCandidate.Kind.REFLEXIVE, SignalCandidate.Kind.PORT_MAPPED, SignalCandidate.Kind.LOCAL)
                .flatMap(kind -> publicV4(signal, kind)).findFirst().orElse(null);
    }

    private static Stream<InetSocketAddress> publicV4(Frame.Signal signal, SignalCandidate.Kind kind) {
        return signal.candidates().stream().filter(candidate -> candidate.kind() == kind)
                .map(SignalCandidate::address).filter(PublicAddresses::isPublicV4);
    }

    /** Whether this is an address that everybody can reach, if no NAT is before it. */
    public static boolean isPublicV4(InetSocketAddress address) {
        return address.getAddress() instanceof Inet4Address && AddressScope.of(address) == AddressScope.GLOBAL;
    }
}
