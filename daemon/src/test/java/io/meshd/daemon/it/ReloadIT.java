package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;

import io.meshd.config.KeySpec;
import io.meshd.config.KeySpecs;
import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.InviteReport;
import io.meshd.control.InviteRequest;
import io.meshd.control.ReloadReport;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.daemon.lab.StoppedThread;
import io.meshd.daemon.lab.Waits;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.operator.demo.Flow;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Changes every configuration key of a running daemon. All keys that can change without a restart must take effect, and
 * peers that are not concerned must lose no packet.
 *
 * <p>Beta and gamma cannot reach each other directly: alpha is their relay.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"wg", "wireguard-go"})
class ReloadIT {
    private static final Duration EFFECT = Duration.ofSeconds(8);
    private static final Duration START = Duration.ofSeconds(30);
    private static final Duration FLOW = Duration.ofSeconds(15);
    private static final String STRANGER = stranger(7);

    private static String stranger(int seed) {
        return Identity.generate(new SplittableRandom(seed)).publicKey().peerId();
    }

    @AutoClose
    private final Lab lab = Lab.open();
    private MeshdHost alpha;
    private MeshdHost beta;
    private MeshdHost gamma;
    private StockWireGuard phone;

    /** A changed key on a host: the whole configuration, and a check of the effect. */
    private record Change(MeshdHost host, String config, Waits.Check effect) {}

    @BeforeAll
    void start() {
        alpha = new MeshdHost(lab.host("alpha"), "");
        beta = new MeshdHost(lab.host("beta"), "");
        gamma = new MeshdHost(lab.host("gamma"), "");
        phone = new StockWireGuard(lab.host("phone"), List.of("10.77.0.2/32"), 51_820);
        MeshdHost.trustEachOther(List.of(alpha, beta, gamma));
        beta.trust(alpha, "--relay");
        gamma.trust(alpha, "--relay");
        alpha.meshd("untrust", "beta").orThrow();
        alpha.trust(beta, "--prefix", "10.42.5.0/24");
        alpha.meshd("peer", "add", "phone", "--wireguard", phone.publicKey(), "--prefix", "10.77.0.2/32").orThrow();
        beta.host().impairment().cut(NetworkImpairment.Way.BOTH, gamma.host().address());
        beta.host().impairment().cut(NetworkImpairment.Way.BOTH, gamma.host().address6());
        alpha.startUp();
        await(START, () -> assertThat(alpha.look("status", JsonNode.class)).isNotNull());
        beta.startUp("--seed", alpha.seed());
        gamma.up("--seed", alpha.seed());
        phone.peer(alpha.json("identity", "show").get("wireguard_public_key").asString(), alpha.overlay(false) + "/32",
                "endpoint", alpha.seed());
        await(START, () -> assertEchoes(beta, gamma));
    }

    /** Resets the configurations after the previous test, even if that failed. */
    @BeforeEach
    void asAtTheBeginning() throws IOException, ControlException {
        for (MeshdHost host : List.of(alpha, beta)) {
            assertThat(reload(host, base(host)).applied()).isTrue();
        }
    }

    private static Path file(MeshdHost host) {
        return host.host().home().resolve("meshd.toml");
    }

