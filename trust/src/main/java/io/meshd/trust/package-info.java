/**
 * Decides whom this host trusts, without input or output. Read the packages in this order:
 *
 * <ol>
 * <li>{@code log}: the decisions that administrators sign, and members pass on.
 * <li>{@code policy}: groups, rules and names, and what they allow.
 * <li>{@code replay}: the hosts and the policy that follow from a log. They are the same on each host.
 * <li>This one: {@link io.meshd.trust.TrustKeeper} combines that with the operator's own trust files to a
 * {@link io.meshd.trust.TrustMap}. The classes named {@code …Commands} sign new decisions.
 * </ol>
 */
@NullMarked
package io.meshd.trust;

import org.jspecify.annotations.NullMarked;
