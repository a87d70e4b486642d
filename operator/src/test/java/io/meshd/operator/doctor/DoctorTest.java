package io.meshd.operator.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.control.PeersReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.SessionsReport;
import io.meshd.control.StatusReport;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.firewall.Firewalls;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.Distrust;
import io.meshd.protocol.status.RouteProblem;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DoctorTest {
    @TempDir
    private Path directory;

    private HealthyNode healthyNode;

    @BeforeEach
    void admit() throws IOException {
        healthyNode = new HealthyNode(directory);
    }

    private static Set<Topic> topics(List<Check> checks) {
        return checks.stream().map(Check::topic).collect(Collectors.toCollection(() -> EnumSet.noneOf(Topic.class)));
    }

    @Test
    void healthyHostWithoutADaemonPassesInEverythingButThat() {
        List<Check> checks = healthyNode.examine();

        assertThat(checks).filteredOn(check -> check.result() != Check.Result.PASS).map(Check::topic)
                .containsExactly(Topic.DAEMON);
        assertThat(topics(checks)).hasSizeGreaterThanOrEqualTo(30).contains(Topic.CONFIG, Topic.SEED_ADDRESSES);
    }

    @Test
    void healthyMeshPassesInEveryTopic() {
        List<Check> checks = healthyNode.up().examine();

        assertThat(checks).filteredOn(check -> check.result() != Check.Result.PASS).isEmpty();
        assertThat(topics(checks)).isEqualTo(EnumSet.allOf(Topic.class));
    }

    @Test
    void whatIsAmissAlwaysHasARemedyAndWhatPassesHasNone() {
        healthyNode.host.root = false;
        healthyNode.host.kernel = "4.9.0";
        healthyNode.host.tunFault = "nonsense";

        assertThat(healthyNode.examine()).allSatisfy(
                check -> assertThat(check.remedy() == null).isEqualTo(check.result() == Check.Result.PASS));
    }

    @Test
    void ordinaryUserIsToldWhatWasNotSeen() {
        healthyNode.host.root = false;
        healthyNode.host.process = null;

        assertThat(healthyNode.up().examine()).filteredOn(check -> check.message().startsWith("not checked: "))
                .allSatisfy(check -> assertThat(check.remedy()).startsWith("sudo meshd ").endsWith(" doctor"))
                .map(Check::topic).contains(Topic.FIREWALL, Topic.FORWARD_FILTER, Topic.OPEN_FILES);
    }

    @Test
    void whatTheDaemonHasIsNoFaultForAUserWhomItDoesNotAnswer() {
        healthyNode.host.root = false;
        healthyNode.host.netAdmin = false;
        healthyNode.host.portFree = false;
        healthyNode.host.tunFault = "/dev/net/tun: permission denied: run as root";
        healthyNode.host.link(FakeHost.MESH0, "mesh0", "tun", FakeHost.NO_LINK_LAYER);

        List<Check> checks = healthyNode.examineFromOutside();

        assertThat(checks).noneMatch(check -> check.result() == Check.Result.FAIL);
        assertThat(checks).filteredOn(check -> check.message().equals("not checked: the state of the daemon"))
                .map(Check::topic).contains(Topic.TUN_DEVICE, Topic.RIGHTS, Topic.INTERFACE, Topic.UDP_PORT);
    }

    @Test
    void buffersDependOnTheRightsOfTheDaemonAndNotOnItsInterface() {
        healthyNode.host.sysctls.put("net/core/rmem_max", "212992");
        healthyNode.running = true;
        healthyNode.device = null;
        assertThat(healthyNode.found(Topic.SOCKET_BUFFERS, Check.Result.PASS).message()).contains("CAP_NET_ADMIN");

        healthyNode.host.daemonNetAdmin = false;

        assertThat(healthyNode.found(Topic.SOCKET_BUFFERS, Check.Result.WARN).message()).contains("212992");
    }

    @Test
    void slowerOpenSslIsNoFault() {
        healthyNode.up().ciphers = HealthyNode.ciphersOfJava(StatusReport.OpenSsl.SLOWER);

        assertThat(healthyNode.found(Topic.CIPHERS, Check.Result.PASS).message())
                .isEqualTo("chacha20-poly1305 400 MB/s by JDK 25, which is faster than the OpenSSL of this host");
    }

    @Test
    void invalidConfigurationDoesNotKeepTheRestFromBeingLookedAt() {
        healthyNode.config("[node]\nlisten_port = 70000\n");
        healthyNode.host.netAdmin = false;

        assertThat(healthyNode.found(Topic.CONFIG, Check.Result.FAIL).remedy()).contains("meshd.toml:2");
        assertThat(healthyNode.found(Topic.RIGHTS, Check.Result.FAIL).remedy()).contains("NET_ADMIN");
    }

    @Test
    void daemonHoldsPortDeviceAndRightsItself() {
        healthyNode.host.netAdmin = false;
        healthyNode.host.portFree = false;
        healthyNode.host.tunFault = "/dev/net/tun: permission denied: run as root";

        assertThat(healthyNode.up().examine()).filteredOn(check -> check.result() == Check.Result.FAIL).isEmpty();
        assertThat(healthyNode.found(Topic.RIGHTS, Check.Result.PASS).message()).contains("4711");
        assertThat(healthyNode.found(Topic.UDP_PORT, Check.Result.PASS).message()).contains("51821");
    }

    @Test
    void secondDaemonOfAHostMayHaveTheSameRange() {
        healthyNode.host.links.add(new Link(7, "mesh1", FakeHost.UP | 0x10, 1420, "tun",
                FakeHost.NO_LINK_LAYER));
        healthyNode.host.addresses.add(FakeHost.address(7, "10.99.0.7", 16));
        healthyNode.host.link(8, "mesh1k", "wireguard", FakeHost.NO_LINK_LAYER);
        healthyNode.host.addresses.add(FakeHost.address(8, "10.99.0.7", 32));

        assertThat(healthyNode.found(Topic.LOCAL_NETWORKS, Check.Result.PASS).message()).contains("10.99.0.0/16",
                "mesh1",
                "another mesh of this host");
        assertThat(healthyNode.examine()).filteredOn(check -> check.topic() == Topic.LOCAL_NETWORKS).hasSize(1);
        assertThat(healthyNode.examine()).noneMatch(check -> check.result() == Check.Result.FAIL);
    }

    @Test
    void widerPrefixThanALocalNetworkLeavesThatNetworkReachable() {
        healthyNode.trust("gamma", "prefix=\"172.16.0.0/12\"", HealthyNode.key(2));
        healthyNode.host.link(5, "docker0", "bridge", FakeHost.ETHER);
        healthyNode.host.addresses.add(FakeHost.address(5, "172.17.0.1", 16));

        assertThat(healthyNode.found(Topic.LOCAL_NETWORKS, Check.Result.WARN).message())
                .contains("172.16.0.0/12 of gamma overlaps 172.17.0.0/16 on docker0");
    }

    @Test
    void peerWinsInAContainerNetworkInsideTheRangeOfTheMesh() {
        healthyNode.trust("gamma", "prefix=\"10.99.99.186/32\"", HealthyNode.key(2));
        healthyNode.host.link(5, "docker1", "bridge", FakeHost.ETHER);
        healthyNode.host.addresses.add(FakeHost.address(5, "10.99.99.1", 24));

        Check check = healthyNode.found(Topic.LOCAL_NETWORKS, Check.Result.WARN);

        assertThat(check.message()).startsWith("10.99.99.0/24 on docker1 is in 10.99.0.0/16 of tun.derive_from");
        assertThat(check.remedy()).startsWith("change the network of docker1; or on all hosts of the mesh");
    }

    @Test
    void interfaceOfTheKernelsWireGuardHasTheAddressesOfTheMesh() {
        healthyNode.up().config("[tun]\naddress = \"10.99.0.7\"\nprefix_len = 32\n[tunnel]\nkernel = true");
        healthyNode.host.link(5, "mesh0k", "wireguard", FakeHost.NO_LINK_LAYER);
        healthyNode.host.addresses.add(FakeHost.address(5, "10.99.0.7", 32));

        assertThat(healthyNode.found(Topic.OVERLAY_ADDRESS, Check.Result.PASS).message()).contains("no other");
        assertThat(healthyNode.found(Topic.LOCAL_NETWORKS, Check.Result.PASS).message()).contains("no prefix");
    }

    @Test
    void seedInTheNetworkOfThisHostIsOutsideTheMesh() {
        healthyNode.trust("beta", "prefix=\"192.0.2.0/24\",seed=\"192.0.2.20:51821\"", HealthyNode.BETA);

        assertThat(healthyNode.found(Topic.SEED_ADDRESSES, Check.Result.PASS).message())
                .contains("has a route to 1 seed");
    }

    @Test
    void aMemberInARoutedLanIsFoundWhicheverPathIsInUse() {
        healthyNode.up().config("[node]\nprefixes = [\"192.168.50.0/24\"]\n");
        healthyNode.host.link(5, "lan0", "", FakeHost.ETHER);
        healthyNode.host.addresses.add(FakeHost.address(5, "192.168.50.1", 24));
        healthyNode.sessions.add(new SessionsReport.Session("beta", "id", PathClass.DIRECT, "[fd50::30]:51821", null,
                false, Instant.EPOCH, null, false,
                List.of(new SessionsReport.Candidate("[fd50::30]:51821", "lan", 1.0, 0.0, "chosen"),
                        new SessionsReport.Candidate("192.168.50.9:51821", "lan", null, null, "unproven"),
                        new SessionsReport.Candidate("192.168.50.30:51821", "lan", 1.0, 0.0, "alive"))));

        assertThat(healthyNode.found(Topic.RETURN_ROUTE, Check.Result.WARN).message())
                .startsWith("beta is a member, so peers do not reach its address 192.168.50.30 ");
    }

    @Test
    void hostsBehindThisOneNeedForwardingAndAWayBack() {
        healthyNode.config("[node]\nprefixes = [\"192.168.50.0/24\"]\n");
        healthyNode.host.link(5, "lan0", "", FakeHost.ETHER);
        healthyNode.host.addresses.add(FakeHost.address(5, "192.168.50.1", 24));

        assertThat(healthyNode.found(Topic.FORWARDING, Check.Result.PASS).message()).contains("192.168.50.0/24");
        assertThat(healthyNode.found(Topic.RETURN_ROUTE, Check.Result.PASS).message())
                .contains("ip route add 10.99.0.0/16 via 192.168.50.1");
    }

    @Test
    void strangerThatHasStoppedTryingIsNoFault() {
        healthyNode.up().knocks = 3;
        healthyNode.quietSeconds = 61;

        assertThat(healthyNode.found(Topic.KNOCKS, Check.Result.PASS).message()).startsWith("no untrusted key");
    }

    @Test
    void networksToWhichTheDaemonForwardsNeedNothing() {
        healthyNode.config("""
                [node]
                prefixes = ["192.168.50.0/24"]
                [gateway]
                forward = ["192.168.50.0/24"]
                masquerade = ["192.168.50.0/24"]
                """);
        healthyNode.host.link(5, "lan0", "", FakeHost.ETHER);
        healthyNode.host.addresses.add(FakeHost.address(5, "192.168.50.1", 24));
        healthyNode.host.sysctls.put("net/ipv4/ip_forward", "0");
        healthyNode.host.iptables = Firewalls.DOCKER;

        assertThat(healthyNode.found(Topic.FORWARDING, Check.Result.PASS).message()).contains("192.168.50.0/24");
        assertThat(healthyNode.found(Topic.FORWARD_FILTER, Check.Result.PASS).message()).contains("no rule");
        assertThat(healthyNode.found(Topic.RETURN_ROUTE, Check.Result.PASS).message()).contains("answer to this host");
    }

    @Test
    void forwardingKeepsTheRoutesThatRoutersAdvertise() {
        healthyNode.write(healthyNode.home.operatorTrust().resolve("phone.pub"),
                "prefix=\"10.99.7.7/32,fd42:1::7/128\" wireguard-x25519 " + HealthyNode.deviceKey() + " phone");
        healthyNode.host.sysctls.putAll(Map.of("net/ipv4/ip_forward", "0", "net/ipv6/conf/all/forwarding", "0",
                "net/ipv6/conf/eth0/accept_ra", "1", "net/ipv6/conf/eth1.7/accept_ra", "1",
                "net/ipv6/conf/eth2/accept_ra", "0", "net/ipv6/conf/wg0/accept_ra", "1"));
        healthyNode.host.link(4, "eth1.7", "vlan", FakeHost.ETHER);
        healthyNode.host.link(5, "eth2", "", FakeHost.ETHER);
        healthyNode.host.link(6, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
        for (int link : new int[]{FakeHost.ETH0, 4, 5, 6}) {
            healthyNode.host.addresses.add(FakeHost.address(link, "2001:db8:" + link + "::7", 64));
        }

        assertThat(healthyNode.found(Topic.FORWARDING, Check.Result.WARN).remedy()).startsWith("sysctl -w "
                + "net.ipv6.conf.eth0.accept_ra=2 net/ipv6/conf/eth1.7/accept_ra=2 net.ipv4.ip_forward=1 "
                + "net.ipv6.conf.all.forwarding=1 | tee -a /etc/sysctl.d/meshd.conf, ");
    }

    @Test
    void containerIsChangedOnItsHost() {
        healthyNode.write(healthyNode.home.operatorTrust().resolve("phone.pub"),
                "prefix=\"10.99.7.7/32\" wireguard-x25519 " + HealthyNode.deviceKey() + " phone");
        healthyNode.host.sysctls.put("net/ipv4/ip_forward", "0");
        healthyNode.host.writable = false;

        assertThat(healthyNode.found(Topic.FORWARDING, Check.Result.WARN).remedy()).startsWith("sysctl -w "
                + "net.ipv4.ip_forward=1 | tee -a /etc/sysctl.d/meshd.conf, on the host of this container, or by "
                + "--sysctl ");

        healthyNode.host.netAdmin = false;
        healthyNode.host.sysctls.put("net/core/rmem_max", "212992");
        assertThat(healthyNode.found(Topic.SOCKET_BUFFERS, Check.Result.WARN).remedy()).as("a setting of all networks")
                .endsWith(", on the host of this container, and restart the daemon");
    }

    @Test
    void firewallThatAcceptsPingsMayCloseServices() {
        healthyNode.host.iptables = Firewalls.UFW.replace("-A ufw-user-input -p tcp",
                "-A ufw-user-input -p udp -m udp --dport 51821 -j ACCEPT\n-A ufw-user-input -p tcp");

        assertThat(healthyNode.found(Topic.FIREWALL, Check.Result.PASS).message()).startsWith("no rule blocks the mesh")
                .contains("the policy of chain INPUT of iptables drops connections of peers to services");
    }

    @Test
    void packetsOfAStockDeviceArePassedOnAsWell() {
        healthyNode.write(healthyNode.home.operatorTrust().resolve("phone.pub"),
                "prefix=\"10.99.7.7/32\" wireguard-x25519 " + HealthyNode.deviceKey() + " phone");
        healthyNode.host.sysctls.put("net/ipv4/ip_forward", "0");
        healthyNode.host.iptables = Firewalls.DOCKER;

        assertThat(healthyNode.found(Topic.FORWARDING, Check.Result.WARN).message()).contains("10.99.7.7/32");
        assertThat(healthyNode.found(Topic.FORWARD_FILTER, Check.Result.FAIL).remedy())
                .startsWith("iptables -A FORWARD -i mesh0 -o mesh0 -d 10.99.7.7/32 -j ACCEPT && ");
    }

    @Test
    void anInvalidConfigurationSaysWhatWasNotChecked() {
        healthyNode.config("[node");

        assertThat(healthyNode.examine()).filteredOn(check -> !check.isChecked()).map(Check::message)
                .anyMatch(message -> message.contains("without a valid configuration"));
    }

    @Test
    void oneRemedyOpensTheLanAndTheInternet() {
        healthyNode.up().config("""
                [node]
                prefixes = ["192.0.2.0/24", "0.0.0.0/0"]
                [gateway]
                forward = ["192.0.2.0/24", "0.0.0.0/0"]
                """);
        healthyNode.host.iptables = Firewalls.DOCKER;

        assertThat(healthyNode.found(Topic.FORWARD_FILTER, Check.Result.FAIL).remedy())
                .contains("-i mesh0 -o eth0 -d 192.0.2.0/24 -j ACCEPT", "-i mesh0 -o eth0 -j ACCEPT");
    }

    @Test
    void mtuOfAHostWithOnlyIpv6IsChecked() {
        healthyNode.host.routes.set(0, FakeHost.route("::", 0, FakeHost.ETH0, Route.MAIN_TABLE, "fe80::1"));
        assertThat(healthyNode.found(Topic.MTU, Check.Result.PASS).message()).contains("fits 1500 of eth0");

        healthyNode.host.links.set(1, new Link(FakeHost.ETH0, "eth0", FakeHost.UP, 1492, "", FakeHost.ETHER));

        assertThat(healthyNode.found(Topic.MTU, Check.Result.WARN).remedy()).endsWith(" to 1412");
    }

    @Test
    void hostWithoutIpv6IsHealthy() {
        healthyNode.host.sysctls.put("net/ipv6/conf/all/disable_ipv6", "1");
        assertThat(healthyNode.found(Topic.IPV6, Check.Result.PASS).message()).contains("this host has none");

        healthyNode.host.sysctls.keySet().removeIf(name -> name.startsWith("net/ipv6/"));

        assertThat(healthyNode.up().examine()).allMatch(check -> check.result() == Check.Result.PASS);
    }

    @Test
    void daemonOfSystemdIsRestartedBySystemd() {
        healthyNode.up().version = "0.0.9";
        assertThat(healthyNode.found(Topic.VERSION, Check.Result.WARN).remedy()).isEqualTo("meshd --home "
                + healthyNode.home.directory() + " down && meshd --home " + healthyNode.home.directory()
                + " up --detach");

        healthyNode.host.commandLine = List.of("/usr/bin/java", "-cp", "all.jar", "io.meshd.daemon.Main", "up",
                "--detach",
                "--no-tun", "--seed", "beta@198.51.100.10:51821", "--home", "/srv/mesh", "-c", "/srv/my mesh.toml", "");
        assertThat(healthyNode.found(Topic.VERSION, Check.Result.WARN).remedy())
                .endsWith(" up --detach --no-tun --seed beta@198.51.100.10:51821 -c '/srv/my mesh.toml'");

        healthyNode.host.unit = "meshd.service";

        assertThat(healthyNode.found(Topic.VERSION, Check.Result.WARN).remedy())
                .isEqualTo("systemctl restart meshd.service");
    }

    @Test
    void daemonThatIsTheFirstProcessOfAContainerIsRestartedWithIt() {
        StartCommands first = new StartCommands(healthyNode.host, healthyNode.home);
        StartCommands further = new StartCommands(healthyNode.host, healthyNode.home.network("office"));

        assertThat(first.restart(1)).isEqualTo("restart the container");
        assertThat(further.restart(1)).endsWith(" --network office up");
    }

    @Test
    void commandForAnotherHostDoesNotNameThisHostsHome() {
        healthyNode.up().knocks = 3;
        healthyNode.peers.set(0,
                HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE, "run there: meshd trust ID",
                        Distrust.POSSIBLE));

        assertThat(healthyNode.found(Topic.KNOCKS, Check.Result.WARN).remedy()).contains("`meshd export` there",
                "meshd --home " + healthyNode.home.directory() + " trust KEY");
        assertThat(healthyNode.found(Topic.ONE_SIDED_TRUST, Check.Result.WARN).remedy())
                .contains("there: meshd trust ");
    }

    @Test
    void ownNetworkOfTheInterfaceNeedsNoWayBack() {
        healthyNode.config("[tun]\naddress = \"10.42.0.1\"\nprefix_len = 24\n");

        assertThat(healthyNode.found(Topic.RETURN_ROUTE, Check.Result.PASS).message()).startsWith("not needed");
    }

    /** With the printed rule, the mesh would leave beside the tunnel, where the firewall drops it. */
    @Test
    void meshInsideAVpnWithAKillSwitchIsNoFault() {
        healthyNode.host.link(5, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
        healthyNode.host.routes.add(FakeHost.route("0.0.0.0", 0, 5, 51_820, null));
        healthyNode.host.rules.add(new RoutingRule(false, 32_765, 0xca6c, -1, true, 51_820, -1, 0, 1));
        healthyNode.host.firewall = Firewalls.KILL_SWITCH;

        assertThat(healthyNode.found(Topic.DEFAULT_ROUTE, Check.Result.PASS).message())
                .startsWith("the mesh travels inside wg0");
    }

    @Test
    void otherTunnelThatLetsTheMeshPastIsNoFault() {
        healthyNode.host.link(5, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
        healthyNode.host.routes.add(FakeHost.route("0.0.0.0", 0, 5, 51_820, null));
        healthyNode.host.rules.add(new RoutingRule(false, 32_765, 0xca6c, -1, true, 51_820, -1, 0, 1));
        Check caught = healthyNode.found(Topic.DEFAULT_ROUTE, Check.Result.WARN);
        assertThat(caught.remedy()).startsWith("ip rule add fwmark 0x6d lookup main priority 32764, ");

        healthyNode.host.rules.add(new RoutingRule(false, 32_764, RoutingRule.OWN_MARK, -1, false, 254, -1, 0, 1));

        assertThat(healthyNode.found(Topic.DEFAULT_ROUTE, Check.Result.PASS).message())
                .contains("not lead into a tunnel");
    }

    @Test
    void defaultRouteOfAnotherDaemonIsNotLeftOver() {
        healthyNode.host.rules.add(RoutingRule.unmarked(false, RoutingRule.OWN_MARK, DefaultRoutes.TABLE)
                .at(RoutingRule.OWN_PRIORITY));
        assertThat(healthyNode.found(Topic.LEFTOVERS, Check.Result.WARN).message()).contains("are blocked");

        healthyNode.host.links.add(new Link(7, "mesh1", 0x1 | 0x10000, 1420, "tun", FakeHost.NO_LINK_LAYER));
        healthyNode.host.routes.add(Route.via(7, InetAddress.ofLiteral("0.0.0.0"), 0, 1).inTable(DefaultRoutes.TABLE));

        assertThat(healthyNode.found(Topic.LEFTOVERS, Check.Result.PASS).message()).startsWith("none");
    }

    @Test
    void ruleForSomePacketsDoesNotDivertTheMesh() {
        healthyNode.trust("beta", "prefix=\"100.64.1.0/24\"", HealthyNode.BETA);
        healthyNode.host.link(5, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
        healthyNode.host.routes.add(FakeHost.route("0.0.0.0", 0, 5, 100, null));
        healthyNode.host.routes.add(FakeHost.route("100.64.0.0", 10, 5, 100, null));
        healthyNode.host.routes.add(new Route(InetAddress.ofLiteral("100.64.0.0"), 10, 0, 0, 52, RouteType.THROW, 3,
                null));
        healthyNode.host.rules.add(FakeHost.rule(5_270, 52));
        healthyNode.host.rules.add(new RoutingRule(false, 1_000, 7, -1, false, 100, -1, 0, 1));
        healthyNode.host.rules.add(new RoutingRule(false, 1_001, 0, 0, false, 100, -1, 0, 1,
                InetAddress.ofLiteral("192.0.2.77"), 32, 0, null, 0, false, false, 0));
        healthyNode.host.rules.add(new RoutingRule(false, 1_002, 0, 0, false, 100, -1, 0, 1, null, 0, 0, null, 0,
                true, false, 0));
        healthyNode.host.rules.add(new RoutingRule(false, 1_003, 0, 0, false, 100, -1, 0, 1, null, 0, 0,
                InetAddress.ofLiteral("203.0.113.0"), 24, false, false, 0));

        assertThat(healthyNode.found(Topic.DEFAULT_ROUTE, Check.Result.PASS).message()).contains("not lead");
        assertThat(healthyNode.found(Topic.ROUTING_RULES, Check.Result.PASS).message()).contains("no rule");
    }

    @Test
    void ruleOfAnotherProgramBehindTheMainTablesRoutesIsNoFault() {
        healthyNode.trust("beta", "prefix=\"100.64.1.0/24\"", HealthyNode.BETA);
        healthyNode.host.routes.add(FakeHost.route("100.64.0.0", 10, FakeHost.ETH0, 52, null));
        healthyNode.host.rules.add(FakeHost.rule(5_270, 52));
        healthyNode.host.rules.add(new RoutingRule(false, 5_269, 0, 0, false, Route.MAIN_TABLE, 0, 0, 1));

        assertThat(healthyNode.found(Topic.ROUTING_RULES, Check.Result.PASS).message()).contains("no rule");
    }

    @Test
    void exceptionForTheNetworkOfOnePeerLeavesThatOfAnotherDiverted() {
        healthyNode.trust("beta", "prefix=\"100.64.1.0/24\"", HealthyNode.BETA);
        healthyNode.trust("gamma", "prefix=\"100.64.2.0/24\"", HealthyNode.key(2));
        healthyNode.host.routes.add(FakeHost.route("100.64.0.0", 10, FakeHost.ETH0, 52, null));
        healthyNode.host.rules.add(FakeHost.rule(5_270, 52));
        healthyNode.host.rules.add(new RoutingRule(false, 5_269, 0, 0, false, Route.MAIN_TABLE, 0, 0, 1, null, 0, 0,
                InetAddress.ofLiteral("100.64.1.0"), 24, false, false, 0));

        assertThat(healthyNode.found(Topic.ROUTING_RULES, Check.Result.FAIL).message())
                .endsWith(" diverts packets for 100.64.2.0/24 of gamma to 100.64.0.0/10 on eth0");
    }

    @Test
    void routeOfAPeerThatHasJustLeftIsNotMissed() {
        healthyNode.up().routes.set(0,
                new RoutesReport.Route("10.42.1.0/24", "beta", null, PathClass.DIRECT, false,
                        "its owner is gone", RouteProblem.Cause.OWNER_GONE));

        assertThat(healthyNode.examine()).filteredOn(check -> check.result() == Check.Result.FAIL).isEmpty();
    }

    @Test
    void warningThatAPeerIsNotReachedIsNotToldTwice() {
        healthyNode.warnings
                .add(Warning.of(Warning.Kind.PEER, "beta is not reached: it is hard. More: `meshd why beta`"));

        assertThat(healthyNode.up().found(Topic.WARNINGS, Check.Result.PASS).message()).contains("no other");
    }

    @Test
    void relayDoesNotHelpWithAPeerThatDoesNotTrustThisHost() {
        healthyNode.peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE,
                "It may not trust this host. To change that, run there: meshd trust ID --add --name alpha",
                Distrust.LIKELY));

        assertThat(healthyNode.up().found(Topic.RELAYS, Check.Result.PASS).message()).contains("none is needed");
    }

    @Test
    void idlePeersAreNoProblem() {
        healthyNode.up().seed("trust", "192.168.1.2:51821", "beta", "trying", "no answer");
        for (PeersReport.Path path : List.of(PeersReport.Path.NONE,
                new PeersReport.Path(PathClass.RELAY, null, "gamma", 9.0, 0.5))) {
            healthyNode.peers.set(0, new PeersReport.Peer("beta", HealthyNode.BETA.peerId(), null, List.of(), List.of(),
                    MemberState.ALIVE, null, false, path, null, 0, 0, 0, PeersReport.Source.TRUST, null, null, null,
                    true));

            assertThat(List.of(Topic.TUNNELS, Topic.RELAYED, Topic.LOSS, Topic.ONE_SIDED_TRUST))
                    .allSatisfy(topic -> healthyNode.found(topic, Check.Result.PASS));
        }
    }

    @Test
    void peerThatIsAwayIsNamed() {
        healthyNode.up().peers.set(0, HealthyNode.peer(MemberState.LEFT, PeersReport.Path.NONE, null));

        assertThat(healthyNode.found(Topic.TUNNELS, Check.Result.PASS).message()).endsWith("; not alive: beta");
    }

    @Test
    void removedPeersMayGoOnTrying() throws IOException {
        healthyNode.up().knocks = 3;
        Files.createDirectory(healthyNode.home.revoked());

        assertThat(healthyNode.found(Topic.KNOCKS, Check.Result.PASS).message()).contains("3 handshakes", "removed");
    }

    @Test
    void idlePeerIsNoFault() {
        healthyNode.peers.set(0, HealthyNode.peer(MemberState.ALIVE,
                PeersReport.Path.NONE, null));

        assertThat(healthyNode.up().found(Topic.TUNNELS, Check.Result.PASS).message()).contains("the first packet");
    }

    @Test
    void faultOfNamesDoesNotSendTheReaderBackToDoctor() {
        healthyNode.warnings.add(Warning.of(Warning.Kind.NAME_PORT,
                "cannot answer for names of the mesh at 10.42.0.1 port 21854: Address already in use",
                "see `meshd doctor`"));

        assertThat(healthyNode.up().found(Topic.MESH_NAMES, Check.Result.WARN).message())
                .isEqualTo("cannot answer for names of the mesh at 10.42.0.1 port 21854: Address already in use");
    }

    @Test
    void furtherNetworkUsesThePortOfTheFirst() {
        healthyNode.host.portFree = false;
        Home office = healthyNode.home.network("office");

        assertThat(new Doctor(healthyNode.host, office, new ConfigLoader(office, null, Overrides.NONE),
                HealthyNode.VERSION, HealthyNode.NOW).examine(new Doctor.Silence("not running", "meshd up", false)))
                .anyMatch(check -> check.topic() == Topic.UDP_PORT && check.result() == Check.Result.PASS);
    }

    @Test
    void everyTopicStandsInTheDocument() throws IOException {
        List<String> rows = Files.readAllLines(Path.of(System.getProperty("meshd.root", "..")).resolve(
                "docs/troubleshooting.md"));

        assertThat(EnumSet.allOf(Topic.class)).allSatisfy(topic -> assertThat(rows)
                .anyMatch(row -> row.startsWith("| `" + topic.label() + "` | ")));
    }

    @Test
    void missingRouteOfAnOlderDaemonIsReported() {
        healthyNode.up().routes.set(0,
                new RoutesReport.Route("10.42.1.0/24", "beta", null, PathClass.DIRECT, false, "taken by eth0", null));

        assertThat(healthyNode.found(Topic.ROUTES, Check.Result.WARN).message()).endsWith("taken by eth0");
    }

    @Test
    void hostWithoutInterfaceNeedsNoRoutes() {
        healthyNode.up().routes.set(0, new RoutesReport.Route("10.42.1.0/24", "beta", null, PathClass.DIRECT, false,
                "there is no interface", RouteProblem.Cause.NO_INTERFACE));

        assertThat(healthyNode.examine()).filteredOn(check -> check.result() == Check.Result.FAIL).isEmpty();
    }

    /** The manual has this recipe for an exit node inside wg-quick's tunnel. */
    @Test
    void staticRuleIntoAnotherVpnIsTheOperatorsChoice() {
        healthyNode.host.link(5, "wg0", "wireguard", FakeHost.NO_LINK_LAYER);
        healthyNode.host.routes.add(FakeHost.route("0.0.0.0", 0, 5, 51_820, null));
        healthyNode.host.rules
                .add(new RoutingRule(false, 32_765, 51_820, -1, true, 51_820, -1, Route.STATIC_PROTOCOL, 1));

        assertThat(healthyNode.up().examine()).filteredOn(check -> check.result() != Check.Result.PASS).isEmpty();
    }

    private Check reversePathWith(String fib) {
        healthyNode.host.firewalldPrerouting = "\t\tmeta nfproto ipv6 fib " + fib + " oif missing drop\n";
        return healthyNode.examine().stream().filter(check -> check.topic() == Topic.REVERSE_PATH).findFirst()
                .orElseThrow();
    }

    @Test
    void strictReversePathFilterOfFirewalldIsFoundWithAnExitNode() {
        healthyNode.up().host.routes.add(FakeHost.route("::", 0, FakeHost.ETH0, Route.MAIN_TABLE, null));
        assertThat(reversePathWith("saddr . mark . iif").result()).isEqualTo(Check.Result.PASS);

        healthyNode.config("[gateway]\nexit = \"" + HealthyNode.BETA.peerId() + "\"");

        assertThat(reversePathWith("saddr . mark . iif").remedy()).contains("IPv6_rpfilter=loose")
                .doesNotContain("--reload");
        assertThat(reversePathWith("saddr . mark").result()).isEqualTo(Check.Result.PASS);
    }
}
