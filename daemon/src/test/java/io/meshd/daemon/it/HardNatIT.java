package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertPath;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.protocol.PathClass;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host behind a router that uses another port for each destination must still be reached directly. */
@NeedsLab
@Tag("nightly")
class HardNatIT {
    private static final Duration FORMATION = Duration.ofSeconds(20);
    /** First come rounds of signals, then a search that takes at most ten seconds. */
    private static final Duration SEARCH = Duration.ofSeconds(60);
    private static final Duration SETTLING = Duration.ofSeconds(30);
    /** The socket of the path, and further ones when several attempts succeed at once. */
    private static final int SOCKETS_KEPT_MAX = 3;

    @AutoClose
    private final Lab lab = Lab.open();
    private final List<MeshdHost> relays = new ArrayList<>();

    /** Two relays, because it takes two observers to see how a NAT maps ports. */
    private void startRelays() {
        relays.add(new MeshdHost(lab.host("relay1"), ""));
        relays.add(new MeshdHost(lab.host("relay2"), ""));
    }

    private void findEachOther(MeshdHost hard, MeshdHost easy) {
        List<MeshdHost> all = new ArrayList<>(relays);
        all.addAll(List.of(hard, easy));
        MeshdHost.trustEachOther(all);
        for (MeshdHost relay : relays) {
            hard.trust(relay, "--relay");
            easy.trust(relay, "--relay");
        }
        relays.getFirst().up();
        relays.getLast().up("--seed", relays.getFirst().seed());
        hard.up("--seed", relays.getFirst().seed());
        easy.up("--seed", relays.getLast().seed());
        await(FORMATION, "through a relay", () -> assertSucceeds(hard.ping(easy.overlay(false))));
        int before = sockets(hard);

        hard.host().start("ping.log", "ping", "-n", "-i", "0.5", easy.overlay(false));
        easy.host().start("ping.log", "ping", "-n", "-i", "0.5", hard.overlay(false));
        await(SEARCH, () -> hard.meshd("why", easy.name()).out() + easy.meshd("why", hard.name()).out(), () -> {
            assertPath(hard, easy, PathClass.SIGNALING_THEN_DIRECT);
            assertPath(easy, hard, PathClass.SIGNALING_THEN_DIRECT);
        });

        assertThat(hard.pings(easy.overlay(false))).as("there").isTrue();
        assertThat(easy.pings(hard.overlay(false))).as("and back").isTrue();
        await(SETTLING, () -> "%d sockets, %d before".formatted(sockets(hard), before),
                () -> assertThat(sockets(hard)).isLessThanOrEqualTo(before + SOCKETS_KEPT_MAX));
        assertThat(isPunched(hard, easy)).as("and it stays").isTrue();
    }

    /** Number of UDP sockets on the host. No other program on it opens any. */
    private static int sockets(MeshdHost host) {
        return (int) host.host().run("ss", "-Huan").orThrow().out().lines().count();
    }

    private static boolean isPunched(MeshdHost from, MeshdHost to) {
        return from.pathTo(to).pathClass() == PathClass.SIGNALING_THEN_DIRECT;
    }

    @Test
    void randomPortsAreSearched() {
        startRelays();
        MeshdHost hard = new MeshdHost(lab.router("ra", NatKind.SYMMETRIC_RANDOM).host("hard"), "");
        MeshdHost easy = new MeshdHost(lab.router("rb", NatKind.PORT_RESTRICTED).host("easy"), "");

        findEachOther(hard, easy);
    }

    @Test
    void portsThatCountAreGuessed() {
        startRelays();
        MeshdHost hard = new MeshdHost(lab.router("ra", NatKind.SYMMETRIC_SEQUENTIAL).host("hard"), "");
        MeshdHost easy = new MeshdHost(lab.router("rb", NatKind.PORT_RESTRICTED).host("easy"), "");

        findEachOther(hard, easy);
    }
}
