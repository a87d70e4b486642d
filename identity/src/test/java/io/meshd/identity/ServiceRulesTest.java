package io.meshd.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.ServiceRules.Protocol;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceRulesTest {
    @Test
    void allowsWhatIsListedAndNothingElse() {
        ServiceRules rules = ServiceRules.parse("tcp/22, TCP/443,udp/5000-5010,icmp").orThrow();

        assertThat(rules.allows(Protocol.TCP, 22)).isTrue();
        assertThat(rules.allows(Protocol.TCP, 443)).isTrue();
        assertThat(rules.allows(Protocol.TCP, 23)).isFalse();
        assertThat(rules.allows(Protocol.UDP, 22)).isFalse();
        assertThat(rules.allows(Protocol.UDP, 4_999)).isFalse();
        assertThat(rules.allows(Protocol.UDP, 5_000)).isTrue();
        assertThat(rules.allows(Protocol.UDP, 5_010)).isTrue();
        assertThat(rules.allows(Protocol.UDP, 5_011)).isFalse();
        assertThat(rules.allows(Protocol.ICMP, 0)).isTrue();
        assertThat(rules).hasToString("tcp/22,tcp/443,udp/5000-5010,icmp");
    }

    @Test
    void readsThePortFirstAsOtherFirewallsDo() {
        assertThat(ServiceRules.parse("22/tcp,5000-5010/udp").orThrow()).hasToString("tcp/22,udp/5000-5010");
        assertThat(ServiceRules.parse("!25/tcp").orThrow()).hasToString("!tcp/25");
        for (String wrong : List.of("22/tcp443", "80/tcp80", "!22/tcp5", "22/tcp-25", "22/tcp/23", "/tcp")) {
            assertThat(ServiceRules.rule(wrong)).as(wrong).isNull();
        }
    }

    @Test
    void protocolAloneMeansAllPortsAndNoneMeansNothing() {
        assertThat(ServiceRules.parse("tcp").orThrow().allows(Protocol.TCP, 65_535)).isTrue();
        ServiceRules none = ServiceRules.parse("none").orThrow();
        for (Protocol protocol : Protocol.values()) {
            assertThat(none.allows(protocol, 80)).isFalse();
        }
        assertThat(none).hasToString("none");
    }

    @Test
    void anExceptionAtFirstAllowsEverythingElse() {
        ServiceRules rules = ServiceRules.parse("!tcp/25,!icmp").orThrow();

        assertThat(rules.allows(Protocol.TCP, 25)).isFalse();
        assertThat(rules.allows(Protocol.TCP, 26)).isTrue();
        assertThat(rules.allows(Protocol.UDP, 25)).isTrue();
        assertThat(rules.allows(Protocol.ICMP, 0)).isFalse();
        assertThat(rules.allows(Protocol.ALL, 0)).isTrue();
        assertThat(rules).hasToString("!tcp/25,!icmp");
        assertThat(ServiceRules.parse("tcp/22").orThrow().allows(Protocol.ALL, 0)).isFalse();
    }

    @Test
    void ofTwoRulesForAPortTheLaterCounts() {
        assertThat(ServiceRules.parse("tcp,!tcp/20-30,tcp/22").orThrow().allows(Protocol.TCP, 22)).isTrue();
        assertThat(ServiceRules.parse("tcp/22,!tcp").orThrow().allows(Protocol.TCP, 22)).isFalse();
        assertThat(ServiceRules.parse("all").orThrow().allowsEverything()).isTrue();
        assertThat(ServiceRules.parse("tcp/22,all").orThrow()).isEqualTo(ServiceRules.ALL);
        assertThat(ServiceRules.parse("!all").orThrow()).isEqualTo(ServiceRules.NONE);
    }

    @Test
    void aChangeLeavesNothingNeedlessBehind() {
        ServiceRules rules = ServiceRules.ALL;
        for (String[] step : new String[][]{{"!tcp/22", "!tcp/22"}, {"!tcp/22", "!tcp/22"}, {"tcp/80", "!tcp/22"},
                {"tcp/22", "all"}, {"!all", "none"}, {"tcp/22", "tcp/22"}, {"icmp", "tcp/22,icmp"}, {"tcp", "icmp,tcp"},
                {"!tcp/25", "icmp,tcp,!tcp/25"}, {"!icmp", "tcp,!tcp/25"}, {"all", "all"}}) {
            rules = rules.with(Objects.requireNonNull(ServiceRules.rule(step[0])));
            assertThat(rules).as(step[0]).hasToString(step[1]);
        }
    }

    private static ServiceRules random(SplittableRandom random) {
        ServiceRules rules = random.nextBoolean() ? ServiceRules.ALL : ServiceRules.NONE;
        for (int i = random.nextInt(6); i > 0; i--) {
            int first = random.nextInt(1, 65_536);
            String port = random.nextBoolean() ? "" : "/" + first + "-" + random.nextInt(first, 65_536);
            String word = random.nextInt(4) == 0 ? "icmp" : (random.nextBoolean() ? "tcp" : "udp") + port;
            rules = rules.with(Objects.requireNonNull(ServiceRules.rule((random.nextBoolean() ? "!" : "") + word)));
        }
        return rules;
    }

    @Test
    void whatIsWrittenIsReadAsTheSame() {
        SplittableRandom random = TestSeeds.random(1);
        for (int round = 0; round < 2_000; round++) {
            ServiceRules rules = random(random);
            assertThat(ServiceRules.parse(rules.toString()).orThrow()).isEqualTo(rules);
        }
    }

    @Test
    void twoListsTogetherAllowWhatBothAllow() {
        assertThat(ServiceRules.parse("tcp,icmp").orThrow().and(ServiceRules.parse("!tcp/1-21").orThrow()))
                .hasToString("tcp/22-65535,icmp");
        assertThat(ServiceRules.parse("!udp").orThrow().and(ServiceRules.parse("!tcp/25").orThrow()))
                .hasToString("!tcp/25,!udp");
        SplittableRandom random = TestSeeds.random(2);
        for (int round = 0; round < 1_000; round++) {
            ServiceRules one = random(random);
            ServiceRules other = random(random);
            ServiceRules both = one.and(other);
            assertThat(ServiceRules.parse(both.toString()).orThrow()).isEqualTo(both);
            for (Protocol protocol : Protocol.values()) {
                int port = random.nextInt(1, 65_536);
                assertThat(both.allows(protocol, port)).as("%s and %s: %s %s", one, other, protocol, port)
                        .isEqualTo(one.allows(protocol, port) && other.allows(protocol, port));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "tcp/", "tcp/0", "tcp/65536", "tcp/30-20", "sctp/1", "tcp/22,", "22", "icmp/8",
            "tcp/1-", "!none", "all/1"})
    void refusesWhatIsNoRule(String text) {
        assertThat(ServiceRules.parse(text).orNull()).isNull();
    }
}
