package io.meshd.daemon.stream;

import io.meshd.config.HttpsUrl;
import io.meshd.config.ProxySetting;
import io.meshd.identity.IpAddress;
import io.meshd.identity.TunnelKey;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Opens streams to relays, directly or through an HTTP proxy. Any thread. */
public final class StreamClient {
    private final EventLoopGroup loops;
    final AddressLookup names;
    final int mark;
    private @Nullable SslContext tls;
    /** See {@link #avoid}. */
    volatile List<IpAddress> avoided = List.of();
    final ByteBufAllocator allocator = StreamSocket.allocator();

    /** Looks names up, as {@code HostResolver} does. */
    @FunctionalInterface
    public interface AddressLookup {
        /** Returns the addresses of a name, the best first; fails, with the reason, when there are none. */
        CompletableFuture<List<InetAddress>> addresses(String name);
    }

    /**
     * Creates a client without streams.
     *
     * @param loops the event loops of its streams, which others may share
     * @param mark  the firewall mark of its sockets (SO_MARK), or 0 for none; left out where the program has no right
     *              to set it
     */
    public StreamClient(EventLoopGroup loops, AddressLookup names, int mark) {
        this.loops = loops;
        this.names = names;
        this.mark = mark;
    }

    /**
     * Loading TLS takes a third of a second and some megabytes. When a relay crashes, all members try its TCP port at the
     * moment when they need their processor for other paths, so it is loaded only once a connection exists.
     */
    synchronized SslContext tls() {
        if (tls == null) {
            try {
                // Any certificate is accepted: the session inside the stream proves the relay's identity, and the proxy
                // of an office may show a certificate of its own.
                tls = SslContextBuilder.forClient().sslProvider(SslProvider.JDK)
                        .trustManager(InsecureTrustManagerFactory.INSTANCE).endpointIdentificationAlgorithm(null)
                        .applicationProtocolConfig(StreamSocket.http1()).build();
            } catch (SSLException e) {
                throw new IllegalStateException("this Java runtime has no TLS", e);
            }
        }
        return tls;
    }

    /**
     * Starts to open a stream. If that fails, the listener's {@code closed} is called.
     *
     * @param relay the public key of the relay there
     * @param proxy the proxy to use, or null for a direct connection
     */
    public DatagramStream open(HttpsUrl url, TunnelKey relay, @Nullable ProxySetting proxy,
            StreamListener listener) {
        DatagramStream stream = new DatagramStream(loops.next(), listener);
        new StreamOpening(stream, url, new RelayProof(relay), proxy, this).begin();
        return stream;
    }

    /** Opens no stream from these addresses of the mesh. Without a mark, such a stream would have to carry itself. */
    public void avoid(List<IpAddress> sources) {
        avoided = List.copyOf(sources);
    }
}
