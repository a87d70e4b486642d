package io.meshd.node;

import io.meshd.discovery.MemberSnapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.nat.Decision;
import io.meshd.nat.PathState;
import io.meshd.nat.PathView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.PathClass;
import io.meshd.tunnel.CipherSuite;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows of one peer at one moment. Times are on the node's clock, in nanoseconds; null for never.
 *
 * @param state             its state in membership; for a stock device, whether it has a session
 * @param member            what membership knows; null for a stock device
 * @param record            its newest record for this network
 * @param pathClass         kind of the path in use
 * @param endpoint          where its packets are sent
 * @param candidates        all known paths to it; empty for a stock device
 * @param decisions         the reasons for its present path, newest last
 * @param relayedSinceNanos since when its packets go only through relays; null when they do not
 * @param mtuBytes          the largest inner packet that its paths in use carry; null for a stock device
 * @param cipher            the cipher for packets to it; null without a session
 * @param postQuantum       whether the session keys use ML-KEM-768 in addition to X25519
 * @param rxBytes           bytes of authenticated datagrams received
 * @param txBytes           bytes of datagrams made for it
 * @param packets           how many packets for this host have come from it
 * @param relayedBytes      bytes of messages that this node forwarded to others for it
 * @param pathChanges       how often its packets have moved to another path
 */
public record NeighbourView(PeerGrant grant, MemberState state, @Nullable MemberSnapshot member,
        @Nullable NodeRecord record, boolean hasSession, @Nullable Long lastHandshakeNanos,
        @Nullable Long lastHeardNanos, PathClass pathClass, @Nullable Endpoint endpoint, List<PathView> candidates,
        List<Decision> decisions, @Nullable Long relayedSinceNanos, @Nullable Integer mtuBytes,
        @Nullable CipherSuite cipher, boolean postQuantum, long rxBytes, long txBytes,
        long packets, long relayedBytes, PingView pings, long pathChanges) {
    public NeighbourView {
        candidates = List.copyOf(candidates);
        decisions = List.copyOf(decisions);
    }

    /** The networks that it claims and this host does not grant, without default routes. */
    public List<Prefix> ungranted() {
        return record == null ? List.of() : grant.ungranted(record);
    }

    /** Whether it answers at an address in this network. If that is its LAN, this host is there too. */
    public boolean answersWithin(Prefix network) {
        return hasSession && candidates.stream()
                .filter(path -> path.state() == PathState.ALIVE || path.state() == PathState.UNSOUND)
                .anyMatch(path -> path.endpoint() instanceof Endpoint.Direct direct
                        && network.contains(IpAddress.of(direct.address().getAddress())));
    }

    /** Returns whether its path is a TCP connection, whichever side has opened it. */
    public boolean isByStream() {
        return pathClass != PathClass.NONE && endpoint instanceof Endpoint.Direct direct && direct.isByStream();
    }

    /** Returns whether this host had to connect to it over TCP because UDP does not reach it. */
    public boolean isCalledOverTcp() {
        return candidates.stream().anyMatch(PathView::isCalledOverTcp);
    }
}