    private static void write(MeshdHost host, String config) {
        try {
            Files.writeString(file(host), config);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String base(MeshdHost host) {
        return "[node]\nname = \"" + host.name() + "\"\n";
    }

    private static ControlClient control(MeshdHost host) {
        return new ControlClient(Home.at(host.host().home()).socket());
    }

    private static ReloadReport reload(MeshdHost host, String config) throws IOException, ControlException {
        write(host, config);
        return control(host).ask(ControlRequest.Simple.RELOAD, ReloadReport.class);
    }

    private static JsonNode status(MeshdHost host) throws IOException, ControlException {
        return control(host).report("status");
    }

    private static String list(MeshdHost host, String array) throws IOException, ControlException {
        return status(host).get(array).toString();
    }

    private static JsonNode peer(MeshdHost host, String name) throws IOException, ControlException {
        for (JsonNode peer : control(host).report("peers").get("peers")) {
            if (peer.get("name").asString().equals(name)) {
                return peer;
            }
        }
        return MissingNode.getInstance();
    }

    private static String log(MeshdHost host) {
        return host.host().log("daemon.log");
    }

    private Map<String, Change> changes() throws IOException, ControlException {
        String fingerprint = beta.json("identity", "show").get("fingerprint").asString();
        String node = base(beta);
        String stranger = node + "[[allowed_peers]]\npeer_id = \"" + STRANGER + "\"\n";
        String named = stranger + "name = \"delta\"\n";
        Map<String, Change> all = new HashMap<>();
        all.put("node.name", new Change(beta, "[node]\nname = \"bet\"\n",
                () -> assertThat(status(beta).get("name").asString()).isEqualTo("bet")));
        all.put("node.fingerprint", new Change(beta, node + "fingerprint = \"" + fingerprint + "\"\n",
                () -> assertThat(beta.meshd("config", "show").out()).contains(fingerprint)));
        all.put("node.listen_port", new Change(beta, node + "listen_port = 51899\n",
                () -> {
                    assertThat(status(beta).get("listen_port").asInt()).isEqualTo(51_899);
                    assertEchoes(beta, alpha);
                    assertThat(peer(alpha, "beta").get("path").get("endpoint").asString()).endsWith(":51899");
                }));
        all.put("node.prefixes", new Change(beta, node + "prefixes = [\"10.42.5.0/24\"]\n", () -> {
            assertThat(control(alpha).report("routes").toString())
                    .contains("\"prefix\":\"10.42.5.0/24\",\"peer\":\"beta\"");
            assertThatObject(routeOf("10.42.5.0/24")).matches(json -> json.get("installed").asBoolean(), "installed");
        }));
        all.put("tun.address", new Change(beta, node + "[tun]\naddress = \"10.42.5.1\"\n",
                () -> {
                    assertThat(list(beta, "addresses")).contains("10.42.5.1/24");
                    assertSucceeds(alpha.ping("10.42.5.1"));
                }));
        all.put("tun.prefix_len", new Change(beta, node + "[tun]\naddress = \"10.42.5.1\"\nprefix_len = 25\n",
                () -> assertThat(list(beta, "addresses")).contains("10.42.5.1/25")));
        all.put("tun.addresses", new Change(beta, node + "[tun]\naddresses = [\"10.42.5.2/24\"]\n",
                () -> {
                    assertThat(list(beta, "addresses")).contains("10.42.5.2/24");
                    assertSucceeds(alpha.ping("10.42.5.2"));
                }));
        all.put("tun.mtu", new Change(beta, node + "[tun]\nmtu = 1380\n",
                () -> assertThat(beta.host().run("ip", "link", "show", "mesh0").out()).contains("mtu 1380")));
        String forwards = node + "prefixes = [\"10.42.5.0/24\", \"192.168.77.0/24\"]\n"
                + "[gateway]\nforward = [\"192.168.77.0/24\"]\n";
        all.put("gateway.forward",
                new Change(beta, forwards, () -> assertThat(ruleset(beta)).contains("192.168.77.0/24")));
        all.put("gateway.masquerade", new Change(beta, forwards + "masquerade = [\"192.168.77.0/24\"]\n",
                () -> assertThat(ruleset(beta)).contains("192.168.77.0/24 masquerade")));
        all.put("gateway.firewall_tables", new Change(beta, forwards + "firewall_tables = [\"own\"]\n", () -> {
            beta.host().run("ip", "route", "replace", "192.168.77.0/24", "dev", "eth0").orThrow();
            beta.host().nft("table inet own { chain c { type filter hook forward priority 0; policy drop; }; }");
            assertThat(ruleset(beta)).contains("comment \"meshd-mesh0\"");
        }));
        all.put("gateway.firewall",
                new Change(beta, forwards + "firewall_tables = [\"own\"]\nfirewall = \"off\"\n", () -> {
                    assertThat(ruleset(beta)).doesNotContain("comment \"meshd-mesh0\"");
                    beta.host().nft("table inet own; delete table inet own");
                    beta.host().run("ip", "route", "flush", "192.168.77.0/24").orThrow();
                }));
        all.put("gateway.wg_quick_bypass", new Change(beta, node + "[gateway]\nwg_quick_bypass = false\n",
                () -> assertThat(log(beta)).contains("gateway.wg_quick_bypass: true -> false")));
        all.put("gateway.exit", new Change(beta,
                node + "[gateway]\nexit = \"" + gamma.json("identity", "show").get("peer_id").asString() + "\"\n",
                () -> assertThat(status(beta).get("overview").get("exit_node").toString()).contains("gamma")));
        all.put("bootstrap_peers.address", new Change(beta,
                node + "[[bootstrap_peers]]\naddress = \"udp://198.18.0.77:7\"\n",
                () -> assertThat(list(beta, "seeds")).contains("198.18.0.77:7")));
        all.put("bootstrap_peers.peer_id", new Change(beta,
                node + "[[bootstrap_peers]]\naddress = \"udp://198.18.0.78:7\"\npeer_id = \"gamma\"\n",
                () -> assertThat(list(beta, "seeds")).contains("\"address\":\"198.18.0.78:7\",\"peer\":\"gamma\"")));
        all.put("allowed_peers.peer_id", new Change(beta, stranger,
                () -> assertThat(peer(beta, STRANGER.substring(0, 8))).isNotEmpty()));
        all.put("allowed_peers.name", new Change(beta, named, () -> assertThat(peer(beta, "delta")).isNotEmpty()));
        all.put("allowed_peers.prefix", new Change(beta, named + "prefix = \"10.42.8.0/24\"\n",
                () -> assertThat(peer(beta, "delta").get("prefixes").toString()).contains("10.42.8.0/24")));
        all.put("allowed_peers.prefixes", new Change(beta, named + "prefixes = [\"10.42.9.0/24\"]\n",
                () -> assertThat(peer(beta, "delta").get("prefixes").toString()).contains("10.42.9.0/24")));
        all.put("allowed_peers.as", new Change(beta, named + "prefix = \"10.42.9.0/24\"\nas = \"10.50.9.0/24\"\n",
                () -> assertThat(peer(beta, "delta").get("prefixes").toString()).contains("10.50.9.0/24")));
        String shared = "prefix = \"10.42.9.0/24\"\n";
        all.put("allowed_peers.metric", new Change(beta, named + shared + "[[allowed_peers]]\nname = \"epsilon\"\n"
                + "peer_id = \"" + stranger(8) + "\"\n" + shared + "metric = 5\n",
                () -> assertThat(peer(beta, "epsilon")).isNotEmpty()));
        all.put("allowed_peers.accept", new Change(beta, named + "accept = \"tcp/22\"\n",
                () -> assertThat(accepts("delta")).isEqualTo("tcp/22")));
        all.put("allowed_peers.relay_capable", new Change(beta, named + "relay_capable = true\n",
                () -> assertThatObject(peer(beta, "delta")).matches(json -> json.get("relay_capable").asBoolean(),
                        "relay_capable")));
        all.put("allowed_peers.seed", new Change(beta, named + "seed = \"198.18.0.79:7\"\n",
                () -> assertThat(list(beta, "seeds")).contains("198.18.0.79:7")));
        all.put("allowed_peers.expires", new Change(beta, named + "expires = \"2020-01-01\"\n",
                () -> assertThat(peer(beta, "delta")).isEmpty()));
        all.put("policy.strict_allowlist", new Change(beta, node + "[policy]\nstrict_allowlist = false\n",
                () -> assertThat(list(beta, "warnings")).contains("this host is open")));
        all.put("policy.allow_relay", new Change(beta, node + "[policy]\nallow_relay = false\n",
                () -> {
                    assertThat(beta.echo(gamma)).as("the round trip time").isNull();
                    assertThat(peer(beta, "gamma").get("path").get("class").asString()).isEqualTo("none");
                }));
        all.put("policy.allow_signaling_upgrade", new Change(beta, node + "[policy]\nallow_signaling_upgrade = false\n",
                () -> {
                    assertEchoes(beta, gamma);
                    assertThat(verdict()).contains("policy.allow_signaling_upgrade is false here");
                }));
        all.put("policy.accept", new Change(beta, node + "[policy]\naccept = \"icmp\"\n",
                () -> assertThat(accepts("gamma")).isEqualTo("icmp")));
        all.put("relay.serve", new Change(alpha, base(alpha) + "[relay]\nserve = false\n",
                () -> assertThat(beta.echo(gamma)).as("the round trip time").isNull()));
        all.put("relay.max_bytes_per_second", new Change(alpha, base(alpha) + "[relay]\nmax_bytes_per_second = 1\n",
                () -> assertThat(beta.echo(gamma)).as("the round trip time").isNull()));
        all.put("relay.fallback_bytes_per_second",
                new Change(alpha, base(alpha) + "[relay]\nfallback_bytes_per_second = 1\n",
                        () -> assertEchoes(beta, gamma)));
        // Only `peer add` reads it.
        all.put("node.public_endpoint", new Change(beta, node + "public_endpoint = \"home.example:7\"\n",
                () -> assertThat(beta.meshd("config", "show").out()).contains("home.example:7")));
        all.put("relay.listen_tcp", new Change(beta, node + "[relay]\nlisten_tcp = \"127.0.0.1:8443\"\n",
                () -> assertThat(beta.host().run("ss", "-Hltn").out().replace("]", "")).contains("127.0.0.1:8443")));
        all.put("relay.tcp_address", new Change(beta,
                node + "[relay]\nlisten_tcp = \"127.0.0.1:8443\"\ntcp_address = \"198.18.0.81\"\n",
                () -> assertThat(control(beta)
                        .ask(new InviteRequest(null, List.of(), false, 60, List.of()), InviteReport.class).endpoints())
                        .contains("198.18.0.81:443")));
        String tls = node + "[relay]\nlisten_tcp = \"127.0.0.1:8443\"\ntls_certificate = \"/nowhere/web.crt\"\n"
                + "tls_key = \"/nowhere/web.key\"\n";
        for (String key : List.of("relay.tls_certificate", "relay.tls_key")) {
            all.put(key, new Change(beta, tls, () -> assertThat(list(beta, "warnings")).contains("/nowhere/web")));
        }
        all.put("services.https", new Change(beta, node + "[services]\nhttps = [\"wiki:9443=3000\"]\n",
                () -> assertThat(beta.host().run("ss", "-Hltn").out()).contains(":9443")));
        all.put("services.certificates", new Change(beta, node + "[services]\ncertificates = [\"db\"]\n",
                () -> assertThat(list(beta, "warnings")).contains("db gets no certificate")));
        String site = node + "[services]\ntls_certificate = \"/nowhere/site.crt\"\ntls_key = \"/nowhere/site.key\"\n";
        for (String key : List.of("services.tls_certificate", "services.tls_key")) {
            all.put(key, new Change(beta, site, () -> assertThat(list(beta, "warnings")).contains("/nowhere/site")));
        }
        all.put("services.wake", new Change(beta, node + "[services]\nwake = \"connection\"\n",
                () -> assertThat(list(beta, "warnings")).contains("not set to wake")));
        all.put("nat.stun_servers", new Change(beta, node + "[nat]\nstun_servers = [\"198.18.0.80:7\"]\n",
                () -> assertThat(control(beta).report("netcheck").get("stun_servers").toString())
                        .contains("198.18.0.80:7")));
        all.put("nat.port_mapping", new Change(beta, node + "[nat]\nport_mapping = false\n",
                () -> assertThatObject(control(beta).report("netcheck").get("port_mapping"))
                        .matches(json -> !json.get("enabled").asBoolean(), "not enabled")));
        all.put("nat.lan_discovery", new Change(beta, node + "[nat]\nlan_discovery = false\n",
                () -> assertThat(beta.host().run("ss", "-Huln").out()).doesNotContain(":21821")));
        for (String key : List.of("nat.dht", "nat.dht_bootstrap")) {
            all.put(key, new Change(beta, node + "[nat]\ndht = \"always\"\ndht_bootstrap = [\"198.18.0.83:6881\"]\n",
                    () -> assertThat(status(beta).at("/nat/dht/bytes").asLong()).isPositive()));
        }
        all.put("nat.proxy", new Change(beta, node + "[nat]\nproxy = \"http://a:secret@198.18.0.82:3128\"\n",
                () -> {
                    assertThat(log(beta)).contains("nat.proxy: ");
                    assertThat(log(beta)).doesNotContain("a:secret");
                }));
        all.put("tunnel.cipher", new Change(beta, node + "[tunnel]\ncipher = \"chacha20\"\n",
                () -> assertThat(status(beta).get("ciphers").findValuesAsString("name"))
                        .isEqualTo(List.of("chacha20-poly1305"))));
        all.put("tunnel.repeat", new Change(beta, node + "[tunnel]\nrepeat = false\n",
                () -> assertThat(log(beta)).contains("tunnel.repeat: true -> false")));
        all.put("tunnel.shape", new Change(beta, node + "[tunnel]\nshape = false\n",
                () -> assertThat(log(beta)).contains("tunnel.shape: true -> false")));
        all.put("names.enabled", new Change(beta, node + "[names]\nenabled = false\n",
                () -> {
                    assertThat(beta.host().run("ss", "-Huln").out()).doesNotContain(":53 ");
                    assertThatObject(status(beta).get("domain")).matches(JsonNode::isNull, "null");
                }));
        all.put("names.domain", new Change(beta, node + "[names]\ndomain = \"Example.Net\"\n",
                () -> assertThat(status(beta).get("domain").asString()).isEqualTo("example.net")));
        all.put("names.through_exit", new Change(beta, node + "[names]\nthrough_exit = false\n",
                () -> assertThat(log(beta)).contains("names.through_exit: true -> false")));
        all.put("log.level", new Change(beta, node + "[log]\nlevel = \"error\"\n",
                () -> {
                    assertThat(reload(beta, node)).matches(ReloadReport::applied, "applied");
                    assertThat(log(beta)).contains("log.level: error -> info");
                    assertThat(log(beta)).doesNotContain("log.level: info -> error");
                }));
        all.put("log.format", new Change(beta, node + "[log]\nformat = \"json\"\n",
                () -> assertThat(log(beta)).contains("\"message\":\"log.format: text -> json\"")));
        all.put("metrics.listen", new Change(beta, node + "[metrics]\nlisten = \"127.0.0.1:9000\"\n",
                () -> assertThat(beta.host().run("ss", "-Hltn").out().replace("]", "")).contains("127.0.0.1:9000")));
        Map.of("proxy_port", "1080", "proxy_address", "\"0.0.0.0\"", "forward", "[\"tcp/5432=db:5432\"]", "expose",
                "[\"tcp/80=localhost:8080\"]",
                "all_users", "[\"tcp/1080\"]", "app_port", "21830", "app_lans", "true")
                .forEach((key, value) -> all.put("userspace." + key,
                        new Change(beta, node + "[userspace]\n" + key + " = " + value + "\n",
                                () -> assertThat(log(beta)).contains("userspace." + key + ": "))));
        return all;
    }

    private String drops() {
        return List.of(alpha, beta, gamma).stream().map(host -> host.name() + " " + host.json("counters").get("drops"))
                .toList().toString();
    }

    private static String ruleset(MeshdHost host) {
        return host.host().run("nft", "list", "ruleset").out();
    }

    private String accepts(String peer) throws IOException, ControlException {
        return control(beta).report(new ControlRequest.Why(peer)).get("services").get("accept").asString();
    }

    private String verdict() throws IOException, ControlException {
        return control(beta).report(new ControlRequest.Why("gamma")).get("verdict").get("text").asString();
    }

    private JsonNode routeOf(String prefix) throws IOException, ControlException {
        for (JsonNode route : control(alpha).report("routes").get("routes")) {
            if (route.get("prefix").asString().equals(prefix)) {
                return route;
            }
        }
        throw new AssertionError("no route " + prefix);
    }

    /** A new value for a key that needs a restart. */
    private String restarting(String key) {
        String value = switch (key) {
            case "tun.enabled" -> "false";
            case "tunnel.kernel", "tun.userspace" -> "true";
            case "tun.derive_from" -> "[\"10.98.0.0/16\", \"fd98::/64\"]";
            case "node.identity_path" -> "\"/nowhere/identity\"";
            default -> "\"other\"";
        };
        String table = key.substring(0, key.indexOf('.'));
        String line = key.substring(table.length() + 1) + " = " + value + "\n";
        return table.equals("node") ? base(beta) + line : base(beta) + "[" + table + "]\n" + line;
    }

    @Test
    @Order(1)
    void everyKeyIsAppliedOrNeedsARestart() throws Exception {
        Map<String, Change> changes = changes();
        for (KeySpec spec : KeySpecs.ALL) {
            String key = spec.path();
            if (key.equals("relay.max_peers")) {
                continue; // Tested at the end: peers that were refused for the quota do not ask again at once.
            }
            if (key.equals("services.health")) {
                continue; // Only an administrator sees its effect, so MembersIT reloads it.
            }
            Change change = changes.get(key);
            assertThat(spec.whyRestart() != null).as(key).isEqualTo(change == null);
            if (change == null) {
                ReloadReport refused = reload(beta, restarting(key));
                assertThat(refused.applied()).as(key).isFalse();
                assertThat(refused.needsRestart()).containsExactly(key);
                assertThat(Files.exists(Path.of("/nowhere/identity"))).isFalse();
                assertThat(status(beta).get("network_id").asString()).isEqualTo("default");
                assertThat(reload(beta, base(beta)).changes()).as("nothing of " + key + " was applied").isEmpty();
            } else {
                await(EFFECT, "before " + key, () -> assertEchoes(beta, gamma));
                ReloadReport report = reload(change.host(), change.config());
                assertThat(report.applied()).as(key).isTrue();
                assertThat(report.changes()).as(key).isNotEmpty();
                await(EFFECT, key, change.effect());
                assertThat(reload(change.host(), base(change.host())).applied()).isTrue();
            }
        }
        await(EFFECT, () -> {
            assertEchoes(beta, gamma);
            assertEchoes(beta, alpha);
        });
    }

    @Test
    @Order(2)
    void untouchedSessionsLoseNoPacketWhileEverythingElseChanges() throws Exception {
        await(EFFECT, () -> assertSucceeds(phone.host().run("ping", "-c", "1", "-W", "1", alpha.overlay(false))));
        Process device = phone.host().start("ping.log", "ping", "-n", "-q", "-i", "0.05", "-c", "180", "-W", "2",
                alpha.overlay(false));
        try (Flow straight = Flow.start(alpha.host().namespace(), alpha.overlay(true), beta.host().namespace(),
                beta.overlay(true));
                Flow relayed = Flow.start(gamma.host().namespace(), gamma.overlay(true), beta.host().namespace(),
                        beta.overlay(true))) {
            await(FLOW, "straight", () -> assertThat(straight.rate()).isGreaterThan(50));
            await(FLOW, "relayed", () -> assertThat(relayed.rate()).isGreaterThan(50));
            int straightMark = straight.mark();
            int relayedMark = relayed.mark();

            ReloadReport report = reload(alpha, """
                    [node]
                    name = "alef"
                    listen_port = 51900
                    prefixes = ["%1$s/32", "%2$s/128"]
                    [tun]
                    mtu = 1390
                    addresses = ["%1$s/16", "%2$s/64"]
                    [[bootstrap_peers]]
                    address = "udp://198.18.0.77:7"
                    [[allowed_peers]]
                    peer_id = "%3$s"
                    [policy]
                    allow_signaling_upgrade = false
                    [relay]
                    max_peers = 8
                    max_bytes_per_second = 10_000_000
                    [nat]
                    stun_servers = ["198.18.0.80:7"]
                    port_mapping = false
                    lan_discovery = false
                    [log]
                    level = "debug"
                    format = "json"
                    """.formatted(alpha.overlay(false), alpha.overlay(true), STRANGER));

            assertThat(report.applied()).as(report.toString()).isTrue();
            assertThat(report.listenPort()).isEqualTo(new ReloadReport.Port(51_821, 51_900));
            assertWithin(Duration.ofSeconds(7), () -> assertThat(alpha.host().run("ss", "-Huln").out())
                    .as("the old port is closed").contains(":51900").doesNotContain(":51821"));
            // A loss shows only between replies, and a packet that was overtaken looks lost until it arrives.
            await(EFFECT, this::drops, () -> {
                assertThat(straight.rate()).as("straight, replies a second").isGreaterThan(50);
                assertThat(relayed.rate()).as("relayed, replies a second").isGreaterThan(50);
                assertThat(straight.since(straightMark).lost()).as("straight, lost").isZero();
                assertThat(relayed.since(relayedMark).lost()).as("relayed, lost").isZero();
            });
        }
        assertThat(device.waitFor()).isZero();
        assertThat(phone.host().log("ping.log")).contains("180 received");
        assertThat(phone.show("endpoints")).endsWith(":51900");
        assertThat(reload(alpha, base(alpha)).applied()).isTrue();
    }

    @Test
    @Order(3)
    void portThatIsTakenRefusesTheWholeReload() throws Exception {
        new StockWireGuard(alpha.host(), List.of(), 52_000);
        write(alpha, base(alpha) + "listen_port = 52000\n[log]\nlevel = \"debug\"\n");

        SystemCommands.Result refused = alpha.meshd("reload");

        assertThat(refused.status()).isEqualTo(1);
        assertThat(refused.err()).contains("UDP port 52000 is used by another process, so nothing was applied");
        assertThat(alpha.json("status").get("listen_port").asInt()).isEqualTo(51_821);
        write(alpha, base(alpha));
        assertThat(control(alpha).ask(ControlRequest.Simple.RELOAD, ReloadReport.class).changes()).isEmpty();
    }

    @Test
    @Order(4)
    void invalidFileChangesNothingAndIsToldLineByLine() throws Exception {
        write(alpha, base(alpha) + "listen_prt = 7\n[tun]\nmtu = 7\n[log]\nlevel = \"debug\"\n");

        SystemCommands.Result reload = alpha.meshd("reload");
        SystemCommands.Result plan = alpha.meshd("plan");

        assertThat(reload.status()).isEqualTo(2);
        assertThat(reload.err()).contains("the old one stays", "meshd.toml:3: node.listen_prt",
                "meshd.toml:5: tun.mtu");
        assertThat(plan.status()).isEqualTo(2);
        assertThat(plan.err()).contains("meshd.toml:3: node.listen_prt", "did you mean");
        write(alpha, base(alpha));
        assertThat(control(alpha).ask(ControlRequest.Simple.RELOAD, ReloadReport.class).changes()).isEmpty();
    }

    @Test
    @Order(5)
    void planSaysWhatAReloadWouldDoAndDoesNothing() throws Exception {
        write(alpha, base(alpha) + "listen_port = 51901\n[[allowed_peers]]\nname = \"delta\"\npeer_id = \"" + STRANGER
                + "\"\nprefix = \"198.18.0.0/24\"\n");

        SystemCommands.Result plan = alpha.host()
                .run(command(alpha, "SSH_CONNECTION=198.18.0.9 1 198.18.0.1 22", "plan"));

        assertThat(plan.status()).as(plan.err()).isZero();
        assertThat(plan.out().lines()).contains("peer added: delta (198.18.0.0/24, " + derivedV6() + ")",
                "prefix 198.18.0.0/24: nobody -> delta", "route added: 198.18.0.0/24 via delta",
                "listens on UDP port 51901 instead of 51821");
        assertThat(plan.err()).contains("you are connected from 198.18.0.9, which would belong to delta");
        assertThat(alpha.json("status").get("listen_port").asInt()).isEqualTo(51_821);
        assertThat(alpha.json("peers").get("peers")).hasSize(3);

        Path keys = Files.createDirectory(alpha.host().home().resolve("next"));
        write(alpha, base(alpha));
        JsonNode without = alpha.json("plan", "--trust", keys.toString());
        assertThat(without.get("accepted").asBoolean()).isTrue();
        assertThat(without.get("applied").asBoolean()).isFalse();
        assertThat(without.get("peers").get("removed")).hasSize(3);
        assertThat(alpha.json("peers").get("peers")).hasSize(3);
        assertThat(alpha.meshd("plan").out()).isEqualTo("nothing would change\n");
    }

    private static String derivedV6() {
        return OverlayAddresses.DEFAULT.v6Of(Objects.requireNonNull(PublicKey.ofPeerId(STRANGER))) + "/128";
    }

    private static String[] command(MeshdHost host, String variable, String... arguments) {
        List<String> words = new ArrayList<>(List.of("env", variable));
        words.addAll(host.command(arguments));
        return words.toArray(String[]::new);
    }

    @Test
    @Order(6)
    void signalDoesWhatReloadDoesAndTellsTheLog() throws Exception {
        write(alpha, base(alpha) + "[tun]\nmtu = 1400\n");

        alpha.host().run("kill", "-HUP", alpha.json("status").get("pid").asString()).orThrow();

        await(EFFECT, () -> assertThat(log(alpha)).contains("tun.mtu: 1420 -> 1400"));
        await(EFFECT, () -> assertThat(alpha.host().run("ip", "link", "show", "mesh0").out()).contains("mtu 1400"));
    }

    @Test
    @Order(7)
    void whoWasStartedToIgnoreTheSignalSaysSo() {
        MeshdHost other = new MeshdHost(lab.host("other"), "");
        List<String> words = new ArrayList<>(List.of("env", "--ignore-signal=HUP"));
        words.addAll(other.command("up"));
        other.host().start("daemon.log", words.toArray(String[]::new));

        await(START, () -> assertThat(log(other)).contains("SIGHUP is ignored"));
        assertThat(log(alpha)).doesNotContain("SIGHUP is ignored");
        other.host().run("kill", "-HUP", other.json("status").get("pid").asString()).orThrow();
        assertThat(other.meshd("reload").orThrow().out()).isEqualTo("nothing changed\n");
    }

    @Test
    @Order(8)
    void relayThatServesFewerRefusesNewPairs() throws Exception {
        // Peers that already use the relay keep it until they leave, so the test first switches the relay off.
        assertThat(reload(alpha, base(alpha) + "[relay]\nserve = false\n").applied()).isTrue();
        await(EFFECT, () -> assertThat(beta.echo(gamma)).as("the round trip time").isNull());

        ReloadReport report = reload(alpha, base(alpha) + "[relay]\nmax_peers = 1\n");

        assertThat(report.changes()).map(ReloadReport.Change::key).contains("relay.max_peers");
        await(EFFECT, () -> {
            assertThat(beta.echo(gamma)).as("the round trip time").isNull();
            assertThat(control(beta).report(new ControlRequest.Why("gamma")).get("relays").toString())
                    .contains("quota");
        });
    }

    @Test
    @Order(9)
    void reloadThatTookTooLongIsCompletedByTheNext() throws Exception {
        long pid = alpha.json("status").get("pid").asLong();
        write(alpha, base(alpha) + "[tun]\nmtu = 1390\n");
        try (StoppedThread _ = StoppedThread.of(pid, "meshd-node")) {
            assertThat(alpha.meshd("reload").err()).contains("try again");
        }

        alpha.meshd("reload").orThrow();

        await(EFFECT, () -> assertThat(alpha.host().run("ip", "link", "show", "mesh0").out()).contains("mtu 1390"));
    }
}
