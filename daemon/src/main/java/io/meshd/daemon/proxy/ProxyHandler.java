package io.meshd.daemon.proxy;

import io.meshd.config.ports.ProxyPassword;
import io.meshd.netio.HttpHead;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Serves SOCKS5 and HTTP at one port. The first byte tells them apart. */
final class ProxyHandler implements OpenPort.Handler {

    private static final int PATIENCE_MILLIS = 20_000;
    /** Requests of other users in progress, who must not take all connections or the memory. */
    private static final int STRANGERS_MAX = 256;

    private final Predicate<Socket> admits;
    private final ProxyPassword password;
    private final Dialer dialer;
    private final Semaphore strangers = new Semaphore(STRANGERS_MAX);

    /** {@code admits} tells the clients that need no password. */
    ProxyHandler(Predicate<Socket> admits, ProxyPassword password, Dialer dialer) {
        this.admits = admits;
        this.password = password;
        this.dialer = dialer;
    }

    @Override
    public Splicer.@Nullable Target open(Socket client) throws IOException {
        if (admits.test(client)) {
            return answer(client, null);
        }
        if (!strangers.tryAcquire()) {
            return null;
        }
        try {
            return answer(client, password);
        } finally {
            strangers.release();
        }
    }

    private Splicer.@Nullable Target answer(Socket client, @Nullable ProxyPassword needed) throws IOException {
        client.setSoTimeout(PATIENCE_MILLIS);
        InputStream in = client.getInputStream();
        int first = in.read();
        if (first == SocksRequest.VERSION) {
            return new SocksRequest(client).answer(needed, dialer);
        }
        return first < 'A' || first > 'Z'
                ? null
                : HttpProxyRequest.answer(client, HttpHead.read((char) first + HttpHead.line(in).strip(), in), needed,
                        dialer);
    }
}
