package io.meshd.daemon.lan;

import io.meshd.nat.mapping.HttpAnswer;
import io.meshd.nat.mapping.HttpCall;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/**
 * Decodes the response of a router as its bytes arrive. Routers send wrong lengths, so the body is what came until the
 * connection ended. The XML in it shows whether it is complete.
 */
final class RouterResponse implements AutoCloseable {
    private final EmbeddedChannel decoder = new EmbeddedChannel(
            new HttpResponseDecoder(new HttpDecoderConfig().setStrictLineParsing(false)
                    .setAllowDuplicateContentLengths(true).setValidateHeaders(false)));
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private int status = HttpAnswer.FAILED;
    private boolean complete;

    /** Adds received bytes. */
    void add(byte[] bytes) throws IOException {
        decoder.writeInbound(Unpooled.wrappedBuffer(bytes));
        take();
    }

    /** Must be called when the connection has ended. */
    void end() throws IOException {
        decoder.finish();
        take();
        if (!complete && body.size() == 0) {
            throw new IOException("cut off before its body");
        }
    }

    private void take() throws IOException {
        for (HttpObject part = decoder.readInbound(); part != null; part = decoder.readInbound()) {
            try {
                take(part);
            } finally {
                ReferenceCountUtil.release(part);
            }
        }
    }

    private void take(HttpObject part) throws IOException {
        if (part.decoderResult().isFailure()) {
            throw new IOException("no HTTP: " + part.decoderResult().cause().getMessage());
        }
        if (part instanceof HttpResponse response) {
            // "100 Continue" is not the final answer.
            boolean isFinal = response.status().codeClass() != HttpStatusClass.INFORMATIONAL;
            status = isFinal ? response.status().code() : HttpAnswer.FAILED;
        }
        if (status != HttpAnswer.FAILED && part instanceof HttpContent content) {
            if (body.size() + content.content().readableBytes() > HttpCall.ANSWER_BYTES_MAX) {
                throw new IOException("too long");
            }
            content.content().readBytes(body, content.content().readableBytes());
            complete |= part instanceof LastHttpContent;
        }
    }

    boolean isComplete() {
        return complete;
    }

    /** Its status; {@link HttpAnswer#FAILED} when there is none. */
    int status() {
        return status;
    }

    byte[] body() {
        return body.toByteArray();
    }

    @Override
    public void close() {
        decoder.finishAndReleaseAll();
    }
}
