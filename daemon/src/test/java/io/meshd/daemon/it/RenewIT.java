package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** A host gets a new key by one command, and remains the same host for all others. */
@NeedsLab
class RenewIT {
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

    private static JsonNode peer(MeshdHost host, String name) {
        for (JsonNode peer : host.json("peers").get("peers")) {
            if (peer.get("name").asString().equals(name)) {
                return peer;
            }
        }
        return MissingNode.getInstance();
    }

    private static void awaitNewKey(MeshdHost host, String name, String peerId, List<String> addresses) {
        await(LIMIT, () -> host.host().log("state/meshd.log"), () -> {
            assertThat(peer(host, name).path("peer_id").asString()).isEqualTo(peerId);
            addresses.forEach(address -> assertSucceeds(host.ping(address)));
        });
        assertThat(host.json("peers").get("peers").findValuesAsString("name")).doesNotHaveDuplicates()
                .noneMatch(other -> other.startsWith(name + "-"));
    }

    private static List<String> addresses(MeshdHost host) {
        return List.of(host.overlay(false), host.overlay(true));
    }

    @Test
    @Tag("nightly")
    void removedHostReturnsWithItsAddressesByEachKindOfInvitation() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        List<String> addresses = addresses(beta);
        beta.meshd("identity", "renew").orThrow();
        String peerId = beta.json("status").get("peer_id").asString();
        awaitNewKey(alpha, "beta", peerId, addresses);

