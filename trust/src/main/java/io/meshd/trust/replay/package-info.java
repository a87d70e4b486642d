/**
 * What a log means. {@link io.meshd.trust.replay.Replay} computes the hosts, and {@link io.meshd.trust.replay.PolicyReplay}
 * the policy, from the set of decisions alone. {@link io.meshd.trust.replay.FileMerge} and
 * {@link io.meshd.trust.replay.TheftReview} keep closed what a file or void decisions would open again.
 */
@NullMarked
package io.meshd.trust.replay;

import org.jspecify.annotations.NullMarked;
