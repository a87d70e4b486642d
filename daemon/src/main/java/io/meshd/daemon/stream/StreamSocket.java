package io.meshd.daemon.stream;

import io.meshd.netio.EventLoops;
import io.netty.buffer.AdaptiveByteBufAllocator;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.CombinedChannelDuplexHandler;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;

/** The settings that both ends of a stream share, for sockets, TLS, HTTP and WebSocket messages. */
final class StreamSocket {
    /** A TLS handshake takes three round trips; this allows for a busy host on a bad connection. */
    private static final Duration TLS_PATIENCE = Duration.ofSeconds(10);

    /**
     * Bytes that the kernel may hold without having sent them: enough to keep 100 Mbit/s busy for 1 ms, and no more,
     * since nothing can be dropped there.
     */
    private static final long UNSENT_BYTES_MAX = 16_384;
    /** A connection on which nothing is acknowledged for this time is dead. */
    private static final Duration UNACKNOWLEDGED_MAX = Duration.ofSeconds(30);
    /** An idle connection is probed after this time, then three times ten seconds apart. */
    private static final int KEEPALIVE_SECONDS = 30;
    private static final int PROBE_SECONDS = 10;
    private static final int PROBES_MAX = 3;

    /** How long a closed connection may still try to send what waits. */
    private static final Duration CLOSING_MAX = Duration.ofSeconds(3);

    /** The same limit as in the most used web servers. */
    private static final int HEADERS_BYTES_MAX = 8_192;
    private static final int CHUNK_BYTES_MAX = 8_192;

    private StreamSocket() {}

    /** Memory on the heap, where the JDK's TLS reads and writes, and where listeners get their datagrams. */
    static ByteBufAllocator allocator() {
        return new AdaptiveByteBufAllocator(false);
    }

    static void configure(Channel channel, ByteBufAllocator allocator) {
        ChannelConfig config = channel.config();
        config.setAllocator(allocator);
        config.setOption(ChannelOption.TCP_NODELAY, true);
        config.setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, UNSENT_BYTES_MAX);
        config.setOption(EpollChannelOption.TCP_USER_TIMEOUT, Math.toIntExact(UNACKNOWLEDGED_MAX.toMillis()));
        config.setOption(ChannelOption.SO_KEEPALIVE, true);
        config.setOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS);
        config.setOption(EpollChannelOption.TCP_KEEPINTVL, PROBE_SECONDS);
        config.setOption(EpollChannelOption.TCP_KEEPCNT, PROBES_MAX);
        if (!EventLoops.isEpoll()) {
            // A channel of the JDK has ignored the options of epoll.
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), KEEPALIVE_SECONDS);
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), PROBE_SECONDS);
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), PROBES_MAX);
        }
    }

    /** The only protocol over TLS that WebSocket is used with (RFC 6455). */
    static ApplicationProtocolConfig http1() {
        return new ApplicationProtocolConfig(ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT, ApplicationProtocolNames.HTTP_1_1);
    }

    static HttpDecoderConfig httpLimits() {
        return new HttpDecoderConfig().setMaxInitialLineLength(HEADERS_BYTES_MAX).setMaxHeaderSize(HEADERS_BYTES_MAX)
                .setMaxChunkSize(CHUNK_BYTES_MAX);
    }

    /** Sets the time limits of TLS for a connection. */
    static SslHandler secured(SslHandler tls) {
        tls.setHandshakeTimeoutMillis(TLS_PATIENCE.toMillis());
        // Netty would log a warning for every client that does not read; `close` has a limit of its own.
        tls.setCloseNotifyFlushTimeoutMillis(0);
        return tls;
    }

    /** Closes a connection, with a regular end of TLS if the other side reads. Event loop. */
    static void close(Channel channel) {
        var _ = channel.close();
        if (channel.isOpen()) {
            var _ = channel.eventLoop().schedule(() -> {
                // Bypasses TLS, which would wait.
                ChannelHandlerContext first = channel.pipeline().firstContext();
                if (channel.isOpen() && first != null) {
                    var _ = first.close();
                }
            }, CLOSING_MAX.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Puts fragments of a message together: a web server in between may divide it (RFC 6455 section 5.4). */
    static WebSocketFrameAggregator messages() {
        return new WebSocketFrameAggregator(DatagramStream.DATAGRAM_BYTES_MAX);
    }

    /**
     * Makes a connection pass datagrams, after HTTP has granted the WebSocket.
     *
     * @param http     the part of the pipeline that did HTTP; it is removed
     * @param isClient whether this is the side that masks what it sends (RFC 6455 section 5.3)
     */
    static void passDatagrams(Channel channel, CombinedChannelDuplexHandler<?, ?> http, boolean isClient,
            DatagramStream stream) {
        ChannelPipeline pipeline = channel.pipeline();
        pipeline.addLast(new WebSocket13FrameDecoder(WebSocketDecoderConfig.newBuilder().expectMaskedFrames(!isClient)
                .allowExtensions(false).maxFramePayloadLength(DatagramStream.DATAGRAM_BYTES_MAX).build()),
                new WebSocket13FrameEncoder(isClient), messages(), new DatagramReader(stream));
        // The encoder goes first, because the listener may send at once. Removing the decoder passes on what has come
        // behind the last HTTP message.
        http.removeOutboundHandler();
        stream.open(channel);
        if (pipeline.context(http) != null) {
            pipeline.remove(http);
        }
    }
}
