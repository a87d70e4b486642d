package io.meshd.daemon.packets;

import io.meshd.netio.SendOutcome;
import io.meshd.netio.UdpPort;
import io.meshd.netio.UdpSender;
import io.meshd.netio.UdpSocket;
import io.meshd.netio.UdpTarget;
import io.meshd.protocol.DatagramKind;
import org.jspecify.annotations.Nullable;

/** Sends from the {@link MovableUdpPort}, also after it has moved. Used by one thread only. */
public final class PortSender {
    private final MovableUdpPort port;
    private final int patienceMillis;
    private MovableUdpPort.Ports mine;
    private UdpSender sender;
    private @Nullable UdpSender former;

    PortSender(MovableUdpPort port, int patienceMillis) {
        this.port = port;
        this.patienceMillis = patienceMillis;
        this.mine = port.ports();
        this.sender = mine.port().newSender(patienceMillis);
        this.former = formerSender(mine.former());
    }

    private static @Nullable UdpSender formerSender(@Nullable UdpPort formerPort) {
        // This sender does not wait: a datagram that it drops has already left by the other port.
        return formerPort == null ? null : formerPort.newSender(0);
    }

    /** The present socket for IPv4; null if there is none. */
    @Nullable
    UdpSocket ipv4() {
        return port.ports().port().ipv4();
    }

    SendOutcome send(UdpTarget target, byte[] datagram, int trafficClass) {
        return send(target, datagram, 0, datagram.length, datagram.length, trafficClass, false);
    }

    /** As {@link UdpSender#send(UdpTarget, byte[], int, int, int, int, boolean)} does. */
    @SuppressWarnings("ReferenceEquality")
    SendOutcome send(UdpTarget target, byte[] buffer, int offset, int length, int segmentSize, int trafficClass,
            boolean dontFragment) {
        MovableUdpPort.Ports now = port.ports();
        if (now != mine) {
            mine = now;
            sender = now.port().newSender(patienceMillis);
            former = formerSender(now.former());
        }
        SendOutcome outcome = sender.send(target, buffer, offset, length, segmentSize, trafficClass, dontFragment);
        if (former != null && !target.isThroughOtherSocket() && isForPeer(buffer, offset, segmentSize)) {
            var _ = former.send(target, buffer, offset, length, segmentSize, trafficClass, dontFragment);
        }
        return outcome;
    }

    /**
     * Whether a datagram may also leave by the former port. A STUN server or a node of the DHT would report the address
     * of that port, and the node would believe it.
     */
    private static boolean isForPeer(byte[] buffer, int offset, int length) {
        DatagramKind kind = DatagramKind.of(buffer, offset, length);
        return kind != DatagramKind.STUN && kind != DatagramKind.DHT;
    }
}
