/**
 * Decides who is in the mesh, without input or output.
 *
 * <p>Administrators sign decisions into a {@link io.meshd.trust.SignedLog}, which members pass on
 * ({@link io.meshd.trust.LogExchange}). {@link io.meshd.trust.Authority} finds the administrators in it, and
 * {@link io.meshd.trust.Roster} the hosts. {@link io.meshd.trust.TrustKeeper} combines that with the operator's own
 * trust files.
 */
@NullMarked
package io.meshd.trust;

import org.jspecify.annotations.NullMarked;
