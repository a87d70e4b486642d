package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One candidate as operators see it.
 *
 * @param kind      the strongest kind of evidence for it
 * @param evidence  all kinds of evidence, strongest first
 * @param rttMillis smoothed round-trip time; null before the first answered probe
 * @param loss      share of the last 32 probes without an answer, 0 to 1; null before the first result
 * @param ageNanos  time since a source last named it
 * @param chosen    whether packets for the peer go there now
 * @param signaler  the third peer that last carried a signal with this endpoint; null if none did
 * @param isTried   whether it was probed in this session
 * @param heldNanos how long it stays blocked after a failure; 0 if it is not blocked
 * @param hasJustFailed whether it is dead, but for no longer than a busy peer or its Wi-Fi may pause
 */
public record PathView(Endpoint endpoint, CandidateKind kind, List<CandidateKind> evidence, PathState state,
        @Nullable Double rttMillis, @Nullable Double loss, long ageNanos, boolean chosen,
        @Nullable PublicKey signaler, boolean isTried, long heldNanos, boolean hasJustFailed) {
    public PathView {
        evidence = List.copyOf(evidence);
    }

    /** Whether packets go over a TCP connection that this host has opened. */
    public boolean isCalledOverTcp() {
        return chosen && evidence.contains(CandidateKind.TCP);
    }

    /** Whether the path uses UDP and no relay. */
    public boolean isDirect() {
        return endpoint instanceof Endpoint.Direct direct && !direct.isByStream();
    }
}
