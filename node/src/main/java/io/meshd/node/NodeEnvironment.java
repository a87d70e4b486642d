package io.meshd.node;

import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Founders;
import io.meshd.tunnel.PacketCiphers;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives a node access to its host, which is the operating system or a simulator.
 *
 * <p>All calls come from the node thread, and none may call back into the node. Arrays that are passed belong to the
 * receiver.
 */
public interface NodeEnvironment {
    /** Returns the ciphers for data messages. Called once, before everything else. */
    default PacketCiphers ciphers() {
        return PacketCiphers.ofJdk();
    }

    /**
     * Sends a datagram by the endpoint's local socket. {@link io.meshd.protocol.Outbox#transmit} explains the
     * parameters.
     */
    void transmit(Endpoint.Direct to, byte[] datagram, int trafficClass);

    /** Opens an extra local IPv4 socket at any port. If there is no room for it, datagrams sent by it are lost. */
    void openSocket(int number);

    /**
     * Like {@link #openSocket(int)}, at this port. If another program has the port, datagrams count as lost too.
     */
    default void openSocket(int number, int port) {}

    /**
     * Sends a datagram by the main or an extra socket that makes this host's NAT let in answers from there. It passes
     * so many routers that run Linux.
     */
    default void openNat(int number, InetSocketAddress towards, int routers) {}

    /** Closes an extra socket, or a connection of {@link #openStream}. */
    void closeSocket(int number);

    /**
     * Opens a TCP connection that carries datagrams to and from a relay. The host must report the result by
     * {@code MeshNode.streamOpened} or {@code MeshNode.streamFailed}.
     */
    void openStream(PublicKey relay, HostPort place);

    /** Sends a datagram from a UDP port that was never used before and will not be used again. */
    void transmitAside(InetSocketAddress to, byte[] datagram);

    /** Sends a beacon to all hosts on a link. The beacon is lost if that is not possible. */
    void multicast(LanLink link, byte[] beacon);

    /** Reports whether peers could reach this node by a mapped port. */
    void portChecked(MappedPort port, boolean reached);

    /** Gives an inner IP packet to the host. */
    void deliver(byte[] packet);

    /** Replaces all routes. Called only when something has changed. */
    void routesChanged(List<RouteView> routes);

    /** Reports a peer's answer to an echo. */
    void echoReplied(PublicKey peer, Frame.EchoReply reply, Endpoint via);

    /**
     * Reserves handshake timestamps up to this moment: the node may use them from now on, and a later run must begin
     * above it. It replaces the former moment, which is later if the node gives back what it has not used. If it cannot be
     * written, the node continues nevertheless.
     */
    void reserveTimestamps(long seconds, int nanos);

    /**
     * Reports an unknown host that has proved that this record is its own. Called only while the node is open. To admit
     * the host, trust it within a few seconds.
     */
    void newcomer(NodeRecord record);

    /**
     * Reports a guest's request to enrol a newcomer, whose signature is valid. The host decides whether to admit the
     * newcomer and answers by {@code MeshNode.answer}. The same request may come several times.
     */
    void joining(PublicKey guest, Frame.Join join);

    /**
     * Reports all nodes that an introducer has admitted. Their signatures are not checked yet. Nodes that are missing
     * in the new list are withdrawn.
     */
    void introduced(PublicKey introducer, List<Introduction> introductions);

    /** Reports that a shared log has new decisions, or that an ephemeral host came or went. */
    default void logChanged() {}

    /** Reports in which log a peer says that it decides as administrator; null if in none. */
    default void administers(PublicKey peer, @Nullable Founders founders) {}

    /** Reports decisions in the form of the version before the log. Called after each change. */
    default void decided(DecisionStore.View decisions) {}

    /**
     * Reports that a peer says that another node has a new key; both keys have signed it. If the host follows, it
     * adds the renewal to the node's state. The node may be unknown, or have another new key already.
     */
    default void keyRenewed(KeyRenewal renewal) {}

    /**
     * Reports that the kernel carries packets of a peer whose path has failed or is in doubt, or that the peer sends
     * its packets to this node again: see {@code MeshNode.offloadable}.
     */
    default void offloadDoubted() {}

    /**
     * Reports an exception that some input caused, so that the defect becomes known. The input is lost, and the node
     * continues.
     */
    void failed(InputFault fault);

    /** Gives the host a frame of a peer; see {@code MeshNode.tell}. */
    default void received(PublicKey peer, Frame.ForHost frame) {}

    /** Reports a connection that waits for a peer that is off. The host wakes it, or calls {@code MeshNode.notWoken}. */
    default void called(Frame.WakeAsked connection) {}

    /** Reports an event that may interest an operator. */
    void happened(Event event);
}
