/**
 * Opens paths through NATs where hole punching from the main UDP port fails.
 *
 * <p>{@code PortSearch} predicts or guesses the ports of a symmetric NAT, within the limits of {@code SearchBudget} and
 * {@code RecentFlows}. {@code SourcePorts} and {@code AgreedPorts} send from other local ports, to get around a
 * router's stale or conflicting NAT entry. {@code SearchSocketPool} keeps a socket open while a path uses it.
 *
 * <p>The terms follow {@code docs/developers/protocol.md}:
 * <ul>
 * <li>A <i>hard</i> NAT is a symmetric one: it uses another outside port for each destination. Others are <i>easy</i>.
 * The <i>hard side</i> and the <i>easy side</i> of a search are the hosts behind them.
 * <li>A <i>flow</i> is an entry in a NAT's table, for one local port and one destination.
 * <li>A <i>hole</i> is an outside port that the hard side has opened towards the peer. A <i>try</i> is a probe of the
 * easy side to a port that may be a hole.
 * <li>A <i>third peer</i> is a connected peer beyond the router. Probes to it show whether the router is overloaded. A
 * search without one is <i>slow</i>.
 * <li>A <i>marked relay</i> is a member that is trusted as a relay. A <i>fallback relay</i> is another member that
 * relays as a last resort.
 * <li>A <i>crowd</i> is a mesh in which a node trusts more than 16 others. A <i>standby relay</i> is an administrator
 * in a crowd that keeps direct paths to idle members, to relay for them if the marked relay fails.
 * </ul>
 */
@NullMarked
package io.meshd.nat.search;

import org.jspecify.annotations.NullMarked;
