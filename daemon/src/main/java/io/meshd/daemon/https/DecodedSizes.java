package io.meshd.daemon.https;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.List;
import java.util.function.LongConsumer;

/** Estimates the heap that decoded requests take outside Netty's buffers. */
final class DecodedSizes {
    /** A header field, a chunk or a frame without its content. */
    static final int PART_BYTES = 100;
    private static final int REQUEST_BYTES = 2_000;

    private DecodedSizes() {}

    static long of(Object message) {
        return switch (message) {
            case HttpRequest request -> REQUEST_BYTES + request.uri().length() + ofFields(request.headers());
            case LastHttpContent last -> PART_BYTES + ofFields(last.trailingHeaders());
            default -> PART_BYTES;
        };
    }

    private static long ofFields(HttpHeaders headers) {
        return headers.entries().stream().mapToLong(one -> PART_BYTES + one.getKey().length() + one.getValue().length())
                .sum();
    }

    /** Counts the largest head of a connection, also an unfinished one. Netty keeps the room for its longest line. */
    static final class CountingDecoder extends HttpRequestDecoder {
        private final LongConsumer count;
        private long present;
        private long largest;

        CountingDecoder(HttpDecoderConfig limits, LongConsumer count) {
            super(limits);
            this.count = count;
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
            int first = in.readerIndex();
            super.decode(context, in, out);
            if (out.isEmpty() || out.getFirst() instanceof HttpRequest) {
                for (int at = first; at < in.readerIndex(); at++) {
                    present += in.getByte(at) == '\n' ? PART_BYTES : 2;
                }
                count.accept(Math.max(0, present - largest));
                largest = Math.max(largest, present);
            }
            present = out.isEmpty() ? present : 0;
        }
    }
}
