/**
 * Lets two hosts behind NATs exchange their addresses, for hole punching and port searches. {@code Signalling} also
 * owns and drives the classes of the package {@code search}.
 *
 * <p>A <i>signal</i> is a signed message with its sender's addresses. It travels in the session with the receiver if
 * that works, usually through a relay. Otherwise third peers, the <i>messengers</i>, pass it on. A <i>round</i> is one
 * signal and its answer. A peer is <i>wanted</i> while packets wait for it or flow to it. A <i>crowd</i> is a mesh in
 * which a node trusts more than 16 others; there, idle peers are signalled less often.
 */
@NullMarked
package io.meshd.nat.signalling;

import org.jspecify.annotations.NullMarked;
