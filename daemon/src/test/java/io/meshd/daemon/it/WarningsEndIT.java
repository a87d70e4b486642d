package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.Router;
import io.meshd.testing.RealTime;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each fault of the laboratory ends, and with it all that {@code status} and {@code doctor} say about it. */
@NeedsLab
@Tag("nightly")
class WarningsEndIT {
    private static final Duration NOTICED = Duration.ofSeconds(40);
    private static final Duration GONE = Duration.ofSeconds(10);

    private final Lab lab = Lab.open();
    private final Router router = lab.router("ra", NatKind.PORT_RESTRICTED);
    private final Router otherRouter = lab.router("rb", NatKind.PORT_RESTRICTED);
    private final List<MeshdHost> hosts = Stream.of(lab.host("vps"), router.host("alpha"), otherRouter.host("beta"))
            .map(host -> new MeshdHost(host, "")).toList();
    private final MeshdHost vps = hosts.get(0);
    private final MeshdHost alpha = hosts.get(1);
    private final MeshdHost beta = hosts.get(2);

    @AfterEach
    void end() {
        lab.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"no direct path", "no line", "loss"})
    void warningsEndWithTheirFault(String fault) {
        hosts.forEach(host -> host.host().makeOrdinary());
        vps.up();
        for (MeshdHost host : List.of(alpha, beta)) {
            host.meshd("join", LabMesh.invite(vps, host.name())).orThrow();
        }
        vps.backUp();
        alpha.host().start("ping.log", "ping", "-q", "-i", "0.05", beta.overlay(false));
        await(NOTICED, () -> assertThat(complaints(alpha)).isEmpty());
        NetworkImpairment line = router.impairment();

        switch (fault) {
            case "no direct path" -> line.blockUdp(otherRouter.address());
            case "no line" -> line.cut(NetworkImpairment.Way.BOTH);

            default -> line.lose(33);
        }
        await(NOTICED, () -> assertThat(complaints(alpha)).isNotEmpty());
        RealTime.pass(Duration.ofSeconds(10));

        line.end();

        // A path that has lost much is tested for half a minute, and meanwhile the relay is a fact.
        for (MeshdHost host : List.of(alpha, beta)) {
            await(fault.equals("loss") ? NOTICED : GONE, host.name(), () -> assertThat(complaints(host)).isEmpty());
        }
    }

    private static List<String> complaints(MeshdHost host) {
        return host.complaints(host.meshd("doctor").out());
    }
}
