package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.node.sim.FamilyStep;
import io.meshd.node.sim.VerdictCheck;
import io.meshd.testing.Needs;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Real daemons connect where the hosts of a generated family do in the simulator, and give the same causes where not. */
@NeedsLab
@Needs({"faketime", "python3-libtorrent"})
@Tag("nightly")
class FamiliesIT {
    private static final System.Logger LOG = System.getLogger(FamiliesIT.class.getName());
    private static final Duration MEETING = Duration.ofMinutes(2);
    private static final int JOINS = 3;
    private static final int EVENTS = 4;

    @AutoClose
    private final LabFamily family = new LabFamily();

    static LongStream seeds() {
        return TestSeeds.of(100).filter(seed -> !FamilyStep.simulate(seed, JOINS, EVENTS).isEmpty()).limit(10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Execution(ExecutionMode.CONCURRENT)
    void realDaemonsAgreeWithTheSimulator(long seed) throws IOException {
        for (FamilyStep step : FamilyStep.simulate(seed, JOINS, EVENTS)) {
            String what = "seed " + seed + ", " + step;
            long begunNanos = System.nanoTime();
            family.perform(step);
            requireConnections(what, step.connected());
            LOG.log(System.Logger.Level.INFO, "{0}: {1} pairs after {2} s, {3} diagnoses", what,
                    step.connected().size(),
                    Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds(), step.apart().size());
            step.apart().forEach(check -> requireTrueVerdict(what, check));
            family.synchronizeClock(step.host());
        }
    }

    private void requireConnections(String what, List<FamilyStep.Link> links) {
        List<FamilyStep.Link> open = new ArrayList<>(links);
        await(MEETING,
                () -> what
                        + open.stream().map(link -> why(link.from(), link.to()) + why(link.to(), link.from())).toList(),
                () -> {
                    open.removeIf(link -> family.host(link.from()).echo(family.host(link.to())) != null);
                    assertThat(open).isEmpty();
                });
    }

    private void requireTrueVerdict(String what, VerdictCheck check) {
        MeshdHost host = family.host(check.host());
        await(MEETING, () -> what + why(check.host(), check.peer()), () -> {
            assertThat(host.echo(family.host(check.peer()))).isNull();
            // The host may learn of the peer only now.
            assertThat(host.stateOf(family.host(check.peer()))).isNotEqualTo("absent");
            assertThat(check.faults(host.json("why", check.peer()).get("verdict").toString())).isEmpty();
        });
    }

    private String why(String host, String peer) {
        return "\n" + host + ": " + family.host(host).meshd("why", peer);
    }
}
