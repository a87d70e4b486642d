package io.meshd.netio.dns;

import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Starts a {@link DnsServer} at a free port of the loopback address. */
final class LoopbackServer {
    private static final int TRIES = 10;

    private LoopbackServer() {}

    /** The kernel chooses a port that is free for UDP, and a TCP connection of another program may have it. */
    static DnsServer start(EventLoopGroup loop, DnsServer.Answers answers) throws IOException {
        for (int tries = 1;; tries++) {
            try {
                return DnsServer.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), loop, answers);
            } catch (IOException e) {
                if (tries == TRIES) {
                    throw e;
                }
            }
        }
    }
}
