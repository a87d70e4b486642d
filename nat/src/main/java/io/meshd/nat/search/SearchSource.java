package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.nat.Paths;
import io.meshd.nat.SignallingContext;
import io.meshd.protocol.SignalCandidate;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Chooses the port from which the easy side of a search sends.
 *
 * <p>If two hosts behind a Linux router use the same port, the router may give all new flows of one host another
 * outside port, while its old flows keep theirs. An unsolicited packet can have the same effect. Nobody sees that port,
 * so all searches from the main port fail. The router does keep a port that no other host uses. The main port is tried
 * first, because its paths survive a restart of the daemon.
 */
final class SearchSource {
    private final Paths paths;
    private final SignallingContext context;
    private final RandomGenerator random;
    private boolean avoidsMainPort;
    /** Whether the last search from another socket has succeeded. Then one failure is no reason to return. */
    private boolean hasOtherPortWorked;

    SearchSource(Paths paths, SignallingContext context, RandomGenerator random) {
        this.paths = paths;
        this.context = context;
        this.random = random;
    }

    /** Gives a search that has not begun yet a socket of its own, if the main port has failed. */
    void choose(Search planned) {
        if (avoidsMainPort && planned.role == SearchRole.EASY) {
            keptEndpoint().ifPresent(
                    kept -> planned.sendFrom(new InetSocketAddress(kept.getAddress(), AgreedPorts.anyPort(random))));
        }
    }

    void succeeded(Search ended) {
        hasOtherPortWorked |= ended.source() != null;
    }

    /** Notes that a search has found nothing. Returns whether the main port is given up for that reason. */
    boolean failed(Search ended) {
        if (ended.role != SearchRole.EASY) {
            return false;
        }
        if (ended.source() != null) {
            avoidsMainPort = hasOtherPortWorked;
            hasOtherPortWorked = false;
            return false;
        }
        // A standby relay needs many searches, so it also allows for the rarer causes.
        avoidsMainPort = keptEndpoint().isPresent() && (context.offersStandby() || hasNeighbour(ended.peer));
        return avoidsMainPort;
    }

    /** Returns a public endpoint for which the NAT has kept the host's own port. */
    private Optional<InetSocketAddress> keptEndpoint() {
        List<SignalCandidate> own = context.ownCandidates();
        List<Integer> ports = own.stream().filter(one -> one.kind() == SignalCandidate.Kind.LOCAL)
                .map(one -> one.address().getPort()).toList();
        return own.stream().filter(one -> one.kind() == SignalCandidate.Kind.REFLEXIVE).map(SignalCandidate::address)
                .filter(seen -> PublicAddresses.isPublicV4(seen) && ports.contains(seen.getPort())).findFirst();
    }

    private boolean hasNeighbour(PublicKey searched) {
        return context.messengers(searched).stream().map(paths::find)
                .anyMatch(other -> other != null && other.isInPrivateNetwork());
    }
}
