/**
 * One whole node without the operating system: combines tunnel, paths, membership and routes.
 *
 * <p>Start with {@link io.meshd.node.core.MeshNode}. Nothing here opens a socket, reads a clock or starts a thread, so
 * that the simulator runs complete nodes on virtual time. The daemon gives a node its threads, sockets and files.
 *
 * <p>An event, such as the death of a member, takes these steps:
 *
 * <ol>
 * <li>A reader thread decrypts a packet with a membership frame and puts a task into the {@code Inbox}.
 * <li>The node thread calls {@code MeshNode.frames}. {@code FrameDispatcher} passes the frame through
 * {@code PeerDiscovery} to {@code Membership}.
 * <li>{@code Membership} emits {@code Event.MemberChanged}, which {@code NodeOutbox} keeps until {@code Membership}
 * has returned.
 * <li>{@code EventDispatcher} tells the other parts. {@code RouteTable} publishes a new {@code Forwarding}, in which
 * the member's prefixes are unreachable.
 * <li>{@code NodeEnvironment} gets the new routes and the event. In the daemon this is {@code NodeEvents}, which passes
 * them to {@code RouteKeeper} and {@code EventLog}; in tests it is {@code SimulatedHost}.
 * </ol>
 *
 * <p>The node combines these parts to find and reach its peers:
 *
 * <ul>
 * <li>{@code Seeds}: whom to contact first; tries configured, remembered and DNS addresses for as long as the daemon
 * runs.
 * <li>{@code Membership}: who is alive, and where; SWIM with signed statements; spreads the node records.
 * <li>{@code OwnEndpoints}: where this node can be reached, and how its NAT behaves; the host's addresses, port
 * mappings, and what peers and STUN servers see.
 * <li>{@code PortMappings}, {@code PortChecks}: whether the router maps a port; PCP, NAT-PMP, then UPnP; a mapping is
 * confirmed when a peer's knock arrives.
 * <li>{@code LanDiscovery}: who is on the same link; anonymous multicast.
 * <li>{@code Signalling}: how two hosts behind NATs connect; both exchange addresses through a third peer and send at
 * once.
 * <li>{@code Rendezvous}, {@code DhtClient}: how they do so without a third peer; exchange calls through the DHT;
 * {@code Watchers} chooses the hosts that do.
 * <li>{@code PortSearch}: how to pass a NAT that uses another port for each destination; predicts or tries ports,
 * within {@code SearchBudget}.
 * <li>{@code SourcePorts}: how to pass a router that keeps a wrong NAT entry; sends to silent peers from other UDP
 * ports until the usual one works again.
 * <li>{@code AgreedPorts}: how to pass routers that take unexpected packets for themselves; uses ports that both sides
 * know.
 * <li>{@code RelayClient}, {@code RelayServer}: who forwards when no direct path works; each open channel is one more
 * path.
 * <li>{@code FallbackRelays}: which members may relay without being marked; the members in the log, as a last resort.
 * <li>{@code FirstPeers}: how a newcomer connects if it cannot reach its inviter; calls other members that the inviter
 * has named.
 * <li>{@code ClockSlots}, {@code SlotClock}: how a host with an old clock uses the DHT; reads a peer's time from a
 * slot that does not depend on the date.
 * <li>{@code RecentFlows}: how searches and the DHT leave room in the NAT; counts their flows, and pauses them at a
 * limit; {@code FlowCounts} shares the count within a home.
 * <li>{@code StreamPaths}: how to reach a relay where UDP is blocked; a TCP connection is one more path.
 * <li>{@code Nat64}: how to reach IPv4 addresses from a network with only IPv6; translates them with the prefix of the
 * network's NAT64 (RFC 7050).
 * <li>{@code PathChoice}: which path is used; the one with little loss, then a direct one, then the faster one; reader
 * threads find the result in {@code Peer}.
 * <li>{@code PathMtu}: how large packets may be; probes of several sizes (RFC 8899).
 * <li>{@code TrafficMonitor}, {@code BindingLifetime}: how long an idle path stays open; learns for each network how
 * long its NATs remember.
 * </ul>
 *
 * <p>Each address found is only a candidate in {@code PeerPaths}. Traffic moves there when the peer has answered from
 * it, or is heard there while the path in use is silent ({@code Roaming}). A path from a port search keeps its own
 * local socket ({@code ExtraSockets}). {@code DecisionLog} keeps the last decisions for each peer, and
 * {@code PathDiagnosis} explains them in {@code meshd why}.
 *
 * <p>When {@code NetworkWatch} reports another address or router of the host, or {@code SuspendDetector} that it has
 * slept, the node probes all paths again and keeps its sessions.
 */
@NullMarked
package io.meshd.node.core;

import org.jspecify.annotations.NullMarked;
