package io.meshd.daemon.it;

import static io.meshd.daemon.it.DeviceIT.pings;
import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A phone and all hosts of a mesh reach each other after one {@code peer add}, and the host forwards nothing else. */
@NeedsLab
@Needs({"wg", "wg-quick", "wireguard-go"})
@Tag("nightly")
class ForwardedDeviceIT {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final Duration SOON = Duration.ofSeconds(15);
    /** Everything that the daemon may change on the host, without counters. */
    private static final String STATE = """
            sysctl -a 2>/dev/null | grep '^net\\.' | grep -v conntrack_count
            nft -s list ruleset 2>/dev/null
            """;

    private final Lab lab = Lab.open();
    private final LabHost phone = lab.host("phone");
    private final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    private MeshdHost beta;
    private MeshdHost gamma;

    @BeforeEach
    void start() {
        alpha.host().run("nft", "add table inet filter; add chain inet filter forward { type filter hook forward "
                + "priority 0; policy drop; }").orThrow();
        alpha.up();
        beta = joined("beta");
        gamma = joined("gamma");
        await(SOON, () -> {
            assertEchoes(beta, gamma);
            assertEchoes(gamma, alpha);
        });
    }

    @AfterEach
    void end() {
        phone.run("wg-quick", "down", DeviceIT.file(phone).toString());
        lab.close();
    }

    private MeshdHost joined(String name) {
        MeshdHost host = new MeshdHost(lab.host(name), "");
        host.meshd("join", alpha.meshd("invite").orThrow().out().strip()).orThrow();
        return host;
    }

    /** Adds the phone on this host, and returns its addresses. */
    private List<String> add(MeshdHost host, SystemCommands.Result added) throws IOException {
        DeviceIT.startWireGuard(phone, added.orThrow().out());
        await(LIMIT, "its own node", () -> assertSucceeds(phone.ping(host.overlay(false))));
        String line = added.out().lines().filter(one -> one.startsWith("Address = ")).findFirst().orElseThrow();
        return List.of(line.substring("Address = ".length()).replaceAll("/\\d+", "").split(", ", -1));
    }

    private void assertReach(MeshdHost host, List<String> addresses) {
        assertSucceeds(phone.ping(host.overlay(false)));
        assertSucceeds(phone.ping(host.overlay(true)));
        addresses.forEach(address -> assertSucceeds(host.ping(address)));
    }

    private String why(MeshdHost host) {
        return alpha.host().log("state/meshd.log") + alpha.host().run("nft", "list", "ruleset").out()
                + host.host().log("state/meshd.log") + host.meshd("routes").out();
    }

    @Test
    void phoneAndAllHostsReachEachOtherUntilItIsUntrusted() throws IOException {
        String before = alpha.host().run("sh", "-c", STATE).out();
        gamma.meshd("down").orThrow();

        SystemCommands.Result added = alpha.meshd("peer", "add", "phone", "--node-endpoint", alpha.seed());
        List<String> addresses = add(alpha, added);

        assertThat(added.err()).contains("all hosts that follow this administrator accept phone");
        await(LIMIT, () -> why(beta), () -> assertReach(beta, addresses));
        gamma.up();
        await(LIMIT, () -> why(gamma), () -> assertReach(gamma, addresses));
        assertThat(alpha.json("doctor").toString()).doesNotContain("reaches no other host");

        for (String other : List.of("tablet", "tv")) {
            assertThat(alpha.meshd("peer", "add", other, "--node-endpoint", alpha.seed()).orThrow().err())
                    .doesNotContain("warning");
        }

        alpha.kill9();
        alpha.up();
        await(SOON, "after a crash", () -> {
            assertReach(beta, addresses);
            assertReach(gamma, addresses);
        });

        for (String device : List.of("phone", "tablet", "tv")) {
            alpha.meshd("untrust", device).orThrow();
        }
        await(LIMIT, () -> assertThat(alpha.host().run("sh", "-c", STATE).out()).isEqualTo(before));
        assertThat(alpha.host().run("sh", "-c", STATE).out()).isEqualTo(before);
        assertThat(pings(phone, beta.overlay(false))).isFalse();
        await(LIMIT, "its addresses are free", () -> assertThat(beta.meshd("routes").out()).doesNotContain("10.99.0."));
    }

    @Test
    void administratorApprovesThePhoneOfAnotherHost() throws IOException {
        SystemCommands.Result added = beta.meshd("peer", "add", "phone", "--node-endpoint", beta.seed());
        List<String> addresses = add(beta, added);
        assertThat(added.err()).contains("meshd approve beta");

        alpha.meshd("approve", "beta").orThrow();

        await(LIMIT, () -> why(gamma), () -> {
            assertReach(gamma, addresses);
            assertReach(alpha, addresses);
        });

        MeshdHost delta = new MeshdHost(lab.host("delta"), "");
        delta.trust(beta);
        beta.trust(delta);
        delta.up("--seed", beta.seed());
        await(SOON, () -> assertEchoes(delta, beta));
        delta.meshd("approve", "beta").orThrow();
        await(LIMIT, "a host that follows nobody", () -> assertReach(delta, addresses));
    }

    @Test
    void deviceOfAnEarlierVersionIsForwardedWhenItIsAddedAgain() throws IOException {
        List<String> addresses = add(alpha,
                alpha.meshd("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", alpha.seed()));
        assertThat(pings(phone, beta.overlay(false))).isFalse();

        alpha.meshd("peer", "add", "phone", "--forward").orThrow();

        await(LIMIT, () -> why(beta), () -> assertReach(beta, addresses));
        alpha.meshd("service", "deny", "--peer", "phone", "all").orThrow();
        await(LIMIT, "port rules", () -> assertFails(phone.ping(beta.overlay(false))));
        assertThat(beta.pings(addresses.getFirst())).as("replies pass them").isTrue();
    }
}
