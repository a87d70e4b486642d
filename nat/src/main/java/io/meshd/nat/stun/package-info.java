/**
 * STUN (RFC 8489) with the extensions of RFC 5780. The node asks servers for its own address and how its NAT behaves,
 * and answers requests of peers.
 *
 * <p>{@code StunCodec} encodes and decodes {@code StunMessage}s. {@code StunClient} sends requests and passes the
 * results to {@link io.meshd.nat.observed.OwnEndpoints}. {@code StunResponder} answers requests.
 */
@NullMarked
package io.meshd.nat.stun;

import org.jspecify.annotations.NullMarked;
