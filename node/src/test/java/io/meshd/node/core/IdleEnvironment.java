package io.meshd.node.core;

import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.node.InputFault;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.RouteView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.NodeRecord;
import java.net.InetSocketAddress;
import java.util.List;

/** A host that ignores all requests of its node. Only a fault in the node is an error. */
public class IdleEnvironment implements NodeEnvironment {
    @Override
    public void transmit(Endpoint.Direct to, byte[] datagram, int trafficClass) {}

    @Override
    public void openSocket(int number) {}

    @Override
    public void closeSocket(int number) {}

    @Override
    public void openStream(PublicKey relay, HostPort place) {}

    @Override
    public void transmitAside(InetSocketAddress to, byte[] datagram) {}

    @Override
    public void multicast(LanLink link, byte[] beacon) {}

    @Override
    public void portChecked(MappedPort port, boolean reached) {}

    @Override
    public void deliver(byte[] packet) {}

    @Override
    public void routesChanged(List<RouteView> routes) {}

    @Override
    public void echoReplied(PublicKey peer, Frame.EchoReply reply, Endpoint via) {}

    @Override
    public void reserveTimestamps(long seconds, int nanos) {}

    @Override
    public void newcomer(NodeRecord record) {}

    @Override
    public void joining(PublicKey guest, Frame.Join join) {}

    @Override
    public void introduced(PublicKey introducer, List<Introduction> introductions) {}

    @Override
    public void failed(InputFault fault) {
        throw new AssertionError(fault.toString(), fault.cause());
    }

    @Override
    public void happened(Event event) {}
}
