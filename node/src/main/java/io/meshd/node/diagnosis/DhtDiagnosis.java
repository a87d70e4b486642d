package io.meshd.node.diagnosis;

import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.nat.rendezvous.CallView;
import io.meshd.node.dht.DhtView;
import io.meshd.node.dht.NodeDht;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.Capability;
import io.meshd.protocol.time.Deadlines;
import java.util.stream.Collectors;

/** Explains what the DHT has brought of a peer that no host reaches. Node thread; changes nothing. */
record DhtDiagnosis(NodeDht dht, OwnEndpoints endpoints) {

    /** Time for the handshakes and the port search that follow a call. */
    private static final long MEETING_NANOS = 60_000_000_000L;

    private static final long SILENT_NANOS = 5_000_000_000L;
    private static final String RELAY = "forward the UDP port on one of the routers, or add a relay that both "
            + "hosts reach and trust.";

    /** Adds to a verdict, or replaces its reason if the DHT knows better. */
    Verdict amend(long nowNanos, Neighbour peer, PublicKey key, Verdict verdict) {
        DhtView own = dht.view(nowNanos);
        CallView call = dht.view(key);
        if (own == null || call == null || peer.isPresent()) {
            return verdict;
        }
        String unreached = peer.name() + " is not reached now.";
        if (call.isFresh() && (peer.tunnel.lastHeardNanos() == Deadlines.NEVER
                || call.heardNanos() - peer.tunnel.lastHeardNanos() > 0)) {
            // The call may have waited in the DHT before this host read it.
            return answered(nowNanos, call).after(unreached)
                    .adding("Since its answer, it may have gone offline, or stopped trusting this host.");
        }
        if (verdict.cause() == Cause.LEFT) {
            return new Verdict(Cause.LEFT, unreached, verdict.because(), verdict.remedy()
                    + " If it runs again, it may have stopped trusting this host, or the NATs may allow no path.");
        }
        if (peer.chosen() != null && !peer.isSilentFor(SILENT_NANOS, nowNanos)) {
            return verdict;
        }
        return switch (own.state()) {
            case TRYING -> verdict.adding("The DHT has not answered yet.");
            case UNREACHED -> verdict.adding(
                    "The DHT does not answer either, so this host may have no internet access: see `meshd netcheck`.");
            case STANDBY, REACHED -> peer.record() != null && !peer.hasCapability(Capability.DHT)
                    ? verdict.adding("It did not use the DHT when it was last seen.")
                    : silent(peer, own, call, verdict.cause()).after(unreached);
        };
    }

    /** The DHT proves that UDP works, and makes addresses from the operator needless. */
    private static Reason silent(Neighbour peer, DhtView own, CallView call, Cause cause) {
        String evidence = own.state() == DhtView.State.STANDBY
                ? "the members that use the DHT for this host have not reached it"
                : call.isCalling()
                        ? "it has not answered through the DHT so far"
                        : "it has not answered through the DHT";
        String trust = peer.record() == null
                ? "it has not learned yet to trust this host"
                : "it has stopped trusting this host, one of the two has missed a removal";
        return new Reason(cause == Cause.GONE || cause == Cause.UNKNOWN_PLACE ? cause : Cause.NO_ANSWER,
                "It is probably offline: " + evidence + ". Less likely, " + trust
                        + ", a date is wrong, or the NATs allow no path.",
                "Check that " + peer.name() + " is online and runs meshd. If so, see `meshd status` there. "
                        + "After a missed removal, a restart of meshd there shortens the wait.");
    }

    private Reason answered(long nowNanos, CallView call) {
        String answered = "It answered through the DHT " + PathDiagnosis.duration(nowNanos - call.heardNanos())
                + " ago, from "
                + call.endpoints().stream().map(at -> IpAddress.of(at.getAddress()).toString()).distinct()
                        .collect(Collectors.joining(" and "))
                + ".";
        boolean areBothHard = call.mapping().isDependent() && endpoints.mapping().isDependent();
        if (call.endpoints().stream().anyMatch(at -> endpoints.isOfOwnNat(nowNanos, at))) {
            return new Reason(areBothHard ? Cause.HARD_NATS : Cause.NO_ANSWER,
                    answered + " " + Reason.SAME_NAT.because(),
                    Reason.SAME_NAT.remedy());
        }
        if (areBothHard) {
            return new Reason(Cause.HARD_NATS,
                    answered + (nowNanos - call.heardNanos() < MEETING_NANOS
                            ? " Both NATs use another port for each destination, so no direct path is possible."
                            : " Both NATs then used another port for each destination, which allows no direct path."),
                    "To connect, " + Reason.ipv6Remedy(endpoints.all(nowNanos), call.endpoints().stream()) + ", "
                            + RELAY);
        }

        return nowNanos - call.heardNanos() < MEETING_NANOS
                ? new Reason(Cause.TRYING, answered + " This host tries to connect."
                        + (call.mapping().isDependent() || endpoints.mapping().isDependent()
                                ? " One NAT is hard, and some routers cannot meet such a one. "
                                        + "If this lasts for two minutes, "
                                        + RELAY
                                : ""))
                : new Reason(
                        call.mapping().isDependent() || endpoints.mapping().isDependent()
                                ? Cause.HARD_NAT
                                : Cause.NO_ANSWER,
                        answered + " But no packet passed the NATs of the two networks.", "If it still runs, " + RELAY);
    }
}
