package io.meshd.operator.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.operator.doctor.FirewallExceptions.Obstacle;
import io.meshd.operator.doctor.FirewallExceptions.Passage;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FirewallExceptionsTest {
    private static final String OWNER = "meshd-mesh0";
    private static final List<Passage> WANTED = List.of(
            new Passage(false, "mesh0", "lan0", Prefix.parse("192.168.50.0/24").orThrow(), false),
            new Passage(false, "lan0", "mesh0", null, true));

    private static List<String> additions(String nft, String tables) {
        return new FirewallExceptions(new FirewallListing(nft, tables, ""), OWNER, List.of()).additions(WANTED).stream()
                .map(command -> String.join(" ", command)).toList();
    }

    @Test
    void dockerGetsRulesBehindThoseOfTheOperatorExceptForReplies() {
        assertThat(additions("", Firewalls.DOCKER)).containsExactly(
                "iptables -w 2 -t filter -A FORWARD -i mesh0 -o lan0 -d 192.168.50.0/24 -m comment --comment "
                        + "meshd-mesh0 -j ACCEPT",
                "iptables -w 2 -t filter -I DOCKER-USER -i lan0 -o mesh0 -m conntrack --ctstate RELATED,ESTABLISHED "
                        + "-m comment --comment meshd-mesh0 -j ACCEPT");
    }

    @Test
    void rulesThatAreThereAreNotAddedButFound() {
        String ours = " -m comment --comment meshd-mesh0 -j ACCEPT";
        String tables = Firewalls.DOCKER.replace("-A DOCKER-USER -j RETURN", String.join("\n",
                "-A DOCKER-USER -d 192.168.50.0/24 -i mesh0 -o lan0" + ours,
                "-A DOCKER-USER -i lan0 -o mesh0 -m conntrack --ctstate RELATED,ESTABLISHED" + ours,
                "-A DOCKER-USER -m comment --comment \"of somebody else\" -j RETURN"));

        assertThat(additions("", tables)).isEmpty();
        assertThat(new FirewallExceptions(new FirewallListing("", tables, ""), OWNER, List.of()).needed(WANTED))
                .map(command -> String.join(" ", command)).isEqualTo(additions("", Firewalls.DOCKER));
        assertThat(new FirewallExceptions(new FirewallListing("", tables, ""), OWNER, List.of()).removals()).hasSize(2)
                .first().asString().contains("-D, DOCKER-USER, -d, 192.168.50.0/24");
    }

    private static List<String> additionsBefore(String... rules) {
        String tables = Stream.of(rules).map(rule -> "-A FORWARD " + rule + "\n")
                .collect(Collectors.joining("", "*filter\n:FORWARD ACCEPT [0:0]\n", "COMMIT\n"));
        return new FirewallExceptions(new FirewallListing("", tables, ""), OWNER,
                List.of(Prefix.parse("10.99.0.0/16").orThrow())).additions(WANTED).stream()
                .map(command -> String.join(" ", command)).toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-d 192.168.50.0/24", "-d 192.168.0.0/16", "-s 10.99.0.0/16",
            "-s 10.99.0.0/16 -d 192.168.50.0/24", "-p tcp", "! -d 192.168.50.30/32"})
    void ruleAgainstTheirAddressesOrProtocolStaysInForce(String condition) {
        assertThat(additionsBefore(condition + " -j DROP")).isEmpty();
    }

    @Test
    void rulesAgainstAllOtherPacketsGetExceptions() {
        assertThat(additionsBefore("-p tcp -j REJECT --reject-with tcp-reset", "-j DROP")).hasSize(2)
                .allMatch(command -> command.contains("-I FORWARD 1 "));
        assertThat(additionsBefore("! -s 192.168.50.0/24 -j DROP")).first().asString().contains("-i mesh0 -o lan0");
        assertThat(additionsBefore("! -d 192.168.0.0/16 -j ACCEPT", "-j DROP")).first().asString()
                .contains("-I FORWARD 2 -i mesh0 -o lan0");
    }

    @Test
    void blockOfSomeAddressesLeavesTheOthersOpen() {
        assertThat(additionsBefore("-d 192.168.50.0/25 -j DROP", "-j DROP")).first().asString()
                .contains("-I FORWARD 2 -i mesh0 -o lan0");
    }

    @Test
    void theRemedyCoversBothFamilies() {
        String tables = "*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -o wg0 -j DROP\nCOMMIT\n";

        assertThat(new FirewallExceptions(new FirewallListing("", tables, tables), OWNER, List.of()).obstacle(List.of(
                new Passage(false, "mesh0", "wg0", null, false), new Passage(true, "mesh0", "wg0", null, false)))
                .remedy())
                .contains("iptables -I FORWARD 1 -i mesh0 -o wg0", "ip6tables -I FORWARD 1 -i mesh0 -o wg0");
    }

    @Test
    void ruleAgainstJustThesePacketsStaysInForce() {
        String tables = "*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -i mesh0 -j DROP\nCOMMIT\n";

        assertThat(additions("", tables)).isEmpty();
        Obstacle found = new FirewallExceptions(new FirewallListing("", tables, ""), OWNER, List.of()).obstacle(WANTED);
        assertThat(found.where()).isEqualTo("rule 1 of chain FORWARD of iptables");
        assertThat(found.remedy()).startsWith("iptables -I FORWARD 1");
        assertThat(additions("", "*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -j REJECT\nCOMMIT\n")).hasSize(2);
    }
}
