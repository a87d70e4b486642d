package io.meshd.netio.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class DefaultRoutesTest {
    private static final int UPLINK = 2;
    private static final int MESH = 7;
    private static final int KERNEL = 8;

    private static LocalAddress local(String address, int length, int interfaceIndex) {
        return new LocalAddress(InetAddress.ofLiteral(address), length, interfaceIndex, 0);
    }

    /** With a rule for such an address, packets to the internet would bypass the exit node. */
    @Test
    void addressesOfTheKernelsWireGuardBelongToTheMesh() {
        List<LocalAddress> all = List.of(local("127.0.0.1", 8, 1), local("::1", 128, 1), local("192.0.2.5", 24, UPLINK),
                local("10.99.1.1", 16, MESH), local("10.99.1.1", 32, KERNEL), local("2001:db8::5", 64, UPLINK),
                local("fe80::5", 64, UPLINK), local("fd99:6d67::1", 64, MESH), local("fd99:6d67::1", 128, KERNEL));

        assertThat(DefaultRoutes.outside(Set.of(MESH), false, all))
                .containsExactly(InetAddress.ofLiteral("192.0.2.5"));
        assertThat(DefaultRoutes.outside(Set.of(MESH), true, all))
                .containsExactly(InetAddress.ofLiteral("2001:db8::5"));
    }

    /** A killed daemon of an older version has left an unreachable route, which must apply until the new rules do. */
    @Test
    void rulesOfAnOlderVersionCloseTheWayUntilTheNewOnesDo() throws IOException {
        List<Route> ways = new ArrayList<>();
        RoutingModel.Packet packet = RoutingModel.Packet.to(InetAddress.ofLiteral("198.51.100.7"));
        class Watch implements RoutingModel.Observer {
            @Nullable
            RoutingModel host;

            @Override
            public void before() {}

            @Override
            public void changed() {
                if (host != null) {
                    ways.addAll(host.ways(packet));
                }
            }
        }
        Watch watch = new Watch();
        RoutingModel host = new RoutingModel(watch);
        int uplink = host.plug("eth0", "");
        host.addAddress(uplink, InetAddress.ofLiteral("192.0.2.5"), 24);
        host.addRoute(Route.via(uplink, InetAddress.ofLiteral("0.0.0.0"), 0, 100));
        OlderVersion older = new OlderVersion(host, false);
        older.start();
        older.end();
        int mesh = host.openTun("mesh1");
        host.addAddress(mesh, InetAddress.ofLiteral("10.99.1.2"), 16);
        host.switchLink(mesh, true);

        watch.host = host;
        assertThat(new DefaultRoutes(host).install(false, mesh)).isTrue();

        assertThat(host.interfaces(DefaultRoutes.OLDER_TABLE, false)).isEmpty();
        assertThat(ways).isNotEmpty().allMatch(way -> way.interfaceIndex() == mesh);
    }

    /** The rule into the mesh is the last one, so that no connection is cut before its exception is there. */
    @Test
    void exceptionsComeBeforeTheRuleIntoTheMesh() {
        List<InetAddress> sources = List.of(InetAddress.ofLiteral("192.0.2.5"));

        assertThat(DefaultRoutes.running(false, sources)).extracting(RoutingRule::toString).containsExactly(
                "-4 nop", "-4 from 192.0.2.5/32 goto 31795", "-4 table 254 suppress_prefixlength 1",
                "-4 table 254 suppress_prefixlength 0", "-4 not fwmark 0x6d table 31790");
    }

    /**
     * A packet into the mesh must match the rule that keeps it there before the one for the host's answers, at any moment
     * while both are added or removed.
     */
    @Test
    void packetsIntoTheMeshNeverCountAsAnswers() {
        List<RoutingRule> v4 = DefaultRoutes.stopped(false, List.of(InetAddress.ofLiteral("10.99.1.1")));
        List<RoutingRule> v6 = DefaultRoutes.stopped(true, List.of(InetAddress.ofLiteral("fd99::1")));

        assertThat(v4).extracting(RoutingRule::toString).containsExactly("-4 from 0.0.0.0/32 iif lo goto 31793",
                "-4 from 10.99.1.1/32 goto 31793", "-4 from 0.0.0.0/1 iif lo goto 31795",
                "-4 from 128.0.0.0/1 iif lo goto 31795");
        assertThat(v6).extracting(RoutingRule::toString).containsExactly("-6 from fd99:0:0:0:0:0:0:1/128 goto 31793",
                "-6 from 0:0:0:0:0:0:0:0/1 iif lo goto 31795", "-6 from 8000:0:0:0:0:0:0:0/1 iif lo goto 31795");
        assertThat(v4).isSortedAccordingTo(Comparator.comparingInt(RoutingRule::priority));
        assertThat(DefaultRoutes.inOrderOfRemoval(v4))
                .isSortedAccordingTo(Comparator.comparingInt(RoutingRule::priority).reversed());
        assertThat(DefaultRoutes.inOrderOfRemoval(DefaultRoutes.running(false, List.of())).getFirst().table())
                .isEqualTo(DefaultRoutes.TABLE);
    }
}
