package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.identity.Prefix;
import io.meshd.netio.dns.MeshZone;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class MeshResolverTest {

    private static MeshResolver.View with(MeshZone.Host... peers) {
        return new MeshResolver.View(
                new MeshZone("mesh", new MeshZone.Host("laptop", List.of(WiredHost.LAPTOP)), List.of(peers), List.of()),
                Prefix.DEFAULT_ROUTES, List.of(), null);
    }

    @Test
    void justAfterASlowStartAnUnknownNameWaitsForTheDecisions() throws IOException {
        AtomicLong nanos = new AtomicLong();
        StartPeriod start = new StartPeriod(nanos::get);
        AtomicReference<MeshResolver> resolver = new AtomicReference<>();
        resolver.set(new MeshResolver(new MeshSockets(new SharedStack()), new RemoteNode(
                () -> resolver.get().follow(with(new MeshZone.Host("web", List.of(WiredHost.DB))))), start));
        resolver.get().follow(with());
        nanos.set(Duration.ofMinutes(1).toNanos());
        start.ready(false);

        assertThat(resolver.get().resolve("web")).containsExactly(WiredHost.DB.toInetAddress());
    }
}
