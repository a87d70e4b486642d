package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** Hosts behind real routers report why they reach each other as they do, and what would change it. */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("nightly")
class WhyIT {
    private static final Duration FORMATION = Duration.ofSeconds(20);
    private static final Duration INSIGHT = Duration.ofSeconds(40);

    @AutoClose
    private final Lab lab = Lab.open();
    private MeshdHost alpha;
    private MeshdHost beta;
    private MeshdHost delta;
    private MeshdHost zeta;
    private List<MeshdHost> relays;

    @BeforeAll
    void start() {
        relays = List.of(new MeshdHost(lab.host("relay1"), ""), new MeshdHost(lab.host("relay2"), ""));
        alpha = new MeshdHost(lab.router("ra", NatKind.SYMMETRIC_RANDOM).host("alpha"), "");
        beta = new MeshdHost(lab.router("rb", NatKind.SYMMETRIC_RANDOM).host("beta"), "");
        Router deltas = lab.router("rd", NatKind.MASQUERADE);
        delta = new MeshdHost(deltas.host("delta"), "");
        zeta = new MeshdHost(lab.host("zeta"), "");
        List<MeshdHost> all = new ArrayList<>(relays);
        all.addAll(List.of(alpha, beta, delta, zeta));
        MeshdHost.trustEachOther(all);
        for (MeshdHost relay : relays) {
            for (MeshdHost end : List.of(alpha, beta, delta)) {
                end.trust(relay, "--relay");
            }
        }
        zeta.meshd("untrust", "alpha").orThrow();
        zeta.trust(relays.getFirst(), "--relay");
        deltas.impairment().blockUdp(zeta.host().address());
        relays.get(0).up();
        relays.get(1).up("--seed", relays.get(0).seed());
        for (MeshdHost end : List.of(alpha, beta, delta, zeta)) {
            end.up("--seed", relays.get(0).seed(), "--seed", relays.get(1).seed());
        }
    }

    private static String cause(MeshdHost host, String peer) {
        return host.json("why", peer).get("verdict").get("cause").asString();
    }

    /** Sends packets until {@code why} reports this cause. */
    private static void awaitCause(MeshdHost host, MeshdHost peer, String overlay, String cause) {
        await(INSIGHT, () -> host.json("why", peer.name()).toString(), () -> {
            boolean _ = host.pings(overlay);
            assertThat(cause(host, peer.name())).isEqualTo(cause);
        });
    }

    @Test
    void twoSymmetricNatsAreNamedAsTheReasonForTheRelay() {
        String overlay = beta.overlay(false);
        await(FORMATION, () -> assertSucceeds(alpha.ping(overlay)));

        awaitCause(alpha, beta, overlay, "hard_nats");

        JsonNode why = alpha.json("why", "beta");
        assertThat(why.get("class").asString()).isEqualTo("relay");
        assertThat(why.get("relay").asString()).startsWith("relay");
        assertThat(why.get("nat").toString()).isEqualTo("{\"here\":\"address_and_port_dependent\","
                + "\"there\":\"address_and_port_dependent\"}");
        assertThat(why.get("verdict").get("remedy").asString()).contains("on one of the routers");
        assertThat(why.get("candidates").findValuesAsString("kind")).contains("relay", "reflexive");
        // Either host may be the first to ask.
        assertThat(why.get("decisions").findValuesAsString("reason")).contains("a relay is ready")
                .containsAnyOf("asked for hole punching", "the peer asks for hole punching");
        assertThat(alpha.meshd("why", "beta").orThrow().out()).contains("beta is reached by the relay",
                "Both NATs use another port for each destination", "for hole punching");
        assertThat(alpha.json("why", why.get("peer_id").asString().substring(0, 8)).get("peer").asString())
                .isEqualTo("beta");
        assertThat(alpha.json("peers").toString()).contains("\"why\":\"Both NATs");
        assertThat(alpha.meshd("doctor").out()).contains("beta is reached only by the relay relay");
        assertThat(alpha.meshd("why", "nobody").status()).isEqualTo(1);
    }

    @Test
    void blockedUdpBetweenTwoNetworksIsNamed() {
        String overlay = zeta.overlay(false);
        await(FORMATION, "by relay", () -> assertSucceeds(delta.ping(overlay)));

        awaitCause(delta, zeta, overlay, "no_answer");
        // The cause is the same while the NAT of the peer is still unknown, but the advice is not.
        await(INSIGHT, () -> {
            assertSucceeds(delta.ping(overlay));
            assertThat(delta.meshd("why", "zeta").orThrow().out()).contains("zeta is reached by the relay relay",
                    "No answer", zeta.host().address() + ":51821", "blocked");
        });
    }

    @Test
    void oneSidedTrustIsSuspectedAndTheCommandThatMendsItTold() {
        String overlay = zeta.overlay(false);
        assertThat(alpha.pings(overlay)).isFalse();

        awaitCause(alpha, zeta, overlay, "untrusted_there");

        JsonNode verdict = alpha.json("why", "zeta").get("verdict");
        assertThat(verdict.get("text").asString()).startsWith("zeta is not reached now.");
        assertThat(verdict.get("remedy").asString()).contains(" run there: meshd trust ").endsWith(" --name alpha");
    }

    @Test
    void netcheckTellsOfTheNatWithoutAnyStunServer() {
        await(FORMATION,
                () -> assertThat(alpha.json("netcheck").get("families").get(0).get("nat").get("mapping").asString())
                        .isEqualTo("address_and_port_dependent"));

        JsonNode look = alpha.json("netcheck");

        JsonNode v4 = look.get("families").get(0);
        assertThat(v4.get("usable").asBoolean()).isTrue();
        assertThat(v4.get("addresses").toString()).isEqualTo("[\"" + alpha.host().address() + "\"]");
        assertThat(v4.get("default_route").asBoolean()).isTrue();
        assertThat(v4.get("router").asString()).startsWith("192.168.");
        assertThat(v4.get("source").asString()).isEqualTo(alpha.host().address());
        assertThat(v4.get("nat").get("meaning").asString()).contains("uses another port for each destination");
        assertThat(look.get("families").get(1).get("usable").asBoolean()).isFalse();
        assertThat(look.get("public_endpoints").findValuesAsString("name")).contains("relay1", "relay2");
        look.get("public_endpoints").forEach(
                endpoint -> assertThat(endpoint.get("age_seconds").asInt()).isLessThanOrEqualTo(5));
        assertThat(look.get("relays").findValuesAsString("usable")).containsOnly("true");
        assertThat(look.get("paths").findValuesAsString("peer")).contains("relay1", "relay2");
        assertThat(look.get("port_mapping").get("attempts").findValuesAsString("protocol")).contains("pcp", "upnp-igd");
        assertThat(alpha.meshd("netcheck").orThrow().out()).contains("IPv4  usable, default route via 192.168.",
                "by relay1", "none configured: peers tell where they see this host");
    }

    @Test
    void directPathIsNamedAsSuch() {
        await(FORMATION, () -> assertSucceeds(alpha.ping(relays.getFirst().overlay(false))));

        JsonNode why = alpha.json("why", "relay1");

        assertThat(why.get("verdict").get("cause").asString()).isEqualTo("direct");
        assertThat(why.get("verdict").get("text").asString())
                .startsWith("relay1 is reached directly at " + relays.getFirst().seed());
        assertThat(why.get("verdict").get("remedy").isNull()).isTrue();
    }

    @Test
    void mistypedNameIsCorrected() {
        for (String command : List.of("why", "ping")) {
            assertThat(alpha.meshd(command, "zetta").err()).as(command).contains("did you mean \"zeta\"?");
        }
    }
}
