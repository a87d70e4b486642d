package io.meshd.nat.signalling;

import io.meshd.protocol.MappingBehaviour;

/**
 * What {@link Signalling} knows of one peer, for reports. Times are {@link io.meshd.protocol.time.Deadlines#NEVER} for
 * never.
 *
 * @param calledNanos     when this node last signalled the peer
 * @param unansweredNanos since when its signals are unanswered
 * @param nextNanos       when it will signal the peer again
 * @param heardNanos      when the peer's last signal arrived
 * @param farMapping      how the peer's NAT maps ports, from that signal
 */
public record SignallingView(long calledNanos, long unansweredNanos, long nextNanos, long heardNanos,
        MappingBehaviour farMapping) {}
