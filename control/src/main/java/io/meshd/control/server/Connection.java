package io.meshd.control.server;

import io.meshd.config.files.MeshdGroup;
import io.meshd.control.ControlError;
import io.meshd.control.ControlException;
import io.meshd.control.ControlException.Code;
import io.meshd.control.ControlProtocol;
import io.meshd.control.ControlRequest;
import io.meshd.control.Json;
import io.meshd.control.LogRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles one client: reads one request line, answers it on a virtual thread, and closes the connection.
 *
 * <p>Runs on the server's event loop, except {@link #work}, {@link #follow} and {@link #watch}, which run on
 * virtual threads. {@link #work} passes its result back to the loop.
 */
final class Connection extends SimpleChannelInboundHandler<ByteBuf> {
    private static final System.Logger LOG = System.getLogger("io.meshd.control");
    // The client may still be writing when the answer has been sent. Closing at once would reset the connection before
    // the client has read the answer.
    private static final Duration FAREWELL_MAX = Duration.ofSeconds(1);
    // After the end of a client's output, Netty reports neither that the client is gone nor that its socket has room.
    private static final Duration PRESENCE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration ROOM_INTERVAL = Duration.ofMillis(5);
    /** Time between the reports to a client that watches: a second in a small mesh, three with 100 peers. */
    private static final long WATCH_MILLIS_MIN = 1_000;
    private static final long WATCH_BYTES_PER_MILLI = 18;

    private final NodeControl node;
    private final Semaphore watchers;
    private final Duration patience;
    private final boolean isOperator;
    private final @Nullable ControlException refusal;
    private @Nullable Future<?> timeout;
    private @Nullable Thread worker;
    private boolean isReload;
    private boolean answered;

    /**
     * Creates the handler for one client.
     *
     * @param watchers   has a permit for each further client that may watch
     * @param patience   time limit for each step
     * @param isOperator whether the client may ask everything, not only what changes nothing
     * @param refusal    the error to send without reading the request; null to handle the request
     */
    Connection(NodeControl node, Semaphore watchers, Duration patience, boolean isOperator,
            @Nullable ControlException refusal) {
        this.node = node;
        this.watchers = watchers;
        this.patience = patience;
        this.isOperator = isOperator;
        this.refusal = refusal;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        if (refusal != null) {
            answer(context, ControlError.of(refusal), () -> {});
            return;
        }
        limit(context, patience, "no request within " + patience.toSeconds() + " s");
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf line) {
        if (answered || worker != null) {
            return;
        }
        ControlRequest request;
        try {
            request = ControlRequest.parse(ByteBufUtil.getBytes(line));
            if (!isOperator && !request.isLook()) {
                throw new ControlException(Code.FORBIDDEN,
                        "members of the group " + MeshdGroup.NAME + " can look, but not do this: use sudo");
            }
        } catch (ControlException e) {
            answer(context, ControlError.of(e), () -> {});
            return;
        }
        if (request instanceof LogRequest log && log.follow()) {
            cancelLimit();
            worker = Thread.ofVirtual().name("log-" + context.channel().id().asShortText())
                    .start(() -> follow(context, log));
            return;
        }
        if (request == ControlRequest.Simple.WATCH) {
            if (!watchers.tryAcquire()) {
                answer(context, ControlError.of(new ControlException(Code.BUSY,
                        "too many programs watch the daemon: end another `meshd web`")), () -> {});
                return;
            }
            cancelLimit();
            context.channel().closeFuture().addListener(_ -> watchers.release());
            worker = Thread.ofVirtual().name("watch-" + context.channel().id().asShortText())
                    .start(() -> watch(context));
            return;
        }
        isReload = request == ControlRequest.Simple.RELOAD;
        Duration time = patience.plus(request.ownTime());
        limit(context, time, "no answer within " + time.toSeconds() + " s");
        worker = Thread.ofVirtual().name("control-" + context.channel().id().asShortText())
                .start(() -> work(context, request));
    }

    private void work(ChannelHandlerContext context, ControlRequest request) {
        Object document;
        try {
            document = node.answer(request);
        } catch (ControlException e) {
            document = ControlError.of(e);
        } catch (InterruptedException _) {
            // The time limit has passed or the client has disconnected, so nobody waits for the answer.
            return;
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.ERROR, "control request failed", e);
            document = ControlError.of(new ControlException(Code.FAILED, "internal error: see the daemon's log"));
        }
        Object result = document;
        Runnable afterwards = request == ControlRequest.Simple.STOP ? node::stop : () -> {};
        context.executor().execute(() -> answer(context, result, afterwards));
    }

    /**
     * Sends lines of the log until the client or the daemon ends. Fetches the next line only when the last one is
     * written, so a slow client delays only itself.
     */
    private void follow(ChannelHandlerContext context, LogRequest request) {
        try (LogFeed feed = node.follow(request)) {
            boolean isRead = true;
            while (isRead) {
                isRead = push(context, Json.lineBytes(feed.next()));
            }
        } catch (ControlException e) {
            context.executor().execute(() -> answer(context, ControlError.of(e), () -> {}));
        } catch (InterruptedException _) {
            // The client has disconnected, or the daemon stops.
        }
    }

    /** Sends reports until the client or the daemon ends. Larger ones come less often, so that they cost no more. */
    private void watch(ChannelHandlerContext context) {
        try {
            while (true) {
                byte[] line = Json.lineBytes(node.answer(ControlRequest.Simple.WATCH));
                if (!push(context, line)) {
                    return;
                }
                TimeUnit.MILLISECONDS.sleep(Math.max(WATCH_MILLIS_MIN, line.length / WATCH_BYTES_PER_MILLI));
            }
        } catch (ControlException e) {
            context.executor().execute(() -> answer(context, ControlError.of(e), () -> {}));
        } catch (InterruptedException _) {
            // The client has disconnected, or the daemon stops.
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.ERROR, "control request failed", e);
            var _ = context.close();
        }
    }

    /** Sends one of many answers, and waits until it is written. Returns false if the client is gone. */
    private static boolean push(ChannelHandlerContext context, byte[] line) throws InterruptedException {
        return context.writeAndFlush(Unpooled.wrappedBuffer(line, new byte[]{'\n'})).await().isSuccess();
    }

    /**
     * Sends the answer and ends the output. Further input from the client is read and ignored. {@code afterwards} runs
     * when the answer is written or the write has failed.
     */
    private void answer(ChannelHandlerContext context, Object document, Runnable afterwards) {
        if (answered) {
            return;
        }
        answered = true;
        byte[] text = (Json.line(document) + "\n").getBytes(StandardCharsets.UTF_8);
        limit(context, patience, "");
        if (((DuplexChannel) context.channel()).isInputShutdown()) {
            sendAndClose(context, ByteBuffer.allocateDirect(text.length).put(text).flip(), afterwards);
            return;
        }
        var _ = context.writeAndFlush(Unpooled.wrappedBuffer(text)).addListener(_ -> {
            limit(context, FAREWELL_MAX, "");
            var _ = ((DuplexChannel) context.channel()).shutdownOutput();
            afterwards.run();
        });
    }

    /**
     * Sends an answer to a client that has ended its output. Netty 4.2 cannot: it has removed the socket from epoll,
     * and fails when it must wait until the socket has room.
     */
    private static void sendAndClose(ChannelHandlerContext context, ByteBuffer rest, Runnable afterwards) {
        if (send(context, rest) && rest.hasRemaining()) {
            var _ = context.executor().schedule(() -> sendAndClose(context, rest, afterwards),
                    ROOM_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            return;
        }
        var _ = context.close();
        afterwards.run();
    }

    /** Sends what the socket has room for. Returns false if the client is gone, even if there is nothing to send. */
    private static boolean send(ChannelHandlerContext context, ByteBuffer rest) {
        // The number of a closed descriptor may already belong to another connection.
        if (!(context.channel() instanceof UnixChannel client) || !client.isOpen()) {
            return false;
        }
        try {
            int sent = ((Socket) client.fd()).send(rest, rest.position(), rest.limit());
            rest.position(rest.position() + sent);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            closeUnlessAwaited(context);
        }
    }

    /**
     * Closes the connection after the end of the client's output, unless the client still waits for an answer. Only an
     * attempt to send shows whether it does or is gone.
     */
    private void closeUnlessAwaited(ChannelHandlerContext context) {
        boolean isDue = (worker != null || answered) && !((DuplexChannel) context.channel()).isOutputShutdown();
        if (isDue && send(context, ByteBuffer.allocateDirect(0))) {
            var _ = context.executor().schedule(() -> closeUnlessAwaited(context), PRESENCE_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
        } else {
            var _ = context.close();
        }
    }

    /**
     * Replaces the time limit. When it passes, the client gets an error, or is disconnected if an answer was already
     * sent.
     */
    private void limit(ChannelHandlerContext context, Duration time, String message) {
        cancelLimit();
        timeout = context.executor().schedule(() -> {
            stopWork();
            if (answered) {
                var _ = context.close();
            } else {
                answer(context, ControlError.of(new ControlException(Code.TIMEOUT, message)), () -> {});
            }
        }, time.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        cancelLimit();
        stopWork();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof TooLongFrameException) {
            answer(context, ControlError.of(new ControlException(Code.MALFORMED,
                    "a request has at most " + ControlProtocol.REQUEST_MAX_BYTES + " bytes")), () -> {});
        } else if (!answered) {
            var _ = context.close();
        }
    }

    private void cancelLimit() {
        Future<?> pending = timeout;
        if (pending != null) {
            pending.cancel(false);
        }
    }

    private void stopWork() {
        Thread running = worker;
        // A reload must be completed, also when nobody waits for its answer: half of it would leave the interface with
        // the old addresses and the node with the new ones.
        if (running != null && !isReload) {
            running.interrupt();
        }
    }
}
