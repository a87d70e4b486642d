package io.meshd.daemon.host.routes;

import static io.meshd.daemon.model.LinuxModel.address;
import static io.meshd.daemon.model.LinuxModel.prefix;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ExitGrants;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.host.exit.ExitService;
import io.meshd.daemon.host.exit.ExitSettings;
import io.meshd.daemon.model.HostStory;
import io.meshd.daemon.model.LinuxModel;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.exit.RoutingModel;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The interface, the routes of peers, and an exit node with its kill switch and its rules for DNS. */
@Tag("slow")
final class RouteStoriesTest {
    private static final TunnelKey PEER = TunnelKey.of(new byte[TunnelKey.BYTES]);
    private static final List<Prefix> PREFIXES = List.of(prefix("10.99.0.7/32"), prefix("172.20.0.0/24"),
            prefix("172.21.0.0/16"), prefix("fd20::/64"));
    private static final List<InetAddress> INTERNET = List.of(InetAddress.ofLiteral("198.51.100.1"),
            InetAddress.ofLiteral("2001:4860::1"));
    private static final List<Integer> PORTS = List.of(51_821);
    private static final String QUERIES = "ip " + InternetAccess.QUERIES_TABLE;

    static LongStream seeds() {
        return TestSeeds.of(60);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void routesConvergeAndTheKillSwitchHolds(long seed, @TempDir Path directory) {
        new Story(seed, directory).run();
    }

    @Test
    void aHangingNftDelaysNoRoute(@TempDir Path directory) {
        Story story = new Story(1, directory);
        story.quietly(() -> {
            story.converge();
            story.revokeWhileNftHangs();
        });
    }

    @Test
    void aStopRestoresTheRulesForDnsThatWereJustRemoved(@TempDir Path directory) {
        Story story = new Story(1, directory);
        story.quietly(() -> {
            story.converge();
            story.stopAfterFlush();
        });
    }

    @Test
    void aProbeThatFailsBecauseTheDaemonStopsLeavesTheRulesForDns(@TempDir Path directory) {
        Story story = new Story(1, directory);
        story.quietly(() -> {
            story.converge();
            story.stopDuringFirstProbe();
        });
    }

    private static final class Story extends HostStory implements RouteService.Listener {
        private final List<Route> othersRoutes;
        private final List<RoutingRule> othersRules;
        private @Nullable RouteService service;

        private int ownNumber = 1;
        private boolean isGranted;
        private boolean sendsQueries = true;
        private List<RouteView> peers = List.of();
        /** Null if the exit node is no longer trusted. */
        private @Nullable Boolean isExitOnline = true;

        /** The destinations that must stay blocked, until the grant ends or another program deletes the kill switch. */
        private final Set<InetAddress> blocked = new HashSet<>();
        private boolean areQueriesGuarded;
        private boolean isStoppingAtProbe;

        Story(long seed, Path directory) {
            super(seed, directory);
            // Another daemon's route for a peer that is offline.
            host.routing.restoreRoute(Route.unreachable(InetAddress.ofLiteral("172.30.0.0"), 24, RouteKeeper.METRIC));
            host.sysctls.set("ipv4/ip_forward", 1);
            othersRoutes = host.routing.routes(RouteFilter.ALL);
            othersRules = host.routing.rules();
        }

        private List<Overlay> overlays() {
            return List.of(new Overlay(address("10.99.0." + ownNumber), 16),
                    new Overlay(address("fd99::" + ownNumber), 64));
        }

        private ExitSettings exit() {
            ExitGrants grants = isGranted
                    ? new ExitGrants(Map.of(prefix("0.0.0.0/0"), "gate.pub", prefix("::/0"), "gate.pub"))
                    : ExitGrants.NONE;
            return new ExitSettings(grants, isGranted && isExitOnline != null ? Prefix.DEFAULT_ROUTES : List.of(), null,
                    true, sendsQueries, Map.of(PEER, List.of(address("10.99.0.7"), address("fd99::7"))));
        }

        private List<RouteView> plan() {
            Boolean isOnline = isExitOnline;
            return isGranted && isOnline != null
                    ? Stream.concat(peers.stream(), Prefix.DEFAULT_ROUTES.stream().map(all -> view(all, isOnline)))
                            .toList()
                    : peers;
        }

        private static RouteView view(Prefix prefix, boolean isActive) {
            return new RouteView(prefix, "gate", PEER, isActive, isActive ? null : RouteProblem.of("offline"), false);
        }

        @Override
        protected void start(DaemonRun run) throws IOException {
            service = null;
            RouteService opened = RouteService.open(run.runners(), host, run.tun(), run.state(),
                    saved -> new ExitService(run.runners(), host, host.nftables, this::ask, run.state(), saved),
                    overlays(),
                    exit(), run.cleanup());
            service = opened;
            tell();
            opened.start(PORTS, this);
        }

        /** A name server is slow or silent as often as a program. */
        private NameServerCheck.Result ask(InetSocketAddress server) {
            if (isStoppingAtProbe) {
                isStoppingAtProbe = false;
                Objects.requireNonNull(service).exit().stopProbing();
                return NameServerCheck.Result.CLOSED;
            }
            return host.program(server.toString(), () -> "").isEmpty()
                    ? NameServerCheck.Result.ANSWERS
                    : NameServerCheck.Result.SILENT;
        }

        private void tell() {
            if (isRunning() && service != null) {
                service.configure(new RouteKeeper.InterfaceSettings(overlays(), 1_400 + ownNumber));
                service.wantExit(exit());
                service.wantRoutes(plan());
            }
        }

        @Override
        public void routesChanged() {
            check();
        }

        @Override
        public void configured(RouteKeeper.InterfaceSettings settings) {
            // There is no second interface.
        }

        @Override
        protected void check() {
            Objects.requireNonNull(service).check(PORTS);
        }

        @Override
        protected void changeWanted() {
            switch (host.random.nextInt(6)) {
                case 0 -> ownNumber = 1 + host.random.nextInt(3);
                case 1 -> isGranted = !isGranted || host.chance(0.4);
                case 2 -> isExitOnline = host.chance(0.2) ? null : (Boolean) host.chance(0.7);
                case 3 -> sendsQueries = host.chance(0.8);
                default -> peers = host.some(PREFIXES).stream().map(one -> view(one, host.chance(0.7))).toList();
            }
            wanted();
        }

        @Override
        protected void wantNothingLasting() {
            isGranted = false;
            wanted();
        }

        private void wanted() {
            events.add("want .%d, exit %s online %s, queries %s, %s".formatted(ownNumber, isGranted, isExitOnline,
                    sendsQueries,
                    peers.stream().map(view -> view.prefix() + (view.active() ? "" : " offline")).toList()));
            if (!isGranted) {
                blocked.clear();
            }
            areQueriesGuarded &= isGranted && sendsQueries;
            tell();
        }

        @Override
        protected void disturb() {
            Link mesh = host.routing.link(LinuxModel.MESH);
            int kind = host.random.nextInt(6);
            if (kind == 0) {
                flushTables();
                areQueriesGuarded = false;
            } else if (kind == 1) {
                events.add("wg-quick down");
                host.routing.rules().stream()
                        .filter(rule -> rule.table() == Route.MAIN_TABLE && rule.suppressPrefixLength() == 0)
                        .forEach(host.routing::deleteRule);
            } else if (kind == 2 && mesh != null) {
                events.add("the interface is switched off");
                host.routing.switchLink(mesh.index(), false);
            } else if (kind == 3 && isRunning()) {
                events.add("the interface is removed");
                process().tun().recreate();
            } else {
                damage();
            }
        }

        /** Deletes routes, rules and addresses, which may well open the kill switch until the daemon repairs it. */
        private void damage() {
            events.add("routes, rules or addresses are deleted");
            try {
                for (Route route : host.some(host.routing.routes(RouteFilter.ALL))) {
                    if (!othersRoutes.contains(route)) {
                        host.routing.deleteRoute(route);
                    }
                }
            } catch (NetlinkException e) {
                throw new IllegalStateException(e);
            }
            host.some(host.routing.rules()).stream().filter(rule -> !othersRules.contains(rule))
                    .forEach(host.routing::deleteRule);
            host.some(host.routing.addresses()).stream().filter(local -> local.interfaceIndex() > host.lan)
                    .forEach(host.routing::removeAddress);
            blocked.clear();
        }

        private boolean leaks(InetAddress destination) {
            return host.routing.ways(RoutingModel.Packet.to(destination)).stream()
                    .anyMatch(route -> route.interfaceIndex() == host.uplink);
        }

        @Override
        protected void assertAfterChange() {
            assertThat(host.routing.routes(RouteFilter.ALL)).containsAll(othersRoutes);
            assertThat(host.routing.rules()).containsAll(othersRules);
            for (boolean isKilled : List.of(true, false)) {
                host.routing.setWithoutDaemons(isKilled);
                assertThat(blocked).as("the kill switch").noneMatch(this::leaks);
            }
            if (!blocked.isEmpty()) {
                assertThat(directory.resolve(InternetAccess.BOOT_FILE)).as("the kill switch at boot").exists();
            }
            if (areQueriesGuarded) {
                assertThat(ownTables()).as("the kill switch for DNS").contains(QUERIES);
            }
        }

        @Override
        protected void assertWantedState() {
            int index = process().tun().index();
            Link mesh = Objects.requireNonNull(host.routing.link(index));
            assertThat(mesh.isUp()).isTrue();
            assertThat(host.routing.addresses().stream().filter(local -> local.interfaceIndex() == index)
                    .map(local -> new Overlay(IpAddress.of(local.address()), local.length())))
                    .containsExactlyInAnyOrderElementsOf(overlays());
            assertPeerRoutes(index);
            for (InetAddress internet : INTERNET) {
                assertThat(host.routing.ways(RoutingModel.Packet.to(internet))).as("the route to %s", internet)
                        .isNotEmpty().allMatch(route -> route.interfaceIndex() == (isGranted ? index : host.uplink));
            }
            assertThat(Files.exists(directory.resolve(InternetAccess.BOOT_FILE))).isEqualTo(isGranted);
            if (!isGranted) {
                assertThat(ownTables()).isEmpty();
                assertThat(warnings()).isEmpty();
                return;
            }
            assertThat(ownTables()).contains("inet " + InternetAccess.FORWARDING_TABLE);
            if (Boolean.TRUE.equals(isExitOnline)) {
                assertThat(ownTables().contains(QUERIES)).isEqualTo(sendsQueries);
                assertThat(Files.exists(directory.resolve("exit_dns"))).isEqualTo(sendsQueries);
                assertThat(warnings()).isEmpty();
                areQueriesGuarded = sendsQueries;
            }
            blocked.addAll(INTERNET);
        }

        private void assertPeerRoutes(int index) {
            for (Prefix prefix : PREFIXES.subList(1, PREFIXES.size())) {
                Route route = routeTo(prefix);
                RouteView wanted = peers.stream().filter(view -> view.prefix().equals(prefix)).findFirst().orElse(null);
                if (wanted == null) {
                    assertThat(route.isDefault() || route.type() == RouteType.UNREACHABLE).as("%s", route).isTrue();
                } else {
                    assertThat(RouteKeeper.prefix(route)).isEqualTo(prefix);
                    assertThat(route.interfaceIndex() == index).as("%s", route).isEqualTo(wanted.active());
                }
            }
            // An address in the mesh's range gets a route of its own if the route of the range was missing once.
            Route inRange = routeTo(PREFIXES.getFirst());
            boolean isOffline = peers.stream()
                    .anyMatch(view -> view.prefix().equals(PREFIXES.getFirst()) && !view.active());
            assertThat(inRange.interfaceIndex() == index || (isOffline && inRange.type() == RouteType.UNREACHABLE))
                    .as("%s", inRange).isTrue();
        }

        private Route routeTo(Prefix prefix) {
            return Objects.requireNonNull(
                    host.routing.lookUp(RoutingModel.Packet.to(KernelRouteLookup.inside(prefix).toInetAddress())));
        }

        @Override
        protected void assertUndone() {
            assertThat(host.routing.routes(RouteFilter.ALL)).containsExactlyInAnyOrderElementsOf(othersRoutes);
            assertThat(host.routing.rules()).isEqualTo(othersRules);
            assertThat(host.routing.link(LinuxModel.MESH)).isNull();
            assertThat(directory.resolve("exit_dns")).doesNotExist();
        }

        void stopAfterFlush() {
            isGranted = true;
            tell();
            converge();
            assertThat(ownTables()).contains(QUERIES);
            flushTables();
            areQueriesGuarded = false;
            stop();

            assertThat(host.nftables.bodies.get(QUERIES)).contains("chain ");
        }

        void stopDuringFirstProbe() {
            isGranted = true;
            isStoppingAtProbe = true;
            tell();
            pass(LinuxModel.SECOND);

            assertThat(isStoppingAtProbe).isFalse();
            assertThat(ownTables()).contains(QUERIES);
        }

        void revokeWhileNftHangs() {
            Prefix prefix = PREFIXES.get(1);
            peers = List.of(view(prefix, true));
            isGranted = true;
            List<RouteType> seen = new ArrayList<>();
            host.hanging = 1;
            host.preempting = 0;
            host.whileHanging = () -> {
                if (seen.isEmpty()) {
                    seen.add(routeTo(prefix).type());
                    peers = List.of();
                    tell();
                    host.hanging = 0;
                    host.asDaemon(() -> process().runners().run(0));
                    seen.add(routeTo(prefix).type());
                }
            };
            tell();
            pass(0);

            assertThat(seen).containsExactly(RouteType.UNICAST, RouteType.UNREACHABLE);
        }
    }
}
