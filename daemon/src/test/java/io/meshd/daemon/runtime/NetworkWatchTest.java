package io.meshd.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.NetworkCheck;
import io.meshd.identity.Prefix;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.Netlink;
import io.meshd.node.HostRoutes;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests notifications and tables of the kernel, which every user may read. */
class NetworkWatchTest {

    private static final class Heard implements NetworkCheck.Listener {
        private final CompletableFuture<List<InetSocketAddress>> endpoints = new CompletableFuture<>();
        private final CompletableFuture<List<LanLink>> links = new CompletableFuture<>();
        private final CompletableFuture<HostRoutes> hostRoutes = new CompletableFuture<>();

        @Override
        public void endpoints(List<InetSocketAddress> now) {
            endpoints.complete(now);
        }

        @Override
        public void moved() {
            // These tests do not depend on the addresses of this host.
        }

        @Override
        public void rerouted() {
            throw new AssertionError("nobody changes the routes");
        }

        @Override
        public void routesChanged() {
            // Other programs may change routes at any time.
        }

        @Override
        public void gateways(List<Gateway> gateways) {
            // Nor on its routers.
        }

        @Override
        public void links(List<LanLink> now) {
            links.complete(now);
        }

        @Override
        public void networksChanged() {
            // Other programs may add networks at any time.
        }

        @Override
        public List<Prefix> claims() {
            return List.of();
        }

        @Override
        public void lost(Set<Prefix> claimed) {
            assertThat(claimed).isEmpty();
        }

        @Override
        public Set<Integer> meshInterfaces() {
            return Set.of();
        }

        @Override
        public void hostRoutes(HostRoutes routes) {
            hostRoutes.complete(routes);
        }
    }

    private final EventLog log = new EventLog();
    private final Faults faults = new Faults(log);

    private NetworkWatch watch(Netlink netlink, Heard heard) throws Exception {
        return new NetworkWatch(netlink, HostSetup.NONE, 51_821, List.of(), heard, log, faults);
    }

    @Test
    void tellsTheHostsAddressesAtOnce() throws Exception {
        Heard heard = new Heard();
        try (Netlink netlink = Netlink.open()) {
            NetworkWatch watch = watch(netlink, heard);
            watch.start();

            assertThat(heard.endpoints.get(10, TimeUnit.SECONDS))
                    .allMatch(endpoint -> endpoint.getPort() == 51_821 && !endpoint.getAddress().isLoopbackAddress());
            assertThat(heard.links.get(10, TimeUnit.SECONDS))
                    .allMatch(link -> link.interfaceIndex() > 0 && !link.local().isLoopbackAddress());
            watch.close();
        }
    }
}
