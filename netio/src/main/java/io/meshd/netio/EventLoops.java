package io.meshd.netio;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Creates event loops that sleep while they have nothing to do, and their channels: by epoll(7), or else by the JDK. */
public final class EventLoops {
    private static final boolean IS_EPOLL = NativeAccess.isAvailable() && Epoll.isAvailable();

    private EventLoops() {}

    /** Whether channels have descriptors, and the options of Linux. */
    public static boolean isEpoll() {
        return IS_EPOLL;
    }

    /** Creates one event loop, on a thread of this name that does not keep the JVM alive. */
    public static EventLoopGroup one(String name) {
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory(name, true),
                IS_EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
        // Netty wakes a loop each second unless a task is scheduled for later.
        var _ = group.next().scheduleAtFixedRate(() -> {}, 1, 1, TimeUnit.DAYS);
        return group;
    }

    /** The type of channels that accept TCP connections. */
    public static Class<? extends ServerSocketChannel> serverType() {
        return IS_EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    public static SocketChannel newTcpChannel() {
        return IS_EPOLL ? new EpollSocketChannel() : new NioSocketChannel();
    }

    /** Creates a UDP channel of one family, or with null of both. */
    public static DatagramChannel newUdpChannel(@Nullable SocketProtocolFamily family) {
        return IS_EPOLL ? PathMtuDiscovery.omittedBy(new EpollDatagramChannel(family)) : new NioDatagramChannel(family);
    }
}
