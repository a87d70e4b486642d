package io.meshd.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the filters of daemon and kernel, and the answers of commands, with a plain evaluator of random policies. */
class RandomPolicyTest {

    private static final int POLICIES = 100;
    private static final int PACKETS = 400;
    private static final List<String> GROUPS = List.of("staff", "servers", "ci", "empty");
    private static final List<Prefix> LANS = prefixes("192.168.50.0/24 203.0.113.0/24 2001:db8:5::/64");
    private static final List<Prefix> NETWORKS = prefixes("192.168.50.0/24 192.168.50.16/28 192.168.50.30/32 "
            + "192.168.0.0/16 10.99.1.0/30 0.0.0.0/0 8.8.8.0/24 203.0.0.0/16 2001:db8:5::/64 2001:db8::/32 fd99::/16");
    private static final List<IpAddress> PUBLIC = addresses("8.8.8.8 1.1.1.1 203.0.114.1 2001:db8:6::1 2606:4700::1");
    private static final List<IpAddress> OTHERS = addresses(
            "192.168.50.30 192.168.50.17 192.168.50.1 192.168.7.1 203.0.113.9 10.99.9.9 2001:db8:5::9 fd99:6d67::999");
    private static final List<String> PORTS = List.of("all", "tcp", "udp", "icmp", "tcp/22", "tcp/20-25", "udp/53",
            "tcp/443", "udp/443-65535", "tcp/1");

    private record Rule(Subject from, Subject to, String ports) {}

    private final List<Party> members = new ArrayList<>();
    private final List<Statement> statements = new ArrayList<>();
    private final List<Rule> rules = new ArrayList<>();
    private SplittableRandom random;

    private static List<Prefix> prefixes(String text) {
        return Prefix.parseList(text).orThrow();
    }

    private static List<IpAddress> addresses(String text) {
        return Stream.of(text.split(" ", -1)).map(one -> IpAddress.parse(one).orThrow()).toList();
    }

    private <T> T pick(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }

    @Test
    void packetsAndCommandsAgreeWithThePlainEvaluator() {
        int allowed = 0;
        for (int seed = 0; seed < POLICIES; seed++) {
            random = TestSeeds.random(seed);
            allowed += compare("seed " + seed, invent());
        }
        assertThat(allowed).as("allowed packets").isBetween(POLICIES * PACKETS / 10, POLICIES * PACKETS * 9 / 10);
    }

    private Policy invent() {
        Stream.of(members, statements, rules).forEach(List::clear);
        statements.add(new Statement.Closed());
        for (int i = 1, count = random.nextInt(2, 12); i <= count; i++) {
            byte[] key = new byte[PublicKey.BYTES];
            random.nextBytes(key);
            members.add(Party.of(Party.Kind.HOST, "h" + i, PublicKey.of(key), null)
                    .at(prefixes("10.99.1." + i + "/32 fd99:6d67::" + i + "/128"), i == 1 ? LANS : List.of()));
            GROUPS.stream().limit(3).filter(_ -> random.nextInt(3) == 0)
                    .forEach(group -> statements.add(new Statement.InGroup(group, PublicKey.of(key))));
        }
        statements.add(new Statement.Name("wiki", new Subject.Host(pick(members).key())));
        statements.add(new Statement.Name("printer", new Subject.Network(Prefix.host(pick(OTHERS)))));
        statements.add(new Statement.Name("printer", new Subject.Network(Prefix.host(pick(PUBLIC)))));
        // More than 64 rules need a second word of bits.
        for (int left = random.nextInt(10) == 0 ? 150 : random.nextInt(25); left > 0; left--) {
            Rule rule = new Rule(subject(), random.nextInt(8) == 0 ? new Subject.Internet() : subject(), pick(PORTS));
            rules.add(rule);
            statements.add(new Statement.Allow(rule.from, rule.to, Ports.parse(rule.ports).orThrow()));
        }
        return new Policy(statements);
    }

    private Subject subject() {
        return switch (random.nextInt(10)) {
            case 0 -> new Subject.All();
            case 1, 2, 3 -> new Subject.Group(pick(GROUPS));
            case 4 -> new Subject.Name(pick(List.of("wiki", "printer", "gone")));
            case 5, 6 -> new Subject.Network(pick(NETWORKS));
            default -> new Subject.Host(pick(members).key());
        };
    }

    /** Returns how many packets were allowed. */
    private int compare(String story, Policy policy) {
        Parties parties = new Parties(members, List.of());
        AccessTable table = new AccessTable(
                AccessPlan.of(new MeshPolicy(policy, members, Set.of(), Set.of(), false), parties, List.of()));
        Reach reach = new Reach(policy, parties, Instant.EPOCH);
        OffloadPolicy kernel = OffloadPolicy.of(table.plan(),
                Stream.concat(LANS.stream(), members.getFirst().addresses().stream()).toList(), List.of());
        ServiceFilter filter = new ServiceFilter(new FlowTable(random));
        List<IpAddress> all = Stream.of(PUBLIC.stream(), OTHERS.stream(),
                members.stream().flatMap(one -> one.addresses().stream()).map(Prefix::address)).flatMap(some -> some)
                .toList();
        int allowed = 0;
        for (int i = 0; i < PACKETS; i++) {
            IpAddress from = pick(all);
            IpAddress to = pick(all.stream().filter(one -> one.isV6() == from.isV6()).toList());
            ServiceRules.Protocol protocol = pick(List.of(ServiceRules.Protocol.values()));
            int port = pick(List.of(1, 19, 20, 22, 25, 26, 53, 442, 443, 65_535));
            boolean expected = rules.stream().anyMatch(rule -> means(rule.from, from) && means(rule.to, to)
                    && ServiceRules.parse(rule.ports).orThrow().allows(protocol, port));
            String what = story + ": " + from + " to " + to + " " + protocol + "/" + port;

            byte[] packet = FlowPackets.opening(protocol, from, to, port);
            assertThat(filter.accepts(0, null, table, packet, 0, packet.length)).as(what).isEqualTo(expected);
            assertThat(reach.open(reach.at(from), reach.at(to)).each()
                    .contains(Ports.number(protocol, port))).as("why, " + what).isEqualTo(expected);
            if (kernel.own().stream().anyMatch(prefix -> prefix.contains(to))) {
                assertThat(kernel.rules().stream().anyMatch(rule -> rule.ports().contains(Ports.number(protocol, port))
                        && rule.from().stream().anyMatch(prefix -> prefix.contains(from))
                        && rule.to().stream().anyMatch(prefix -> prefix.contains(to)))).as("in the kernel, " + what)
                        .isEqualTo(expected);
            }
            allowed += expected ? 1 : 0;
        }
        return allowed;
    }

    private boolean means(Subject subject, IpAddress address) {
        return switch (subject) {
            case Subject.All _ -> true;
            case Subject.Internet _ -> PUBLIC.contains(address);
            case Subject.Network(Prefix prefix) -> prefix.contains(address);
            case Subject.Host(PublicKey key) ->
                members.stream()
                        .anyMatch(one -> key.equals(one.key()) && one.addresses().contains(Prefix.host(address)));
            case Subject.Group(String name) -> statements.stream().anyMatch(one -> one instanceof Statement.InGroup in
                    && in.group().equals(name) && means(new Subject.Host(in.member()), address));
            case Subject.Name(String name) -> statements.stream().anyMatch(
                    one -> one instanceof Statement.Name named && named.name().equals(name)
                            && means(named.target(), address));
        };
    }
}
