package io.meshd.daemon.stream;

import io.meshd.config.HttpsUrl;
import io.meshd.config.ProxySetting;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.netio.EventLoops;
import io.meshd.netio.HttpConnect;
import io.meshd.netio.dns.HostResolver;
import io.meshd.netio.dns.Nat64Prefix;
import io.meshd.netio.netlink.SourceAddress;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.EOFException;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Opens one stream in steps: look the name up, connect, ask the proxy for a tunnel if there is one, start TLS, ask for
 * a WebSocket. Event loop of the stream.
 */
final class StreamOpening {
    /** For all steps together. Each takes a few round trips; a name server or a proxy may be slow. */
    private static final Duration OPENING_MAX = Duration.ofSeconds(20);
    /** When TCP has lost three packets, another address is worth more than a fourth attempt. */
    private static final Duration CONNECTING_MAX = Duration.ofSeconds(4);
    /** More would not be reached within {@link #OPENING_MAX}. */
    private static final int ADDRESSES_MAX = 4;
    /** SOL_SOCKET and SO_MARK of socket(7). */
    private static final ChannelOption<Integer> MARK = new IntegerUnixChannelOption("SO_MARK", 1, 36);

    private final DatagramStream stream;
    private final HttpsUrl url;
    private final RelayProof proof;
    private final @Nullable ProxySetting proxy;
    private final StreamClient client;
    /** The host at the other end of the TCP connection, and its name in messages. */
    private final HostPort next;
    private final String nextName;

    StreamOpening(DatagramStream stream, HttpsUrl url, RelayProof proof, @Nullable ProxySetting proxy,
            StreamClient client) {
        this.stream = stream;
        this.url = url;
        this.proof = proof;
        this.proxy = proxy;
        this.client = client;
        this.next = proxy == null ? url.address() : proxy.address();
        this.nextName = proxy == null ? url.hostHeader() : "the proxy " + next;
    }

    /** Any thread. */
    void begin() {
        boolean _ = stream.execute(this::resolve);
    }

    private void resolve() {
        var _ = stream.loop().schedule(() -> {
            if (!stream.isOpen()) {
                stream.end(url.hostHeader() + " does not answer within " + OPENING_MAX.toSeconds() + " s");
            }
        }, OPENING_MAX.toMillis(), TimeUnit.MILLISECONDS);
        IpAddress address = next.address();
        if (address != null) {
            connect(List.of(address.toInetAddress()));
            return;
        }
        var _ = client.names.addresses(next.host()).whenComplete((found, failure) -> stream.execute(() -> {
            if (failure != null) {
                stream.end("cannot resolve " + next.host() + ": " + HostResolver.reason(failure));
            } else {
                connect(found.subList(0, Math.min(found.size(), ADDRESSES_MAX)));
            }
        }));
    }

