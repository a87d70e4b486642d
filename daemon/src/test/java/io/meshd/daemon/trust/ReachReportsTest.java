package io.meshd.daemon.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.policy.ReachReport;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReachReportsTest {
    private final SplittableRandom random = new SplittableRandom(47);
    private Parties parties;
    private Policy policy;

    /** The first host is a gateway. */
    private void hosts(int count) {
        policy = Policy.NONE;
        parties = new Parties(IntStream.range(0, count).mapToObj(i -> {
            byte[] key = new byte[PublicKey.BYTES];
            random.nextBytes(key);
            return Party.of(Party.Kind.HOST, "h" + i, PublicKey.of(key), null).at(
                    Prefix.parseList("10.99." + i / 250 + "." + i % 250 + "/32").orThrow(),
                    i == 0 ? Prefix.parseList("192.168.50.0/24").orThrow() : List.of());
        }).toList(), List.of());
    }

    private PolicyWords words() {
        return new PolicyWords(policy, parties, "mesh");
    }

    private PolicyEditor editor() {
        return new PolicyEditor(policy, words());
    }

    private ReachReport table(String from, String to) {
        return new ReachReports(policy, parties, words(), Instant.EPOCH).report(from, to);
    }

    private ReachReport.Cell cell(String from, String to) {
        return table(from, to).cells().getFirst().getFirst();
    }

    private String pick(List<String> some) {
        return some.get(random.nextInt(some.size()));
    }

    @Test
    void eachCellAgreesWithAllItsPairs() throws DecisionRefused {
        List<String> subjects = List.of("all", "a", "b", "c", "wiki", "h0", "h1", "h2", "192.168.50.0/24");
        for (int round = 0; round < 30; round++) {
            hosts(random.nextInt(3, 7));
            policy = editor().addName("wiki", List.of("h1"));
            for (String group : List.of("a", "b", "c")) {
                policy = editor().addToGroup(group,
                        parties.members().stream().map(Party::name).filter(_ -> random.nextBoolean()).toList());
            }
            for (int i = 0; i < round; i++) {
                policy = editor().allow(pick(subjects), pick(subjects),
                        pick(List.of("tcp/22", "tcp/20-25", "icmp", "udp")));
            }
            subjects.forEach(from -> subjects.forEach(to -> compare(from, to)));
        }
    }

    private void compare(String from, String to) {
        Reach reach = new Reach(policy, parties, Instant.EPOCH);
        List<Ports> pairs = new ArrayList<>();
        for (Place sender : reach.places(words().subject(from).orThrow())) {
            reach.places(words().subject(to).orThrow()).stream().filter(sender::canSendTo)
                    .forEach(receiver -> pairs.add(reach.open(sender, receiver).each()));
        }

        Ports each = pairs.stream().reduce(Ports::and).orElse(Ports.NONE);
        assertThat(cell(from, to)).as("%s to %s in %s", from, to, policy)
                .extracting(ReachReport.Cell::ports, ReachReport.Cell::partly, ReachReport.Cell::self)
                .containsExactly(each.words(), pairs.stream().reduce(Ports.NONE, Ports::or).minus(each).words(),
                        pairs.isEmpty());
    }

    @Test
    void aNetworkShowsTheRulesOfItsPartsAfterItsOwn() throws DecisionRefused {
        hosts(2);
        policy = editor().addName("printer", List.of("192.168.50.30"));
        policy = editor().forward("corp.example", List.of("192.168.50.1"), "mesh");
        policy = editor().allow("h1", "printer", "tcp/631");
        policy = editor().allow("h1", "192.168.50.0/24", "icmp");

        assertThat(cell("h1", "192.168.50.0/24")).isEqualTo(
                new ReachReport.Cell(List.of("icmp"), List.of("tcp/53", "tcp/631", "udp/53"), List.of(0, 1, 2), 0,
                        false));
        assertThat(table("h1", "192.168.50.0/24").rules()).extracting(rule -> rule.to() + " " + rule.implied())
                .containsExactly("192.168.50.0/24 false", "printer false", "192.168.50.1 true");
    }

    @Test
    void fiveHundredRulesGiveAReportOfLimitedSize() throws DecisionRefused {
        hosts(1_000);
        for (int i = 0; i < 38; i++) {
            policy = editor().addToGroup("g" + i, random.ints(50, 0, 1_000).mapToObj(host -> "h" + host).toList());
        }
        policy = policy
                .with(IntStream.range(0, 500).mapToObj(i -> new Statement.Allow(words().subject("g" + i % 38).orThrow(),
                        words().subject("h" + i).orThrow(), Ports.parse("tcp/" + (1 + 2 * i)).orThrow())).toList());
        policy = editor().allow("all", "all", "icmp");

        assertThat(table("", "").cells()).hasSize(ReachReports.HEADINGS_MAX)
                .allSatisfy(row -> assertThat(row).hasSize(ReachReports.HEADINGS_MAX));
        assertThat(cell("all", "all").ports()).containsExactly("icmp");
        assertThat(cell("all", "all").rules()).hasSize(12);
        assertThat(cell("all", "all").omitted()).isEqualTo(501 - 12);
    }

    @Test
    void aGroupStandsForAThousandHostsOfWhichASearchFindsEach() throws DecisionRefused {
        hosts(1_000);
        policy = editor().addToGroup("fleet", parties.members().stream().skip(1).map(Party::name).toList());
        policy = editor().allow("h999", "fleet", "tcp/22");

        assertThat(table("", "").from().headings()).extracting(ReachReport.Heading::word)
                .containsExactly("fleet", "h0", "h999", "192.168.50.0/24", "all");
        assertThat(table("", "fleet").to().omitted()).isEqualTo(1_000 - ReachReports.HEADINGS_MAX);
        assertThat(table(" H9.mesh", "").from().headings()).startsWith(new ReachReport.Heading("h9", "host"));
        assertThat(cell("h999", "10.99.2.7").ports()).containsExactly("tcp/22");
        assertThat(table("internet", "<b>").cells()).isEmpty();
    }
}
