package io.meshd.node.forwarding;

import io.meshd.identity.NameService;
import io.meshd.identity.ServiceRules;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.ip.PacketFlow;
import io.meshd.protocol.ip.TcpReset;
import io.meshd.trust.policy.Ports;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a packet from a peer may pass the {@link ServiceRules} of this host and the policy of the mesh. Both
 * limit what peers may begin. Belongs to one thread.
 *
 * <p>For TCP, the host's rules check only the first segment of a connection, so they may change while it lasts. The
 * policy checks all segments to the service, so that a change ends the connection. For other protocols,
 * {@link FlowTable} notes who sent first, to tell answers from new flows. This also happens without rules, because some
 * may be added later.
 */
final class ServiceFilter {
    /** Largest SYN: it carries no data, and both headers have at most 60 bytes. */
    static final int SYN_BYTES_MAX = 120;

    private final FlowTable flows;
    private final PacketFlow flow = new PacketFlow();
    private final AccessTable.LastLookup lastAccess = new AccessTable.LastLookup();
    /** If the packet that was read last is refused: whether by the policy. */
    private boolean isByPolicy;

    ServiceFilter(FlowTable flows) {
        this.flows = flows;
    }

    /** Notes that the host sends this packet, so that the peer may answer it. */
    void sent(long nowNanos, byte[] buffer, int offset, int length) {
        if (length > SYN_BYTES_MAX && IpPacket.protocol(buffer, offset) == IpPacket.TCP) {
            return;
        }
        switch (flow.read(buffer, offset, length)) {
            case TCP_OPENING, CONTINUATION -> flows.connects(nowNanos, flow);
            case UDP, ICMP_QUERY, OTHER, CUT_SHORT -> flows.sent(nowNanos, flow);
        }
    }

    /** Returns whether the policy lets a packet go to a WireGuard device, which cannot enforce it itself. */
    boolean maySend(long nowNanos, AccessTable access, byte[] buffer, int offset, int length) {
        isByPolicy = true;
        return switch (flow.read(buffer, offset, length)) {
            case CONTINUATION -> mayContinue(nowNanos, access, buffer, offset);
            case CUT_SHORT -> false;
            case TCP_OPENING -> isAllowed(access, buffer, offset);
            case UDP, ICMP_QUERY, OTHER -> flows.isAnswer(nowNanos, flow) || isAllowed(access, buffer, offset);
        };
    }

    /**
     * Returns whether a packet of a peer may pass.
     *
     * @param rules  those of this host for the peer; null if there are none
     * @param access null if no policy applies to the peer
     */
    boolean accepts(long nowNanos, @Nullable ServiceRules rules, @Nullable AccessTable access, byte[] buffer,
            int offset,
            int length) {
        if (rules == null && access == null && IpPacket.protocol(buffer, offset) == IpPacket.TCP) {
            return true;
        }
        PacketFlow.Kind kind = flow.read(buffer, offset, length);
        isByPolicy = access != null && !(kind == PacketFlow.Kind.CONTINUATION
                ? mayContinue(nowNanos, access, buffer, offset)
                : isAllowed(access, buffer, offset));
        return switch (kind) {
            case CONTINUATION -> !isByPolicy;
            case CUT_SHORT -> rules == null && access == null;
            case TCP_OPENING -> !isByPolicy && mayBegin(rules, buffer, offset);
            case UDP, ICMP_QUERY, OTHER ->
                flows.mayPass(nowNanos, flow, !isByPolicy && mayBegin(rules, buffer, offset));
        };
    }

    private boolean mayContinue(long nowNanos, AccessTable access, byte[] buffer, int offset) {
        return !flow.keepsConnection() || !flows.isToService(nowNanos, flow) || isAllowed(access, buffer, offset);
    }

    private boolean isAllowed(AccessTable access, byte[] buffer, int offset) {
        return lastAccess.allows(access, buffer, offset, Ports.number(protocol(), flow.destinationPort()));
    }

    /** Notes a small packet that a WireGuard device sent, for {@link #maySend}. */
    void receivedFromDevice(long nowNanos, byte[] buffer, int offset, int length) {
        flow.read(buffer, offset, length);
        flows.connects(nowNanos, flow);
    }

    /** Whether it is the policy that refuses the packet which {@link #accepts} has refused last. */
    boolean isByPolicy() {
        return isByPolicy;
    }

    /** Returns the reset that ends the connection of a refused packet at its receiver; null if it has none. */
    byte @Nullable [] ending(byte[] buffer, int offset, int length) {
        return flow.keepsConnection() ? TcpReset.instead(buffer, offset, length) : null;
    }

    /** Reads a packet that is refused for another reason, for {@link #refusal}. */
    void read(byte[] buffer, int offset, int length) {
        isByPolicy = false;
        flow.read(buffer, offset, length);
    }

    private boolean mayBegin(@Nullable ServiceRules rules, byte[] buffer, int offset) {
        return rules == null || rules.allows(protocol(), flow.destinationPort())
                || (flow.destinationPort() == NameService.PORT
                        && (flow.kind() == PacketFlow.Kind.UDP || flow.kind() == PacketFlow.Kind.TCP_OPENING)
                        && rules.queries().has(IpPacket.source(buffer, offset), IpPacket.destination(buffer, offset)));
    }

    private ServiceRules.Protocol protocol() {
        return switch (flow.kind()) {
            case TCP_OPENING -> ServiceRules.Protocol.TCP;
            case UDP -> ServiceRules.Protocol.UDP;
            case ICMP_QUERY -> ServiceRules.Protocol.ICMP;
            case CONTINUATION -> flow.keepsConnection() ? ServiceRules.Protocol.TCP : ServiceRules.Protocol.ALL;
            case OTHER, CUT_SHORT -> ServiceRules.Protocol.ALL;
        };
    }

    /** Returns what the packet that was read last is for, as rules name it, such as {@code tcp/8080} or {@code icmp}. */
    String service() {
        int port = flow.kind() == PacketFlow.Kind.ICMP_QUERY ? 0 : flow.destinationPort();
        return port == 0 ? protocol().toString() : protocol() + "/" + port;
    }

    /**
     * Returns an answer that makes the program that sent the packet fail at once, as if nothing listened there. Null
     * when none is needed.
     */
    byte @Nullable [] refusal(byte[] buffer, int offset, int length) {
        return switch (flow.kind()) {
            case TCP_OPENING -> TcpReset.answer(buffer, offset, length);
            case UDP -> unreachable(IcmpPackets.Unreachable.PORT, buffer, offset, length);
            case ICMP_QUERY, OTHER -> unreachable(IcmpPackets.Unreachable.PROHIBITED, buffer, offset, length);
            case CONTINUATION -> isByPolicy ? TcpReset.answer(buffer, offset, length) : null;
            case CUT_SHORT -> null;
        };
    }

    private static byte @Nullable [] unreachable(IcmpPackets.Unreachable reason, byte[] buffer, int offset,
            int length) {
        return IcmpPackets.unreachable(reason, buffer, offset, length, IpPacket.destination(buffer, offset));
    }
}
