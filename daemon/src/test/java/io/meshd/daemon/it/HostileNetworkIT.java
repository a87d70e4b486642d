package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Attack;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import tools.jackson.databind.JsonNode;

/** Packets from strangers and misbehaving peers must change nothing except counters. */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"wg", "wireguard-go"})
class HostileNetworkIT {
    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost target = new MeshdHost(lab.host("target"), "");
    private final List<MeshdHost> peers = new ArrayList<>();

    @BeforeAll
    void start() {
        target.up();
    }

    @AfterEach
    void end() {
        peers.forEach(MeshdHost::kill9);
        peers.clear();
        target.untrustAll();
    }

    /** Starts a new host, which the target trusts. */
    private MeshdHost peer(String name, String config) {
        MeshdHost peer = new MeshdHost(lab.host(name), config);
        MeshdHost.trustEachOther(List.of(target, peer));
        peer.up("--seed", target.seed());
        peers.add(peer);
        return peer;
    }

    private long count(String table, String reason) {
        return target.json("counters").get(table).get(reason).asLong();
    }

    private static SystemCommands.Result attack(LabHost from, MeshdHost target, String kind, int count) {
        return from.run(Attack.command(target, kind, count)).orThrow();
    }

    private static long residentKilobytes(MeshdHost node) throws IOException {
        Path status = Path.of("/proc", node.json("status").get("pid").asString(), "status");
        return Files.readAllLines(status).stream().filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).findFirst().orElseThrow();
    }

    /** The last test, because the target may ask for cookies for some time after a flood. */
    @Test
    @Order(Integer.MAX_VALUE)
    void floodsOfEveryKindStopNoTrafficAndLeaveNoException() throws IOException {
        MeshdHost friend = peer("friend", "");
        String overlay = target.overlay(false);
        await(Duration.ofSeconds(5), () -> assertSucceeds(friend.ping(overlay)));
        LabHost stranger = lab.host("attacker");
        long malformed = count("drops", "malformed");
        attack(stranger, target, "garbage", 100_000);
        long before = residentKilobytes(target);

        for (String kind : List.of("garbage", "truncated", "initiations")) {
            Process pings = friend.host().start(kind + ".log", "ping", "-n", "-i", "0.1", "-c", "30", "-W", "1",
                    overlay);
            SystemCommands.Result attack = attack(stranger, target, kind, 200_000);
            if (!kind.equals("initiations")) {
                assertThat(attack.out()).as("strangers get silence").contains("received 0");
            }
            pings.onExit().join();
            assertThat(friend.host().log(kind + ".log")).as("traffic during " + kind).contains(" received")
                    .doesNotContain(" 0 received").doesNotContain("100% packet loss");
        }

        assertThat(friend.pings(overlay)).isTrue();
        assertThat(residentKilobytes(target) - before).as("growth in kB").isLessThan(48_000);
        assertThat(count("drops", "malformed") - malformed).isGreaterThan(100_000);
        assertThat(target.host().log("state/meshd.log") + target.host().log("daemon.log")).doesNotContain("Exception");
    }

    @Test
    void keyThatIsNotAuthorizedGetsSilence() {
        long before = target.json("counters").get("rejected_handshakes").asLong();
        StockWireGuard stranger = new StockWireGuard(lab.host("stranger"), List.of("10.77.0.9/24"), 51820);
        String key = target.json("identity", "show").get("wireguard_public_key").asString();

        stranger.peer(key, "10.99.0.0/16", "endpoint", target.seed(), "persistent-keepalive", "1");

        await(Duration.ofSeconds(5),
                () -> assertThat(target.json("counters").get("rejected_handshakes").asLong()).isGreaterThan(before));
        assertThat(stranger.show("latest-handshakes")).isEqualTo("0");
        assertThat(stranger.show("transfer")).startsWith("0\t");
    }

    @Test
    void addressThatThePeerDoesNotOwnIsDroppedAndCounted() {
        MeshdHost liar = peer("liar", "");
        String overlay = target.overlay(false);
        await(Duration.ofSeconds(5), () -> assertSucceeds(liar.ping(overlay)));
        long before = count("drops", "unauthorized_source");
        liar.host().run("ip", "addr", "add", "10.99.250.250/32", "dev", "mesh0").orThrow();

        assertThat(liar.host().run("ping", "-c", "2", "-W", "1", "-I", "10.99.250.250", overlay).status())
                .isNotZero();

        assertThat(count("drops", "unauthorized_source")).isGreaterThanOrEqualTo(before + 2);
        assertThat(liar.pings(overlay)).isTrue();
    }

    @Test
    void claimOfAForeignPrefixChangesNothing() {
        long before = count("rejected_claims", "wrong_prefix");
        peer("claimant", "prefixes = [\"10.42.9.0/24\"]\n");

        await(Duration.ofSeconds(5), () -> assertThat(count("rejected_claims", "wrong_prefix")).isGreaterThan(before));
        for (JsonNode route : target.json("routes").get("routes")) {
            assertThat(route.get("prefix").asString()).isNotEqualTo("10.42.9.0/24");
        }
        assertThat(target.host().run("ip", "route").out()).doesNotContain("10.42.9.");
    }

    @Test
    void peerOfAnotherNetworkIsRefusedAndCounted() {
        long before = count("rejected_claims", "wrong_network");
        MeshdHost foreigner = peer("foreigner", "network_id = \"elsewhere\"\n");

        await(Duration.ofSeconds(5), () -> assertThat(count("rejected_claims", "wrong_network")).isGreaterThan(before));
        JsonNode identity = foreigner.json("identity", "show");
        assertThat(target.pings(identity.get("addresses").get(0).asString())).isFalse();
    }
}
