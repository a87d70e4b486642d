package io.meshd.operator.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.PeersReport;
import io.meshd.control.RouterReport;
import io.meshd.netio.netlink.Route;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One fault gives one finding with a remedy, and a check that could not look says so. */
final class CausesTest {

    private final HealthyNode node;

    CausesTest(@TempDir Path directory) throws IOException {
        node = new HealthyNode(directory).up();
    }

    private List<Topic> leading() {
        return node.examine().stream().filter(check -> check.isFault() && check.cause() == null).map(Check::topic)
                .toList();
    }

    private void loseAllPeers() {
        node.alive = 0;
        node.publicEndpoints = List.of();
        node.administrators = List.of("beta");
        node.peers.set(0, HealthyNode.peer(MemberState.UNKNOWN, PeersReport.Path.NONE, null));
        for (int i = 0; i < 6; i++) {
            node.seed("disk", "203.0.113." + i + ":51821", "beta", "trying", "no answer");
        }
    }

    @Test
    void aMissingPortForwardExplainsAllSilence() {
        loseAllPeers();
        node.router = new RouterReport("192.168.1.3", false, true, List.of());

        assertThat(leading()).containsExactly(Topic.NAT);
        assertThat(node.examine()).filteredOn(check -> check.cause() != null && check.cause().topic() == Topic.NAT)
                .hasSizeGreaterThanOrEqualTo(8);
        assertThat(node.found(Topic.NAT, Check.Result.FAIL).message()).doesNotContain("trust", "blocked");
    }

    @Test
    void aMissingDefaultRouteExplainsPeersThatAreOnlyHeard() {
        node.config("[[bootstrap_peers]]\naddress = \"203.0.113.9:51821\"");
        node.host.routes.removeIf(Route::isDefault);
        node.host.routeFaults.put("203.0.113.9", "Network is unreachable");
        node.peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE, "No answer."));

        assertThat(leading()).containsExactly(Topic.DEFAULT_ROUTE);
    }

    @Test
    void soItDoesOnAHostThatOnlyRemembersItsPeers() {
        node.seed("disk", "203.0.113.9:51821", null, "answered", null);
        node.host.routes.removeIf(Route::isDefault);
        node.host.routeFaults.put("203.0.113.9", "Network is unreachable");
        node.peers.set(0, HealthyNode.peer(MemberState.ALIVE, PeersReport.Path.NONE, "No answer."));
        node.warnings.add(
                Warning.about(WarningCode.RELAY_TCP, Warning.TCP_FAILED, "beta does not answer over UDP"));

        assertThat(leading()).containsExactly(Topic.DEFAULT_ROUTE);
    }

    @Test
    void aClaimedTakeoverComesBeforeTheAdviceToMakeOne() {
        node.administrators = List.of("beta");
        node.peers.set(0, HealthyNode.peer(MemberState.DEAD, PeersReport.Path.NONE, null));
        node.warnings.add(Warning.of(WarningCode.TAKEOVER_CLAIM, "gamma says that it follows delta"));

        assertThat(leading()).contains(Topic.WARNINGS).doesNotContain(Topic.ADMINISTRATORS);
    }

    @Test
    void anExpiryExplainsAllSilence() {
        loseAllPeers();
        node.warnings.add(Warning.of(Warning.Kind.DISTRUSTED, "beta does not trust this host any more"));
        node.warnings.add(Warning.about(WarningCode.TRUST, Warning.EXPIRED, "the access of this host has expired"));

        assertThat(leading()).containsExactly(Topic.WARNINGS);
    }

    @Test
    void aRemovalByAnAdministratorExplainsAllSilence() {
        loseAllPeers();
        node.warnings.add(Warning.of(Warning.Kind.DISTRUSTED, "beta does not trust this host any more"));
        assertThat(leading()).containsExactly(Topic.WARNINGS);

        node.administrators = List.of();
        assertThat(leading()).as("beta decides only for itself").contains(Topic.WARNINGS).hasSizeGreaterThan(1);
    }

    @Test
    void aFirewallExplainsSilenceOnlyByItsRuleForTheUdpPort() {
        loseAllPeers();
        node.router = new RouterReport("192.168.1.3", false, true, List.of());
        node.host.iptables = """
                *filter
                :INPUT DROP [0:0]
                -A INPUT -i eth0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
                COMMIT
                """;

        assertThat(node.found(Topic.FIREWALL, Check.Result.FAIL).message()).contains("from mesh0");
        assertThat(node.found(Topic.TUNNELS, Check.Result.WARN).cause()).extracting(Check::message).asString()
                .startsWith("new connections to UDP port");
    }

    @Test
    void checksWithoutPeersStayPassedButAreNotChecked() {
        assertThat(node.found(Topic.CLONED_KEY, Check.Result.PASS).isChecked()).isTrue();
        loseAllPeers();

        Check check = node.found(Topic.CLONED_KEY, Check.Result.PASS);
        assertThat(check.isChecked()).isFalse();
        assertThat(check.message()).isEqualTo("not checked: no peer is connected");
    }

    @Test
    void aForwardInUseIsNotAdvised() {
        node.mapping = MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT;
        node.router = new RouterReport("192.168.1.3", false, false, List.of());
        assertThat(node.found(Topic.NAT, Check.Result.WARN).remedy()).contains("to 192.168.1.3");

        node.router = new RouterReport("192.168.1.3", true, false, List.of());
        assertThat(leading()).isEmpty();
    }

    @Test
    void theDaemonsWarningFollowsTheCheckOfTheSameThing() {
        node.warnings.add(Warning.of(WarningCode.STATE, "cannot save"));
        assertThat(leading()).containsExactly(Topic.WARNINGS);

        node.host.usableBytes = 4096;
        assertThat(leading()).containsExactly(Topic.STATE);
    }

    @Test
    void independentFaultsKeepTheirRemedies() {
        loseAllPeers();
        node.router = new RouterReport("192.168.1.3", false, true, List.of());
        node.host.usableBytes = 4096;

        assertThat(leading()).containsExactly(Topic.STATE, Topic.NAT);
    }
}
