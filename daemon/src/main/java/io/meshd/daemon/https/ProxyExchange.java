package io.meshd.daemon.https;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One request with its response, which may flow at the same time. It handles what the service sends. Thread of the
 * server.
 */
@SuppressWarnings("FutureReturnValueIgnored")
@ChannelHandler.Sharable
final class ProxyExchange extends ChannelInboundHandlerAdapter {

    /** A reset would destroy an early answer, so the rest of an unwanted request is read for this long. */
    private static final long LINGER_SECONDS = 5;
    /** For a service to read the end of a request whose caller has left. */
    private static final long REST_SECONDS = 120;

    private final HttpsConnection connection;
    private final Channel caller;
    private final HttpRequest request;
    private final Runnable onProgress;

    private Response response = Response.AWAITED;
    private @Nullable Channel service;
    /** What to send if the service answers 502; see {@link ProxyHeads#untranslated}. */
    private @Nullable HttpRequest secondTry;
    /** The last write to the caller. */
    private ChannelFuture written;
    private boolean isRequestWhole;
    private boolean keepsCaller;
    private boolean isClosed;

    private enum Response {
        AWAITED, BEGUN, ENDED, UPGRADED
    }

    ProxyExchange(HttpsConnection connection, Channel caller, HttpRequest request, Runnable onProgress) {
        this.connection = connection;
        this.caller = caller;
        this.request = request;
        this.onProgress = onProgress;
        this.written = caller.newSucceededFuture();
    }

    void begin() {
        ProxyHeads.toOriginForm(request);
        ProxyHeads.Refusal refusal = ProxyHeads.check(request, connection.site);
        refusal = refusal == null ? connection.admit(this) : refusal;
        if (refusal == null) {
            HttpRequest head = ProxyHeads.forService(request, connection.site.config(), connection.caller());
            secondTry = ProxyHeads.untranslated(request, head);
            send(head);
        } else {
            fail(refusal.status(), refusal.text());
        }
    }

    private void send(HttpRequest head) {
        connection.connect(channel -> connected(channel, head),
                problem -> fail(HttpResponseStatus.BAD_GATEWAY, problem));
    }

    private void sendAgain(Channel former, HttpRequest head) {
        secondTry = null;
        service = null;
        former.pipeline().remove(this).close();
        send(head);
    }

    private void connected(Channel channel, HttpRequest head) {
        if (isClosed) {
            channel.close();
            return;
        }
        service = channel;
        // A write fails if the service has answered early and closed. That answer must still be read.
        channel.config().setAutoClose(false);
        channel.pipeline().addLast(this);
        channel.writeAndFlush(head);
        if (isRequestWhole) {
            channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
        }
        followCaller();
        onProgress.run();
    }

    /** Whether the next request of this connection may begin. */
    boolean isOver() {
        return isClosed && keepsCaller;
    }

    boolean takesMore() {
        return isClosed
                || (service != null && service.isWritable() && (!isRequestWhole || response == Response.UPGRADED));
    }

    boolean isStalled() {
        return !caller.isWritable() || (service != null && !service.isWritable());
    }

    /** Takes a part of the request, or bytes of a WebSocket. */
    void pass(Object message) {
        if (message instanceof HttpContent part && part.content().isReadable()) {
            secondTry = null;
        }
        if (message instanceof HttpContent part && part.decoderResult().isFailure()) {
            fail(HttpResponseStatus.BAD_REQUEST, "The request is malformed.");
        }
        if (isClosed || service == null) {
            isRequestWhole |= message instanceof LastHttpContent;
            ReferenceCountUtil.release(message);
        } else if (message instanceof LastHttpContent last) {
            isRequestWhole = true;
            // Without trailers, which some services add to the headers.
            service.writeAndFlush(new DefaultLastHttpContent(last.content())).addListener(_ -> finishIfWhole());
        } else {
            service.writeAndFlush(message);
        }
    }

