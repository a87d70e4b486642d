package io.meshd.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.ServiceRules;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what a change of the policy does to TCP connections. */
class ServiceFilterTest {

    private static final IpAddress HERE = IpAddress.parse("10.99.1.1").orThrow();
    private static final IpAddress PEER = IpAddress.parse("10.99.1.2").orThrow();
    private static final AccessTable OPEN = table("all");
    private static final AccessTable CLOSED = table("icmp");
    private static final long WEEK_NANOS = Duration.ofDays(7).toNanos();

    private final ServiceFilter filter = new ServiceFilter(new FlowTable(new SplittableRandom(1)));

    private static AccessTable table(String ports) {
        Policy policy = new Policy(List.of(new Statement.Closed(),
                new Statement.Allow(new Subject.All(), new Subject.All(), Ports.parse(ports).orThrow())));
        return new AccessTable(AccessPlan.of(new MeshPolicy(policy, List.of(), Set.of(), Set.of(), false),
                new Parties(List.of(), List.of()), List.of()));
    }

    private boolean accepts(long nowNanos, AccessTable table, int from, int to, int flags) {
        byte[] packet = FlowPackets.tcp(PEER, from, HERE, to, flags);
        return filter.accepts(nowNanos, null, table, packet, 0, packet.length);
    }

    private void send(int from, int to, int flags) {
        byte[] packet = FlowPackets.tcp(HERE, from, PEER, to, flags);
        filter.sent(0, packet, 0, packet.length);
    }

    @ParameterizedTest
    @CsvSource({"40000,22", "22,443", "40000,50000", "22,50000"})
    void connectionOfAPeerEndsWithItsRuleWhateverItsPorts(int client, int service) {
        assertThat(accepts(0, OPEN, client, service, FlowPackets.SYN)).isTrue();
        send(service, client, FlowPackets.SYN | FlowPackets.ACK);

        assertThat(accepts(WEEK_NANOS, OPEN, client, service, FlowPackets.ACK)).isTrue();
        assertThat(accepts(WEEK_NANOS, CLOSED, client, service, FlowPackets.ACK)).isFalse();
        assertThat(accepts(WEEK_NANOS, CLOSED, client, service, FlowPackets.RST)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"40000,22", "800,2049", "40000,50000", "2000,50000"})
    void connectionOfThisHostNeedsNoRuleForItsAnswers(int client, int service) {
        // The port was that of a service before.
        send(client, 1, FlowPackets.SYN | FlowPackets.ACK);
        send(client, service, FlowPackets.SYN);

        assertThat(accepts(0, CLOSED, service, client, FlowPackets.SYN | FlowPackets.ACK)).isTrue();
        assertThat(accepts(WEEK_NANOS, CLOSED, service, client, FlowPackets.ACK)).isTrue();
    }

    @Test
    void connectionsFromBeforeARestartAreToldByTheirPorts() {
        assertThat(accepts(0, CLOSED, 40_000, 22, FlowPackets.ACK)).isFalse();
        assertThat(accepts(0, table("tcp/22"), 40_000, 22, FlowPackets.ACK)).isTrue();
        assertThat(accepts(0, CLOSED, 22, 40_000, FlowPackets.ACK)).isTrue();
    }

    @Test
    void bothEndsGetAResetWithTheNumberThatTheyExpect() {
        byte[] packet = FlowPackets.tcp(PEER, 40_000, HERE, 22, FlowPackets.ACK);
        assertThat(filter.accepts(0, null, CLOSED, packet, 0, packet.length)).isFalse();

        ByteBuffer back = ByteBuffer.wrap(filter.refusal(packet, 0, packet.length));
        ByteBuffer on = ByteBuffer.wrap(filter.ending(packet, 0, packet.length));
        assertThat(IpPacket.destination(back.array(), 0)).isEqualTo(PEER);
        assertThat(IpPacket.destination(on.array(), 0)).isEqualTo(HERE);
        assertThat(List.of(back.getInt(24), on.getInt(24))).containsExactly(2_000, 1_000);
        assertThat(List.of(back.get(33), on.get(33))).containsOnly((byte) FlowPackets.RST);
    }

    @Test
    void ownRulesNarrowThePolicyAndCannotWidenIt() {
        byte[] packet = FlowPackets.tcp(PEER, 40_000, HERE, 22, FlowPackets.SYN);

        assertThat(filter.accepts(0, ServiceRules.parse("!tcp/22").orThrow(), OPEN, packet, 0, packet.length))
                .isFalse();
        assertThat(filter.isByPolicy()).isFalse();
        assertThat(filter.accepts(0, ServiceRules.parse("tcp/22").orThrow(), CLOSED, packet, 0, packet.length))
                .isFalse();
        assertThat(filter.isByPolicy()).isTrue();
    }
}
