package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.net.ProtocolException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends one request of a {@link SiteTrial}, and waits for the head of its response. */
@SuppressWarnings("FutureReturnValueIgnored")
final class TrialRequest extends SimpleChannelInboundHandler<HttpObject> {
    private static final long PATIENCE_SECONDS = 5;

    private final CompletableFuture<HttpResponse> head = new CompletableFuture<>();

    /** Has a response, or the reason why there is none. */
    record Answer(@Nullable HttpResponse response, @Nullable Throwable failure) {
        /** 0 without a response. */
        int status() {
            return response == null ? 0 : response.status().code();
        }

        String header(CharSequence name) {
            return response == null ? "" : response.headers().get(name, "");
        }
    }

    private TrialRequest() {}

    /** A service of gRPC has no page to ask for, so its handshake counts as 200. */
    static Answer send(ServiceConnector connector, HttpsSite site, HttpRequest request) {
        TrialRequest trial = new TrialRequest();
        Future<Channel> made = connector.connect(site, request.headers().get(HttpHeaderNames.HOST));
        made.addListener(_ -> {
            if (!made.isSuccess()) {
                trial.head.completeExceptionally(made.cause());
                return;
            }
            Channel channel = made.getNow();
            if (site.target().scheme().isHttp2()) {
                trial.head.complete(new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));
                channel.close();
                return;
            }
            channel.pipeline().addLast(trial).write(request);
            channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
            channel.config().setAutoRead(true);
            // The body is read too, or the service would log a broken connection.
            channel.eventLoop().schedule(() -> channel.close(), PATIENCE_SECONDS + 1, TimeUnit.SECONDS);
        });
        return trial.head.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).handle(Answer::new).join();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (part.decoderResult().isFailure() || (part instanceof LastHttpContent && head.isDone())) {
            context.close();
        } else if (part instanceof HttpResponse response
                && response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
            head.complete(response);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        head.completeExceptionally(new ProtocolException("it does not answer with HTTP"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }
}
