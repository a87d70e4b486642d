/**
 * Decides whom this host trusts, without input or output. Read the packages in this order:
 *
 * <ol>
 * <li>{@code model}: the values that the others share.
 * <li>{@code log}: the decisions that administrators sign, and members pass on.
 * <li>{@code policy}: groups, rules and names, and what they allow.
 * <li>{@code replay}: the hosts and the policy that follow from a log. They are the same on each host.
 * <li>This one: {@link io.meshd.trust.TrustKeeper} combines that with the operator's own trust files to a
 * {@link io.meshd.trust.TrustMap}. The classes named {@code …Commands} sign new decisions.
 * </ol>
 *
 * <p>A decision takes these steps:
 *
 * <ol>
 * <li>The command sends a {@code DecideRequest}. {@code DecisionHandler} passes it to {@code HostCommands} or
 * {@code AdministratorCommands}, which sign a {@code Change} into the {@code SignedLog}. Without a daemon, the command
 * edits the files; {@code Edits} later finds the difference from what the daemon saw last.
 * <li>{@code LogExchange} passes the decision from node to node, on the node thread. The log is the only object that
 * this thread shares with {@code TrustKeeper}.
 * <li>On each host, {@code Authority} finds the administrators and what their decisions are worth, and {@code Replay}
 * computes the {@code Roster}. {@code Meshes} says which logs this host follows.
 * <li>{@code FileOutput} makes the daemon's trust files agree with the rosters, within {@code GrantLimits}. The
 * {@code FileOrigin} in a file's comments tells what the daemon wrote from what the operator changed.
 * <li>The {@code TrustMap} takes effect, also if no file could be written.
 * </ol>
 *
 * <p>{@code TrustKeeper} runs steps 3 and 4 on a {@code TrustDisk}, which is {@code StoredTrust} in the daemon.
 * {@code TrustService} gives it a thread and the clock. {@code EarlierVersions} translates for hosts without a log,
 * and {@code DecisionExchange} and {@code Introductions} speak to them.
 *
 * <p>When the administrators are lost, {@code TakeoverCommands} has {@code MeshCopy} sign a new log with the state of
 * the former one. On each other member, {@code MoveCommands} fetches that log, and asks its {@code Lineage} which
 * decisions the copy lacks. {@code LogChoice} says which of the logs a host follows. Both commands act on the
 * {@code LogPrefix} that the operator has seen, and learn from a {@code TrustTrial} who gains access.
 *
 * <p>{@code PolicyScope} says to which peers the policy applies. {@code LimitReview} records that in
 * {@code PeerLimits}, and blocks the peers that a change of the log would otherwise free.
 */
@NullMarked
package io.meshd.trust;

import org.jspecify.annotations.NullMarked;
