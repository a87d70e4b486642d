package io.meshd.nat.stun;

import io.meshd.nat.observed.FilteringBehaviour;
import java.net.InetSocketAddress;

/**
 * Tests the NAT's behaviour with one server that has two addresses and two ports (RFC 5780 sections 4.3 and 4.4).
 *
 * <p>The filtering test comes before any packet to the server's other address, because such a packet would make the NAT
 * accept answers from there.
 */
final class BehaviourDiscovery {
    private final InetSocketAddress server;
    private final InetSocketAddress other;
    private final InetSocketAddress seenByServer;
    private AnswerState fromOtherAddress = AnswerState.NOT_ASKED;
    private AnswerState fromOtherPort = AnswerState.NOT_ASKED;

    private enum AnswerState {
        NOT_ASKED, WAITING, HEARD, SILENT
    }

    /**
     * Creates a test that has not begun.
     *
     * @param server       the address that answered
     * @param other        the server's OTHER-ADDRESS
     * @param seenByServer this node's address as the server sees it
     */
    BehaviourDiscovery(InetSocketAddress server, InetSocketAddress other, InetSocketAddress seenByServer) {
        this.server = server;
        this.other = other;
        this.seenByServer = seenByServer;
    }

    InetSocketAddress server() {
        return server;
    }

    InetSocketAddress otherAddressAndPort() {
        return other;
    }

    InetSocketAddress otherPort() {
        return new InetSocketAddress(server.getAddress(), other.getPort());
    }

    InetSocketAddress otherAddress() {
        return new InetSocketAddress(other.getAddress(), server.getPort());
    }

    InetSocketAddress seenByServer() {
        return seenByServer;
    }

    void beginFiltering() {
        fromOtherAddress = AnswerState.WAITING;
        fromOtherPort = AnswerState.WAITING;
    }

    /** Records whether an answer from the server's other address, or other port, got through the NAT. */
    void filtering(boolean isFromOtherAddress, boolean heard) {
        if (isFromOtherAddress) {
            fromOtherAddress = heard ? AnswerState.HEARD : AnswerState.SILENT;
        } else {
            fromOtherPort = heard ? AnswerState.HEARD : AnswerState.SILENT;
        }
    }

    /** Whether the filtering test is complete, so that the other address may be asked. */
    boolean isFilteringSettled() {
        return fromOtherAddress == AnswerState.HEARD || fromOtherAddress == AnswerState.NOT_ASKED
                || (fromOtherAddress == AnswerState.SILENT && fromOtherPort != AnswerState.WAITING);
    }

    /**
     * The NAT's filtering behaviour according to this test. If answers did not arrive, the result is only valid if the
     * other address answers at all.
     */
    FilteringBehaviour filtering() {
        if (fromOtherAddress == AnswerState.HEARD) {
            return FilteringBehaviour.ENDPOINT_INDEPENDENT;
        }
        return switch (fromOtherPort) {
            case HEARD -> FilteringBehaviour.ADDRESS_DEPENDENT;
            case SILENT -> FilteringBehaviour.ADDRESS_AND_PORT_DEPENDENT;
            case NOT_ASKED, WAITING -> FilteringBehaviour.UNKNOWN;
        };
    }
}
