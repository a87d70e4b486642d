package io.meshd.nat.observed;

import io.meshd.nat.CandidateKind;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * An endpoint at which this node may be reached, with the evidence for it.
 *
 * @param endpoint   address and port
 * @param kind       LOCAL, PORT_MAPPED or REFLEXIVE
 * @param observers  who sees this node there, latest first
 * @param sinceNanos since when it is known
 * @param lastNanos  when it was last confirmed
 */
public record OwnEndpoint(InetSocketAddress endpoint, CandidateKind kind, List<Observer> observers, long sinceNanos,
        long lastNanos) {
    public OwnEndpoint {
        observers = List.copyOf(observers);
    }
}
