package io.meshd.operator.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.operator.doctor.FirewallExceptions.Passage;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FirewallExceptionsTest {
    private static final String OWNER = "meshd-mesh0";
    private static final String KILL_SWITCH = "! -o wg0 -j REJECT";
    private static final List<Passage> WANTED = List.of(
            new Passage(false, "mesh0", "lan0", Prefix.parse("192.168.50.0/24").orThrow(), false),
            new Passage(false, "lan0", "mesh0", null, true));

    private static List<String> additions(String nft, String tables) {
        return new FirewallExceptions(new FirewallListing(nft, tables, ""), OWNER, List.of()).additions(WANTED).stream()
                .map(command -> String.join(" ", command)).toList();
    }

    @Test
    void dockerGetsRulesBehindThoseOfTheOperator() {
        assertThat(additions("", Firewalls.DOCKER)).containsExactly(
                "iptables -w 2 -t filter -A FORWARD -i mesh0 -o lan0 -d 192.168.50.0/24 -m comment --comment "
                        + "meshd-mesh0 -j ACCEPT",
                "iptables -w 2 -t filter -A FORWARD -i lan0 -o mesh0 -m conntrack --ctstate RELATED,ESTABLISHED "
                        + "-m comment --comment meshd-mesh0 -j ACCEPT");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-i lan0 ! -s 192.168.1.1", "-i lan0 -m iprange ! --src-range 192.168.1.1-192.168.1.3",
            "-i lan0 -p udp"})
    void repliesPassDockersRuleAgainstStrangersButNotEarlierBlocks(String strangers) {
        String tables = Firewalls.DOCKER.replace("-A DOCKER-USER -j RETURN",
                Stream.of("-d 192.168.50.31/32", "-p tcp --dport 22", "-s 192.168.50.32/32", strangers)
                        .map(rule -> "-A DOCKER-USER " + rule + " -j DROP").collect(Collectors.joining("\n")));

        assertThat(exceptions(tables).additions(WANTED)).map(command -> String.join(" ", command))
                .anyMatch(command -> command.contains("-I DOCKER-USER 4 -i lan0 -o mesh0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"DOCKER-USER -s 192.168.50.31/32", "FORWARD -s 192.168.50.31/32",
            "DOCKER-USER -m iprange --src-range 192.168.50.31-192.168.50.39"})
    void repliesGetNoExceptionThatWouldUndoALaterBlock(String block) {
        String tables = Firewalls.DOCKER.replace("-A DOCKER-USER -j RETURN",
                "-A DOCKER-USER -i lan0 ! -s 192.168.50.0/24 -j DROP\n-A " + block + " -j DROP");

        assertThat(exceptions(tables).additions(WANTED)).map(command -> String.join(" ", command)).hasSize(2)
                .allMatch(command -> command.contains("-A FORWARD"));
    }

    @Test
    void rulesThatAreThereAreNotAddedButFound() {
        String ours = " -m comment --comment meshd-mesh0 -j ACCEPT";
        String tables = Firewalls.DOCKER.replace("-A DOCKER-USER -j RETURN", String.join("\n",
                "-A DOCKER-USER -d 192.168.50.0/24 -i mesh0 -o lan0" + ours,
                "-A DOCKER-USER -i lan0 -o mesh0 -m conntrack --ctstate RELATED,ESTABLISHED" + ours,
                "-A DOCKER-USER -m comment --comment \"of somebody else\" -j RETURN"));

        assertThat(additions("", tables)).isEmpty();
        assertThat(exceptions(tables).hasMisplaced(WANTED)).isTrue();
        assertThat(new FirewallExceptions(new FirewallListing("", tables, ""), OWNER, List.of()).removals()).hasSize(2)
                .first().asString().contains("-D, DOCKER-USER, -d, 192.168.50.0/24");
    }

    private static FirewallExceptions exceptions(String tables) {
        return new FirewallExceptions(new FirewallListing("", tables, ""), OWNER,
                List.of(Prefix.parse("10.99.0.0/16").orThrow()));
    }

    private static FirewallExceptions forward(String policy, String... rules) {
        return exceptions(Stream.of(rules).map(rule -> "-A FORWARD " + rule + "\n")
                .collect(Collectors.joining("", "*filter\n:FORWARD " + policy + " [0:0]\n", "COMMIT\n")));
    }

    private static List<String> additionsBefore(String... rules) {
        return forward("ACCEPT", rules).additions(WANTED).stream().map(command -> String.join(" ", command)).toList();
    }

    @Test
    void exceptionsMoveBehindALaterBlock() {
        String ours = " -m comment --comment meshd-mesh0 -j ACCEPT";
        String out = "-d 192.168.50.0/24 -i mesh0 -o lan0" + ours;
        String back = "-i lan0 -o mesh0 -m conntrack --ctstate RELATED,ESTABLISHED" + ours;
        String block = "-d 192.168.50.31/32 -j DROP";

        assertThat(forward("DROP", out, back, block).hasMisplaced(WANTED)).isTrue();
        assertThat(forward("DROP", block, out, back, "-i mesh1 -j ACCEPT").hasMisplaced(WANTED)).isFalse();
        assertThat(forward("ACCEPT", out, back, block, "-j DROP").hasMisplaced(WANTED)).isTrue();
        assertThat(forward("ACCEPT", block, out, back, "-j DROP").hasMisplaced(WANTED)).isFalse();
        assertThat(forward("ACCEPT", out, back, KILL_SWITCH, block).hasMisplaced(WANTED)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-d 192.168.50.31/32", "-s 10.99.0.7/32", "-p udp", "-p tcp --syn --dport 22",
            "-m set --match-set cameras dst"})
    void killSwitchGetsNoExceptionThatWouldUndoALaterBlock(String condition) {
        String block = condition + " -j DROP";

        assertThat(additionsBefore(KILL_SWITCH, block)).noneMatch(command -> command.contains("-i mesh0"));
        assertThat(additionsBefore("! -i eth1 -j DROP", block)).noneMatch(command -> command.contains("-i mesh0"));
        assertThat(forward("ACCEPT", KILL_SWITCH, block).remedy(WANTED)).startsWith("move ");
        assertThat(additionsBefore(block, KILL_SWITCH)).anyMatch(command -> command.contains("-I FORWARD 2 -i mesh0"));
    }

    @Test
    void theRemedyForAnExitNodeUndoesNoBlock() {
        List<Passage> internet = List.of(new Passage(false, "mesh0", "eth0", null, false));
        String block = "-s 10.99.0.7/32 -o eth0 -j DROP";

        assertThat(forward("ACCEPT", KILL_SWITCH, block).remedy(internet)).startsWith("move ");
        assertThat(forward("ACCEPT", block, KILL_SWITCH).remedy(internet)).contains("-I FORWARD 2 ");
    }

    @Test
    void killSwitchBeforeRulesForOtherPacketsGetsExceptions() {
        assertThat(additionsBefore(KILL_SWITCH, "-o docker0 -j DROP", "-m conntrack --ctstate INVALID -j DROP",
                "-j REJECT")).hasSize(2).allMatch(command -> command.contains("-I FORWARD 1 "));
    }

    @Test
    void laterExceptionsAreAddedFirst() {
        assertThat(additionsBefore("-m conntrack --ctstate NEW -j DROP", "-s 192.168.50.31/32 -j DROP", "-j DROP"))
                .map(command -> command.split(" ", -1)[7]).containsExactly("3", "1");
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

        assertThat(new FirewallExceptions(new FirewallListing("", tables, tables), OWNER, List.of()).remedy(List.of(
                new Passage(false, "mesh0", "wg0", null, false), new Passage(true, "mesh0", "wg0", null, false))))
                .contains("iptables -I FORWARD 1 -i mesh0 -o wg0", "ip6tables -I FORWARD 1 -i mesh0 -o wg0");
    }

    @Test
    void ruleAgainstJustThesePacketsStaysInForce() {
        String tables = "*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -i mesh0 -j DROP\nCOMMIT\n";

        assertThat(additions("", tables)).isEmpty();
        FirewallExceptions found = exceptions(tables);
        assertThat(found.whereDropped(WANTED)).isEqualTo("rule 1 of chain FORWARD of iptables");
        assertThat(found.remedy(WANTED)).startsWith("run as root: iptables -I FORWARD 1");
        assertThat(additions("", "*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -j REJECT\nCOMMIT\n")).hasSize(2);
    }
}
