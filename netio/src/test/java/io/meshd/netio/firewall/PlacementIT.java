package io.meshd.netio.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.netio.NeedsNamespaces;
import io.meshd.netio.firewall.ProbedRouter.Probe;
import io.meshd.netio.firewall.ProbedRouter.Result;
import io.meshd.netio.firewall.Ruleset.Stop;
import io.meshd.testing.Needs;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The kernel judges the exceptions and the advice for generated firewalls, with real packets. */
@NeedsNamespaces
@Needs({"nft", "iptables", "ipset"})
class PlacementIT {
    private static final String OWNER = "meshd-mesh0";
    private static final String COMMAND = "run as root: ";
    private static final String EMPTY = "nft flush ruleset; until ipset destroy; do sleep 0.02; done 2>/dev/null\n";
    private static final String LIST = "exec 2>/dev/null; nft -s list ruleset; iptables -S; ip6tables -S; true";
    /** A piece of advice covers one rule of each base chain. */
    private static final int ADVICE_MAX = 3;

    private static ProbedRouter router;

    @BeforeAll
    static void connect() throws Exception {
        router = new ProbedRouter();
        router.scan(Duration.ofSeconds(2));
        assertThat(router.scan(Duration.ofSeconds(1)).values()).containsOnly(Result.ANSWERED);
    }

    @AfterAll
    static void end() throws IOException {
        router.close();
    }

    static LongStream seeds() {
        return TestSeeds.of(16, 32, 1018, 1082, 3206);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void onlyDefaultsAreOverriddenAndAdviceOpensTheRest(long seed) throws Exception {
        try {
            new Trial(seed, Duration.ofMillis(5)).run();
        } catch (AssertionError _) {
            // The kernel mostly delivers a packet while it is sent, but a busy one does so later.
            new Trial(seed, Duration.ofMillis(500)).run();
        }
    }

    private static final class Trial {
        private final Duration quiet;
        private final GeneratedFirewall firewall;
        private final Forwarded wanted;
        private final String title;

        Trial(long seed, Duration quiet) {
            SplittableRandom random = new SplittableRandom(seed);
            this.quiet = quiet;
            this.firewall = new GeneratedFirewall(random);
            List<Passage> passages = new ArrayList<>();
            while (passages.isEmpty()) {
                for (boolean isV6 : List.of(false, true)) {
                    if (random.nextInt(3) > 0) {
                        passages.addAll(Passage.all(ProbedRouter.LAN.prefix(isV6), "mesh0", "lan0"));
                    }
                    if (random.nextInt(3) == 0) {
                        passages.addAll(Passage.all(Prefix.DEFAULT_ROUTES.get(isV6 ? 1 : 0), "mesh0", "eth0"));
                    }
                }
            }
            this.wanted = new Forwarded(passages,
                    List.of(ProbedRouter.PEERS.prefix(false), ProbedRouter.PEERS.prefix(true)),
                    Forwarded.GENERAL_TABLES, EarlierClaims.NONE);
            this.title = TestSeeds.repeat(seed) + "\n"
                    + passages.stream().map(Passage::network).distinct().toList() + "\n";
        }

        void run() throws Exception {
            router.shell(EMPTY + firewall.withoutDefaults());
            Map<Probe, Result> withoutDefaults = router.scan(quiet);
            router.shell(EMPTY + firewall.script());
            Map<Probe, Result> before = router.scan(quiet);
            String untouched = router.shell(LIST);

            claim();

            String opened = router.shell(LIST);
            router.scan(quiet).forEach((probe, after) -> {
                var result = assertThat(after).as(() -> probe + ": " + title + opened);
                result.isBetween(before.get(probe), withoutDefaults.get(probe));
                if (isWanted(probe) && !firewall.bypassesDefault()) {
                    result.isEqualTo(withoutDefaults.get(probe));
                } else if (!isWanted(probe) && !probe.isTcp() && before.get(probe) == Result.DROPPED) {
                    result.isEqualTo(Result.DROPPED);
                }
            });
            assertThat(new Placement(router.call(HostFirewall.OF_THIS_HOST::rules), OWNER, wanted).isInPlace())
                    .as(title + opened)
                    .isTrue();
            claim();
            assertThat(router.shell(LIST)).as(title).isEqualTo(opened);
            router.call(() -> {
                HostFirewall.OF_THIS_HOST.remove(OWNER);
                return OWNER;
            });
            assertThat(router.shell(LIST)).as(title).isEqualTo(untouched);

            followAdvice();
        }

        private void claim() throws Exception {
            router.call(() -> {
                HostFirewall.OF_THIS_HOST.replace(OWNER, wanted);
                return OWNER;
            });
        }

        private boolean isWanted(Probe probe) {
            return wanted.passages().stream().anyMatch(passage -> !passage.isReply() && passage.isV6() == probe.isV6()
                    && passage.in().equals(probe.from().device()) && passage.out().equals(probe.to().device()));
        }

        private void followAdvice() throws Exception {
            StringBuilder told = new StringBuilder(title);
            for (int round = 0;; round++) {
                claim();
                Map<Probe, Result> results = router.scan(quiet);
                List<Probe> failed = results.keySet().stream()
                        .filter(probe -> isWanted(probe) && results.get(probe) != Result.ANSWERED).toList();
                Obstacles obstacles = new Obstacles(router.call(HostFirewall.OF_THIS_HOST::rules), wanted);
                String state = told + "fail: " + failed + "\n" + router.shell(LIST);
                if (failed.isEmpty()) {
                    assertThat(firewall.hasUnreadableRule() || obstacles.closing(wanted.passages()).isEmpty())
                            .as("a false alarm: " + state).isTrue();
                    return;
                }
                Map<Passage, List<Stop>> stopped = obstacles.suspected(wanted.passages());
                assertThat(stopped).as("the obstacle: " + state).isNotEmpty();
                assertThat(round).as("the advice does not help: " + state).isLessThan(ADVICE_MAX);
                String advice = obstacles.advice(stopped, _ -> null);
                told.append(advice).append('\n');
                if (advice.startsWith(COMMAND)) {
                    router.shell(asUfwWould(advice.substring(COMMAND.length()).split(", ", 2)[0]));
                } else {
                    assertThat(Obstacles.where(stopped)).as(state).contains("mullvad");
                    router.shell("nft delete table inet mullvad");
                }
            }
        }

        /** The generated rules are in no file of ufw. {@code ServerGatewayIT} uses the real program. */
        private static String asUfwWould(String commands) {
            return """
                    ufw() {
                        rule="-i $5 -o $8"; families='4 6'
                        case $9 in from) rule="$rule -s ${10}" ;; to) rule="$rule -d ${10}" ;; esac
                        case ${10} in *:*) families=6 ;; *.*) families=4 ;; esac
                        for f in $families; do ip${f#4}tables -A ufw${f#4}-user-forward $rule -j ACCEPT; done
                        true
                    }
                    """ + commands;
        }
    }
}
