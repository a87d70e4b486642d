package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Pings overtake an upload on a slow line with a large buffer. {@code LineTest} has the figures, in virtual time. */
@NeedsLab
@Needs({"iperf3", "wg", "wireguard-go"})
@Tag("nightly")
class FullLineIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int BUFFER_MILLIS = 1_000;

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost home = new MeshdHost(lab.host("home"), "");

    private void upload(LabHost server, String address) {
        home.host().run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "2mbit", "burst", "4kb", "latency",
                BUFFER_MILLIS + "ms").orThrow();
        server.start("iperf3.log", "iperf3", "-s");
        await(PATIENCE, () -> assertThat(server.run("ss", "-tln").out()).contains(":5201"));
        home.host().start("iperf3.log", "iperf3", "-C", "cubic", "-c", address, "-t", "300");
    }

    private MeshdHost office(String... optionsOfHome) {
        MeshdHost office = new MeshdHost(lab.host("office"), "");
        MeshdHost.trustEachOther(List.of(home, office));
        home.up(optionsOfHome);
        office.up("--seed", home.seed());
        await(PATIENCE, () -> assertSucceeds(office.ping(home.overlay(false))));
        return office;
    }

    private double leastPingMillis(LabHost from, boolean v6) {
        String out = from.run("ping", "-q", "-c", "5", "-i", "0.2", "-W", "3", home.overlay(v6)).out();
        Matcher least = Pattern.compile("= ([0-9.]+)/").matcher(out);
        assertThat(least.find()).as(out).isTrue();
        return Double.parseDouble(least.group(1));
    }

    private void awaitShaped(String name, LabHost peer, boolean v6) {
        await(PATIENCE, () -> {
            JsonNode queue = home.json("why", name).path("queue");
            assertThat(queue.path("state").asString()).as(queue.toString()).isEqualTo("shaped");
            assertThat(queue.path("bits_per_second").asLong()).isBetween(1_500_000L, 2_500_000L);
            assertThat(queue.path("dropped").asLong() + queue.path("marked").asLong()).isPositive();
            assertThat(leastPingMillis(peer, v6)).isLessThan(BUFFER_MILLIS / 10.0);
            assertThat(home.meshd("why", name).out()).contains("transfers wait here");
        });
    }

    @Test
    void theQueueIsInTheDaemonUntilTheReceiverTurnsThatOff() {
        MeshdHost office = office();
        upload(office.host(), office.overlay(false));
        awaitShaped("office", office.host(), false);

        office.configure("[tunnel]\nshape = false\n");
        office.meshd("reload").orThrow();

        await(PATIENCE, () -> assertThat(leastPingMillis(office.host(), false)).isGreaterThan(BUFFER_MILLIS / 4.0));
        await(PATIENCE, () -> assertThat(home.json("why", "office").get("queue")).hasToString("null"));
    }

    @Test
    void pingsAndVideoPassAnUploadWhoseDropsAreCounted() throws IOException {
        MeshdHost office = office();
        office.host().start("video.log", "iperf3", "-s", "-p", "5202");
        upload(office.host(), office.overlay(false));
        awaitShaped("office", office.host(), false);

        JsonNode video = new ObjectMapper()
                .readTree(home.host().run(PATIENCE, "iperf3", "-J", "-c", office.overlay(false),
                        "-p", "5202", "-u", "-b", "600k", "-l", "1360", "-t", "3").orThrow().out())
                .at("/end/sum");

        assertThat(video.get("packets").asInt()).isGreaterThan(100);
        assertThat(video.get("lost_packets").asInt()).isZero();
        assertThat(home.json("counters").findPath("send_queue").asLong()).isPositive();
    }

    @Test
    void aHostInUserSpaceHasTheSameQueue() {
        MeshdHost office = office("--userspace");
        home.meshd("forward", "5201", "office:5201").orThrow();
        upload(office.host(), "127.0.0.1");
        awaitShaped("office", office.host(), false);
    }

    @ParameterizedTest
    @CsvSource({"false, 10.77.0.2, /32", "true, fd77::2, /128"})
    void theLineToAWireGuardDeviceIsMeasuredByEchoes(boolean v6, String address, String length) {
        StockWireGuard device = new StockWireGuard(lab.host("device"), List.of("10.77.0.2/24", "fd77::2/64"), 51_820);
        home.meshd("peer", "add", "device", "--wireguard", device.publicKey(), "--prefix", address + length).orThrow();
        home.up();
        device.peer(home.json("identity", "show").get("wireguard_public_key").asString(), home.overlay(v6) + length,
                "endpoint", home.seed());
        await(PATIENCE, () -> assertSucceeds(device.host().ping(home.overlay(v6))));
        upload(device.host(), address);
        awaitShaped("device", device.host(), v6);
    }
}