    /** Tries one address after the other. */
    private void connect(List<InetAddress> addresses) {
        if (stream.isEnded()) {
            return;
        }
        if (addresses.isEmpty()) {
            stream.end("cannot resolve " + next.host() + ": it has no address");
            return;
        }
        if (SourceAddress.isAmong(client.avoided, addresses.getFirst())) {
            if (addresses.size() > 1) {
                connect(addresses.subList(1, addresses.size()));
            } else {
                stream.end("the route to " + nextName + " leads into the mesh itself");
            }
            return;
        }
        var _ = new Bootstrap().group(stream.loop()).channelFactory(this::socket).disableResolver()
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(CONNECTING_MAX.toMillis()))
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        prepare(channel);
                    }
                }).connect(new InetSocketAddress(addresses.getFirst(), next.port())).addListener(connected -> {
                    if (connected.isSuccess()) {
                        return;
                    }
                    String problem = "cannot connect to " + nextName + ": " + FailureText.of(connected.cause());
                    if (addresses.size() > 1) {
                        connect(addresses.subList(1, addresses.size()));
                    } else if (connected.cause() instanceof NoRouteToHostException && next.address() != null
                            && addresses.getFirst() instanceof Inet4Address inner) {
                        connectByNat64(inner, problem);
                    } else {
                        stream.end(problem);
                    }
                });
    }

    /** Tries an address that was given as IPv4 in a network that may have only IPv6 and a NAT64. */
    private void connectByNat64(Inet4Address inner, String problem) {
        var _ = client.names.addresses(Nat64Prefix.NAME).whenComplete((found, failure) -> stream.execute(() -> {
            Nat64Prefix prefix = failure == null ? Nat64Prefix.in(found) : null;
            if (prefix == null) {
                stream.end(problem);
            } else {
                connect(List.of(prefix.toV6(inner)));
            }
        }));
    }

    private Channel socket() {
        Channel channel = EventLoops.newTcpChannel();
        if (client.mark != 0) {
            try {
                channel.config().setOption(MARK, client.mark);
            } catch (ChannelException _) {
                // An ordinary user has no right to set the mark, and no route that the mark would bypass.
                return channel;
            }
        }
        return channel;
    }

    private void prepare(Channel channel) {
        StreamSocket.configure(channel, client.allocator);
        stream.use(channel);
        channel.pipeline().addLast(proxy == null ? new TlsStep() : new ProxyStep(proxy));
    }

    /** Starts TLS as soon as TCP has connected. */
    private final class TlsStep extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            beginTls(context.channel());
            context.pipeline().remove(this);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            FailureText.logDefect(cause);
            stream.end("no connection with " + nextName + ": " + FailureText.of(cause));
        }
    }

    private void beginTls(Channel channel) {
        HostPort address = url.address();
        SslHandler secure = StreamSocket
                .secured(client.tls().newHandler(channel.alloc(), address.host(), address.port()));
        if (address.address() == null) {
            SSLParameters parameters = secure.engine().getSSLParameters();
            // By default, the JDK sends no host name without a dot. Given as bytes, the name may have underscores.
            parameters.setServerNames(
                    List.of(new SNIHostName(address.host().getBytes(StandardCharsets.US_ASCII))));
            secure.engine().setSSLParameters(parameters);
        }
        HttpClientCodec http = codec();
        channel.pipeline().addLast(secure, http, new UpgradeStep(http));
    }

    private static HttpClientCodec codec() {
        return new HttpClientCodec(StreamSocket.httpLimits(), false, false);
    }

    /** Asks a proxy for a tunnel to the relay. */
    private final class ProxyStep extends ByteToMessageDecoder {
        /** An answer is read from its beginning whenever more has arrived, so it must be short. */
        private static final int ANSWER_BYTES_MAX = 8 << 10;

        private final ProxySetting asked;

        ProxyStep(ProxySetting asked) {
            this.asked = asked;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            var _ = context
                    .writeAndFlush(Unpooled.wrappedBuffer(HttpConnect.request(url.address(), asked.authorization(),
                            "User-Agent: " + WebSocketUpgrade.USER_AGENT, "Proxy-Connection: keep-alive").bytes()));
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf arrived, List<Object> unused) {
            String refusal;
            try {
                refusal = refusal(HttpConnect.read(new ByteBufInputStream(arrived.duplicate(),
                        Math.min(arrived.readableBytes(), ANSWER_BYTES_MAX))));
            } catch (IOException e) {
                if (e instanceof EOFException && arrived.readableBytes() <= ANSWER_BYTES_MAX) {
                    return;
                }
                refusal = "does not speak HTTP as expected";
            }
            // In TLS, the client speaks first.
            arrived.skipBytes(arrived.readableBytes());
            if (refusal == null) {
                context.pipeline().remove(this);
                beginTls(context.channel());
            } else {
                stream.end(nextName + " " + refusal);
            }
        }

        private @Nullable String refusal(HttpConnect.Answer answer) {
            HttpResponseStatus status = HttpResponseStatus.valueOf(answer.status());
            if (answer.isGranted()) {
                return null;
            } else if (!status.equals(HttpResponseStatus.PROXY_AUTHENTICATION_REQUIRED)) {
                return "refuses a connection to " + url.address() + " (HTTP " + status + ")";
            } else if (!answer.takesPasswords()) {
                return "needs another login than user and password (HTTP Basic)";
            }
            return asked.authorization() == null ? "needs a user and a password" : "refuses this user or password";
        }

        @Override
        protected void decodeLast(ChannelHandlerContext context, ByteBuf arrived, List<Object> unused) {
            stream.end(nextName + " has closed the connection");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            FailureText.logDefect(cause);
            stream.end("no connection with " + nextName + ": " + FailureText.of(cause));
        }
    }

    /** Asks the relay for a WebSocket as soon as TLS is established. */
    private final class UpgradeStep extends SimpleChannelInboundHandler<HttpObject> {
        private final HttpClientCodec http;
        private final String key;
        private boolean isGranted;

        UpgradeStep(HttpClientCodec http) {
            this.http = http;
            byte[] random = new byte[RelayProof.RANDOM_BYTES];
            new SecureRandom().nextBytes(random);
            key = proof.make(random);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshake) {
                if (handshake.isSuccess()) {
                    var _ = context.writeAndFlush(WebSocketUpgrade.request(url, key));
                } else {
                    exceptionCaught(context, handshake.cause());
                }
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
            if (part.decoderResult().isFailure()) {
                stream.end(url.hostHeader() + " does not speak HTTP as expected");
            } else if (part instanceof HttpResponse response && !isInterim(response.status())) {
                isGranted = WebSocketUpgrade.isGranted(response, key);
                if (!isGranted) {
                    stream.end(
                            url.hostHeader() + " is not this relay's web server, or does not forward WebSocket (HTTP "
                                    + HttpResponseStatus.valueOf(response.status().code()) + ")");
                }
            }
            if (isGranted && part instanceof LastHttpContent) {
                isGranted = false;
                StreamSocket.passDatagrams(context.channel(), http, true, stream);
                if (!context.isRemoved()) {
                    context.pipeline().remove(this);
                }
            }
        }

        /** Interim responses may come before the final one (RFC 9110 section 15.2). */
        private static boolean isInterim(HttpResponseStatus status) {
            return status.codeClass() == HttpStatusClass.INFORMATIONAL
                    && !status.equals(HttpResponseStatus.SWITCHING_PROTOCOLS);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            stream.end(url.hostHeader() + " has closed the connection");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            FailureText.logDefect(cause);
            stream.end("no connection with " + url.hostHeader() + ": " + FailureText.of(cause));
        }
    }
}
