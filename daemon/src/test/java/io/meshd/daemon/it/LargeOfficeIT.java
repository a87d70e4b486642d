package io.meshd.daemon.it;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.LargeOffice;
import io.meshd.daemon.lab.MachineLoad;
import io.meshd.daemon.lab.MeasuredOffice.Attempt;
import io.meshd.daemon.lab.OfficePlan;
import io.meshd.daemon.lab.OfficePlan.Pair;
import io.meshd.daemon.lab.ReleasedMeshd;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * An office of real daemons, so large that idle members keep few sessions. All joins succeed, no host warns, and first
 * connections are answered, also at once after the relay's crash. {@code -Dmeshd.hosts=N} sets the number of hosts, and
 * {@code -Dmeshd.minutes=N} how long they are idle.
 */
@NeedsLab
@Tag("long")
@Tag("nightly")
@Isolated("needs the memory and the cores of the machine")
@Timeout(value = 1, unit = TimeUnit.DAYS)
class LargeOfficeIT {
    private static final int HOSTS = Integer.getInteger("meshd.hosts", 48);
    /** By then, the sessions that the joins opened have expired. */
    private static final int MINUTES = Integer.getInteger("meshd.minutes", 11);

    private static final Duration AFTER_CRASH_MAX = Duration.ofSeconds(10);

    /** A run takes long, so it goes on after a failure. */
    private final SoftAssertions softly = new SoftAssertions();

    /** Whose results belong together. */
    private enum Group {
        NEW_HOSTS("new hosts"),
        /** Only reported, because their faults cannot be fixed. */
        OLD_HOSTS("with an old host");

        private final String text;

        Group(String text) {
            this.text = text;
        }
    }

    @Test
    void behindConeNats() {
        run(new OfficePlan(HOSTS, false, false));
    }

    @Test
    void withSymmetricNatsAtEveryThirdSite() {
        run(new OfficePlan(HOSTS, true, false));
    }

    @Test
    void withEveryThirdHostOnAnOldVersion() {
        assumeTrue(LargeOffice.OLD_VERSION.isThere(), ReleasedMeshd.MISSING);
        run(new OfficePlan(HOSTS, false, true));
    }

    private void run(OfficePlan plan) {
        IO.println(plan);
        Function<Pair, Group> byVersion = pair -> plan.isOld(pair.from()) || plan.isOld(pair.to())
                ? Group.OLD_HOSTS
                : Group.NEW_HOSTS;
        try (LargeOffice office = new LargeOffice(plan)) {
            judge("joins", plan.members(), office.join(),
                    member -> plan.isOld(member) ? Group.OLD_HOSTS : Group.NEW_HOSTS);

            Set<String> warnings = new LinkedHashSet<>();
            for (int minute = 0; minute < MINUTES; minute++) {
                office.idle(Duration.ofMinutes(1));
                warnings.addAll(office.warnings(false));
            }
            softly.assertThat(warnings).as("warnings of idle hosts").isEmpty();
            IO.println("  warnings of idle new hosts: " + warnings.size());
            office.warnings(true).forEach(warning -> IO.println("  warning of the old host " + warning));

            Attempt list = office.listMembers();
            IO.println("  the list of members: " + Attempt.summary(List.of(list)));
            softly.assertThat(list.failure()).as("members that are not healthy").isEmpty();

            judge("first connections", plan.pairsBeforeCrash(), office.connect(plan.pairsBeforeCrash()), byVersion);

            office.crashRelay();
            MachineLoad load = new MachineLoad();
            List<Pair> pairs = plan.pairsAfterCrash();
            List<Attempt> attempts = office.connect(pairs);
            long limitMillis = (long) (AFTER_CRASH_MAX.toMillis() * load.slowdown());
            judge("first connections after the relay's crash", pairs, attempts, byVersion);
            for (int i = 0; i < pairs.size(); i++) {
                Duration took = attempts.get(i).took();
                if (took.compareTo(AFTER_CRASH_MAX) > 0 && byVersion.apply(pairs.get(i)) == Group.NEW_HOSTS) {
                    IO.println(office.why(pairs.get(i)));
                    softly.assertThat(took.toMillis()).as("milliseconds from %s after the crash", pairs.get(i))
                            .isLessThanOrEqualTo(limitMillis);
                }
            }
        }
        softly.assertAll();
    }

    /** Prints the results of each group, and demands that new hosts have succeeded. */
    private <T> void judge(String what, List<T> subjects, List<Attempt> attempts, Function<T, Group> grouping) {
        Map<Group, List<Attempt>> groups = new TreeMap<>();
        for (int i = 0; i < subjects.size(); i++) {
            groups.computeIfAbsent(grouping.apply(subjects.get(i)), _ -> new ArrayList<>()).add(attempts.get(i));
        }
        groups.forEach((group, results) -> {
            IO.println("  " + what + ", " + group.text + ": " + Attempt.summary(results));
            List<String> failures = Attempt.failures(results);
            failures.forEach(failure -> IO.println("    " + failure));
            if (group == Group.NEW_HOSTS) {
                softly.assertThat(failures).as("failed %s", what).isEmpty();
            }
        });
    }
}
