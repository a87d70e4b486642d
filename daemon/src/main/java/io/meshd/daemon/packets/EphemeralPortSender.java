package io.meshd.daemon.packets;

import io.meshd.netio.UdpPort;
import io.meshd.netio.UdpSettings;
import io.meshd.netio.UdpTarget;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;

/**
 * Sends single datagrams, each from a UDP port that is opened for it and closed again. Used only by the node thread.
 */
public final class EphemeralPortSender {
    private static final System.Logger LOG = System.getLogger("io.meshd.nat");
    private static final int BUFFER_BYTES = 4_096;

    private final EventLoopGroup group;
    private final int mark;

    public EphemeralPortSender(EventLoopGroup group, int mark) {
        this.group = group;
        this.mark = mark;
    }

    void send(InetSocketAddress to, byte[] datagram) {
        UdpSettings.Families family = to.getAddress() instanceof Inet6Address
                ? UdpSettings.Families.IPV6
                : UdpSettings.Families.IPV4;
        try (UdpPort port = UdpPort.open(new UdpSettings(0, family, mark, BUFFER_BYTES, BUFFER_BYTES, false), group)) {
            // A datagram that cannot be sent counts as lost. The peer that waits for it asks another one.
            var _ = port.newSender(0).send(UdpTarget.of(to), datagram, 0);
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "cannot open another port: {0}", e.getMessage());
        }
    }
}
