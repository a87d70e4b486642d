package io.meshd.nat.stun;

import io.meshd.identity.HostPort;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The state of a configured server in one address family.
 *
 * @param place     host and port as configured
 * @param at        the server's address; null until its name is looked up
 * @param answers   whether it answered the last request
 * @param atNanos   time of the last result, or {@link io.meshd.protocol.time.Deadlines#NEVER}
 * @param tookNanos round-trip time of the last answer
 */
public record StunServerView(HostPort place, @Nullable InetSocketAddress at, boolean answers, long atNanos,
        long tookNanos) {}