    void followCaller() {
        if (service != null) {
            service.config().setAutoRead(caller.isWritable() || response == Response.ENDED);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        try {
            if (!isClosed && response != Response.ENDED) {
                take(message);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void take(Object message) {
        switch (message) {
            case HttpObject part when part.decoderResult().isFailure() -> failOfService();
            case HttpResponse head -> respond(head);
            case HttpContent part when response == Response.BEGUN -> {
                written = caller.write(part.retain());
                if (part instanceof LastHttpContent) {
                    endResponse();
                }
            }
            case ByteBuf bytes when response == Response.UPGRADED -> written = caller.write(bytes.retain());
            default -> {}
        }
    }

    private void endResponse() {
        response = Response.ENDED;
        followCaller();
        finishIfWhole();
    }

    private void respond(HttpResponse head) {
        if (secondTry != null && isRequestWhole && head.status().equals(HttpResponseStatus.BAD_GATEWAY)) {
            sendAgain(Objects.requireNonNull(service), secondTry);
            return;
        }
        HttpResponse passed = ProxyHeads.forCaller(head, connection.site.config(),
                request.headers().get(HttpHeaderNames.HOST));
        if (head.status().codeClass() == HttpStatusClass.SERVER_ERROR) {
            connection.serviceFailed();
        }
        boolean knowsChunks = request.protocolVersion().minorVersion() > 0;
        if (head.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS)) {
            if (isStream() || service instanceof Http2StreamChannel || !isRequestWhole
                    || !ProxyHeads.isWebSocket(request) || !ProxyHeads.isWebSocket(head)
                    || !head.headers().contains(HttpHeaderNames.SEC_WEBSOCKET_ACCEPT)) {
                failOfService();
            } else {
                upgrade(passed);
            }
        } else if (head.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
            response = Response.BEGUN;
            boolean hasBody = !isHead() && !head.status().equals(HttpResponseStatus.NOT_MODIFIED);
            if (hasBody && knowsChunks && !HttpUtil.isContentLengthSet(passed)) {
                HttpUtil.setTransferEncodingChunked(passed, true);
            }
            keepsCaller = knowsChunks && isRequestWhole && HttpUtil.isKeepAlive(request);
            HttpUtil.setKeepAlive(passed, keepsCaller);
            written = caller.write(passed);
            if (passed instanceof FullHttpResponse) {
                endResponse();
            }
        } else if (knowsChunks) {
            written = caller.write(passed);
        }
    }

    private void upgrade(HttpResponse head) {
        response = Response.UPGRADED;
        written = caller.write(head);
        Objects.requireNonNull(service).pipeline().get(HttpClientCodec.class).removeOutboundHandler();
        caller.pipeline().remove(HttpResponseEncoder.class);
        caller.pipeline().remove(HttpRequestDecoder.class);
        onProgress.run();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        caller.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        onProgress.run();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        failOfService();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        failOfService();
    }

    private void reportIfUnanswered() {
        if (!isClosed && response == Response.AWAITED) {
            connection.serviceFailed();
        }
    }

    private void failOfService() {
        reportIfUnanswered();
        fail(HttpResponseStatus.BAD_GATEWAY,
                "The service at " + connection.site.config().target()
                        + " closed the connection, or its answer is not valid HTTP. See `meshd status` on its host.");
    }

    /** Answers with an error. A response that has begun is cut off, so that the caller does not take it for whole. */
    private void fail(HttpResponseStatus status, String text) {
        if (isClosed) {
            return;
        }
        keepsCaller &= response == Response.ENDED;
        if (response == Response.AWAITED) {
            HttpResponse error = ProxyHeads.error(request, status, text);
            response = Response.ENDED;
            written = caller.write(error);
        }
        finish();
    }

    private void finishIfWhole() {
        if (!isClosed && isRequestWhole && response == Response.ENDED) {
            finish();
        }
    }

    private void finish() {
        close();
        caller.flush();
        if (!keepsCaller) {
            // By then, the queue has passed on what it has of the request.
            written.addListener(_ -> caller.eventLoop().execute(this::endCaller));
        }
        onProgress.run();
    }

    private void endCaller() {
        if (response != Response.ENDED || isRequestWhole) {
            caller.close();
            return;
        }
        Future<?> linger = caller.eventLoop().schedule(
                () -> isStream()
                        ? caller.writeAndFlush(new DefaultHttp2ResetFrame(Http2Error.NO_ERROR))
                        : caller.close(),
                LINGER_SECONDS, TimeUnit.SECONDS);
        caller.closeFuture().addListener(_ -> linger.cancel(false));
    }

    /** After an early answer, a caller leaves as soon as it has sent all. The service must still get {@code rest}. */
    void callerLeft(Queue<Object> rest) {
        reportIfUnanswered();
        Channel open = service;
        if (isClosed || open == null || response != Response.ENDED
                || !(isRequestWhole || rest.stream().anyMatch(LastHttpContent.class::isInstance))) {
            close();
            return;
        }
        Future<?> deadline = open.eventLoop().schedule(this::close, REST_SECONDS, TimeUnit.SECONDS);
        open.closeFuture().addListener(_ -> deadline.cancel(false));
        while (!isRequestWhole) {
            pass(rest.remove());
        }
    }

    /** Ends the connection to the service. That of the caller is not idle until it has taken the response. */
    private void close() {
        isClosed = true;
        written.addListener(_ -> connection.ended(this));
        if (service != null) {
            if (service.isActive() && !service.isWritable()) {
                // The kernel would keep the broken request for as long as the service does not read.
                service.config().setOption(ChannelOption.SO_LINGER, 0);
            }
            service.close();
        }
    }

    private boolean isHead() {
        return request.method().equals(HttpMethod.HEAD);
    }

    private boolean isStream() {
        return caller instanceof Http2StreamChannel;
    }
}