        for (String uses : List.of("1", "5")) {
            alpha.meshd("untrust", "beta").orThrow();
            await(LIMIT, () -> assertThat(alpha.json("peers").get("peers")).isEmpty());

            beta.meshd("join", alpha.meshd("invite", "--uses", uses).orThrow().out().strip()).orThrow();

            awaitNewKey(alpha, "beta", peerId, addresses);
        }
    }

    @Test
    void invitedHostKeepsNameAddressesAndGrants() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        MeshdHost gamma = joined(alpha, "gamma");
        MeshdHost delta = joined(alpha, "delta");
        await(LIMIT, () -> {
            assertSucceeds(gamma.ping(addresses(beta).getFirst()));
            assertSucceeds(delta.ping(addresses(beta).getFirst()));
        });
        gamma.meshd("service", "allow", "--peer", "beta", "tcp", "22").orThrow();
        List<String> addresses = addresses(beta);
        List.of(alpha, gamma, delta).forEach(host -> host.meshd("down").orThrow());
        assertThat(beta.meshd("identity", "renew").err()).contains("no other host is connected");
        alpha.up();
        gamma.up();
        await(LIMIT, "the former key still counts", () -> {
            assertSucceeds(gamma.ping(addresses.getFirst()));
            assertSucceeds(alpha.ping(addresses.getFirst()));
        });

        JsonNode renewed = beta.json("identity", "renew");

        assertThat(renewed.get("told")).hasSize(2);
        assertThat(renewed.get("away").get(0).asString()).isEqualTo("delta");
        String peerId = renewed.get("peer_id").asString();
        assertThat(addresses(beta)).isEqualTo(addresses);
        awaitNewKey(alpha, "beta", peerId, addresses);
        awaitNewKey(gamma, "beta", peerId, List.of());
        assertThat(gamma.meshd("service", "show", "beta").orThrow().out()).contains("22");
        delta.up();
        awaitNewKey(delta, "beta", peerId, addresses);
        alpha.meshd("untrust", "beta").orThrow();
        await(LIMIT, () -> assertThat(peer(delta, "beta")).isEmpty());
    }

    @Test
    void onlyAdministratorDecidesWithItsNewKey() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        MeshdHost gamma = joined(alpha, "gamma");
        List<String> addresses = addresses(alpha);
        await(LIMIT, () -> assertSucceeds(gamma.ping(addresses(beta).getFirst())));

        String peerId = alpha.json("identity", "renew").get("peer_id").asString();

        awaitNewKey(beta, "alpha", peerId, addresses);
        awaitNewKey(gamma, "alpha", peerId, addresses);
        assertThat(gamma.pings(addresses(beta).getFirst())).isTrue();
        MeshdHost delta = joined(alpha, "delta");
        await(LIMIT, () -> beta.host().log("state/meshd.log"),
                () -> assertSucceeds(beta.ping(addresses(delta).getFirst())));
        alpha.meshd("rename", "beta", "attic").orThrow();
        await(LIMIT, () -> assertThat(peer(gamma, "attic")).isNotEmpty());
    }

    /** The administrator that invited the host is gone. */
    @Test
    @Tag("nightly")
    void secondAdministratorIntroducesTheNewKey() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        MeshdHost gamma = joined(alpha, "gamma");
        MeshdHost delta = joined(alpha, "delta");
        List<String> addresses = addresses(gamma);
        alpha.meshd("admin", "add", "beta").orThrow();
        await(LIMIT, () -> {
            assertThat(delta.json("admin", "list").get("administrators")).hasSize(2);
            assertSucceeds(delta.ping(addresses.getFirst()));
            assertSucceeds(beta.ping(addresses.getFirst()));
        });
        alpha.kill9();

        String peerId = gamma.json("identity", "renew").get("peer_id").asString();

        awaitNewKey(delta, "gamma", peerId, addresses);
        awaitNewKey(beta, "gamma", peerId, addresses);
        MeshdHost epsilon = joined(beta, "epsilon");
        awaitNewKey(epsilon, "gamma", peerId, addresses);
        awaitNewKey(delta, "gamma", peerId, addresses);
    }

    /** Whoever was voted out must not decide again with a new key, nor take others with it. */
    @Test
    @Tag("nightly")
    void formerAdministratorRenewsItsKeyAsAnOrdinaryHost() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        MeshdHost gamma = joined(alpha, "gamma");
        List<String> addresses = addresses(alpha);
        alpha.meshd("admin", "add", "beta").orThrow();
        await(LIMIT, () -> assertThat(beta.json("admin", "list").get("administrators")).hasSize(2));
        beta.meshd("admin", "remove", "alpha").orThrow();
        await(LIMIT, () -> assertThat(alpha.json("admin", "list").get("proposals")).hasSize(1));
        alpha.meshd("admin", "remove", "alpha").orThrow();
        await(LIMIT, () -> assertThat(gamma.json("admin", "list").get("administrators").findValuesAsString("name"))
                .isEqualTo(List.of("beta")));

        String peerId = alpha.json("identity", "renew").get("peer_id").asString();

        awaitNewKey(gamma, "alpha", peerId, addresses);
        MeshdHost delta = joined(beta, "delta");
        await(LIMIT, () -> gamma.host().log("state/meshd.log"),
                () -> assertSucceeds(gamma.ping(addresses(delta).getFirst())));
        assertThat(gamma.json("admin", "list").get("administrators").findValuesAsString("name"))
                .containsExactly("beta");
    }

    /** The host that gets a new key has no configuration file. */
    @Test
    @Tag("nightly")
    void hostsWithoutAdministratorFollow() {
        MeshdHost bare = MeshdHost.onBareHost(lab.host("beta"));
        bare.meshd("identity", "init").orThrow();
        List<MeshdHost> all = List.of(host("alpha"), bare, host("gamma"));
        MeshdHost.trustEachOther(all);
        all.get(0).up();
        all.get(1).up("--seed", all.get(0).seed());
        all.get(2).up("--seed", all.get(0).seed());
        List<String> addresses = addresses(all.get(1));
        await(LIMIT, () -> {
            assertSucceeds(all.get(0).ping(addresses.getFirst()));
            assertSucceeds(all.get(2).ping(addresses.getFirst()));
        });
        all.get(2).meshd("down").orThrow();

        String peerId = all.get(1).json("identity", "renew").get("peer_id").asString();

        awaitNewKey(all.get(0), "beta", peerId, addresses);
        all.get(2).up();
        awaitNewKey(all.get(2), "beta", peerId, addresses);
        all.get(0).meshd("untrust", "beta").orThrow();
        all.get(0).meshd("trust", all.get(1).publicKeyLine(), "--name", "beta").orThrow();
    }

    @Test
    void aStoppedHostDoesNotLearnTheKeyFromTheLogOfAnotherMesh() {
        MeshdHost alpha = host("alpha");
        alpha.up();
        MeshdHost beta = joined(alpha, "beta");
        joined(beta, "guest");
        alpha.meshd("down").orThrow();

        JsonNode report = beta.json("identity", "renew");

        assertThat(report.get("told")).map(JsonNode::asString).containsExactly("guest");
        assertThat(report.get("away")).map(JsonNode::asString).containsExactly("alpha");
    }
}
