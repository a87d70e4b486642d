package io.meshd.node.diagnosis;

import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.nat.rendezvous.CallView;
import io.meshd.node.Neighbour;
import io.meshd.node.dht.DhtView;
import io.meshd.node.dht.NodeDht;
import io.meshd.protocol.Capability;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.util.Set;
import java.util.stream.Collectors;

/** Explains what the DHT has brought of a peer that no host reaches. Node thread; changes nothing. */
record DhtDiagnosis(NodeDht dht, OwnEndpoints endpoints) {

    /** Time for the handshakes and the port search that follow a call. */
    private static final long MEETING_NANOS = 60_000_000_000L;

    private static final String RELAY = "forward the UDP port on one of the routers, or add a relay that both hosts reach.";

    /** Adds to a verdict, or replaces its reason if the DHT knows better. */
    Verdict amend(long nowNanos, Neighbour peer, PublicKey key, Verdict verdict) {
        DhtView own = dht.view(nowNanos);
        CallView call = dht.view(key);
        if (own == null || call == null || peer.isPresent() || verdict.cause() == Cause.LEFT) {
            return verdict;
        }
        if (call.isFresh() && (peer.tunnel.lastHeardNanos() == Deadlines.NEVER
                || call.heardNanos() - peer.tunnel.lastHeardNanos() > 0)) {
            return answered(nowNanos, call).after(verdict.reached());
        }
        String found = switch (own.state()) {
            case STANDBY -> "Other members look for it in the DHT.";
            case TRYING -> "The DHT has not answered yet.";
            case UNREACHED -> "The DHT does not answer either: see `meshd netcheck`.";
            case REACHED -> peer.record() != null && !peer.hasCapability(Capability.DHT)
                    ? "It did not use the DHT when it was last seen."
                    : call.isCalling()
                            ? "This host calls it through the DHT."
                            : call.knowsInbox()
                                    ? "It has not answered through the DHT, where this host waits for it."
                                    : "It has not answered through the DHT. After a missed removal or "
                                            + "new key, that takes longer. "
                                            + "If it has been off since this host joined, "
                                            + "it first needs a member that it knows.";
        };
        // The DHT proves that UDP works, and makes addresses from the operator needless.
        boolean isMoot = own.state() == DhtView.State.REACHED
                && Set.of(Cause.UDP_BLOCKED, Cause.UNKNOWN_PLACE, Cause.GONE).contains(verdict.cause());
        return isMoot
                ? new Verdict(verdict.cause() == Cause.UDP_BLOCKED ? Cause.NO_ANSWER : verdict.cause(),
                        verdict.reached(), found,
                        "Check that " + peer.name()
                                + " is on, and that `meshd netcheck` there says that the DHT is on and reached.")
                : new Verdict(verdict.cause(), verdict.reached(),
                        verdict.because() == null ? found : verdict.because() + " " + found,
                        verdict.remedy());
    }

    private Reason answered(long nowNanos, CallView call) {
        String answered = "It answered through the DHT " + PathDiagnosis.duration(nowNanos - call.heardNanos())
                + " ago, from "
                + call.endpoints().stream().map(at -> IpAddress.of(at.getAddress()).toString()).distinct()
                        .collect(Collectors.joining(" and "))
                + ".";
        if (call.mapping().isDependent() && endpoints.mapping().isDependent()) {
            return new Reason(Cause.HARD_NATS,
                    answered + " Both NATs use another port for each destination, so no direct path is possible.",
                    "Use IPv6 on both hosts, " + RELAY);
        }
        if (call.endpoints().stream().anyMatch(at -> at.getAddress() instanceof Inet4Address && endpoints.all(nowNanos)
                .stream().anyMatch(own -> own.endpoint().getAddress().equals(at.getAddress())))) {
            return new Reason(Cause.NO_ANSWER, answered + " This host has that outside address too. Unless both are in "
                    + "one network, the NAT must pass packets between them, and many do not.",
                    "If this lasts, use IPv6 on both hosts, or add a relay that both reach.");
        }
        return nowNanos - call.heardNanos() < MEETING_NANOS
                ? new Reason(Cause.TRYING, answered + " Both hosts try to connect."
                        + (call.mapping().isDependent() || endpoints.mapping().isDependent()
                                ? " One NAT is hard, and some routers cannot meet such a one. "
                                        + "If this lasts for two minutes, "
                                        + RELAY
                                : ""))
                : new Reason(
                        call.mapping().isDependent() || endpoints.mapping().isDependent()
                                ? Cause.HARD_NAT
                                : Cause.NO_ANSWER,
                        answered + " But no packet passed between the two networks.", "If it still runs, " + RELAY);
    }
}
