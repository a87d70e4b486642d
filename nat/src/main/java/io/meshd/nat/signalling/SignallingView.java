package io.meshd.nat.signalling;

import io.meshd.protocol.MappingBehaviour;

/**
 * What {@link Signalling} knows of one peer, for reports. A time is {@link io.meshd.protocol.time.Deadlines#NEVER} if
 * there is no such event.
 *
 * @param calledNanos     when this node last signalled the peer
 * @param unansweredNanos since when this node's signals have been unanswered
 * @param nextNanos       when this node will signal the peer again
 * @param heardNanos      when the peer's last signal arrived
 * @param farMapping      how the peer's NAT maps ports, according to that signal
 */
public record SignallingView(long calledNanos, long unansweredNanos, long nextNanos, long heardNanos,
        MappingBehaviour farMapping) {}
