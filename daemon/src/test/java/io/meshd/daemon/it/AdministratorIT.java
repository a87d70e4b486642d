package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One command on an administrator changes the mesh for all hosts. */
@NeedsLab
@Tag("nightly")
class AdministratorIT {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    @AutoClose
    private final Lab lab = Lab.open();

    private MeshdHost host(String name) {
        return new MeshdHost(lab.host(name), "");
    }

    private MeshdHost joined(MeshdHost inviter, String name) {
        MeshdHost host = host(name);
        host.meshd("join", inviter.meshd("invite").orThrow().out().strip()).orThrow();
        return host;
    }

    private static Set<String> peers(MeshdHost host) {
        return new TreeSet<>(host.json("peers").get("peers").findValuesAsString("name"));
    }

    private static void awaitPeers(MeshdHost host, String... names) {
        await(LIMIT, () -> host.host().log("state/meshd.log"),
                () -> assertThat(peers(host)).containsExactlyInAnyOrder(names));
    }

    private static List<String> administrators(MeshdHost host) {
        return host.json("admin", "list").get("administrators").findValuesAsString("name");
    }

    @Test
    void secondAdministratorReplacesTheFirst() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        MeshdHost gamma = joined(alpha, "gamma");
        MeshdHost delta = joined(alpha, "delta");
        awaitPeers(delta, "alpha", "beta", "gamma");
        awaitPeers(beta, "alpha", "gamma", "delta");
        assertThat(gamma.meshd("admin", "add", "beta").err()).contains("only an administrator", "alpha");

        String added = alpha.meshd("admin", "add", "beta").orThrow().out();
        assertThat(added).contains("administrators: ", "beta").containsPattern("([a-z2-7]{5}-){5}[a-z2-7]{5}");
        await(LIMIT, () -> gamma.host().log("state/meshd.log"), () -> {
            assertThat(administrators(gamma)).hasSize(2);
            assertThat(administrators(delta)).hasSize(2);
        });
        assertThat(alpha.meshd("admin", "add", "beta").orThrow().out()).doesNotContainPattern("[a-z2-7]{5}-");
        alpha.meshd("down").orThrow();

        MeshdHost epsilon = joined(beta, "epsilon");
        awaitPeers(gamma, "alpha", "beta", "delta", "epsilon");
        awaitPeers(epsilon, "alpha", "beta", "gamma", "delta");
        beta.meshd("rename", "gamma", "attic").orThrow();
        awaitPeers(delta, "alpha", "attic", "beta", "epsilon");
        beta.meshd("untrust", "delta").orThrow();
        awaitPeers(gamma, "alpha", "beta", "epsilon");
        awaitPeers(epsilon, "alpha", "attic", "beta");
    }

    @Test
    void administratorThatInvitedOneHostStaysOneWhenThatHostDecidesToo() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        awaitPeers(beta, "alpha");
        alpha.meshd("admin", "add", "beta").orThrow();
        await(LIMIT, () -> assertThat(administrators(beta)).hasSize(2));

        MeshdHost gamma = joined(beta, "gamma");
        awaitPeers(alpha, "beta", "gamma");
        alpha.meshd("rename", "gamma", "attic").orThrow();
        awaitPeers(beta, "alpha", "attic");
        await(LIMIT, () -> gamma.host().log("state/meshd.log"),
                () -> assertThat(gamma.json("status").get("name").asString()).isEqualTo("attic"));
        alpha.meshd("down").orThrow();
        alpha.up();
        awaitPeers(alpha, "attic", "beta");
        assertThat(administrators(alpha)).hasSize(2);
    }

    @Test
    void twoAdministratorsRemoveAThird() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        MeshdHost gamma = joined(alpha, "gamma");
        MeshdHost delta = joined(alpha, "delta");
        awaitPeers(beta, "alpha", "gamma", "delta");
        awaitPeers(delta, "alpha", "beta", "gamma");
        alpha.meshd("admin", "add", "beta").orThrow();
        await(LIMIT, () -> assertThat(administrators(beta)).hasSize(2));
        assertThat(alpha.meshd("admin", "add", "gamma").orThrow().out()).contains("To agree, run on another");
        await(LIMIT, () -> assertThat(beta.json("admin", "list").get("proposals")).hasSize(1));
        beta.meshd("admin", "add", "gamma").orThrow();
        await(LIMIT, () -> assertThat(administrators(delta)).hasSize(3));

        String since = Instant.now().toString();
        MeshdHost zeta = joined(gamma, "zeta");
        gamma.meshd("untrust", "delta").orThrow();
        awaitPeers(beta, "alpha", "gamma", "zeta");
        beta.meshd("untrust", "gamma", "--since", since).orThrow();
        alpha.meshd("untrust", "gamma", "--since", since).orThrow();
        awaitPeers(alpha, "beta", "delta");
        awaitPeers(beta, "alpha", "delta");
        awaitPeers(delta, "alpha", "beta");
        await(LIMIT, () -> assertFails(zeta.ping(beta.overlay(false))));
    }
}
