package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.identity.HostPort;
import java.net.NoRouteToHostException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StartPeriodTest {

    private static final HostPort TARGET = new HostPort("db", 80);

    private Duration now = Duration.ZERO;
    private int attempts;
    private final StartPeriod start = new StartPeriod(() -> now.toNanos());

    @Test
    void itLastsUntilTheDaemonIsReady() {
        now = Duration.ofHours(1);

        assertThat(start.isOverForNames()).isFalse();
        assertThat(start.isOverForRoutes()).isFalse();
    }

    @Test
    void aKnownPeerIsAwaitedForAsLongAsAnyConnection() {
        start.ready(false);

        now = Duration.ofSeconds(29);
        assertThat(start.isOverForRoutes()).isTrue();
        assertThat(start.isOverForPeers()).isFalse();
        now = Duration.ofSeconds(30);
        assertThat(start.isOverForPeers()).isTrue();
    }

    @Test
    void withTheDhtOnlyRoutesAreAwaitedForAMinute() {
        start.ready(true);

        now = Duration.ofSeconds(59);
        assertThat(start.isOverForNames()).isTrue();
        assertThat(start.isOverForRoutes()).isFalse();
        now = Duration.ofSeconds(60);
        assertThat(start.isOverForRoutes()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"socks", "http", "forward"})
    void afterASlowStartARequestWaitsTenSecondsForItsRoute(String client) {
        MeshSockets sockets = new MeshSockets(new SharedStack());
        Dialer dialer = new Dialer(sockets, new MeshResolver(sockets, new RemoteNode(() -> {}), start), start);
        sockets.resolver(_ -> {
            attempts++;
            now = now.plusSeconds(6);
            throw new NoRouteToHostException();
        });
        now = Duration.ofMinutes(1);
        start.ready(false);

        assertThatThrownBy(() -> {
            switch (client) {
                case "socks" -> dialer.tunnel(TARGET).close();
                case "http" -> dialer.proxy(TARGET, true).socket().close();
                default -> dialer.connect(TARGET, Dialer.Scope.MESH_OR_LAN).close();
            }
        }).isInstanceOf(NoRouteToHostException.class);

        assertThat(attempts).as("after 0, 6 and 12 s").isEqualTo(3);
    }
}
