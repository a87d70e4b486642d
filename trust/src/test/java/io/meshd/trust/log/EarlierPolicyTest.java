package io.meshd.trust.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import io.meshd.trust.replay.Replay;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random logs as two administrators of version 0.2.0 sign them. */
class EarlierPolicyTest {
    private static final int LOGS = 60;
    private static final List<String> PORTS = List.of("tcp/22", "tcp/443", "tcp/20-25", "tcp/22-631", "tcp", "udp/53",
            "all");

    private SplittableRandom random;
    private List<Subject> subjects;
    private List<PublicKey> hosts;

    private <T> T pick(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }

    private static Replay replay(Signer host) {
        return new Replay(host.log, Map.of(), OverlayAddresses.DEFAULT);
    }

    /** There a statement is in force if a decision that added it knew all removals of exactly that statement. */
    private static List<Statement> inEarlierVersion(Signer host) {
        Map<LogEntry, Change.Amend> all = new LinkedHashMap<>();
        host.log.entries().stream().filter(entry -> entry.change() instanceof Change.Amend)
                .forEach(entry -> all.put(entry, (Change.Amend) entry.change()));
        return all.keySet().stream()
                .flatMap(entry -> all.get(entry).added().stream().filter(statement -> all.keySet().stream()
                        .allMatch(other -> !all.get(other).removed().contains(statement) || other.equals(entry)
                                || entry.knows(other))))
                .distinct().toList();
    }

    private void type(Signer host) {
        List<Statement> present = inEarlierVersion(host);
        Statement wanted = random.nextInt(4) == 0
                ? new Statement.InGroup("staff", pick(hosts))
                : new Statement.Allow(pick(subjects), pick(subjects), Ports.parse(pick(PORTS)).orThrow());
        List<Statement> removed = random.nextBoolean()
                ? List.of()
                : present.stream()
                        .filter(one -> one.slot().equals(wanted.slot()) && one.ports().intersects(wanted.ports()))
                        .toList();
        List<Statement> added = (removed.isEmpty()
                ? Stream.of(wanted)
                : removed.stream().filter(one -> !wanted.ports().containsAll(one.ports()))
                        .map(one -> one.withPorts(one.ports().minus(wanted.ports()))))
                .flatMap(Statement::ranges).filter(one -> !present.contains(one)).distinct().toList();
        host.decide(new Change.Amend(removed, added, false, Change.Amend.Form.BY_RANGES, null));
    }

    private Signer play(int seed, boolean areApart) {
        random = TestSeeds.random(seed);
        Signer alpha = new Signer(random);
        alpha.decide(Signer.admission(alpha.key, "alpha"));
        alpha.decide(new Change.Begin());
        Signer beta = alpha.admit("beta", random);
        alpha.vote(new Change.Proposal(beta.key, null, false, Identity.generate(random).publicKey()));
        hosts = List.of(alpha.key, beta.key);
        subjects = List.of(new Subject.Group("staff"), new Subject.Host(alpha.key), new Subject.Host(beta.key));
        alpha.decide(new Change.Amend(List.of(), List.of(new Statement.Closed(), new Statement.Group("staff")), false,
                Change.Amend.Form.BY_RANGES, null));
        beta.learn(alpha);
        for (int step = 0; step < 40; step++) {
            type(pick(List.of(alpha, beta)));
            if (!areApart || random.nextInt(8) == 0) {
                beta.learn(alpha.learn(beta));
            }
        }
        return alpha.learn(beta);
    }

    @Test
    void withoutConflictsThePolicyIsTheSame() {
        for (int seed = 0; seed < LOGS; seed++) {
            Signer host = play(seed, false);

            assertThat(replay(host).policy().statements()).as("seed %d", seed)
                    .isEqualTo(new Policy(inEarlierVersion(host)));
            assertThat(replay(host).policy().restatement()).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void anUpgradeOnlyClosesAndEarlierHostsFollow() {
        int corrected = 0;
        for (int seed = 0; seed < LOGS; seed++) {
            Signer host = play(seed, true);
            Policy earlier = new Policy(inEarlierVersion(host));
            Policy upgraded = replay(host).policy().statements();
            assertThat(upgraded.minus(earlier)).as("opened in seed %d", seed).isEmpty();
            corrected += upgraded.equals(earlier) ? 0 : 1;

            replay(host).policy().restatement().forEach(host::decide);

            assertThat(new Policy(inEarlierVersion(host))).as("seed %d", seed).isEqualTo(upgraded);
            assertThat(replay(host).policy().statements()).as("seed %d", seed).isEqualTo(upgraded);
        }
        assertThat(corrected).as("logs that the upgrade corrects").isBetween(1, LOGS - 1);
    }
}
