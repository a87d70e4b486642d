package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Five hosts that trust each other and know one seed form a mesh. The others notice whether a host has died, returned
 * or left.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("story")
@Order(100)
class FiveHostsIT {
    @AutoClose
    private final Lab lab = Lab.open();
    private final List<MeshdHost> hosts = new ArrayList<>();

    @BeforeAll
    void start() {
        for (String name : List.of("h1", "h2", "h3", "h4", "h5")) {
            hosts.add(new MeshdHost(lab.host(name), ""));
        }
        MeshdHost.trustEachOther(hosts);
        hosts.getFirst().up();
        for (MeshdHost host : hosts.subList(1, hosts.size())) {
            host.up("--seed", hosts.getFirst().seed());
        }
    }

    @Test
    @Order(1)
    void everyPairPingsBothFamiliesSoonAfterTheLastStart() {
        List<Pair> pairs = new ArrayList<>();
        for (MeshdHost to : hosts) {
            for (boolean v6 : new boolean[]{false, true}) {
                String address = to.overlay(v6);
                hosts.stream().filter(from -> from != to).forEach(from -> pairs.add(new Pair(from, to, address)));
            }
        }
        assertWithin(Duration.ofSeconds(5), () -> {
            while (!pairs.isEmpty()) {
                assertSucceeds(pairs.getLast().from.ping(pairs.getLast().address));
                pairs.removeLast();
            }
        });
    }

    @Test
    @Order(2)
    void killedHostIsGoneSoonAndBackAfterItsRestart() {
        MeshdHost victim = hosts.get(4);
        List<MeshdHost> others = hosts.subList(0, 4);
        await(Duration.ofSeconds(10),
                () -> assertThat(others).map(other -> other.stateOf(victim)).containsOnly("alive"));

        victim.kill9();

        assertWithin(Duration.ofSeconds(12),
                () -> assertThat(others).map(other -> other.stateOf(victim)).doesNotContain("alive"));

        victim.up("--seed", hosts.getFirst().seed());

        assertWithin(Duration.ofSeconds(3),
                () -> assertThat(others).map(other -> other.stateOf(victim)).containsOnly("alive"));
    }

    @Test
    @Order(3)
    void hostThatLeavesIsGoneAtOnceAndLeavesNothingBehind() {
        MeshdHost leaver = hosts.get(3);
        List<MeshdHost> others = List.of(hosts.get(0), hosts.get(1), hosts.get(2), hosts.get(4));
        LabHost machine = leaver.host();

        leaver.meshd("down").orThrow();

        assertWithin(Duration.ofSeconds(2),
                () -> assertThat(others).map(other -> other.stateOf(leaver)).containsOnly("left"));
        assertThat(machine.run("ip", "link", "show", "mesh0").status()).isNotZero();
        assertThat(machine.run("ip", "route").out()).doesNotContain("10.99.");
        assertThat(machine.home().resolve("run/meshd.sock")).doesNotExist();
        assertThat(machine.home().resolve("run/meshd.pid")).doesNotExist();
        assertThat(Files.exists(machine.home().resolve("identity"))).isTrue();
    }

    private record Pair(MeshdHost from, MeshdHost to, String address) {}
}
