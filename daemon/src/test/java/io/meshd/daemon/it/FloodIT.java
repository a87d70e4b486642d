package io.meshd.daemon.it;

import io.meshd.daemon.lab.MachineLoad;
import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;
import io.meshd.control.PeersReport;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MemberFlood;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A member that floods another one must not stop that host's traffic or delay its changes of trust. */
@NeedsLab
@Isolated("compares throughput")
@Needs("iperf3")
@Tag("nightly")
class FloodIT {
    private static final System.Logger LOG = System.getLogger(FloodIT.class.getName());

    /**
     * Each datagram contains as many requests as fit: 320,000 requests a second. That is several times what a node
     * answers, but so little work for the sender that the other processes still get enough processor time.
     */
    private static final int DATAGRAMS_PER_SECOND = 5_000;
    private static final int ROUNDS = 3;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration EFFECT = Duration.ofSeconds(1);
    private static final String FLOOD_LOG = "flood.log";

    @AutoClose
    private final Lab lab = Lab.open();

    private static MemberFlood.Progress progress(MeshdHost mallory) {
        return MemberFlood.Progress.last(mallory.host().log(FLOOD_LOG));
    }

    @Test
    void trafficGoesOnAndTrustChangesAtOnceWhileAMemberFloods() {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        MeshdHost mallory = new MeshdHost(lab.host("mallory"), "");
        MeshdHost carol = new MeshdHost(lab.host("carol"), "");
        MeshdHost.trustEachOther(List.of(alpha, beta, mallory));
        alpha.up();
        beta.up("--seed", alpha.seed());
        String overlay = beta.overlay(false);
        beta.host().start("iperf3.log", "iperf3", "-s");
        await(PATIENCE, () -> assertThat(megabits(alpha, overlay)).isPositive());
        Process flood = mallory.host().start(FLOOD_LOG,
                MemberFlood.command(mallory, beta, DATAGRAMS_PER_SECOND, MemberFlood.REQUESTS_MAX));
        await(PATIENCE, () -> assertThat(progress(mallory).answers()).isPositive());

        List<Double> calm = new ArrayList<>();
        List<Double> flooded = new ArrayList<>();
        for (int i = 0; i < ROUNDS; i++) {
            signal(flood, "STOP");
            calm.add(megabits(alpha, overlay));
            signal(flood, "CONT");
            flooded.add(megabits(alpha, overlay));
        }
        LOG.log(System.Logger.Level.INFO, "Mbit/s without the flood {0}, with it {1}; {2}", calm, flooded,
                progress(mallory));
        assertThat(median(flooded)).isGreaterThan(0.8 * median(calm));

        beta.trust(carol);
        assertWithin(EFFECT, () -> assertThat(peers(beta)).contains(carol.name()));
        beta.meshd("untrust", mallory.name()).orThrow();
        MachineLoad load = new MachineLoad();
        long untrustedMillis = System.currentTimeMillis();
        assertWithin(EFFECT, () -> assertThat(peers(beta)).contains(alpha.name()).doesNotContain(mallory.name()));

        long sent = progress(mallory).sent();
        await(PATIENCE, () -> assertThat(progress(mallory).sent()).isGreaterThan(sent + 2 * DATAGRAMS_PER_SECOND));
        long answeredFor = progress(mallory).lastAnswerMillis() - untrustedMillis;
        LOG.log(System.Logger.Level.INFO, "the last answer came {0} ms after the end of trust", answeredFor);
        assertThat(answeredFor).isLessThan(Math.round(EFFECT.toMillis() * load.slowdown()));
    }

    private static List<String> peers(MeshdHost node) {
        PeersReport report = node.look("peers", PeersReport.class);
        return report == null ? List.of() : report.peers().stream().map(PeersReport.Peer::name).toList();
    }

    private static void signal(Process process, String signal) {
        SystemCommands.run(List.of("kill", "-" + signal, Long.toString(process.pid()))).orThrow();
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    /** The throughput of a stream whose rate is far below the machine's limit; 0 when it cannot even start. */
    private static double megabits(MeshdHost from, String overlay) {
        SystemCommands.Result result = from.host().run(Duration.ofSeconds(10), "iperf3", "-c", overlay, "-b", "50M",
                "-t",
                "2", "-J");
        try {
            return new ObjectMapper().readTree(result.out()).at("/end/sum_received/bits_per_second").asDouble() / 1e6;
        } catch (JacksonException e) {
            throw new IllegalStateException(result.toString(), e);
        }
    }
}
