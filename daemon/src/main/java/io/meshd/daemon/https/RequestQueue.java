package io.meshd.daemon.https;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Takes the requests of one connection of HTTP/1.1, or of one stream of HTTP/2, and serves them in turn. It reads only while
 * nothing waits, so a slow service slows its caller down. Thread of the server.
 */
final class RequestQueue extends ChannelInboundHandlerAdapter {

    private final HttpsConnection connection;
    private final Channel channel;
    private final Queue<Object> waiting = new ArrayDeque<>();
    private @Nullable ProxyExchange exchange;
    private boolean isDraining;
    /** Frames that wait in Netty. */
    private int expected;
    private long waitingBytes;
    private long headBytes;
    private long countedBytes;

    RequestQueue(HttpsConnection connection, Channel channel) {
        this.connection = connection;
        this.channel = channel;
    }

    void expectFrame() {
        expected++;
        count();
    }

    private void count() {
        long now = channel.isActive() ? (long) expected * DecodedSizes.PART_BYTES + waitingBytes + headBytes : 0;
        connection.count(now - countedBytes);
        countedBytes = now;
    }

    private void add(Object message) {
        waiting.add(message);
        waitingBytes += DecodedSizes.of(message);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        expected = Math.max(0, expected - 1);
        add(message);
        if (message instanceof FullHttpRequest whole) {
            add(new DefaultLastHttpContent(whole.content().retain()));
        }
        drain();
    }

    /** Passes on what can be taken now. A write may call this again. */
    private void drain() {
        if (isDraining) {
            return;
        }
        isDraining = true;
        while (channel.isActive() && !waiting.isEmpty()
                && (exchange == null || exchange.isOver() || exchange.takesMore())) {
            Object message = waiting.remove();
            long bytes = DecodedSizes.of(message);
            waitingBytes -= bytes;
            if (exchange != null && !exchange.isOver()) {
                exchange.pass(message);
                continue;
            }
            try {
                if (message instanceof HttpRequest request) {
                    headBytes = bytes;
                    exchange = new ProxyExchange(connection, channel, request, this::drain);
                    exchange.begin();
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }
        isDraining = false;
        count();
        channel.config().setAutoRead(waiting.isEmpty());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.followCaller();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        // A stream with unread frames would stay open.
        if (event instanceof Http2ResetFrame) {
            var _ = context.close();
        }
        context.fireUserEventTriggered(event);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (exchange != null) {
            exchange.callerLeft(waiting);
        }
        waiting.forEach(ReferenceCountUtil::release);
        waiting.clear();
        count();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }
}
