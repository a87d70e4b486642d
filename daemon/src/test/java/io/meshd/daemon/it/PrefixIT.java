package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** The local trust decides who owns a prefix, whatever the owner's configuration claims and however it changes. */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("story")
class PrefixIT {
    private static final String TUN = """
            [tun]
            address = "10.42.7.1"
            prefix_len = 24
            """;
    private static final String ADDRESS = "10.42.7.1";
    private static final String PREFIX = "10.42.7.0/24";

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost a = new MeshdHost(lab.host("a"), "");
    private final MeshdHost b = new MeshdHost(lab.host("b"), "");

    @BeforeAll
    void start() {
        MeshdHost.trustEachOther(List.of(a, b));
        a.up();
    }

    /** Takes the prefix back that the previous test may have configured and granted. */
    @BeforeEach
    void asAtTheBeginning() {
        b.configure("");
        if (b.isRunning()) {
            b.meshd("reload").orThrow();
        } else {
            b.up("--seed", a.seed());
        }
        a.untrustAll();
        a.trust(b);
        String derived = b.overlay(false);
        await(Duration.ofSeconds(5), () -> assertSucceeds(a.ping(derived)));
    }

    private void grantPrefix() {
        a.meshd("untrust", "b").orThrow();
        a.trust(b, "--prefix", PREFIX);
    }

    private JsonNode route(String prefix) {
        for (JsonNode route : a.json("routes").get("routes")) {
            if (route.get("prefix").asString().equals(prefix)) {
                return route;
            }
        }
        throw new AssertionError("no route " + prefix);
    }

    @Test
    void changedByReloadItIsRoutedOnlyWhenTrustSaysSo() {
        String peerId = b.json("status").get("peer_id").asString();
        b.configure(TUN);

        b.meshd("reload").orThrow();

        assertThat(b.json("status").get("peer_id").asString()).isEqualTo(peerId);
        assertThat(a.pings(ADDRESS)).as("before trust says so").isFalse();

        grantPrefix();

        await(Duration.ofSeconds(5), "after", () -> assertSucceeds(a.ping(ADDRESS)));
        assertThat(route(PREFIX).get("installed").asBoolean()).isTrue();
    }

    @Test
    void changedByRestartItIsRoutedOnlyWhenTrustSaysSo() {
        String peerId = b.json("status").get("peer_id").asString();
        b.meshd("down").orThrow();
        b.configure(TUN);

        b.up("--seed", a.seed());

        assertThat(b.json("status").get("peer_id").asString()).isEqualTo(peerId);
        await(Duration.ofSeconds(5), () -> assertThat(a.stateOf(b)).isEqualTo("alive"));
        assertThat(a.pings(ADDRESS)).as("before trust says so").isFalse();

        grantPrefix();

        await(Duration.ofSeconds(5), "after", () -> assertSucceeds(a.ping(ADDRESS)));
    }

    @Test
    void prefixWhoseOwnerLeftAnswersUnreachableAndLeaksNowhere() {
        lab.host("gateway").run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
        a.host().run("ip", "route", "add", "default", "via", lab.host("gateway").address()).orThrow();
        b.configure(TUN);
        b.meshd("reload").orThrow();
        grantPrefix();
        await(Duration.ofSeconds(5), () -> assertSucceeds(a.ping(ADDRESS)));

        b.meshd("down").orThrow();

        await(Duration.ofSeconds(2), () -> assertThat(a.stateOf(b)).isEqualTo("left"));
        await(Duration.ofSeconds(1),
                () -> assertThat(a.host().run("ip", "route", "get", ADDRESS).err()).contains("No route to host"));
        SystemCommands.Result ping = a.host().ping(ADDRESS);
        assertThat(ping.status()).isNotZero();
        assertThat(route(PREFIX).get("installed").asBoolean()).isFalse();
        assertThat(route(PREFIX).get("reason").asString()).isNotEmpty();

        b.up("--seed", a.seed());

        await(Duration.ofSeconds(5), "it returns with the owner", () -> assertSucceeds(a.ping(ADDRESS)));
        a.host().run("ip", "route", "del", "default").orThrow();
    }

    @Test
    void untrustedPeerIsGoneWithinASecond() {
        String address = b.overlay(false);

        a.meshd("untrust", "b").orThrow();

        assertWithin(Duration.ofSeconds(1), () -> assertFails(a.ping(address)));
        assertThat(a.stateOf(b)).isEqualTo("absent");
        assertThat(a.json("sessions").get("sessions")).isEmpty();
    }

    @Test
    void whatOthersRemoveIsPutBack() {
        String address = b.overlay(false);
        a.host().run("ip", "addr", "flush", "dev", "mesh0").orThrow();

        await(Duration.ofSeconds(8), "after the addresses went", () -> assertSucceeds(a.ping(address)));

        a.host().run("ip", "link", "del", "mesh0").orThrow();

        await(Duration.ofSeconds(8), "after the interface went", () -> assertSucceeds(a.ping(address)));
    }
}
