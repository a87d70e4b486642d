package io.meshd.operator.web;

import io.meshd.config.files.FileException;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Handles one connection: reads one request, checks who sent it, and answers it on a virtual thread. */
final class PageExchange extends SimpleChannelInboundHandler<FullHttpRequest> {
    private static final Duration REQUEST_MAX = Duration.ofSeconds(10);
    /** For the slowest command, and a slow reader. */
    private static final Duration ANSWER_MAX = Duration.ofSeconds(90);
    private static final String API = "/api/";

    private final Audience audience;
    private final ReportFeed feed;
    private final PageApi api;
    private @Nullable Future<?> timeout;
    private boolean isAsked;

    PageExchange(Audience audience, ReportFeed feed, PageApi api) {
        this.audience = audience;
        this.feed = feed;
        this.api = api;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        limit(context, REQUEST_MAX);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        limit(context, null);
    }

    private void limit(ChannelHandlerContext context, @Nullable Duration time) {
        if (timeout != null) {
            timeout.cancel(false);
        }
        timeout = time == null
                ? null
                : context.executor().schedule(() -> {
                    var _ = context.close();
                }, time.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest message) {
        if (isAsked) {
            return;
        }
        isAsked = true;
        limit(context, ANSWER_MAX);
        SocketChannel client = (SocketChannel) context.channel();
        try {
            PageRequest request = PageRequest.of(message, client.remoteAddress(), client.localAddress());
            Thread.ofVirtual().name("web-request").start(() -> work(context, request));
        } catch (IllegalArgumentException _) {
            refuse(context, new PageRefusal(HttpResponseStatus.BAD_REQUEST, "The request is malformed."));
        }
    }

    private void work(ChannelHandlerContext context, PageRequest request) {
        try {
            if (!audience.isAddressed(request)) {
                throw new PageRefusal(HttpResponseStatus.MISDIRECTED_REQUEST,
                        "Open the address that `meshd web` has printed, not another name for it.");
            }
            if (!request.path().startsWith(API)) {
                send(context, PageFiles.at(request.path()).response(HttpResponseStatus.OK));
            } else if (request.isCrossOrigin()) {
                throw new PageRefusal(HttpResponseStatus.FORBIDDEN, "Other sites may not ask.");
            } else if (request.path().equals(API + "watch")) {
                audience.admit(request);
                context.executor().execute(() -> watch(context));
            } else {
                send(context, api.answer(request.path().substring(API.length()), request, audience)
                        .response(HttpResponseStatus.OK));
            }
        } catch (PageRefusal e) {
            refuse(context, e);
        } catch (IOException e) {
            refuse(context, new PageRefusal(HttpResponseStatus.SERVICE_UNAVAILABLE, FileException.line(e)));
        } catch (RuntimeException e) {
            refuse(context, new PageRefusal(HttpResponseStatus.INTERNAL_SERVER_ERROR,
                    "internal error, please report it: " + e));
        }
    }

    /** Sends server-sent events until the connection ends. */
    private void watch(ChannelHandlerContext context) {
        limit(context, null);
        HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        PageAnswer.headers(response, "text/event-stream");
        var _ = context.writeAndFlush(response);
        feed.add(context.channel());
    }

    private static void refuse(ChannelHandlerContext context, PageRefusal refusal) {
        send(context, new PageAnswer("text/plain; charset=utf-8",
                StandardCharsets.UTF_8.encode(String.valueOf(refusal.getMessage()))).response(refusal.status()));
    }

    private static void send(ChannelHandlerContext context, FullHttpResponse response) {
        var _ = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }
}
