package io.meshd.daemon.stream;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.EventLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Accepts streams at a TCP port. The port behaves as a web server with HTTPS, and passes datagrams for clients that
 * know the relay's public key. Runs on event loops that others may share.
 */
public final class StreamServer implements AutoCloseable {
    private static final long CLOSE_MILLIS_MAX = 1_000;

    private final Channel port;
    private final StreamAcceptor acceptor;

    private StreamServer(Channel port, StreamAcceptor acceptor) {
        this.port = port;
        this.acceptor = acceptor;
    }

    /**
     * Starts to listen. Must not be called on the event loops.
     *
     * @param relay       the public key that clients must know
     * @param certificate what strangers see; clients do not verify it
     * @throws IOException when the address cannot be bound; the message says why
     */
    public static StreamServer start(InetSocketAddress listen, EventLoopGroup loops, TunnelKey relay,
            ServerCertificate certificate, StreamListener listener) throws IOException {
        StreamAcceptor acceptor = new StreamAcceptor(relay, tls(certificate), listener);
        ChannelFuture bound = new ServerBootstrap().group(loops).channel(EventLoops.serverType())
                .childHandler(acceptor).bind(listen).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            // Leaves out the name and number of the system call's error.
            throw new IOException("cannot listen on port " + listen.getPort() + ": "
                    + String.valueOf(bound.cause().getMessage()).replaceFirst("^.*\\(-?\\d+\\): ", ""), bound.cause());
        }
        return new StreamServer(bound.channel(), acceptor);
    }

    private static SslContext tls(ServerCertificate certificate) {
        try {
            return SslContextBuilder.forServer(certificate.key(), certificate.chain()).sslProvider(SslProvider.JDK)
                    .applicationProtocolConfig(StreamSocket.http1()).build();
        } catch (SSLException e) {
            throw new IllegalStateException("the JDK refuses a certificate that it has read", e);
        }
    }

    /** Uses another certificate from now on, such as a renewed one; open streams stay. Any thread. */
    public void use(ServerCertificate certificate) {
        acceptor.use(tls(certificate));
    }

    /**
     * Returns the network that most strangers are from, if there are so many that later connections take their places;
     * else null. Any thread.
     */
    public @Nullable Prefix crowdedBy() {
        return acceptor.crowdedBy();
    }

    /** The address where it listens, with the actual port if any free one was requested. */
    public InetSocketAddress address() {
        return (InetSocketAddress) port.localAddress();
    }

    /** Stops listening and ends all streams. The event loops continue, because others may use them. */
    @Override
    public void close() {
        port.close().awaitUninterruptibly(CLOSE_MILLIS_MAX);
        acceptor.closeAll();
    }
}
