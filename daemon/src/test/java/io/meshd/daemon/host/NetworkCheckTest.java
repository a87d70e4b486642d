package io.meshd.daemon.host;

import static io.meshd.daemon.model.LinuxModel.prefix;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.VirtualRunners;
import io.meshd.daemon.model.LinuxModel;
import io.meshd.identity.Prefix;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.NetworkEvent;
import io.meshd.node.HostRoutes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** With a model of the host, in virtual time. {@code NetworkWatchTest} reads the real kernel. */
final class NetworkCheckTest {
    private static final long MILLI = LinuxModel.SECOND / 1_000;

    private final LinuxModel host = new LinuxModel(1);
    private final VirtualRunners runners = host.launch();
    /** When the host was repaired, in milliseconds. */
    private final List<Long> repairs = new ArrayList<>();
    private final List<String> heard = new ArrayList<>();
    private List<InetSocketAddress> endpoints = List.of();
    private Set<Prefix> lost = Set.of();
    private long repairNanos;

    private final NetworkCheck check = new NetworkCheck(0, host.routing, new Setup(), 51_821, List.of(), new Heard());
    private final MachineRunner<NetworkCheck> runner = runners.create("test", "the check", check);

    private final class Setup implements HostSetup {
        @Override
        public HostStatus status() {
            return HostStatus.NONE;
        }

        @Override
        public void repair() {
            repairs.add(host.clock.getAndAdd(repairNanos) / MILLI);
        }
    }

    private final class Heard implements NetworkCheck.Listener {
        @Override
        public void endpoints(List<InetSocketAddress> now) {
            endpoints = now;
        }

        @Override
        public void moved() {
            heard.add("moved");
        }

        @Override
        public void rerouted() {
            heard.add("rerouted");
        }

        @Override
        public void routesChanged() {
            heard.add("routes");
        }

        @Override
        public void gateways(List<Gateway> gateways) {
            assertThat(gateways).hasSizeLessThanOrEqualTo(2);
        }

        @Override
        public void links(List<LanLink> links) {
            assertThat(links).noneMatch(link -> link.local().isLoopbackAddress());
        }

        @Override
        public void networksChanged() {
            heard.add("networks");
        }

        @Override
        public Set<Integer> meshInterfaces() {
            return Set.of();
        }

        @Override
        public void hostRoutes(HostRoutes routes) {
            assertThat(routes.prefixes()).containsKey(prefix("192.0.2.0/24"));
        }

        @Override
        public List<Prefix> claims() {
            return List.of(prefix("192.168.7.0/24"));
        }

        @Override
        public void lost(Set<Prefix> claimed) {
            lost = claimed;
        }
    }

    @BeforeEach
    void start() {
        runner.tell("check", NetworkCheck::request);
        runner.start(_ -> {});
        runners.run(0);
        heard.clear();
    }

    @AfterEach
    void hasNoDefects() {
        assertThat(runners.log.warnings()).isEmpty();
    }

    private void notice() {
        if (check.notice(host.clock.get(), new NetworkEvent.Resync())) {
            runner.wake();
        }
    }

    @Test
    void anIdleHostIsCheckedLessOftenAndNothingIsReported() {
        runners.run(120 * LinuxModel.SECOND);

        assertThat(repairs).containsExactly(0L, 10_000L, 20_000L, 30_000L, 40_000L, 50_000L, 60_000L, 90_000L,
                120_000L);
        assertThat(heard).isEmpty();
    }

    @Test
    void oneCheckCoversABurstOfNotifications() {
        host.routing.addAddress(host.lan, InetAddress.ofLiteral("192.168.8.1"), 24);
        for (int i = 0; i < 4; i++) {
            notice();
            runners.run(10 * MILLI);
        }
        runners.run(LinuxModel.SECOND);

        assertThat(repairs).containsExactly(0L, 50L);
        assertThat(heard).containsOnlyOnce("networks");
    }

    @Test
    void aChangeWithoutANotificationIsFoundByTheNextCheck() {
        assertThat(lost).isEmpty();
        host.routing.unplug(host.lan);
        runners.run(10 * LinuxModel.SECOND);

        assertThat(lost).containsExactly(prefix("192.168.7.0/24"));
        assertThat(heard).containsOnlyOnce("networks");
        assertThat(endpoints).noneMatch(endpoint -> endpoint.getHostString().equals("192.168.7.1"));
    }

    @Test
    void costlyChecksTakeATenthOfTheTimeHoweverManyNotificationsCome() {
        repairNanos = LinuxModel.SECOND;
        while (host.clock.get() < 200 * LinuxModel.SECOND) {
            notice();
            runners.run(100 * MILLI);
        }

        assertThat(repairs).hasSizeBetween(19, 23);
    }
}
