package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;

/** Answers one request of plain HTTP with the address of its site. Thread of the server. */
@SuppressWarnings("FutureReturnValueIgnored")
final class HttpRedirect extends SimpleChannelInboundHandler<HttpRequest> {
    private final Supplier<List<ServedSite>> sites;

    HttpRedirect(Supplier<List<ServedSite>> sites) {
        this.sites = sites;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpRequest request) {
        ProxyHeads.toOriginForm(request);
        ServedSite site = sites
                .get().stream().filter(one -> one.config().has(HttpsSite.Option.REDIRECT)
                        && ProxyHeads.check(request, one) == null && request.uri().startsWith("/"))
                .findFirst().orElse(null);
        FullHttpResponse response;
        if (site == null) {
            response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.NOT_FOUND,
                    Unpooled.copiedBuffer("meshd: This name has no redirect. Type https:// before it.\n",
                            StandardCharsets.US_ASCII));
        } else {
            // Browsers would remember a permanent redirect beyond a change of the port.
            response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.TEMPORARY_REDIRECT);
            response.headers().add("Location",
                    "https://" + HttpsSite.authority(site.host(), site.config().port()) + request.uri());
        }
        response.headers().add("Content-Type", "text/plain")
                .addInt("Content-Length", response.content().readableBytes()).add("Connection", "close");
        context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
