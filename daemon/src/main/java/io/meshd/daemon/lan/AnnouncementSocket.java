package io.meshd.daemon.lan;

import io.meshd.netio.EventLoops;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.SocketProtocolFamily;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Receives the announcements that routers send when they have started, to port 5350 at 224.0.0.1 and ff02::1 (RFC 6886
 * section 3.2.1, RFC 6887 section 14.1). Every host is in these groups without joining. Used only by the mapper's
 * thread.
 */
final class AnnouncementSocket {
    private static final System.Logger LOG = System.getLogger("io.meshd.nat");
    private static final int PORT = 5350;

    private final Channel channel;

    private AnnouncementSocket(Channel channel) {
        this.channel = channel;
    }

    /**
     * Opens a socket for each address family. If another program keeps the port for itself, the mapper notices restarts
     * of routers a little later.
     */
    static List<AnnouncementSocket> open(EventLoop loop, BiConsumer<InetSocketAddress, byte[]> taker) {
        return List.of(open(loop, SocketProtocolFamily.INET, "0.0.0.0", taker),
                open(loop, SocketProtocolFamily.INET6, "::", taker));
    }

    private static AnnouncementSocket open(EventLoop loop, SocketProtocolFamily family, String any,
            BiConsumer<InetSocketAddress, byte[]> taker) {
        return new AnnouncementSocket(RouterSocket.bootstrap(loop, family, taker)
                .option(ChannelOption.SO_REUSEADDR, true)
                // Netty switches this off, and the socket would then receive only from groups that it has joined
                // itself.
                .option(EpollChannelOption.IP_MULTICAST_ALL, EventLoops.isEpoll() ? true : null)
                .bind(new InetSocketAddress(any, PORT)).addListener(bound -> {
                    if (!bound.isSuccess()) {
                        LOG.log(System.Logger.Level.DEBUG, "cannot receive announcements of routers: {0}",
                                bound.cause().getMessage());
                    }
                }).channel());
    }

    void close() {
        RouterSocket.close(channel);
    }
}
