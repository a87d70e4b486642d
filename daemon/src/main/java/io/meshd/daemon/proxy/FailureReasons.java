package io.meshd.daemon.proxy;

import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Subject;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.time.Instant;
import java.util.Map;

/** Says why a connect into the mesh has failed. The packets do not: a rule and a closed port both answer with a reset. */
record FailureReasons(Snapshot now) {

    /** Returns the same kind of exception, whose message goes on with the cause if one is known. */
    IOException explained(IOException failure, IpAddress address, int port) {
        TrustedPeer peer = now.trust().peers().stream()
                .flatMap(one -> one.prefixes().stream().filter(prefix -> prefix.contains(address))
                        .map(prefix -> Map.entry(prefix.length(), one)))
                .max(Map.Entry.comparingByKey()).map(Map.Entry::getValue).orElse(null);
        if (peer == null) {
            return failure;
        }
        boolean isPeer = now.addressesOf(peer.tunnelKey()).contains(address);
        String target = isPeer ? peer.name() : address.toString();
        String begin = failure.getMessage() + ": ";
        String absent = (isPeer ? "" : "the gateway ") + peer.name() + " is offline or not reached: see `meshd why "
                + peer.name() + "`";
        return switch (failure) {
            case ConnectException _ -> new ConnectException(begin + (isForbidden(address, port)
                    ? "no rule of the policy allows it: see `meshd why " + target + " tcp/" + port + "`"
                    : "nothing listens at port " + port + " of " + target + ", or its own rules refuse this host"));
            case NoRouteToHostException _ when isPeer -> new NoRouteToHostException(begin + absent);
            case NoRouteToHostException _ -> new NoRouteToHostException(begin + target + " is offline, or " + absent);
            case SocketTimeoutException _ ->
                new SocketTimeoutException(begin + "a firewall drops the packets, or " + absent);
            default -> failure;
        };
    }

    private boolean isForbidden(IpAddress address, int port) {
        PublicKey self = now.identity().publicKey();
        if (!now.policy().policy().isClosed() || now.parties().member(self) == null) {
            return false;
        }
        Reach reach = new Reach(now.policy().policy(), now.parties(), Instant.MIN);
        Place target = reach.at(address);
        return now.trust().peers().stream().noneMatch(peer -> now.policy().exempt().contains(peer.tunnelKey())
                && now.addressesOf(peer.tunnelKey()).contains(address))
                && !reach.open(reach.places(new Subject.Host(self)).getFirst(), target).some()
                        .contains(Ports.number(ServiceRules.Protocol.TCP, port));
    }
}
