package io.meshd.daemon.https;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.HttpsSite;
import io.meshd.config.ports.PortForward;
import io.meshd.daemon.proxy.Visitor;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Ends TLS for the sites of this host. It listens on loopback behind exposed ports, so it is the same with an interface and
 * in user space. It has one thread, and one other thread at a time may call its methods.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class HttpsServer implements AutoCloseable {

    /** Connections and requests together. One caller gets a quarter. */
    private static final int OPEN_MAX = 4_096;
    /** Beyond this, the caller with most stalled transfers loses their connections. */
    private static final long BUFFER_BYTES_MAX = 96L << 20;
    /** The same for decoded headers and frames, which can take forty times their size on the wire. */
    private static final long OBJECT_BYTES_MAX = 48L << 20;
    private static final int HELLO_BYTES_MAX = 16 << 10;
    private static final long HELLO_MILLIS_MAX = 30_000;
    /** The request that has woken this host comes before the log and the certificates are read. It waits this long. */
    private static final long START_NANOS = 25_000_000_000L;
    private static final long LOOK_MILLIS = 100;
    private static final long ROUND_SECONDS = 30;
    private static final int IDLE_ROUNDS_MAX = 4;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1,
            new DefaultThreadFactory("meshd-https", true), NioIoHandler.newFactory());
    /** One arena of each kind, with chunks of 1 MiB. */
    private final PooledByteBufAllocator buffers = new PooledByteBufAllocator(true, 1, 1, 8_192, 7, 0, 0, false);
    private final ServiceConnector connector = new ServiceConnector(loop, buffers, this::isOwnPort);
    final Services services;
    private final Function<InetSocketAddress, @Nullable Visitor> peers;
    private final Consumer<String> warnings;
    /** By their ports in the mesh. */
    private final Map<Integer, Channel> listeners = new TreeMap<>();
    private final Set<Client> clients = new HashSet<>();
    private volatile List<ServedSite> sites = List.of();
    private volatile List<HttpsSite> configured = List.of();
    private volatile Callers callers;
    private final long startedNanos = System.nanoTime();
    private long allObjectBytes;
    /** Closed connections return their buffers in later tasks. Until then, nobody else must pay for them. */
    private boolean isFreeing;

    /** What the daemon knows about the services. Called on the server's thread. */
    interface Services {
        /** Whether requests should wait, because the host has just started and the service has not answered yet. */
        boolean isStarting(HttpsSite site);

        /** A request has got no answer, or a server error. */
        void failed(HttpsSite site);
    }

    /** One connection, from its first byte on. */
    final class Client extends ChannelInboundHandlerAdapter {
        final IpAddress address;
        final boolean isContainer;
        final Set<ProxyExchange> exchanges = new HashSet<>();
        int idleRounds;
        private final Channel channel;
        /** Connections to services that are being made. They outlast a request that is cancelled. */
        private int connecting;
        private long objectBytes;
        private @Nullable ServedSite site;

        Client(Channel channel, Visitor visitor) {
            this.channel = channel;
            this.address = IpAddress.of(visitor.address());
            this.isContainer = visitor.isContainer();
        }

        private int weight() {
            return 1 + Math.max(exchanges.size(), connecting);
        }

        private long stalled() {
            return channel.isOpen() ? exchanges.stream().filter(ProxyExchange::isStalled).count() : 0;
        }

        /** Notes that the objects of this connection take so many bytes more. */
        void count(long bytes) {
            if (channel.isOpen()) {
                objectBytes += bytes;
                allObjectBytes += bytes;
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            context.fireChannelReadComplete();
            limitBuffers();
        }

        /** Closes below TLS and HTTP/2, which would wait for the caller. */
        private void cut() {
            ChannelHandlerContext first = channel.pipeline().context(this);
            if (first != null) {
                first.close();
            }
        }

        private void forgetIfDone() {
            if (!channel.isOpen() && connecting == 0) {
                clients.remove(this);
            }
        }
    }

    /** {@code peers} tells for whom an exposed port has made a connection; other local programs are refused. */
    HttpsServer(Callers callers, Function<InetSocketAddress, @Nullable Visitor> peers, Services services,
            Consumer<String> warnings) {
        this.services = services;
        this.callers = callers;
        this.peers = peers;
        this.warnings = warnings;
        loop.scheduleWithFixedDelay(() -> cut(client -> {
            client.idleRounds = client.exchanges.isEmpty() ? client.idleRounds + 1 : 0;
            return client.idleRounds > IDLE_ROUNDS_MAX;
        }), ROUND_SECONDS, ROUND_SECONDS, TimeUnit.SECONDS);
    }

    ServiceConnector connector() {
        return connector;
    }

    private boolean isOwnPort(InetSocketAddress at) {
        return callers.isThisHost(IpAddress.of(at.getAddress()))
                && configured.stream().anyMatch(site -> site.port() == at.getPort());
    }

    Callers callers() {
        return callers;
    }

    /** Ends the connections that a change forbids, and those of callers that lose their name or a group. Any thread. */
    void follow(Callers now) {
        Callers before = callers;
        callers = now;
        loop.execute(() -> cut(client -> client.site != null && !client.isContainer && !client.exchanges.isEmpty()
                && !(now.allows(client.address, client.site.config())
                        && now.at(client.address).covers(before.at(client.address)))));
    }

    /** Serves these sites from now on. A new certificate ends no connection. */
    void serve(List<ServedSite> now) {
        sites = now;
        loop.execute(() -> cut(client -> client.site != null && now.stream().noneMatch(client.site::isSameService)));
    }

    /** Listens for these sites, also before they have certificates, and returns the ports to expose. */
    List<PortForward> open(List<HttpsSite> now) throws IOException {
        configured = now;
        List<PortForward> exposed = new ArrayList<>();
        // A listener stays, because another program could take its port while that is still exposed.
        for (int port : now.stream().flatMap(site -> site.ports().stream()).mapToInt(PortForward.Port::number)
                .distinct().toArray()) {
            Channel listener = listeners.containsKey(port) ? listeners.get(port) : listen(port);
            listeners.put(port, listener);
            exposed.add(new PortForward(new PortForward.Port(false, port),
                    new HostPort(UserspaceConfig.LOOPBACK.getHostAddress(),
                            ((InetSocketAddress) listener.localAddress()).getPort())));
        }
        return exposed;
    }

    private Channel listen(int port) throws IOException {
        ChannelFuture bound = new ServerBootstrap().group(loop)
                .channelFactory((ChannelFactory<ServerChannel>) NioServerSocketChannel::new)
                .childOption(ChannelOption.ALLOCATOR, buffers).childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel, port);
                    }
                }).bind(UserspaceConfig.LOOPBACK, 0).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("cannot listen on loopback: " + bound.cause().getMessage(), bound.cause());
        }
        return bound.channel();
    }

    private void accept(Channel channel, int port) {
        Visitor peer = peers.apply((InetSocketAddress) channel.remoteAddress());
        if (peer == null || !hasRoom(IpAddress.of(peer.address()))) {
            channel.close();
            return;
        }
        Client client = new Client(channel, peer);
        clients.add(client);
        channel.closeFuture().addListener(_ -> {
            allObjectBytes -= client.objectBytes;
            client.forgetIfDone();
        });
        if (configured.stream().anyMatch(site -> site.port() == port)) {
            channel.pipeline().addLast(client, new SiteChoice(client, port));
        } else {
            channel.pipeline().addLast(client, new HttpServerCodec(), new HttpRedirect(() -> sites));
        }
    }

    /** Chooses the site by the name in the ClientHello. */
    private final class SiteChoice extends AbstractSniHandler<Optional<ServedSite>> {
        /** The fatal alert unrecognized_name (RFC 6066 section 3). */
        private static final String UNRECOGNIZED = "15030300020270";
        private static final String NOT_TLS = """
                HTTP/1.1 400 Bad Request\r
                Content-Type: text/plain\r
                Connection: close\r
                \r
                meshd: Type https:// before the name.
                """;

        private final Client client;
        private final int port;

        SiteChoice(Client client, int port) {
            super(HELLO_BYTES_MAX, HELLO_MILLIS_MAX);
            this.client = client;
            this.port = port;
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
            // A browser takes a name with a port for plain HTTP.
            if (Character.isUpperCase(in.getUnsignedByte(in.readerIndex()))) {
                in.skipBytes(in.readableBytes());
                context.writeAndFlush(Unpooled.copiedBuffer(NOT_TLS, US_ASCII))
                        .addListener(ChannelFutureListener.CLOSE);
            } else {
                super.decode(context, in, out);
            }
        }

        @Override
        protected Future<Optional<ServedSite>> lookup(ChannelHandlerContext context, @Nullable String name) {
            Promise<Optional<ServedSite>> found = context.executor().newPromise();
            find(Objects.requireNonNullElse(name, ""), found);
            return found;
        }

        private void find(String name, Promise<Optional<ServedSite>> found) {
            Optional<ServedSite> served = sites.stream()
                    .filter(site -> site.config().port() == port && site.host().equals(name)).findFirst();
            if (served.isEmpty() && client.channel.isOpen() && System.nanoTime() - startedNanos < START_NANOS
                    && configured.stream().anyMatch(site -> (name + ".").startsWith(site.name() + "."))) {
                loop.schedule(() -> find(name, found), LOOK_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                found.setSuccess(client.channel.isOpen() ? served : Optional.empty());
            }
        }

        @Override
        protected void onLookupComplete(ChannelHandlerContext context, @Nullable String name,
                Future<Optional<ServedSite>> found) {
            ServedSite site = found.getNow().orElse(null);
            if (site == null) {
                context.writeAndFlush(Unpooled.wrappedBuffer(HexFormat.of().parseHex(UNRECOGNIZED)))
                        .addListener(ChannelFutureListener.CLOSE);
            } else {
                client.site = site;
                context.pipeline().addLast(new HttpsConnection(HttpsServer.this, client, site)).replace(this, null,
                        site.tls().newHandler(buffers));
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }

    boolean hasRoom(IpAddress caller) {
        return clients.stream().mapToInt(Client::weight).sum() < OPEN_MAX
                && clients.stream().filter(client -> client.address.equals(caller)).mapToInt(Client::weight)
                        .sum() < OPEN_MAX / 4;
    }

    private void limitBuffers() {
        if (allObjectBytes > OBJECT_BYTES_MAX) {
            cutCallerWithMost(client -> client.objectBytes);
        } else if (!isFreeing
                && buffers.metric().usedDirectMemory() + buffers.metric().usedHeapMemory() > BUFFER_BYTES_MAX
                && buffers.pinnedDirectMemory() + buffers.pinnedHeapMemory() > BUFFER_BYTES_MAX) {
            cutCallerWithMost(
                    clients.stream().anyMatch(client -> client.stalled() > 0) ? Client::stalled : Client::weight);
        }
    }

    private void cutCallerWithMost(ToLongFunction<Client> share) {
        isFreeing = true;
        loop.schedule(() -> isFreeing = false, LOOK_MILLIS, TimeUnit.MILLISECONDS);
        clients.stream().filter(client -> client.channel.isOpen())
                .collect(Collectors.groupingBy(client -> client.address, Collectors.summingLong(share)))
                .entrySet().stream().max(Map.Entry.comparingByValue()).map(Map.Entry::getKey).ifPresent(busiest -> {
                    warnings.accept("too many stalled HTTPS transfers: those of "
                            + Objects.requireNonNullElse(callers.at(busiest).name(), busiest.toString())
                            + " were ended");
                    cut(client -> client.address.equals(busiest) && share.applyAsLong(client) > 0);
                });
    }

    private void cut(Predicate<Client> which) {
        clients.stream().filter(which).toList().forEach(Client::cut);
    }

    /** Connects to the service of a site, and calls back on the server's thread. The channel does not read yet. */
    void connect(ServedSite site, Client client, Consumer<Channel> onSuccess, Consumer<String> onFailure) {
        limitBuffers();
        client.connecting++;
        whenStarted(site.config(), client, () -> {
            Future<Channel> made = connector.connect(site.config(), site.config().hostHeader(site.host()));
            made.addListener(_ -> {
                client.connecting--;
                client.forgetIfDone();
                if (made.isSuccess()) {
                    onSuccess.accept(made.getNow());
                } else {
                    services.failed(site.config());
                    onFailure.accept(site.host() + " cannot reach its service at " + site.config().target() + ": "
                            + made.cause().getMessage());
                }
            });
        });
    }

    private void whenStarted(HttpsSite site, Client client, Runnable work) {
        if (client.channel.isOpen() && services.isStarting(site)) {
            loop.schedule(() -> whenStarted(site, client, work), LOOK_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            work.run();
        }
    }

    @Override
    public void close() {
        if (loop.isShuttingDown()) {
            return;
        }
        // An event loop that ends may leave its sockets open.
        List<Channel> listening = List.copyOf(listeners.values());
        loop.submit(() -> {
            listening.forEach(Channel::close);
            cut(_ -> true);
        }).awaitUninterruptibly(1, TimeUnit.SECONDS);
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }
}
