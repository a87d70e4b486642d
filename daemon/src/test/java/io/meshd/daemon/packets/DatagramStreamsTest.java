package io.meshd.daemon.packets;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.HttpsUrl;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.daemon.stream.DatagramStream;
import io.meshd.daemon.stream.StreamClient;
import io.meshd.daemon.stream.StreamListener;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.EventLoops;
import io.meshd.protocol.Endpoint;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DatagramStreamsTest {
    private static final TunnelKey RELAY = Identity.generate(new SplittableRandom(1)).publicKey().tunnelKey();
    /** More than a relay admits from one address. */
    private static final int STRANGERS = 520;

    private final EventLoopGroup loop = EventLoops.one("test-callers");
    private final StreamClient client = new StreamClient(loop, _ -> new CompletableFuture<>(), 0);
    private final DatagramStreams streams = new DatagramStreams(RELAY, 0, new Inbox(), new EventLog(),
            InstantSource.system());
    private final HostPort place = new HostPort("127.0.0.1", FreePort.find());

    @TempDir
    private Path directory;

    @AfterEach
    void end() {
        streams.close();
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /** Counts what happens to the connections of callers. */
    private static final class Caller implements StreamListener {
        final Semaphore opened = new Semaphore(0);
        final Semaphore received = new Semaphore(0);

        @Override
        public void opened(DatagramStream stream) {
            opened.release();
        }

        @Override
        public void received(DatagramStream stream, byte[] buffer, int offset, int length) {
            received.release();
        }

        @Override
        public void closed(DatagramStream stream, String reason) {}
    }

    private void call(Caller caller) throws InterruptedException {
        var _ = client.open(new HttpsUrl(place, "/"), RELAY, null, caller);
        assertThat(caller.opened.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    }

    /** Sends by the first connection, as the node does only to peers. The relay may notice it later than the caller. */
    private boolean isReached(Caller peer) throws InterruptedException {
        int first = Endpoint.ONE_PORT - 1;
        int _ = peer.received.drainPermits();
        boolean isReached = false;
        for (int i = 0; i < 100 && !isReached; i++) {
            streams.send(first, new byte[10], 0, 10, 10);
            isReached = peer.received.tryAcquire(100, TimeUnit.MILLISECONDS);
        }
        return isReached;
    }

    @Test
    @Tag("long")
    void strangersDoNotTakeThePlaceOfAPeer() throws Exception {
        Home home = Home.at(directory);
        Files.writeString(home.config(), "[relay]\nlisten_tcp = \"" + place + "\"\n");
        streams.want(new ConfigLoader(home, null, Overrides.NONE).load());
        Caller peer = new Caller();
        call(peer);
        assertThat(isReached(peer)).isTrue();

        Caller strangers = new Caller();
        for (int i = 0; i < STRANGERS; i++) {
            call(strangers);
        }

        assertThat(isReached(peer)).isTrue();
    }
}
