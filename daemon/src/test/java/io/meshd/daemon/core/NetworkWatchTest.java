package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.NetworkWatch;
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

    private static final class Heard implements NetworkWatch.Listener {
        private final CompletableFuture<List<InetSocketAddress>> endpoints = new CompletableFuture<>();
        private final CompletableFuture<List<LanLink>> links = new CompletableFuture<>();
        private final CompletableFuture<HostRoutes> hostRoutes = new CompletableFuture<>();
        private int networkChanges;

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
            networkChanges++;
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
        public int interfaceIndex() {
            return 0;
        }

        @Override
        public Set<Integer> interfaces() {
            return Set.of();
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

    @Test
    void tellsWhenTheHostIsInAnotherNetwork() throws Exception {
        Heard heard = new Heard();
        try (Netlink netlink = Netlink.open()) {
            NetworkWatch watch = watch(netlink, heard);
            Set<Prefix> home = Set.of(Prefix.parse("192.168.1.0/24").orThrow());
            watch.networks(home);
            watch.networks(home);
            assertThat(heard.networkChanges).isZero();
            watch.networks(Set.of());
            assertThat(heard.networkChanges).isOne();
            watch.close();
        }
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void fail(Throwable with) throws E {
        throw (E) with;
    }

    @Test
    void goesOnAlsoWhenAFailureCannotBeTold() throws Exception {
        try (Netlink netlink = Netlink.open()) {
            NetworkWatch watch = watch(netlink, new Heard());
            watch.start();
            watch.later(() -> NetworkWatchTest.<RuntimeException>fail(new RestartingLoopTest.UntoldException()));
            CompletableFuture<Boolean> next = new CompletableFuture<>();
            watch.later(() -> next.complete(true));

            assertThat(next.get(10, TimeUnit.SECONDS)).isTrue();
            watch.close();
        }
    }

    @Test
    void defectInItsWorkCostsThatWorkAlone() throws Exception {
        try (Netlink netlink = Netlink.open()) {
            NetworkWatch watch = watch(netlink, new Heard());
            watch.start();
            watch.later(() -> {
                throw new IllegalStateException("a defect");
            });
            CompletableFuture<Boolean> next = new CompletableFuture<>();
            watch.later(() -> next.complete(true));

            assertThat(next.get(10, TimeUnit.SECONDS)).isTrue();
            assertThat(faults.count()).isOne();
            assertThat(log.warnings()).singleElement().asString().contains("IllegalStateException");
            watch.close();
        }
    }
}
