package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2WindowUpdateFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2FrameStream;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamFrame;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.codec.http2.Http2UnknownFrame;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ApplicationProtocolNegotiationHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The connection of one caller to one site, from the end of its handshake on. Thread of the server. */
@SuppressWarnings("FutureReturnValueIgnored")
final class HttpsConnection extends ApplicationProtocolNegotiationHandler {

    private static final int HEAD_BYTES_MAX = 64 << 10;
    private static final int STREAMS_MAX = 100;
    /** An upload can reach 100 Mbit/s with a round trip of 40 ms. */
    private static final int STREAM_WINDOW_BYTES = 512 << 10;
    /** Netty opens a window when half of it is read. So uploads that a service does not read never stop another. */
    private static final int WINDOW_BYTES = 2 * STREAMS_MAX * STREAM_WINDOW_BYTES;

    final ServedSite site;
    private final HttpsServer server;
    private final HttpsServer.Client client;
    private final Map<Http2FrameStream, RequestQueue> streams = new HashMap<>();

    HttpsConnection(HttpsServer server, HttpsServer.Client client, ServedSite site) {
        super(ApplicationProtocolNames.HTTP_1_1);
        this.server = server;
        this.client = client;
        this.site = site;
    }

    static Http2Settings settings() {
        return Http2Settings.defaultSettings().maxConcurrentStreams(STREAMS_MAX).maxHeaderListSize(HEAD_BYTES_MAX)
                .initialWindowSize(STREAM_WINDOW_BYTES);
    }

    static HttpDecoderConfig limits() {
        return new HttpDecoderConfig().setMaxInitialLineLength(HEAD_BYTES_MAX).setMaxHeaderSize(HEAD_BYTES_MAX)
                .setMaxChunkSize(Integer.MAX_VALUE);
    }

    @Override
    protected void configurePipeline(ChannelHandlerContext context, String protocol) {
        if (!protocol.equals(ApplicationProtocolNames.HTTP_2)) {
            context.pipeline().addLast(new HttpResponseEncoder(),
                    new DecodedSizes.CountingDecoder(limits(), this::count),
                    new RequestQueue(this, context.channel()));
            return;
        }
        context.pipeline().addLast(Http2FrameCodecBuilder.forServer().gracefulShutdownTimeoutMillis(0)
                // A gallery cancels hundreds of pictures while it scrolls. The limits of requests bound the work.
                .decoderEnforceMaxRstFramesPerWindow(2_000, 10)
                // Each frame of a refused upload that is still on its way draws a reset.
                .encoderEnforceMaxRstFramesPerWindow(10_000, 10)
                .initialSettings(settings())
                .build(),
                new FrameCounter(), new Http2MultiplexHandler(new ChannelInitializer<Http2StreamChannel>() {
                    @Override
                    protected void initChannel(Http2StreamChannel stream) {
                        RequestQueue queue = new RequestQueue(HttpsConnection.this, stream);
                        streams.put(stream.stream(), queue);
                        stream.closeFuture().addListener(_ -> streams.remove(stream.stream()));
                        stream.pipeline().addLast(new Http2StreamFrameToHttpObjectCodec(true), queue);
                        context.channel().closeFuture().addListener(closing(stream));
                    }
                }), new ChannelInboundHandlerAdapter() {
                    @Override
                    public void exceptionCaught(ChannelHandlerContext last, Throwable cause) {
                        last.close();
                    }
                });
        context.channel().writeAndFlush(new DefaultHttp2WindowUpdateFrame(WINDOW_BYTES));
    }

    /** Netty queues the frames of a stream that does not read. Its window bounds their bytes, but not their number. */
    private final class FrameCounter extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            RequestQueue queue = message instanceof Http2StreamFrame frame ? streams.get(frame.stream()) : null;
            if (queue != null && message instanceof Http2DataFrame) {
                queue.expectFrame();
            }
            if (message instanceof Http2UnknownFrame) {
                ReferenceCountUtil.release(message);
            } else {
                context.fireChannelRead(message);
            }
        }
    }

    void count(long objectBytes) {
        client.count(objectBytes);
    }

    /** Netty keeps a stream with unread frames open beyond its connection. */
    private static ChannelFutureListener closing(Channel stream) {
        ChannelFutureListener listener = _ -> stream.close();
        stream.closeFuture().addListener(_ -> stream.parent().closeFuture().removeListener(listener));
        return listener;
    }

    /** Netty would log each client that does not trust the root. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }

    Callers.Caller caller() {
        return client.isContainer ? Callers.Caller.unnamed(client.address) : server.callers().at(client.address);
    }

    /** Counts a request until it has {@link #ended}, unless it is refused. */
    ProxyHeads.@Nullable Refusal admit(ProxyExchange exchange) {
        if (client.isContainer && !site.config().has(HttpsSite.Option.CONTAINERS)) {
            return new ProxyHeads.Refusal(HttpResponseStatus.FORBIDDEN,
                    "To admit the containers of this host, expose " + site.config().name() + " with --containers.");
        }
        if (!client.isContainer && !server.callers().allows(client.address, site.config())) {
            return new ProxyHeads.Refusal(HttpResponseStatus.FORBIDDEN, "No rule of the mesh lets "
                    + Objects.requireNonNullElse(caller().name(), client.address.toString()) + " reach "
                    + site.config().name() + ".");
        }
        if (!server.hasRoom(client.address)) {
            return new ProxyHeads.Refusal(HttpResponseStatus.SERVICE_UNAVAILABLE, "Too many requests are open.");
        }
        client.exchanges.add(exchange);
        client.idleRounds = 0;
        return null;
    }

    void serviceFailed() {
        server.services.failed(site.config());
    }

    void ended(ProxyExchange exchange) {
        client.exchanges.remove(exchange);
    }

    void connect(Consumer<Channel> onSuccess, Consumer<String> onFailure) {
        server.connect(site, client, onSuccess, onFailure);
    }
}
